package autopilot

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/control/successor"
	"clusternode/internal/testing/testrun"
	"clusternode/slots"
)

// add adds a spare for each letter, which is its zone.
func (s *State) add(zones string) {
	for _, zone := range zones {
		id := fmt.Sprintf("%08d", len(s.Nodes))
		s.Nodes = append(s.Nodes, Node{ID: id, Name: fmt.Sprint("pod-", len(s.Nodes)), Zone: string(zone), Host: id, Shard: id, Reachable: true, Empty: true})
	}
}

// run takes all steps, and requires that none leaves a shard with slots without a replica that it had.
func (s *State) run(t *testing.T) (steps []Step, waitsFor string) {
	steps, waitsFor = Preview(s)
	for i := range steps {
		step := &steps[i]
		if n := s.node(step.Node); (step.Kind == Release || step.Kind == Replicate) && n.Primary != "" && s.Goal.Replicas > 0 && !s.node(n.Primary).Slots.Empty() {
			require.Greater(t, len(s.shardOf(n.Primary).replicas), 1, "%+v", step.Reason)
		}
		require.NotEmpty(t, step.Reason)
		require.False(t, step.Kind == Migrate && step.Slots.Len() > maxMove)
		s.apply(step)
	}
	return steps, waitsFor
}

func (s *State) shardOf(primary string) *shard {
	shards := newLayout(s).shards
	return shards[slices.IndexFunc(shards, func(h *shard) bool { return h.primary.ID == primary })]
}

func formed(t *testing.T, shards, replicas int, zones string) *State {
	s := &State{Goal: Goal{Shards: shards, Replicas: replicas}}
	s.add(zones)
	s.reachGoal(t)
	return s
}

func (s *State) reachGoal(t *testing.T) []Step {
	steps, waitsFor := s.run(t)
	require.Empty(t, waitsFor)
	l := newLayout(s)
	require.Len(t, l.shards, s.Goal.Shards)
	require.Empty(t, l.empty)
	require.True(t, l.unassigned().Empty())
	for _, h := range l.shards {
		require.Len(t, h.replicas, s.Goal.Replicas)
		require.Zero(t, l.countRetiring(h))
		if s.Goal.Balance == BySlots {
			require.InDelta(t, float64(slots.Count)/float64(s.Goal.Shards), h.primary.Slots.Len(), 1)
		}
	}
	return steps
}

func (s *State) scale(t *testing.T, shards, replicas int) {
	r := Request{Shards: &shards, Replicas: &replicas}
	goal, err := Rescale(s, r, 1)
	require.NoError(t, err)
	s.Goal = goal
	again, err := Rescale(s, r, 1)
	require.NoError(t, err)
	require.ElementsMatch(t, goal.Retiring, again.Retiring)
}

func (s *State) fail(id string, since time.Duration) {
	n := s.node(id)
	n.Reachable, n.FailedFor = false, since
}

func TestFormationSpreadsZones(t *testing.T) {
	for zones, replicas := range map[string]int{"aabbcc": 1, "abcabc": 1, "aaabbb": 1, "aaabbbccc": 2, "aaaabbbbcccc": 1} {
		for _, h := range newLayout(formed(t, len(zones)/(1+replicas), replicas, zones)).shards {
			for _, n := range h.members() {
				require.Zero(t, overlap(n, h.members())[0], zones)
			}
		}
	}
}

// Any series of sizes is reached with exactly the nodes that a StatefulSet provides.
func TestRandomScaling(t *testing.T) {
	testrun.Tier2(t)
	for seed := range uint64(10) {
		r := rand.New(rand.NewPCG(seed, 1))
		s := formed(t, 3, 1, "abcabc")
		for range 4 {
			shards, replicas := 1+r.IntN(6), r.IntN(3)
			s.scale(t, shards, replicas)
			for len(s.Nodes) < s.Goal.nodes() {
				s.add(string(rune('a' + r.IntN(3))))
			}
			s.reachGoal(t)
			require.Len(t, s.Goal.Retiring, len(s.Nodes)-s.Goal.nodes())
			for _, n := range slices.Clone(s.Nodes[s.Goal.nodes():]) {
				s.fail(n.ID, time.Second)
			}
			s.reachGoal(t)
			require.Len(t, s.Nodes, s.Goal.nodes())
			s.Goal.Retiring = nil
		}
	}
}

