package cluster

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// manualFailoverShard is a primary and its replica in a cluster of three shards. Their data changes only when a test says so.
type manualFailoverShard struct {
	*sim
	primary, replica *simNode
}

func newManualFailoverShard(t *testing.T) manualFailoverShard {
	s := newSim(t, 1, 4)
	s.create(3)
	h := manualFailoverShard{s, s.nodes[0], s.nodes[3]}
	h.has(h.primary, 7, 100)
	h.has(h.replica, 7, 100)
	s.until(10*time.Second, "ok", s.allOK)
	return h
}

func (h manualFailoverShard) has(n *simNode, history uint32, offset int64) {
	follows := n == h.replica
	h.call(n, func(m *Machine) {
		m.SetData(Data{History: history, Next: history, Offset: offset, Synced: follows, FromPrimary: follows})
	})
}

func (h manualFailoverShard) failover() {
	h.call(h.replica, func(m *Machine) { h.must(m.Failover(h.now, FailoverAgreed)) })
}

func (h manualFailoverShard) awaitPause() {
	h.until(time.Second, "the pause", func() bool { return h.replica.m.failover.manual.paused })
}

// takesOverOnlyWith checks that the replica waits, and is the primary as soon as it has this data.
func (h manualFailoverShard) takesOverOnlyWith(history uint32, offset int64) {
	h.t.Helper()
	h.run(500 * time.Millisecond)
	require.False(h.t, h.replica.m.self.primary(), "it took over without all writes")
	h.has(h.replica, history, offset)
	h.until(time.Second, "the handover", func() bool { return h.primaryOf(0) == h.replica })
}

// TestManualFailoverRepeated: a replica is so far behind that CLUSTER FAILOVER times out. At the second attempt it passes the offset of the first.
func TestManualFailoverRepeated(t *testing.T) {
	h := newManualFailoverShard(t)
	h.has(h.primary, 7, 200)
	h.failover()
	h.run(manualFailoverTimeout + time.Second)
	h.has(h.primary, 7, 300)
	h.failover()
	h.awaitPause()
	h.has(h.replica, 7, 200)
	h.takesOverOnlyWith(7, 300)
}

// TestManualFailoverLateAnswer: what the primary said to the first attempt arrives during the second. It has taken writes between them.
func TestManualFailoverLateAnswer(t *testing.T) {
	h := newManualFailoverShard(t)
	p, r := h.primary.m, h.replica.m
	h.mute[[2]int{h.primary.i, h.replica.i}] = true
	h.failover()
	h.until(time.Second, "the pause", func() bool { return h.primary.held != 0 })
	p.Paused(h.now, p.failover.yielding.to[r.ID()], p.data.End())
	late := p.Ready().Send[0].Body

	h.failover()
	h.has(h.primary, 7, 200)
	clear(h.mute)
	for r.failover.manual.stage != manualWaiting {
		h.run(100 * time.Microsecond)
	}
	h.arrive(h.replica, h.replica.life, p.ID(), late)
	h.takesOverOnlyWith(7, 200)
}

// TestManualFailoverOtherHistory: a former primary has a greater offset than its successor, by writes that reached nobody, and none of the
// successor's writes.
func TestManualFailoverOtherHistory(t *testing.T) {
	h := newManualFailoverShard(t)
	h.has(h.replica, 7, 500)
	h.has(h.primary, 8, 200)
	h.failover()
	h.takesOverOnlyWith(8, 200)
}

// TestManualFailoverSleptThrough: a replica stands still until its primary takes writes again. It hears of its data before its next tick.
func TestManualFailoverSleptThrough(t *testing.T) {
	h := newManualFailoverShard(t)
	h.has(h.primary, 7, 200)
	h.failover()
	h.awaitPause()
	h.has(h.replica, 7, 200)
	h.replica.m.Reached(h.now + 3*manualFailoverTimeout)
	require.Empty(t, h.replica.m.Ready().Send, "it asks for votes")
}

// TestManualFailoverRequestLost: the primary does not get the request to hold its writes back.
func TestManualFailoverRequestLost(t *testing.T) {
	h := newManualFailoverShard(t)
	h.has(h.primary, 7, 200)
	h.mute[[2]int{h.replica.i, h.primary.i}] = true
	h.failover()
	h.until(time.Second, "the request", func() bool { return h.replica.m.failover.manual.stage == manualWaiting })
	clear(h.mute)
	h.takesOverOnlyWith(7, 200)
}

// A request for a pause may arrive after the end of its attempt, as from a replica with a slow disk.
func TestLateRequestDoesNotPauseWrites(t *testing.T) {
	h := newManualFailoverShard(t)
	h.call(h.primary, func(m *Machine) {
		m.stepManualFailover(m.nodes[h.replica.id()], manualFailoverMessage{step: stepPause, attempt: 1})
	})
	require.Greater(t, h.primary.held, h.now)
	h.run(200 * time.Millisecond)
	require.Zero(t, h.primary.held)
}
