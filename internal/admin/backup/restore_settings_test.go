package backup

import (
	"maps"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/admin/topology"
	"clusternode/internal/sharedstate"
)

func TestNoSettingsKeepsUsers(t *testing.T) {
	state, err := new(sharedstate.State).With(
		sharedstate.Change{Kind: sharedstate.Setting, Name: "maxmemory", Value: "1"},
		sharedstate.Change{Kind: sharedstate.Setting, Name: topology.UsersSwitch, Value: "yes"},
		sharedstate.Change{Kind: sharedstate.User, Name: "app", Value: "user app on"})
	require.NoError(t, err)
	state, err = portable(state, true)
	require.NoError(t, err)
	require.Equal(t, map[string]string{topology.UsersSwitch: "yes"}, maps.Collect(state.All(sharedstate.Setting)))
	require.Equal(t, 1, state.Len(sharedstate.User))
}
