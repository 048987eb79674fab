package cluster

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/control/successor"
	"clusternode/internal/region"
	"clusternode/internal/testing/testrun"
)

// Each test has one choice of a successor, with a replica that would win the tie if it were fit.

// newTie returns an idle shard with fixed voters, and its replicas by ascending ID.
func newTie(t *testing.T, synchronous bool) (o *outage, p, first, second *simNode) {
	o = outageOf(oneShard.build(t, 1, 3, true), synchronous)
	p, first, second = o.nodes[0], o.nodes[1], o.nodes[2]
	if second.id() < first.id() {
		first, second = second, first
	}
	o.idle(p)
	return o, p, first, second
}

// idle stops the writes to a primary, until its replicas have them all.
func (o *outage) idle(p *simNode) {
	p.held = forever
	o.run(outageTimeout / 2)
}

func (o *outage) expectServer(n *simNode) {
	o.t.Helper()
	o.awaitWrites(outageBound)
	if !n.m.self.owner() {
		o.fatalf("node %d does not serve", n.i)
	}
}

func inBothModes(t *testing.T, test func(t *testing.T, synchronous bool)) {
	t.Parallel()
	for _, synchronous := range []bool{true, false} {
		t.Run(fmt.Sprint("sync ", synchronous), func(t *testing.T) { test(t, synchronous) })
	}
}

func TestRestartPassesOverAnUnfitReplica(t *testing.T) {
	testrun.Tier2(t)
	inBothModes(t, func(t *testing.T, synchronous bool) {
		for _, how := range []simImpairment{inScript, blocksApplier, hasDiverged, fullDisk, hungDisk, loadsSlowly} {
			o, p, unfit, fit := newTie(t, synchronous)
			o.impair(unfit, how)
			o.run(2 * busyAfter)
			o.killAndRestart(p, 0.5)
			o.expectServer(fit)
		}
	})
}

// Nothing in its heartbeats says that its requests for votes are lost.
func TestRestartPassesOverAReplicaWithoutProgress(t *testing.T) {
	inBothModes(t, func(t *testing.T, synchronous bool) {
		o, p, stuck, fit := newTie(t, synchronous)
		o.drops = func(from, _ *simNode, k kind) bool { return from == stuck && k == kindAsk }
		o.killAndRestart(p, 0.5)
		o.expectServer(fit)
	})
}

func TestRestartDoesNotPreferOlderData(t *testing.T) {
	o, p, unfit, behind := newTie(t, false)
	behind.lagging, p.held = true, 0
	o.run(100 * time.Millisecond)
	o.impair(unfit, fullDisk)
	o.killAndRestart(p, 0.5)
	o.run(3 * outageBound)
	require.Nil(t, o.primaryOf(0))
	command, on := successor.Remedy(p.view.Condition().RecoveryWaitsFor)
	require.Equal(t, "CLUSTER FAILOVER TAKEOVER on "+behind.id(), command+" on "+on)
	o.cure(unfit)
	o.expectServer(unfit)
}

// The replica is a voter, so CLUSTER FORGET would refuse it.
func TestAcceptLossGivesUpAnUnfitReplica(t *testing.T) {
	inBothModes(t, func(t *testing.T, synchronous bool) {
		o := outageOf(withWitness.build(t, 1, 3, true), synchronous)
		p, r := o.nodes[0], o.nodes[1]
		o.impair(r, fullDisk)
		o.killAndRestart(p, 0.5)
		require.Error(t, p.m.AcceptLoss(o.now, []string{o.nodes[2].id()}))
		o.run(outageBound)
		require.Nil(t, o.primaryOf(0))
		o.followWaits()
		o.expectServer(p)
	})
}

// The only replica has been asked, and has had writes paused, when its disk turns out to hang or to be full.
func TestRestartedPrimaryServesBesideAnUnfitReplica(t *testing.T) {
	testrun.Tier2(t)
	inBothModes(t, func(t *testing.T, synchronous bool) {
		for _, how := range []simImpairment{inScript, fullDisk, hungDisk} {
			o := outageOf(withWitness.build(t, 1, 3, true), synchronous)
			p, r := o.nodes[0], o.nodes[1]
			o.idle(p)
			o.impair(r, how)
			if how == inScript {
				o.run(2 * busyAfter)
			}
			o.killAndRestart(p, 1)
			o.expectServer(p)
		}
	})
}

// A member with a hung disk cannot announce that it replicates the new primary, which then restarts too.
func TestRestartTrustsAMemberThatCannotAnnounceItsPrimary(t *testing.T) {
	o, p, hung, next := newTie(t, true)
	o.impair(hung, hungDisk)
	o.run(hung.cfg.hangLimit())
	o.killAndRestart(p, 1)
	o.runUntil(outageBound, "the failover", func() bool { return next.m.self.owner() && !next.m.sync.unconfirmed })
	require.True(t, inSet(next, hung) && !inSet(next, p))
	o.killAndRestart(next, 1)
	o.expectServer(next)
}

// The primary restarts again during the failover, and pauses for the replica before it has chosen it.
func TestRestartRepeatsAFailoverThatAwaitsLostWrites(t *testing.T) {
	o := outageOf(withWitness.build(t, 1, 3, true), true)
	p, r := o.nodes[0], o.nodes[1]
	o.must(o.failover(r, FailoverAgreed))
	p.reboots++
	o.killAndRestart(p, 0.5)
	o.until(manualFailoverTimeout/2, "the failover", r.m.self.owner)
}

