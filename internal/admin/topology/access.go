package topology

import (
	"context"

	"clusternode/internal/admin/client"
)

// Access says how a tool reaches the nodes.
type Access struct {
	Ctx   context.Context // ends with an interrupt; what is under way is then brought to a consistent end
	Who   client.Credentials
	Flags []string // connection options for recommended commands
	// Note is told what was skipped, and why. It may be nil.
	Note func(format string, args ...any)
}

func (s *Access) notef(format string, args ...any) {
	if s.Note != nil {
		s.Note(format, args...)
	}
}