func TestGrowthEndsAnEarlierScaleIn(t *testing.T) {
	s := formed(t, 2, 1, "abca")
	s.Goal.Retiring = []string{"pod-4", "pod-5", "pod-6", "pod-7"}
	s.scale(t, 3, 1)
	require.Empty(t, s.Goal.Retiring)
}

func TestRetiredNameServesAgainWhenNodesAreMissing(t *testing.T) {
	s := formed(t, 2, 1, "abcab")
	s.scale(t, 1, 1)
	s.Goal.Retiring = []string{"pod-2", "pod-3", "pod-4"}
	s.reachGoal(t)
	s.Nodes = s.Nodes[:4]
	require.Contains(t, s.StillRetiring(), "pod-4", "it may only be restarting")

	failed := newLayout(s).shards[0].replicas[0].ID
	s.fail(failed, time.Second)
	require.Contains(t, s.StillRetiring(), "pod-4", "the failed node may only be restarting")

	s.fail(failed, 10*time.Minute)
	require.Contains(t, Next(s).WaitsFor, "has retired. To use it again")
	s.Goal.Retiring = s.StillRetiring()
	require.Equal(t, []string{"pod-2", "pod-3"}, s.Goal.Retiring)
	s.add("a")
	require.Equal(t, s.Nodes[4].ID, Next(s).Step.Node)
}

func TestGrowthMovesEachSlotOnce(t *testing.T) {
	s := formed(t, 3, 1, "abcabcabcabc")
	s.scale(t, 6, 1)
	moved := 0
	for _, step := range s.reachGoal(t) {
		moved += step.Slots.Len()
	}
	require.InDelta(t, slots.Count/2, moved, 3)
}

func TestReplacement(t *testing.T) {
	s := formed(t, 2, 2, "abcabca")
	gone := *newLayout(s).shards[0].replicas[0]
	s.fail(gone.ID, time.Second)
	require.Contains(t, Next(s).WaitsFor, label(&gone)+" to return or be replaced", "it may be restarting")
	s.fail(gone.ID, replaceAfter)
	require.Equal(t, Replicate, Next(s).Step.Kind)

	s.fail(gone.ID, time.Second)
	s.add(gone.Zone)
	s.Nodes[7].Name = gone.Name
	steps := s.reachGoal(t)
	require.Equal(t, []string{s.Nodes[6].ID, gone.ID}, []string{steps[0].Node, steps[1].Node})
	require.Equal(t, Forget, steps[1].Kind)
}

func TestReplacedReplicaBlocksNoGrowth(t *testing.T) {
	s := formed(t, 1, 1, "abcab")
	gone := *newLayout(s).shards[0].replicas[0]
	s.fail(gone.ID, orphanAfter)
	s.scale(t, 2, 1)
	s.run(t)
	require.Len(t, newLayout(s).shards, 2)
}

// A retiring replica that fails may return with the second copy, so it is forgotten only after its shard is drained.
func TestFailedRetiringReplica(t *testing.T) {
	s := formed(t, 3, 1, "aaaaaa")
	s.scale(t, 2, 1)
	draining := filter(newLayout(s).shards, func(h *shard) bool { return h.draining })[0]
	s.fail(draining.replicas[0].ID, time.Second)
	steps := s.reachGoal(t)
	require.Equal(t, len(steps)-1, slices.IndexFunc(steps, func(step Step) bool { return step.Kind == Forget }))
}

func TestStrayKeysAreReportedFirst(t *testing.T) {
	s := formed(t, 1, 1, "aaa")
	l := newLayout(s)
	s.fail(l.shards[0].replicas[0].ID, time.Minute)
	l.spares[0].Name, l.spares[0].Empty = l.shards[0].replicas[0].Name, false
	require.Contains(t, Next(s).WaitsFor, "it has keys but no slots")
	l.shards[0].primary.Reachable, l.shards[0].primary.FailedFor = false, time.Minute
	require.Contains(t, Next(s).WaitsFor, "may be the only copy")
}

