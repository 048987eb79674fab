package cluster

import (
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testrun"
)

// votersShape is a cluster with fixed voters. Nodes that are in no shard are witnesses.
type votersShape struct {
	name   string
	nodes  int
	shards [][]int
	zones  string // a letter per node
}

var (
	oneShard     = votersShape{"one shard", 3, [][]int{{0, 1, 2}}, ""}
	withWitness  = votersShape{"a witness", 3, [][]int{{0, 1}}, ""}
	largeShard   = votersShape{"one large shard", 6, [][]int{{0, 1, 2, 3}}, ""}
	shardPair    = votersShape{"two shards", 7, [][]int{{0, 2, 4}, {1, 3, 5}}, ""}
	primaryZone  = votersShape{"all primaries in a zone", 6, threeShards(1), "aaabbc"}
	votersShapes = []votersShape{oneShard, withWitness, largeShard, shardPair, primaryZone}
)

// build makes the cluster. Every second node's clock is 5% faster. With voters 0, the primaries vote at first.
func (v votersShape) build(t *testing.T, seed uint64, voters int, synchronous bool) *sim {
	s := newSim(t, seed, 0)
	if s.voters, s.synchronous = voters, synchronous; synchronous {
		s.clients = new(simClients)
	}
	for i := range v.nodes {
		place := simPlace{witness: !slices.Contains(slices.Concat(v.shards...), i), fast: 0.05 * float64(s.rand.IntN(2))}
		if v.zones != "" {
			place.zone = v.zones[i : i+1]
		}
		s.places = append(s.places, place)
		s.add()
	}
	if s.dialPeers(); synchronous {
		s.serve()
		s.watchServers()
	}
	s.createShards(v.shards)
	for _, n := range s.nodes {
		if n.cfg.Witness {
			s.meet(n.i, 0)
		}
	}
	if !synchronous {
		s.write()
	}
	s.awaitVoters(voters)
	if s.settle(); voters > 0 { // the last nodes to join may improve the list
		s.run(time.Second)
		s.awaitVoters(voters)
	}
	return s
}

// watchServers checks for ever that no two nodes would take a write to one key.
func (s *sim) watchServers() {
	var serving [simKeys]*simNode
	for _, n := range s.nodes {
		if s.now < n.displacedUntil {
			continue
		}
		if n.m == nil || s.now < max(n.paused, n.held) || !n.view.OK() || !s.leased(n) || s.slow.busy(n) {
			continue
		}
		for key := range simKeys {
			if !s.serves(n.server, key) {
				continue
			}
			if c, o := s.clients, serving[key]; o != nil && !c.unchecked && c.violation == "" {
				if c.violation = fmt.Sprintf("nodes %d and %d both serve key %d", o.i, n.i, key); !c.expectsBug {
					s.fatalf("%s", c.violation)
				}
			}
			serving[key] = n
		}
	}
	s.after(5*time.Millisecond, s.watchServers)
}

// awaitVoters waits until all running nodes have the same final list of that length. 0 means that the primaries vote.
func (s *sim) awaitVoters(count int) {
	s.until(40*time.Second, fmt.Sprintf("%d voters", count), func() bool {
		return s.converged() && !slices.ContainsFunc(s.nodes, func(n *simNode) bool { return n.m != nil && !n.m.hasVoters(count) })
	})
}

func (m *Machine) hasVoters(count int) bool {
	if count == 0 {
		return !m.voters.needsNewFormat()
	}
	return m.doc.phase == phaseOn && m.doc.wanted == count && len(m.doc.voters) == count && len(m.doc.learners) == 0
}

// settle waits until the whole cluster works.
func (s *sim) settle() {
	if s.clients != nil {
		s.awaitInSync()
	} else {
		s.until(40*time.Second, "all agree", func() bool { return s.converged() && s.allOK() })
	}
}

// recover ends all faults. The cluster must then serve, and complete a change of the voters.
func (s *sim) recover() {
	s.logf("healed")
	clear(s.cut)
	clear(s.mute)
	s.loss, s.repeat, s.fragile = 0, 0, 0
	for _, n := range s.nodes {
		if n.paused, n.full, n.lagging = 0, false, false; n.m == nil {
			s.start(n.i)
		}
	}
	s.run(2 * time.Second)
	s.settle()
	s.until(20*time.Second, "the end of all commands", func() bool { return s.commands == 0 })
	s.must(s.complete(s.nodes[0], func(m *Machine) error { return m.SetVoters(s.now, 3) }))
	s.awaitVoters(3)
	s.settle()
	s.checkEpochs()
	for _, n := range s.nodes {
		require.False(s.t, n.m.self.rec.abstains, "node %d has lost its Raft state", n.i)
	}
}

// begin repeats a command as the server does, and returns where its result will be.
func (s *sim) begin(n *simNode, command func(*Machine) error) *error {
	result, life, end := new(error(&VotersPending{})), n.life, s.now+10*time.Second
	var try func()
	try = func() {
		if s.now >= n.paused && n.life == life {
			s.call(n, func(m *Machine) { *result = command(m) })
		}
		if isPending(*result) && n.m != nil && n.life == life && s.now < end {
			s.after(20*time.Millisecond, try)
		} else {
			s.commands--
		}
	}
	s.commands++
	try()
	return result
}

func isPending(err error) bool {
	_, pending := errors.AsType[*VotersPending](err)
	return pending
}

func (s *sim) complete(n *simNode, command func(*Machine) error) error {
	before := s.commands
	result := s.begin(n, command)
	s.until(11*time.Second, "a command", func() bool { return s.commands <= before })
	return *result
}

func (s *sim) beginSet(n *simNode, count int) {
	s.logf("node %d gets CLUSTER VOTERS SET %d", n.i, count)
	s.begin(n, func(m *Machine) error { return m.SetVoters(s.now, count) })
}

