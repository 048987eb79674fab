package region

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/control/successor"
	"clusternode/internal/datasafety/recency"
	"clusternode/slots"
)

// twoRegions has the primaries a and b in the east, and their standbys a1 and b1 in the west.
func twoRegions() *State {
	s := &State{Document: Document{Active: "east"}, Describe: func(id string) string { return id }}
	for _, shard := range []string{"a", "b"} {
		s.Nodes = append(s.Nodes,
			Node{Record: Record{Name: "east"}, ID: shard, Shard: shard, Owner: true, Voter: true, Supported: true, Connected: true},
			Node{Record: Record{Name: "west", Synced: true}, ID: shard + "1", Shard: shard, Primary: shard, Supported: true, Connected: true})
	}
	return s
}

func slotsOf(t *testing.T, text string) slots.Set {
	set, err := slots.ParseSet(text)
	require.NoError(t, err)
	return *set
}

func TestAnotherPlanKeepsAServingPrimaryThatIsBusy(t *testing.T) {
	s, all := twoRegions(), slotsOf(t, "0-9")
	s.node("b1").Shard, s.node("a1").Impairment, s.node("a1").Mismatch = "a", successor.Busy, true
	data := recency.Copy{ID: 1, Offset: 5, Running: true}
	copies := []Copy{{Node: "a1", Slots: all, Data: data, Serving: true}, {Node: "b1", Slots: all, Data: data}}
	require.Equal(t, "a1", s.PlanPromotion("west", []Holding{{Owner: "a1", Claimed: all}}, copies).Shards[0].Node)
}

func TestValidName(t *testing.T) {
	for name, valid := range map[string]bool{"": true, "eu-west_1.a": true, "a b": false, "é": false, "a,b": false, strings.Repeat("a", MaxName+1): false} {
		require.Equal(t, valid, ValidName(name), name)
	}
}

func TestPromotionsAreOrdered(t *testing.T) {
	first := Promotion(0).Next(1<<32 - 1)
	second := first.Next(0)
	require.Greater(t, second, first)
	require.Equal(t, []int64{1, 2}, []int64{first.Count(), second.Count()})
	require.Equal(t, MaxPromotion, MaxPromotion.Next(0))
}

func TestStartNamesItsObstacle(t *testing.T) {
	for want, change := range map[string]func(*State){
		"node b1 to support regions":   func(s *State) { s.node("b1").Supported = false },
		"node b1 to have a region":     func(s *State) { s.node("b1").Name = "" },
		"node b1 has 'west'":           func(s *State) { s.node("b1").First = "west" },
		"a node with cluster-region x": func(s *State) { s.node("a").First = "x" },
		"but b is not":                 func(s *State) { s.node("b").Name = "west" },
	} {
		s := twoRegions()
		s.Active, s.node("a").First = "", "east"
		next, waitsFor := s.Advance()
		require.Equal(t, Document{Active: "east"}, next)
		require.Empty(t, waitsFor)
		change(s)
		next, waitsFor = s.Advance()
		require.False(t, next.On())
		require.Contains(t, waitsFor, want)
		require.Equal(t, StateStarting, s.Status("a").State)

		next, err := s.Change(Request{Action: Off})
		require.NoError(t, err)
		s.Document = next
		require.Equal(t, StateOff, s.Status("a").State)
	}
}

func TestChangeRefuses(t *testing.T) {
	for _, c := range []struct {
		request Request
		change  func(*State)
		want    string
	}{
		{Request{Action: Switch, Name: "a\r\nb"}, nil, "Invalid region name"},
		{Request{Action: Switch, Name: "west"}, func(s *State) { s.node("b1").Synced = false }, "no synchronized replica of primary b"},
		{Request{Action: Switch, Name: "west"}, func(s *State) { s.node("b").Connected = false }, "Primary b does not respond"},
		{Request{Action: Switch, Name: "west"}, func(s *State) { s.Promotion, s.Promoted = 1, "east" }, "promote east"},
		{Request{Action: Switch, Name: "north"}, func(s *State) { s.Next, s.Leaving, s.node("b1").Name = "west", "east", "north" }, "in progress"},
		{Request{Action: Switch, Name: "west"}, func(s *State) { s.MinInSync, s.node("a").Synchronous = 1, true }, "needs 2 synchronized replicas"},
		{Request{Action: Detach, Name: "east"}, nil, "is not a standby"},
		{Request{Action: Detach, Name: "west"}, func(s *State) { s.Active = "" }, "no active region"},
	} {
		s := twoRegions()
		if c.change != nil {
			c.change(s)
		}
		_, err := s.Change(c.request)
		require.ErrorContains(t, err, c.want)
	}
}

