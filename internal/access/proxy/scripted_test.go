package proxy

import (
	"bufio"
	"bytes"
	"context"
	"fmt"
	"io"
	"net"
	"strings"
	"sync"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/cluster"
	"clusternode/internal/command/core"
	"clusternode/internal/command/families"
	"clusternode/internal/netx/mux"
	"clusternode/internal/netx/reactor"
	"clusternode/internal/redislog"
	"clusternode/resp"
	"clusternode/slots"
)

// The scripted cluster has the primaries a, b and c. Each owns the key of its own name, and the proxy runs on a.
var (
	usualSlots = [3]string{"10001-16383", "0-5000", "5001-10000"}
	bMovedToC  = [3]string{"10001-16383", "", "0-10000"}

	movedToC = "@MOVED 3300 " + nodeID("c")
	askC     = "@ASK 3300 " + nodeID("c")
)

const scriptedTimeout = time.Second

func nodeID(name string) string { return strings.Repeat(name, cluster.IDLen) }

// scene is one session whose client and backends the test plays. It implements Host.
type scene struct {
	core.Cluster
	t      testing.TB
	proxy  *Proxy
	group  *Group
	client *actor
	local  *actor
	actors []*actor

	mu     sync.Mutex
	view   *cluster.View
	links  map[string]net.Conn // by the node's name
	opened map[string][]reactor.Pipe
	down   map[string]bool
	split  SplitWrites
}

// play runs a script on a fake clock. It fails if the session sends anything else, even long after the script's end.
func play(t *testing.T, script func(s *scene)) {
	synctest.Test(t, func(t *testing.T) {
		s := newScene(t, reactor.Goroutines{})
		defer func() {
			s.local.pipe.Close()
			s.group.Close()
			time.Sleep(10 * scriptedTimeout)
		}()
		script(s)
		time.Sleep(10 * scriptedTimeout)
		for _, a := range s.actors {
			require.Empty(t, string(a.read()))
		}
		s.mu.Lock()
		defer s.mu.Unlock()
		for node, pipes := range s.opened {
			require.Empty(t, pipes, "unexpected backends on %s", node)
		}
	})
}

func newScene(t testing.TB, r reactor.Reactor) *scene {
	s := &scene{t: t, links: map[string]net.Conn{}, opened: map[string][]reactor.Pipe{},
		down: map[string]bool{}, split: SplitAlways}
	env := &core.Env{Table: core.NewTable(nil, families.All()...), Cluster: s}
	s.proxy = New(Options{Env: env, Host: s, Log: redislog.New(redislog.Options{Out: io.Discard})})
	s.assign(usualSlots)
	client, fromClient := reactor.Pair()
	node, toNode := reactor.Pair()
	s.client, s.local = s.actor(client), s.actor(node)
	s.group = s.proxy.NewGroup(r)
	s.group.Serve(Client{Pipe: fromClient, Local: openLogin{toNode}})
	return s
}

// assign publishes a view with the given slots of a, b and c.
func (s *scene) assign(ranges [3]string) {
	var conf []byte
	for i, flags := range []string{"myself,master", "master", "master"} {
		id := nodeID("abc"[i : i+1])
		conf = fmt.Appendf(conf, "%s 127.0.0.1:700%d@1700%[2]d %s - 0 0 %[2]d connected %[4]s\n", id, i+1, flags, ranges[i])
	}
	saved, err := cluster.ParseConf(conf)
	require.NoError(s.t, err)
	view := cluster.New(cluster.Config{NodeTimeout: scriptedTimeout, Port: 7001}, saved, 0, 1).Ready().View
	s.mu.Lock()
	s.view = view
	s.mu.Unlock()
	s.proxy.SetView(view)
}

func (s *scene) View() *cluster.View {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.view
}

func (s *scene) Limits() Limits {
	s.mu.Lock()
	defer s.mu.Unlock()
	return Limits{Parser: &anonymousLimits, NodeTimeout: scriptedTimeout, SplitWrites: s.split}
}

func (s *scene) HasShutDown(string) bool { return false }

func (s *scene) Redirect(string, slots.Tenant, int64, int64, []byte) {}

// Dial opens a link in memory.
func (s *scene) Dial(_ context.Context, addr string, _ bool) (net.Conn, error) {
	node := map[string]string{"127.0.0.1:7002": "b", "127.0.0.1:7003": "c"}[addr]
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.down[node] {
		return nil, syscall.ECONNREFUSED
	}
	near, far := net.Pipe()
	go s.serveLink(node, far)
	return memoryConn{near}, nil
}

// memoryConn gives netx.TCP a socket on which options have no effect.
type memoryConn struct{ net.Conn }

func (memoryConn) NetConn() net.Conn { return new(net.TCPConn) }

