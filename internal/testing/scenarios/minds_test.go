//go:build oracle

package scenarios

import (
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"clusternode/internal/testing/testserver"

	"github.com/stretchr/testify/require"
)

// TestChangesItsMind sends a node from primary to primary and back to none, in the middle of whatever it is doing; in the end
// it has what its last primary has.
func TestChangesItsMind(t *testing.T) {
	t.Parallel()
	forPairs(t, somePairs, func(t *testing.T, p pair) {
		a, b := p.startPrimary(t), p.startPrimary(t)
		fill(t, a, mixed{keys: 3000, seed: 1})
		fill(t, b, mixed{keys: 3000, seed: 2})
		la, lb := newLink(t, a.Addr), newLink(t, b.Addr)
		la.slow(3 * time.Millisecond)
		lb.slow(3 * time.Millisecond)
		replica := p.startReplica(t)
		replica.do("SET", "own", "1")
		for i := range 15 {
			replica.obeys("REPLICAOF", "127.0.0.1", la.port())
			time.Sleep(time.Duration(i*7) * time.Millisecond)
			replica.obeys("REPLICAOF", "127.0.0.1", lb.port())
			time.Sleep(time.Duration(i*5) * time.Millisecond)
			if i%3 == 0 {
				replica.obeys("REPLICAOF", "NO", "ONE")
				replica.do("SET", "own", strconv.Itoa(i))
			}
		}
		replica.obeys("REPLICAOF", "127.0.0.1", la.port())
		same(a, replica)
		require.Equal(t, "", replica.text("GET", "own"))
		for _, n := range []*node{a, b} {
			n.await("rdb_bgsave_in_progress", "0")
		}
		b.await("connected_slaves", "0")
		a.await("connected_slaves", "1")
	})
}

// obeys repeats a command that is refused while data is loaded.
func (n *node) obeys(args ...string) {
	n.t.Helper()
	n.until("OK", func() bool {
		text := n.text(args...)
		require.True(n.t, text == "OK" || strings.HasPrefix(text, "LOADING "), text)
		return text == "OK"
	})
}

// TestDemotion: clients that wait on a primary hear that it became a replica.
func TestDemotion(t *testing.T) {
	t.Parallel()
	forServers(t, func(t *testing.T, bin testserver.Binary) {
		a, b := start(t, bin), start(t, bin)
		b.do("RPUSH", "list", "of the new primary")
		waiting := a.conn()
		require.NoError(t, waiting.Send("BLPOP", "list", "0"))
		a.await("blocked_clients", "1")
		a.follow(b)
		v, err := waiting.Receive()
		require.NoError(t, err)
		require.Equal(t, "UNBLOCKED force unblock from blocking operation, instance state changed (master -> replica?)", v.Str)
		same(b, a)
		require.Equal(t, "1", b.text("LLEN", "list"))
	})
}

// TestRewrittenConfig: REPLICAOF at run time is kept by CONFIG REWRITE, in the file that the next start reads.
func TestRewrittenConfig(t *testing.T) {
	t.Parallel()
	forServers(t, func(t *testing.T, bin testserver.Binary) {
		primary := start(t, bin, "--requirepass", "secret")
		fill(t, primary, mixed{keys: 100})
		file := filepath.Join(t.TempDir(), "redis.conf")
		require.NoError(t, os.WriteFile(file, []byte("enable-debug-command yes\nreplica-announce-ip 127.0.0.9\nreplica-announce-port 4242\n"), 0o644))
		replica := startWith(t, bin, file)
		replica.do("CONFIG", "SET", "masterauth", "secret")
		replica.follow(primary)
		require.Contains(t, primary.info("slave0"), "ip=127.0.0.9,port=4242,state=online")
		replica.do("CONFIG", "REWRITE")
		text, err := os.ReadFile(file)
		require.NoError(t, err)
		require.Contains(t, string(text), "replicaof 127.0.0.1 "+primary.port())
		require.Regexp(t, `(masterauth|primaryauth) "?secret"?\n`, string(text))

		replica.Crash()
		require.NoError(t, replica.Restart())
		same(primary, replica)

		replica.promote()
		replica.do("CONFIG", "REWRITE")
		text, err = os.ReadFile(file)
		require.NoError(t, err)
		require.NotContains(t, string(text), "\nreplicaof 127.0.0.1")
	})
}

// startWith starts a node from a file; the directives come by CONFIG SET, so that CONFIG REWRITE has a file to write.
func startWith(t *testing.T, bin testserver.Binary, file string) *node {
	port, err := testserver.FreePort()
	require.NoError(t, err)
	text, err := os.ReadFile(file)
	require.NoError(t, err)
	head := "port " + strconv.Itoa(port) + "\nbind 127.0.0.1\nsave \"\"\n"
	require.NoError(t, os.WriteFile(file, append([]byte(head), text...), 0o644))
	return &node{t: t, Server: testserver.Start(t, bin, testserver.Options{Verb: file, Port: port})}
}

// TestSlowReplica: a replica on a link that is slower than the writes gets a copy in the end, however small the buffers are,
// because a copy that was overtaken is not begun again and again under a primary that is quiet.
func TestSlowReplica(t *testing.T) {
	t.Parallel()
	forPairs(t, somePairs, func(t *testing.T, p pair) {
		primary := p.startPrimary(t, "--client-output-buffer-limit", "replica 2mb 0 0", "--repl-backlog-size", "1mb")
		fill(t, primary, mixed{keys: 20_000})
		replica := p.startReplica(t)
		l := newLink(t, primary.Addr)
		l.slow(20 * time.Millisecond)
		replica.do("REPLICAOF", "127.0.0.1", l.port())
		replica.await("master_sync_in_progress", "1")
		big := strings.Repeat("x", 100_000)
		for i := range 60 {
			primary.do("SET", "big:"+strconv.Itoa(i), big)
		}
		same(primary, replica)
	})
}
