//go:build release

package compat

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testserver"
)

func TestFixedVotersNeedTheUpgradeOfEveryNode(t *testing.T) {
	forEachReleaseBefore(t, thirdRelease, func(t *testing.T, r release) {
		old := testserver.StartNodes(t, r.binary(t), 1)[0]
		nodes := append(testserver.StartNodes(t, current(t), 2, "--cluster-voters", "3"), old)
		first, oldID := nodes[0], nodeID(t, old)
		require.NoError(t, testserver.Form(testserver.Shards(1), nodes...))
		awaitState := func(state string) {
			for _, n := range nodes {
				poll.Until(t, func() bool { return info(t, n, "cluster_voters_state") == state }, "the state "+state)
			}
		}

		poll.Until(t, func() bool {
			return strings.Contains(info(t, first, "cluster_voters_waiting_for"), oldID) && strings.Contains(first.Log(), "Fixed voters cannot start: waiting for node "+oldID)
		}, "the name of the old node")
		require.Equal(t, "off", info(t, first, "cluster_voters_state"))
		_, err := first.Do("CLUSTER", "VOTERS", "SET", "3")
		require.ErrorContains(t, err, oldID)

		require.NoError(t, old.Stop(deadline))
		require.NoError(t, old.RestartAs(current(t)))
		awaitState("on")

		dir := t.TempDir()
		conf, err := os.ReadFile(filepath.Join(old.Dir, "nodes.conf"))
		require.NoError(t, err)
		require.NoError(t, os.WriteFile(filepath.Join(dir, "nodes.conf"), conf, 0o600))
		early, err := testserver.Launch(r.binary(t), testserver.Options{Dir: dir, Args: []string{"--cluster-enabled", "yes"}})
		if err == nil {
			early.Kill()
		}
		require.ErrorContains(t, err, "nodes.conf", "a rollback while the mode is on")

		do(t, first, "CLUSTER", "VOTERS", "SET", "0")
		awaitState("off")
		require.NoError(t, old.Stop(deadline))
		require.NoError(t, old.RestartAs(r.binary(t)))
		require.Equal(t, oldID, nodeID(t, old))
		require.NoError(t, testserver.AwaitCluster(nodes, 3))
	})
}
