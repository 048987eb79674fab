package proxy

// orderScript keeps a pipelined EVALSHA from overtaking the EVAL that loads its script on another shard. The owners do
// the rest: they replicate scripts before they reply, and fetch those that they lack.
func (s *session) orderScript(c call) error {
	switch c.spec.FullName() {
	case "eval", "eval_ro":
		s.sentScript = s.sentScript || !s.pinned(s.db)
	case "evalsha", "evalsha_ro":
		// The cache here says nothing about a tenant's scripts.
		if s.sentScript && (s.tenant() != 0 || !s.p.o.Scripts.Cache().BySHA(c.args[1]).IsShared()) {
			s.sentScript = false
			return s.drain()
		}
	}
	return nil
}
