package cluster

import (
	"cmp"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/autopilot"
	"clusternode/internal/testing/testrun"
	"clusternode/migration"
	"clusternode/slots"
)

// simPilots plays what the servers do for the autopilot.
type simPilots struct {
	config    AutopilotConfig
	resolves  func(n, seed *simNode) bool // whether a node's DNS answer has a seed; nil: it has all
	started   map[*Machine]uint64         // the last migration step of each
	costs     *[slots.Count]int
	maxMemory int64             // of each node; a slot has one byte
	retired   map[*simNode]bool // stopped for good
}

// newPilotSim starts nodes that all have the same file.
func newPilotSim(t *testing.T, seed uint64, shards, replicas int, zones string) *sim {
	return newPilotSimWithVoters(t, seed, shards, replicas, zones, 0)
}

func newPilotSimWithVoters(t *testing.T, seed uint64, shards, replicas int, zones string, voters int) *sim {
	s := newSim(t, seed, 0)
	s.clients, s.synchronous, s.voters = new(simClients), true, voters
	s.pilots = &simPilots{config: AutopilotConfig{Mode: AutopilotOn, Shards: shards, Replicas: replicas}, started: map[*Machine]uint64{}, retired: map[*simNode]bool{}}
	s.addPods(zones)
	s.dialPeers()
	s.serve()
	s.watchServers()
	s.runPilots()
	return s
}

// addPods starts a node for each letter, which is its zone.
func (s *sim) addPods(zones string) {
	for _, zone := range zones {
		s.places = append(s.places, simPlace{zone: string(zone), fast: 0.05 * float64(s.rand.IntN(2))})
		s.add()
	}
}

func (s *sim) runPilots() {
	for _, n := range s.nodes {
		if n.m == nil || s.now < n.paused {
			continue
		}
		n.m.SetUsage(Usage{Empty: n.server.filled().Empty(), UsedMemory: int64(n.m.self.owned), MaxMemory: s.pilots.maxMemory})
		s.reportCosts(n)
		switch a := n.view.Autopilot(); {
		case a.Forgotten:
			s.loseDisk(n)
			s.start(n.i)
		case a.State == "forming" || n.view.Apart() || a.RecoversVoters:
			s.meetSeeds(n)
		case a.State != "observing" && a.Step.Kind == autopilot.Migrate && a.Step.Node == n.m.ID() && s.pilots.started[n.m] != a.Serial:
			s.migrateStep(n, a)
		}
	}
	s.after(100*time.Millisecond, s.runPilots)
}

// reportCosts reports once per second that all slots cost the same, unless the test has set their costs.
func (s *sim) reportCosts(n *simNode) {
	if s.pilots.maxMemory > 0 && n.m.SlotSizesDue(s.now) {
		s.call(n, func(m *Machine) { m.SetSlotCosts(s.now, autopilot.ByMemory, migration.EvenCosts()) })
	}
	if by := n.view.Autopilot().Goal.Balance; by != autopilot.BySlots && s.now%time.Second < 100*time.Millisecond {
		s.call(n, func(m *Machine) { m.SetSlotCosts(s.now, by, cmp.Or(s.pilots.costs, migration.EvenCosts())) })
	}
}

func (s *sim) meetSeeds(n *simNode) {
	var seeds []netip.AddrPort
	for _, o := range s.nodes {
		if !s.pilots.retired[o] && (s.pilots.resolves == nil || s.pilots.resolves(n, o)) {
			seeds = append(seeds, netip.AddrPortFrom(netip.MustParseAddr(o.host), uint16(o.port)))
		}
	}
	s.call(n, func(m *Machine) {
		m.SetSeeds(s.now, seeds, "")
		for _, seed := range seeds {
			if host, port := seed.Addr().String(), int(seed.Port()); !n.view.Connected(host, port) {
				s.must(m.Join(s.now, host, port))
			}
		}
	})
}

