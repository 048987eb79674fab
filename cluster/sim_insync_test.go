package cluster

import (
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testrun"
	"clusternode/slots"
)

// syncSchedules are the races that synchronous replication must survive. The clients check every reply, and afterwards
// the cluster must become whole. Node 0 is the first primary, and nodes 3 and 6 are its replicas.
var syncSchedules = []struct {
	name     string
	replicas int
	run      func(s *sim, p, r *simNode)
}{
	{"kill each node", 1, func(s *sim, _, _ *simNode) {
		for _, n := range s.nodes {
			s.crashWith(n, 0)
			if s.minInSync == 0 {
				s.awaitWrites(2500 * time.Millisecond)
			} else {
				s.run(3 * time.Second)
				s.expectNoWrites(n)
			}
			s.repair()
		}
	}},
	{"shrink and grow race elections", 2, func(s *sim, p, r *simNode) {
		r.lagging = true
		s.runUntil(2*time.Second, "shrink", func() bool { return !inSet(p, r) })
		if s.rand.IntN(2) == 0 {
			r.lagging = false
			s.runUntil(5*time.Second, "grow", func() bool { return inSet(p, r) })
		}
		s.runUpTo(60 * time.Millisecond)
		if _ = s.failover(r, FailoverForce); s.rand.IntN(2) == 0 {
			s.runUpTo(60 * time.Millisecond)
			s.crashWith(p, s.rand.Float64())
		}
		s.run(3 * time.Second)
	}},
	{"a voter confirms and is replaced", 2, func(s *sim, p, r *simNode) {
		witness, unaware := s.nodes[1], s.nodes[2]
		for _, n := range s.nodes {
			if n != p && n != witness && n != s.nodes[6] {
				s.setCut(n.i, p.i, true)
				s.setCut(n.i, witness.i, true)
				s.setCut(n.i, 6, true)
			}
		}
		s.until(2*time.Second, "shrink", func() bool { return !inSet(p, r) && !p.m.self.rec.sync.pending })
		s.run(200 * time.Millisecond)
		s.crashWith(p, 1)
		s.crashWith(witness, 1)
		if s.rand.IntN(2) == 0 {
			s.start(witness.i)
			s.setCut(witness.i, r.i, false)
			s.setCut(witness.i, unaware.i, false)
		}
		for range 4 {
			_, _ = s.failover(r, FailoverForce), s.failover(s.nodes[4], FailoverForce)
			s.run(time.Second)
		}
		require.False(s.t, r.m.self.primary())
	}},
	{"voters change around a shrink", 2, func(s *sim, p, r *simNode) {
		fourth, fifth := s.nodes[s.add()], s.nodes[s.add()]
		for _, n := range []*simNode{fourth, fifth} {
			s.meet(n.i, 0)
		}
		s.awaitInSync()
		ranges := []slots.Range{{First: 6144, Last: 7167}, {First: 12288, Last: 13311}}
		for _, moves := range [][2][2]*simNode{{{s.nodes[1], fourth}, {s.nodes[2], fifth}}, {{fourth, s.nodes[1]}, {fifth, s.nodes[2]}}} {
			r.lagging = true
			s.run(400 * time.Millisecond)
			for i, move := range moves {
				s.moveKeys(move[0], move[1], ranges[i])
			}
			s.runUpTo(150 * time.Millisecond)
			s.partition()
			s.runUpTo(500 * time.Millisecond)
			_ = s.failover(r, FailoverForce)
			s.run(3 * time.Second)
			s.repair()
		}
	}},
	{"an isolated primary raises its epoch", 2, func(s *sim, p, _ *simNode) {
		s.isolate(p)
		s.call(p, func(m *Machine) { m.epochs.current += 20; m.newConfigEpoch() })
		s.awaitWrites(5 * time.Second)
		for range s.rand.IntN(4) { // the successors' records no longer name it
			next := s.nodes[3]
			if next.m.self.primary() {
				next = s.nodes[6]
			}
			s.until(5*time.Second, "failover", func() bool { return next.m.self.primary() || s.failover(next, FailoverAgreed) == nil && s.won(next) })
		}
		s.repair()
		require.False(s.t, p.m.self.primary())
	}},
	{"a winner dies unannounced", 1, func(s *sim, p, r *simNode) {
		p.paused = s.now + 1500*time.Millisecond
		s.runUntil(3*time.Second, "election", func() bool { return r.m.election.granted() > 0 || r.m.self.primary() })
		s.isolateAfter(r, time.Duration(s.rand.IntN(25))*time.Millisecond)
		s.run(100 * time.Millisecond)
		s.crashWith(r, 1)
		s.run(5 * time.Second)
	}},
	{"a winner's uncommitted tail", 2, func(s *sim, p, r *simNode) {
		behind := s.nodes[6]
		behind.lagging = true
		s.runUpTo(400 * time.Millisecond)
		s.crashWith(p, 0)
		s.until(3*time.Second, "failover", func() bool { return r.m.self.primary() || behind.m.self.primary() })
		s.runUpTo(300 * time.Millisecond)
		if s.mayLoseData(r) {
			s.crashWith(r, 0)
		}
		behind.lagging = false
		s.run(3 * time.Second)
	}},
	{"a primary restarts empty while its replica is paused", 1, func(s *sim, p, r *simNode) {
		r.paused = s.now + 5*time.Second
		s.crashWith(p, s.rand.Float64()*float64(s.rand.IntN(2)))
		nonMember := s.nodes[s.add()]
		nonMember.host = p.host
		s.runUpTo(time.Second)
		s.crash(nonMember.i)
		s.nodes = s.nodes[:nonMember.i]
		s.start(p.i)
		s.run(3 * time.Second)
		s.expectNoWrites(p)
		require.Contains(s.t, p.view.Durability().WaitsFor, r.id())
		s.repair()
		require.True(s.t, r.m.self.primary())
	}},
	{"the whole cluster restarts", 2, func(s *sim, _, _ *simNode) {
		keeper := s.rand.IntN(3) // of each shard; the others have any persistence setting
		for _, n := range s.nodes {
			if n.i/3 == keeper {
				s.crashWith(n, 1)
			} else {
				s.crashWith(n, []float64{0, 0.5, 0.99, 1}[s.rand.IntN(4)])
			}
		}
		missing := s.nodes[3+3*s.rand.IntN(2)]
		for _, i := range s.rand.Perm(len(s.nodes)) {
			if s.runUpTo(300 * time.Millisecond); i != missing.i {
				s.start(i)
			}
		}
		s.run(4 * time.Second)
		s.expectNoWrites(missing)
	}},
	{"the primary dies during a resynchronization or a replica migration", 2, func(s *sim, p, r *simNode) {
		if s.rand.IntN(2) == 0 {
			s.crashWith(r, 0)
			s.start(r.i)
			s.runUntil(3*time.Second, "a resynchronization", func() bool { return r.server.link != nil })
		} else {
			s.crashWith(s.nodes[4], 0)
			s.crashWith(s.nodes[7], 0)
			s.runUntil(20*time.Second, "a replica migration", func() bool {
				i := slices.IndexFunc(s.nodes, func(n *simNode) bool { return n.m != nil && n.m.self.rec.sync.leaving })
				if i >= 0 {
					p = s.nodes[i%3]
				}
				return i >= 0
			})
		}
		s.runUpTo(100 * time.Millisecond)
		s.crashWith(p, 0)
		s.run(4 * time.Second)
	}},
	{"a member reconnects, idles and outlasts the validity factor", 1, func(s *sim, p, r *simNode) {
		for range 5 {
			r.server.disconnect()
			s.runUpTo(100 * time.Millisecond)
		}
		s.awaitInSync()
		r.cfg.ValidityFactor = 1
		s.call(r, func(m *Machine) { m.Configure(s.now, r.cfg) })
		s.crashWith(p, 0)
		s.until(3*time.Second, "failover", r.m.self.primary)
	}},
	{"demotion with replies held", 2, func(s *sim, p, r *simNode) {
		r.lagging = true
		s.runUntil(time.Second, "held replies", func() bool { return len(p.server.held) > 3 })
		s.must(s.failover(r, FailoverForce))
		s.runUpTo(200 * time.Millisecond)
		r.lagging = false
		s.run(2 * time.Second)
	}},
	{"expiration and a flush before a failover", 1, func(s *sim, p, r *simNode) {
		r.lagging = true
		for key := range simKeys / 3 {
			p.server.append(key, p.server.values[key].next())
		}
		p.server.commits.WroteAll(p.server.end())
		s.runUpTo(300 * time.Millisecond)
		s.crashWith(p, 0)
		r.lagging = false
		s.awaitWrites(5 * time.Second)
	}},
	{"a side dies at each step of a migration", 1, func(s *sim, p, _ *simNode) {
		to := s.nodes[1]
		slow := s.nodes[3+s.rand.IntN(3)]
		slow.lagging = true
		s.after(time.Duration(s.rand.IntN(150))*time.Millisecond, func() { slow.lagging = false })
		s.moveKeys(p, to, slots.Range{First: 0, Last: 2047})
		s.midst(p, to)
		switch side := s.rand.IntN(2); s.rand.IntN(3) {
		case 0:
			s.crashWith(s.nodes[side], 0)
		case 1:
			_ = s.failover(s.nodes[3+side], FailoverForce)
		default:
			s.breakMove(p, to)
		}
		s.runUpTo(5 * time.Second)
		s.repair()
		require.Equal(s.t, 3, p.m.size, "a replaced primary keeps no slots")
	}},
	{"mode changes race a failover and an older release", 1, func(s *sim, p, r *simNode) {
		s.setSynchronous(false, r)
		s.crashWith(p, 0)
		s.awaitWrites(5 * time.Second)
		require.Equal(s.t, "sync", r.view.Durability().Mode, "a successor's configuration does not end the mode")
		s.repair()

		s.clients.unchecked = true
		s.setSynchronous(false, s.nodes...)
		s.runUpTo(100 * time.Millisecond)
		_ = s.failover(p, FailoverMode(s.rand.IntN(2)))
		s.until(10*time.Second, "async", func() bool { return s.converged() && p.view.Durability().Async() && r.view.Durability().Async() })
		s.run(2 * time.Second)

		old := s.nodes[5]
		s.call(old, func(m *Machine) {
			m.self.rec.Capabilities &^= CapSyncReplication
			m.dirty.record, m.dirty.tellAll = true, true
		})
		s.run(200 * time.Millisecond)
		s.setSynchronous(true, s.nodes[:5]...)
		s.run(time.Second)
		require.Contains(s.t, s.primaryOf(0).view.Durability().WaitsFor, old.id())
		require.False(s.t, s.primaryOf(0).server.commits.Synchronous())

		s.setSynchronous(true, old) // it is upgraded
		s.runUpTo(200 * time.Millisecond)
		_, _ = s.failover(p, FailoverForce), s.failover(r, FailoverForce)
		s.run(2 * time.Second)
		s.awaitInSync()
		s.clients.unchecked, s.clients.latest = false, [simKeys]*simWrite{}
		s.awaitWrites(5 * time.Second)
		s.crashWith(s.primaryOf(0), 0)
		s.awaitWrites(5 * time.Second)
	}},
	{"a full socket and a stalled disk", 1, func(s *sim, p, r *simNode) {
		stalled := [][]*simNode{{p}, {s.nodes[1], s.nodes[2]}}[s.rand.IntN(2)]
		for _, n := range stalled {
			n.full = true
		}
		r.lagging = true
		s.run(2 * time.Second)
		s.expectNoWrites(p)
		for _, n := range stalled {
			s.crashWith(n, 1)
			n.full = false
			s.start(n.i)
		}
		s.crashWith(p, 1)
		s.run(3 * time.Second)
	}},
	{"a primary loses its replica and the voters, but is still heard", 1, func(s *sim, p, r *simNode) {
		deaf := s.rand.IntN(2) == 0
		for _, n := range s.nodes[1:] {
			if deaf {
				s.mute[[2]int{n.i, p.i}] = true
			} else if n.i != 4 {
				s.setCut(p.i, n.i, true)
			}
		}
		r.lagging = true
		s.until(5*time.Second, "failover", r.m.self.primary)
	}},
	{"a primary moves all its slots to a new node", 1, func(s *sim, p, r *simNode) {
		to := s.nodes[s.add()]
		s.meet(to.i, 0)
		s.awaitInSync()
		r.lagging = true
		s.run(400 * time.Millisecond)
		s.moveKeys(s.nodes[1], to, slices.Collect(s.nodes[1].m.self.rec.Claims.Ranges())[0])
		s.runUpTo(150 * time.Millisecond)
		s.partition()
		s.runUpTo(500 * time.Millisecond)
		_ = s.failover(r, FailoverForce)
		s.run(3 * time.Second)
	}},
	{"a member cannot be elected when its primary restarts", 1, func(s *sim, p, r *simNode) {
		s.crashWith(p, 0)
		r.server.synced, r.server.broken = false, true
		s.start(p.i)
		s.run(4 * time.Second)
		s.expectNoWrites(p)
		require.Contains(s.t, p.view.Durability().WaitsFor, "a decision about replica "+r.id())
		require.Equal(s.t, errResetRecovering, p.m.Reset(s.now, ResetRequest{Empty: true}))
		r.server.synced, r.server.broken = true, false
	}},
	{"a manual failover waits for its replica to join, but not for ever", 1, func(s *sim, p, r *simNode) {
		leave := func() {
			r.lagging = true
			s.until(3*time.Second, "shrink", func() bool { return !r.m.sync.shardSync().members.hasID(r.id()) })
			s.must(s.failover(r, FailoverAgreed))
		}
		leave()
		r.lagging = false
		s.until(manualFailoverTimeout, "the failover", r.m.self.owner)
		s.awaitInSync()
		p, r = r, p
		leave()
		s.run(manualFailoverTimeout + time.Second)
		r.lagging = false
		s.awaitInSync()
		s.run(time.Second)
		require.True(s.t, p.m.self.owner())
	}},
	{"a primary that shuts down waits for a replica that is joining", 1, func(s *sim, p, r *simNode) {
		s.crashWith(r, 1)
		s.run(300 * time.Millisecond)
		s.start(r.i)
		s.until(5*time.Second, "the link", func() bool {
			return p.m.sync.progressOf(p.m.nodes[r.id()].incarnation()).Online
		})
		s.call(p, func(m *Machine) { require.True(s.t, m.HandOver(s.now)) })
		for end := s.now + 5*time.Second; !r.m.self.owner(); s.run(20 * time.Millisecond) {
			require.Less(s.t, s.now, end)
			s.call(p, func(m *Machine) { require.True(s.t, m.ContinueHandOver(s.now)) })
		}
	}},
	{"a primary fails while a member loads a snapshot", 1, func(s *sim, p, r *simNode) {
		s.crashWith(p, 1)
		r.server.onlyOnDisk = true
		s.run(4 * time.Second)
		require.False(s.t, r.m.self.primary())
		r.server.onlyOnDisk = false
		s.awaitWrites(5 * time.Second)
	}},
	{"a member begins to load a snapshot during its election", 1, func(s *sim, p, r *simNode) {
		s.crashWith(p, 1)
		s.until(5*time.Second, "the election", func() bool { return r.m.candidate() || r.m.self.primary() })
		r.server.onlyOnDisk = r.server.follows != ""
		s.runUpTo(3 * time.Second)
		r.server.onlyOnDisk = false
		s.awaitWrites(5 * time.Second)
	}},
	{"a replica that has not heard of its membership is reset", 1, func(s *sim, p, r *simNode) {
		r.lagging = true
		s.until(2*time.Second, "shrink", func() bool { return !r.m.sync.shardSync().members.hasID(r.id()) && !r.m.sync.shardSync().pending })
		s.crashWith(p, 1)
		s.until(3*time.Second, "failure", func() bool { return r.m.nodes[r.m.self.rec.Primary].fail })
		require.Equal(s.t, ErrInSync, r.m.Reset(s.now, ResetRequest{}))
		require.True(s.t, r.m.sync.dispensable(ResetRequest{AtOnce: true}), "in a transaction")
	}},
	{"an older release recalls a failed primary", 1, func(s *sim, p, r *simNode) {
		r.lagging = true
		s.until(2*time.Second, "shrink", func() bool { return !r.m.sync.shardSync().members.hasID(r.id()) && !r.m.sync.shardSync().pending })
		s.run(200 * time.Millisecond)
		recalled := p.m.self.rec
		recalled.Version.Seq++
		recalled.Recalled, recalled.sync = true, syncRecord{}
		s.crashWith(p, 1)
		for _, n := range s.nodes[1:] {
			s.call(n, func(m *Machine) { rec := recalled; m.mergeRecord(&rec, rec.Append(nil)) })
		}
		s.run(4 * time.Second)
		require.False(s.t, r.m.self.primary())
	}},
	{"a primary with a failing disk keeps its set", 1, func(s *sim, p, r *simNode) {
		p.full, r.lagging = true, true
		s.run(2 * time.Second)
		require.Equal(s.t, waitsForDisk, p.view.Durability().WaitsFor)
		r.lagging = false
		s.awaitWrites(3 * time.Second)
	}},
	{"a replica's raised epoch keeps a vote for it open", 1, func(s *sim, p, r *simNode) {
		for _, voter := range s.nodes[1:3] {
			s.call(voter, func(m *Machine) {
				m.noteVote(openVote{place: p.id(), by: r.id(), epoch: m.epochs.current + 1, at: s.now, slots: new(slots.Set)})
			})
		}
		s.call(r, func(m *Machine) { m.epochs.current++; m.newConfigEpoch() })
		s.run(2 * time.Second)
		s.awaitWrites(5 * time.Second)
	}},
	{"a slow confirmation removes no healthy member", 2, func(s *sim, p, r *simNode) {
		s.isolate(p)
		s.must(s.failover(r, FailoverForce))
		s.until(3*time.Second, "confirmation", func() bool { return r.m.self.primary() && !r.m.sync.unconfirmed })
		s.run(400 * time.Millisecond)
		require.True(s.t, inSet(r, s.nodes[6]))
	}},
	{"a replaced member returns after some of its slots have moved on", 2, func(s *sim, p, _ *simNode) {
		for _, n := range s.nodes {
			n.cfg.MinInSyncReplicas = 2
			s.call(n, func(m *Machine) { m.Configure(s.now, n.cfg) })
		}
		s.isolate(p)
		s.until(3*time.Second, "failover", func() bool { return s.nodes[3].m.self.primary() || s.nodes[6].m.self.primary() })
		successor := s.nodes[3].m.self.rec
		if successor.Primary != "" {
			successor = s.nodes[6].m.self.rec
		}
		successor.Claims.Remove(0)
		s.call(p, func(m *Machine) { m.mergeRecord(&successor, successor.Append(nil)) })
		require.Equal(s.t, successor.ID, p.m.self.rec.Primary)
		require.True(s.t, p.m.doomed.Empty())
		s.crashWith(s.byID(successor.ID), 1) // its next record replaces the edited one
	}},
}

