package slots

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestPinning(t *testing.T) {
	// Existing clusters depend on these.
	require.Equal(t, []Slot{10125, 3866, 13991, 4419}, []Slot{OfDatabase(1), OfDatabase(2), OfDatabase(3), OfDatabase(15)})
	key := []byte("{b}k")
	require.Equal(t, []Slot{3300, 3300, 3866}, []Slot{Pinning(0).Of(2, key), Pinning(2).Of(1, key), Pinning(2).Of(2, key)})

	for db := 5; db < 5+Count; db++ {
		found, ok := Pinning(5).DatabaseIn(OfDatabase(db), 1000)
		require.True(t, found == db && ok == (db < 1000), "database %d", db)
	}
	_, ok := Pinning(0).DatabaseIn(OfDatabase(1), 16)
	require.False(t, ok)
}

func TestFolding(t *testing.T) {
	key := []byte("{b}k")
	require.Equal(t, []Slot{228, 228, 3300, 3300}, []Slot{Folded(1024).Of(0, key), Folded(1024).Of(9, key), Folded(Count).Of(0, key), Pinning(-1).Of(0, key)})
	require.Equal(t, []int{1, 1024, Count, Count}, []int{Folded(1).Slots(), Folded(1024).Slots(), Pinning(0).Slots(), Pinning(3).Slots()})
	require.False(t, Folded(1024).Pins(9))
	require.Panics(t, func() { Folded(1000) })
}

func TestPinnedDatabasesSpreadEvenly(t *testing.T) {
	for shards := 2; shards <= 32; shards++ {
		counts := make([]int, shards)
		for db := 1; db <= 64; db++ {
			counts[int(OfDatabase(db))*shards/Count]++
		}
		require.LessOrEqual(t, slices.Max(counts)-slices.Min(counts), 3, "%d shards", shards)
	}
}
