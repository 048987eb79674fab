package all_test

import (
	"bytes"
	"crypto/sha1"
	"fmt"
	"io"
	"net"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/cli"
	"clusternode/config"
	"clusternode/internal/admin/client"
	"clusternode/internal/redislog"
	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testserver"
	"clusternode/internal/vfs"
	"clusternode/resp"
	"clusternode/server"
)

// patience bounds every wait. Only a failing test reaches it.
const patience = 2 * time.Minute

// node is a server in this process, which therefore has the types that the tests register.
type node struct {
	t               testing.TB
	dir, port, addr string
	conn            *testserver.Conn
	files           *pausingFS
	stop            func()
}

func start(t testing.TB, directives ...string) *node { return startIn(t, t.TempDir(), directives...) }

func startIn(t testing.TB, dir string, directives ...string) *node {
	port, err := testserver.FreePort()
	require.NoError(t, err)
	n := &node{t: t, dir: dir, port: strconv.Itoa(port), files: &pausingFS{FS: vfs.OS}}
	n.addr = net.JoinHostPort("127.0.0.1", n.port)
	cfg := config.New()
	_, err = cfg.Load(append(words{
		"--port", n.port, "--bind", "127.0.0.1", "--dir", dir, "--save", "", "--io-threads", "1",
		"--enable-debug-command", "yes", "--repl-diskless-sync-delay", "0",
	}, directives...), strings.NewReader(""))
	require.NoError(t, err)
	s, err := server.New(server.Options{Config: cfg, Log: redislog.New(redislog.Options{Out: io.Discard}), FS: n.files})
	require.NoError(t, err)
	s.Start()
	n.stop = sync.OnceFunc(func() {
		require.NoError(t, s.Shutdown(server.ShutdownFlags{NoSave: true, Now: true, Force: true}))
		<-s.Done()
	})
	t.Cleanup(n.stop)
	n = n.connect()
	n.awaitInfo("loading", "0")
	return n
}

// connect returns the node with a new connection.
func (n node) connect() *node {
	var err error
	n.conn, err = testserver.DialWithin(n.addr, patience)
	require.NoError(n.t, err)
	n.t.Cleanup(func() { _ = n.conn.Close() })
	return &n
}

// try returns the reply, which may be an error.
func (n *node) try(args ...string) resp.Value {
	n.t.Helper()
	v, err := n.conn.Do(args...)
	require.NoError(n.t, err)
	return v
}

func (n *node) do(args ...string) resp.Value {
	n.t.Helper()
	v := n.try(args...)
	require.False(n.t, v.IsError(), "%.40q: %s", args, v.Str)
	return v
}

func (n *node) pipeline(commands []words) {
	n.t.Helper()
	var b []byte
	for _, args := range commands {
		b = testserver.AppendCommand(b, args...)
	}
	sent := make(chan error, 1)
	go func() { sent <- n.conn.SendRaw(b) }()
	for _, args := range commands {
		v, err := n.conn.Receive()
		require.NoError(n.t, err)
		require.False(n.t, v.IsError(), "%.40q: %s", args, v.Str)
	}
	require.NoError(n.t, <-sent)
}

func (n *node) info(field string) string { return client.InfoField(n.do("INFO").Str, field) }

func (n *node) awaitInfo(field, want string) {
	n.t.Helper()
	poll.Until(n.t, func() bool { return n.info(field) == want }, field+":"+want)
}

// keyState is what must survive a copy of a key.
type keyState struct{ Type, ExpireAt, Digest, Content string }

type state map[string]keyState

func (n *node) keyState(typ, key string) keyState {
	if n.do("TYPE", key).Str == "none" { // some types refuse to read a missing key
		return keyState{Type: "none"}
	}
	return keyState{
		Type:     n.do("TYPE", key).Str,
		ExpireAt: n.do("PEXPIRETIME", key).Str,
		Digest:   n.do("DEBUG", "DIGEST-VALUE", key).Elems[0].Str,
		Content:  fmt.Sprintf("%x", sha1.Sum(testserver.AppendValue(nil, n.do(samples[typ].read(key)...)))),
	}
}

func (n *node) state() state {
	s := state{}
	eachKey(func(typ, key string) { s[key] = n.keyState(typ, key) })
	return s
}

// tool runs `clusternode cluster`.
func tool(t *testing.T, status int, args ...string) string {
	t.Helper()
	var out bytes.Buffer
	got := cli.Run(t.Context(), args, cli.Streams{In: strings.NewReader(""), Out: &out, Err: &out, Getenv: func(string) string { return "" }})
	require.Equal(t, status, got, out.String())
	return out.String()
}

// pausingFS can stop a snapshot at its first write to a file.
type pausingFS struct {
	vfs.FS
	mu             sync.Mutex
	reached, allow chan struct{}
}

// pause makes the next Create close reached, and wait for resume.
func (p *pausingFS) pause() (reached <-chan struct{}, resume func()) {
	p.mu.Lock()
	defer p.mu.Unlock()
	allow := make(chan struct{})
	p.reached, p.allow = make(chan struct{}), allow
	return p.reached, sync.OnceFunc(func() { close(allow) })
}

func (p *pausingFS) Create(name string) (vfs.File, error) {
	p.mu.Lock()
	reached, allow := p.reached, p.allow
	p.reached = nil
	p.mu.Unlock()
	if reached != nil {
		close(reached)
		<-allow
	}
	return p.FS.Create(name)
}