func (s *sim) migrateStep(n *simNode, a *Autopilot) {
	m, to := n.m, s.byID(a.Step.Target)
	if to == nil || !s.moveSet(n, to, a.Step.Slots) {
		return
	}
	s.pilots.started[m] = a.Serial
	s.after(1500*time.Millisecond, func() {
		if n.m == m {
			s.call(n, func(m *Machine) { m.StepFailed(s.now, a.Serial, "the migration timed out") })
		}
	})
}

// emptyServer is Ready.Emptied.
func (s *sim) emptyServer(v *simServer) {
	if v.n.m == nil || v.n.server != v {
		return
	}
	if v.follows != "" {
		s.after(5*time.Millisecond, func() { s.emptyServer(v) })
		return
	}
	defer s.checkLastCopies(v, v.values)
	for key := range simKeys {
		v.write(key, nil)
	}
}

func (s *sim) loseDisk(n *simNode) {
	s.crash(n.i)
	s.logf("node %d loses its disk", n.i)
	n.disk, n.name = nil, n.name+1
}

func (s *sim) running() []*simNode {
	return slices.DeleteFunc(slices.Clone(s.nodes), func(n *simNode) bool { return n.m == nil })
}

// awaitPlan waits until the plan is empty, and requires that it stays so and that the cluster has this size.
func (s *sim) awaitPlan(shards, replicas int) {
	idle := func() bool {
		return s.converged() && !slices.ContainsFunc(s.running(), func(n *simNode) bool { return n.view.Autopilot().State != "idle" })
	}
	s.until(90*time.Second, "an empty plan", func() bool {
		if n := s.running()[0]; n.view.Autopilot().State == "paused" { // by the faults
			s.call(n, func(m *Machine) { _ = m.PauseAutopilot(s.now, false) })
		}
		return idle()
	})
	s.run(time.Second)
	s.until(30*time.Second, "an empty plan", idle)
	m := s.running()[0].m
	serial := m.doc.pilot.serial
	s.awaitWrites(2*manualFailoverTimeout + 2*time.Second) // a replica that crashes in a manual failover leaves writes paused
	s.run(3 * time.Second)
	if m.doc.pilot.serial != serial || m.size != shards || len(m.order) != len(s.running()) {
		s.fatalf("%d shards and %d members after step %d, which was %d", m.size, len(m.order), m.doc.pilot.serial, serial)
	}
	for _, n := range m.order {
		if n.owner() && (len(m.workingReplicas()[n.id]) != replicas || n.owned > 16384/shards+1) {
			s.fatalf("%.6s has %d slots and the replicas %v", n.id, n.owned, m.workingReplicas()[n.id])
		}
	}
	s.checkEpochs()
}

func (s *sim) scale(shards, replicas int) {
	s.logf("scale to %d shards with %d replicas", shards, replicas)
	var err error
	s.until(20*time.Second, "the new goal", func() bool {
		running := s.running()
		s.call(running[s.rand.IntN(len(running))], func(m *Machine) { err = m.Scale(s.now, autopilot.Request{Shards: &shards, Replicas: &replicas}) })
		_, pending := errors.AsType[*AutopilotPending](err)
		return !pending
	})
	s.must(err)
}

// stopRetired stops the nodes from this index on, as a StatefulSet does after a scale-in.
func (s *sim) stopRetired(from int) {
	for _, n := range s.nodes[from:] {
		require.False(s.t, n.m.self.owner() || !n.m.self.primary() || n.m.doc.group().has(n.id()), "node %d still has a role", n.i)
	}
	for _, n := range s.nodes[from:] {
		s.crash(n.i)
		s.pilots.retired[n] = true
	}
	s.run(2 * time.Second)
}

