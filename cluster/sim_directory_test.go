package cluster

import (
	"fmt"
	"regexp"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/datasafety/discard"
	"clusternode/internal/testing/testrun"
)

// simDirectory is a volume snapshot.
type simDirectory struct {
	conf, raft []byte
	log        []simEntry
}

func (s *sim) copyDirectory(n *simNode) simDirectory {
	return simDirectory{n.disk, n.raft, slices.Clone(n.server.log)}
}

// putDirectory stops a node and replaces its files.
func (s *sim) putDirectory(n *simNode, d simDirectory) {
	s.crash(n.i)
	s.logf("node %d gets a copy of a directory", n.i)
	n.disk, n.raft, n.server = d.conf, d.raft, new(simServer)
	n.server.load(d.log)
	n.name++
	n.copied = true
	clear(n.boots)
}

// undetectable gives the copy a save counter that no other node can contradict.
func (d simDirectory) undetectable(id string) simDirectory {
	d.conf = regexp.MustCompile(id+`:\d+:0:false`).ReplaceAll(d.conf, fmt.Appendf(nil, "%s:%d:0:false", id, firstCount(1000)))
	return d
}

func oldDirectoryFault(s *sim, n *simNode) func() {
	old := s.copyDirectory(n)
	return func() { s.putDirectory(n, old); s.downtime() }
}

// cloneFault runs an old or a fresh copy for a while. Some of the other nodes cannot reach the original, so they admit it.
func cloneFault(s *sim, n *simNode) func() {
	files := s.copyDirectory(n)
	return func() {
		if s.rand.IntN(2) == 0 {
			files = s.copyDirectory(n)
		}
		for _, o := range s.nodes {
			s.setCut(n.i, o.i, s.rand.IntN(2) == 0)
		}
		clone := s.nodes[s.add()]
		s.pilots.retired[clone] = true
		s.putDirectory(clone, files)
		clone.cloneOf, n.displacedUntil = n, forever
		s.start(clone.i)
		s.runUpTo(4 * time.Second)
		clear(s.cut)
		s.runUpTo(2 * time.Second)
		s.crash(clone.i)
		n.displacedUntil = s.now + n.cfg.NodeTimeout
	}
}

func fullDiskFault(s *sim, n *simNode) func() {
	return func() {
		s.logf("the disk of node %d is full", n.i)
		n.full = true
		s.runUpTo(8 * time.Second)
		n.full = false
	}
}

// admits models the probe with which the bus of a checks a new link of b.
func (s *sim) admits(a, b *simNode) bool {
	if b.isolated == b.m || a.m.ID() == b.m.ID() {
		return false
	}
	if known := a.m.nodes[b.m.ID()]; known != nil {
		if o := s.byAddr(known.rec.busAddress()); o != nil && o != b && o.m.ID() == known.id && !s.apart(a, o) && s.now >= o.paused {
			if !b.m.Verified() {
				s.logf("node %d is a duplicate", b.i)
				b.isolated = b.m
				s.dropLinks(b.i)
			}
			return false
		}
	}
	for _, o := range s.nodes {
		if o != b && o.m != nil && o.m.ID() == b.m.ID() {
			s.linkDown(a, o)
		}
	}
	return true
}

// peerOf is the process with this ID that a node has a link to, or else the first one.
func (s *sim) peerOf(from *simNode, id string) *simNode {
	for _, n := range s.nodes {
		if n.m != nil && n.m.ID() == id && s.links[pair(from.i, n.i)] {
			return n
		}
	}
	return s.byID(id)
}

// admitsSnapshot is a replica's check before a full resynchronization.
func (s *sim) admitsSnapshot(v, from *simServer) bool {
	if v.offered != from {
		v.offered, v.offeredAt = from, s.clock(v.n)
	}
	e := discard.Evidence{Path: discard.Snapshot, Empty: v.filled().Empty()}
	s.call(v.n, func(m *Machine) { e.Sender = new(m.JudgePrimary(s.now, v.offeredAt, v.filled())) })
	return v.n.m != nil && from.n.m != nil && discard.Decide(e).Allows()
}