func (e *election) granted() (n int) { return len(e.votes) - e.refused() }

// won gives a manual failover a moment, and reports whether the node is a primary then.
func (s *sim) won(n *simNode) bool {
	s.run(500 * time.Millisecond)
	return n.m.self.primary()
}

// isolateAfter mutes a node, so that it still hears the votes.
func (s *sim) isolateAfter(n *simNode, d time.Duration) {
	s.run(d)
	for _, o := range s.nodes {
		s.mute[[2]int{n.i, o.i}] = true
	}
}

// expectNoWrites checks that the first shard that a node was in has acknowledged nothing for a second.
func (s *sim) expectNoWrites(n *simNode) {
	if key := (n.i%3*simKeys + simKeys/2) / 3; s.now-s.clients.acked[key] < time.Second {
		s.fatalf("a write to key %d was acknowledged", key)
	}
}

func TestSimulationSyncSchedules(t *testing.T) {
	testrun.Tier2(t)
	eachSeed(t, func(t *testing.T, seed uint64) {
		for i, schedule := range syncSchedules {
			t.Run(schedule.name, func(t *testing.T) {
				minReplicas := 0
				if i == 0 || schedule.name == "demotion with replies held" {
					minReplicas = int(seed % 2)
				}
				s := newSyncSim(t, seed<<8|uint64(i), minReplicas, threeShards(schedule.replicas)...)
				schedule.run(s, s.nodes[0], s.nodes[3])
				s.repair()
			})
		}
	})
}

