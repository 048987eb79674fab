package cluster

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testrun"
	"clusternode/slots"
)

// restartedReplicas returns a shard whose primary is down, and whose replicas have only loaded their files. The second
// replica has more.
func restartedReplicas(t *testing.T) (h asyncShard, primary, older, newer *simNode) {
	h = newAsyncShard(t, 1, anyAge)
	h.clients.unchecked = true
	primary, older, newer = h.members[0], h.members[1], h.members[2]
	for _, n := range []*simNode{older, newer, primary} {
		h.crashWith(n, 1)
		h.run(500 * time.Millisecond)
	}
	h.start(older.i)
	h.start(newer.i)
	h.run(10 * time.Second)
	require.True(t, h.primaryOf(0) == nil, "a replica was elected with its files")
	return h, primary, older, newer
}

func TestRestartedReplicaStandsWhenWaitingCannotHelp(t *testing.T) {
	testrun.Tier2(t)
	configure := func(h asyncShard, change func(*Config)) {
		for _, n := range h.members[1:] {
			change(&n.cfg)
			h.call(n, func(m *Machine) { m.Configure(h.now, n.cfg) })
		}
	}
	for name, release := range map[string]func(h asyncShard, primary *simNode){
		"validity factor 0": func(h asyncShard, _ *simNode) { configure(h, func(c *Config) { c.ValidityFactor = 0 }) },
		"accepted loss":     func(h asyncShard, _ *simNode) { configure(h, func(c *Config) { c.Autopilot.AcceptDataLoss = true }) },
		"FORCE":             func(h asyncShard, _ *simNode) { h.must(h.failover(h.members[2], FailoverForce)) },
		"forgotten": func(h asyncShard, primary *simNode) {
			h.call(h.nodes[1], func(m *Machine) { h.must(m.Forget(h.now, primary.id())) })
		},
		"back with less": func(h asyncShard, primary *simNode) {
			primary.server.log = primary.server.log[:1]
			h.start(primary.i)
		},
		"replaced by a member": func(h asyncShard, primary *simNode) {
			primary.disk = nil
			h.start(primary.i)
			h.meet(primary.i, 1)
		},
		"replaced by a non-member": func(h asyncShard, primary *simNode) {
			for _, n := range h.members[1:] {
				h.call(n, func(m *Machine) { m.AddressTaken(h.now, primary.id(), m.nodes[primary.id()].rec.busAddress()) })
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			h, primary, older, newer := restartedReplicas(t)
			release(h, primary)
			h.expectServes(newer)
			h.until(10*time.Second, "the other replica", func() bool { return older.m.self.rec.Primary == newer.id() })
		})
	}
}

func TestReplicaAtItsPrimarysAddressKeepsWaiting(t *testing.T) {
	h, primary, older, newer := restartedReplicas(t)
	h.crashWith(older, 1)
	older.host, primary.host = primary.host, older.host
	h.start(older.i)
	h.call(newer, func(m *Machine) { m.AddressTaken(h.now, primary.id(), m.nodes[primary.id()].rec.busAddress()) })
	h.run(10 * time.Second)
	h.start(primary.i)
	h.expectServes(primary)
}

func TestRestartedReplicaBeatsARunningOneWithLess(t *testing.T) {
	h := newAsyncShard(t, 1, anyAge)
	h.clients.unchecked = true
	primary, running, restarted := h.members[0], h.members[1], h.members[2]
	running.lagging = true
	h.run(time.Second)
	h.crashWith(primary, 1)
	h.crashWith(restarted, 1)
	h.start(restarted.i)
	h.expectServes(restarted)
}

// load restarts the primary with a file that has keys.
func (h manualFailoverShard) load(file Data, id uint32) {
	h.restart(file)
	var filled slots.Set
	filled.Add(0)
	h.call(h.primary, func(m *Machine) { h.must(m.ReconcileLoaded(h.now, id, &filled)) })
	h.reachReplicas(h.primary)
}

func (h manualFailoverShard) restartReplica() {
	h.crash(h.replica.i)
	h.replica.kept.FromPrimary = false
	h.start(h.replica.i)
}

func TestPrimaryLoadsAnotherFile(t *testing.T) {
	testrun.Tier2(t)
	const primary, replica, nobody = 0, 3, -1
	for name, c := range map[string]struct {
		file                         Data
		id                           uint32
		againstRunning, againstFiles int
	}{
		"foreign":          {Data{History: 99, Next: 9, Offset: 50}, 99, replica, primary},
		"without an ID":    {Data{History: 9, Next: 9}, 0, replica, primary},
		"edited":           {Data{History: 7, Next: 9, Offset: 100, Edited: true}, 7, replica, replica},
		"edited and ahead": {Data{History: 7, Next: 9, Offset: 200, Edited: true}, 7, replica, nobody},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			h := newManualFailoverShard(t)
			h.load(c.file, c.id)
			h.expectServes(h.nodes[c.againstRunning])

			h = newManualFailoverShard(t)
			h.restartReplica()
			h.load(c.file, c.id)
			if c.againstFiles != nobody {
				h.expectServes(h.nodes[c.againstFiles])
				return
			}
			h.run(20 * time.Second)
			require.True(t, h.primaryOf(0) == nil, "a node serves")
			require.Contains(t, h.primary.view.Condition().Rival, h.replica.id())
			h.crash(h.replica.i)
			h.run(20 * time.Second)
			require.True(t, h.primaryOf(0) == nil, "a stopped replica has decided")
			h.replica.kept = Data{}
			h.start(h.replica.i)
			h.expectServes(h.primary)
			require.Empty(t, h.primary.view.Condition().Rival)
		})
	}
}

