package transfer

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/resp"
)

func TestFailureCause(t *testing.T) {
	for why, want := range map[string]string{
		"the data was flushed":    "The data was flushed.",
		targetError + resp.ErrOOM: targetError + resp.ErrOOM,
		targetError + "ERR unknown command 'x', with args beginning with: 'secret'": "The target rejected a command with ERR. CLUSTER GETSLOTMIGRATIONS on the source shows the error.",
		"The target refused the migration: NOPERM User secret has no permissions":   "The ACL user of the source lacks a permission on the target.",
	} {
		require.Equal(t, want, failureCause(why))
	}
}

func TestCanceledMigrationIsRecorded(t *testing.T) {
	source, target := startPair(t)
	target.once("CLUSTER SYNCSLOTS ACK", func() { source.slots.Migrations()[0].cancel() })
	state, _ := migrateSlot(t, source, target)
	require.Equal(t, moveCancelled, state)
	events, seen := source.bus.Events(0), target.bus.Events(0)
	require.Len(t, events, 1)
	require.Regexp(t, `^The migration of 1 slot \(3300\) from .* to .* was canceled\. CLUSTER CANCELSLOTMIGRATIONS`, fmt.Sprint(events[0].Text, " ", events[0].Cause))
	require.Len(t, seen, 1)
	require.Equal(t, events[0].ID, seen[0].ID)
	require.Greater(t, events[0].Rank, seen[0].Rank)
}