// checkLastCopies is called when a server has discarded data. Another node must have each acknowledged write that it had.
func (s *sim) checkLastCopies(v *simServer, before [simKeys]*simWrite) {
	if s.clients.unchecked || s.clients.expectsBug {
		return
	}
	for key, latest := range s.clients.latest {
		has := func(n *simNode) bool { return n.disk != nil && n.server.values[key].includes(latest) }
		if latest != nil && before[key].includes(latest) && !slices.ContainsFunc(s.nodes, has) {
			s.fatalf("node %d discards the last copy of key %d", v.n.i, key)
		}
	}
}

// earlierRoles return a cluster, the primary of one of its shards, and a copy of that node's directory from another role.
var earlierRoles = map[string]func(t *testing.T, seed uint64) (*sim, *simNode, simDirectory){
	"spare": func(t *testing.T, seed uint64) (*sim, *simNode, simDirectory) {
		return afterScaling(t, seed, pilotSize{1, 1})
	},
	"replica of another shard": func(t *testing.T, seed uint64) (*sim, *simNode, simDirectory) {
		return afterScaling(t, seed, pilotSize{1, 3})
	},
	"replica": func(t *testing.T, seed uint64) (*sim, *simNode, simDirectory) {
		s := newPilotSim(t, seed, 2, 1, "abca")
		s.awaitGoal(pilotSize{2, 1}, false)
		n := s.replicasOf(s.primaryOf(0))[0]
		old := s.copyDirectory(n)
		s.promote(n)
		return s, n, old
	},
}

func (s *sim) promote(n *simNode) {
	s.must(s.failover(n, FailoverAgreed))
	s.until(10*time.Second, "the failover", n.m.self.primary)
	s.awaitInSync()
}

func afterScaling(t *testing.T, seed uint64, from pilotSize) (*sim, *simNode, simDirectory) {
	s := newPilotSim(t, seed, from.shards, from.replicas, "abca")
	s.awaitGoal(from, false)
	first, copies := s.primaryOf(0).m.self.rec.Shard, s.copyDirectories()
	s.scale(2, 1)
	s.awaitGoal(pilotSize{2, 1}, false)
	at := slices.IndexFunc(s.nodes, func(n *simNode) bool { return n.m.self.owner() && n.m.self.rec.Shard != first })
	return s, s.nodes[at], copies[at]
}

func (s *sim) copyDirectories() (copies []simDirectory) {
	for _, n := range s.nodes {
		copies = append(copies, s.copyDirectory(n))
	}
	return copies
}

// A primary restarts from the directory of an earlier role. The shard recovers by itself. If the save counter is
// made useless, the replica's own check still keeps the data, and the advised command serves it.
func TestSimulationOldDirectory(t *testing.T) {
	testrun.Tier2(t)
	eachSeed(t, func(t *testing.T, seed uint64) {
		for role, setUp := range earlierRoles {
			t.Run(role, func(t *testing.T) {
				s, n, old := setUp(t, seed)
				s.putDirectory(n, old)
				s.start(n.i)
				s.run(time.Second)
				s.awaitGoal(pilotSize{2, 1}, false)

				s.promote(n)
				replica := s.replicasOf(n)[0]
				s.putDirectory(n, old.undetectable(n.id()))
				s.start(n.i)
				s.run(5 * time.Second)
				require.True(t, replica.view.RefusesPrimary())
				require.Contains(t, replica.view.Autopilot().WaitsFor, "CLUSTER FAILOVER TAKEOVER")
				s.must(s.failover(replica, FailoverTakeover))
				s.awaitGoal(pilotSize{2, 1}, false)
			})
		}
	})
}

// Without the autopilot or a spare, any node recovers from an old directory and votes again.
func TestSimulationOldDirectoryInFixedCluster(t *testing.T) {
	testrun.Tier2(t)
	eachSeed(t, func(t *testing.T, seed uint64) {
		shards := threeShards(1)
		if seed%2 == 0 {
			shards = [][]int{{0, 1, 2}}
		}
		s := newSyncSim(t, seed, 0, shards...)
		if len(shards) == 1 {
			s.must(s.complete(s.nodes[0], func(m *Machine) error { return m.SetVoters(s.now, 3) }))
		}
		copies := s.copyDirectories()
		for range 4 {
			s.promote(s.replicasOf(s.primaryOf(0))[0])
			n := s.nodes[shards[0][s.rand.IntN(len(shards[0]))]]
			s.putDirectory(n, copies[n.i])
			s.downtime()
			s.start(n.i)
			s.awaitInSync()
			s.until(20*time.Second, "three voters", func() bool { return n.view.Voters().Reachable == 3 && !n.m.doc.joint() && s.converged() })
		}
	})
}