// syncTrouble does one random thing that the guarantee covers.
func (s *sim) syncTrouble() {
	n, o := s.nodes[s.rand.IntN(len(s.nodes))], s.nodes[s.rand.IntN(len(s.nodes))]
	switch s.rand.IntN(20) {
	case 0, 1:
		if n.m != nil && s.mayLoseData(n) {
			s.crashWith(n, float64(s.rand.IntN(2))*s.rand.Float64())
		} else {
			s.crash(n.i)
		}
	case 2, 3, 4:
		for _, n := range s.nodes {
			if n.m == nil && s.rand.IntN(2) == 0 {
				n.full = false
				s.start(n.i)
			}
		}
	case 5:
		n.paused = s.now + time.Duration(s.rand.IntN(3000))*time.Millisecond
		s.logf("node %d is stopped until %v", n.i, n.paused)
	case 6:
		s.partition()
	case 7:
		s.setCut(n.i, o.i, true)
	case 8:
		s.mute[[2]int{n.i, o.i}] = true
	case 9, 10, 11:
		clear(s.cut)
		clear(s.mute)
	case 12, 13:
		_ = s.failover(n, FailoverMode(s.rand.IntN(2)))
	case 14:
		if o.i%2 == 0 {
			n.server.busyUntil = s.now + time.Duration(s.rand.IntN(5000))*time.Millisecond
			break
		}
		n.lagging = true
		s.after(time.Duration(s.rand.IntN(2500))*time.Millisecond, func() { n.lagging = false })
	case 15:
		s.call(n, func(m *Machine) { _, _ = m.BumpEpoch(s.now) })
	case 16:
		s.logf("the disk of node %d is full", n.i)
		n.full = true
		s.after(time.Duration(s.rand.IntN(2500))*time.Millisecond, func() { n.full = false })
	case 17:
		if s.minInSync == 0 && n.m != nil && o.m != nil && !n.m.self.primary() {
			s.call(n, func(m *Machine) { _ = m.Replicate(s.now, o.m.ID(), false) })
		} else if n.m != nil && !n.m.self.primary() { // a shutdown, which is aborted half of the time
			s.call(n, func(m *Machine) { _ = m.SetLeaving(s.now, true) })
			s.runUpTo(time.Duration(o.i) * 20 * time.Millisecond)
			if o.i%2 == 0 {
				s.crash(n.i)
			} else {
				s.call(n, func(m *Machine) { _ = m.SetLeaving(s.now, false) })
			}
		}
	default:
		first := slotOfKey(2 * s.rand.IntN(simKeys/2)) // each shard keeps its odd keys
		if from := s.primaryOf(int(first)); from != nil && o.m != nil && o.m.self.owner() {
			s.moveKeys(from, o, slots.Range{First: first, Last: first + 1})
			s.runUpTo(100 * time.Millisecond)
			s.syncTrouble()
		}
	}
}

