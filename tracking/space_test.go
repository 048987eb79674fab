package tracking

import (
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testrun"
	"clusternode/slots"
)

func TestTenantSpaceIsBoundedAndFreed(t *testing.T) {
	testrun.Tier2(t)
	var all Spaces
	tenant := slots.ShardedTenant(1)
	space := all.Join(tenant)
	require.Same(t, space, all.Join(tenant))
	space.Table.Add(1, make([]byte, MaxTenantBytes), 1)
	require.True(t, space.Exceeds(0))
	space.Table.TakeAny(0)
	space.Table.Add(1, []byte("k"), 1)
	require.False(t, space.Exceeds(0))

	all.Leave(space)
	require.Same(t, space, all.OfDB(tenant.DB(15)))
	require.Equal(t, Totals{Keys: 1, Items: 1}, all.Totals())
	all.Leave(space)
	require.Nil(t, all.OfDB(tenant.DB(15)))
}
