package autopilot

import (
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testrun"
	"clusternode/slots"
)

func TestProgressCoversAllBatches(t *testing.T) {
	testrun.Tier2(t)
	for _, balance := range []Balance{BySlots, ByMemory} {
		s := &State{Goal: Goal{Balance: balance}, Formed: true}
		if balance == ByMemory {
			s.Costs = new([slots.Count]int)
		}
		for i := range 4 {
			id := strconv.Itoa(i)
			s.Nodes = append(s.Nodes, Node{ID: id, Shard: id, Reachable: true, Empty: i > 0})
		}
		s.Nodes[0].Slots = *slots.Full()
		var p Progress
		for _, shards := range []int{2, 4, 1} {
			s.Goal.Shards, s.Moved = shards, slots.Set{}
			p.Update(s)
			total, moved := p.Total, 0
			steps, _ := Preview(s)
			require.Greater(t, len(steps), 1)
			for i := range steps {
				s.apply(&steps[i])
				p.Update(s)
				moved += steps[i].Slots.Len()
				require.Equal(t, [2]int{moved, total}, [2]int{p.Moved, p.Total}, "%v, %d shards", balance, shards)
			}
			if balance == BySlots || shards == 1 {
				require.Equal(t, total, moved)
			} else {
				require.InEpsilon(t, total, moved, 0.05)
			}
		}
	}
}
