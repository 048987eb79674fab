//go:build oracle

package cli

import (
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testserver"
)

// TestWatch sees all nodes at once, and goes on when one of them hangs.
// It does not run beside other tests, because watch gives nodes only a second to reply.
func TestWatch(t *testing.T) {
	forServers(t, func(t *testing.T, bin testserver.Binary) {
		servers := createSynced(t, bin)
		var st watchState
		got := run(t, "watch", servers[0].Addr, "--json", "--count", "1")
		require.Zero(t, got.status, got)
		decode(t, got.out, &st)
		require.Equal(t, 16384, st.Served)
		require.Len(t, st.Nodes, 6)
		for i, n := range st.Nodes {
			require.Equal(t, "ok", n.State)
			require.Equal(t, i%2 == 1, n.Role == "replica", "a replica stands behind its primary")
			require.Equal(t, i%2 == 1, n.Lag != nil)
			require.Positive(t, n.Memory)
		}
		require.NoError(t, servers[5].Signal(syscall.SIGSTOP))
		got = run(t, "watch", servers[0].Addr, "--json", "--count", "2")
		require.NoError(t, servers[5].Signal(syscall.SIGCONT))
		require.Zero(t, got.status, got)
		require.Equal(t, 2, strings.Count(got.out, "\n"))
		decode(t, got.out[strings.Index(got.out, "\n"):], &st)
		for _, n := range st.Nodes {
			require.Equal(t, n.Address != servers[5].Addr, n.Answers, n.Address)
		}
		require.Contains(t, run(t, "watch", servers[1].Addr, "--count", "1").out, "16384 of 16384 slots, 0 keys")
	})
}
