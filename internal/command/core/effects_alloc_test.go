//go:build !race

package core

import (
	"runtime/debug"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestLongBatchesOfEffectsDoNotAllocate(t *testing.T) {
	defer debug.SetGCPercent(debug.SetGCPercent(-1)) // after a collection, a sync.Pool allocates its lists again
	var e Effects
	for _, size := range []int{5, 900, 5000, 2 * keptEffects} {
		args := [][]byte{[]byte("SET"), []byte("key"), make([]byte, size)}
		require.Zero(t, testing.AllocsPerRun(10, func() {
			for e.Size() < 3*keptEffects {
				e.Add(0, args...)
				e.Add(0, args...)
				e.EndUnit()
			}
			_, _, units := e.Take()
			e.Recycle(units)
		}), "values of %d bytes", size)
	}
}
