package server

import (
	"clusternode/command"
	"clusternode/gossip"
)

// Package command detects these interfaces at run time, and continues without one whose methods do not match.
var (
	_ command.Debugger        = (*Server)(nil)
	_ command.PromotionWaiter = (*Server)(nil)
	_ command.RewriteLogger   = (*Server)(nil)
	_ command.BusDebugger     = (*gossip.Node)(nil)
	_ command.EventSource     = (*gossip.Node)(nil)
)
