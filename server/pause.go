package server

import (
	"clusternode/internal/command/core"
	"clusternode/internal/netx/pausing"
)

// maxPause is the longest that a timer can wait, in milliseconds.
const maxPause = pausing.MaxMillis

// pause holds commands back, for CLIENT PAUSE, failovers and shutdown.
type pause struct{ pausing.Pause }

// holds reports whether the command has to wait. A command that MULTI would
// queue waits too, as in Redis, and so does CLIENT UNPAUSE when all commands do.
func (p *pause) holds(now int64, spec *core.Spec, c *conn) bool {
	if until := p.Until.Load(); until == 0 || until <= now {
		return false
	}
	if p.All.Load() {
		return true
	}
	hasEffects := func(s *core.Spec) bool { return s.Is(core.Write | core.MayReplicate) }
	return hasEffects(spec) || spec == c.s.specs.exec && c.queuedAny(hasEffects)
}

// holdExpiry keeps keys whose time has passed: nobody sees them, but they are
// not removed. Restart recovery keeps them too, and so does a primary that cannot commit.
func (s *Server) holdExpiry(on bool) {
	cannotCommit := denial(s.denials.Load())&denyInSync != 0
	// The teardown ends all pauses. Deletions after that would reach the AOF, but neither replicas nor the archive.
	s.env.Settings.KeepExpired.Store(on || s.recovering() || cannotCommit || s.ending())
	s.judgeExpiry()
}

// judgeExpiry decides whether keys expire by themselves: not while clients are
// paused, in import mode or while commands come out of a file, and never on a replica, whose primary deletes them.
func (s *Server) judgeExpiry() {
	s.ks.HoldExpiry(s.env.Settings.KeepExpired.Load() || s.env.Settings.ImportMode.Load() || s.aof.replays.Load() || s.life.cronPaused.Load() || s.repl.Replica.Load())
}
