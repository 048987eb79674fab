//go:build oracle

package server

import (
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testserver"
)

func TestPortsByClientKindInRedis(t *testing.T) {
	bin, err := testserver.Oracle("redis72")
	require.NoError(t, err)
	tc := newTLSCluster(t)
	var ports [3]portPair
	for i := range ports {
		ports[i] = tc.freePorts()
		plain, err := strconv.Atoi(ports[i].plain)
		require.NoError(t, err)
		testserver.Start(t, bin, testserver.Options{Port: plain, Args: tc.args(ports[i], tlsBetweenNodes...)})
	}
	tc.checkPortsByClientKind(ports[0], ports[1], ports[2], true)
}
