//go:build integration && !race

package testserver

import (
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestHandshakeIsNotAMember(t *testing.T) {
	bin, err := Ours()
	require.NoError(t, err)
	const timeout = "60000" // also limits the handshake
	first := StartCluster(t, bin, 1, "--cluster-node-timeout", timeout)[0]
	second := StartNodes(t, bin, 1, "--cluster-node-timeout", timeout)[0]
	second.Crash()

	_, err = first.Do("CLUSTER", "MEET", "127.0.0.1", strconv.Itoa(second.Port))
	require.NoError(t, err)
	info, err := first.Do("CLUSTER", "INFO")
	require.NoError(t, err)
	require.Contains(t, info.Str, "cluster_known_nodes:2\r\n")
	require.ErrorContains(t, Ready(first, 2), "handshake")

	require.NoError(t, second.Restart())
	require.NoError(t, AwaitCluster([]*Server{first, second}, 2))
}
