package server

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"

	"clusternode/internal/netx/reactor"
	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
)

// withGroups gives f more clients of one loop than fit in a group.
func withGroups(t *testing.T, f func(t *testing.T, n *testNode, clients []*testClient)) {
	for _, directives := range []string{"--io-uring no", "--io-uring auto", "--appendonly yes", "--io-uring auto --appendonly yes"} {
		t.Run(directives, func(t *testing.T) {
			n := startNode(t, false, strings.Fields("--io-threads 1 "+directives)...)
			clients := make([]*testClient, reactor.MaxBatch+6)
			for i := range clients {
				clients[i] = n.dial()
				require.Equal(t, "+PONG", clients[i].do("PING"))
			}
			f(t, n, clients)
		})
	}
}

// inOneRound stops the loop while send runs, so that it finds all input at once.
func (n *testNode) inOneRound(send func()) {
	stopped, resume := make(chan struct{}), make(chan struct{})
	defer close(resume)
	n.s.loops[0].post(message{kind: messageCall, call: func() { close(stopped); <-resume }})
	<-stopped
	send()
}

func TestGroupedInputOfEveryLength(t *testing.T) {
	testrun.Tier2(t)
	withGroups(t, func(t *testing.T, n *testNode, clients []*testClient) {
		for _, size := range []int{1, groupedInput - len(clients), 1, 1, 20_000, 1} {
			value := func(i int) string { return strings.Repeat(string(rune('a'+i%26)), size+i) }
			n.inOneRound(func() {
				for i, c := range clients {
					c.raw(encode("ECHO", value(i)) + "*1\r\n$4\r\nPI"[:i%2*10])
				}
			})
			for i, c := range clients {
				require.Equal(t, fmt.Sprintf("$%q", value(i)), c.read())
				if i%2 == 1 {
					c.raw("NG\r\n")
					require.Equal(t, "+PONG", c.read())
				}
			}
		}
	})
}

// epoll does not report input again that was read together with a script that leaves the loop.
func TestGroupSurvivesLongScripts(t *testing.T) {
	testrun.Tier2(t)
	withGroups(t, func(t *testing.T, n *testNode, clients []*testClient) {
		isScript := func(i int) bool { return i == 5 || i == 6 || i == 40 }
		for turn := 1; turn <= 2; turn++ { // the second must not overwrite the scripts' input
			n.inOneRound(func() {
				for i, c := range clients {
					if !isScript(i) {
						c.send("INCRBY", fmt.Sprint("{count}", i), fmt.Sprint(i))
					} else if turn == 1 {
						script := fmt.Sprint(luaAwaitGo, "return KEYS[1] --", i)
						c.raw(encode("EVAL", script, "1", fmt.Sprint(i)) + encode("ECHO", "next"))
					}
				}
			})
			for i, c := range clients {
				if !isScript(i) {
					require.Equal(t, fmt.Sprint(":", turn*i), c.read())
				}
			}
		}
		clients[0].do("SUBSCRIBE", "go")
		for i, c := range clients {
			if isScript(i) {
				require.Equal(t, fmt.Sprintf(`$"%d"`, i), c.read())
				require.Equal(t, `$"next"`, c.read())
			}
		}
	})
}

func TestConnectionsEndWithinAGroup(t *testing.T) {
	withGroups(t, func(t *testing.T, n *testNode, clients []*testClient) {
		n.inOneRound(func() {
			for i, c := range clients {
				switch i % 5 {
				case 0:
					require.NoError(t, c.nc.Close())
				case 1:
					c.send("SET", fmt.Sprint(i), "v")
					c.endInput()
				case 2:
					c.raw(encode("QUIT") + encode("SET", "late", "v"))
				default:
					c.send("SET", fmt.Sprint(i), "v")
				}
			}
		})
		for i, c := range clients {
			if i%5 > 0 {
				require.Equal(t, "+OK", c.read())
			}
		}
		poll.Until(t, func() bool { return int(n.s.counters.Clients.Load()) == len(clients)/5*2 })
		require.Equal(t, fmt.Sprint(":", len(clients)/5*3), clients[3].do("DBSIZE"))
	})
}

// Sockets fill up at some point of a grouped write. No byte is lost or sent twice.
func TestGroupedWritesToFullSockets(t *testing.T) {
	testrun.Tier2(t)
	withGroups(t, func(t *testing.T, n *testNode, clients []*testClient) {
		clients = clients[:6]
		setSendBuffers := func(size int) {
			n.s.onLoop(nil, n.s.loops[0], func() {
				n.s.loops[0].each(func(c *conn) { _ = unix.SetsockoptInt(c.tr.fd(), unix.SOL_SOCKET, unix.SO_SNDBUF, size) })
			})
		}
		setSendBuffers(4096)
		value := func(i, turn int) string { return fmt.Sprintf("%d%01900d", i, turn) }
		turns := 0
		for ; n.unsentBytes() < 100_000; turns++ {
			n.inOneRound(func() {
				for i, c := range clients {
					c.send("ECHO", value(i, turns))
				}
			})
		}
		setSendBuffers(1 << 20)
		for i, c := range clients {
			for turn := range turns {
				require.Equal(t, fmt.Sprintf("$%q", value(i, turn)), c.read())
			}
			require.Equal(t, "+PONG", c.do("PING"))
		}
	})
}
