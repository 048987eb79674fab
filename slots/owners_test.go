package slots

import (
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestOwnersMatchAnArray(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	var o owners
	var want, got [Count]NodeIndex
	for range 300 {
		first := random.IntN(Count) &^ (random.IntN(2) * (pageSize - 1))
		last := min(first+random.IntN(1<<random.IntN(14))|random.IntN(2)*(pageSize-1), Count-1)
		node := NodeIndex(random.IntN(4))
		o.set(Range{Slot(first), Slot(last)}, node)
		for s := first; s <= last; s++ {
			want[s] = node
		}
		for s := range got {
			got[s] = o.of(Slot(s))
		}
		require.True(t, want == got, "after setting %d-%d", first, last)
		for s := 0; s < Count; {
			end := s
			for end < Count && want[end] == want[s] {
				end++
			}
			require.Equal(t, end, o.endOfRun(s))
			s = end
		}
	}
}