func TestVotesWaitForThreeNodes(t *testing.T) {
	s := &State{Document: Document{Active: "east", Next: "west", Leaving: "east"}, Describe: func(id string) string { return id }}
	for _, id := range []string{"a", "b", "c"} {
		s.Nodes = append(s.Nodes, Node{Record: Record{Name: "west"}, ID: id, Connected: id != "c"})
	}
	next, waitsFor := s.Advance()
	require.Equal(t, "east", next.Active)
	require.Contains(t, waitsFor, "node c to respond")
	s.node("c").Connected = true
	next, _ = s.Advance()
	require.Equal(t, "west", next.Active)
}

// The coordinator has missed that slot 5 moved from a to b, and has only b's record from after it gave the slot away again.
func TestPlanUsesTheStandbysTablesForDroppedSlots(t *testing.T) {
	table := []Holding{{Owner: "a", Claimed: slotsOf(t, "0-4"), Dropped: slotsOf(t, "5")}, {Owner: "b", Claimed: slotsOf(t, "6-9")}}
	copies := []Copy{{Node: "a1", Slots: slotsOf(t, "0-4"), Epoch: 9}, {Node: "b1", Slots: slotsOf(t, "5-9"), Epoch: 3}}
	plan := twoRegions().PlanPromotion("west", table, copies)
	require.NoError(t, plan.Check(false))
	require.Equal(t, []Order{{"a1", slotsOf(t, "0-4")}, {"b1", slotsOf(t, "5-9")}}, plan.Orders())
}

func TestPlanPrefersCompleteAndNewerCopies(t *testing.T) {
	s, all := twoRegions(), slotsOf(t, "0-9")
	s.node("b1").Shard = "a"
	table := []Holding{{Owner: "a", Claimed: all}, {Owner: "b", Claimed: slotsOf(t, "10")}}
	copies := []Copy{{Node: "a1", Slots: all, Data: recency.Copy{ID: 1, Offset: 5}}, {Node: "b1", Slots: all, Data: recency.Copy{ID: 1, Offset: 6}, Lag: time.Second}}
	plan := s.PlanPromotion("west", table, copies)
	require.Equal(t, ShardPlan{Slots: all, Primary: "a", Node: "b1", Lag: time.Second}, plan.Shards[0])
	require.ErrorContains(t, plan.Check(false), "no complete copy of slots 10: no node of the shard responds")
	require.NoError(t, plan.Check(true))
	require.Equal(t, []Order{{"b1", slotsOf(t, "0-10")}}, plan.Orders())

	copies[1].Slots = slotsOf(t, "0-8")
	require.Equal(t, "a1", s.PlanPromotion("west", table, copies).Shards[0].Node)
	plan = s.PlanPromotion("west", table, nil)
	require.ErrorContains(t, plan.Check(true), "no node of any shard")
}

func TestMarkIncludes(t *testing.T) {
	end := Mark{History: 2, Generation: recency.Generation{Epoch: 5, Boot: 1}, Offset: 100}
	require.True(t, Mark{History: 2, Offset: 100}.Includes(end))
	require.False(t, Mark{History: 2, Generation: end.Generation, Offset: 99}.Includes(end))
	require.True(t, Mark{History: 3, Generation: recency.Generation{Epoch: 6, Boot: 1}, Offset: 100}.Includes(end))
	require.False(t, Mark{History: 1, Generation: recency.Generation{Epoch: 4, Boot: 9}, Offset: 500}.Includes(end), "an abandoned tail")
}

func TestLag(t *testing.T) {
	var lag Tracker
	require.Equal(t, UnknownLag, lag.Lag(time.Second))
	lag.Note(time.Second, 1, 100)
	lag.Advance(1080*time.Millisecond, 500, 2)
	require.Equal(t, UnknownLag, lag.Lag(1080*time.Millisecond), "another replication ID")
	lag.Advance(1080*time.Millisecond, 100, 1)
	require.Equal(t, 80*time.Millisecond, lag.Lag(1200*time.Millisecond))
	require.Equal(t, 4*time.Second, lag.Lag(5*time.Second), "the primary does not answer")

	for i := range 10 * maxProbes {
		lag.Note(time.Duration(10+i)*time.Second, 1, int64(1000+i))
	}
	require.LessOrEqual(t, len(lag.pending), maxProbes)
	now := (10 + 10*maxProbes) * time.Second
	lag.Advance(now, 1000+5*maxProbes, 1)
	require.GreaterOrEqual(t, lag.Lag(now), 5*maxProbes*time.Second, "the lag is never too small")
	lag.Advance(now, 1000+10*maxProbes, 1)
	require.Equal(t, time.Second, lag.Lag(now))
}
