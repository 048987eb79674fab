package cluster

import (
	"math"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testrun"
)

// configure applies a CONFIG SET to a node.
func (s *sim) configure(n *simNode, change func(*Config)) {
	change(&n.cfg)
	s.call(n, func(m *Machine) { m.Configure(s.now, n.cfg) })
}

// defaultTimeoutCluster has three shards and the default cluster-node-timeout.
func defaultTimeoutCluster(t *testing.T, nodes int) *sim {
	s := newSim(t, 1, nodes)
	s.create(3)
	s.write()
	s.until(10*time.Second, "ok", s.allOK)
	for _, n := range s.nodes {
		s.configure(n, func(c *Config) { c.NodeTimeout = 15 * time.Second })
	}
	s.run(20 * time.Second)
	return s
}

// requireKeepsServing fails if a node stops serving during the next two node timeouts.
func (s *sim) requireKeepsServing(nodes ...*simNode) {
	for end := s.now + 2*nodes[0].cfg.NodeTimeout; s.now < end; s.run(5 * time.Millisecond) {
		for _, n := range nodes {
			if !n.m.self.owner() || !n.m.status.ok || int64(s.now) >= n.m.lease.published.Load() {
				s.fatalf("node %d does not serve", n.i)
			}
		}
	}
}

func TestForcedFailoverServesAtOnce(t *testing.T) {
	testrun.Tier2(t)
	for _, mode := range []FailoverMode{FailoverForce, FailoverTakeover} {
		for _, crashed := range []bool{true, false} {
			s := defaultTimeoutCluster(t, 6)
			old := s.primaryOf(0)
			next := s.byID(s.replicaOf(old))
			if crashed {
				s.crash(old.i)
			}
			s.call(next, func(m *Machine) { s.must(m.Failover(s.now, mode)) })
			s.until(time.Second, "the promotion", next.m.self.primary)
			s.requireKeepsServing(next)
		}
	}
}

// All primaries are lost, and an operator promotes the replicas one at a time.
func TestTakeoverOfEveryShard(t *testing.T) {
	s := defaultTimeoutCluster(t, 6)
	for i := range 3 {
		s.crash(i)
	}
	for _, n := range s.nodes[3:] {
		s.configure(n, func(c *Config) { c.ReplicaNoFailover = true })
	}
	for _, n := range s.nodes[3:] {
		s.run(20 * time.Second)
		s.call(n, func(m *Machine) { s.must(m.Failover(s.now, FailoverTakeover)) })
	}
	s.run(time.Second)
	s.requireKeepsServing(s.nodes[3:]...)
}

func TestIsolatedTakeoverStopsServing(t *testing.T) {
	s := defaultTimeoutCluster(t, 6)
	next := s.nodes[3]
	for i := range s.nodes {
		s.setCut(next.i, i, true)
	}
	s.call(next, func(m *Machine) { s.must(m.Failover(s.now, FailoverTakeover)) })
	require.True(t, next.m.leased())
	s.run(next.cfg.NodeTimeout)
	require.False(t, next.m.leased())
}

// The primary shuts down before it has heard of the CONFIG SET on the replica that it picks.
func TestNoFailoverJustBeforeShutdown(t *testing.T) {
	testrun.Tier2(t)
	for _, nodes := range []int{6, 9} {
		s := defaultTimeoutCluster(t, nodes)
		old := s.primaryOf(0)
		s.call(old, func(m *Machine) { require.True(t, m.HandOver(s.now)) })
		picked := s.byID(old.m.failover.successor)
		s.configure(picked, func(c *Config) { c.ReplicaNoFailover = true })
		s.run(time.Second)
		require.False(t, picked.m.self.primary())
		hasSibling := nodes == 9
		s.call(old, func(m *Machine) { require.Equal(t, hasSibling, m.ContinueHandOver(s.now)) })
		s.run(time.Second)
		require.False(t, picked.m.self.primary())
		require.Equal(t, !hasSibling, old.m.self.primary())
	}
}

func TestNoFailoverEndsElection(t *testing.T) {
	testrun.Tier2(t)
	h := newManualFailoverShard(t)
	h.crash(h.primary.i)
	for end := h.now + time.Minute; len(h.replica.m.election.votes) == 0; h.run(10 * time.Microsecond) {
		require.Less(t, h.now, end)
	}
	h.configure(h.replica, func(c *Config) { c.ReplicaNoFailover = true })
	h.run(5 * time.Second)
	require.False(t, h.replica.m.self.primary())
}

// The alternative would be to overwrite the only copy of the data.
func TestRecoveryOverridesNoFailover(t *testing.T) {
	h := newManualFailoverShard(t)
	h.configure(h.replica, func(c *Config) { c.ReplicaNoFailover = true })
	h.restart(Data{})
	h.expectServes(h.replica)
}

// Each start draws a replication ID. Unused ones must not push the data's ID out of nodes.conf.
func TestRecoveryAfterCrashLoop(t *testing.T) {
	h := newManualFailoverShard(t)
	h.has(h.primary, 8, 200)
	h.has(h.replica, 8, 200)
	for i := range h.nodes {
		h.setCut(h.primary.i, i, true)
	}
	for i := range uint32(maxPast + 1) {
		h.restart(Data{History: 7, Next: 100 + i, Offset: 50})
		h.run(time.Millisecond)
	}
	clear(h.cut)
	h.expectServes(h.replica)
}

func TestValidityLimit(t *testing.T) {
	for _, c := range []struct {
		factor  int
		silence time.Duration
		stale   bool
	}{
		{1, 40 * time.Second, false}, {1, 41 * time.Second, true}, {0, time.Hour, false}, {math.MaxInt32, time.Hour, false},
	} {
		m := lone(nil)
		m.cfg.NodeTimeout, m.cfg.ReplicaPing, m.cfg.ValidityFactor = 15*time.Second, 10*time.Second, c.factor
		m.data.Silence = c.silence
		require.Equal(t, c.stale, m.tooStale(), "%+v", c)
	}
}

func TestStaleReplicaStaysStaleAfterRestart(t *testing.T) {
	h := newManualFailoverShard(t)
	h.configure(h.replica, func(c *Config) { c.ValidityFactor = 10 })
	h.call(h.replica, func(m *Machine) {
		m.SetData(Data{History: 7, Next: 7, Offset: 100, Synced: true, Silence: time.Hour})
		m.RequestSave()
	})
	h.crash(h.primary.i)
	h.crash(h.replica.i)
	h.replica.kept.Silence = 0
	h.start(h.replica.i)
	h.configure(h.replica, func(c *Config) { c.ValidityFactor = 10 })
	h.run(10 * time.Second)
	require.Contains(t, h.replica.m.failover.hindrance, "cluster-replica-validity-factor")
	h.configure(h.replica, func(c *Config) { c.ValidityFactor = 0 })
	h.expectServes(h.replica)
}
