package invalidation

import (
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/tracking"
)

func TestTrackers(t *testing.T) {
	var all registry[*State]
	open := map[tracking.Client]*State{}
	used := map[tracking.Client]bool{}
	r := rand.New(rand.NewPCG(1, 1))
	for range 20_000 {
		if len(open) < 10 || r.IntN(2) == 0 && len(open) < 3000 {
			c := new(State)
			require.True(t, all.add(c, c, -1))
			require.NotZero(t, c.id)
			require.False(t, used[c.id], "a number that meant somebody else")
			open[c.id], used[c.id] = c, true
			continue
		}
		for id := range open {
			delete(open, id)
			require.Equal(t, len(open) == 0, all.remove(id))
			require.Nil(t, all.find(id))
			break
		}
	}
	require.Len(t, all.in(nil), len(open))
	for id, c := range open {
		require.Same(t, c, all.find(id).conn)
	}
}
