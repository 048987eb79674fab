//go:build release

package compat

import (
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testserver"
)

// WAIT follows a failover only if the proxy and both primaries can trace the write. Otherwise it replies 0.
func TestProxyWaitAfterAFailoverAcrossReleases(t *testing.T) {
	t.Parallel()
	ours, err := testserver.Ours()
	require.NoError(t, err)
	for old, name := range []string{"proxy", "primary", "successor"} {
		t.Run("old "+name, func(t *testing.T) {
			port, err := testserver.FreePort()
			require.NoError(t, err)
			bins := []testserver.Binary{ours, ours, ours}
			bins[old] = fifthRelease.binary(t)
			args := strings.Fields("--cluster-node-timeout 15000 --repl-diskless-sync-delay 0")
			proxy := testserver.StartNodes(t, bins[0], 1, append(args, "--proxy-port", strconv.Itoa(port))...)[0]
			primary := testserver.StartNodes(t, bins[1], 1, args...)[0]
			successor := testserver.StartNodes(t, bins[2], 1, args...)[0]
			require.NoError(t, testserver.Form(testserver.SplitAt(100), proxy, primary, successor))
			require.NoError(t, testserver.StartReplication(successor, primary))
			c, err := testserver.Dial("127.0.0.1:" + strconv.Itoa(port))
			require.NoError(t, err)
			defer c.Close()
			ask := func(command string) string {
				v, err := c.Do(strings.Fields(command)...)
				require.NoError(t, err)
				return v.Str
			}
			awaitLink := func(s *testserver.Server) {
				poll.Contains(t, "master_link_status:up", func() string { return do(t, s, "INFO", "replication").Str })
			}
			awaitLink(successor)
			require.Equal(t, "OK", ask("SET k 1"))
			require.Equal(t, "1", ask("WAIT 1 0"))
			require.Equal(t, "OK", ask("SET k 2"))

			do(t, successor, "CLUSTER", "FAILOVER")
			awaitLink(primary)
			require.Equal(t, "2", ask("GET k"))
			poll.Contains(t, nodeID(t, successor), func() string {
				return do(t, proxy, "CLUSTER", "SLOTS").Elems[1].Elems[2].String()
			})
			require.Equal(t, "0", ask("WAIT 1 0"))
		})
	}
}
