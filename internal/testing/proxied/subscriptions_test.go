//go:build integration

package proxied

import (
	"fmt"
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
	"clusternode/slots"
)

func confirms(event, name string, count int) string {
	return fmt.Sprintf("*[$%q $%q :%d]", event, name, count)
}

func TestKeyspaceNotificationsArriveOnce(t *testing.T) {
	t.Parallel()
	nodes := formWithReplica(t, "--notify-keyspace-events", "E$")
	db := nodes.databaseOn(1)
	writer, pinnedWriter := nodes[2].client(0), nodes[2].client(db)
	// A PUBLISH that is still on its way to a node would reach the subscriber of a later round.
	awaitBus := func() {
		var witnesses []*conn
		for _, n := range []*node{nodes[0], nodes[2], nodes[3]} {
			c := n.client(0)
			c.expect("SUBSCRIBE fence", "*[...")
			witnesses = append(witnesses, c)
		}
		nodes[1].do("PUBLISH fence now")
		for _, c := range witnesses {
			c.receives(`*[$"message" $"fence" $"now"]`)
		}
	}
	for _, c := range []*conn{nodes[0].client(0), nodes[3].client(0), nodes[0].client(nodes.databaseOn(2))} {
		for _, pattern := range []string{"*", "__key*@*__:*"} {
			event := func(db int, text string) string {
				return fmt.Sprintf(`*[$"pmessage" $%q $"__keyevent@%d__:set" $%q]`, pattern, db, text)
			}
			c.expect("SUBSCRIBE x;PSUBSCRIBE "+pattern, confirms("subscribe", "x", 1), confirms("psubscribe", pattern, 2))
			require.Equal(t, "0", nodes[1].do("PUBLISH __keyevent@0__:set published").Str, "a mirror is not a subscriber")
			c.receives(event(0, "published"))
			nodes[2].client(0).expect("SET b 1;WAIT 1 0", "+OK", ":1")
			c.receives(event(0, "b"))
			for _, key := range []string{"a", "c"} {
				writer.expect("SET "+key+" 1", "+OK")
				c.receives(event(0, key))
			}
			pinnedWriter.expect("SET k 1", "+OK")
			c.receives(event(db, "k"))
			c.expect("PUNSUBSCRIBE;UNSUBSCRIBE;MSET a 1 b 1 c 1", confirms("punsubscribe", pattern, 1), confirms("unsubscribe", "x", 0), "+OK")
			awaitBus()
		}
	}

	// A subscription from a transaction, whose messages flow while the client is blocked.
	c := nodes[0].client(db)
	c.expect("HELLO 3;MULTI;SUBSCRIBE __keyevent@0__:set;EXEC;BLPOP list 0", "%[...", "+OK", "+QUEUED", "*[>[...")
	nodes[1].awaitInfo("blocked_clients", "1")
	for _, key := range []string{"a", "b", "c"} {
		writer.expect("SET "+key+" 1", "+OK")
		c.receives(`>[$"message" $"__keyevent@0__:set" $"` + key + `"]`)
	}

	// They also flow while a pipeline waits for another node.
	c = nodes[0].client(0)
	c.expect("HELLO 3;SUBSCRIBE news;GET a", "%[...", ">[...", `$"1"`)
	nodes[2].do("CLIENT PAUSE 600000 WRITE")
	c.send("SET a 2;GET b")
	nodes[2].awaitInfo("blocked_clients", "1")
	nodes[0].do("PUBLISH news now")
	c.receives(`>[$"message" $"news" $"now"]`)
	nodes[2].do("CLIENT UNPAUSE")
	c.receives("+OK", `$"1"`)
}

