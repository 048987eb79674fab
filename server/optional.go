package server

import (
	"time"

	"clusternode/command"
	"clusternode/gossip"
)

// Other packages detect these interfaces at run time, and continue without one whose methods do not match.
var (
	_ command.Debugger           = (*Server)(nil)
	_ command.PromotionWaiter    = (*Server)(nil)
	_ command.RewriteLogger      = (*Server)(nil)
	_ command.TenantTopics       = hubCosts{}
	_ command.TypeReplicas       = streamReplicas{}
	_ command.ReplacementWatcher = dumpFiles{}
	_ command.BusDebugger        = (*gossip.Node)(nil)
	_ command.EventSource        = (*gossip.Node)(nil)

	_ interface{ ProxyClientID() int64 }  = (*conn)(nil)
	_ interface{ AskFinalAcks() }         = memberHost{}
	_ interface{ FrozenTime() time.Time } = (*worker)(nil)
)
