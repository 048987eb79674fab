package local

import (
	"net"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/redcon"
)

// TestAwaitReplicasWhileTheFirstNodeLoads uses a mock of a replica in a full resynchronization.
func TestAwaitReplicasWhileTheFirstNodeLoads(t *testing.T) {
	t.Parallel()
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	defer ln.Close()
	var pings atomic.Int32
	go redcon.Serve(ln, func(c redcon.Conn, cmd redcon.Command) {
		switch name := string(cmd.Args[0]); {
		case name == "PING" && pings.Add(1) <= 2:
			c.WriteError("LOADING Redis is loading the dataset in memory")
		case name == "INFO":
			c.WriteBulkString("master_link_status:up\r\n")
		default:
			c.WriteString("OK")
		}
	}, nil, nil)

	c := localCluster{o: localOptions{sentinel: true, primaries: 1, host: "127.0.0.1", port: ln.Addr().(*net.TCPAddr).Port}}
	require.NoError(t, c.awaitReplicas())
	require.EqualValues(t, 3, pings.Load())
}
