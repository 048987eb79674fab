package catalog

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/sharedstate"
	"clusternode/slots"
)

func TestLargeLibrariesLeaveRoomForSmallOnes(t *testing.T) {
	var state *sharedstate.State
	serial := 0
	fill := func(size int) (tenants int) {
		payload := strings.Repeat("x", size)
		for ; CheckLibrariesFit(state, slots.ShardedTenant(serial), payload) == nil; serial++ {
			var err error
			state, err = state.With(StoreLibraries(slots.ShardedTenant(serial), payload))
			require.NoError(t, err)
			tenants++
		}
		return tenants
	}
	require.Equal(t, 8, fill(1<<20))
	require.Equal(t, 128, fill(smallLibraries))
	require.NoError(t, CheckLibrariesFit(state, slots.ShardedTenant(0), strings.Repeat("x", 1<<19)), "shrinking is always allowed")
}
