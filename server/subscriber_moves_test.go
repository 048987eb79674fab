package server

import (
	"fmt"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
	"clusternode/internal/testing/testserver"
	"clusternode/slots"
)

// numberedMessages is a publisher that counts upwards, and a subscriber that expects each number once and in order.
type numberedMessages struct {
	name           string
	sent, received atomic.Int64
	failure        atomic.Pointer[string]
}

func (m *numberedMessages) fail(what ...any) {
	m.failure.CompareAndSwap(nil, new(fmt.Sprintln(what...)))
}

func (m *numberedMessages) publish(c *testserver.Conn, format string) {
	for pace := time.Tick(10 * time.Millisecond); m.failure.Load() == nil; <-pace {
		v, err := c.Do(strings.Fields(fmt.Sprintf(format, m.sent.Load()))...)
		if err != nil || strings.HasPrefix(v.String(), "-") {
			m.fail("publishing:", v, err)
		}
		m.sent.Add(1)
	}
}

// awaitMore waits until the subscriber has all messages so far, and some later ones.
func (m *numberedMessages) awaitMore(t *testing.T, step string) {
	want := m.sent.Load() + 10
	poll.Until(t, func() bool { return m.received.Load() > want || m.failure.Load() != nil }, step+": "+m.name)
	if failure := m.failure.Load(); failure != nil {
		t.Fatalf("after %s: %s: %s", step, m.name, *failure)
	}
}

// receive requires the order only if ordered is set, because messages that different nodes publish have none.
func (m *numberedMessages) receive(c *testserver.Conn, ordered bool, repeated string) {
	early := map[int64]bool{}
	for m.failure.Load() == nil {
		v, err := c.Receive()
		if err != nil || len(v.Elems) < 3 {
			m.fail("receiving:", v, err)
			return
		}
		if !strings.HasSuffix(v.Elems[0].Str, "message") {
			continue
		}
		_, digits, _ := strings.Cut(v.Elems[len(v.Elems)-1].Str, "#")
		n, _ := strconv.ParseInt(digits, 10, 64)
		if want := m.received.Load(); n < want || early[n] || ordered && n > want {
			m.fail("got", v, "instead of", want)
		}
		for early[n] = true; early[m.received.Load()]; {
			m.received.Add(1)
		}
		if n%4 == 0 { // the session must also cope with commands during a move
			_ = c.Send(strings.Fields(repeated)...)
		}
	}
}

// subscriberCount repeats a PUBSUB command, and expects the same reply each time.
type subscriberCount struct {
	name, query, want string
	replies           atomic.Int64
	wrong             atomic.Pointer[string]
}

func (n *subscriberCount) repeat(c *testserver.Conn) {
	for pace := time.Tick(2 * time.Millisecond); n.wrong.Load() == nil; <-pace {
		v, err := c.Do(strings.Fields(n.query)...)
		if err != nil || v.String() != n.want {
			n.wrong.Store(new(fmt.Sprint(v, err)))
		}
		n.replies.Add(1)
	}
}

func (n *subscriberCount) awaitMore(t *testing.T, step string) {
	want := n.replies.Load() + 2
	poll.Until(t, func() bool { return n.replies.Load() >= want || n.wrong.Load() != nil }, step+": "+n.query)
	if wrong := n.wrong.Load(); wrong != nil {
		t.Fatalf("after %s: %s;%s replied %s instead of %s", step, n.name, n.query, *wrong, n.want)
	}
}