func (s *sim) beginRemove(n, voter *simNode) {
	s.logf("node %d gets CLUSTER VOTERS REMOVE for node %d", n.i, voter.i)
	id := voter.id()
	s.begin(n, func(m *Machine) error { return m.RemoveVoter(s.now, id) })
}

// fixedVoters returns the nodes that vote, as the first running node knows them, and the others.
func (s *sim) fixedVoters() (voters, others []*simNode) {
	m := s.nodes[slices.IndexFunc(s.nodes, func(n *simNode) bool { return n.m != nil })].m
	for _, n := range s.nodes {
		if m.doc.votes(n.id()) {
			voters = append(voters, n)
		} else {
			others = append(others, n)
		}
	}
	return voters, others
}

func (s *sim) anyNode() *simNode { return s.nodes[s.rand.IntN(len(s.nodes))] }

// changeVoters begins a random change.
func (s *sim) changeVoters() {
	if s.rand.IntN(2) == 0 {
		s.beginRemove(s.anyNode(), s.anyNode())
	} else if s.commands == 0 {
		s.beginSet(s.anyNode(), []int{0, 3, 3, 5}[s.rand.IntN(4)])
	}
}

// TestSimulationVotersChaos adds changes of the voters and slow disks to the faults of TestSimulationSyncChaos.
func TestSimulationVotersChaos(t *testing.T) {
	eachSeed(t, func(t *testing.T, seed uint64) {
		s := votersShapes[seed%5].build(t, seed, 3, true)
		if seed%3 == 0 {
			s.slowDown(func(*simNode) time.Duration { return time.Duration(s.rand.IntN(2)*s.rand.IntN(300)) * time.Millisecond })
		}
		s.loss, s.repeat, s.fragile = 0.05*s.rand.Float64(), 0.1*s.rand.Float64(), 0.0002*s.rand.Float64()
		for range 60 {
			if s.rand.IntN(4) == 0 {
				s.changeVoters()
				s.runUpTo(300 * time.Millisecond)
			}
			s.syncTrouble()
			s.runUpTo(800 * time.Millisecond)
		}
		s.recover()
	})
}

// TestSimulationVotersSplits checks the leases in asynchronous shards, where nothing else keeps two primaries apart.
func TestSimulationVotersSplits(t *testing.T) {
	eachSeed(t, func(t *testing.T, seed uint64) {
		s := votersShapes[seed%5].build(t, seed, 3, false)
		s.loss, s.repeat = 0.1*s.rand.Float64(), 0.1*s.rand.Float64()
		for range 50 {
			switch n := s.anyNode(); s.rand.IntN(12) {
			case 0:
				s.crash(n.i)
			case 1, 2:
				if n.m == nil {
					s.start(n.i)
				}
			case 3:
				n.paused = s.now + time.Duration(s.rand.IntN(3000))*time.Millisecond
			case 4:
				s.partition()
			case 5, 6:
				clear(s.cut)
				clear(s.mute)
			case 7:
				s.mute[[2]int{n.i, s.anyNode().i}] = true
			case 8:
				_ = s.failover(n, FailoverAgreed)
			case 9:
				if p := s.primaryOf(0); p != nil {
					s.isolate(p)
				}
			default:
				s.changeVoters()
			}
			s.runUpTo(1500 * time.Millisecond)
		}
		s.recover()
	})
}

// TestSimulationThreeVoters tries every cut, one-way cut and restart of three nodes. Two that reach each other serve.
func TestSimulationThreeVoters(t *testing.T) {
	testrun.Tier2(t)
	eachSeed(t, func(t *testing.T, seed uint64) {
		for _, shape := range []votersShape{oneShard, withWitness} {
			s := shape.build(t, seed, 3, true)
			pairs := [][2]int{{0, 1}, {0, 2}, {1, 2}}
			for faults := 1; faults < 8; faults++ {
				chosen := func(i int) bool { return faults>>i&1 != 0 }
				for i, p := range pairs {
					s.setCut(p[0], p[1], chosen(i))
				}
				if s.run(2 * time.Second); faults != 7 {
					s.awaitWrites(5 * time.Second)
				}
				s.repair()
				for i, p := range pairs {
					if chosen(i) {
						way := s.rand.IntN(2)
						s.mute[[2]int{p[way], p[1-way]}] = true
					}
				}
				s.run(3 * time.Second)
				s.repair()
				for i := range s.nodes {
					if chosen(i) {
						s.crash(i)
					}
				}
				if s.runUpTo(2 * time.Second); faults&(faults-1) == 0 {
					s.awaitWrites(3 * time.Second)
				}
				s.repair()
			}
		}
	})
}

// TestSimulationZoneLoss: the zone with all primaries fails, and its voter is replaced, and returns.
func TestSimulationZoneLoss(t *testing.T) {
	eachSeed(t, func(t *testing.T, seed uint64) {
		s := primaryZone.build(t, seed, 3, true)
		zones := func() (letters string) {
			voters, _ := s.fixedVoters()
			for _, n := range voters {
				letters += n.cfg.Zone
			}
			return letters
		}
		require.Equal(t, "abc", zones())
		for i := range 3 {
			s.crashWith(s.nodes[i], 0)
		}
		s.run(100 * time.Millisecond)
		s.awaitWrites(3 * time.Second)
		s.run(25 * time.Second)
		require.Equal(t, "abc", zones(), "a voter keeps its vote for 30 seconds")
		s.until(15*time.Second, "a replacement", func() bool { return zones() == "bbc" })
		s.repair()
		s.until(5*time.Second, "three zones", func() bool { return zones() == "abc" })
	})
}
