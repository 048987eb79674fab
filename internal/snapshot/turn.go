package snapshot

import (
	"sync/atomic"
	"time"

	"clusternode/internal/sys/cpus"
	"clusternode/internal/sys/osproc"
	"clusternode/keyspace"
)

// turn paces a snapshot. It leaves CPU time to clients by yielding and by pausing, and does less of both as its
// urgency grows. The snapshot's goroutine owns it.
type turn struct {
	s     *Service
	snap  *keyspace.Snapshot
	moves bool // it is sent to the target of a slot migration
	sends bool // it is streamed to replicas

	canceled *atomic.Bool // see cancel

	buffered    func() int64 // the bytes of writes that are kept until the snapshot ends
	maxBuffered int64        // see urgency
	pendingFree int64        // of the keyspace at the start

	since   time.Time     // the end of the last pause
	yielded time.Duration // how long other threads have had the CPU since then
	urgent  bool          // it neither yields nor pauses
}

const (
	// workAtLeast is the time between two pauses. restAtMost limits a pause, because a sink may have blocked.
	workAtLeast = time.Millisecond / 2
	restAtMost  = 10 * time.Millisecond
	// A yield that takes longer than contendedYield has let another thread run.
	contendedYield = 20 * time.Microsecond
	yieldEveryKeys = 128

	// A snapshot runs at full speed once the old values that it keeps take maxCopied bytes, or the buffered writes
	// take 1/limitDivisor of the replicas' output buffer limit. Higher limits count as maxLimit.
	maxCopied    = 4 << 20
	limitDivisor = 8
	maxLimit     = 256 << 20
)

// ClientLoad is what clients have done in the last fraction of a second, per second.
type ClientLoad struct {
	Commands float64
	KeyUses  float64 // reads and changes of keys
}

// busy reports whether the node is serving clients. Commands without keys count less, because
// a client that only polls for the end of the snapshot should not delay it.
func (l ClientLoad) busy() bool { return l.KeyUses > 100 || l.Commands > 1000 }

// YieldToClients yields the CPU if the node is serving clients. A replica does no more than that while it receives a
// snapshot, because it cannot see how much its primary has buffered.
func (s *Service) YieldToClients() {
	if s.host.Load().busy() {
		osproc.Yield()
	}
}

// newTurn is called under the gate in which snap has begun.
func (s *Service) newTurn(snap *keyspace.Snapshot) turn {
	limit, configured := uint64(maxLimit), s.cfg.OutputLimits().Replica
	for _, n := range []uint64{configured.Hard, configured.Soft} {
		if n > 0 {
			limit = min(limit, n)
		}
	}
	stream := s.repl.Stream
	start := stream.Offset()
	return turn{
		s: s, snap: snap, canceled: new(atomic.Bool), since: time.Now(), pendingFree: s.ks.PendingFree(),
		buffered: func() int64 { return stream.Offset() - start }, maxBuffered: int64(max(limit/limitDivisor, 1)),
	}
}

// urgency says how far the snapshot has fallen behind, from 0 to 1.
func (t *turn) urgency() float64 {
	if t.s.TransferWaits() {
		return 1
	}
	p := t.snap.Progress()
	copied := max(p.Queued+p.Spilled, t.s.ks.PendingFree()-t.pendingFree)
	return min(max(float64(copied)/maxCopied, float64(t.buffered())/float64(t.maxBuffered)), 1)
}

// each is Snapshot.Each with pacing.
func (t *turn) each(emit func(*keyspace.Record) error) error {
	n := 0
	return t.snap.Each(func(r *keyspace.Record) error {
		if n++; n%yieldEveryKeys == 0 {
			t.giveWay()
		}
		return emit(r)
	})
}

// giveWay is called between two pieces of work, with no lock held.
func (t *turn) giveWay() {
	now := time.Now()
	if !t.urgent {
		osproc.Yield()
		if took := time.Since(now); took > contendedYield {
			t.yielded += took
		}
	}
	worked := now.Sub(t.since)
	if worked < workAtLeast {
		return
	}
	urgency := t.urgency()
	t.urgent = urgency == 1
	time.Sleep(t.restAfter(worked, cpus.Available(), urgency))
	t.since = time.Now()
	t.yielded = 0
}

// restAfter is how long to pause after a time of work, on a machine with so many CPUs.
func (t *turn) restAfter(worked time.Duration, cpus int, urgency float64) time.Duration {
	var rest time.Duration
	switch {
	case !t.s.host.Load().busy():
	case t.moves: // on any machine, because the target's clients need the time too
		rest = worked / 2
	case t.sends && cpus <= t.s.host.EventLoops()+1: // the replicas may share these CPUs
		rest = worked * 3 / 2
	default: // only if other threads want this CPU
		rest = 2 * t.yielded
	}
	return time.Duration(float64(min(rest, restAtMost)) * (1 - urgency))
}

// cancel ends the snapshot, also during rdb-key-save-delay. Any goroutine may call it, and it does not wait.
func (t *turn) cancel() {
	t.snap.Close()
	t.canceled.Store(true)
}
