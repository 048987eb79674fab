package cluster

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// handoverShard is a primary and its replica in a cluster of three shards. Their data changes only when a test says so.
type handoverShard struct {
	*sim
	primary, replica *simNode
}

func newHandoverShard(t *testing.T) handoverShard {
	s := newSim(t, 1, 4)
	s.create(3)
	h := handoverShard{s, s.nodes[0], s.nodes[3]}
	h.has(h.primary, 7, 100)
	h.has(h.replica, 7, 100)
	s.until(10*time.Second, "ok", s.allOK)
	return h
}

func (h handoverShard) has(n *simNode, history uint32, offset int64) {
	follows := n == h.replica
	h.call(n, func(m *Machine) {
		m.SetData(Data{History: history, Next: history, Offset: offset, Synced: follows, FromPrimary: follows})
	})
}

func (h handoverShard) failover() {
	h.call(h.replica, func(m *Machine) { h.must(m.Failover(h.now, FailoverAgreed)) })
}

func (h handoverShard) awaitPause() {
	h.until(time.Second, "the pause", func() bool { return h.replica.m.manual.paused })
}

// takesOverOnlyWith checks that the replica waits, and is the primary as soon as it has this data.
func (h handoverShard) takesOverOnlyWith(history uint32, offset int64) {
	h.t.Helper()
	h.run(500 * time.Millisecond)
	require.False(h.t, h.replica.m.self.primary(), "it took over without all writes")
	h.has(h.replica, history, offset)
	h.until(time.Second, "the handover", func() bool { return h.primaryOf(0) == h.replica })
}

// TestHandoverRepeated: a replica is so far behind that CLUSTER FAILOVER times out. At the second attempt it passes the offset of the first.
func TestHandoverRepeated(t *testing.T) {
	h := newHandoverShard(t)
	h.has(h.primary, 7, 200)
	h.failover()
	h.run(handoverTimeout + time.Second)
	h.has(h.primary, 7, 300)
	h.failover()
	h.awaitPause()
	h.has(h.replica, 7, 200)
	h.takesOverOnlyWith(7, 300)
}

// TestHandoverLateAnswer: what the primary said to the first attempt arrives during the second. It has taken writes between them.
func TestHandoverLateAnswer(t *testing.T) {
	h := newHandoverShard(t)
	p, r := h.primary.m, h.replica.m
	h.mute[[2]int{h.primary.i, h.replica.i}] = true
	h.failover()
	h.until(time.Second, "the pause", func() bool { return h.primary.held != 0 })
	p.Paused(h.now, p.yielding.to[r.ID()], p.data.End())
	late := p.Ready().Send[0].Body

	h.failover()
	h.has(h.primary, 7, 200)
	clear(h.mute)
	for r.manual.stage != manualWaiting {
		h.run(100 * time.Microsecond)
	}
	h.arrive(h.replica, h.replica.life, p.ID(), late)
	h.takesOverOnlyWith(7, 200)
}

// TestHandoverOtherHistory: a former primary has a greater offset than its successor, by writes that reached nobody, and none of the
// successor's writes.
func TestHandoverOtherHistory(t *testing.T) {
	h := newHandoverShard(t)
	h.has(h.replica, 7, 500)
	h.has(h.primary, 8, 200)
	h.failover()
	h.takesOverOnlyWith(8, 200)
}

// TestHandoverSleptThrough: a replica stands still until its primary takes writes again. It hears of its data before its next tick.
func TestHandoverSleptThrough(t *testing.T) {
	h := newHandoverShard(t)
	h.has(h.primary, 7, 200)
	h.failover()
	h.awaitPause()
	h.has(h.replica, 7, 200)
	h.replica.m.Reached(h.now + 3*handoverTimeout)
	require.Empty(t, h.replica.m.Ready().Send, "it asks for votes")
}

// TestHandoverRequestLost: the primary does not get the request to hold its writes back.
func TestHandoverRequestLost(t *testing.T) {
	h := newHandoverShard(t)
	h.has(h.primary, 7, 200)
	h.mute[[2]int{h.replica.i, h.primary.i}] = true
	h.failover()
	h.until(time.Second, "the request", func() bool { return h.replica.m.manual.stage == manualWaiting })
	clear(h.mute)
	h.takesOverOnlyWith(7, 200)
}
