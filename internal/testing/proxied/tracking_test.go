//go:build integration

package proxied

import (
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testserver"
	"clusternode/slots"
)

const invalidatesAll = `>[$"invalidate" (null _)]`

func invalidates(key string) string { return `>[$"invalidate" *[$"` + key + `"]]` }

func (n *node) tracker(options string) *conn {
	c := n.client(0)
	c.expect("HELLO 3;CLIENT TRACKING ON "+options, "%[...", "+OK")
	return c
}

// nextAfterFlushes skips null invalidations, of which one event may cause several.
func (c *conn) nextAfterFlushes() string {
	for {
		if got := c.next(); got != invalidatesAll {
			return got
		}
	}
}

// killLinks closes the links that other nodes' proxies have opened.
func (n *node) killLinks() {
	for line := range strings.Lines(n.do("CLIENT LIST").Str) {
		if _, flags, _ := strings.Cut(line, " flags="); strings.Contains(strings.Fields(flags)[0], "L") {
			n.do("CLIENT KILL ID " + strings.TrimPrefix(strings.Fields(line)[0], "id="))
		}
	}
}

// formWithReplica returns a cluster whose fourth node replicates the first.
func formWithReplica(t *testing.T, directives ...string) cluster {
	nodes := form(t, 4, directives...)
	nodes[3].replicate(nodes[0])
	for _, n := range nodes {
		poll.Until(t, func() bool { return len(n.do("CLUSTER REPLICAS "+nodes[0].id).Elems) == 1 }, "the replica to be known")
		poll.Until(t, func() bool { return !strings.Contains(n.do("CLUSTER NODES").Str, "disconnected") }, "the bus links")
	}
	return nodes
}

func TestTrackingModes(t *testing.T) {
	t.Parallel()
	nodes := formWithReplica(t)
	writer, db := nodes[1].client(0), nodes.databaseOn(1)
	// A node sends its invalidations in order, so that of a key shows that none came for the one written before.
	changes := func(c *conn, keys ...string) {
		t.Helper()
		for _, key := range keys {
			writer.expect("SET {"+key+"}other 1;SET "+key+" 1", "+OK", "+OK")
			c.receives(invalidates(key))
		}
	}
	const others = "MGET {a}other {b}other {c}other"

	c := nodes[0].tracker("")
	c.expect("GET a;GET b;SELECT "+strconv.Itoa(db)+";GET k", "(null _)", "(null _)", "+OK", "(null _)")
	changes(c, "a", "b")
	c.expect("SET k 1", "+OK", invalidates("k"))
	c.expect("GET k;CLIENT TRACKING OFF;SET k 2;CLIENT GETREDIR;CLIENT CACHING YES", `$"1"`, "+OK", "+OK", ":-1", "-ERR CLIENT CACHING can be...")
	c.expect("SELECT 0;MULTI;CLIENT TRACKING ON NOLOOP;GET a;EXEC;GET c;SET c 1;GET b", "+OK", "+OK", "+QUEUED", "+QUEUED", `*[+OK $"1"]`, "(null _)", "+OK", `$"1"`)
	changes(c, "a", "b")

	c = nodes[0].tracker("OPTIN")
	require.Equal(t, "+OK", c.reply("CLIENT CACHING YES"))
	require.Contains(t, c.reply("CLIENT TRACKINGINFO"), "caching-yes")
	c.expect("MGET a c;"+others, "*[...", "*[...")
	c.expect("CLIENT CACHING YES;MULTI;PTTL b;GET b;EXEC;"+others, "+OK", "+OK", "+QUEUED", "+QUEUED", `*[:-1 $"1"]`, "*[...")
	changes(c, "a", "b", "c")
	c.expect("CLIENT CACHING YES;MULTI;PTTL a;PTTL b;MGET a b;EXEC", "+OK", "+OK", "+QUEUED", "+QUEUED", "+QUEUED", `*[:-1 :-1 *[$"1" $"1"]]`)
	changes(c, "a", "b")
	c.expect("MULTI;PTTL a;PTTL b;INCR a;EXEC", "+OK", "+QUEUED", "+QUEUED", "-CROSSSLOT...", "-EXECABORT...")

	optOut := nodes[0].tracker("OPTOUT")
	optOut.expect("CLIENT CACHING NO;"+others+";MGET a b c", "+OK", "*[...", "*[...")
	changes(optOut, "a", "b", "c")

	onReplica := nodes[3].tracker("BCAST PREFIX a PREFIX b NOLOOP")
	onReplica.expect("CLIENT TRACKING ON BCAST PREFIX c NOLOOP;CLIENT TRACKING ON;SET b 1;WAIT 1 0", "+OK", "-ERR You can't switch...", "+OK", ":1")
	changes(onReplica, "a", "b", "c")

	// CLIENT CACHING follows a command that is repeated after ASK.
	slot := strconv.Itoa(int(slots.Of([]byte("a"))))
	nodes[1].do("CLUSTER SETSLOT " + slot + " IMPORTING " + nodes[2].id)
	nodes[2].do("CLUSTER SETSLOT " + slot + " MIGRATING " + nodes[1].id)
	c.expect("CLIENT CACHING YES;GET {a}new;SET {a}new 1", "+OK", "(null _)", "+OK", invalidates("{a}new"))
}