func TestNodeThatHasJustJoinedIsNotToBeFlushed(t *testing.T) {
	s := formed(t, 1, 1, "aaa")
	added := newLayout(s).spares[0]
	added.Empty, added.JoinedAt, added.HeardAt = false, time.Minute, time.Minute+time.Second
	require.Contains(t, Next(s).WaitsFor, "to start")
	added.HeardAt += startingTime
	require.Contains(t, Next(s).WaitsFor, "FLUSHALL")
}

func TestNodeThatCannotSaveItsRoleIsNotToBeFlushed(t *testing.T) {
	s := formed(t, 1, 1, "aaa")
	former := newLayout(s).spares[0]
	former.Empty, former.Impairment = false, successor.CannotSave
	require.Contains(t, Next(s).WaitsFor, "free or repair its disk")
	require.NotContains(t, Next(s).WaitsFor, "FLUSHALL")
}

func TestDuplicateNamesDoNotMatch(t *testing.T) {
	s := formed(t, 1, 1, "abab")
	gone := newLayout(s).shards[0].replicas[0]
	for _, n := range newLayout(s).spares {
		n.Name = gone.Name
	}
	s.fail(gone.ID, time.Second)
	require.Equal(t, None, Next(s).Step.Kind)
}

func TestForgetByAge(t *testing.T) {
	for zones, forgets := range map[string]bool{"aaabbb": true, "aaaaab": false, "aaa": false} {
		s := formed(t, 1, 0, zones)
		last := newLayout(s).spares[len(zones)-2]
		s.fail(last.ID, forgetAfter)
		require.Equal(t, forgets, Next(s).Step.Kind == Forget, zones)
	}
}

func TestForgetOnceANewNodeHasTakenOver(t *testing.T) {
	for joined, forgotten := range map[time.Duration]bool{0: false, time.Second: false, 2 * time.Minute: true} {
		s := formed(t, 3, 1, "aaaaaa")
		shards := newLayout(s).shards
		lost := []string{shards[0].replicas[0].ID, shards[1].replicas[0].ID}
		s.add("a")
		s.Nodes[6].JoinedAt, s.node(lost[0]).HeardAt = joined, time.Minute
		s.fail(lost[0], time.Minute)
		s.fail(lost[1], time.Minute)
		s.run(t)
		require.Equal(t, forgotten, s.node(lost[0]) == nil, joined)
		require.NotNil(t, s.node(lost[1]), "its shard still lacks a replica")
	}
}

func TestNewNodeDoesNotSupplantTheLastCopyOfUnassignedSlots(t *testing.T) {
	s := formed(t, 3, 1, "aaaaaa")
	h := newLayout(s).shards[0]
	primary, replica := h.primary.ID, h.replicas[0].ID
	s.fail(replica, time.Minute)
	s.Nodes = slices.DeleteFunc(s.Nodes, func(n Node) bool { return n.ID == primary }) // an operator has forgotten it
	s.Nodes = append(s.Nodes, Node{ID: "new", Shard: "new", Zone: "a", Reachable: true, Empty: true, JoinedAt: 1})
	s.run(t)
	require.NotNil(t, s.node(replica))
}

func TestGuardRails(t *testing.T) {
	for want, change := range map[string]func(s *State){
		"no slot moves while": func(s *State) { s.fail(s.Nodes[len(s.Nodes)-1].ID, time.Second) },
		"migration of":        func(s *State) { newLayout(s).shards[0].primary.Migrating = true },
		"80% of its maxmemory": func(s *State) {
			newLayout(s).shards[0].primary.UsedMemory = 1 << 30
			for _, n := range newLayout(s).spares {
				n.MaxMemory = 1 << 29
			}
		},
		"all slots to be assigned": func(s *State) { newLayout(s).shards[0].primary.Slots.Remove(7) },
		"the failover of":          func(s *State) { h := newLayout(s).shards[0]; h.primary.Primary = h.replicas[0].ID },
		"more nodes":               func(s *State) { s.Goal.Shards = 4 },
	} {
		s := formed(t, 1, 1, "aaaaa")
		s.Goal.Shards = 2
		change(s)
		for plan := Next(s); plan.Step.Kind != None; plan = Next(s) {
			s.apply(&plan.Step)
		}
		require.Contains(t, Next(s).WaitsFor, want)
		for _, n := range s.Nodes {
			require.False(t, n.MaxMemory > 0 && n.UsedMemory > n.MaxMemory/10*8)
		}
	}
}

