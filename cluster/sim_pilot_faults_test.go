package cluster

import (
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"clusternode/internal/autopilot"
	"clusternode/internal/testing/testrun"
)

// Each operation first runs without a fault, which lists its moments: the times at which a node's part in it changes.
// It is then repeated from the same seed, with one fault on one node at one of those moments. The clients check all the
// while that no acknowledged write is lost. A seed takes a sample of the combinations, and MOMENTS=all takes every one.

// pilotFault is something that happens to one node.
type pilotFault struct {
	name string
	// prepare is called before the operation begins. inject is called at the chosen moment, and returns when the fault
	// has ended. Stopped nodes are then started.
	prepare func(s *sim, n *simNode) (inject func())
	// needsOperator allows the autopilot to name a command, which the test runs. Otherwise it must finish by itself.
	needsOperator bool
}

var pilotFaults = []pilotFault{
	{name: "restart", prepare: func(s *sim, n *simNode) func() {
		return func() { s.crash(n.i); s.downtime() }
	}},
	{name: "lost disk", prepare: func(s *sim, n *simNode) func() {
		return func() { s.loseDisk(n); s.downtime() }
	}},
	{name: "old directory", prepare: oldDirectoryFault, needsOperator: true},
	{name: "clone", prepare: cloneFault, needsOperator: true},
	{name: "full disk", prepare: fullDiskFault},
}

// downtime lets either much less than the node timeout pass, or up to three times as much.
func (s *sim) downtime() {
	s.runUpTo([]time.Duration{100 * time.Millisecond, 3 * time.Second}[s.rand.IntN(2)])
}

type pilotSize struct{ shards, replicas int }

// pilotOperation takes a cluster from one size to another.
type pilotOperation struct {
	name     string
	zones    string // of the nodes
	from, to pilotSize
	begin    func(s *sim) // nil: the operation is the formation
}

var pilotOperations = []pilotOperation{
	{"form", "abca", pilotSize{2, 1}, pilotSize{2, 1}, nil},
	{"manual failover", "abca", pilotSize{2, 1}, pilotSize{2, 1}, func(s *sim) {
		s.must(s.failover(s.replicasOf(s.primaryOf(0))[0], FailoverAgreed))
	}},
	{"failover", "abcab", pilotSize{1, 2}, pilotSize{1, 2}, func(s *sim) {
		s.primaryOf(0).paused = s.now + 2500*time.Millisecond
	}},
	{"scale out", "abcabc", pilotSize{2, 1}, pilotSize{3, 1}, func(s *sim) { s.scale(3, 1) }},
	{"scale in", "abcabc", pilotSize{3, 1}, pilotSize{2, 1}, func(s *sim) { s.scale(2, 1) }},
}

// setUp returns the cluster before the operation. The seed selects the balance and maxmemory, and every fourth is asynchronous.
func (o *pilotOperation) setUp(t *testing.T, seed uint64) *sim {
	s := newPilotSim(t, seed, o.from.shards, o.from.replicas, "")
	s.pilots.config.Balance = autopilot.Balance(seed % 3)
	s.pilots.maxMemory = int64(seed%2) << 20
	s.synchronous = seed%4 != 0
	s.clients.unchecked = !s.synchronous
	s.addPods(o.zones)
	if o.begin != nil {
		s.until(time.Minute, "the formation", s.pilotIdle)
		s.awaitWrites(5 * time.Second)
	}
	return s
}

// pilotPhase describes a node's part in the operation.
func pilotPhase(m *Machine) string {
	r := &m.self.rec
	return fmt.Sprint(m.cluster != "", m.voters.start.accepted.by, m.doc.phase, m.doc.pilot.serial, r.Primary, m.self.owned, r.pilot.synced,
		r.sync.counter, r.sync.pending, r.sync.leaving, m.failover.manual.stage, m.epochs.lastVote, r.Incoming.Empty(), m.migration.incoming.from, m.migration.incoming.seq, m.migration.outgoing.given())
}

// moments runs the operation without a fault. Of its migrations, which are alike, only the first and the last count.
func (o *pilotOperation) moments(t *testing.T, seed uint64) []time.Duration {
	s := o.setUp(t, seed)
	if o.begin != nil {
		o.begin(s)
	}
	var moments, lastMigration []time.Duration
	var firstSerial, lastSerial uint64
	phases := make([]string, len(s.nodes))
	for began := s.now; s.now < began+3*time.Second || !s.pilotIdle(); s.run(5 * time.Millisecond) {
		if s.now > began+2*time.Minute {
			s.fatalf("the operation does not end without a fault")
		}
		before := slices.Clone(phases)
		for i, n := range s.nodes {
			phases[i] = pilotPhase(n.m)
		}
		p := &s.nodes[0].m.doc.pilot
		migrates := p.step.Kind == autopilot.Migrate
		if migrates && firstSerial == 0 {
			firstSerial = p.serial
		}
		if migrates && p.serial != lastSerial {
			lastSerial, lastMigration = p.serial, nil
		}
		switch betweenMigrations := p.step.Kind == autopilot.None && p.serial == lastSerial+1; {
		case slices.Equal(before, phases):
		case (migrates || betweenMigrations) && lastSerial != firstSerial:
			lastMigration = append(lastMigration, s.now)
		default:
			moments = append(moments, s.now)
		}
	}
	s.awaitGoal(o.to, false)
	return append(moments, lastMigration...)
}

