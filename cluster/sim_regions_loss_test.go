package cluster

import (
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/region"
	"clusternode/internal/testing/testrun"
	"clusternode/slots"
)

// ownerOfKey is the node with the best claim to a key's slot.
func (s *sim) ownerOfKey(key int) (owner *simNode) {
	slot := slotOfKey(key)
	for _, n := range s.nodes {
		if n.m != nil && n.m.bound[slot] == n.m.self && (owner == nil || n.m.self.rank(slot).beats(owner.m.self.rank(slot))) {
			owner = n
		}
	}
	return owner
}

// missingKeys lists the keys whose owners lack these writes.
func (s *sim) missingKeys(writes [simKeys]*simWrite) (missing []int) {
	for key, w := range writes {
		if owner := s.ownerOfKey(key); owner == nil || !owner.server.values[key].includes(w) {
			missing = append(missing, key)
		}
	}
	return missing
}

// promoteRegion repeats CLUSTER REGION PROMOTE as an operator would, unless call has succeeded. It returns false if the
// voters answer. Clients are checked again from then on, on the nodes that know of the promotion.
func (s *sim) promoteRegion(name string, call *regionCall) (promoted bool) {
	unserved := func(m *Machine) bool { return m.cfg.Region == name && (!m.status.ok || m.self.owner() && !m.leased()) }
	for attempt := 0; ; attempt++ {
		if call != nil && s.awaitCall(call).err == region.ErrVotersAnswer && !s.anyRunning(func(m *Machine) bool { return m.doc.regions.Promotion > s.clients.promotion }) {
			return false
		}
		s.run(2 * time.Second)
		if call != nil && !s.anyRunning(unserved) && s.different(s.inRegion(name)...) == "" {
			break
		}
		if attempt == 8 {
			s.fatalf("the promotion does not end: %v", call.err)
		}
		nodes := s.inRegion(name)
		call = s.beginRegion(nodes[s.rand.IntN(len(nodes))], region.Request{Action: region.Promote, Name: name})
	}
	c := s.clients
	c.unchecked, c.promotion = false, s.inRegion(name)[0].m.doc.regions.Promotion
	for key := range simKeys {
		c.latest[key] = s.ownerOfKey(key).server.values[key]
	}
	for _, n := range s.nodes {
		n.server.held = nil
	}
	return true
}

// lastWrites returns the writes that are acknowledged now, after the standbys have had time to receive them.
func (s *sim) lastWrites() [simKeys]*simWrite {
	latest := s.clients.latest
	s.run(500 * time.Millisecond)
	s.clients.unchecked = true
	return latest
}

// failOverAlone raises the epochs of a region that is cut off.
func (s *sim) failOverAlone(name string, times int) {
	for range times {
		nodes := slices.DeleteFunc(s.inRegion(name), func(n *simNode) bool { return n.m.self.primary() || n.i%2 != 0 })
		s.until(20*time.Second, "a failover of the old region", func() bool {
			if !nodes[0].m.failingOver() {
				_ = s.failover(nodes[0], FailoverAgreed)
			}
			return nodes[0].m.self.owner()
		})
		s.run(time.Second)
	}
}

// regionLosses are the two schedules that lose data without the rule of their name. They return a description of the loss.
var regionLosses = map[string]func(s *sim, lacksRule bool) string{
	"promotion counter": func(s *sim, lacksRule bool) string {
		s.lastWrites()
		s.isolate(s.inRegion(east)...)
		require.True(s.t, s.promoteRegion(west, nil))
		s.failOverAlone(east, 5)
		for _, n := range s.inRegion(east) {
			if lacksRule { // with equal counters, the epochs decide
				s.call(n, func(m *Machine) { m.self.rec.region.Claims, m.dirty.record = s.clients.promotion, true })
			}
		}
		for _, n := range s.nodes { // an election could hide the loss
			n.cfg.ReplicaNoFailover = true
			s.call(n, func(m *Machine) { m.Configure(s.now, n.cfg) })
		}
		s.mend()
		s.run(3 * time.Second)
		return s.clients.violation
	},
	"reshard": func(s *sim, lacksRule bool) string {
		for _, n := range s.nodes {
			n.m.regions.outrunStandbys = lacksRule
		}
		old := s.lastWrites()
		for _, n := range []*simNode{s.nodes[5], s.nodes[7]} { // the standbys of the target
			n.lagging = true
		}
		require.True(s.t, s.moveSet(s.nodes[0], s.nodes[1], setOfKeys(0, 2)))
		s.run(3 * time.Second)
		s.crashRegion(east)
		require.True(s.t, s.promoteRegion(west, nil))
		if missing := s.missingKeys(old); len(missing) > 0 {
			return "old keys are missing"
		}
		return ""
	},
}

