package server

import (
	"clusternode/command"
	"clusternode/gossip"
)

// Package command detects these interfaces at run time, and continues without one whose methods do not match.
// Without AccessControl, for example, every user could read every key through SORT.
var (
	_ command.AccessControl   = (*Server)(nil)
	_ command.Debugger        = (*Server)(nil)
	_ command.PromotionWaiter = (*Server)(nil)
	_ command.RewriteLogger   = (*Server)(nil)
	_ command.BusDebugger     = (*gossip.Node)(nil)
	_ command.EventSource     = (*gossip.Node)(nil)
)
