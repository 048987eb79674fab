//go:build release

package compat

import (
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testserver"
)

// The first release has one database in a cluster, so it must get no data from a node with more.
func TestReleaseGetsNoOtherDatabases(t *testing.T) {
	t.Parallel()
	primary := testserver.StartCluster(t, current(t), 1, "--cluster-databases", "2")[0]
	old := testserver.StartNodes(t, firstRelease.binary(t), 1)[0]
	require.NoError(t, testserver.Join([]*testserver.Server{primary}, old))
	_, err := primary.Do("CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", "0", "0", "NODE", nodeID(t, old))
	require.ErrorContains(t, err, "fewer databases")
	do(t, old, "CLUSTER", "REPLICATE", nodeID(t, primary))
	poll.Contains(t, "fewer databases", func() string { return old.Log() }, "the refusal")
	require.Equal(t, "down", info(t, old, "master_link_status"))
}
