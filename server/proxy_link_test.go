package server

import (
	"fmt"
	"io"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/netx/mux"
	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
	"clusternode/internal/testing/testserver"
)

// onLinks runs a test with a proxy whose only link leads to the owner of all slots.
func onLinks(t *testing.T, f func(t *testing.T, front, owner *testNode)) {
	t.Parallel()
	onBothPaths(t, func(t *testing.T, start func(...string) *testNode) {
		front, owner := startLinked(t, start)
		f(t, front, owner)
	})
}

func startLinked(t *testing.T, start func(...string) *testNode) (front, owner *testNode) {
	front, owner = startWithProxy(t, start, "--io-threads", "1"), startWithProxy(t, start)
	owner.proxy = ""
	form(t, testserver.Shards(1), owner, front)
	poll.Until(t, func() bool { return !owner.s.table.Load().Closed(1) }, "the pinned database opens")
	return front, owner
}

func (n *testNode) breakLink() {
	id := regexp.MustCompile(`id=(\d+)`).FindStringSubmatch(n.admin("CLIENT", "LIST", "FLAGS", "L"))
	require.Equal(n.t, ":1", n.admin("CLIENT", "KILL", "ID", id[1]))
}

func TestClientsShareALink(t *testing.T) {
	testrun.Tier2(t)
	onLinks(t, func(t *testing.T, front, owner *testNode) {
		idle, blocked, slow := front.dial(), front.dial(), front.dial()
		idle.talk("SETRANGE large 9999999 x;WATCH n", ":10000000", "+OK")
		blocked.send("BLPOP", "list", "0")
		slow.send("GET", "large")
		for i := range 20 {
			require.Equal(t, ":"+strconv.Itoa(i+1), front.dial().do("INCR", "others"))
		}
		slow.skip(bulkSize(10_000_000))
		poll.Until(t, func() bool { return owner.s.clients.blocked.Load() == 1 && owner.s.counters.Clients.Load() == 1 })
		require.Equal(t, "23", owner.info("proxy", "proxy_linked_clients"))

		owner.breakLink()
		require.True(t, blocked.closed())
		poll.Until(t, func() bool {
			return owner.s.counters.LinkedClients.Load() == 0 && front.s.net.proxy.Stats.Links.Load() == 0
		})
		idle.talk("MULTI;INCR n;EXEC;INCR n;RPUSH list a;LLEN list", "+OK", "+QUEUED", "(null *)", ":1", ":1", ":1")

		owner.admin("CLIENT", "KILL", "TYPE", "normal")
		require.True(t, idle.closed())
		require.Equal(t, ":2", slow.do("INCR", "n"))
		require.Equal(t, "1", (&testNode{t: t, path: front.path}).info("proxy", "proxy_broken_links"))
	})
}

func TestClientsLeaveALink(t *testing.T) {
	testrun.Tier2(t)
	onLinks(t, func(t *testing.T, front, owner *testNode) {
		halfClosed := front.dial()
		halfClosed.raw(strings.Repeat(encode("SET", "k", "v"), 5000))
		halfClosed.endInput()
		require.Equal(t, strings.Repeat("+OK\r\n", 5000), halfClosed.rest())

		blocked, paused := front.dial(), front.dial()
		blocked.raw(encode("BLPOP", "list", "0") + encode("SET", "late", mebibyte+mebibyte))
		poll.Until(t, func() bool { return owner.s.clients.blocked.Load() == 1 })
		require.Equal(t, "+OK", owner.admin("CLIENT", "PAUSE", "1000000", "WRITE"))
		paused.raw(strings.Repeat(encode("INCR", "late"), 5000))
		poll.Until(t, func() bool { return owner.s.pause.Blocked.Load() == 1 })
		blocked.nc.Close()
		paused.nc.Close()
		poll.Until(t, func() bool {
			return owner.s.counters.LinkedClients.Load() == 0 && front.s.net.proxy.Stats.Clients.Load() == 0
		})
		require.Equal(t, "+OK", owner.admin("CLIENT", "UNPAUSE"))
		front.dial().talk("RPUSH list a;LLEN list;EXISTS late", ":1", ":1", ":0")
	})
}

