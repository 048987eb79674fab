package cli

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/admin/client"
	"clusternode/internal/observe/health"
	"clusternode/internal/testing/testrun"
)

// With maxclients 1, the cluster bus alone fills every node.
func TestFullClusterCanBeManaged(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	d := startSyncSide(t, 3, 1)
	must := func(args ...string) string {
		t.Helper()
		got := run(t, args...)
		require.Zero(t, got.status, got)
		return got.out
	}
	source, target := d.servers[0], d.servers[1]
	d.do(source, "SET", "", "in slot 0")
	d.do(source, "SET", "Qi", "in slot 1")
	must("call", d.addr(), "CONFIG", "SET", "maxclients", "1")
	require.Contains(t, run(t, "check", d.addr()).out, "maxclients")

	must("reshard", d.addr(), "--from", source.Addr, "--to", target.Addr, "--slots", "1", "--yes")
	must("reshard", d.addr(), "--from", source.Addr, "--to", target.Addr, "--slots", "1", "--yes", "--key-by-key")
	must("backup", d.addr(), "--to", t.TempDir())

	c, err := client.DialOnce(t.Context(), target.Addr, client.Credentials{})
	require.NoError(t, err)
	defer c.Close()
	replies, err := c.All([]string{"DBSIZE"}, []string{"CLIENT", "KILL", "TYPE", "replica"}, []string{"SET", "", "new"})
	require.NoError(t, err)
	require.Equal(t, "2", replies[0].Str)
	replicas, err := c.DoWithin(time.Minute, "WAIT", "1", "0")
	require.NoError(t, err)
	require.Equal(t, "1", replicas.Str)

	must("call", d.addr(), "CONFIG", "SET", "maxclients", "100")
	require.NotContains(t, run(t, "check", d.addr(), "--json").out, `"`+string(health.MaxClients)+`"`)
}
