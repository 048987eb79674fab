package cluster

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/datasafety/recency"
	"clusternode/internal/testing/testrun"
)

// TestHasMore: which replicas of a primary that starts again have newer data than it.
func TestHasMore(t *testing.T) {
	m := lone(nil)
	n := withPeer(m, "2", func(r *Record) { r.Primary = m.ID() })
	for _, id := range []uint32{10, 11, 10, 12, 13} { // 10 came again
		m.SetData(Data{Offset: 1, History: id, Next: id})
	}
	saved, err := ParseConf(m.Ready().Save.Text)
	require.NoError(t, err)
	m = New(m.cfg, saved, 0, 2)
	n = m.nodes[n.id]
	for _, c := range []struct {
		what          string
		own, its      uint32
		offset, other int64
		more          bool
	}{
		{"it has what was not in the file", 12, 12, 50, 51, true},
		{"both have the same", 12, 12, 50, 50, false},
		{"nothing is here", 0, 99, 0, 5, true},
		{"the file is older than the last start", 12, 13, 50, 60, true},
		{"and the replica has left its history early", 12, 13, 50, 40, true},
		{"the replica was away since an earlier start", 12, 10, 50, 90, false},
		{"the file comes from elsewhere, and the replica has kept running", 99, 13, 50, 60, true},
		{"the replica was another shard's", 12, 99, 50, 60, false},
	} {
		m.SetData(Data{Offset: c.offset, History: c.own})
		n.history = c.its
		n.pulse.offset.Store(c.other)
		require.Equal(t, c.more, m.copies().compare(n) == recency.Newer, c.what)
	}
}

// TestReturnWithAFailedReplica: the replica had failed before the primary did, and both start again. The primary
// waits for it, as it may have more.
func TestReturnWithAFailedReplica(t *testing.T) {
	s := newSim(t, 1, 6)
	s.create(3)
	s.write()
	s.until(10*time.Second, "ok", s.allOK)
	s.run(2 * time.Second)
	primary, replica := s.nodes[0], s.nodes[3]
	s.crash(replica.i)
	s.run(2500 * time.Millisecond)
	require.True(t, primary.m.nodes[replica.id()].fail)
	s.crash(primary.i)
	primary.kept.Offset = 1 // the rest was not on the disk
	s.start(replica.i)
	s.run(100 * time.Millisecond)
	s.start(primary.i)
	s.until(20*time.Second, "the shard to be served", func() bool { return s.primaryOf(0) != nil })
	require.Equal(t, replica, s.primaryOf(0))
}

// restart crashes the primary and starts it with other data.
func (h manualFailoverShard) restart(with Data) {
	h.crash(h.primary.i)
	h.primary.kept = with
	h.start(h.primary.i)
}

func (s *sim) expectServes(n *simNode) {
	s.t.Helper()
	s.until(20*time.Second, "somebody serves", func() bool { return s.primaryOf(0) != nil })
	require.Equal(s.t, n.i, s.primaryOf(0).i)
}

// TestReturnFromOldFile: a primary starts from a file of an earlier history, with a greater offset than the newer data of its replica.
func TestReturnFromOldFile(t *testing.T) {
	h := newManualFailoverShard(t)
	h.has(h.primary, 8, 200)
	h.has(h.replica, 8, 200)
	h.restart(Data{History: 7, Next: 9, Offset: 500})
	h.expectServes(h.replica)
}

// TestReturnWhileReplicaLoads: both start again, and only the replica has a file, a long one.
func TestReturnWhileReplicaLoads(t *testing.T) {
	h := newManualFailoverShard(t)
	h.replica.m.SetData(Data{Loading: true})
	h.restart(Data{})
	h.run(time.Minute)
	h.has(h.replica, 7, 100)
	h.expectServes(h.replica)
}

// TestReturnBeforeTheNetwork: that no replica answers says nothing while nobody does.
func TestReturnBeforeTheNetwork(t *testing.T) {
	h := newManualFailoverShard(t)
	for i := range h.nodes {
		h.setCut(h.primary.i, i, true)
	}
	h.restart(Data{})
	h.run(h.primary.cfg.recoveryWait() + 100*time.Millisecond)
	clear(h.cut)
	h.expectServes(h.replica)
}

