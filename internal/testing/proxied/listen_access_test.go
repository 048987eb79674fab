//go:build integration

package proxied

import (
	"io"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/netx/mux"
)

// ownBackend opens a backend as a proxy does. The function sends it inline commands, and returns its output.
func (n *node) ownBackend() func(commands string) string {
	t := n.t
	nc, err := net.Dial("tcp", n.Addr)
	require.NoError(t, err)
	t.Cleanup(func() { nc.Close() })
	require.NoError(t, nc.SetDeadline(time.Now().Add(time.Minute)))
	_, err = io.WriteString(nc, "@proxy link ABCDEFGHIJKLMNOPQRSTUVWXYZ -\r\n")
	buf := make([]byte, 4096)
	for err == nil && buf[0] != '\n' {
		_, err = nc.Read(buf[:1])
	}
	require.NoError(t, err)
	link := mux.Dialed(func() {})
	channel, err := link.Open()
	require.NoError(t, err)
	channel.Notify(func() {})
	return func(commands string) (output string) {
		_, err := channel.Write([]byte(strings.ReplaceAll(commands+";@proxy mark;", ";", "\r\n")))
		require.NoError(t, err)
		require.NoError(t, link.Flush(nc.Write))
		const mark = "@=0\r\n"
		for !strings.HasSuffix(output, mark) {
			size, err := nc.Read(buf)
			require.NoError(t, err)
			_, err = link.Receive(buf[:size])
			require.NoError(t, err)
			size, err = channel.Read(buf)
			require.NoError(t, err)
			output += string(buf[:size])
		}
		return strings.TrimSuffix(output, mark)
	}
}

func TestControlCommandsForMessagesGrantNothing(t *testing.T) {
	t.Parallel()
	nodes := form(t, 3)
	target := nodes[1].client(0)
	id := target.reply("CLIENT ID")[1:]
	target.expect("HELLO 3", "%[...")
	backend := nodes[1].ownBackend()
	backend("@proxy client " + id + " 127.0.0.1:1 127.0.0.1:2;HELLO 3")
	nodes[0].tracker("REDIRECT "+id).expect("GET c;SET c 1", "(null _)", "+OK")
	target.receives(invalidates("c"))
	require.Equal(t, ":1\r\n", backend("@proxy redirect "+id), "the declared ID gets no invalidation")

	nodes[1].do("ACL SETUSER limited on nopass +psubscribe &news*")
	require.Equal(t, "+OK\r\n:0\r\n", backend("AUTH limited x;@proxy redirect "+id))
	require.Contains(t, backend("@proxy mirror on;PSUBSCRIBE *"), "NOPERM")
	nodes[1].do("CONFIG SET requirepass secret")
	require.Equal(t, ":0\r\n", nodes[1].ownBackend()("@proxy redirect "+id))
}
