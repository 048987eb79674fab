package cluster

import (
	"errors"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/region"
	"clusternode/internal/testing/testrun"
)

const east, west = "east", "west"

// newRegionSim makes two shards with a primary, a replica and two standbys each. Nodes 0 to 3 are in the east, which is
// active. The even nodes are the first shard.
func newRegionSim(t *testing.T, seed uint64, synchronous bool) *sim {
	s := newSim(t, seed, 0)
	s.clients, s.synchronous, s.activeRegion = &simClients{staleReads: !synchronous}, synchronous, east
	for i := range 8 {
		s.places = append(s.places, simPlace{region: []string{east, west}[i/4], fast: 0.05 * float64(s.rand.IntN(2))})
		s.add()
	}
	s.dialPeers()
	s.serve()
	s.createShards([][]int{{0, 2, 4, 6}, {1, 3, 5, 7}})
	s.awaitActive(east)
	return s
}

func (s *sim) inRegion(name string) []*simNode {
	return slices.DeleteFunc(slices.Clone(s.nodes), func(n *simNode) bool { return s.placeOf(n).region != name })
}

func otherRegion(name string) string { return map[string]string{east: west, west: east}[name] }

// anyRunning reports whether match holds for a running node.
func (s *sim) anyRunning(match func(m *Machine) bool) bool {
	return slices.ContainsFunc(s.nodes, func(n *simNode) bool { return n.m != nil && match(n.m) })
}

// awaitActive waits until the running nodes have their roles, with the primaries, the votes and the in-sync sets in one region.
func (s *sim) awaitActive(name string) {
	unsettled := func(m *Machine) bool {
		d, there := &m.doc.regions, m.cfg.Region == name
		member := m.sync.shardSync().members.hasID(m.ID())
		switch {
		case d.Active != name || d.Switching() || !m.hasVoters(3):
			return true
		case !there && (m.self.primary() || m.doc.votes(m.ID()) || member):
			return true
		}
		return !m.self.primary() && (!m.self.rec.region.Synced || m.doc.obsolete(m.self)) || s.synchronous && there && !member
	}
	s.until(60*time.Second, "region "+name+" is active", func() bool { return !s.anyRunning(unsettled) && s.converged() && s.allOK() })
	s.awaitWrites(10 * time.Second)
}

// mend ends all faults.
func (s *sim) mend() {
	s.logf("healed")
	clear(s.cut)
	clear(s.mute)
	s.loss, s.repeat, s.fragile, s.drops = 0, 0, 0, nil
	for _, n := range s.nodes {
		n.paused, n.full, n.lagging = 0, false, false
		if n.m == nil {
			s.start(n.i)
		}
	}
}

func (s *sim) crashRegion(name string) {
	for _, n := range s.inRegion(name) {
		s.crash(n.i)
	}
}

// regionCall is a CLUSTER REGION that is repeated while it is pending.
type regionCall struct {
	done bool
	at   time.Duration // of the reply
	plan region.Plan
	err  error
}

func (s *sim) beginRegion(n *simNode, r region.Request) *regionCall {
	s.logf("node %d gets CLUSTER REGION %+v", n.i, r)
	call, life, end := &regionCall{err: &region.Pending{}}, n.life, s.now+10*time.Second
	var try func()
	try = func() {
		if s.now >= n.paused && n.life == life {
			s.call(n, func(m *Machine) { call.plan, call.err = m.ChangeRegions(s.now, r) })
		}
		call.at = s.now
		_, pending := errors.AsType[*region.Pending](call.err)
		call.done = !pending || n.m == nil || n.life != life || s.now >= end
		if !call.done {
			s.after(20*time.Millisecond, try)
		}
	}
	try()
	return call
}

func (s *sim) awaitCall(call *regionCall) *regionCall {
	s.until(11*time.Second, "CLUSTER REGION", func() bool { return call.done })
	s.logf("CLUSTER REGION replies: %v", call.err)
	return call
}

func (s *sim) changeRegions(n *simNode, action region.Action, name string) error {
	return s.awaitCall(s.beginRegion(n, region.Request{Action: action, Name: name})).err
}

// switchTo repeats the command as an operator would, and waits for the end.
func (s *sim) switchTo(name string) {
	s.until(60*time.Second, "a switch is accepted", func() bool { return s.changeRegions(s.anyNode(), region.Switch, name) == nil })
	s.run(time.Second) // the node may have had an outdated document
	s.until(60*time.Second, "the same switch is accepted", func() bool { return s.converged() && s.changeRegions(s.anyNode(), region.Switch, name) == nil })
	s.awaitActive(name)
}