// serveLink ignores write errors, because the next read ends the link.
func (s *scene) serveLink(node string, nc net.Conn) {
	in := bufio.NewReader(nc)
	_, _ = in.ReadString('\n')
	_, _ = io.WriteString(nc, "@=0\r\n")
	var link *mux.Link
	link = mux.Accepted(reactor.Goroutines{}.Task(func() { _ = link.Flush(nc.Write) }))
	buf := make([]byte, 4096)
	for {
		n, err := in.Read(buf)
		if err != nil {
			return
		}
		channels, _ := link.Receive(buf[:n])
		s.mu.Lock()
		for _, channel := range channels {
			s.links[node] = nc
			s.opened[node] = append(s.opened[node], channel)
		}
		s.mu.Unlock()
	}
}

// accept returns the backend that the session has just opened on a node, which reports no positions.
func (s *scene) accept(node string) *actor {
	s.t.Helper()
	return s.acceptWith(node, "@=0")
}

// acceptWith is accept with a reply to "@proxy begin".
func (s *scene) acceptWith(node, begun string) *actor {
	s.t.Helper()
	synctest.Wait()
	s.mu.Lock()
	pipes := s.opened[node]
	delete(s.opened, node)
	s.mu.Unlock()
	require.Len(s.t, pipes, 1, "new backends on %s", node)
	return s.actor(pipes[0]).gets("@proxy begin", "@proxy client 1 client proxy", "@proxy boot").sends(begun, "@=0 1")
}

// cut breaks the link to a node, which still accepts new links.
func (s *scene) cut(node string) {
	s.mu.Lock()
	s.links[node].Close()
	s.mu.Unlock()
	synctest.Wait()
}

// setDown makes a node refuse or accept new links.
func (s *scene) setDown(node string, down bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.down[node] = down
}

// actor is the test's end of the client's connection or of a backend.
type actor struct {
	t    testing.TB
	pipe reactor.Pipe
}

func (s *scene) actor(pipe reactor.Pipe) *actor {
	a := &actor{s.t, pipe}
	s.actors = append(s.actors, a)
	return a
}

func crlf(lines ...string) string { return strings.Join(append(lines, ""), "\r\n") }

// aggregate returns a RESP aggregate without its last CRLF. Elements are bulk strings, unless they begin with a colon.
func aggregate(kind string, elements ...string) string {
	text := fmt.Sprint(kind, len(elements))
	for _, e := range elements {
		if e[0] != ':' {
			text += fmt.Sprint("\r\n$", len(e))
		}
		text += "\r\n" + e
	}
	return text
}

// sends writes lines, and lets the session react.
func (a *actor) sends(lines ...string) *actor {
	a.t.Helper()
	_, err := a.pipe.Write([]byte(crlf(lines...)))
	require.NoError(a.t, err)
	synctest.Wait()
	return a
}

func (a *actor) read() []byte {
	synctest.Wait()
	buf := make([]byte, 16<<10)
	n, _ := a.pipe.Read(buf) // see isClosed
	return buf[:n]
}

// gets requires that exactly these commands have arrived at a backend.
func (a *actor) gets(commands ...string) *actor {
	a.t.Helper()
	var got []string
	for rest := a.read(); len(rest) > 0; {
		args, n, err := new(resp.Parser).Next(rest, nil, &anonymousLimits)
		require.NoError(a.t, err)
		require.Positive(a.t, n)
		got = append(got, string(bytes.Join(args, []byte(" "))))
		rest = rest[n:]
	}
	require.Equal(a.t, commands, got)
	return a
}

// refuses sends replies that contain a refusal, and then lets the session resume the backend.
func (a *actor) refuses(lines ...string) {
	a.t.Helper()
	a.sends(lines...).gets("@proxy resume").sends("@=0")
}

// sees requires that exactly these lines have arrived at the client.
func (a *actor) sees(lines ...string) *actor {
	a.t.Helper()
	require.Equal(a.t, crlf(lines...), string(a.read()))
	return a
}

// isClosed requires that the session has closed the connection without further output.
func (a *actor) isClosed() {
	a.t.Helper()
	a.sees()
	require.ErrorIs(a.t, a.pipe.Err(), io.EOF)
}

// openLogin is the Local of a client that may run every command.
type openLogin struct{ pipe reactor.Pipe }

func (l openLogin) Pipe() reactor.Pipe                          { return l.pipe }
func (openLogin) Identity() *Identity                           { return &Identity{1, "client", "proxy"} }
func (openLogin) Report(Usage)                                  {}
func (openLogin) Authenticated() bool                           { return true }
func (openLogin) Tenant() slots.Tenant                          { return 0 }
func (openLogin) Denial(*core.Spec, [][]byte, int, bool) string { return "" }
func (openLogin) Redirected() bool                              { return false }
func (openLogin) Permits(*core.Spec, [][]byte, int) bool        { return true }

func (openLogin) Lend(*Queue) {}