// pilotTrouble injects faults for a while. No shard loses its last copy.
func (s *sim) pilotTrouble(faults int, gap time.Duration) {
	s.loss, s.repeat = 0.03*s.rand.Float64(), 0.1*s.rand.Float64()
	for range faults {
		switch n := s.anyNode(); s.rand.IntN(10) {
		case 0, 1:
			s.crash(n.i)
		case 2:
			n.paused = s.now + time.Duration(s.rand.IntN(3000))*time.Millisecond
		case 3:
			s.partition()
		case 4:
			s.mute[[2]int{n.i, s.anyNode().i}] = true
		case 5:
			_ = s.failover(n, FailoverAgreed)
		default:
			s.endTrouble()
		}
		s.runUpTo(gap)
	}
	s.loss, s.repeat = 0, 0
	s.endTrouble()
}

func (s *sim) endTrouble() {
	clear(s.cut)
	clear(s.mute)
	for _, n := range s.nodes {
		if n.paused = 0; n.m == nil && !s.pilots.retired[n] {
			s.start(n.i)
		}
	}
}

func TestSimulationPilotForms(t *testing.T) {
	eachSeed(t, func(t *testing.T, seed uint64) {
		s := newPilotSim(t, seed, 3, 1, "aabbcc")
		s.until(5*time.Second, "a cluster", func() bool { return s.allOK() && s.nodes[0].m.assigned == 16384 })
		s.awaitPlan(3, 1)
		for _, n := range s.nodes {
			if p := s.byID(n.m.self.rec.Primary); p != nil {
				require.NotEqual(t, p.cfg.Zone, n.cfg.Zone)
			}
			require.Empty(t, n.view.Autopilot().NotReady)
		}
	})
}

// TestSimulationPilotFormsOnce: twice the nodes start with partial DNS answers, and fail at any step of the formation.
func TestSimulationPilotFormsOnce(t *testing.T) {
	eachSeed(t, func(t *testing.T, seed uint64) {
		s := newPilotSim(t, seed, 2, 1, "abcabcab")
		// The two halves know each other only through one node, and each is large enough.
		s.pilots.resolves = func(n, o *simNode) bool { return n.i/4 == o.i/4 || o.i == 3 }
		s.runUpTo(time.Second)
		if seed%2 == 0 && !slices.ContainsFunc(s.nodes, func(n *simNode) bool { return n.m.voters.needsNewFormat() }) {
			s.loseDisk(s.anyNode())
		}
		s.pilotTrouble(10, 300*time.Millisecond)
		s.pilots.resolves = nil
		s.awaitPlan(2, 1)
	})
}

// TestSimulationPilotRollingLoss: every node loses its disk in turn, and the next one follows when it is ready.
func TestSimulationPilotRollingLoss(t *testing.T) {
	eachSeed(t, func(t *testing.T, seed uint64) {
		shards, replicas, zones := 2, 1, "abab"
		if seed%2 == 0 {
			shards, replicas, zones = 1, 2, "abc"
		}
		s := newPilotSim(t, seed, shards, replicas, zones)
		s.awaitPlan(shards, replicas)
		for _, i := range s.rand.Perm(len(s.nodes)) {
			n := s.nodes[i]
			s.loseDisk(n)
			s.runUpTo(2 * time.Second)
			s.start(i)
			s.runUntil(20*time.Second, "the replacement", func() bool {
				if n.view.Autopilot().NotReady == "" && !n.view.IsReplica() {
					s.fatalf("node %d is ready before it has a role", i)
				}
				return n.view.Autopilot().NotReady == "" && n.view.IsReplica() && n.view.Durability().Member && !n.m.sync.shardSync().pending
			})
		}
		s.awaitPlan(shards, replicas)
	})
}

