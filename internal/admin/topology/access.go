package topology

import (
	"context"
	"time"

	"clusternode/internal/admin/client"
	"clusternode/internal/netx"
)

// Access says how a tool reaches the nodes.
type Access struct {
	Ctx   context.Context // ends with an interrupt; what is under way is then brought to a consistent end
	Who   client.Credentials
	Flags []string // connection options for recommended commands
	// Profile means that recommended commands get their login from a profile, which redis-cli cannot read.
	Profile bool
	// Note is told what was skipped, and why. It may be nil.
	Note func(format string, args ...any)
}

// Sleep reports false after an interrupt.
func (s *Access) Sleep(d time.Duration) bool {
	return netx.Sleep(s.Ctx.Done(), d) && s.Ctx.Err() == nil
}

// Backoff waits after a failed attempt, longer each time, so that one event does not use up all attempts.
// It reports false after an interrupt.
func (s *Access) Backoff(failures int) bool {
	return s.Sleep(netx.Backoff(failures, 25*time.Millisecond, time.Second))
}

func (s *Access) notef(format string, args ...any) {
	if s.Note != nil {
		s.Note(format, args...)
	}
}