func setOfKeys(keys ...int) (set slots.Set) {
	for _, key := range keys {
		set.AddRange(slots.Range{First: slotOfKey(key), Last: slotOfKey(key) + 1})
	}
	return set
}

func TestSimulationNoticesMissingRegionRules(t *testing.T) {
	testrun.Tier2(t)
	eachSeed(t, func(t *testing.T, seed uint64) {
		for name, schedule := range regionLosses {
			for _, lacksRule := range []bool{false, true} {
				s := newRegionSim(t, seed, false)
				s.clients.expectsBug = true
				loss := schedule(s, lacksRule)
				if lacksRule != (loss != "") {
					s.fatalf("%s, missing: %t, loss: %q", name, lacksRule, loss)
				}
			}
		}
	})
}

// promotionSteps hold for some node at each step of a promotion.
var promotionSteps = []func(m *Machine, before region.Promotion) bool{
	func(m *Machine, _ region.Promotion) bool { return m.now < m.regions.promotion.until },
	func(m *Machine, _ region.Promotion) bool {
		p := &m.regions.promotion
		return m.now < p.until && len(p.reports) > 1 && !p.reports[m.ID()].seesVoters
	},
	func(m *Machine, before region.Promotion) bool { return m.doc.regions.Promotion > before },
	func(m *Machine, before region.Promotion) bool { return m.self.rec.region.Claims > before },
	func(m *Machine, before region.Promotion) bool {
		return m.doc.regions.Promotion > before && !slices.ContainsFunc(m.order, m.doc.superseded)
	},
	func(m *Machine, before region.Promotion) bool {
		return m.doc.regions.Promotion > before && m.doc.joint()
	},
}

// promotionFaults get the nodes of the promoted region, of which the first is the coordinator.
var promotionFaults = []func(s *sim, nodes []*simNode){
	func(s *sim, nodes []*simNode) { s.crash(nodes[0].i) },
	func(s *sim, nodes []*simNode) { s.crash(nodes[1+s.rand.IntN(3)].i) },
	func(s *sim, nodes []*simNode) { s.crashRegion(s.placeOf(nodes[0]).region) },
	func(s *sim, nodes []*simNode) { s.isolate(nodes[0]) },
	func(s *sim, nodes []*simNode) { s.isolate(nodes[1], nodes[2]) },
	func(s *sim, _ []*simNode) { s.mend() }, // the old region returns
	func(s *sim, nodes []*simNode) { nodes[s.rand.IntN(4)].paused = s.now + 2*time.Second },
	func(s *sim, nodes []*simNode) { nodes[s.rand.IntN(4)].full = true },
	func(s *sim, _ []*simNode) { s.loss, s.repeat = 0.3, 0.2 },
}

// mendRegion ends the faults within a region.
func (s *sim) mendRegion(nodes []*simNode) {
	s.logf("the region is healed")
	s.loss, s.repeat, s.drops = 0, 0, nil
	for _, n := range nodes {
		n.paused, n.full, n.lagging = 0, false, false
		for _, o := range nodes {
			s.setCut(n.i, o.i, false)
		}
		if n.m == nil {
			s.start(n.i)
		}
	}
}

