package server

import "clusternode/internal/command/core"

// A tenant's statistics have only the errors that its clients get. Unlike the node's, they leave out the refusals after
// which the proxy repeats a command.

// countFailure adds the error of a command that has run to the statistics of the client's tenant.
func (s *scope) countFailure(spec *core.Spec, text string) {
	if s.quota.Joined() {
		s.quota.CountFailure(spec.ID())
		s.quota.CountError(errorCode(text))
	}
}

// countRejection is countFailure for a command that has not run. spec is nil if the command is unknown.
func (s *scope) countRejection(spec *core.Spec, text string) {
	if !s.quota.Joined() {
		return
	}
	if spec != nil {
		s.quota.CountRejection(spec.ID())
	}
	s.quota.CountError(errorCode(text))
}
