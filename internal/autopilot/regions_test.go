package autopilot

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/region"
	"clusternode/internal/testing/testrun"
)

const east, west = "east", "west"

// addIn adds spares to a region. The names begin anew in each region.
func (s *State) addIn(name string, count int) {
	for range count {
		number := len(s.nodesIn(name))
		id := "00000000"
		if len(s.Nodes) > 0 {
			var last int
			_, _ = fmt.Sscanf(s.Nodes[len(s.Nodes)-1].ID, "%d", &last)
			id = fmt.Sprintf("%08d", last+1)
		}
		s.Nodes = append(s.Nodes, Node{
			ID: id, Name: fmt.Sprint("pod-", number), Zone: fmt.Sprint(name, number%3), Host: id, Shard: id, Reachable: true, Empty: true,
			Region: region.Record{Name: name},
		})
	}
}

func activeIn(name string) Regions {
	return Regions{Document: region.Document{Active: name}, Home: name, State: region.StateOn}
}

func twoRegions(t *testing.T, shards, replicas, standbys int) *State {
	s := &State{Goal: Goal{Shards: shards, Replicas: replicas}, Regions: activeIn(east)}
	s.addIn(east, s.Goal.nodes())
	s.addIn(west, standbys)
	require.Empty(t, s.play(t))
	return s
}

// play takes all steps, and returns what the plan then waits for. No step may take a region's last copy of a shard, mix
// the regions up, or move slots that the primaries would refuse.
func (s *State) play(t *testing.T) string {
	steps, waitsFor := Preview(s)
	for i := range steps {
		step := &steps[i]
		n, target := s.node(step.Node), s.node(step.Target)
		copies := func(primary, name string) int {
			return len(filter(s.nodesIn(name), func(o *Node) bool { return o.Reachable && (o.ID == primary || o.Primary == primary) }))
		}
		switch step.Kind {
		case Release, Replicate:
			staying, _ := s.stayingNodes(n.Region.Name)
			if n.Primary != "" && !s.node(n.Primary).Slots.Empty() && len(staying) > 0 {
				require.Greater(t, copies(n.Primary, n.Region.Name), 1, step.Reason)
			}
		case Failover, Assign:
			require.True(t, s.atHome(n), step.Reason)
		case Migrate:
			require.True(t, s.atHome(target))
			for _, name := range s.standbyRegions() {
				require.True(t, copies(target.ID, name) > 0 || slices.Contains(s.Regions.Detached, name))
			}
		}
		s.apply(step)
	}
	return waitsFor
}

// copiesIn returns the sorted numbers of copies that the shards have in a region.
func (s *State) copiesIn(name string) (counts []int) {
	for _, h := range newLayout(s).shards {
		counts = append(counts, len(s.inRegion(name, append(h.followers(), h.primary))))
	}
	slices.Sort(counts)
	return counts
}

func (s *State) failRegion(name string, since time.Duration) {
	for _, n := range s.nodesIn(name) {
		s.fail(n.ID, since)
	}
}

// moveTo does what a switch does.
func (s *State) moveTo(name string) {
	for _, h := range newLayout(s).shards {
		s.apply(&Step{Kind: Failover, Node: s.inRegion(name, h.standbys)[0].ID, Target: h.primary.ID})
	}
	s.Regions = activeIn(name)
}

func TestStandbysArePlacedEvenly(t *testing.T) {
	for standbys, want := range map[int][]int{3: {1, 1, 1}, 4: {1, 1, 2}, 6: {2, 2, 2}, 8: {2, 2, 2}} {
		s := twoRegions(t, 3, 1, standbys)
		require.Equal(t, []int{2, 2, 2}, s.copiesIn(east))
		require.Equal(t, want, s.copiesIn(west))
	}
	s := twoRegions(t, 3, 1, 0)
	s.addIn(west, 2)
	require.Contains(t, s.play(t), "another node in region 'west', to be a standby of")
	s.Regions.Detached = []string{west}
	require.Empty(t, s.play(t))
}