// TestSimulationRegionPromotion has a fault at every step. Nine consecutive seeds try each fault at each step. The old
// region has crashed, or goes on alone.
func TestSimulationRegionPromotion(t *testing.T) {
	testrun.Tier2(t)
	eachSeed(t, func(t *testing.T, seed uint64) {
		s, to := newRegionSim(t, seed, seed%2 == 0), west
		for step, reached := range promotionSteps {
			old, before, nodes := s.lastWrites(), s.clients.promotion, s.inRegion(to)
			s.rand.Shuffle(len(nodes), func(i, j int) { nodes[i], nodes[j] = nodes[j], nodes[i] })
			s.isolate(nodes...)
			if s.rand.IntN(2) == 0 {
				s.crashRegion(otherRegion(to))
			} else {
				s.failOverAlone(otherRegion(to), s.rand.IntN(3))
			}
			call := s.beginRegion(nodes[0], region.Request{Action: region.Promote, Name: to})
			s.runUntil(20*time.Second, "a step of the promotion", func() bool {
				return s.anyRunning(func(m *Machine) bool { return reached(m, before) })
			})
			s.logf("step %d of the promotion of %s", step, to)
			promotionFaults[(step+int(seed))%len(promotionFaults)](s, nodes)
			s.runUpTo(3 * time.Second)
			s.mendRegion(nodes)
			if !s.promoteRegion(to, call) {
				to = otherRegion(to)
			}
			s.mend()
			s.awaitActive(to)
			if missing := s.missingKeys(old); len(missing) > 0 {
				s.fatalf("keys %v lack writes from before the loss", missing)
			}
			s.resumeChecks()
			to = otherRegion(to)
		}
		s.switchTo(to)
	})
}

// resumeChecks checks the clients' replies from the present state on.
func (s *sim) resumeChecks() {
	if !s.clients.unchecked {
		return
	}
	s.clients.unchecked = false
	for key := range simKeys {
		s.clients.latest[key] = s.ownerOfKey(key).server.values[key]
	}
	s.run(time.Second)
}

// TestSimulationRegionLossInReshard loses the active region at any moment of a migration, while standbys lag or are cut off.
// Only writes within the lag that the plan reports may be missing.
func TestSimulationRegionLossInReshard(t *testing.T) {
	testrun.Tier2(t)
	eachSeed(t, func(t *testing.T, seed uint64) {
		s, to := newRegionSim(t, seed, seed%2 == 0), west
		type ack struct {
			at    time.Duration
			write *simWrite
		}
		for range 3 {
			var acks [simKeys][]ack
			s.clients.onAck = func(key int, w *simWrite) { acks[key] = append(acks[key], ack{s.now, w}) }
			old, nodes := s.lastWrites(), s.inRegion(to)
			for range 1 + s.rand.IntN(3) {
				s.runUpTo(time.Second)
				key := 2 * s.rand.IntN(simKeys/2)
				from := s.ownerOfKey(key)
				target := s.ownerOfKey([]int{1, simKeys - 1}[1-from.i%2])
				s.moveSet(from, target, setOfKeys(key))
				s.runUpTo(300 * time.Millisecond)
				s.troubleStandbys(nodes)
			}
			s.runUpTo(time.Second)
			s.crashRegion(otherRegion(to))
			s.clients.onAck = nil
			s.mendRegion(nodes)
			call := s.awaitCall(s.beginRegion(nodes[s.rand.IntN(4)], region.Request{Action: region.Promote, Name: to}))
			s.must(call.err)
			s.promoteRegion(to, call)
			for key := range simKeys {
				shard := call.plan.Shards[slices.IndexFunc(call.plan.Shards, func(p region.ShardPlan) bool { return p.Slots.Has(slotOfKey(key)) })]
				for _, a := range acks[key] {
					if shard.Lag != region.UnknownLag && a.at < call.at-shard.Lag-300*time.Millisecond { // reports and offsets age until the next tick
						old[key] = a.write
					}
				}
			}
			if missing := s.missingKeys(old); len(missing) > 0 {
				s.fatalf("keys %v lack writes from before the lag", missing)
			}
			s.mend()
			s.awaitActive(to)
			s.until(10*time.Second, "the end of all deletions", func() bool { return !s.anyRunning(func(m *Machine) bool { return !m.doomed.Empty() }) })
			to = otherRegion(to)
		}
	})
}

// troubleStandbys disturbs both standbys of a shard, or one node.
func (s *sim) troubleStandbys(nodes []*simNode) {
	n := nodes[s.rand.IntN(4)]
	shard := slices.DeleteFunc(slices.Clone(nodes), func(o *simNode) bool { return o.i%2 != n.i%2 })
	switch s.rand.IntN(6) {
	case 0:
		s.logf("the standbys with node %d lag", n.i)
		shard[0].lagging, shard[1].lagging = true, true
	case 1:
		s.isolate(shard...)
	case 2:
		s.crash(n.i)
	case 3: // the replication stream goes on
		s.logf("the standbys with node %d receive no message", n.i)
		s.drops = func(_, to *simNode, _ kind) bool { return slices.Contains(shard, to) }
		s.after(3*time.Second, func() { s.drops = nil })
	}
}