func (o *pilotOperation) runWithFault(t *testing.T, seed uint64, f pilotFault, victim int, at time.Duration) {
	s := o.setUp(t, seed)
	inject := f.prepare(s, s.nodes[victim])
	if o.begin != nil {
		o.begin(s)
	}
	s.run(max(at-s.now, 0))
	inject()
	s.endTrouble()
	s.awaitGoal(o.to, f.needsOperator)
}

func TestSimulationPilotFaults(t *testing.T) {
	testrun.Tier2(t)
	eachSeed(t, func(t *testing.T, seed uint64) {
		for i, o := range pilotOperations {
			t.Run(o.name, func(t *testing.T) {
				moments, nodes := o.moments(t, seed), len(o.zones)
				random := rand.New(rand.NewPCG(seed, uint64(i)))
				for j, f := range pilotFaults {
					if os.Getenv("MOMENTS") == "" && (seed+uint64(i+j))%3 != 0 { // three seeds cover every pair
						continue
					}
					cases := random.Perm(len(moments) * nodes)
					for _, c := range cases[:momentsPerSeed(t, len(cases))] {
						victim, at := c%nodes, moments[c/nodes]
						t.Run(fmt.Sprintf("%s of node %d at %v", f.name, victim, at), func(t *testing.T) { o.runWithFault(t, seed, f, victim, at) })
					}
				}
			})
		}
	})
}

// momentsPerSeed is how many combinations of a moment and a node get each fault: MOMENTS, or one.
func momentsPerSeed(t *testing.T, all int) int {
	text, n := os.Getenv("MOMENTS"), 1
	if text == "all" {
		return all
	}
	if _, err := fmt.Sscan(text, &n); text != "" && (err != nil || n < 0) {
		t.Fatalf("MOMENTS must be a number or all, not %q", text)
	}
	return min(n, all)
}

func (s *sim) pilotIdle() bool {
	return !slices.ContainsFunc(s.nodes, func(n *simNode) bool { return n.m != nil && n.view.Autopilot().State != "idle" }) && s.converged()
}

// awaitGoal waits until the autopilot is idle, and requires that the cluster then is as desired and serves every key.
// An operator, if there is one, follows any advice that has stood for ten seconds.
func (s *sim) awaitGoal(size pilotSize, operator bool) {
	status, since := "", s.now
	for end := s.now + 2*time.Minute; !s.pilotIdle() || len(s.running()[0].m.order) != len(s.running()); s.run(50 * time.Millisecond) {
		var all []string
		for _, n := range s.running() {
			a := n.view.Autopilot()
			all = append(all, a.State+": "+a.StepText+a.WaitsFor+a.Paused)
		}
		if now := strings.Join(slices.Compact(all), "; "); now != status {
			status, since = now, s.now
		}
		if s.now > end {
			s.fatalf("the goal was not reached: %s", status)
		}
		if operator && s.now-since > 10*time.Second && slices.ContainsFunc(s.running(), s.followAdvice) {
			since = s.now
		}
	}
	s.checkGoal(size)
	s.awaitWrites(2*manualFailoverTimeout + 2*time.Second) // a replica that crashes in a manual failover leaves writes paused
	s.checkEpochs()
}

// checkGoal relies on all slots having the same cost.
func (s *sim) checkGoal(size pilotSize) {
	m := s.running()[0].m
	if m.size != size.shards || m.assigned != len(m.bound) {
		s.fatalf("the autopilot is idle with %d slots in %d shards", m.assigned, m.size)
	}
	least := m.assigned / m.size
	if m.doc.pilot.goal.Balance != autopilot.BySlots {
		least = least * 8 / 10
	}
	for _, n := range m.order {
		if replicas := len(s.replicasOf(s.byID(n.id))); n.owner() && (replicas != size.replicas || n.owned < least) {
			s.fatalf("the autopilot is idle, but %.6s has %d slots and %d replicas", n.id, n.owned, replicas)
		}
		if slices.Contains(m.doc.pilot.goal.Retiring, n.rec.HumanName) && (n.owner() || !n.primary() || m.doc.votes(n.id)) {
			s.fatalf("the autopilot is idle, but the retiring node %.6s has a role", n.id)
		}
	}
}

