//go:build release

package compat

import (
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testserver"
)

const lacksBloom = "does not support the data type MBbloom--"

func requireError(t *testing.T, s *testserver.Server, want string, args ...string) {
	t.Helper()
	_, err := s.Do(args...)
	require.ErrorContains(t, err, want)
}

func TestReleaseGetsNoNewTypes(t *testing.T) {
	forEachReleaseBefore(t, thirdRelease, func(t *testing.T, r release) {
		primary := testserver.Start(t, current(t), testserver.Options{Args: []string{"--repl-diskless-sync-delay", "0"}})
		do(t, primary, "BF.ADD", "bf", "x")
		payload := do(t, primary, "DUMP", "bf").Str

		old := testserver.Start(t, r.binary(t), testserver.Options{})
		do(t, old, "REPLICAOF", "127.0.0.1", strconv.Itoa(primary.Port))
		poll.Contains(t, "replica_lacks_type", func() string { return do(t, primary, "INFO", "health").Str }, "the refusal")
		require.Equal(t, "0", info(t, primary, "sync_full"))

		do(t, primary, "DEL", "bf")
		poll.Equal(t, "up", func() string { return info(t, old, "master_link_status") }, "the link")
		require.NotContains(t, do(t, primary, "INFO", "health").Str, "replica_lacks_type")
		requireError(t, primary, lacksBloom, "BF.ADD", "bf", "x")
		requireError(t, primary, lacksBloom, "RESTORE", "bf", "0", payload)

		do(t, old, "REPLICAOF", "NO", "ONE")
		poll.Equal(t, "0", func() string { return info(t, primary, "connected_slaves") }, "the disconnection")
		requireError(t, primary, lacksBloom, "BF.ADD", "bf", "x")
		do(t, primary, "CONFIG", "SET", "repl-timeout", "1")
		poll.Until(t, func() bool { _, err := primary.Do("BF.ADD", "bf", "x"); return err == nil }, "the end of repl-timeout")
	})
}

// Neither the release nor a node that it replicates takes such a value, and the source keeps it.
func TestNewTypesDoNotMigrateToRelease(t *testing.T) {
	forEachReleaseBefore(t, thirdRelease, func(t *testing.T, r release) {
		args := []string{"--cluster-allow-replica-migration", "no", "--repl-diskless-sync-delay", "0"}
		home := testserver.StartCluster(t, current(t), 1, args...)[0]
		away := testserver.StartNodes(t, current(t), 1, args...)[0]
		old := testserver.StartNodes(t, r.binary(t), 2, args...)
		admin(t, current(t), "add-node", away.Addr, home.Addr)
		admin(t, current(t), "add-node", old[0].Addr, home.Addr)
		replicate(t, current(t), old[1], away)
		require.NoError(t, testserver.AwaitCluster([]*testserver.Server{home, away, old[0], old[1]}, 4))
		poll.Equal(t, "up", func() string { return info(t, old[1], "master_link_status") }, "the link")
		do(t, home, "BF.ADD", "{b}", "x")

		for target, want := range map[*testserver.Server]string{away: lacksBloom, old[0]: "unknown command"} {
			do(t, home, "CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", "3300", "3300", "NODE", nodeID(t, target))
			var newest []string
			poll.Until(t, func() bool {
				newest = texts(do(t, home, "CLUSTER", "GETSLOTMIGRATIONS").Elems[0])
				return slices.Contains(newest, "failed") || slices.Contains(newest, "success")
			}, "the end of the migration")
			require.Contains(t, strings.Join(newest, " "), want)
		}
		for target, want := range map[*testserver.Server]string{away: lacksBloom, old[0]: "Bad data format"} {
			poll.Until(t, func() bool {
				_, err := target.Do("CLUSTER", "SETSLOT", "3300", "IMPORTING", nodeID(t, home))
				return err == nil
			}, "the end of the import")
			requireError(t, home, want, "MIGRATE", "127.0.0.1", strconv.Itoa(target.Port), "{b}", "0", "60000")
		}
		require.Equal(t, "1", do(t, home, "BF.EXISTS", "{b}", "x").Str)
	})
}

func TestReleaseGetsNoSketches(t *testing.T) {
	forEach(t, []release{thirdRelease}, func(t *testing.T, r release) {
		primary := testserver.StartCluster(t, current(t), 1, "--repl-diskless-sync-delay", "0")[0]
		old := testserver.StartNodes(t, r.binary(t), 1)[0]
		replicate(t, current(t), old, primary)
		poll.Equal(t, "up", func() string { return info(t, old, "master_link_status") }, "the link")
		// The error has the node's ID once the cluster bus knows the replica, which protects it while it is down.
		id := nodeID(t, old)
		poll.Until(t, func() bool {
			_, err := primary.Do("CF.ADD", "k", "x")
			require.Error(t, err)
			return strings.Contains(err.Error(), id)
		}, "the replica's record")
		for _, command := range []string{"CF.ADD k x", "CMS.INITBYDIM k 5 5", "TOPK.RESERVE k 5", "TDIGEST.CREATE k", "FT.SUGADD k x 1", "TS.ADD k 1 1"} {
			requireError(t, primary, "does not support the data type", strings.Fields(command)...)
		}
		do(t, primary, "BF.ADD", "k", "x")
	})
}