func TestBalanceByMemory(t *testing.T) {
	s := formed(t, 3, 0, "abcd")
	s.Goal.Balance, s.Costs = ByMemory, new([slots.Count]int)
	for slot := range 3000 {
		s.Costs[slot] = 1 << 20
	}
	require.True(t, Uneven(s))
	require.Equal(t, Plan{}, Next(s), "the imbalance has not lasted")
	s.UnevenFor = unevenAfter
	s.Moved.Add(0)
	var moved slots.Set
	for _, step := range s.reachGoal(t) {
		for slot := range step.Slots.All() {
			require.False(t, moved.Has(slot) || slot == 0, "slot %d moves twice in an hour", slot)
			moved.Add(slot)
		}
	}
	require.False(t, Uneven(s))

	s.UnevenFor, s.Moved = 0, slots.Set{}
	s.scale(t, 4, 0)
	s.reachGoal(t)
	_, _, _, below, mean := newLayout(s).extremes(newLayout(s).shards)
	require.Less(t, below, mean/4, "a new shard is filled at once")

	s.UnevenFor, s.Moved, s.Costs = unevenAfter, slots.Set{}, &[slots.Count]int{5: 1 << 40}
	s.reachGoal(t)
	s.Moved = slots.Set{}
	require.Equal(t, Plan{}, Next(s), "one large slot does not wander")
}

func TestRescaleErrors(t *testing.T) {
	s := formed(t, 2, 1, "abca")
	for want, r := range map[string]Request{
		"between 1 and 16384":    {Shards: new(0)},
		"between 0 and 31":       {Replicas: new(32)},
		"fewer nodes than the 3": {Shards: new(1)},
		"no node has":            {Remove: []string{"nobody"}},
		"would remain":           {Remove: []string{"pod-0", "pod-1"}},
	} {
		_, err := Rescale(s, r, 3)
		require.ErrorContains(t, err, want)
	}
}

func TestNamesSortByNumber(t *testing.T) {
	names := []string{"a", "pod-2", "pod-9", "pod-10", "pod-10:7000", "pod-10:10000", "poe-1"}
	require.True(t, slices.IsSortedFunc(names, compareNames))
}

// limitMemory gives each node a maxmemory of 100 MiB, and the slots their sizes.
func (s *State) limitMemory(cache bool, sizes *[slots.Count]int) {
	s.Sizes = sizes
	for i := range s.Nodes {
		n := &s.Nodes[i]
		n.MaxMemory, n.Cache, n.Measured = 100<<20, cache, true
		for slot := range n.Slots.All() {
			n.UsedMemory += int64(sizes[slot])
		}
	}
}

func TestSlotThatDoesNotFitStays(t *testing.T) {
	s := formed(t, 2, 0, "abc")
	s.limitMemory(false, &[slots.Count]int{1: 45 << 20, 8193: 45 << 20})
	s.scale(t, 3, 0)
	s.reachGoal(t)
	for _, n := range s.Nodes {
		require.False(t, n.Slots.Has(1) && n.Slots.Has(8193))
	}
}

func TestOnlyCachesMergeBeyondMaxmemory(t *testing.T) {
	for _, cache := range []bool{false, true} {
		s := formed(t, 2, 0, "ab")
		s.limitMemory(cache, &[slots.Count]int{1: 60 << 20, 2: 20 << 20, 3: 20 << 20, 8193: 60 << 20, 8194: 20 << 20, 8195: 20 << 20})
		s.scale(t, 1, 0)
		if !cache {
			require.Contains(t, Next(s).WaitsFor, "Raise maxmemory")
			continue
		}
		for _, step := range s.reachGoal(t) {
			large := filter(slices.Collect(step.Slots.All()), func(slot slots.Slot) bool { return s.Sizes[slot] > 0 })
			require.LessOrEqual(t, len(large), 1)
		}
	}
}

