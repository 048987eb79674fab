package replica

import (
	"errors"
	"strings"

	"clusternode/internal/command/errtext"
	"clusternode/internal/observe/health"
)

// failure is why the last attempt to connect has ended.
type failure struct {
	cause string
	// passes is the first state that shows that the cause is gone.
	passes State
	ahead  bool    // the primary has lost writes that this replica has; see lost_writes.go
	noRoom *noRoom // nil for other causes; see sync_room.go
}

// fail records a failure, unless the follower was told to stop.
func (f *follower) fail(cause string, passes State) {
	if password := f.link.cfg.String("masterauth"); password != "" { // a server without AUTH repeats the arguments
		cause = strings.ReplaceAll(cause, "'"+password+"'", "(redacted)")
	}
	if f.ctx.Err() == nil {
		f.link.failure.Store(&failure{cause: cause, passes: passes})
	}
}

// failSync logs and records the failure of a full resynchronization.
func (f *follower) failSync(err error) {
	l := f.link
	lack, lacksRoom := errors.AsType[noRoom](err)
	switch {
	case f.ctx.Err() != nil:
	case lacksRoom:
		advice := "Free or repair the disk of " + l.cfg.String("dir")
		if lack.memory {
			advice = health.NoMemoryAdvice
		}
		l.log.Warning("This replica keeps its data and waits, because %v. %s", err, advice)
		l.failure.Store(&failure{cause: err.Error(), passes: Connected, noRoom: &lack})
	default:
		l.log.Warning("%s", errtext.Cause(err))
		f.fail("the full resynchronization failed: "+errtext.Cause(err), Connected)
	}
}

// Health describes the link for health checks.
func (l *Link) Health() health.Link {
	state := l.State()
	h := health.Link{Up: state == Connected, Syncing: state >= Connect, Diverged: l.Diverged()}
	if in := l.input.Load(); in.promised() != 0 {
		queue := in.ahead.state()
		h.QueueFull = queue.limit > 0 && queue.size >= queue.limit
	}
	h.ResyncsItself = l.resyncsItself()
	if why := l.resync.failure.Load(); why != nil && h.ResyncsItself {
		h.NotRetained = *why
	}
	verified := l.verifier.Status()
	h.Mismatch, h.Unverified = verified.Mismatch, verified.Overdue
	if last := l.failure.Load(); last != nil && state < last.passes {
		h.Syncing, h.Failure = false, last.cause
		h.Ahead = last.ahead
		h.NoRoom = last.noRoom != nil
		h.NoMemory = h.NoRoom && last.noRoom.memory
	}
	if why := l.refusal.Load(); why != nil {
		h.Syncing, h.Refusal, h.Failure = false, *why, *why
	}
	if state == None {
		h.Failure = "the address of its primary is unknown, or the primary has no port for its tls-replication setting"
	}
	return h
}
