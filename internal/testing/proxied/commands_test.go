//go:build integration

package proxied

import (
	"fmt"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/admin/client"
	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testserver"
)

func TestShardedDatabase(t *testing.T) {
	t.Parallel()
	nodes := form(t, 3)
	c := nodes[0].client(0)
	c.expect("SET a 1;SET b 2;INCR c;GET a;PING;GET b;NOSUCH x;GET;GET c", "+OK", "+OK", ":1", `$"1"`, "+PONG", `$"2"`, "-ERR unknown command...", "-ERR wrong number...", `$"1"`)
	c.expect("MSET a 3 b 4 c 5 a 6;MGET c none a b a;EXISTS a b a none;TOUCH a b;DBSIZE", "+OK", `*[$"5" (null $) $"6" $"4" $"6"]`, ":3", ":2", ":3")
	c.expect("MSET a 1 b;RENAME a b;MSETNX a 1 b 2;BLPOP a b 0;@proxy begin", "-ERR wrong number...", "-CROSSSLOT...", "-CROSSSLOT...", "-CROSSSLOT...", "-ERR unknown command...")
	require.Contains(t, c.reply("SUNION a b"), "pinned")
	c.expect("KEYS *;DEL a b none;RANDOMKEY;FLUSHDB;RANDOMKEY", `*[$"b" $"c" $"a"]`, ":2", `$"c"`, "+OK", "(null $)")

	sha := strings.Trim(c.reply("SCRIPT LOAD return(KEYS[1])"), `$"`)
	c.expect("EVALSHA "+sha+" 1 a;EVALSHA "+sha+" 1 c;EVAL return(7) 0", `$"a"`, `$"c"`, ":7")
	nodes[1].do("SCRIPT FLUSH") // it fetches the script again
	c.expect("SCRIPT EXISTS "+sha+";SCRIPT KILL", "*[:1]", "-NOTBUSY...")
	c.expect("SCRIPT EXISTS "+nodes[1].do("SCRIPT LOAD return(99)").Str, "*[:0]") // only one shard has it

	c.expect("MULTI;INCR a;INCR {a}2;EXEC", "+OK", "+QUEUED", "+QUEUED", "*[:1 :1]")
	c.expect("MULTI;INCR a;INCR b;DBSIZE;EXEC;GET a", "+OK", "+QUEUED", "-CROSSSLOT...", "-ERR DBSIZE is not allowed...", "-EXECABORT...", `$"1"`)
	c.expect("WATCH a;WATCH b;INCR a;MULTI;INCR a;EXEC", "+OK", "-CROSSSLOT...", ":2", "+OK", "+QUEUED", "(null *)")
	c.expect("WATCH a;INCR a;UNWATCH;MULTI;INCR a;EXEC", "+OK", ":3", "+OK", "+OK", "+QUEUED", "*[:4]")
	c.expect("WATCH a;SET a 4;EXEC surplus;MULTI;EXEC", "+OK", "+OK", "-EXECABORT...", "+OK", "*[]")
	c.expect("CLIENT REPLY OFF;INCR a;INCR b;MGET a b;CLIENT REPLY ON;CLIENT REPLY SKIP;INCR a;GET a", "+OK", `$"6"`)
	c.expect("WAIT 0 0;QUIT", ":0", "+OK", "closed")

	c = nodes[1].client(0)
	want, found := map[string]bool{"a": true, "b": true, "{a}2": true}, map[string]bool{}
	for i := range 300 {
		want["k"+strconv.Itoa(i)] = true
		c.expect("SET k"+strconv.Itoa(i)+" v", "+OK")
	}
	for cursor := "0"; ; {
		v, err := c.Do("SCAN", cursor, "COUNT", "20")
		require.NoError(t, err)
		for _, key := range client.ElementTexts(v.Elems[1]) {
			found[key] = true
		}
		if cursor = v.Elems[0].Str; cursor == "0" {
			break
		}
	}
	require.Equal(t, want, found)
}

func TestWritesAcrossSlotsNeedAChoice(t *testing.T) {
	t.Parallel()
	nodes := form(t, 3, "--proxy-split-writes", "auto")
	c := nodes[0].client(0)
	c.expect("SET a 1;MSET a 2 b 2;DEL a b;UNLINK a b", "+OK", "-CROSSSLOT...", "-CROSSSLOT...", "-CROSSSLOT...")
	c.expect("MSET b 3 {b}2 3;MGET a b", "+OK", `*[$"1" $"3"]`)
	require.Contains(t, c.reply("MSET a 2 b 2"), "proxy-split-writes yes")
	nodes.all("CONFIG SET proxy-split-writes yes")
	c.expect("MSET a 2 b 2;DEL a b", "+OK", ":2")
}