// TestSimulationPilotScales grows and shrinks a cluster during crashes, partitions and failovers.
func TestSimulationPilotScales(t *testing.T) {
	testrun.Tier2(t)
	eachSeed(t, func(t *testing.T, seed uint64) {
		s := newPilotSim(t, seed, 2, 1, "abca")
		s.awaitPlan(2, 1)
		s.scale(3, 1)
		s.addPods("bc")
		s.pilotTrouble(int(seed%3)*8, time.Second)
		s.awaitPlan(3, 1)
		shards, replicas, nodes := 2, 1, 4
		if seed%2 == 0 {
			shards, replicas, nodes = 1, 2, 3
		}
		s.scale(shards, replicas)
		s.runUpTo(5 * time.Second)
		s.pilotTrouble(int(seed%3)*8, time.Second)
		s.awaitPlan(shards, replicas)
		s.stopRetired(nodes)
		s.awaitPlan(shards, replicas)
	})
}

// TestSimulationPilotForgets: a failed node returns at any step of its replacement, and may be elected meanwhile.
func TestSimulationPilotForgets(t *testing.T) {
	eachSeed(t, func(t *testing.T, seed uint64) {
		s := newPilotSim(t, seed, 1, 2, "abcd")
		s.awaitPlan(1, 2)
		p := s.primaryOf(0)
		gone := s.replicasOf(p)[0]
		s.isolate(gone)
		s.until(5*time.Second, "the retirement", func() (done bool) {
			s.call(p, func(m *Machine) { done = m.Scale(s.now, autopilot.Request{Remove: []string{gone.id()}}) == nil })
			return done
		})
		s.runUntil(20*time.Second, "the bar", func() bool { return p.m.doc.pilot.step.Kind == autopilot.Forget })
		s.runUpTo(60 * time.Millisecond)
		clear(s.cut)
		_ = s.failover(gone, FailoverForce)
		s.crash(p.i)
		s.run(3 * time.Second)
		s.start(p.i)
		s.awaitPlan(1, 2)
	})
}

// A node that was forgotten while it was suspended rejoins, even if it reads old replies before its next tick.
func TestSuspendedNodeIsNotDismissed(t *testing.T) {
	s := newPilotSim(t, 1, 1, 2, "abc")
	s.awaitPlan(1, 2)
	s.addPods("d")
	s.awaitPlan(1, 2)
	spare := s.nodes[3]
	m := spare.m
	timeout := m.cfg.NodeTimeout
	var replies []func()
	for _, voter := range s.nodes[:3] {
		n := m.nodes[voter.id()]
		m.ping(n)
		h := voter.m.heartbeat()
		h.token = n.token
		replies = append(replies, func() { s.must(m.Step(s.clock(spare), n.id, h.append(nil, kindPong))) })
	}
	spare.paused = forever
	s.run(2 * timeout)
	s.call(s.primaryOf(0), func(p *Machine) { s.must(p.Forget(s.now, m.ID())) })

	for _, reply := range replies {
		reply()
	}
	s.must(m.Merge(s.clock(spare), appendMember([]byte{deltaFormat}, m.ID(), s.primaryOf(0).m.members[m.ID()])))
	require.NotNil(t, m.ForgottenConf(), "the node does not start over")
}

// A shard without any copy waits for an operator, unless it is a cache that accepts the loss.
func TestSimulationPilotLostShard(t *testing.T) {
	testrun.Tier2(t)
	eachSeed(t, func(t *testing.T, seed uint64) {
		s := newPilotSim(t, seed, 3, 1, "aabbcc")
		s.synchronous, s.clients.unchecked, s.pilots.config.AcceptDataLoss = seed%3 == 0, true, seed%3 != 1
		for _, n := range s.nodes {
			s.crash(n.i)
			s.start(n.i)
		}
		s.awaitPlan(3, 1)
		var lost []*simNode
		for slot := 0; len(lost) == 0 || lost[0].m.votes(lost[0].m.self) && lost[1].m.votes(lost[1].m.self); slot += 5462 {
			p := s.primaryOf(slot)
			lost = []*simNode{p, s.replicasOf(p)[0]}
		}
		for _, n := range lost {
			s.loseDisk(n)
		}
		if s.endTrouble(); seed%3 == 2 {
			s.run(3 * time.Second)
			s.awaitPlan(3, 1)
			return
		}
		s.run(20 * time.Second)
		require.Contains(t, lost[0].view.Autopilot().WaitsFor, "no copy of its data")
		require.False(t, lost[0].m.status.ok)
	})
}

