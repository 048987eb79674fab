package cli

import "clusternode/internal/admin/topology"

// inspection is the part of a session that a subcommand needs if it only reads a cluster and prints what it finds.
type inspection struct {
	*topology.Access
	addr string
	o    *options
	out  *printer
}

// inspecting adapts such a subcommand to subcommand.run.
func inspecting(run func(*inspection) (any, error)) func(*session) (any, error) {
	return func(s *session) (any, error) {
		return run(&inspection{Access: &s.Access, addr: s.target(), o: &s.o, out: s.out})
	}
}
