package server

import (
	"time"

	"clusternode/gossip"
	clustercmd "clusternode/internal/command/cluster"
	"clusternode/internal/command/core"
	debugcmd "clusternode/internal/command/debug"
	pubsubcmd "clusternode/internal/command/pubsub"
	servercmd "clusternode/internal/command/server"
)

// Other packages detect these interfaces at run time, and continue without one whose methods do not match.
var (
	_ debugcmd.Debugger           = (*Server)(nil)
	_ clustercmd.PromotionWaiter  = (*Server)(nil)
	_ servercmd.RewriteLogger     = (*Server)(nil)
	_ pubsubcmd.TenantTopics      = hubCosts{}
	_ core.TypeReplicas           = streamReplicas{}
	_ debugcmd.ReplacementWatcher = dumpFiles{}
	_ debugcmd.BusDebugger        = (*gossip.Node)(nil)
	_ clustercmd.EventSource      = (*gossip.Node)(nil)

	_ interface{ ProxyClientID() int64 }  = (*conn)(nil)
	_ interface{ AskFinalAcks() }         = memberHost{}
	_ interface{ FrozenTime() time.Time } = (*worker)(nil)
)