// TestSimulationPilotHistories has no fault. Every node has been a primary before the roles are assigned anew.
func TestSimulationPilotHistories(t *testing.T) {
	testrun.Tier2(t)
	eachSeed(t, func(t *testing.T, seed uint64) {
		s := (&pilotOperation{zones: "aaaa", from: pilotSize{1, 3}}).setUp(t, seed)
		s.awaitGoal(pilotSize{1, 3}, false)
		sizes := []pilotSize{{4, 0}, {2, 1}} // a former primary imports from its successor
		if seed%2 == 0 {
			sizes = []pilotSize{{2, 1}, {1, 3}}
		}
		for _, size := range sizes {
			for _, i := range s.rand.Perm(len(s.nodes)) {
				if n := s.nodes[i]; !n.m.self.primary() {
					s.must(s.failover(n, FailoverAgreed))
					s.until(10*time.Second, "the failover", n.m.self.primary)
					s.run(time.Second)
					s.until(20*time.Second, "the replicas", s.pilotIdle)
				}
			}
			s.scale(size.shards, size.replicas)
			s.awaitGoal(size, false)
		}
	})
}

// The primary of a new shard loses its disk at each stage of its first import.
func TestSimulationPilotFirstImport(t *testing.T) {
	testrun.Tier2(t)
	stages := []func(n *simNode) bool{
		func(n *simNode) bool { return !n.m.self.rec.Incoming.Empty() },
		func(n *simNode) bool { return n.m.migration.incoming.from != "" },
		func(n *simNode) bool { return n.m.migration.incoming.seq != 0 },
	}
	eachSeed(t, func(t *testing.T, seed uint64) {
		s := (&pilotOperation{zones: "abca", from: pilotSize{1, 1}}).setUp(t, seed/3)
		s.awaitGoal(pilotSize{1, 1}, false)
		s.scale(2, 1)
		s.runUntil(20*time.Second, "the import", func() bool { return slices.ContainsFunc(s.nodes, stages[seed%3]) })
		s.loseDisk(s.nodes[slices.IndexFunc(s.nodes, stages[seed%3])])
		s.downtime()
		s.endTrouble()
		s.awaitGoal(pilotSize{2, 1}, false)
	})
}

// After a restart of all nodes, only the cluster document knows that a shard is still being filled.
func TestSimulationPilotRestartsWhileFilling(t *testing.T) {
	testrun.Tier2(t)
	eachSeed(t, func(t *testing.T, seed uint64) {
		s := (&pilotOperation{zones: "abc", from: pilotSize{2, 0}}).setUp(t, seed)
		s.awaitGoal(pilotSize{2, 0}, false)
		s.scale(3, 0)
		s.until(20*time.Second, "the first migration", func() bool { return s.nodes[0].m.size == 3 })
		s.runUpTo(time.Second)
		for _, n := range s.nodes {
			s.crash(n.i)
		}
		s.endTrouble()
		s.awaitGoal(pilotSize{3, 0}, false)
	})
}

// A replica that follows a failed and replaced primary is moved to the successor.
func TestPilotMovesReplicaOfReplacedPrimary(t *testing.T) {
	s := (&pilotOperation{zones: "abc", from: pilotSize{1, 2}}).setUp(t, 4)
	s.awaitGoal(pilotSize{1, 2}, false)
	p := s.primaryOf(0)
	id := p.id()
	s.loseDisk(p)
	s.run(4 * time.Second)
	s.call(s.replicasOf(s.primaryOf(0))[0], func(m *Machine) { s.must(m.Replicate(s.now, id, false)) })
	s.endTrouble()
	s.awaitGoal(pilotSize{1, 2}, false)
}

// Each node loses its disk while the voters start, which waits for every member.
func TestPilotFormsWithoutLostVoter(t *testing.T) {
	testrun.Tier2(t)
	for i := range 4 {
		s := pilotOperations[0].setUp(t, 3)
		s.runUntil(5*time.Second, "the voters", func() bool {
			return slices.ContainsFunc(s.nodes, func(n *simNode) bool { return n.m.doc.active() })
		})
		s.loseDisk(s.nodes[i])
		s.endTrouble()
		s.awaitGoal(pilotOperations[0].to, false)
	}
}

// An empty node is not ready while a shard lacks a replica, even if it finds no predecessor.
func TestPilotSpareIsNotReadyEarly(t *testing.T) {
	testrun.Tier2(t)
	s := pilotOperations[0].setUp(t, 1)
	s.awaitGoal(pilotOperations[0].to, false)
	s.crash(s.replicasOf(s.primaryOf(0))[0].i)
	s.addPods("b")
	n := s.nodes[len(s.nodes)-1]
	s.runUntil(20*time.Second, "readiness", func() bool { return n.view.Autopilot().NotReady == "" })
	if !n.view.IsReplica() {
		s.fatalf("the new node is ready without a role")
	}
}

// The primary of a new shard stops at 80% of its maxmemory, and continues when that is raised.
func TestPilotWaitsForMemory(t *testing.T) {
	testrun.Tier2(t)
	s := (&pilotOperation{zones: "abc", from: pilotSize{1, 0}}).setUp(t, 3)
	s.awaitGoal(pilotSize{1, 0}, false)
	s.pilots.maxMemory = 1000
	s.run(2 * time.Second)
	s.scale(2, 0)
	s.awaitAdvice("Raise maxmemory")
	if owned := s.primaryOf(0).m.self.owned; owned != 800 {
		s.fatalf("the new shard has %d bytes", owned)
	}
	s.pilots.maxMemory = 1 << 20
	s.awaitGoal(pilotSize{2, 0}, false)
}
