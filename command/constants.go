package command

import (
	"clusternode/internal/command/client"
	"clusternode/internal/command/cluster"
	"clusternode/internal/command/core"
)

// These constants are documented in internal/command/core.
const (
	ClientReadOnly        = core.ClientReadOnly
	ClientAsking          = core.ClientAsking
	ClientNoTouch         = core.ClientNoTouch
	ClientNoEvict         = core.ClientNoEvict
	ClientAuthenticated   = core.ClientAuthenticated
	ClientReplyOff        = core.ClientReplyOff
	ClientReplySkip       = core.ClientReplySkip
	ClientReplySkipNext   = core.ClientReplySkipNext
	ClientMulti           = core.ClientMulti
	ClientDirtyExec       = core.ClientDirtyExec
	ClientCloseAfterReply = core.ClientCloseAfterReply
	ClientUnixSocket      = core.ClientUnixSocket
	ClientInExec          = core.ClientInExec
	ClientPubSub          = core.ClientPubSub
	ClientMonitor         = core.ClientMonitor
	ClientTracks          = core.ClientTracks
	ClientCaching         = core.ClientCaching
	ClientReplica         = core.ClientReplica
	ClientPrimary         = core.ClientPrimary
	ClientImports         = core.ClientImports
	ClientInScript        = core.ClientInScript
	ClientTLS             = core.ClientTLS
	ClientRedirects       = core.ClientRedirects
	ClientImportSource    = core.ClientImportSource
	ClientProxied         = core.ClientProxied
	ClientSkipping        = core.ClientSkipping
	ClientRelayed         = core.ClientRelayed
	ClientMirrors         = core.ClientMirrors
	ClientTenant          = core.ClientTenant
	ErrUsersUnconfirmed   = core.ErrUsersUnconfirmed
	ErrProxyScriptSlot    = core.ErrProxyScriptSlot
	DefaultUser           = core.DefaultUser
	NotifyKeyspace        = core.NotifyKeyspace
	NotifyKeyevent        = core.NotifyKeyevent
	NotifyGeneric         = core.NotifyGeneric
	NotifyString          = core.NotifyString
	NotifyList            = core.NotifyList
	NotifySet             = core.NotifySet
	NotifyHash            = core.NotifyHash
	NotifyZSet            = core.NotifyZSet
	NotifyExpired         = core.NotifyExpired
	NotifyEvicted         = core.NotifyEvicted
	NotifyStream          = core.NotifyStream
	NotifyModule          = core.NotifyModule
	NotifyKeyMiss         = core.NotifyKeyMiss
	NotifyNew             = core.NotifyNew
	NotifyOverwritten     = core.NotifyOverwritten
	NotifyTypeChanged     = core.NotifyTypeChanged
	AttendTracking        = core.AttendTracking
	KeyRO                 = core.KeyRO
	KeyRW                 = core.KeyRW
	KeyOW                 = core.KeyOW
	KeyRM                 = core.KeyRM
	KeyAccess             = core.KeyAccess
	KeyUpdate             = core.KeyUpdate
	KeyInsert             = core.KeyInsert
	KeyDelete             = core.KeyDelete
	KeyNotKey             = core.KeyNotKey
	KeyIncomplete         = core.KeyIncomplete
	KeyVariable           = core.KeyVariable
	SendNothing           = core.SendNothing
	SendWhole             = core.SendWhole
	SendPieces            = core.SendPieces
	ErrPinnedClosed       = core.ErrPinnedClosed
	ErrOtherSlot          = core.ErrOtherSlot
	ErrSelectFailed       = core.ErrSelectFailed
	ProxyInvalidation     = core.ProxyInvalidation
	ProxyRedirected       = core.ProxyRedirected
	ProxyAllKeys          = core.ProxyAllKeys
	RedisVersion          = core.RedisVersion
	LockKeys              = core.LockKeys
	LockScan              = core.LockScan
	LockGate              = core.LockGate
	Write                 = core.Write
	ReadOnly              = core.ReadOnly
	DenyOOM               = core.DenyOOM
	Admin                 = core.Admin
	PubSub                = core.PubSub
	NoScript              = core.NoScript
	Blocking              = core.Blocking
	Loading               = core.Loading
	Stale                 = core.Stale
	SkipMonitor           = core.SkipMonitor
	SkipSlowlog           = core.SkipSlowlog
	AskingFlag            = core.AskingFlag
	Fast                  = core.Fast
	NoAuth                = core.NoAuth
	MayReplicate          = core.MayReplicate
	NoMandatoryKeys       = core.NoMandatoryKeys
	NoAsyncLoading        = core.NoAsyncLoading
	NoMulti               = core.NoMulti
	AllowBusy             = core.AllowBusy
	MovableKeys           = core.MovableKeys
	Protected             = core.Protected
	Immediate             = core.Immediate
	CatKeyspace           = core.CatKeyspace
	CatRead               = core.CatRead
	CatWrite              = core.CatWrite
	CatSet                = core.CatSet
	CatSortedSet          = core.CatSortedSet
	CatList               = core.CatList
	CatHash               = core.CatHash
	CatString             = core.CatString
	CatBitmap             = core.CatBitmap
	CatHyperLogLog        = core.CatHyperLogLog
	CatGeo                = core.CatGeo
	CatStream             = core.CatStream
	CatPubSub             = core.CatPubSub
	CatAdmin              = core.CatAdmin
	CatFast               = core.CatFast
	CatSlow               = core.CatSlow
	CatBlocking           = core.CatBlocking
	CatDangerous          = core.CatDangerous
	CatConnection         = core.CatConnection
	CatTransaction        = core.CatTransaction
	CatScripting          = core.CatScripting
	TenantVersion         = core.TenantVersion
	ErrTenantChange       = core.ErrTenantChange
	ErrTenantMaxClients   = core.ErrTenantMaxClients
)

// These constants are documented in internal/command/client.
const (
	ClientTypeAny     = client.ClientTypeAny
	ClientTypeNormal  = client.ClientTypeNormal
	ClientTypeReplica = client.ClientTypeReplica
	ClientTypePubSub  = client.ClientTypePubSub
	ClientTypePrimary = client.ClientTypePrimary
	ErrNoSuchClient   = client.ErrNoSuchClient
	TrackingOn        = client.TrackingOn
	TrackingBcast     = client.TrackingBcast
	TrackingOptIn     = client.TrackingOptIn
	TrackingOptOut    = client.TrackingOptOut
	TrackingNoLoop    = client.TrackingNoLoop
	TrackingBroken    = client.TrackingBroken
	ConnBytes         = client.ConnBytes
)

// These constants are documented in internal/command/cluster.
const (
	MigrationImport = cluster.MigrationImport
	MigrationCancel = cluster.MigrationCancel
	MigrationStatus = cluster.MigrationStatus
)
