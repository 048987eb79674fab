//go:build integration

package proxied

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testserver"
)

// formWithSpares adds a replica and a node without slots to the three primaries.
func formWithSpares(t *testing.T) cluster {
	nodes := form(t, 5)
	nodes[3].replicate(nodes[0])
	return nodes
}

func (c *conn) clientID() string { return strings.TrimPrefix(c.reply("CLIENT ID"), ":") }

// listed returns a field of each line in the reply to CLIENT LIST or CLIENT INFO.
func (c *conn) listed(command, field string) (values []string) {
	v, err := c.Do(strings.Fields(command)...)
	require.NoError(c.t, err)
	require.False(c.t, v.IsError(), v.Str)
	for _, match := range regexp.MustCompile(`\b`+field+`=(\S*)`).FindAllStringSubmatch(v.Str, -1) {
		values = append(values, match[1])
	}
	return values
}

func TestClientsOfAllNodes(t *testing.T) {
	t.Parallel()
	nodes := formWithSpares(t)
	admin, pinned := nodes[1].client(nodes.databaseOn(0)), nodes.databaseOn(2)
	admin.reply("CLIENT KILL TYPE normal") // those of form
	ids := []string{admin.clientID()}
	for _, n := range nodes {
		last := int64(0)
		for _, db := range []int{0, pinned} {
			c := n.client(db)
			id := c.clientID()
			number, err := strconv.ParseInt(id, 10, 54)
			require.NoError(t, err)
			require.Greater(t, number, last)
			require.NotContains(t, ids, id)
			ids, last = append(ids, id), number

			info := "id=" + id + " addr=" + admin.listed("CLIENT LIST ID "+id, "addr")[0] + " laddr=" + n.proxy + " "
			require.Contains(t, c.reply("CLIENT INFO"), info)
			require.Contains(t, c.reply("HELLO"), `$"id" :`+id)
			c.expect("MULTI;EXISTS a;CLIENT ID;HELLO;CLIENT INFO", "+OK", "+QUEUED", "+QUEUED", "+QUEUED", "+QUEUED")
			require.Regexp(t, `:0 :`+id+` .*"id" :`+id+` .*`+info, c.reply("EXEC"))

			admin.expect("CLIENT UNBLOCK "+id, ":0")
			for reason, reply := range map[string]string{"TIMEOUT": "(null *)", "ERROR": "-UNBLOCKED..."} {
				c.send("BLPOP a 0")
				nodes[2].awaitInfo("blocked_clients", "1")
				admin.expect("CLIENT UNBLOCK "+id+" "+reason, ":1")
				c.receives(reply)
				nodes[2].awaitInfo("blocked_clients", "0")
			}
		}
	}
	require.ElementsMatch(t, ids, admin.listed("CLIENT LIST", "id"))
	admin.reply("HELLO 3")
	require.ElementsMatch(t, ids[1:], admin.listed("CLIENT LIST SKIPME yes", "id"))
	admin.expect("CLIENT KILL ID "+strings.Join(ids, " "), ":10")
	require.Equal(t, ids[:1], admin.listed("CLIENT LIST", "id"))

	// The ID that a connection has on the ordinary port addresses nobody.
	c := nodes[3].client(pinned)
	c.expect("CLIENT SETNAME worker;BLPOP a 0", "+OK")
	nodes[2].awaitInfo("blocked_clients", "1")
	backend := strings.TrimPrefix(strings.Fields(nodes[2].do("CLIENT LIST NAME worker").Str)[0], "id=")
	admin.expect("CLIENT UNBLOCK "+backend+";CLIENT KILL ID "+backend, ":0", ":0")
	admin.expect("SELECT "+strconv.Itoa(pinned)+";CLIENT KILL NAME worker;RPUSH a 1;LLEN a", "+OK", ":1", ":1", ":1")
	c.receives("closed")

	c = nodes[4].client(pinned)
	c.expect("SSUBSCRIBE news", "*[...")
	poll.Until(t, func() bool { return len(admin.listed("CLIENT LIST TYPE pubsub", "id")) == 1 }, "the subscriber")
	admin.expect("CLIENT KILL TYPE normal;CLIENT KILL TYPE replica;CLIENT KILL TYPE pubsub", ":0", ":0", ":1")
	c.receives("closed")

	c = nodes[4].client(pinned)
	kill := "CLIENT KILL " + c.listed("CLIENT INFO", "addr")[0]
	admin.expect(kill+";"+kill, "+OK", "-ERR No such client")
	c.receives("closed")
	admin.expect("CLIENT KILL ID x;CLIENT UNBLOCK x;CLIENT LIST x", "-ERR client-id...", "-ERR value...", "-ERR syntax error")
	admin.expect("CLIENT KILL SKIPME no", ":1", "closed")
}

