package server

import (
	"clusternode/internal/command/core"
	"clusternode/internal/observe/audit"
)

// recordChanges wraps the handlers of flushes and administrative commands. No handler may be replaced afterwards.
func recordChanges(s *Server) {
	addresses := func(x *core.Ctx) (peer, declared string) {
		c := connOf(x)
		if client := c.proxy.identity(); client != nil {
			declared = client.Addr
		}
		return c.addr, declared
	}
	s.obs.changes.Install(audit.Options{Env: &s.env, Log: s.log, Routes: s.routes, Addresses: addresses, Restricted: restrictedUser})
}
