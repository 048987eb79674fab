//go:build release

package compat

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testserver"
)

// A slot with 2 MiB of strings migrates to the release and its replica, and back.
// It keeps the CPUs busy and a migration has a time limit, so it does not run in parallel with other tests.
func TestBulkMigrationWithRelease(t *testing.T) {
	args := []string{"--cluster-allow-replica-migration", "no", "--repl-diskless-sync-delay", "0"}
	args = append(args, "--cluster-durability", "async") // the default of the release
	home := testserver.StartCluster(t, current(t), 1, args...)[0]
	old := testserver.StartNodes(t, lastRelease.binary(t), 2, args...)
	away, replica := old[0], old[1]
	admin(t, current(t), "add-node", away.Addr, home.Addr)
	replicate(t, current(t), replica, away)
	require.NoError(t, testserver.AwaitCluster([]*testserver.Server{home, away, replica}, 3))

	c := dial(t, home)
	for group := range 20 {
		mset := []string{"MSET"}
		for i := range 200 {
			mset = append(mset, fmt.Sprintf("{b}%d:%d", group, i), strings.Repeat("v", i*i%1200))
		}
		c.do(mset...)
		c.do("PEXPIREAT", mset[1], farFuture)
	}
	want := content(t, home)
	migrate := func(from, to *testserver.Server) {
		do(t, from, "CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", "3300", "3300", "NODE", nodeID(t, to))
		poll.Until(t, func() bool {
			newest := texts(do(t, from, "CLUSTER", "GETSLOTMIGRATIONS").Elems[0])
			require.NotContains(t, newest, "failed")
			return slices.Contains(newest, "success")
		}, "the slot migration")
		require.NoError(t, testserver.AwaitCluster([]*testserver.Server{home, away, replica}, 3))
		require.Equal(t, want, content(t, to))
	}
	migrate(home, away)
	poll.Equal(t, "4000", func() string { return do(t, replica, "DBSIZE").Str }, "the replica")
	poll.Equal(t, "0", func() string { return do(t, home, "CLUSTER", "COUNTKEYSINSLOT", "3300").Str }, "the deletion")
	migrate(away, home)
	require.NoDirExists(t, home.Dir+"/retained")
}