func TestPubSubOfAllNodes(t *testing.T) {
	t.Parallel()
	nodes := formWithSpares(t)
	pinned := nodes.databaseOn(2)
	for i, n := range nodes {
		n.client(0).expect("SUBSCRIBE all own"+strconv.Itoa(i)+";PSUBSCRIBE all* "+strconv.Itoa(i)+"*", "*[...", "*[...", "*[...", "*[...")
		n.client(nodes.databaseOn(i%3)).expect("SUBSCRIBE all;SSUBSCRIBE shard", "*[...", "*[...")
	}
	for _, c := range []*conn{nodes[0].client(0), nodes[3].client(pinned), nodes[4].client(0)} {
		c.expect("PUBSUB NUMSUB all none own3;PUBSUB NUMSUB;PUBSUB NUMPAT", `*[$"all" :10 $"none" :0 $"own3" :1]`, "*[]", ":6")
		c.expect("PUBSUB CHANNELS a*;PUBSUB CHANNELS *4;PUBSUB CHANNELS a b", `*[$"all"]`, `*[$"own4"]`, "-ERR unknown subcommand...")
		c.expect("PUBSUB SHARDCHANNELS;PUBSUB SHARDNUMSUB shard all", `*[$"shard"]`, `*[$"shard" :5 $"all" :0]`)
	}
	nodes[0].client(0).expect("EVAL return(redis.call('pubsub','numpat')) 0", "-ERR PUBSUB NUMPAT involves all nodes...")

	// Transactions and scripts in a pinned database see its clients, as in release 0.3.0.
	app, subscriber := nodes[3].client(pinned), nodes[4].client(pinned)
	id := subscriber.clientID()
	subscriber.expect("SUBSCRIBE app", "*[...")
	app.expect("EVAL return(redis.call('pubsub','numsub','app')) 0", `*[$"app" :1]`)
	app.expect("MULTI;PUBSUB NUMPAT;CLIENT LIST ID "+id+";CLIENT KILL ID "+id, "+OK", "+QUEUED", "+QUEUED", "+QUEUED")
	require.Regexp(t, `^\*\[:2 \$"id=`+id+` .*" :1\]$`, app.reply("EXEC"))
	subscriber.receives("closed")

	// A subscriber of keyspace notifications listens on all primaries, and counts once.
	nodes.all("CONFIG SET notify-keyspace-events EA")
	for _, c := range []*conn{nodes[0].client(0), nodes[3].client(pinned)} {
		c.expect("SUBSCRIBE __keyevent@0__:set;PSUBSCRIBE __keyevent@*", "*[...", "*[...")
	}
	nodes[1].client(0).expect("PUBSUB NUMSUB __keyevent@0__:set;PUBSUB NUMPAT", `*[$"__keyevent@0__:set" :2]`, ":7")

	nodes.all("ACL SETUSER app on >pw +@all")
	nodes[3].do("ACL SETUSER app -pubsub -client")
	c, other := nodes[0].client(0), nodes[3].client(0)
	c.expect("AUTH app pw", "+OK")
	for _, command := range []string{"PUBSUB NUMSUB all", "PUBSUB NUMPAT", "CLIENT LIST", "CLIENT UNBLOCK 1", "CLIENT KILL ID " + other.clientID()} {
		c.expect(command+";MULTI", "-NOPERM...", "+OK")
		require.Contains(t, c.reply(command), "involves all nodes")
		c.expect("EXEC", "-EXECABORT...")
	}
	other.expect("PING", "+PONG")
}

func TestPubSubWithFailedNodes(t *testing.T) {
	t.Parallel()
	nodes := form(t, 4)
	c := nodes[0].client(0)
	nodes[3].client(0).expect("SUBSCRIBE news", "*[...")
	c.expect("PUBSUB NUMSUB news", `*[$"news" :1]`)

	// One voter cannot mark a node as failed, so it may still have its subscriber.
	nodes[1:].all("CONFIG SET cluster-node-timeout 600000")
	nodes[3].Kill()
	nodes[0].do("CONFIG SET cluster-node-timeout 500")
	c.expect("PUBSUB NUMSUB news", "-CLUSTERDOWN Node...")

	nodes[:3].all("CONFIG SET cluster-node-timeout 1000")
	poll.Until(t, func() bool {
		return regexp.MustCompile(nodes[3].id + ` \S+ master,fail `).MatchString(nodes[0].do("CLUSTER NODES").Str)
	}, "the failure")
	nodes[:3].all("CONFIG SET cluster-node-timeout 10000")
	c.expect("PUBSUB NUMSUB news", `*[$"news" :0]`)
}

func TestMembersThatShutDownAreNotAwaited(t *testing.T) {
	t.Parallel()
	nodes := form(t, 3)
	nodes.all("CONFIG SET cluster-node-timeout 600000")
	c := nodes[0].client(0)
	nodes[2].client(0).expect("SUBSCRIBE news", "*[...")
	c.expect("PUBSUB NUMSUB news", `*[$"news" :1]`)

	require.NoError(t, nodes[2].Stop(time.Minute))
	c.expect("PUBSUB NUMSUB news;CLIENT UNBLOCK 1", `*[$"news" :0]`, ":0")

	require.NoError(t, nodes[2].Restart())
	nodes[2].client(0).expect("SUBSCRIBE news", "*[...")
	poll.Equal(t, `*[$"news" :1]`, func() string { return c.reply("PUBSUB NUMSUB news") })
}

func TestNewMemberAtTheAddressOfAFormerOneIsAsked(t *testing.T) {
	t.Parallel()
	nodes := form(t, 4)
	nodes.all("CONFIG SET cluster-node-timeout 600000")
	c := nodes[0].client(0)
	for i := range 4 { // the order of the random IDs matters
		nodes[3].do("CLUSTER RESET HARD")
		require.NoError(t, testserver.Meet(nodes[3], nodes[0]))
		poll.Until(t, func() bool { // until then, it disconnects subscribers as a removed node
			return strings.Contains(nodes[3].do("CLUSTER INFO").Str, "cluster_slots_assigned:16384")
		}, "the node to join")
		subscriber, err := nodes[3].Dial()
		require.NoError(t, err)
		defer subscriber.Close()
		channel := fmt.Sprint("news", i)
		_, err = subscriber.Do("SUBSCRIBE", channel)
		require.NoError(t, err)
		poll.Equal(t, `*[$"`+channel+`" :1]`, func() string { return c.reply("PUBSUB NUMSUB " + channel) })
	}
}