// Each region reaches any series of sizes with the nodes that it needs, whichever is active.
func TestRandomScalingWithRegions(t *testing.T) {
	testrun.Tier2(t)
	for seed := range uint64(8) {
		r, full := rand.New(rand.NewPCG(seed, 2)), seed%2 == 0
		perShard := func(replicas int) int {
			if full {
				return 1 + replicas
			}
			return 1
		}
		s := twoRegions(t, 3, 1, 3*perShard(1))
		for range 4 {
			if full && r.IntN(2) == 0 {
				s.moveTo(s.standbyRegions()[0])
			}
			home, away := s.Regions.Home, s.standbyRegions()[0]
			shards, replicas := 1+r.IntN(5), r.IntN(3)
			s.scale(t, shards, replicas)
			s.addIn(home, s.Goal.nodes()-len(s.nodesIn(home)))
			s.addIn(away, shards*perShard(replicas)-len(s.nodesIn(away)))
			require.Empty(t, s.play(t))
			for _, key := range s.Goal.Retiring {
				n := s.named(key)[0]
				require.True(t, n.Primary == "" && n.Slots.Empty())
				s.fail(n.ID, time.Second)
			}
			require.Empty(t, s.play(t))
			s.Goal.Retiring = nil
			require.Len(t, s.nodesIn(home), s.Goal.nodes())
			require.Equal(t, slices.Repeat([]int{1 + replicas}, shards), s.copiesIn(home))
			require.GreaterOrEqual(t, s.copiesIn(away)[0], perShard(replicas))
			if full {
				require.Len(t, s.nodesIn(away), s.Goal.nodes())
			}
		}
	}
}

func TestNewShardWaitsForItsStandby(t *testing.T) {
	s := twoRegions(t, 2, 1, 2)
	s.scale(t, 3, 1)
	s.addIn(east, 2)
	require.Regexp(t, "^a synchronized standby of .* in region 'west'.* detach west'$", s.play(t))
	s.addIn(west, 1)
	require.Empty(t, s.play(t))

	s.addIn(west, 1)
	require.Empty(t, s.play(t))
	s.scale(t, 4, 1)
	s.addIn(east, 2)
	require.Empty(t, s.play(t), "a further standby moves to the new shard")
	require.Equal(t, []int{1, 1, 1, 1}, s.copiesIn(west))
}

func TestSilentRegionStaysAndBlocksNoRepair(t *testing.T) {
	s := twoRegions(t, 2, 1, 4)
	s.failRegion(west, 100*forgetAfter)
	gone := newLayout(s).shards[0].replicas[0].ID
	s.addIn(east, 3)
	s.fail(gone, forgetAfter)
	require.Contains(t, s.play(t), "region 'west' to return")
	require.Nil(t, s.node(gone))
	require.Equal(t, []int{2, 2}, s.copiesIn(east))

	s.scale(t, 3, 1)
	require.Contains(t, s.play(t), "a synchronized standby")
	s.Regions.Detached = []string{west}
	require.Empty(t, s.play(t))
	s.scale(t, 1, 1)
	require.Empty(t, s.play(t))
	require.NotEmpty(t, s.nodesIn(west))
}

func TestStandbyIsReplacedInItsRegion(t *testing.T) {
	s := twoRegions(t, 1, 1, 1)
	gone := *newLayout(s).shards[0].standbys[0]
	s.fail(gone.ID, time.Minute)
	s.addIn(east, 1)
	s.Nodes[3].Name = gone.Name
	require.Equal(t, None, Next(s).Step.Kind)
	s.addIn(west, 1)
	s.Nodes[4].Name = gone.Name
	require.Empty(t, s.play(t))
	require.Nil(t, s.node(gone.ID))
	require.Equal(t, []int{1}, s.copiesIn(west))
}

func TestRetiringStandbys(t *testing.T) {
	s := twoRegions(t, 2, 1, 2)
	retire := func(n *Node) {
		goal, err := Rescale(s, Request{Remove: []string{n.ID}}, 3)
		require.NoError(t, err)
		s.Goal = goal
	}
	_, err := Rescale(s, Request{Remove: s.IDsOf([]string{"pod-0"})}, 3)
	require.ErrorContains(t, err, "several nodes have the name")
	retire(s.nodesIn(west)[0])
	require.Contains(t, s.play(t), "another node in region 'west'")
	retire(s.nodesIn(west)[1])
	require.Empty(t, s.play(t), "the whole region retires")
	s.failRegion(west, time.Second)
	require.Empty(t, s.play(t))
	require.Empty(t, s.nodesIn(west))
}

func TestScaleInLeavesEachRegionNodesToVote(t *testing.T) {
	s := twoRegions(t, 4, 1, 4)
	goal, err := Rescale(s, Request{Shards: new(2)}, 3)
	require.NoError(t, err)
	s.Goal = goal
	require.Empty(t, s.play(t))
	require.Equal(t, []int{1, 2}, s.copiesIn(west))
	_, err = Rescale(s, Request{Shards: new(1)}, 3)
	require.ErrorContains(t, err, "fewer nodes in region 'east' than the 3 voters")
	s.scale(t, 4, 1)
	require.Empty(t, s.Goal.Retiring)
}

func TestSmallerRegionIsActive(t *testing.T) {
	s := twoRegions(t, 3, 1, 3)
	s.moveTo(west)
	require.Contains(t, Next(s).WaitsFor, "another node in region 'west', to be a replica of")
	s.addIn(west, 1)
	s.play(t)
	require.Equal(t, []int{1, 1, 2}, s.copiesIn(west))
	require.Equal(t, []int{2, 2, 2}, s.copiesIn(east))
}

