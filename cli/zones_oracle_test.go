//go:build oracle

package cli

import (
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/admin/topology"
	"clusternode/internal/testing/testserver"
)

func TestCreateInZones(t *testing.T) {
	t.Parallel()
	ours, err := testserver.Ours()
	require.NoError(t, err)
	valkey, err := testserver.Oracle("valkey91")
	require.NoError(t, err)
	for _, bin := range []testserver.Binary{ours, valkey} {
		t.Run(bin.Name, func(t *testing.T) {
			t.Parallel()
			servers := testserver.StartNodes(t, bin, 6, "--repl-diskless-sync-delay", "0")
			for i, s := range servers { // without zones, the replica of node i would be node i+3
				_, err := s.Do("CONFIG", "SET", "availability-zone", "abcabc"[i:i+1])
				require.NoError(t, err)
			}
			got := run(t, append([]string{"create", "--yes", "--json", "--replicas", "1"}, addresses(servers)...)...)
			require.Zero(t, got.status, got)
			var result checkResult
			decode(t, run(t, "check", "--json", servers[0].Addr).out, &result)
			require.NotContains(t, kindsOf(result.Warnings), topology.KindZones)
			zones := map[string]string{}
			for _, n := range result.Nodes {
				require.NotEmpty(t, n.Zone)
				zones[n.ID] = n.Zone
			}
			for _, n := range result.Nodes {
				require.NotEqual(t, n.Zone, zones[n.Primary])
			}
			_, err := servers[0].Do("CONFIG", "SET", "availability-zone", "")
			require.NoError(t, err)
			require.Regexp(t, `(?s)ZONE.*WARNING.*availability-zone is set on some nodes`, run(t, "check", servers[0].Addr).out)
		})
	}
}
