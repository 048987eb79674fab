package server

import (
	"clusternode/internal/access/acl"
	"clusternode/internal/command/core"
	"clusternode/internal/sharedstate/sharing"
)

// sharingHost implements sharing.Host.
type sharingHost struct{ s *Server }

func (h sharingHost) Loading() bool {
	return !h.s.life.isLoaded() || denial(h.s.denials.Load())&(denyLoading|denyAsyncLoading) != 0
}

func (sharingHost) Local(x *core.Ctx) bool { return connOf(x).local() }

func (h sharingHost) Denial(x *core.Ctx, spec *core.Spec, args [][]byte) string {
	if u := restrictedUser(x); u != nil {
		if v := workerOf(x).checker.Check(u, spec, args, x.C.DB); v.Reason != acl.Allowed {
			h.s.logDenial(connOf(x), denialEvent(v, u, acl.TopLevel, spec, args), x.Args)
			return "NOPERM " + v.Message(u, spec)
		}
	}
	return ""
}

// connectSharing gives the sharing service its bus and its parts.
func (s *Server) connectSharing() *sharing.Functions {
	s.shared.Connect(s.bus.node)
	s.shared.AddTenants(&s.env, s.access.Users)
	s.shared.AddTenantFunctions(s.scripting.tenants)
	s.WatchRole(func(bool) { s.shared.Reapply() })
	functions := sharing.NewFunctions(s.shared, s.scripting.functions, functionsHost{s})
	s.routes = sharing.NewRoutes(s.env.Table, sharing.NewUsers(s.shared, &s.access, aclHost{s}), functions)
	s.search.Definitions.JoinCluster(s.shared, s.routes)
	return functions
}