func TestPilotSaysWhatItWaitsFor(t *testing.T) {
	for want, change := range map[string]func(s *sim, c *AutopilotConfig){
		"6 nodes to form 3 shards":     func(*sim, *AutopilotConfig) {},
		"the same cluster-shards (":    func(_ *sim, c *AutopilotConfig) { c.Shards = 2 },
		"cluster-secret or tls":        func(_ *sim, c *AutopilotConfig) { c.OpenBus = true },
		"10.0.0.5:7000 to answer":      func(s *sim, _ *AutopilotConfig) { s.addPods("b"); s.crash(4) },
		"no node has cluster-autopilo": nil,
	} {
		s := newPilotSim(t, 1, 3, 1, "aabb")
		for _, n := range s.nodes {
			if change == nil {
				n.cfg.Autopilot.Mode = AutopilotJoin
			} else if n.i == 1 {
				change(s, &n.cfg.Autopilot)
			}
			s.call(n, func(m *Machine) { m.Configure(s.now, n.cfg) })
		}
		s.run(2 * time.Second)
		a := s.nodes[0].view.Autopilot()
		require.Equal(t, "forming", a.State)
		require.Contains(t, a.WaitsFor, want)
	}
}

// An existing cluster keeps its size when it turns the autopilot on, observes first, and can turn it off again.
func TestPilotInExistingCluster(t *testing.T) {
	testrun.Tier2(t)
	s := newSyncSim(t, 1, 0, []int{0, 3, 4}, []int{1, 5, 6}, []int{2, 7})
	s.pilots = &simPilots{started: map[*Machine]uint64{}}
	s.runPilots()
	restart := func(mode AutopilotMode) {
		s.pilots.config = AutopilotConfig{Mode: mode}
		for _, n := range s.nodes {
			s.crash(n.i)
			s.start(n.i)
			s.awaitInSync()
		}
		s.run(2 * time.Second)
	}
	restart(AutopilotObserve)
	s.addPods("a")
	s.run(3 * time.Second)
	a := s.nodes[0].view.Autopilot()
	require.Equal(t, "observing 3 2", fmt.Sprint(a.State, " ", a.Goal.Shards, a.Goal.Replicas))
	require.Equal(t, s.nodes[len(s.nodes)-1].id(), a.Step.Node)
	require.False(t, s.nodes[len(s.nodes)-1].view.IsReplica())
	require.Equal(t, errPilotVoters, s.nodes[0].m.SetVoters(s.now, 0))
	restart(AutopilotOn)
	s.awaitPlan(3, 2)
	restart(AutopilotOff)
	require.Equal(t, "off", s.nodes[0].view.Autopilot().State)
	s.must(s.complete(s.nodes[0], func(m *Machine) error { return m.SetVoters(s.now, 0) }))
}

// The tenants are in the last slots, which a balance by count would leave together.
func TestPilotSpreadsTenants(t *testing.T) {
	s := (&pilotOperation{zones: "abc", from: pilotSize{1, 0}}).setUp(t, 10) // this seed balances by memory
	s.awaitGoal(pilotSize{1, 0}, false)
	s.pilots.costs = &[slots.Count]int{16380: 3 << 30, 16381: 3 << 30, 16382: 2 << 30, 16383: 1 << 30}
	s.scale(3, 0)
	s.until(2*time.Minute, "3 GiB on each shard", func() bool {
		return s.pilotIdle() && !slices.ContainsFunc(s.nodes, func(n *simNode) bool {
			memory := 0
			for slot := range n.m.self.slots.All() {
				memory += s.pilots.costs[slot]
			}
			return memory != 3<<30
		})
	})
	s.awaitWrites(5 * time.Second)
}
