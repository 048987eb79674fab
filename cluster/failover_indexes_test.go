package cluster

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/indexstate"
	"clusternode/internal/testing/testrun"
)

func (s *sim) setIndexes(n *simNode, state indexstate.State) {
	s.call(n, func(m *Machine) {
		d := m.data
		d.Indexes = state
		m.SetData(d)
	})
	s.run(200 * time.Millisecond)
}

func TestManualFailoverWaitsForIndexes(t *testing.T) {
	for _, state := range []indexstate.State{indexstate.Restoring, indexstate.Building} {
		h := newManualFailoverShard(t)
		h.setIndexes(h.replica, state)
		h.failover()
		h.run(3 * manualFailoverTimeout)
		require.Zero(t, h.primary.held, "writes were paused")
		require.False(t, h.replica.m.self.primary())
		h.setIndexes(h.replica, indexstate.Ready)
		h.until(time.Second, "the failover", func() bool { return h.primaryOf(0) == h.replica })
	}
}

func TestManualFailoverWaitsForABuildThatBeginsMeanwhile(t *testing.T) {
	h := newManualFailoverShard(t)
	h.has(h.primary, 7, 200)
	h.failover()
	h.awaitPause()
	h.call(h.replica, func(m *Machine) {
		m.SetData(Data{History: 7, Next: 7, Offset: 200, Synced: true, FromPrimary: true, Indexes: indexstate.Restoring})
		m.Reached(h.now)
	})
	h.run(time.Second)
	require.False(t, h.replica.m.self.primary())
	require.LessOrEqual(t, h.primary.held, h.now, "writes are still paused")
	h.setIndexes(h.replica, indexstate.Ready)
	h.until(3*manualFailoverTimeout, "the failover", func() bool { return h.primaryOf(0) == h.replica })
}

func TestFailoversThatDoNotWaitForIndexes(t *testing.T) {
	for name, begin := range map[string]func(h manualFailoverShard){
		"the primary builds the new index too": func(h manualFailoverShard) {
			h.setIndexes(h.primary, indexstate.Building)
			h.setIndexes(h.replica, indexstate.Building)
			h.failover()
		},
		"FORCE": func(h manualFailoverShard) {
			h.call(h.replica, func(m *Machine) { h.must(m.Failover(h.now, FailoverForce)) })
		},
		"shutdown": func(h manualFailoverShard) { h.call(h.primary, func(m *Machine) { m.HandOver(h.now) }) },
		"failure":  func(h manualFailoverShard) { h.failover(); h.crash(h.primary.i) },
	} {
		t.Run(name, func(t *testing.T) {
			h := newManualFailoverShard(t)
			h.setIndexes(h.replica, indexstate.Restoring)
			begin(h)
			h.until(3*h.replica.cfg.NodeTimeout, "the failover", h.replica.m.self.primary)
			require.Empty(t, h.replica.m.failover.postponedFor)
		})
	}
}

func TestFailoverPrefersIndexesButNotToData(t *testing.T) {
	testrun.Tier2(t)
	for i := range 8 {
		shutsDown, hasMore := i&2 != 0, i&4 != 0
		s := newSim(t, 1, 7)
		s.create(3)
		primary, restoring, ready := s.nodes[0], s.nodes[3+3*(i%2)], s.nodes[6-3*(i%2)]
		offsets := map[*simNode]int64{primary: 100, restoring: 100, ready: 100}
		want := ready
		if hasMore {
			offsets[primary], offsets[restoring], want = 2*catchUp, 2*catchUp, restoring
		}
		for _, n := range []*simNode{primary, restoring, ready} {
			s.call(n, func(m *Machine) {
				m.SetData(Data{History: 7, Next: 7, Offset: offsets[n], Synced: n != primary, FromPrimary: n != primary})
			})
		}
		s.setIndexes(restoring, indexstate.Restoring)
		s.until(10*time.Second, "ok", s.allOK)
		s.run(primary.cfg.NodeTimeout)
		if shutsDown {
			s.call(primary, func(m *Machine) { m.HandOver(s.now) })
		} else {
			s.crash(primary.i)
		}
		s.until(3*primary.cfg.NodeTimeout, "the failover", func() bool { return ready.m.self.primary() || restoring.m.self.primary() })
		require.True(t, want.m.self.primary(), "case %d", i)
	}
}