// switchSteps hold for some node at each step of a switch to a region.
var switchSteps = []func(m *Machine, to string) bool{
	func(*Machine, string) bool { return true },
	func(m *Machine, to string) bool { return m.doc.regions.Next == to },
	func(m *Machine, _ string) bool { return m.failover.manual.stage == manualVoting },
	func(m *Machine, _ string) bool { return m.failover.yielding.until != 0 },
	func(m *Machine, to string) bool { return m.self.owner() && m.cfg.Region == to },
	func(m *Machine, to string) bool { return m.doc.regions.Active == to },
	func(m *Machine, _ string) bool { return len(m.doc.learners) > 1 },
	func(m *Machine, _ string) bool { return m.doc.phase == phaseChanging },
	func(m *Machine, to string) bool {
		return m.doc.phase == phaseOn && m.doc.voters.has(m.ID()) && m.cfg.Region == to
	},
}

// reachSwitchStep begins a switch, and returns at one of its steps.
func (s *sim) reachSwitchStep(to string, step int) {
	s.beginRegion(s.anyNode(), region.Request{Action: region.Switch, Name: to})
	s.runUntil(30*time.Second, "a step of the switch", func() bool {
		return s.anyRunning(func(m *Machine) bool { return switchSteps[step](m, to) })
	})
	s.runUpTo(20 * time.Millisecond)
	s.logf("step %d of the switch to %s", step, to)
}

func (s *sim) crashWhere(match func(m *Machine) bool) {
	start := s.rand.IntN(len(s.nodes))
	for i := range s.nodes {
		if n := s.nodes[(start+i)%len(s.nodes)]; n.m != nil && match(n.m) {
			s.crash(n.i)
			return
		}
	}
}

// switchFaults lose no acknowledged write in a synchronous shard. The first three lose none in an asynchronous one either.
var switchFaults = []func(s *sim, to string){
	func(s *sim, to string) {
		s.beginRegion(s.anyNode(), region.Request{Action: region.Switch, Name: otherRegion(to)})
	},
	func(s *sim, _ string) { s.loss, s.repeat = 0.05, 0.1 },
	func(s *sim, _ string) {
		s.crashWhere(func(m *Machine) bool { return !m.self.primary() && !m.doc.group().has(m.ID()) })
	},
	func(s *sim, _ string) { s.crashWhere(func(m *Machine) bool { return m.self.owner() }) },
	func(s *sim, _ string) {
		s.crashWhere(func(m *Machine) bool { return m.voters.leads() || m.failingOver() })
	},
	func(s *sim, to string) { s.isolate(s.inRegion(to)...) },
	func(s *sim, to string) { s.crashRegion(to) },
	func(s *sim, to string) { s.crashRegion(otherRegion(to)) },
	func(s *sim, _ string) {
		s.anyNode().paused = s.now + 2*time.Second
		s.anyNode().full = true
	},
}

// TestSimulationRegionSwitch has a fault at every step. Nine consecutive seeds try each fault at each step.
func TestSimulationRegionSwitch(t *testing.T) {
	testrun.Tier2(t)
	eachSeed(t, func(t *testing.T, seed uint64) {
		for _, synchronous := range []bool{true, false} {
			s, to, faults := newRegionSim(t, seed, synchronous), west, switchFaults
			if synchronous {
				s.watchServers()
			} else {
				faults = faults[:3]
			}
			for step := range switchSteps {
				if !synchronous && (step+int(seed))%3 != 0 {
					continue
				}
				s.reachSwitchStep(to, step)
				faults[(step+int(seed)/(len(switchFaults)/len(faults)))%len(faults)](s, to)
				s.runUpTo(3 * time.Second)
				s.mend()
				s.switchTo(to)
				to = otherRegion(to)
			}
		}
	})
}

