package migration

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testrun"
	"clusternode/slots"
)

func sets(t *testing.T, ranges ...string) []slots.Set {
	out := make([]slots.Set, len(ranges))
	for i, r := range ranges {
		set, err := slots.ParseSet(r)
		require.NoError(t, err)
		out[i] = *set
	}
	return out
}

// printed is "0>2 0-9, 1>2 20": who gives what to whom.
func printed(moves []Move) string {
	var out []string
	for _, m := range moves {
		out = append(out, fmt.Sprintf("%d>%d %s", m.From, m.To, &m.Slots))
	}
	return strings.Join(out, ", ")
}

func TestReshard(t *testing.T) {
	owned := sets(t, "0-99", "100-299", "300-399", "")
	require.Equal(t, "0>3 0-9, 1>3 100-119, 2>3 300-309", printed(Reshard(owned, []int{0, 1, 2}, 3, 40)))
	require.Equal(t, "1>0 100", printed(Reshard(owned, []int{1, 2}, 0, 1)))
	require.Equal(t, "0>3 0-99, 1>3 100-299, 2>3 300-399", printed(Reshard(owned, []int{0, 1, 2}, 3, 400)))
	require.Empty(t, Reshard(owned, []int{0}, 3, 0))
}

func TestRebalance(t *testing.T) {
	for name, c := range map[string]struct {
		owned     []string
		weights   []float64
		threshold float64
		want      string
	}{
		"even":                {[]string{"0-99", "100-199"}, []float64{1, 1}, 2, ""},
		"below the threshold": {[]string{"0-100", "101-199"}, []float64{1, 1}, 2, ""},
		"above the threshold": {[]string{"0-102", "103-199"}, []float64{1, 1}, 2, "0>1 0-2"},
		"a new primary":       {[]string{"0-99", "100-199", ""}, []float64{1, 1, 1}, 2, "0>2 0-32, 1>2 100-132"},
		"by weight":           {[]string{"0-99", "100-199"}, []float64{3, 1}, 2, "1>0 100-149"},
		"weight 0":            {[]string{"0-99", "100-199"}, []float64{0, 1}, 2, "0>1 0-99"},
		"nothing for nobody":  {[]string{"0-99", ""}, []float64{1, 0}, 2, ""},
	} {
		require.Equal(t, c.want, printed(Rebalance(sets(t, c.owned...), EvenCosts(), c.weights, c.threshold)), name)
	}
}

// TestRebalanceByCosts has a slot that costs as much as a hundred others.
func TestRebalanceByCosts(t *testing.T) {
	hot := EvenCosts()
	hot[50] = 100
	owned := sets(t, "0-99", "100-199", "")
	require.Equal(t, "0>1 0-48", printed(Rebalance(owned[:2], hot, []float64{1, 1}, 2)))
	require.Equal(t, "0>2 0-49 51-99", printed(Rebalance(owned, hot, []float64{1, 1, 1}, 2)), "the hot slot is a whole share")
	require.Equal(t, "0>1 0-99", printed(Rebalance(owned[:2], hot, []float64{0, 1}, 2)), "who is to have none gives the hot one, too")
	require.Equal(t, "0>2 0-50, 0>1 51-99", printed(Rebalance(owned, hot, []float64{0, 1, 1}, 2)))
	hot[50], hot[150] = 1000, 1000
	require.Empty(t, Rebalance(owned[:2], hot, []float64{1, 1}, 2))
}

func TestDrain(t *testing.T) {
	owned := sets(t, "0-99", "100-299", "300-349")
	require.Equal(t, "0>2 0-99", printed(Drain(owned, 0, []int{1, 2})))
	require.Equal(t, "1>2 100-224, 1>0 225-299", printed(Drain(owned, 1, []int{0, 2})))
	require.Empty(t, Drain(sets(t, "", "1"), 0, []int{1}))
}

// TestPlansKeepEverySlot carries out plans for random clusters: each slot leaves who has it, and all shares fit in the end.
func TestPlansKeepEverySlot(t *testing.T) {
	testrun.Tier2(t)
	for seed := range uint64(60) {
		r := rand.New(rand.NewPCG(seed, 0))
		n := 2 + r.IntN(8)
		owned, weights, costs, most := make([]slots.Set, n), make([]float64, n), EvenCosts(), 0
		for s := range slots.Slot(slots.Count) {
			owned[r.IntN(1+r.IntN(n))].Add(s)
			if seed%2 == 1 {
				costs[s] += r.IntN(1 + r.IntN(1000))
				most = max(most, costs[s])
			}
		}
		for i := range weights {
			weights[i] = float64(r.IntN(4))
		}
		weights[r.IntN(n)] = 1
		for _, m := range Rebalance(owned, costs, weights, 0) {
			for s := range m.Slots.All() {
				require.True(t, owned[m.From].Has(s), "seed %d: slot %d", seed, s)
				owned[m.From].Remove(s)
				owned[m.To].Add(s)
			}
		}
		have, total := costOf(owned, costs)
		for i, want := range portions(total, weights) {
			require.InDelta(t, want, have[i], float64(n*most), "seed %d", seed) // exactly, when all slots cost the same
			require.False(t, weights[i] == 0 && have[i] > 0, "seed %d", seed)
		}
	}
}