// A command that had to wait for the proxy's view would be dropped, because the client has closed its side.
func TestProxyIsNeverBehindItsNode(t *testing.T) {
	t.Parallel()
	front := startWithProxy(t, func(directives ...string) *testNode { return startNode(t, false, directives...) })
	withoutSlots := front.s.bus.node.View()
	form(t, testserver.Shards(1), front)
	front.s.net.proxy.SetView(withoutSlots)
	c := front.dial()
	c.send("SET", "k", "v")
	c.endInput()
	require.Equal(t, "+OK\r\n", c.rest())
}

func TestOwnerClosesASlowReaderOnALink(t *testing.T) {
	testrun.Tier2(t)
	onLinks(t, func(t *testing.T, front, owner *testNode) {
		c := front.dial()
		c.talk("SETRANGE large 19999999 x;GET large", ":20000000")
		poll.Until(t, func() bool { return front.s.clientMemory() > 1<<20 })
		require.Equal(t, ":1", owner.admin("CLIENT", "KILL", "FLAGS", "p"))
		poll.Until(t, func() bool { return front.s.net.proxy.Stats.Clients.Load() == 0 })
	})
}

// A long script takes over the goroutine of its loop, in the middle of a task.
func TestLongScriptOnAPipe(t *testing.T) {
	testrun.Tier2(t)
	onLinks(t, func(t *testing.T, front, owner *testNode) {
		owner.proxy = fmt.Sprint("127.0.0.1:", owner.s.cfg.Int("proxy-port"))
		require.Equal(t, "+OK", owner.admin("CONFIG", "SET", "busy-reply-threshold", "100000"))
		for _, n := range []*testNode{front, owner} {
			c, other := n.dial(), n.dial()
			c.talk("SET k v;EVAL 'while true do end' 0;GET k")
			poll.Until(t, owner.s.scripting.hasLongScript)
			other.talk("SELECT 0;SET b 1", "+OK", "+OK")
			require.Equal(t, "+OK", owner.admin("SCRIPT", "KILL"))
			c.talk("", "+OK", "killed", `"v"`)
			poll.Until(t, func() bool { return !owner.s.scripting.hasLongScript() })
		}
	})
}

func TestTimeoutSparesClientsThatAreActiveOnALink(t *testing.T) {
	testrun.Tier2(t)
	onLinks(t, func(t *testing.T, front, owner *testNode) {
		blocked, subscriber := front.dial(), front.dial()
		subscriber.do("SUBSCRIBE", "news")
		blocked.send("BLPOP", "list", "0")
		poll.Until(t, func() bool { return owner.s.clients.blocked.Load() == 1 })
		idle, direct := front.dial(), owner.dial()
		idle.do("GET", "k")
		for _, timeout := range []string{"4", "0"} {
			for _, n := range []*testNode{front, owner} {
				require.Equal(t, "+OK", n.admin("CONFIG", "SET", "timeout", timeout))
			}
			require.True(t, idle.closed() && direct.closed())
		}
		front.dial().talk("RPUSH list a;PUBLISH news b", ":1", ":")
		blocked.talk("", `"a"`)
		subscriber.talk("", `"b"`)
	})
}

func TestHealthReportsARefusedLink(t *testing.T) {
	testrun.Tier2(t)
	onLinks(t, func(t *testing.T, front, owner *testNode) {
		admin := owner.dial()
		admin.talk("CONFIG SET maxclients 1", "+OK")
		c := front.dial()
		reported := func() bool { return strings.Contains(front.admin("INFO", "health"), "proxy_link_down") }
		require.Contains(t, c.do("GET", "k"), "max number of clients")
		poll.Until(t, reported)
		admin.talk("CONFIG SET maxclients 100", "+OK")
		poll.Until(t, func() bool { return !reported() })
	})
}

// rawLink is the proxy's side of a link.
type rawLink struct {
	*mux.Link
	c *testClient
}