func TestSubscribersFollowTheirSlots(t *testing.T) {
	testrun.Tier3(t)
	t.Parallel()
	onBothPaths(t, func(t *testing.T, start func(...string) *testNode) {
		directives := []string{"--cluster-databases", "2", "--cluster-pinned-from", "1", "--notify-keyspace-events", "E$", "--repl-diskless-sync-delay", "0"}
		tc := startTenantClusterWith(t, start, 1, directives...)
		slot, tag := slots.OfDatabase(1), ""
		for i := 0; slots.Of([]byte(tag)) != slot; i++ {
			tag = fmt.Sprintf("{%d}", i)
		}
		number := strconv.Itoa(int(slot))
		ofTenant := strconv.Itoa(int(tc.add("pinned").Slot()))
		tc.add("sharded", "SHARDED")
		for _, name := range []string{"pinned", "sharded"} {
			tc.change("SET", name, "notify-keyspace-events", "E$")
		}

		var running sync.WaitGroup
		t.Cleanup(running.Wait)
		connect := func(commands string) *testserver.Conn {
			c, err := testserver.Dial(tc.nodes[2].proxy)
			require.NoError(t, err)
			t.Cleanup(func() { c.Close() })
			for command := range strings.SplitSeq(commands, ";") {
				v, err := c.Do(strings.Fields(command)...)
				require.NoError(t, err)
				require.NotEqual(t, byte('-'), v.String()[0], v)
			}
			return c
		}
		var all []*numberedMessages
		var counts []*subscriberCount
		for i, password := range []string{"pinned-password", "sharded-password", adminPassword, adminPassword} {
			db := strconv.Itoa(i % 2)
			login := "AUTH " + password + ";SELECT " + db
			for subscribe, publish := range map[string]string{
				"SUBSCRIBE c" + db:                       "PUBLISH c" + db + " #%d",
				"PSUBSCRIBE p" + db + "*":                "PUBLISH p" + db + "x #%d",
				"SSUBSCRIBE " + tag + db:                 "SPUBLISH " + tag + db + " #%d",
				"PSUBSCRIBE __keyevent@" + db + "__:se*": "SET " + tag + "#%d v",
			} {
				m := &numberedMessages{name: login + ";HELLO " + strconv.Itoa(2+len(publish)%2) + ";" + subscribe}
				subscriber, publisher := connect(m.name), connect(login)
				running.Go(func() { m.receive(subscriber, i == 0, subscribe) })
				running.Go(func() { m.publish(publisher, publish) })
				all = append(all, m)
			}
			counts = append(counts,
				&subscriberCount{name: login, query: "PUBSUB NUMSUB c" + db, want: `*[$"c` + db + `" :1]`},
				&subscriberCount{name: login, query: "PUBSUB SHARDNUMSUB " + tag + db, want: `*[$"` + tag + db + `" :1]`})
		}
		counts = append(counts,
			&subscriberCount{name: "AUTH pinned-password", query: "PUBSUB CHANNELS", want: `*[$"c0"]`},
			&subscriberCount{name: "AUTH pinned-password", query: "PUBSUB NUMPAT", want: ":2"},
			&subscriberCount{name: "AUTH " + adminPassword, query: "PUBSUB NUMPAT", want: ":4"})
		for _, n := range counts {
			c := connect(n.name)
			running.Go(func() { n.repeat(c) })
		}
		id := func(node int) string { return tc.nodes[node].s.bus.node.View().MyID() }
		awaitOwner := func(node int, step string) {
			poll.Until(t, func() bool {
				table := tc.nodes[2].s.table.Load()
				return table.Owner(slot) != slots.NoNode && table.Node(table.Owner(slot)).ID == id(node)
			}, step)
			for _, m := range all {
				m.awaitMore(t, step)
			}
			for _, n := range counts {
				n.awaitMore(t, step)
			}
		}
		migrate := func(from, to int) {
			poll.Equal(t, "+OK", func() string {
				return tc.do(from, "CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", ofTenant, ofTenant, number, number, "NODE", id(to))
			})
			awaitOwner(to, fmt.Sprint("the migration to node ", to))
		}
		awaitReplica := func(node int) {
			poll.Contains(t, "master_link_status:up", func() string { return tc.do(node, "INFO", "replication") })
		}
		awaitOwner(0, "the start")
		migrate(0, 1)
		migrate(1, 0)
		poll.Equal(t, "+OK", func() string { return tc.do(1, "CLUSTER", "REPLICATE", id(0)) })
		awaitReplica(1)
		require.Equal(t, "+OK", tc.do(1, "CLUSTER", "FAILOVER"))
		awaitOwner(1, "the failover")
		awaitReplica(0)
		require.NoError(t, tc.nodes[1].s.Shutdown(ShutdownFlags{}))
		<-tc.nodes[1].s.Done()
		awaitOwner(0, "the shutdown")
		migrate(0, 2)
	})
}

func TestPubSubOfAMovedTenantNeedsNoThirdNode(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	tc := startTenantCluster(t, 1)
	slot := tc.add("app").Slot()
	c := tc.login(0, "app")
	number, target := strconv.Itoa(int(slot)), tc.nodes[1].s.bus.node.View().MyID()
	poll.Equal(t, "+OK", func() string {
		return tc.do(0, "CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", number, number, "NODE", target)
	})
	poll.Until(t, func() bool {
		table := tc.nodes[0].s.table.Load()
		return table.Owner(slot) != slots.NoNode && table.Node(table.Owner(slot)).ID == target
	}, "the migration")
	require.Equal(t, "+OK", tc.admin(2).do("CONFIG", "SET", "maxclients", "1")) // this connection stays open
	require.Equal(t, `*[$"news" :0]`, c.do("PUBSUB", "NUMSUB", "news"))
}