func TestPinnedDatabase(t *testing.T) {
	t.Parallel()
	nodes := form(t, 3)
	for _, owner := range []int{0, 1} { // the proxy's own node, and another one
		db, other := nodes.databaseOn(owner), strconv.Itoa(nodes.databaseOn(2))
		c, second := nodes[0].client(db), nodes[2].client(db)
		c.expect("MSETNX a 1 b 2;RENAME a c;MULTI;INCR b;INCR c;DBSIZE;EXEC", ":1", "+OK", "+OK", "+QUEUED", "+QUEUED", "+QUEUED", "*[:3 :2 :2]")
		c.expect("EVAL return(redis.call('get','b')) 0", `$"3"`)
		c.expect("MULTI;SELECT "+other+";SET b x;EXEC;GET b;SELECT "+strconv.Itoa(db), "+OK", "+QUEUED", "+QUEUED", "*[+OK +OK]", `$"x"`, "+OK")
		c.expect("MULTI;GET b;SELECT "+other+";GET b;DISCARD", "+OK", "+QUEUED", "+QUEUED", "-CROSSSLOT...", "+OK")

		c.send("BLPOP x y 0;GET b")
		nodes[owner].awaitInfo("blocked_clients", "1")
		second.expect("RPUSH y job", ":1")
		c.receives(`*[$"y" $"job"]`, `$"3"`)

		gone := nodes[0].client(db)
		gone.send("BLPOP x 0")
		nodes[owner].awaitInfo("blocked_clients", "1")
		gone.Close()
		nodes[owner].awaitInfo("blocked_clients", "0")
		second.expect("RPUSH x kept;LLEN x", ":1", ":1")

		c.expect("HELLO 3;CLIENT TRACKING ON;GET b", "%[...", "+OK", `$"3"`)
		second.expect("INCR b", ":4")
		c.receives(`>[$"invalidate" *[$"b"]]`)
		c.expect("SUBSCRIBE one two;GET none;SELECT 0", `>[$"subscribe" $"one" :1]`, `>[$"subscribe" $"two" :2]`, "(null _)", "+OK")
		second.expect("PUBLISH two hello", ":1")
		c.receives(`>[$"message" $"two" $"hello"]`)
		c.expect("RESET;GET none;DBSIZE", "+RESET", "(null $)", ":0")
	}
}

func TestSubscriber(t *testing.T) {
	t.Parallel()
	nodes := form(t, 3, "--client-output-buffer-limit", "pubsub 1mb 0 0")
	c, publisher := nodes[0].client(0), nodes[1].client(0)
	c.expect("SUBSCRIBE news;GET a;PING", `*[$"subscribe" $"news" :1]`, "-ERR Can't execute 'get'...", `*[$"pong" $""]`)
	publisher.expect("SET a 1;PUBLISH news now;PUBLISH other now;GET a", "+OK", ":1", ":0", `$"1"`)
	c.receives(`*[$"message" $"news" $"now"]`)
	publisher.expect("PUBLISH news 1;PUBLISH news 2;PUBLISH other 3", ":1", ":1", ":0")
	c.receives(`*[$"message" $"news" $"1"]`, `*[$"message" $"news" $"2"]`)
	c.expect("UNSUBSCRIBE;GET a;SUBSCRIBE news", `*[$"unsubscribe" $"news" :0]`, `$"1"`, `*[$"subscribe" $"news" :1]`)

	poll.Until(t, func() bool {
		nodes[0].do("PUBLISH news " + strings.Repeat("x", 200<<10))
		return nodes[0].info("client_output_buffer_limit_disconnections") == "1"
	}, "the output limit")
	nodes[0].awaitInfo("pubsub_channels", "0")
}

// These sizes exceed the proxy's buffers and a link's window, and are small enough for the race detector.
func TestPipelineAndValuesBeyondTheBuffers(t *testing.T) { sendBeforeReading(t, 1_500_000, 5000) }

func sendBeforeReading(t *testing.T, valueSize, count int) {
	t.Parallel()
	c := form(t, 3)[0].client(0)
	large := strings.Repeat("0123456789", valueSize/10)
	for _, key := range []string{"a", "b"} {
		c.expect("SET "+key+" "+large, "+OK")
	}
	v, err := c.Do("MGET", "a", "b")
	require.NoError(t, err)
	require.True(t, v.Elems[0].Str == large && v.Elems[1].Str == large)

	padding := strings.Repeat("0", 990)
	value := func(i int) string { return fmt.Sprintf("%s%010d", padding, i) }
	var pipeline []byte
	for i := range count {
		pipeline = testserver.AppendCommand(pipeline, "SET", "k"+strconv.Itoa(i%7), value(i), "GET")
	}
	require.NoError(t, c.SendRaw(pipeline))
	for i := range count {
		v, err := c.Receive()
		require.NoError(t, err)
		if i >= 7 && v.Str != value(i-7) {
			t.Fatalf("reply %d is %s", i, strings.TrimLeft(v.Str, "0"))
		}
	}
}