// TestReturnReplicaGoes: the replica that was waited for crashes or stands still. The primary serves what it has.
func TestReturnReplicaGoes(t *testing.T) {
	testrun.Tier2(t)
	for _, data := range []Data{{Loading: true}, {History: 7, Offset: 100, Synced: true}} {
		for _, crashes := range []bool{true, false} {
			h := newManualFailoverShard(t)
			h.replica.m.SetData(data)
			h.replica.full = true // so it cannot be elected
			h.restart(Data{})
			h.run(time.Minute)
			require.True(t, h.primaryOf(0) == nil, "somebody serves")
			if crashes {
				h.crash(h.replica.i)
			} else {
				h.replica.paused = h.now + time.Hour
			}
			h.expectServes(h.primary)
		}
	}
}

// A replica is elected while its AOF has no base, and restarts empty. Only the old primary has the data, however late it is.
func TestReturnWithoutABaseWaitsForThePredecessor(t *testing.T) {
	testrun.Tier2(t)
	for _, returns := range []bool{true, false} {
		h := newManualFailoverShard(t)
		old, successor := h.primary, h.replica
		successor.m.SetData(Data{History: 7, Next: 7, Offset: 100, Synced: true, FromPrimary: true, Unsaved: true})
		h.crash(old.i)
		h.expectServes(successor)
		h.crash(successor.i)
		successor.kept = Data{History: 9, Next: 9}
		h.start(successor.i)
		h.run(time.Minute)
		require.Nil(t, h.primaryOf(0), "the shard is served without its data")
		if returns {
			old.kept = Data{History: 7, Next: 7, Offset: 100, Synced: true}
			h.start(old.i)
			h.expectServes(old)
		} else {
			h.call(successor, func(m *Machine) { h.must(m.Forget(h.now, old.id())) })
			h.expectServes(successor)
		}
	}
}

// A replica is elected, and restarts from an old file before it has saved its new replication ID, 8. It does not know
// either that the old primary has become its replica.
func TestRestartRightAfterAPromotion(t *testing.T) {
	for name, c := range map[string]struct {
		saved     bool // the new ID
		file      Data
		replica   Position
		handsOver bool
	}{
		"the replica has the new ID":          {false, Data{History: 7, Offset: 50}, Position{8, 120}, true},
		"the replica has the old ID":          {false, Data{History: 7, Offset: 50}, Position{7, 100}, true},
		"the replica has a forgotten ID":      {false, Data{History: 7, Offset: 50}, Position{3, 60}, false},
		"the replica is on another branch":    {true, Data{History: 8, Offset: 110}, Position{5, 120}, false},
		"the file was put here for a restore": {false, Data{History: 99, Offset: 50}, Position{8, 120}, false},
	} {
		t.Run(name, func(t *testing.T) {
			h := newManualFailoverShard(t)
			old, successor := h.primary, h.replica
			h.crash(old.i)
			h.expectServes(successor)
			if c.saved {
				h.call(successor, func(m *Machine) { m.SetData(Data{History: 8, Next: 8, Offset: 110}) })
			}
			h.crash(successor.i)
			successor.kept, successor.kept.Next = c.file, 9
			h.start(successor.i)
			h.run(successor.cfg.recoveryWait() / 2)
			old.kept = Data{History: c.replica.History, Next: c.replica.History, Offset: c.replica.Offset, Synced: true}
			h.start(old.i)
			winner := successor
			if c.handsOver {
				winner = old
			}
			h.expectServes(winner)
			h.until(time.Second, "its new role", func() bool {
				return successor.m.self.primary() == (winner == successor)
			})
			require.NotContains(t, string(successor.m.conf()), "node-promoted")
		})
	}
}

// After a restart both nodes dial, and one link replaces the other. The replica may have reported on the first.
func TestRestartWaitsForAReplicaBetweenTwoLinks(t *testing.T) {
	h := newManualFailoverShard(t)
	h.restart(Data{Loading: true})
	h.until(time.Second, "the offset", func() bool { return h.primary.m.nodes[h.replica.id()].pulse.offset.Load() == 100 })
	h.call(h.primary, func(m *Machine) {
		m.SetData(Data{History: 7, Next: 9, Offset: 50})
		m.LinkDown(h.now, h.replica.id())
		m.Tick(h.now)
		require.True(t, m.recovering())
	})
	h.reboot(h.replica) // makes a new link
	h.expectServes(h.replica)
}