// TestSimulationRegionRoles: the standbys are neither waited for nor elected, and a switch pauses each shard briefly.
func TestSimulationRegionRoles(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	s := newRegionSim(t, 1, true)
	primary, replica, standby := s.nodes[0], s.nodes[2], s.nodes[4]
	require.Equal(t, errFailoverStandby, s.failover(standby, FailoverAgreed))
	require.Equal(t, errForceStandby, standby.m.ForceVoters(s.now))
	require.Equal(t, errVotersRegions, primary.m.SetVoters(s.now, 0))
	require.Equal(t, region.ErrVotersAnswer, s.changeRegions(standby, region.Promote, west))
	require.Equal(t, region.ErrActive, s.changeRegions(primary, region.Promote, east))
	require.ErrorContains(t, s.changeRegions(primary, region.Switch, "north"), "Unknown region 'north'. The regions are: east, west")
	require.Len(t, primary.view.Slots(Entrance{})[0].Nodes, 2)
	require.Len(t, standby.view.Slots(Entrance{})[0].Nodes, 4)
	require.Len(t, primary.view.Shards(Entrance{})[0].Nodes, 2)
	require.Contains(t, string(primary.disk), " node-format 5 ")
	require.Less(t, standby.view.Regions().Lag.Load(), 400*time.Millisecond)
	require.Positive(t, standby.view.Regions().Lag.Load())

	longestPause := func(during func()) (longest time.Duration) {
		last := [2]time.Duration{s.now, s.now} // by shard: chance alone can leave one key without writes for a second
		s.clients.onAck = func(key int, _ *simWrite) {
			shard := key * len(last) / simKeys
			longest, last[shard] = max(longest, s.now-last[shard]), s.now
		}
		during()
		s.awaitWrites(5 * time.Second)
		return longest
	}
	usual := 250 * time.Millisecond // the clients choose their keys at random
	isolated := s.now
	require.Less(t, longestPause(func() {
		s.isolate(s.inRegion(west)...)
		s.run(4 * time.Second)
	}), usual+usual/2)
	require.InDelta(t, (s.now - isolated).Seconds(), standby.view.Regions().Lag.Load().Seconds(), 0.5)
	require.ErrorContains(t, s.changeRegions(primary, region.Switch, west), "has no synchronized replica")
	s.mend()
	s.awaitActive(east)

	s.crash(primary.i)
	s.crash(replica.i)
	s.run(5 * time.Second)
	require.False(t, s.anyRunning(func(m *Machine) bool { return m.cfg.Region == west && m.self.primary() }))
	s.mend()
	s.awaitActive(east)
	require.Less(t, longestPause(func() { s.switchTo(west) }), usual+time.Second)

	s.must(s.changeRegions(primary, region.Off, ""))
	s.awaitInSync()
	require.Contains(t, string(primary.disk), " node-format 2 ")
}

// TestSimulationStandbyRescue: the active nodes of a shard restart without data.
func TestSimulationStandbyRescue(t *testing.T) {
	eachSeed(t, func(t *testing.T, seed uint64) {
		synchronous := seed%2 == 0
		s := newRegionSim(t, seed, synchronous)
		old := s.clients.latest
		s.run(time.Second)
		s.clients.unchecked = true
		s.crashWith(s.nodes[0], 0)
		s.crashWith(s.nodes[2], 0)
		s.runUpTo(3 * time.Second)
		s.mend()
		if synchronous {
			s.until(10*time.Second, "a question to the operator", func() bool {
				return s.anyRunning(func(m *Machine) bool {
					return m.recovery.successor != "" && m.doc.standby(m.nodes[m.recovery.successor])
				})
			})
			s.run(3 * time.Second)
			require.Contains(t, s.nodes[0].view.Durability().WaitsFor, "a decision about standby")
			s.must(s.failover(s.byID(s.nodes[0].m.recovery.successor), FailoverTakeover))
		}
		s.awaitActive(east)
		require.Empty(t, s.missingKeys(old))
	})
}

// A link may come up after the record of a restarted node, and nothing else has to change afterwards.
func TestRegionStatusFollowsLinks(t *testing.T) {
	s := newRegionSim(t, 1, false)
	s.run(time.Second)
	n, id := s.nodes[2], s.nodes[4].id()
	synchronized := func() bool {
		members := n.view.Regions().Members
		return members[slices.IndexFunc(members, func(m region.Member) bool { return m.ID == id })].Synced
	}
	require.True(t, synchronized())
	ends := n.m.ends[id]
	s.call(n, func(m *Machine) { m.LinkDown(s.now, id) })
	require.False(t, synchronized())
	s.call(n, func(m *Machine) { m.LinkUp(s.now, id, ends.boot, ends.local, ends.remote) })
	require.True(t, synchronized())
}
