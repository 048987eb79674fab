package cluster

import (
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testrun"
)

// The CPU time of a node's work. The proportions are those of real nodes on loopback.
const (
	tickCost    = 250 * time.Microsecond
	receiveCost = 20 * time.Microsecond
	sendCost    = 30 * time.Microsecond
	byteCost    = 50 * time.Nanosecond
	viewCost    = 300 * time.Microsecond
	saveCost    = time.Millisecond

	cpuSlice  = 500 * time.Microsecond // how long a node runs before the next one has its turn
	cpuBatch  = 64                     // the messages that a driver may handle before a tick that is due
	tickWork  = -1                     // stands for a tick where the cost of a message is expected
	cpuPlenty = 100                    // a speed at which nothing waits for long
)

func messageWork(body []byte) time.Duration { return receiveCost + time.Duration(len(body))*byteCost }

// sharedCPU is one CPU on which nodes take turns. Their ticks and messages wait in queues, and cost time. As under a
// fair scheduler, a voter gets no more than any other busy node.
type sharedCPU struct {
	s     *sim
	speed float64       // CPU seconds per second
	used  time.Duration // in total

	waiting map[*simNode][]cpuWork // has an entry for each node on this CPU
	turns   []*simNode             // the nodes that have work, the next one first
	busy    bool                   // a turn is planned
	running bool                   // the next call of queues comes from the work that has its turn
}

type cpuWork struct {
	cost time.Duration
	do   func()
}

// shareCPU moves the nodes to one fast CPU. The others keep their own, on which work takes no time.
func (s *sim) shareCPU(nodes ...*simNode) *sharedCPU {
	s.cpu = &sharedCPU{s: s, speed: cpuPlenty, waiting: map[*simNode][]cpuWork{}}
	for _, n := range nodes {
		s.cpu.waiting[n] = nil
	}
	return s.cpu
}

// queues reports whether the work has to wait. If so, it calls again when the node has its turn.
func (c *sharedCPU) queues(n *simNode, cost time.Duration, again func()) bool {
	if c == nil {
		return false
	}
	queue, shares := c.waiting[n]
	if !shares || c.running {
		c.running = false
		return false
	}
	if len(queue) == 0 && !slices.Contains(c.turns, n) {
		c.turns = append(c.turns, n)
	}
	if cost == tickWork {
		c.waiting[n] = slices.Insert(queue, min(len(queue), cpuBatch), cpuWork{tickCost, again})
	} else {
		c.waiting[n] = append(queue, cpuWork{cost, again})
	}
	if !c.busy {
		c.busy = true
		c.s.after(0, c.turn)
	}
	return true
}

// turn runs the next node for one slice, and plans the following turn for when that is paid for.
func (c *sharedCPU) turn() {
	if len(c.turns) == 0 {
		c.busy = false
		return
	}
	n, before := c.turns[0], c.used
	for len(c.waiting[n]) > 0 && c.used-before < cpuSlice {
		work := c.waiting[n][0]
		c.waiting[n] = c.waiting[n][1:]
		c.used += work.cost
		c.running = true
		work.do()
		c.running = false
	}
	c.turns = c.turns[1:]
	if len(c.waiting[n]) > 0 {
		c.turns = append(c.turns, n)
	}
	c.s.after(time.Duration(float64(c.used-before)/c.speed), c.turn)
}

// charge adds the cost of a Ready.
func (c *sharedCPU) charge(n *simNode, r *Ready) {
	if c == nil {
		return
	}
	if _, shares := c.waiting[n]; !shares {
		return
	}
	for _, out := range r.Send {
		c.used += sendCost + time.Duration(len(out.Body))*byteCost
	}
	if r.View != nil {
		c.used += viewCost
	}
	if r.Save != nil && r.Save.Sync { // the driver batches the others
		c.used += saveCost
	}
}

// demand runs for a while, and returns the speed that the nodes needed in that time.
func (c *sharedCPU) demand(d time.Duration) float64 {
	before := c.used
	c.s.run(d)
	return float64(c.used-before) / float64(d)
}

// TestSimulationOverload: a large cluster on one CPU is starved for a while, and then gets a little more than it
// needed before. The extra work of a cluster in trouble must not keep it down.
func TestSimulationOverload(t *testing.T) {
	testrun.Tier3(t)
	eachSeed(t, func(t *testing.T, seed uint64) {
		const timeout = 2 * time.Second
		s := newSim(t, seed, largeNodes)
		for _, n := range s.nodes {
			n.cfg.NodeTimeout = timeout
			s.call(n, func(m *Machine) { m.Configure(s.now, n.cfg) })
		}
		s.create(largeNodes / 2)
		s.write()
		s.awaitRelaxed(noneOld)
		cpu := s.shareCPU(s.nodes...)
		quiet := cpu.demand(timeout)
		cpu.speed = quiet * (0.1 + 0.2*s.rand.Float64())
		s.run(6 * timeout)
		require.False(t, s.allOK(), "the starvation had no effect")

		cpu.speed = 1.3 * quiet
		s.until(10*timeout, "recovery", s.allOK)
		for range 10 {
			s.run(timeout)
			if !s.allOK() {
				s.fatalf("the cluster is down again")
			}
		}
		s.checkEpochs()
	})
}

// starvedVoters returns three shards whose nodes all share a CPU, and run about a quarter of their ticks.
func starvedVoters(t *testing.T, seed uint64) *sim {
	s := newSim(t, seed, 6)
	s.create(3)
	s.write()
	s.settle()
	cpu := s.shareCPU(s.nodes...)
	cpu.speed = cpu.demand(time.Second) / 4
	s.until(10*time.Second, "starvation", func() bool {
		return !slices.ContainsFunc(s.nodes, func(n *simNode) bool { return !n.view.Starved() })
	})
	return s
}

// TestSimulationStarvedCluster: starved nodes accuse nobody who is only as slow as they are, and recover.
func TestSimulationStarvedCluster(t *testing.T) {
	testrun.Tier2(t)
	eachSeed(t, func(t *testing.T, seed uint64) {
		s := starvedVoters(t, seed)
		s.run(lastingStarvation + time.Second)
		require.False(t, s.logged("as failing"))
		require.True(t, s.nodes[0].view.Condition().Starved)
		s.cpu.speed = cpuPlenty
		s.until(4*time.Second, "recovery", func() bool {
			return s.allOK() && !slices.ContainsFunc(s.nodes, func(n *simNode) bool { return n.view.Starved() })
		})
	})
}

// TestSimulationStarvedFailover: starved voters still replace a primary. It is only cut off, so the simulation checks
// that its lease has ended by then.
func TestSimulationStarvedFailover(t *testing.T) {
	testrun.Tier2(t)
	eachSeed(t, func(t *testing.T, seed uint64) {
		s := starvedVoters(t, seed)
		s.cpu.speed *= 2
		for j := range s.nodes {
			s.setCut(0, j, true)
		}
		successor := s.nodes[3]
		s.until(10*time.Second, "failover", func() bool { return successor.m.self.owner() && successor.m.leased() })
		s.checkEpochs()
	})
}