func TestInvalidationsKeepTheCacheValid(t *testing.T) {
	t.Parallel()
	nodes := form(t, 3)
	c := nodes[0].tracker("")
	c.expect("MSET a 1 b 1 c 1", "+OK")

	// The read of {a}new and a waits, because only one of them has migrated. The value of c waits behind it.
	slot := strconv.Itoa(int(slots.Of([]byte("a"))))
	nodes[2].do("CLUSTER SETSLOT " + slot + " MIGRATING " + nodes[1].id)
	c.send("MGET c a {a}new")
	nodes[1].awaitInfo("tracking_total_keys", "1")
	nodes[1].do("SET c 2")
	for range 3 {
		retries := nodes[2].info("errorstat_TRYAGAIN")
		poll.Until(t, func() bool { return nodes[2].info("errorstat_TRYAGAIN") != retries }, "another attempt")
	}
	nodes[2].do("CLUSTER SETSLOT " + slot + " STABLE")
	c.receives(`*[$"1" $"1" (null _)]`, invalidates("c"))

	c.expect("GET c;BLPOP {c}list 0", `$"2"`)
	nodes[1].awaitInfo("blocked_clients", "1")
	nodes[2].do("SET a 2")
	c.receives(invalidates("a"))
	nodes[1].do("SET c 3")
	c.receives(invalidates("c"))
	nodes[1].do("RPUSH {c}list x")
	c.receives("*[...")

	nodes.move(slots.Of([]byte("f")), nodes[0], nodes[1])
	c.receives(invalidatesAll)
	broadcast := nodes[0].tracker("BCAST")
	nodes[2].killLinks()
	c.receives(invalidatesAll)
	broadcast.receives(invalidatesAll, invalidatesAll) // at the loss, and when it tracks there again
	c.expect("GET a", `$"2"`)
	nodes[2].do("SET a 3")
	c.receives(invalidates("a"))
	require.Equal(t, invalidates("a"), broadcast.nextAfterFlushes())
}

func TestTrackingRedirect(t *testing.T) {
	t.Parallel()
	nodes := formWithReplica(t)
	const message = `*[$"message" $"__redis__:invalidate" `
	for _, n := range nodes[:2] { // the tracker's own node, and another one
		resp2, resp3 := n.client(nodes.databaseOn(2)), n.client(0)
		id2, id3 := resp2.reply("CLIENT ID")[1:], resp3.reply("CLIENT ID")[1:]
		resp2.expect("SUBSCRIBE news;SUBSCRIBE __redis__:invalidate", "*[...", "*[...")
		resp3.expect("HELLO 3", "%[...")

		c := nodes[0].client(0)
		c.expect("CLIENT TRACKING ON REDIRECT "+id2+";CLIENT GETREDIR;EXISTS a;SET a 1", "+OK", ":"+id2, ":...", "+OK")
		resp2.receives(message + `*[$"a"]]`)
		c.expect("HELLO 3;CLIENT TRACKING ON REDIRECT "+id3+";EXISTS b;SET b 1", "%[...", "+OK", ":...", "+OK")
		resp3.receives(invalidates("b"))

		resp3.Close()
		poll.Equal(t, "", func() string { return n.do("CLIENT LIST ID " + id3).Str }, "the end of the target")
		c.expect("GET a;SET a 1", `$"1"`, "+OK", `>[$"tracking-redir-broken" :`+id3+"]")
		require.Contains(t, c.reply("CLIENT TRACKINGINFO"), "broken_redirect")
		c.expect("CLIENT TRACKING ON REDIRECT "+id3+";RESET", "-ERR The client ID you want...", "+RESET")
	}

	ordinary, err := testserver.Dial(nodes[0].Addr)
	require.NoError(t, err)
	defer ordinary.Close()
	nodes[0].client(0).expect("CLIENT TRACKING ON REDIRECT "+(&conn{ordinary, t}).reply("CLIENT ID")[1:], "-ERR The client ID you want...")

	target := nodes[1].client(nodes.databaseOn(2))
	nodes[3].tracker("REDIRECT " + target.reply("CLIENT ID")[1:])
	target.expect("SUBSCRIBE __redis__:invalidate", "*[...")
	nodes.move(slots.OfDatabase(nodes.databaseOn(2)), nodes[2], nodes[1])
	target.receives(message + "(null $)]")
	nodes[3].Crash()
	target.receives(message + "(null $)]")
}

func TestBlockedBroadcastClientIsClosedWithoutAPrimary(t *testing.T) {
	t.Parallel()
	nodes := form(t, 3)
	c := nodes[0].tracker("BCAST")
	c.send("BLPOP c 0")
	nodes[1].awaitInfo("blocked_clients", "1")
	nodes[2].killLinks()
	for reply := c.next(); reply != "closed"; reply = c.next() {
		require.Contains(t, reply, "invalidate")
	}
}
