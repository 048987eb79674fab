package appendonly

import (
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/stallfs"
)

func TestLastCopyIsSyncedBeforeTheReply(t *testing.T) {
	t.Parallel()
	fs, dir := stallfs.New(), t.TempDir()
	n := startNode(t, fs, dir)
	n.SetMember("first")
	resume := fs.Syncs.Stall(t)
	n.acknowledge("a")
	written := n.state.Stream.Offset()
	n.SetLastCopy(true)
	require.Less(t, n.ClearedOffset(), written, "a write that has waited for the lost replica")
	poll.Until(t, fs.Syncs.Reached)
	resume()
	n.acknowledge("b")
	require.Equal(t, n.state.Stream.Offset(), n.Synced())
	require.True(t, n.Strict())
	require.NoFileExists(t, proofPath(dir), "the policy ends without notice")

	n.SetLastCopy(false)
	poll.Until(t, func() bool { return !n.Strict() })
	require.NoError(t, n.configure("appendfsync", "everysec"))
	n.SetLastCopy(true)
	fs.Syncs.Stall(t)
	n.acknowledge("c")
	require.False(t, n.Strict())
}
