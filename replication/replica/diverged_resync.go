package replica

import (
	"context"
	"sync/atomic"
	"time"

	"clusternode/internal/datasafety/discard"
	"clusternode/internal/datasafety/retained"
	"clusternode/internal/observe/health"
)

// Under the autopilot, a diverged replica does what an operator would: it closes its link, and so asks for a full
// resynchronization. It first retains its data, because the failed command does not say which copy is right.
//
// It closes only a link on which the stream is flowing. That primary has written all that this replica has applied, and
// is not in restart recovery, during which it refuses PSYNC. If the primary restarts before the next connection, the
// link would have ended anyway, and guard.go judges it as after any other disconnection.

// The command may fail again, and each attempt costs two snapshots. So the pause between attempts doubles.
const (
	firstResyncPause   = 10 * time.Second
	longestResyncPause = time.Hour
)

// resyncBackoff spaces the attempts. The zero value allows one at once.
type resyncBackoff struct {
	pause time.Duration
	next  time.Time
}

func (b *resyncBackoff) due(now time.Time) bool { return !now.Before(b.next) }

// attempted counts an attempt that has ended. A long time without one begins the series again.
func (b *resyncBackoff) attempted(now time.Time) {
	if now.Sub(b.next) > longestResyncPause {
		b.pause = 0
	}
	b.pause = min(max(2*b.pause, firstResyncPause), longestResyncPause)
	b.next = now.Add(b.pause)
}

// selfResync is the state of the resynchronizations that a replica starts by itself.
type selfResync struct {
	piloted func() bool // constant after Init; may be nil

	busy    atomic.Bool
	backoff resyncBackoff          // owned by whoever has set busy
	failure atomic.Pointer[string] // why the last attempt could not retain the data, or nil
}

// resyncsItself reports whether the data has diverged, and no operator has to start the resynchronization. An edited
// file is replaced at the first connection, and 'cluster verify --repair' takes its own steps.
func (l *Link) resyncsItself() bool {
	cause := l.Diverged()
	commandFailed := cause != "" && cause != health.EditedFile && cause != repairCommand
	return commandFailed && l.resync.piloted != nil && l.resync.piloted()
}

// resyncIfDue starts an attempt if one is due. connected ends with the connection of in.
func (in *Input) resyncIfDue(connected context.Context) {
	l, r := in.link, &in.link.resync
	if !l.resyncsItself() || !r.busy.CompareAndSwap(false, true) {
		return
	}
	if !r.backoff.due(time.Now()) {
		r.busy.Store(false)
		return
	}
	l.tasks.Go(func() {
		defer r.busy.Store(false)
		if !l.primaryMayReplaceData(connected) {
			return
		}
		defer func() { r.backoff.attempted(time.Now()) }()
		// The data is optional, so that a lasting cause leaves room for what a failover must retain.
		reason := "the replica could not apply '" + l.Diverged() + "' and resynchronized"
		d := retained.Data{Rank: retained.Replaced(0, 0), Reason: reason, Optional: true, Temporary: true}
		_, err := l.retainAll(connected, d)
		switch {
		case connected.Err() != nil:
		case err != nil:
			r.failure.Store(new(err.Error()))
			l.log.Warning("This diverged replica does not resynchronize, because it cannot retain its data: %v", err)
		case l.resyncsItself() && l.primaryMayReplaceData(connected): // the snapshot may have taken long
			r.failure.Store(nil)
			l.log.Warning("This diverged replica has retained its data, and starts a full resynchronization")
			_ = in.wire.Conn().Close() // the reader reports it
		}
	})
}

// primaryMayReplaceData reports whether the primary confirms its role now, and nothing speaks against its data.
func (l *Link) primaryMayReplaceData(connected context.Context) bool {
	for since := time.Now(); connected.Err() == nil; time.Sleep(verdictPoll) {
		sender := l.cluster.Sender(since)
		verdict := discard.Decide(discard.Evidence{Path: discard.Snapshot, Sender: &sender})
		if verdict.Action != discard.Wait || time.Since(since) > verdictPatience {
			return verdict.Allows() && connected.Err() == nil
		}
	}
	return false
}