func TestNewShardIsFilledBesideOneHugeSlot(t *testing.T) {
	s := formed(t, 2, 0, "abc")
	s.Goal.Balance, s.Costs, s.UnevenFor = ByLoad, &[slots.Count]int{5: 1 << 30}, unevenAfter
	s.reachGoal(t)
	s.UnevenFor, s.Moved = 0, slots.Set{}
	spare := newLayout(s).spares[0]
	s.scale(t, 3, 0)
	s.reachGoal(t)
	require.Greater(t, spare.Slots.Len(), slots.Count/3)
}

func TestNoLossIsAdvisedWhileTheShardHasItsData(t *testing.T) {
	s := formed(t, 1, 1, "abc")
	l := newLayout(s)
	primary, gone := l.shards[0].primary, l.shards[0].replicas[0]
	primary.Synchronous, gone.Needed, l.spares[0].Name = true, true, gone.Name
	s.fail(gone.ID, time.Minute)
	_, waitsFor := s.run(t)
	require.Contains(t, waitsFor, "from its in-sync set")
	primary.Recovering = true
	for _, gone.Voter = range []bool{false, true} {
		require.Contains(t, Next(s).WaitsFor, "'clusternode cluster check' says what to do")
	}
}

func TestRestoreAdviceIsNeverTruncated(t *testing.T) {
	lost := firstSlots(slots.Full(), 5461)
	lost.Add(6000)
	require.Regexp(t, "--slots 0-5460,6000$", restoreAdvice(&lost))
	for slot := slots.Slot(7000); slot < 8000; slot += 2 {
		lost.Add(slot)
	}
	require.Contains(t, restoreAdvice(&lost), "the ranges that fix prints")
}

func TestNoFlushIsAdvisedWhileSlotsAreUnassigned(t *testing.T) {
	s := &State{Formed: true, Goal: Goal{Shards: 1}, Nodes: []Node{{ID: strings.Repeat("a", 40), Reachable: true}}}
	require.Contains(t, Next(s).WaitsFor, "may be the only copy")
}

// The tenants begin on the first of three shards.
func TestTenantsAreBalancedByMemory(t *testing.T) {
	for _, c := range []struct{ gigabytes, want []int }{
		{[]int{1, 1}, []int{0, 1, 1}},
		{[]int{2, 2, 2, 2, 2, 2}, []int{4, 4, 4}},
		{[]int{20, 3, 3, 1, 1}, []int{4, 4, 20}},
	} {
		s := formed(t, 3, 0, "abc")
		s.Goal.Balance, s.Costs, s.UnevenFor = ByMemory, new([slots.Count]int), unevenAfter
		for i, size := range c.gigabytes {
			s.Costs[900*i] = size << 30
		}
		s.reachGoal(t)
		var got []int
		for _, h := range newLayout(s).shards {
			got = append(got, s.costOf(h)>>30)
		}
		require.ElementsMatch(t, c.want, got)
		s.Moved = slots.Set{}
		for _, step := range s.reachGoal(t) {
			for slot := range step.Slots.All() {
				require.Zero(t, s.Costs[slot], "a tenant moves again after an hour")
			}
		}
	}
}

func TestNewShardGetsOneOfThreeSmallTenants(t *testing.T) {
	s := formed(t, 3, 0, "abc")
	shards := newLayout(s).shards
	for i, r := range []slots.Range{{First: 0, Last: 7999}, {First: 8000, Last: 15999}, {First: 16000, Last: slots.Count - 1}} {
		shards[i].primary.Slots = slots.Set{}
		shards[i].primary.Slots.AddRange(r)
	}
	s.Goal.Balance, s.Costs, s.Filling = ByMemory, new([slots.Count]int), true
	s.Costs[10], s.Costs[20], s.Costs[8010] = 15<<20, 15<<20, 15<<20
	s.reachGoal(t)
	l := newLayout(s)
	for _, h := range l.shards {
		require.Equal(t, 15<<20, l.memoryOf(h))
	}
}

func TestScalingOutEndsAfterTheSourceHasDeletedItsKeys(t *testing.T) {
	s := formed(t, 2, 1, "aabb")
	source := newLayout(s).shards[0].primary
	s.Filling, source.Migrating = true, true
	require.Contains(t, Next(s).WaitsFor, "the slot migration of")
	source.Migrating = false
	require.Equal(t, Plan{}, Next(s))
}
