package cli

import "clusternode/internal/admin/topology"

// inspection is the part of a session that a subcommand needs if an engine does its work, and it only asks and prints.
type inspection struct {
	*topology.Access
	addr string
	o    *options
	out  *printer

	args    []string // the words after the subcommand, the address included
	confirm func(question string) error
}

// inspecting adapts such a subcommand to subcommand.run.
func inspecting(run func(*inspection) (any, error)) func(*session) (any, error) {
	return func(s *session) (any, error) {
		return run(&inspection{Access: &s.Access, addr: s.target(), o: &s.o, out: s.out, args: s.args, confirm: s.confirm})
	}
}
