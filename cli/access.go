package cli

import (
	"context"

	"clusternode/internal/admin/client"
)

// access says how a tool reaches the nodes.
type access struct {
	ctx   context.Context // ends with an interrupt; what is under way is then brought to a consistent end
	who   client.Credentials
	flags []string // connection options for recommended commands
	// note is told what was skipped, and why. It may be nil.
	note func(format string, args ...any)
}

func (s *access) notef(format string, args ...any) {
	if s.note != nil {
		s.note(format, args...)
	}
}
