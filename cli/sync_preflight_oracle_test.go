//go:build oracle

package cli

import (
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testrun"
	"clusternode/internal/testing/testserver"
)

// Redis counts sync in connected_slaves.
func TestSyncWarnsOfWait(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	bin, err := testserver.Oracle("redis72")
	require.NoError(t, err)
	source, target := testserver.Start(t, bin, testserver.Options{}), startSyncSide(t, 0, 0)
	require.False(t, syncWarnsOfWait(t, target, source.Addr))
	require.True(t, syncWarnsOfWait(t, target, startEndpoint(t, source.Addr).addr), "it has no statistics")
	for _, command := range []string{"WAIT 0 1", "WAITAOF 0 0 1"} {
		doAll(t, source, "CONFIG RESETSTAT; "+command)
		require.True(t, syncWarnsOfWait(t, target, source.Addr))
		require.False(t, syncWarnsOfWait(t, target, source.Addr, "--method", "scan"))
	}
}
