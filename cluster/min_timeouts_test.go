package cluster

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

const shortTimeout = 200 * time.Millisecond

// newShortSim is a synchronous cluster with three shards and a short timeout.
func newShortSim(t *testing.T, seed uint64, replicas int) *sim {
	s := newSyncSim(t, seed, 0, threeShards(replicas)...)
	for _, n := range s.nodes {
		n.cfg.NodeTimeout = shortTimeout
		s.call(n, func(m *Machine) { m.Configure(s.now, n.cfg) })
	}
	s.run(time.Second) // the longer promises end
	return s
}

// holdsFor runs for d, and fails as soon as the condition does not hold.
func (s *sim) holdsFor(d time.Duration, what string, ok func() bool) {
	for end := s.now + d; s.now < end; s.run(time.Millisecond) {
		if !ok() {
			s.fatalf("%s: not for %v", what, d)
		}
	}
}

func TestFloorsLeaveLongTimeoutsAlone(t *testing.T) {
	for _, timeout := range []time.Duration{2 * time.Second, 15 * time.Second} {
		m := New(Config{NodeTimeout: timeout}, nil, 1, 1)
		m.election.floor = m.electionFloor()
		require.Equal(t, timeout, Patience(timeout))
		require.Equal(t, timeout, StallLimit(timeout))
		require.Zero(t, LeaseGrace(timeout))
		require.Equal(t, timeout/4, m.electionLimit())
	}
	require.Equal(t, 2*time.Second, shortTimeout+StallLimit(shortTimeout))
}

func TestShortTimeoutKeepsSlowReplica(t *testing.T) {
	s := newShortSim(t, 1, 1)
	p, r := s.nodes[0], s.nodes[3]
	r.lagging = true
	s.holdsFor(400*time.Millisecond, "the replica is in the set", func() bool { return inSet(p, r) })
	s.runUntil(400*time.Millisecond, "its removal", func() bool { return !inSet(p, r) })
}

func TestShortTimeoutRemovesFailedReplica(t *testing.T) {
	s := newShortSim(t, 1, 1)
	p, r := s.nodes[0], s.nodes[3]
	r.paused, r.lagging = s.now+time.Hour, true
	s.runUntil(400*time.Millisecond, "its removal", func() bool { return !inSet(p, r) })
}

func TestShortPauseKeepsLease(t *testing.T) {
	m := newShortSim(t, 1, 1).nodes[0].m
	for _, n := range m.order {
		n.cleared = m.now
	}
	m.Tick(m.now + shortTimeout*3/4)
	m.Ready()
	require.True(t, m.status.ok && m.leased())
	m.Tick(m.now + shortTimeout/4)
	m.Ready()
	require.False(t, m.leased())
}

func TestLateLeaseIsNoOutage(t *testing.T) {
	s := newShortSim(t, 1, 1)
	p := s.nodes[0]
	for _, n := range s.nodes[1:] {
		n.paused = s.now + 350*time.Millisecond
	}
	s.holdsFor(300*time.Millisecond, "cluster_state is ok", func() bool { return p.view.OK() })
	require.False(t, s.serves(p.server, 0))
	s.holdsFor(time.Second, "cluster_state is ok", func() bool { return p.view.OK() })
	require.True(t, s.serves(p.server, 0))

	s.isolate(p)
	s.runUntil(500*time.Millisecond, "cluster_state fail", func() bool { return !p.view.OK() })
}

func TestShortTimeoutWaitsForSlowVotes(t *testing.T) {
	s := newShortSim(t, 1, 1)
	r := s.nodes[3]
	s.crashWith(s.nodes[0], 0)
	s.runUntil(time.Second, "an election", func() bool { return r.m.election.epoch != 0 })
	epoch := r.m.election.epoch
	s.nodes[1].paused = s.now + shortTimeout*3/4
	s.runUntil(time.Second, "the promotion", r.m.self.primary)
	require.Equal(t, epoch, r.m.self.epoch(), "the first attempt has won")
}

func TestSimulationShortTimeoutFailsOverQuickly(t *testing.T) {
	eachSeed(t, func(t *testing.T, seed uint64) {
		s := newShortSim(t, seed, 1)
		s.crashWith(s.nodes[0], 0)
		s.runUntil(2*shortTimeout+50*time.Millisecond, "a commit, with messages that take up to 20 ms", func() bool {
			return s.serves(s.nodes[3].server, 0) && s.nodes[3].server.commits.Offset() > 0
		})
	})
}
