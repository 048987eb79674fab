package command

import (
	"clusternode/internal/command/client"
	"clusternode/internal/command/cluster"
	"clusternode/internal/command/core"
	"clusternode/internal/command/debug"
	"clusternode/internal/command/pubsub"
	"clusternode/internal/command/server"
)

// These types are documented in internal/command/core.
type (
	Access         = core.Access
	AccessControl  = core.AccessControl
	ArgEdit        = core.ArgEdit
	Attention      = core.Attention
	BulkSender     = core.BulkSender
	Categories     = core.Categories
	Client         = core.Client
	ClientFlags    = core.ClientFlags
	Cluster        = core.Cluster
	ConfigStore    = core.ConfigStore
	Ctx            = core.Ctx
	DebugState     = core.DebugState
	Doc            = core.Doc
	Effects        = core.Effects
	Env            = core.Env
	Events         = core.Events
	Family         = core.Family
	Files          = core.Files
	Flags          = core.Flags
	Handler        = core.Handler
	Key            = core.Key
	KeyFlags       = core.KeyFlags
	KeyPos         = core.KeyPos
	KeySpec        = core.KeySpec
	Links          = core.Links
	Lock           = core.Lock
	Long           = core.Long
	MigrateCall    = core.MigrateCall
	Node           = core.Node
	NotifyClass    = core.NotifyClass
	Number         = core.Number
	PackedLimits   = core.PackedLimits
	ReadyKey       = core.ReadyKey
	Received       = core.Received
	Restore        = core.Restore
	Sending        = core.Sending
	Settings       = core.Settings
	SlotUsage      = core.SlotUsage
	SlotUsages     = core.SlotUsages
	Spec           = core.Spec
	Stats          = core.Stats
	StreamReplicas = core.StreamReplicas
	Table          = core.Table
	TenantAccess   = core.TenantAccess
	Topics         = core.Topics
	TypeReplicas   = core.TypeReplicas
	Wait           = core.Wait
)

// These types are documented in internal/command/client.
type (
	ClientInfo     = client.ClientInfo
	ClientKill     = client.ClientKill
	ClientList     = client.ClientList
	ClientPause    = client.ClientPause
	ClientTracking = client.ClientTracking
	ClientType     = client.ClientType
	ClientView     = client.ClientView
	TrackingMode   = client.TrackingMode
)

// These types are documented in internal/command/cluster.
type (
	EventSource      = cluster.EventSource
	MigrationAction  = cluster.MigrationAction
	MigrationRequest = cluster.MigrationRequest
	PromotionWaiter  = cluster.PromotionWaiter
	SlotMove         = cluster.SlotMove
)

// These types are documented in internal/command/debug.
type (
	BusDebugger        = debug.BusDebugger
	Debugger           = debug.Debugger
	ReplacementWatcher = debug.ReplacementWatcher
)

// These types are documented in internal/command/pubsub.
type (
	TenantTopics = pubsub.TenantTopics
)

// These types are documented in internal/command/server.
type (
	FailoverCall  = server.FailoverCall
	RewriteLogger = server.RewriteLogger
	WaitFor       = server.WaitFor
)
