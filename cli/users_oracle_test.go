//go:build oracle

package cli

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testserver"
)

func TestCheckUsersOfRealServers(t *testing.T) {
	t.Parallel()
	bins := []testserver.Binary{}
	for _, name := range append([]string{"redis72"}, testserver.OracleNames...) {
		bin, err := testserver.Oracle(name)
		require.NoError(t, err)
		bins = append(bins, bin)
	}
	for _, bin := range bins {
		t.Run(bin.Name, func(t *testing.T) {
			nodes := testserver.StartCluster(t, bin, 2)
			setUser := func(n *testserver.Server, rules string) {
				_, err := n.Do(append([]string{"ACL", "SETUSER"}, strings.Fields(rules)...)...)
				require.NoError(t, err)
			}
			setUser(nodes[0], "app on >a >b ~x ~y +cluster +dbsize")
			setUser(nodes[1], "app on >b >a ~y ~x +dbsize +cluster")
			got := run(t, "check", nodes[0].Addr)
			require.Zero(t, got.status, got)
			require.NotContains(t, got.out, "[WARNING] clients need a password")

			setUser(nodes[1], "app <b")
			for _, n := range nodes {
				setUser(n, "default >secret")
			}
			got = run(t, "check", nodes[0].Addr, "-a", "secret")
			require.Equal(t, exitProblems, got.status)
			require.Contains(t, got.out, `ACL user "app" differs between nodes in its passwords`)
			require.Contains(t, got.out, "[WARNING] clients need a password")
			require.NotContains(t, got.out, "#")

			got = run(t, "check", nodes[0].Addr, "--user", "app", "-a", "a")
			require.Zero(t, got.status, got)
			require.Contains(t, got.out, "The ACL users of the nodes were not compared")
		})
	}
}