// Until the first write after a failover or a restart, a synchronized replica reports the previous replication ID.
func TestIdleReplicaBeatsAForeignFile(t *testing.T) {
	h := newManualFailoverShard(t)
	idle := Data{History: 7, Next: 8, Previous: 7, Offset: 100}
	h.call(h.primary, func(m *Machine) { m.SetData(idle) })
	idle.Synced, idle.FromPrimary = true, true
	h.call(h.replica, func(m *Machine) { m.SetData(idle) })
	h.run(time.Second)
	h.load(Data{History: 99, Next: 9, Offset: 50}, 99)
	h.expectServes(h.replica)
}

func TestEditedPrimaryWaitsForAStoppedReplica(t *testing.T) {
	for _, returns := range []bool{true, false} {
		h := newManualFailoverShard(t)
		id := h.replica.id()
		h.crash(h.replica.i)
		h.load(Data{History: 7, Next: 9, Offset: 100, Edited: true}, 7)
		h.run(20 * time.Second)
		require.True(t, h.primaryOf(0) == nil, "the edited data is served")
		if returns {
			h.restartReplica()
			h.expectServes(h.replica)
		} else {
			h.call(h.primary, func(m *Machine) { h.must(m.Forget(h.now, id)) })
			h.expectServes(h.primary)
		}
	}
}

// A replica that restarts, or loses its link, has not answered the question whose data is newer.
func TestPrimaryKeepsWaitingForUndecidedReplica(t *testing.T) {
	h := newManualFailoverShard(t)
	h.restartReplica()
	h.has(h.replica, 8, 100)
	h.restartReplica()
	h.load(Data{History: 99, Next: 9, Offset: 50}, 99)
	h.primary.m.files.origins = nil // as after an upgrade
	h.run(20 * time.Second)
	id := h.replica.id()
	require.Contains(t, h.primary.view.Condition().Rival, id)
	h.crash(h.replica.i)
	h.run(20 * time.Second)
	require.True(t, h.primaryOf(0) == nil, "a node serves")
	h.call(h.primary, func(m *Machine) { h.must(m.Forget(h.now, id)) })
	h.expectServes(h.primary)
}

// A restored file counts as such only once. After a crash it is older than the replica's file.
func TestRestoredFileIsLoadedAgain(t *testing.T) {
	h := newManualFailoverShard(t)
	h.restartReplica()
	h.load(Data{History: 99, Next: 9, Offset: 500}, 99)
	h.expectServes(h.primary)
	h.has(h.replica, 9, 600)
	h.restartReplica()
	h.load(Data{History: 99, Next: 10, Offset: 500}, 99)
	h.expectServes(h.replica)
}

// A replica saves at its shutdown. Its primary then starts from an older file, and long before the replica.
func TestPrimaryWaitsForANodeThatSavedMore(t *testing.T) {
	for _, crashed := range []bool{true, false} {
		h := newManualFailoverShard(t)
		h.primary.m.SetData(Data{History: 7, Next: 7, Offset: 100, Dirty: true})
		h.call(h.replica, func(m *Machine) { m.ShuttingDown(h.now, true) })
		h.crash(h.replica.i)
		h.run(time.Second)
		winner := h.replica
		if !crashed { // an operator restores an older file
			winner = h.primary
			h.call(h.primary, func(m *Machine) {
				m.ShuttingDown(h.now, true)
				m.RequestSave()
			})
		}
		h.restart(Data{History: 7, Next: 9, Offset: 10})
		h.run(20 * time.Second)
		h.restartReplica()
		h.expectServes(winner)
	}
}

func TestPrimaryWithAHungDisk(t *testing.T) {
	for name, c := range map[string]struct {
		also      int // a second node with a hung disk
		stepsDown bool
	}{"alone": {0, true}, "and its replica": {3, false}, "and a voter": {1, false}} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			h := newManualFailoverShard(t)
			for waited := time.Duration(0); waited < 10*time.Second; waited += 100 * time.Millisecond {
				h.primary.m.data.DiskWait, h.nodes[c.also].m.data.DiskWait = waited, waited
				h.run(100 * time.Millisecond)
				if !c.stepsDown || waited < 5*time.Second {
					require.True(t, h.primaryOf(0) == h.primary, "it does not serve after %v", waited)
				}
			}
			require.True(t, h.primary.view.Condition().DiskHangs)
			require.Equal(t, c.stepsDown, h.primaryOf(0) == h.replica && h.primary.view.IsReplica())
		})
	}
}