func (s *sim) syncChaos() {
	s.loss, s.repeat = 0.05*s.rand.Float64(), 0.1*s.rand.Float64()
	s.fragile = 0.0002 * s.rand.Float64()
	for range 60 {
		s.syncTrouble()
		s.runUpTo(800 * time.Millisecond)
	}
}

// The successor's nodes.conf still lists the deposed primary as a former member, and lacks that one's replication ID.
func TestRestartIgnoresUncommittedWritesOfEarlierTerm(t *testing.T) {
	s := newSyncSim(t, 1, 0, threeShards(1)...)
	deposed, successor := s.nodes[0], s.nodes[3]
	s.isolate(deposed)
	s.clients.shiftID(deposed.server)
	for range 1000 {
		deposed.server.write(0, deposed.server.values[0].next())
	}
	var pending []byte
	s.runUntil(3*time.Second, "a confirmed set", func() bool {
		confirmed := successor.m.self.primary() && !successor.m.sync.unconfirmed
		if !confirmed {
			pending = successor.disk
		}
		return confirmed
	})
	s.awaitWrites(time.Second)
	s.crashWith(successor, 1)
	successor.disk = pending // the confirmation is not synced
	s.repair()
	require.Equal(t, successor, s.primaryOf(0))
}

// TestSimulationSyncChaos mixes all faults. A node loses data only while another member keeps its own.
func TestSimulationSyncChaos(t *testing.T) {
	eachSeed(t, func(t *testing.T, seed uint64) {
		s := newSyncSim(t, seed, int(seed/2%3/2), threeShards(1+int(seed%2))...)
		s.syncChaos()
		s.repair()
	})
}