// TestSimulationPromotionNeedsCompleteCopies: the target's standbys restart from files that lack an import.
func TestSimulationPromotionNeedsCompleteCopies(t *testing.T) {
	t.Parallel()
	s := newRegionSim(t, 1, false)
	s.lastWrites()
	standbys := []*simNode{s.nodes[5], s.nodes[7]}
	files := slices.Clip(standbys[0].server.log)
	require.True(t, s.moveSet(s.nodes[0], s.nodes[1], setOfKeys(0)))
	s.until(5*time.Second, "the deletion", func() bool { return s.nodes[4].server.values[0] == nil })
	s.crashRegion(east)
	for _, n := range standbys {
		s.crash(n.i)
		n.server.log = files
	}
	s.run(2 * time.Second)
	require.ErrorContains(t, s.changeRegions(s.nodes[4], region.Promote, west), "no node of the shard responds in region 'west'")
	s.mendRegion(s.inRegion(west))
	s.run(time.Second)
	require.ErrorContains(t, s.changeRegions(s.nodes[4], region.Promote, west), "lacks keys that a reshard has moved to the shard")
	require.Zero(t, s.nodes[4].m.doc.regions.Promotion)
	s.must(s.awaitCall(s.beginRegion(s.nodes[4], region.Request{Action: region.Promote, Name: west, Force: true})).err)
	s.mend()
	s.awaitActive(west)
}

// TestSimulationReshardWaitsForStandbys, until an operator detaches their region.
func TestSimulationReshardWaitsForStandbys(t *testing.T) {
	t.Parallel()
	s := newRegionSim(t, 1, false)
	source, target, set := s.nodes[0], s.nodes[1], setOfKeys(0)
	require.Equal(t, errKeyByKeyRegions, source.m.SetSlotMigrating(s.now, 0, target.id()))
	require.True(t, s.moveSet(source, target, set))
	s.runUntil(2*time.Second, "the claim", func() bool { return target.m.migration.incoming.seq != 0 })
	s.drops = func(_, _ *simNode, k kind) bool { return k == kindRegion }
	s.run(time.Second)
	require.Equal(t, region.ErrKeysKept, source.m.Import(s.now, target.id(), &set))
	s.isolate(s.inRegion(west)...)
	s.run(5 * time.Second)
	require.Same(t, target, s.ownerOfKey(0))
	require.NotNil(t, source.server.values[0], "the standbys may not know the new owner")
	require.Contains(t, source.view.Regions().DeletionWaitsFor, "in region 'west'")
	require.ErrorContains(t, target.m.CanGive(s.now, source.id(), &set), region.WaitPrefix)

	s.must(s.changeRegions(source, region.Detach, west))
	s.until(2*time.Second, "the deletion", func() bool { return source.m.doomed.Empty() })
	require.Empty(t, source.view.Regions().DeletionWaitsFor)
	require.True(t, s.moveSet(target, source, set))
	s.until(2*time.Second, "the migration", func() bool { return s.ownerOfKey(0) == source })
	s.mend()
	s.must(s.changeRegions(source, region.Attach, west))
	s.awaitActive(east)
}

// TestSimulationOldRegionCannotUndoPromotion: it forces new voters and forgets the other region, and later has the only data
// of a shard.
func TestSimulationOldRegionCannotUndoPromotion(t *testing.T) {
	testrun.Tier2(t)
	eachSeed(t, func(t *testing.T, seed uint64) {
		s := newRegionSim(t, seed, false)
		s.lastWrites()
		s.isolate(s.inRegion(east)...)
		require.True(t, s.promoteRegion(west, nil))
		s.failOverAlone(east, 3)
		for range 2 {
			s.call(s.nodes[1], func(m *Machine) { m.voters.becomeOnlyVoter("", m.doc.regions, m.doc.shared) })
			s.run(2 * time.Second)
		}
		for _, n := range s.inRegion(west)[:1+3*(seed%2)] {
			s.call(s.nodes[1], func(m *Machine) { s.must(m.Forget(s.now, n.id())) })
		}
		s.run(time.Second)
		for _, n := range s.inRegion(east) {
			n.lagging = true
		}
		clear(s.cut)
		s.until(10*time.Second, "the old region follows", func() bool {
			return !s.anyRunning(func(m *Machine) bool { return m.cfg.Region == east && m.self.primary() })
		})
		primary := s.ownerOfKey(0)
		s.crash(primary.i)
		s.start(primary.i)
		s.awaitWrites(10 * time.Second)
		s.mend()
		s.awaitActive(west)
		require.Len(t, s.nodes[0].m.order, 8)
	})
}

