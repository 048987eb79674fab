package proxy

// A write across slots is not atomic, and requests to different nodes run in no order. The operator must have accepted
// that, because a client of the proxy takes it for one server.

// SplitWrites is the value of proxy-split-writes.
type SplitWrites uint8

// These are in the order of the directive's choices.
const (
	SplitAuto   SplitWrites = iota // only in a cluster that has run release 0.6.0, which always split
	SplitAlways                    // yes
	SplitNever                     // no
)

// splitsWrites reports whether the operator has chosen a sharded database for this client. A tenant has one only by
// choice.
func (s *session) splitsWrites() bool {
	switch {
	case s.tenant() != 0, s.limits.SplitWrites == SplitAlways:
		return true
	case s.limits.SplitWrites == SplitNever:
		return false
	}
	return s.routes.view.Legacy()
}

// wouldReorder reports whether a request must wait for the batch, because it could overtake a write on another node, or
// be a write that overtakes a request there. One backend executes its requests in order.
func (s *session) wouldReorder(r *request) bool {
	t := &s.batch
	otherBackends := len(t.backends) > 1 || len(t.backends) == 1 && t.backends[0] != r.to
	return otherBackends && (t.writes || r.writes) && !s.splitsWrites()
}
