package replstate

import (
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/replication"
)

func TestIdentity(t *testing.T) {
	var a, b State
	a.Init()
	b.Init()
	first := a.Identity()
	require.True(t, replication.ValidID(first.ID))
	require.NotEqual(t, first.ID, b.Identity().ID)

	a.SetIdentity(first.Shift(RandomID(), 10))
	require.Equal(t, first.ID, a.Identity().ID2)
	a.ChangeIdentity(func(id *replication.Identity) { id.Second = 7 })
	require.EqualValues(t, 7, a.Identity().Second)
}