// TestSimulationRestartAfterFailback: a replica that loads its files after a promotion does not count as obsolete.
func TestSimulationRestartAfterFailback(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	s := newRegionSim(t, 1, false)
	s.lastWrites()
	s.crashRegion(east)
	require.True(t, s.promoteRegion(west, nil))
	s.must(s.ownerOfKey(0).m.CanGive(s.now, s.ownerOfKey(simKeys-1).id(), new(setOfKeys(0)))) // the lost region is not waited for
	s.mend()
	s.awaitActive(west)
	s.switchTo(east)
	replica := s.nodes[2-s.ownerOfKey(0).i]
	s.crash(replica.i)
	s.start(replica.i)
	s.call(replica, func(m *Machine) {
		m.SetData(Data{Loading: true, Next: 1 << 30})
		m.Tick(s.now)
	})
	require.False(t, replica.m.doc.obsolete(replica.m.self))
}

// TestSimulationNewShardAfterPromotion: its standby in the old region counts for the first import.
func TestSimulationNewShardAfterPromotion(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	s := newRegionSim(t, 1, false)
	s.lastWrites()
	s.crashRegion(east)
	require.True(t, s.promoteRegion(west, nil))
	s.mend()
	s.awaitActive(west)
	s.places = append(s.places, simPlace{region: west}, simPlace{region: east})
	s.add()
	s.add()
	target, standby, source := s.nodes[8], s.nodes[9], s.ownerOfKey(0)
	s.meet(target.i, 0)
	s.meet(standby.i, 0)
	s.until(10*time.Second, "two more members", s.converged)
	s.call(standby, func(m *Machine) { s.must(m.Replicate(s.now, target.id(), true)) })
	s.awaitActive(west)
	require.True(t, s.moveSet(source, target, setOfKeys(0)))
	s.runUntil(2*time.Second, "the claim", func() bool { return target.m.migration.incoming.seq != 0 })
	s.crash(standby.i)
	s.run(5 * time.Second)
	require.Same(t, target, s.ownerOfKey(0))
	require.NotNil(t, source.server.values[0])
}

// TestSimulationSecondPromotion: the first region has a long abandoned branch, and only some of its nodes have synchronized.
func TestSimulationSecondPromotion(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	s := newRegionSim(t, 1, true)
	s.lastWrites()
	s.isolate(s.inRegion(east)...)
	s.run(20 * time.Second)
	s.crashRegion(east)
	require.True(t, s.promoteRegion(west, nil))
	clear(s.cut)
	s.start(2)
	s.until(10*time.Second, "a standby", func() bool { return s.nodes[2].m.self.rec.region.Synced })
	later := s.lastWrites()
	s.crashRegion(west)
	s.mendRegion(s.inRegion(east))
	s.run(time.Second)
	require.ErrorContains(t, s.changeRegions(s.nodes[2], region.Promote, east), "has not synchronized since the last promotion")
	s.must(s.awaitCall(s.beginRegion(s.nodes[2], region.Request{Action: region.Promote, Name: east, Force: true})).err)
	s.run(time.Second)
	require.Equal(t, []int{8, 9, 10, 11, 12, 13, 14, 15}, s.missingKeys(later), "the first shard has a current copy")
}

// TestSimulationImportOutlastsChangeOfDurability: the standbys still count as complete under later replication IDs.
func TestSimulationImportOutlastsChangeOfDurability(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	s := newRegionSim(t, 1, false)
	require.True(t, s.moveSet(s.nodes[0], s.nodes[1], setOfKeys(0)))
	s.run(2 * time.Second)
	s.synchronous = true
	s.setSynchronous(true, s.nodes...)
	s.awaitActive(east)
	s.switchTo(west)
	s.switchTo(east)
}

