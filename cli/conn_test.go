package cli

import (
	"bufio"
	"net"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/admin/client"
	"clusternode/internal/admin/topology"
)

// played is a connection to a node that a test plays: it answers what has come together.
func played(t *testing.T, answer func(request string) string) *client.Conn {
	nc, node := net.Pipe()
	t.Cleanup(func() { nc.Close() })
	go func() {
		defer node.Close()
		request := make([]byte, 1<<16)
		for {
			n, err := node.Read(request)
			if err == nil {
				_, err = node.Write([]byte(answer(string(request[:n]))))
			}
			if err != nil {
				return
			}
		}
	}()
	return &client.Conn{Addr: "played", Socket: nc, In: bufio.NewReader(nc)}
}

// TestLastMoveOfANodeThatLoads: who has given all its slots away may follow their new owner at once.
func TestLastMoveOfANodeThatLoads(t *testing.T) {
	next := "-LOADING Redis is loading the dataset in memory\r\n"
	n := &topology.Node{Conn: played(t, func(string) (reply string) {
		reply, next = next, "*1\r\n*4\r\n$9\r\noperation\r\n$6\r\nEXPORT\r\n$5\r\nstate\r\n$7\r\nsuccess\r\n"
		return reply
	})}
	state, _, err := lastMove(n)
	require.NoError(t, err)
	require.Empty(t, state)
	state, _, err = lastMove(n)
	require.NoError(t, err)
	require.Equal(t, "success", state)
}