// ask sends a command on a channel, and returns the first bytes of its output.
func (l rawLink) ask(channel *mux.Channel, command string) string {
	_, err := channel.Write([]byte(command + "\r\n"))
	require.NoError(l.c.t, err)
	require.NoError(l.c.t, l.Flush(l.c.nc.Write))
	for buf := make([]byte, 4096); ; {
		if n, err := channel.Read(buf); n > 0 || err != nil {
			return string(buf[:n])
		}
		n, err := l.c.in.Read(buf)
		require.NoError(l.c.t, err)
		_, err = l.Receive(buf[:n])
		require.NoError(l.c.t, err)
	}
}

func TestLinkGrantsNothing(t *testing.T) {
	t.Parallel()
	onBothPaths(t, func(t *testing.T, start func(...string) *testNode) {
		n := startWithProxy(t, start, "--requirepass", "pw", "--enable-debug-command", "local", "--maxclients", "3")
		n.proxy = ""
		n.dial().talk("AUTH pw;"+firstLink, "+OK", "unknown command")
		l := rawLink{mux.Dialed(func() {}), n.dial()}
		l.c.talk(firstLink, "@=0")
		open := func() *mux.Channel {
			channel, err := l.Open()
			require.NoError(t, err)
			return channel
		}
		first := open()
		require.Contains(t, l.ask(first, firstLink), "unknown command")
		require.Equal(t, "+OK\r\n", l.ask(first, "AUTH pw"))
		for _, command := range []string{"DEBUG SLEEP 0", "PSYNC ? -1", "SYNC", "MONITOR"} {
			require.Contains(t, l.ask(first, command), "own port")
		}
		require.Contains(t, l.ask(open(), "PING"), "NOAUTH")
		require.Contains(t, l.ask(open(), "PING"), "NOAUTH")
		require.Equal(t, errLinkedClients, l.ask(open(), "PING"))
		first.Close()
		require.NoError(t, l.Flush(l.c.nc.Write))
		poll.Until(t, func() bool { return n.s.counters.LinkedClients.Load() == 2 })
		require.Contains(t, l.ask(open(), "*11"), "unauthenticated multibulk length")

		_, _ = io.WriteString(l.c.nc, "FLUSHALL\r\n")
		require.True(t, l.c.closed())
		poll.Until(t, func() bool { return n.s.counters.LinkedClients.Load() == 0 })
	})
}

const (
	firstToken = "ABCDEFGHIJKLMNOPQRSTUVWXYZ"
	firstLink  = "@proxy link " + firstToken + " -"
)

// The node cannot see that the proxy has given up a link whose packets are lost.
func TestNewLinkReplacesALostLink(t *testing.T) {
	t.Parallel()
	onBothPaths(t, func(t *testing.T, start func(...string) *testNode) {
		n := startWithProxy(t, start)
		lost := rawLink{mux.Dialed(func() {}), n.dialOwn()}
		lost.c.talk(firstLink, "@=0")
		channel, _ := lost.Open()
		n.dialOwn().talk("@proxy link 2"+firstToken+" -", "@=0")
		require.Equal(t, "+PONG\r\n", lost.ask(channel, "PING"))
		n.dialOwn().talk("@proxy link 3"+firstToken+" "+firstToken, "@=0")
		require.True(t, lost.c.closed())
		poll.Until(t, func() bool { return n.s.counters.LinkedClients.Load() == 0 })
	})
}

// Only the owner records messages for subscribers that are moving, so a proxy with an outdated slot table must find it.
func TestReplicaRedirectsShardMessagesFromALink(t *testing.T) {
	t.Parallel()
	start := func(directives ...string) *testNode { return startNode(t, false, directives...) }
	owner, replica := startWithProxy(t, start, "--repl-diskless-sync-delay", "0"), startWithProxy(t, start)
	form(t, testserver.Shards(1), owner)
	require.NoError(t, testserver.Replicate(replica, owner))
	poll.Equal(t, ":0", func() string { return replica.admin("SPUBLISH", "c", "direct") })
	link := rawLink{mux.Dialed(func() {}), replica.dialOwn()}
	link.c.talk(firstLink, "@=0")
	channel, _ := link.Open()
	require.Contains(t, link.ask(channel, "SPUBLISH c relayed"), "MOVED")
}
