package slots

import (
	"math"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestTenantNumbers(t *testing.T) {
	pinned, sharded := PinnedTenant(77, 3), ShardedTenant(5)
	require.Equal(t, []Tenant{1611400400, 1073741904}, []Tenant{pinned, sharded}, "data files depend on these")
	require.Equal(t, []int{3, 5}, []int{pinned.Serial(), sharded.Serial()})
	require.Equal(t, math.MaxInt32, PinnedTenant(Count-1, PinnedSerials-1).DB(15))
	require.False(t, ShardedTenant(ShardedSerials-1).Pinned())
	for shown := range TenantDatabases {
		for _, p := range []Pinning{0, 1} {
			require.Equal(t, []Slot{77, 3300}, []Slot{p.Of(pinned.DB(shown), []byte("b")), p.Of(sharded.DB(shown), []byte("b"))})
		}
		require.Equal(t, pinned, TenantOf(pinned.DB(shown)))
		require.Equal(t, shown, ShownDB(sharded.DB(shown)))
	}
	for _, db := range []int{-1, 0, 17, FirstTenantDB - 1, math.MaxInt32 + 1} {
		require.Zero(t, TenantOf(db))
		require.Equal(t, db, ShownDB(db))
	}
}