// All nodes start from snapshots of different moments. That needs one command at most.
func TestSimulationRestoredCluster(t *testing.T) {
	testrun.Tier2(t)
	eachSeed(t, func(t *testing.T, seed uint64) {
		s := newPilotSim(t, seed, 2, 1, "abcabc")
		s.awaitGoal(pilotSize{2, 1}, false)
		s.scale(3, 1)
		s.run(200 * time.Millisecond)
		copies := make([]simDirectory, len(s.nodes))
		for _, i := range s.rand.Perm(len(s.nodes)) {
			copies[i] = s.copyDirectory(s.nodes[i])
			_ = s.failover(s.anyNode(), FailoverAgreed) // it may be a primary
			s.runUpTo(3 * time.Second)
		}
		s.clients.unchecked = true
		for i, n := range s.nodes {
			s.putDirectory(n, copies[i])
		}
		s.run(time.Second)
		s.trace = nil // epochs that no snapshot has may be won again
		s.endTrouble()
		s.run(10 * time.Second)
		s.must(s.complete(s.anyNode(), func(m *Machine) error { return m.AcceptRollback(s.now) }))
		s.awaitGoal(pilotSize{3, 1}, false)
	})
}

// The nodes that know the later of two earlier records would otherwise never accept that of this incarnation.
func TestRolledBackNodeAnnouncesTheHighestCounter(t *testing.T) {
	m := lone(nil)
	m.Ready()
	earlier := m.self.rec
	earlier.Version = Version{}
	for _, saves := range []uint64{m.nextCount() + 10, m.nextCount() + 20} {
		earlier.directory.saves = saves
		m.mergeOwnRecord(&earlier)
		require.NotNil(t, m.Ready().Save)
		require.True(t, m.self.rolledBack())
		require.Equal(t, saves, m.self.rec.directory.saves)
	}
}

// Restarts in isolation do not hide a rollback, and neither does a file without a counter.
func TestRollbackIsFoundLater(t *testing.T) {
	for _, downgraded := range []bool{false, true} {
		s := newSyncSim(t, 1, 0, threeShards(0)...)
		n := s.nodes[0]
		old := s.copyDirectory(n)
		if downgraded {
			old.conf = regexp.MustCompile(` node-saves \S+`).ReplaceAll(old.conf, nil)
		}
		s.putDirectory(n, old) // it is still current
		s.repair()
		s.putDirectory(n, old)
		s.isolate(n)
		for range 5 {
			s.crash(n.i)
			s.start(n.i)
			s.run(2 * time.Second)
		}
		clear(s.cut)
		s.until(10*time.Second, "a request for an operator", func() bool { return n.view.RollbackBlocked() })
		s.crash(n.i)
		s.start(n.i)
		s.run(2 * time.Second)
		require.True(t, n.view.RolledBack())
		require.Equal(t, old.log, n.server.log)
	}
}

func TestVoterWithFullDiskLosesItsVote(t *testing.T) {
	s := newPilotSim(t, 1, 2, 1, "abca")
	s.awaitGoal(pilotSize{2, 1}, false)
	leader := s.raftLeader()
	_, others := s.fixedVoters()
	leader.full = true
	s.until(diskProbeEvery+time.Second, "the report", func() bool { return others[0].view.Voters().Reachable == 2 })
	s.until(20*time.Second, "the replacement", func() bool { return !others[0].m.doc.votes(leader.id()) })
	require.Equal(t, 3, others[0].view.Voters().Reachable)
}

// The records of a restore test reach the original cluster through a third party.
func TestRecordsOfAClonedClusterChangeNothing(t *testing.T) {
	s := newPilotSim(t, 1, 2, 1, "abca")
	s.awaitGoal(pilotSize{2, 1}, false)
	primary, cloned := s.primaryOf(0), []byte{deltaFormat}
	for _, n := range s.nodes {
		rec := Record{ID: n.id(), Version: Version{Boot{Counter: 5}, 1}, directory: directoryRecord{saves: firstCount(5)}}
		cloned = appendRecord(cloned, rec.Append(nil))
	}
	for _, n := range s.nodes {
		s.call(n, func(m *Machine) { s.must(m.Merge(s.now, cloned)) })
	}
	s.run(3 * time.Second)
	s.awaitGoal(pilotSize{2, 1}, false)
	require.Equal(t, primary.i, s.primaryOf(0).i)
}