func TestShardChannelsInAnySlots(t *testing.T) {
	t.Parallel()
	nodes := form(t, 3)
	c, publisher := nodes[0].client(0), nodes[1].client(0)
	c.expect("SSUBSCRIBE a b c a;PING;GET a;NOSUCH", confirms("ssubscribe", "a", 1), confirms("ssubscribe", "b", 2), confirms("ssubscribe", "c", 3),
		confirms("ssubscribe", "a", 3), `*[$"pong" $""]`, "-ERR Can't execute 'get'...", "-ERR unknown command...")
	c.expect("SUBSCRIBE a;UNSUBSCRIBE", confirms("subscribe", "a", 1), confirms("unsubscribe", "a", 0))
	for _, name := range []string{"a", "b", "c"} {
		publisher.expect("SPUBLISH "+name+" hello", ":1")
		c.receives(`*[$"smessage" $"` + name + `" $"hello"]`)
	}
	c.expect("SUNSUBSCRIBE c none;SUNSUBSCRIBE;SUNSUBSCRIBE;EXISTS a b c", confirms("sunsubscribe", "c", 2), confirms("sunsubscribe", "none", 2),
		confirms("sunsubscribe", "a", 1), confirms("sunsubscribe", "b", 0), `*[$"sunsubscribe" (null $) :0]`, ":0")
	c.expect("HELLO 3;SSUBSCRIBE a;SELECT "+strconv.Itoa(nodes.databaseOn(1))+";SUNSUBSCRIBE a", "%[...", ">[...", "+OK", `>[$"sunsubscribe" $"a" :0]`)
	publisher.expect("SPUBLISH a hello", ":0")
}

func TestOnlySubscribersThatMayMissMessagesAreClosed(t *testing.T) {
	t.Parallel()
	nodes := formWithReplica(t, "--enable-debug-command", "yes")
	subscriber := func(command string) *conn {
		c := nodes[1].client(0)
		c.expect(command, "*[...")
		return c
	}
	open := func(clients ...*conn) {
		t.Helper()
		for _, c := range clients {
			c.expect("PING;PING", `*[$"pong" $""]`, `*[$"pong" $""]`)
		}
	}
	news, all, events := subscriber("SUBSCRIBE news"), subscriber("PSUBSCRIBE *"), subscriber("SUBSCRIBE __keyevent@0__:del")
	shardA, shardB, keyB := subscriber("SSUBSCRIBE a"), subscriber("SSUBSCRIBE b"), subscriber("SUBSCRIBE __keyspace@0__:b")

	nodes.move(slots.Of([]byte("b")), nodes[0], nodes[2])
	open(news, all, events, shardA, shardB, keyB)

	nodes[3].do("CLUSTER FAILOVER")
	nodes.awaitOwner(0, nodes[3])
	open(news, all, events, shardA)

	nodes[2].killLinks()
	events.receives("closed")
	shardA.receives("closed")
	open(news, all)

	// The links stay down for a moment, which a slow machine may miss.
	events = subscriber("SUBSCRIBE __keyevent@0__:del")
	poll.Until(t, func() bool {
		nodes[2].do("DEBUG CLUSTERLINK KILL ALL " + nodes[1].id)
		nodes[2].do("PUBLISH news lost")
		return news.next() == "closed"
	}, "a lost message")
	open(events)

	news = subscriber("SUBSCRIBE news")
	nodes[0].Crash()
	news.receives("closed")
}

func TestNotificationsOfAKeyByKeyMigration(t *testing.T) {
	t.Parallel()
	nodes := form(t, 4, "--notify-keyspace-events", "KE$")
	all, one, writer := nodes[1].client(0), nodes[1].client(0), nodes[1].client(0)
	all.expect("SUBSCRIBE __keyevent@0__:set", "*[...")
	one.expect("SUBSCRIBE __keyspace@0__:b", "*[...")
	nodes[3].do("CLUSTER SETSLOT 3300 IMPORTING " + nodes[0].id)
	nodes[0].do("CLUSTER SETSLOT 3300 MIGRATING " + nodes[3].id)
	writer.expect("SET b 1", "+OK")
	nodes[3].do("CLUSTER SETSLOT 3300 NODE " + nodes[3].id)
	all.receives(`*[$"message" $"__keyevent@0__:set" $"b"]`)
	one.receives(`*[$"message" $"__keyspace@0__:b" $"set"]`)
}
