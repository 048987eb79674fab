package object

import (
	"fmt"
	"hash/maphash"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/arena"
	"clusternode/internal/testing/testrun"
)

// A field that could not be removed must not be reported to replicas, and must expire later.
func TestFieldExpirationOutOfMemoryDuringASnapshot(t *testing.T) {
	testrun.Tier2(t)
	const fields = 2000
	for room := range 24 {
		pool := arena.NewPool(arena.PoolOptions{Limit: 1 << 20})
		t.Cleanup(pool.Close)
		sp := NewSpace(arena.New(pool), maphash.MakeSeed())
		h := &NewHashBuilder(sp, nil, true).Hash
		for i := range fields {
			_, err := h.Set(fmt.Append(nil, i), make([]byte, 200), int64(1+i), HashLimits{})
			require.NoError(t, err)
		}
		sp.Freeze()
		leavePages(pool, room)
		told := 0
		removed, err := h.RemoveExpired(2*fields, fields, func([]byte) { told++ })
		require.Equal(t, removed < fields, err != nil)
		require.Equal(t, removed, told)
		sp.Thaw()
		_, err = h.RemoveExpired(2*fields, fields, nil)
		require.NoError(t, err)
		require.Zero(t, h.Len())
	}
}