func TestNoStepFightsAChangeOfRegions(t *testing.T) {
	for _, state := range []string{region.StateStarting, region.StateSwitching, region.StatePromoting} {
		s := twoRegions(t, 2, 1, 4)
		s.scale(t, 1, 0)
		s.Regions.State, s.Regions.WaitsFor = state, "the change"
		require.Equal(t, Plan{WaitsFor: "the change"}, Next(s))
	}
}

func TestStandbyThatTookOverGetsASuccessor(t *testing.T) {
	s := twoRegions(t, 1, 0, 1)
	s.moveTo(west)
	s.Regions = activeIn(east)
	s.failRegion(east, time.Minute)
	s.addIn(east, 1)
	require.Contains(t, s.play(t), "a replica in region 'east' to catch up")
}

func TestReviveSparesAStandbysData(t *testing.T) {
	s := twoRegions(t, 1, 0, 1)
	s.AcceptDataLoss = true
	s.failRegion(east, time.Minute)
	s.addIn(east, 1)
	s.Nodes[2].Name = s.Nodes[0].Name
	require.Contains(t, Next(s).WaitsFor, "CLUSTER FAILOVER TAKEOVER")
	s.failRegion(west, time.Minute)
	require.Contains(t, Next(s).WaitsFor, "may have the data")
	s.Regions.Detached = []string{west}
	steps, _ := Preview(s)
	require.Equal(t, Revive, steps[1].Kind)
}

// A standby that misses a scale-in needs its former primary as a member, or it returns as a primary with stray keys.
func TestScaleInWhileARegionIsDetached(t *testing.T) {
	s := twoRegions(t, 4, 1, 4)
	s.failRegion(west, time.Minute)
	s.Regions.Detached = []string{west}
	s.scale(t, 3, 1)
	drained := filter(newLayout(s).shards, func(h *shard) bool { return h.draining })[0]
	primary, standby := drained.primary.ID, drained.absentStandbys[0].ID
	kept := filter(s.nodesIn(west), func(n *Node) bool { return n.ID != standby })[0].ID
	s.Goal.Retiring = []string{primary, drained.replicas[0].ID, kept}
	require.Empty(t, s.play(t))
	for _, id := range s.Goal.Retiring {
		s.fail(id, time.Minute)
	}
	require.Empty(t, s.play(t))
	require.NotNil(t, s.node(primary))
	require.Len(t, s.nodesIn(east), 7)

	grown := *s
	grown.Nodes = slices.Clone(s.Nodes)
	grown.Goal = Goal{Shards: 4, Replicas: 1}
	grown.addIn(east, 2)
	grown.Nodes[len(grown.Nodes)-1].Name = s.node(primary).Name
	require.Empty(t, grown.play(t), "the kept node delays no migration")

	for _, n := range s.nodesIn(west) {
		n.Reachable, n.FailedFor = true, 0
	}
	require.Empty(t, s.play(t))
	require.Nil(t, s.node(primary))
	require.Empty(t, s.node(kept).Primary)
	require.Equal(t, []int{1, 1, 1}, s.copiesIn(west))
}

func TestNewShardWithOnlyAStandbyYieldsToARepair(t *testing.T) {
	s := twoRegions(t, 1, 1, 1)
	s.scale(t, 2, 1)
	s.addIn(east, 1)
	s.addIn(west, 1)
	fresh, standby := s.Nodes[3].ID, s.Nodes[4].ID
	s.apply(&Step{Kind: Replicate, Node: standby, Target: fresh})
	h := newLayout(s).shards[0]
	primary := h.primary.ID
	s.fail(h.replicas[0].ID, time.Minute)
	require.Contains(t, s.play(t), "more nodes in region 'east'")
	require.Equal(t, primary, s.node(fresh).Primary)
	require.NotEqual(t, fresh, s.node(standby).Primary)
}

func TestGrowthTakesBackTheLowestNames(t *testing.T) {
	s := twoRegions(t, 5, 1, 10)
	for _, name := range []string{east, west} {
		for i, n := range s.nodesIn(name) {
			n.Name = fmt.Sprint("pod-", 9-i)
		}
	}
	s.scale(t, 3, 1)
	s.Goal.Retiring = append(s.Goal.Retiring, "0"+strings.Repeat("a", idLength-1)) // already forgotten
	s.scale(t, 4, 1)
	var names []string
	for _, key := range s.Goal.Retiring {
		names = append(names, s.node(key).Name)
	}
	require.ElementsMatch(t, []string{"pod-8", "pod-9", "pod-8", "pod-9"}, names)
}