func TestElectionAndShutdownPreferTheBetterOfEqualCopies(t *testing.T) {
	testrun.Tier2(t)
	inBothModes(t, func(t *testing.T, synchronous bool) {
		for _, spoil := range []func(o *outage, n *simNode){
			func(_ *outage, n *simNode) { n.server.differs = true },
			func(o *outage, n *simNode) { o.impair(n, inScript) },
		} {
			o, p, worse, better := newTie(t, synchronous)
			spoil(o, worse)
			o.run(2 * busyAfter)
			next, _ := p.m.nextPrimary()
			require.Equal(t, better.id(), next.id)
			o.crash(p.i)
			o.expectServer(better)
		}
	})
}

func TestAutopilotReplacesAPrimaryThatRefusesWrites(t *testing.T) {
	testrun.Tier2(t)
	inBothModes(t, func(t *testing.T, synchronous bool) {
		o := outageOf(outageModes[3](t, 1, true), synchronous)
		p, unfit, behind := o.shard[0], o.shard[1], o.shard[2]
		behind.lagging = !synchronous
		o.run(100 * time.Millisecond)
		p.server.saveError, unfit.server.saveError, p.held = true, true, forever
		written := p.server.values
		if !synchronous {
			o.run(2 * outageBound)
			require.True(t, o.primaryOf(0) == p, "no replica that can write has all writes")
		}
		behind.lagging = false
		o.expectServer(behind)
		require.True(t, behind.server.values[0].includes(written[0]))
	})
}

func TestRestartedPrimaryDoesNotStepDownForOlderData(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	for _, waitsForReplica := range []bool{false, true} {
		o := outageOf(outageModes[3](t, 1, true), false)
		p, other, behind := o.shard[0], o.shard[1], o.shard[2]
		behind.lagging, other.lagging = true, !waitsForReplica
		o.run(300 * time.Millisecond)
		o.idle(p)
		if waitsForReplica {
			o.impair(other, hasDiverged)
			o.killAndRestart(p, 0.5)
			o.run(2 * outageTimeout)
		} else {
			o.killAndRestart(p, 1)
		}
		p.server.saveError, p.held = true, forever
		o.run(3 * outageBound)
		require.True(t, p.m.self.owner(), "waits for a replica: %v", waitsForReplica)
	}
}

// The replica is current whenever writes do not wait for it, as if its fsyncs took longer than its limit.
func TestReplicaThatKeepsStallingRejoinsLessOften(t *testing.T) {
	s := newSyncSim(t, 1, 0, threeShards(1)...)
	p, r := s.nodes[0], s.nodes[3]
	stalls := 0
	for end := s.now + 24*time.Second; s.now < end; s.run(5 * time.Millisecond) {
		awaited := len(p.view.CommitRule().Replicas) > 0
		if awaited && !r.lagging {
			stalls++
		}
		r.lagging = awaited
	}
	require.Less(t, stalls, 10, "a fixed delay gives 16; a lost connection adds one to the five of the backoff")
	r.lagging = false
	require.Greater(t, p.m.nodes[r.id()].rejoin.at-s.now, 3*time.Second)
	s.killAndRestart(r, 1)
	s.until(2*time.Second, "a restart ends the backoff", func() bool { return inSet(p, r) })
}

func TestPrimaryWithAHungDiskDoesNotStepDownForOlderData(t *testing.T) {
	o, p, first, second := newTie(t, false)
	first.lagging, second.lagging, p.held = true, true, 0
	o.run(300 * time.Millisecond)
	o.impair(p, hungDisk)
	o.run(2 * outageBound)
	require.True(t, p.m.self.owner())
	second.lagging = false
	o.expectServer(second)
}

// newStandbyTie returns idle regions, and the standbys of the first shard by ascending ID.
func newStandbyTie(t *testing.T) (o *outage, first, second *simNode) {
	o = outageOf(newRegionSim(t, 1, false), false)
	o.idle(o.nodes[0])
	if first, second = o.nodes[4], o.nodes[6]; second.id() < first.id() {
		return o, second, first
	}
	return o, first, second
}

func TestRegionsPassOverAnUnfitStandby(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	for _, how := range []simImpairment{unimpaired, inScript, fullDisk, hungDisk} {
		for _, action := range []region.Action{region.Promote, region.Switch} {
			o, worse, better := newStandbyTie(t)
			worse.server.differs = how == unimpaired
			o.impair(worse, how)
			o.run(2 * busyAfter)
			if action == region.Promote {
				o.crashRegion(east)
			} else if !how.votes() { // the standby finds out at its next save
				o.call(worse, func(m *Machine) { m.save(true) })
				o.run(worse.cfg.hangLimit())
			}
			o.must(o.changeRegions(o.nodes[5], action, west))
			o.until(4*turnLength, fmt.Sprint("a new primary beside a standby that is ", how), better.m.self.owner)
			o.expectServer(better)
		}
	}
}

func TestPromotionDoesNotPreferOlderData(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	for _, how := range []simImpairment{fullDisk, hungDisk} {
		o, unfit, behind := newStandbyTie(t)
		behind.lagging, o.nodes[0].held = true, 0
		o.run(100 * time.Millisecond)
		o.impair(unfit, how)
		o.call(unfit, func(m *Machine) { m.save(true) })
		o.crashRegion(east)
		require.ErrorContains(t, o.changeRegions(o.nodes[5], region.Promote, west), "cannot write to its disk")
		require.False(t, slices.ContainsFunc(o.inRegion(west), func(n *simNode) bool { return n.m.self.owner() }))
		force := region.Request{Action: region.Promote, Name: west, Force: true}
		o.must(o.awaitCall(o.beginRegion(o.nodes[5], force)).err)
		behind.lagging = false
		o.expectServer(behind)
	}
}
