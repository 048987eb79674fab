package health

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestProbes(t *testing.T) {
	up := Link{Up: true}
	for _, c := range []struct {
		facts  Facts
		reason string
	}{
		{Facts{Down: "no quorum", Synchronous: true}, ""},
		{Facts{Replica: true, Link: up, Synchronous: true, InSync: true}, ""},
		{Facts{Stall: "a slot is locked"}, "execution_stalled"},
		{Facts{ShuttingDown: true}, "shutting_down"},
		{Facts{Loading: true}, "loading"},
		{Facts{Recovering: true}, "recovering"},
		{Facts{Shared: Shared{Version: 1}}, "shared_state"},
		{Facts{Shared: Shared{Version: 2, Applied: 1, Ready: true}}, ""},
		{Facts{Replica: true}, "replica_not_synchronized"},
		{Facts{Replica: true, Link: Link{Up: true, FarBehind: true}}, "replica_not_synchronized"},
		{Facts{Replica: true, Link: Link{Up: true, Diverged: "set"}}, "replica_diverged"},
		{Facts{Replica: true, Link: up, Synchronous: true}, "replica_not_in_sync"},
	} {
		reason, _, _ := strings.Cut(c.facts.NotReady(), ":")
		require.Equal(t, c.reason, reason)
		require.Equal(t, reason == "execution_stalled", c.facts.NotLive() != "")
	}
}