// TestSimulationNoticesBrokenRules proves the clients: without one of the rules, they find a history that is not linearizable.
func TestSimulationNoticesBrokenRules(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	for name, fault := range map[string]func(s *sim){
		"voting ignores the set": func(s *sim) {
			for _, n := range s.nodes {
				n.m.sync.ignoreMembership = true
			}
		},
		"replies are not held":        func(s *sim) { s.clients.holdsNone = true },
		"replication is asynchronous": func(s *sim) { s.setSynchronous(false, s.nodes...); s.run(time.Second) },
		"":                            func(*sim) {},
	} {
		found := false
		for _, lag := range []time.Duration{300 * time.Millisecond, 2 * time.Second} { // before and after the replica is removed
			s := newSyncSim(t, 1, 0, threeShards(1)...)
			s.clients.expectsBug = true
			fault(s)
			s.nodes[3].lagging = true
			s.run(lag)
			s.crashWith(s.nodes[0], 1)
			s.run(4 * time.Second)
			found = found || s.clients.violation != ""
		}
		require.Equal(t, name != "", found, name)
	}
}

// With the default timeout, a stopped replica holds writes for less than a second. A slow one stays in the set.
func TestSimulationSilentReplica(t *testing.T) {
	eachSeed(t, func(t *testing.T, seed uint64) {
		s := newSyncSim(t, seed, 0, threeShards(1)...)
		for _, n := range s.nodes {
			n.cfg.NodeTimeout = 15 * time.Second
			s.call(n, func(m *Machine) { m.Configure(s.now, n.cfg) })
		}
		p, r := s.nodes[0], s.nodes[3]
		set := p.m.self.rec.sync.counter
		r.server.busyUntil = s.now + 7*time.Second
		s.run(8 * time.Second)
		require.Equal(t, set, p.m.self.rec.sync.counter)

		r.paused = s.now + 3*time.Second
		s.run(20 * time.Millisecond)
		p.server.write(0, p.server.values[0].next())
		written := p.server.end()
		s.runUntil(time.Second, "a commit", func() bool { return p.server.commits.Offset() >= written })
		s.until(5*time.Second, "the replica's return", func() bool { return inSet(p, r) })
	})
}

// TestSimulationSyncFailoverTime: the confirmation of the new set adds only a round trip to a failover.
func TestSimulationSyncFailoverTime(t *testing.T) {
	eachSeed(t, func(t *testing.T, seed uint64) {
		s := newSyncSim(t, seed, 0, threeShards(1)...)
		s.crashWith(s.nodes[0], 0)
		began := s.now
		s.runUntil(2*time.Second, "a commit", func() bool { return s.serves(s.nodes[3].server, 0) && s.nodes[3].server.commits.Offset() > 0 })
		require.Less(t, s.now-began, 1500*time.Millisecond, "messages take up to 20 ms here")
	})
}
