package indexer

import (
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/indexstate"
	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
)

func TestState(t *testing.T) {
	testrun.Tier2(t)
	f := newFixture(t, 0)
	var overfull atomic.Bool
	f.options.Overfull = func(int) bool { return overfull.Load() }
	awaitState := func(want indexstate.State) {
		t.Helper()
		poll.Until(t, func() bool { return f.State() == want }, want.String())
	}
	f.write("k1", "1")
	f.read(Scope{})
	f.locked(func() { // no build can end
		f.define("new", "SCHEMA n NUMERIC")
		awaitState(indexstate.Building)
		f.Restore()
		require.Equal(t, indexstate.Restoring, f.State())

		overfull.Store(true)
		awaitState(indexstate.Ready)
		overfull.Store(false)
		awaitState(indexstate.Restoring)

		poll.Until(t, func() bool {
			for _, l := range f.all() {
				l.mu.Lock()
				l.build.progressed = l.build.progressed.Add(-stalledAfter)
				l.mu.Unlock()
			}
			return f.State() == indexstate.Ready
		}, "the builds to count as stalled")
	}, "k1")
	f.read(Scope{})
	f.ks.Gate(func() {
		f.Drop(0, "new")
		f.ks.FlushDB(0, false)
		require.NotEqual(t, indexstate.Restoring, f.State())
	})
}

func TestLaggingIndexCountsAsBuilding(t *testing.T) {
	f := newFixture(t, 0)
	l := f.find(0, "i")
	f.locked(func() {
		f.locked(func() {
			f.put("k0", "0", alone)
			f.put("k1", "1", alone)
			f.put("k2", "2", alone)
			l.mu.Lock()
			l.lag.seq, l.lag.queued = l.queue.seq, time.Now().Add(-2*maxLag)
			l.mu.Unlock()
		}, "k0", "k1")
		poll.Until(t, func() bool { return f.State() == indexstate.Building }, "the lag")
	}, "k2")
	f.read(Scope{})
	require.Equal(t, indexstate.Ready, f.State())
}

func TestLagThatDoesNotShrinkIsNotAwaited(t *testing.T) {
	l := &liveIndex{owner: new(Indexer), closed: make(chan struct{})}
	l.queue = queue{first: &change{seq: 1}, seq: 9000, length: 9000}
	l.lag = lag{seq: 5000, queued: time.Now().Add(-2 * maxLag)}
	l.noteProgressLocked(false)
	require.Equal(t, indexstate.Building, l.state())

	l.lag.progressed = l.lag.progressed.Add(-2 * stalledAfter)
	l.queue.length = 20_000
	l.noteProgressLocked(false)
	require.Equal(t, indexstate.Ready, l.state())

	l.queue.length = 15_000
	l.noteProgressLocked(false)
	require.Equal(t, indexstate.Building, l.state())

	l.lag.progressed = l.lag.progressed.Add(-2 * stalledAfter)
	for _, l.queue.length = range []int{500_000, 400_000} { // a burst that drains
		l.noteProgressLocked(false)
	}
	require.Equal(t, indexstate.Building, l.state())
}
