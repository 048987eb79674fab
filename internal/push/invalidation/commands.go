package invalidation

import (
	clientcmd "clusternode/internal/command/client"
	"clusternode/internal/command/core"
)

// Handlers returns the handlers of the CLIENT subcommands for tracking. A client's Owner must be its C.
func (s *Service[C, O]) Handlers() map[string]core.Handler {
	return map[string]core.Handler{
		"client|tracking":     s.handleTracking,
		"client|caching":      s.handleCaching,
		"client|getredir":     s.handleGetRedir,
		"client|trackinginfo": s.handleTrackingInfo,
	}
}

func (s *Service[C, O]) stateOf(x *core.Ctx) *State { return s.host.Describe(x.C.Owner.(C)).State }

func (s *Service[C, O]) handleTracking(x *core.Ctx) {
	c := x.C.Owner.(C)
	d := s.host.Describe(c)
	exists := func(id int64) bool {
		if x.C.Has(core.ClientRelayed) { // the proxy checks and applies REDIRECT itself
			return true
		}
		_, _, found := s.findTarget(id, d.Tenant)
		return found
	}
	want, problem := clientcmd.ParseClientTracking(x.Args, d.State.Mode(), d.State.prefixes, exists)
	switch {
	case problem != "":
		x.W.Error(problem)
		return
	case want.Mode&clientcmd.TrackingOn == 0:
		s.Disable(d.State, x.C)
	case !s.enable(c, x.C, want):
		x.W.Error("ERR too many clients have tracking enabled")
		return
	}
	x.W.OK()
}

func (s *Service[C, O]) handleCaching(x *core.Ctx) {
	if problem := clientcmd.ParseClientCaching(x.Args, s.stateOf(x).Mode()); problem != "" {
		x.W.Error(problem)
		return
	}
	x.C.Flags |= core.ClientCaching
	x.W.OK()
}

func (s *Service[C, O]) handleGetRedir(x *core.Ctx) {
	x.W.Int(s.stateOf(x).Redirect())
}

func (s *Service[C, O]) handleTrackingInfo(x *core.Ctx) {
	t, w := s.stateOf(x), x.W
	flags := clientcmd.TrackingFlags(t.Mode(), x.C.Has(core.ClientCaching))
	w.Map(3)
	w.BulkString("flags")
	w.Set(len(flags))
	for _, f := range flags {
		w.BulkString(f)
	}
	w.BulkString("redirect")
	w.Int(t.Redirect())
	w.BulkString("prefixes")
	w.Strings(t.prefixes)
}
