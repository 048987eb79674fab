//go:build integration

package proxied

import (
	"crypto/tls"
	"io"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/netx/certgen"
	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testserver"
)

func TestOwnerEnforcesTheUser(t *testing.T) {
	t.Parallel()
	nodes := form(t, 3)
	nodes.all("ACL SETUSER app on >pw ~a ~b +@all -flushdb")
	nodes[0].do("ACL SETUSER lonely on >pw ~* +@all")
	nodes[2].do("ACL SETUSER app -incr")
	admin := nodes[0].client(0)
	admin.expect("PING", "+PONG") // accepted before there is a password
	nodes[0].do("ACL SETUSER default >secret")

	c := nodes[0].client(0)
	c.expect("GET a;MGET a b;MULTI;DBSIZE;AUTH app wrong", "-NOAUTH...", "-NOAUTH...", "-NOAUTH...", "-NOAUTH...", "-WRONGPASS...")
	c.expect("HELLO 2 AUTH app pw SETNAME web;SET a 1;GET c;INCR a;FLUSHDB", "*[...", "+OK", "-NOPERM...", "-NOPERM...", "-NOPERM...")
	c.expect("MSET a 2 c 2;GET a", "-NOPERM...", `$"1"`)
	c.expect("MULTI;GET c;EXEC", "+OK", "-NOPERM...", "-EXECABORT...")
	c.expect("MULTI;SET a 5;INCR a;EXEC;GET a", "+OK", "+QUEUED", "+QUEUED", "-EXECABORT Transaction discarded because of: NOPERM...", `$"1"`)
	require.Regexp(t, `name=web .*user=app`, nodes[2].do("CLIENT LIST").Str)

	// A node on which the user may not start a transaction must not run its commands one by one.
	nodes[2].do("ACL SETUSER app +incr -multi")
	c.expect("MULTI;SET a 5;INCR a;EXEC;GET a", "+OK", "+QUEUED", "+QUEUED", "-EXECABORT Transaction discarded because of: NOPERM...", `$"1"`)

	c.expect("AUTH default secret;GET c;RESET;GET a", "+OK", "(null $)", "+RESET", "-NOAUTH...")
	c.expect("AUTH lonely pw;GET b;GET a", "+OK", "(null $)", "-WRONGPASS...", "closed")

	c = nodes[0].client(0)
	c.expect("AUTH app pw;GET a", "+OK", `$"1"`)
	admin.expect("CLIENT KILL USER app", ":1")
	c.receives("closed")

	c = nodes[0].client(0)
	c.expect("AUTH app pw;GET a", "+OK", `$"1"`)
	nodes[2].do("CLIENT KILL USER app")
	poll.Until(t, func() bool { return !strings.Contains(nodes[2].do("CLIENT LIST").Str, "user=app") }, "the node to close it")
	c.expect("SET a 2", "closed")
}

func TestTLS(t *testing.T) {
	t.Parallel()
	files, err := certgen.WriteFiles(t.TempDir())
	require.NoError(t, err)
	var nodes []*testserver.Server
	var ports []int
	for range 2 {
		port, err := testserver.FreePorts(2)
		require.NoError(t, err)
		n := start(t, append(files.Args(), "--tls-port", strconv.Itoa(port), "--proxy-tls-port", strconv.Itoa(port+1))...)
		nodes, ports = append(nodes, n.Server), append(ports, port)
	}
	require.NoError(t, testserver.Form(testserver.SplitAt(8001), nodes...))
	secure, err := tls.Dial("tcp", "127.0.0.1:"+strconv.Itoa(ports[0]+1), files.ClientConfig())
	require.NoError(t, err)
	defer secure.Close()
	_, err = secure.Write([]byte("MSET a 1 b 2\r\nBLPOP a2 0.01\r\nGET a\r\n"))
	require.NoError(t, err)
	replies := make([]byte, len("+OK\r\n*-1\r\n$1\r\n1\r\n"))
	_, err = io.ReadFull(secure, replies)
	require.NoError(t, err)
	require.Equal(t, "+OK\r\n*-1\r\n$1\r\n1\r\n", string(replies))
	clients, err := nodes[1].Do("CLIENT", "LIST")
	require.NoError(t, err)
	require.Contains(t, clients.Str, "laddr=127.0.0.1:"+strconv.Itoa(ports[1]), "the backend uses TLS")
}