// TestSimulationLagBehindReplacedPrimary: the standbys still reach a primary that the voters have replaced.
func TestSimulationLagBehindReplacedPrimary(t *testing.T) {
	t.Parallel()
	s := newRegionSim(t, 1, false)
	s.clients.unchecked = true
	for s.nodes[0].m.doc.votes(s.nodes[0].id()) {
		s.must(s.complete(s.nodes[0], func(m *Machine) error { return m.RemoveVoter(s.now, m.ID()) }))
	}
	s.isolate(s.nodes[1:4]...)
	s.run(6 * time.Second)
	require.True(t, s.nodes[2].m.self.owner())
	require.Greater(t, s.nodes[4].view.Regions().Lag.Load(), 4*time.Second)
}

// TestSimulationRestartIgnoresStalledStandby, because a replica of the active region has the latest data.
func TestSimulationRestartIgnoresStalledStandby(t *testing.T) {
	t.Parallel()
	s := newRegionSim(t, 1, false)
	s.clients.unchecked = true
	s.nodes[4].paused = s.now + time.Minute
	s.crashWith(s.nodes[0], 0.5)
	s.start(0)
	s.until(400*time.Millisecond, "a request to the replica", func() bool {
		s.nodes[0].m.SetStalled([]string{s.nodes[4].id()})
		return s.nodes[0].m.recovery.successor == s.nodes[2].id() || s.nodes[2].m.self.owner()
	})
}

// TestSimulationPromotionAfterForget: an operator has forgotten a lost primary, so that its slots have no owner.
func TestSimulationPromotionAfterForget(t *testing.T) {
	t.Parallel()
	s := newRegionSim(t, 1, false)
	for s.nodes[0].m.doc.votes(s.nodes[0].id()) {
		s.must(s.complete(s.nodes[0], func(m *Machine) error { return m.RemoveVoter(s.now, m.ID()) }))
	}
	old, lost := s.lastWrites(), s.nodes[0].id()
	s.crashRegion(east)
	s.call(s.nodes[5], func(m *Machine) { s.must(m.Forget(s.now, lost)) })
	s.run(2 * time.Second)
	require.ErrorContains(t, s.changeRegions(s.nodes[5], region.Promote, west), "last had their keys")
	s.must(s.awaitCall(s.beginRegion(s.nodes[5], region.Request{Action: region.Promote, Name: west, Force: true})).err)
	s.awaitWrites(5 * time.Second)
	require.Empty(t, s.missingKeys(old))
}

// TestSimulationRestartPrefersNewerStandby to a replica of the active region that has fallen behind.
func TestSimulationRestartPrefersNewerStandby(t *testing.T) {
	t.Parallel()
	s := newRegionSim(t, 1, false)
	s.nodes[2].lagging = true
	s.run(time.Second)
	old := s.lastWrites()
	s.crashWith(s.nodes[0], 0)
	s.nodes[2].paused = s.now + 500*time.Millisecond // the standbys answer first
	s.start(0)
	s.run(3 * time.Second)
	s.mend()
	s.awaitActive(east)
	require.Empty(t, s.missingKeys(old))
}

// TestSimulationRepeatedPromotionKeepsTheLag: a node that took its slots in the first attempt is not reported as current.
func TestSimulationRepeatedPromotionKeepsTheLag(t *testing.T) {
	t.Parallel()
	s := newRegionSim(t, 1, false)
	s.lastWrites()
	s.crashRegion(east)
	lostAt := s.now
	request := region.Request{Action: region.Promote, Name: west}
	call := s.beginRegion(s.nodes[4], request)
	s.runUntil(5*time.Second, "the decision", func() bool { return s.nodes[4].m.doc.regions.Promotion != 0 })
	s.crash(5)
	s.crash(7)
	require.ErrorContains(t, s.awaitCall(call).err, "Repeat the promotion")
	s.mendRegion(s.inRegion(west))
	s.run(5 * time.Second)
	call = s.awaitCall(s.beginRegion(s.nodes[4], request))
	s.must(call.err)
	require.Greater(t, call.plan.Shards[0].Lag, call.at-lostAt-300*time.Millisecond)
}