// An operator may take longer to give up a primary than cluster-replica-validity-factor allows.
func TestOldFilesOutlastAForgottenPrimary(t *testing.T) {
	h, primary, older, newer := restartedReplicas(t)
	for _, n := range h.members[1:] {
		n.m.dataset.stale = true
	}
	h.run(time.Second)
	require.True(t, newer.view.Condition().AwaitsPrimary, "check cannot name the replica with the newest data")
	require.False(t, older.view.Condition().AwaitsPrimary)
	h.call(h.nodes[1], func(m *Machine) { h.must(m.Forget(h.now, primary.id())) })
	h.expectServes(newer)
}

func TestOlderFilesLeaveAFailedShardToNewerData(t *testing.T) {
	h, primary, older, newer := restartedReplicas(t)
	newer.cfg.ReplicaNoFailover = true
	h.call(newer, func(m *Machine) { m.Configure(h.now, newer.cfg) })
	h.run(time.Second)
	h.call(h.nodes[1], func(m *Machine) { h.must(m.Forget(h.now, primary.id())) })
	h.run(30 * time.Second)
	require.Zero(t, older.m.self.owned, "it has claimed the slots, although a reachable node has newer data")
	h.crashWith(newer, 1)
	h.expectServes(older)
}

// Without a majority no primary is marked as failed, and check still has to name the replica with the newest data.
func TestReplicaAwaitsItsPrimaryWithoutAMajority(t *testing.T) {
	h, _, older, newer := restartedReplicas(t)
	for _, n := range []*simNode{h.nodes[1], h.nodes[2], older, newer} {
		h.crashWith(n, 1)
	}
	h.start(older.i)
	h.start(newer.i)
	h.run(10 * time.Second)
	require.True(t, newer.view.Condition().AwaitsPrimary)
	require.False(t, older.view.Condition().AwaitsPrimary)
}

// twoReplicas returns a shard whose replicas have the primary's data, and whose nodes have no servers.
func twoReplicas(t *testing.T) (h manualFailoverShard, other *simNode) {
	s := newSim(t, 1, 0)
	s.validityFactor = anyAge
	for range 5 {
		s.add()
	}
	s.dialPeers()
	s.createShards([][]int{{0, 3, 4}, {1}, {2}})
	h, other = manualFailoverShard{s, s.nodes[0], s.nodes[3]}, s.nodes[4]
	h.has(h.primary, 7, 100)
	h.has(h.replica, 7, 100)
	h.call(other, func(m *Machine) { m.SetData(h.replica.m.data) })
	s.until(10*time.Second, "ok", s.allOK)
	s.run(time.Second)
	return h, other
}

func TestRunningReplicaBeatsAnotherReplicasForeignFile(t *testing.T) {
	h, other := twoReplicas(t)
	h.crash(h.primary.i)
	h.crash(other.i)
	other.kept = Data{History: 99, Next: 99, Offset: 500, Synced: true}
	h.start(other.i)
	h.run(600 * time.Millisecond)
	require.True(t, other.m.copies().awaitsPrimary(other.m.nodes[other.m.self.rec.Primary]), "it would stand for election")
	h.expectServes(h.replica)
}

func TestIntactCopyBeatsAnEditedFileUnderAcceptedLoss(t *testing.T) {
	h := newManualFailoverShard(t)
	h.restartReplica()
	h.load(Data{History: 7, Next: 9, Offset: 200, Edited: true}, 7)
	h.primary.cfg.Autopilot.AcceptDataLoss = true
	h.call(h.primary, func(m *Machine) { m.Configure(h.now, h.primary.cfg) })
	h.expectServes(h.replica)
}

func TestReplicaWithAHungDiskStandsLast(t *testing.T) {
	for _, hangs := range []int{3, 4} {
		h, _ := twoReplicas(t)
		hung, healthy := h.nodes[hangs], h.nodes[7-hangs]
		hung.m.data.DiskWait = time.Minute
		h.run(time.Second)
		h.crash(h.primary.i)
		h.expectServes(healthy)
	}
}

func FuzzOrigins(f *testing.F) {
	f.Add("7:3:1:0:0,8:4:2:7:100")
	f.Fuzz(func(t *testing.T, text string) {
		if o, err := parseOrigin([]byte(text)); err == nil {
			require.Equal(t, text, string(o.append(nil)[1:]))
		}
		if origins, err := parseOrigins(text); err == nil {
			again, err := parseOrigins(string(origins.appendConf(nil)[len(varOrigins)+2:]))
			require.NoError(t, err)
			require.Equal(t, origins, again)
		}
	})
}