// A primary that has not noticed its rollback must not remove its replica from the in-sync set and serve on.
func TestRefusedPrimaryGetsNoLease(t *testing.T) {
	s := newSyncSim(t, 1, 0, threeShards(0)...)
	p := s.nodes[0]
	old := s.copyDirectory(p).undetectable(p.id())
	replica := s.nodes[s.add()]
	s.meet(replica.i, 0)
	s.awaitInSync()
	s.call(replica, func(m *Machine) { s.must(m.Replicate(s.now, p.id(), true)) })
	s.awaitInSync()
	s.putDirectory(p, old)
	s.setCut(p.i, replica.i, true)
	s.clients.unchecked = true // it may serve until the replica has heard of its restart
	s.start(p.i)
	s.run(5 * time.Second)
	require.True(t, replica.view.RefusesPrimary())
	require.False(t, s.leased(p))

	s.call(replica, func(m *Machine) { s.must(m.Replicate(s.now, p.id(), false)) })
	s.repair()
}

// Two voters from old directories are a majority, but must not confirm their users to each other while the third may answer.
func TestRolledBackVotersDoNotConfirmEachOther(t *testing.T) {
	s := newSyncSim(t, 1, 0, []int{0, 1, 2})
	s.must(s.complete(s.nodes[0], func(m *Machine) error { return m.SetVoters(s.now, 3) }))
	s.share()
	s.addUsers(s.nodes[0], 1)
	s.run(time.Second)
	copies, shared := s.copyDirectories(), slices.Clone(s.sharing.nodes[s.nodes[1]].file)
	s.deleteUser(s.nodes[0])
	s.run(3 * time.Second)
	require.Len(t, s.sharing.deleted, 1)
	s.sharing.acked = 0 // a majority of the disks loses the change
	s.nodes[0].paused = s.now + 800*time.Millisecond
	for _, n := range s.nodes[1:] {
		s.putDirectory(n, copies[n.i])
		s.sharing.nodes[n].file = slices.Clone(shared)
	}
	s.start(1)
	s.start(2)
	s.run(3 * time.Second)
	require.True(t, s.nodes[1].view.RolledBack())
	s.must(s.complete(s.nodes[1], func(m *Machine) error { return m.AcceptRollback(s.now) }))
	s.awaitInSync()
}

// In an asynchronous shard, the primary and a replica start from old directories while the only current copy is cut off.
// They serve or fail over before they learn of it. That copy must win all the same.
func TestSimulationOldMajority(t *testing.T) {
	eachSeed(t, func(t *testing.T, seed uint64) {
		for _, failsOver := range []bool{false, true} {
			s := newSyncSim(t, seed, 0, []int{0, 1, 2})
			s.must(s.complete(s.nodes[0], func(m *Machine) error { return m.SetVoters(s.now, 3) }))
			s.synchronous, s.clients.unchecked = false, true
			s.setSynchronous(false, s.nodes...)
			s.run(2 * time.Second)
			primary, current, copies := s.nodes[0], s.nodes[2], s.copyDirectories()
			if failsOver {
				copies[0].log = copies[0].log[:10]
			}
			for _, n := range s.nodes {
				s.call(n, (*Machine).RequestSave)
			}
			s.run(2 * time.Second)
			s.isolate(current)
			want := current.server.values
			s.putDirectory(primary, copies[0])
			s.putDirectory(s.nodes[1], copies[1])
			s.start(0)
			s.start(1)
			s.run(750 * time.Millisecond)
			for !failsOver && primary.server.end() <= current.server.end() {
				primary.server.append(-1, nil)
			}
			clear(s.cut)
			for _, n := range s.nodes[:2] {
				s.linkUp(current, n)
				s.run(50 * time.Millisecond)
			}
			s.run(3 * time.Second)
			s.must(s.complete(s.anyNode(), func(m *Machine) error { return m.AcceptRollback(s.now) }))
			s.awaitWrites(20 * time.Second)
			for key, value := range want {
				if !s.primaryOf(0).server.values[key].includes(value) {
					s.fatalf("key %d has lost writes", key)
				}
			}
		}
	})
}
