//go:build oracle

package cli

import (
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testserver"
)

// TestFailover lets a replica take over and then, by naming the new primary, the old one again.
func TestFailover(t *testing.T) {
	t.Parallel()
	forServers(t, func(t *testing.T, bin testserver.Binary) {
		servers := create(t, bin, 6, "1", "--repl-diskless-sync-delay", "0")
		stop := counting(t, servers[1].Addr)
		for _, name := range []int{3, 3} { // the replica of the first node; then it is a primary itself
			got := run(t, "failover", servers[name].Addr)
			require.Zero(t, got.status, got)
		}
		stop()
		v, err := servers[0].Do("ROLE")
		require.NoError(t, err)
		require.Equal(t, "master", v.Elems[0].Str)

		got := run(t, "set-timeout", servers[0].Addr, "3456")
		require.Zero(t, got.status, got)
		for _, s := range servers {
			v, err := s.Do("CONFIG", "GET", "cluster-node-timeout")
			require.NoError(t, err)
			require.Equal(t, "3456", v.Elems[1].Str)
		}
		require.Equal(t, exitUsage, run(t, "set-timeout", servers[0].Addr, "99").status)
	})
}
