package server

import (
	"encoding/binary"
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/gossip"
	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
	"clusternode/slots"
)

// as is login with RESP3. The name "admin" is the default user.
func (tc *tenantCluster) as(node int, name string) *testClient {
	c := tc.login(node, name)
	c.talk("HELLO 3", "proto")
	return c
}

// step runs a part of a test. Its connections close at its end.
func (tc *tenantCluster) step(name string, f func(*tenantCluster)) {
	tc.t.Run(name, func(t *testing.T) { f(&tenantCluster{t: t, nodes: tc.nodes}) })
}

// namespaces are two pinned tenants in one slot of node 0, two sharded tenants and the default user.
var namespaces = []string{"pin1", "pin2", "wide1", "wide2", "admin"}

func (tc *tenantCluster) number(name string) slots.Tenant {
	return tc.nodes[0].s.env.Tenants.WithPassword(name + "-password").Definition().Number
}

// In these steps, a leaked message would arrive in place of the expected one.
func TestTenantMessages(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	tc := startTenantCluster(t, 2, "--hz", "100")
	tc.add("pin1", "SLOT", "7")
	tc.add("pin2", "SLOT", "7")
	tc.add("wide1", "SHARDED")
	tc.add("wide2", "SHARDED")
	tc.step("channels", checkTenantChannels)
	tc.step("notifications", checkTenantNotifications)
	tc.step("tracking", checkTenantTracking)
	tc.step("redirect", checkTenantRedirect)
	tc.step("second login", checkSecondLogin)
	tc.step("loss", checkTenantMessageLoss)
}

func checkTenantChannels(tc *tenantCluster) {
	subscribers := map[string]*testClient{}
	for _, name := range namespaces {
		subscribers[name] = tc.as(2, name)
		subscribers[name].talk("SUBSCRIBE "+name+";PSUBSCRIBE *;SSUBSCRIBE s", ":1", ":2", ":1")
	}
	asOnTheBus := string(binary.BigEndian.AppendUint32(nil, uint32(tc.number("wide1")))) + "c"
	for range 2 {
		for _, name := range namespaces {
			c, sub := tc.login(1, name), subscribers[name]
			if name != "admin" {
				c.talk("SELECT 9", "OK")
			}
			c.talk("PUBSUB CHANNELS;PUBSUB NUMPAT;PUBSUB SHARDCHANNELS;PUBSUB SHARDNUMSUB s", `*[$"`+name+`"]`, ":1", `*[$"s"]`, ":1]")
			require.Equal(tc.t, 1, strings.Count(c.do(append([]string{"PUBSUB", "NUMSUB"}, namespaces...)...), ":1"))
			const count = ":1"
			require.Equal(tc.t, count, c.do("PUBLISH", asOnTheBus, name+strings.Repeat(".", 100_000)))
			sub.talk("", fmt.Sprintf(`$%q $"%s...`, asOnTheBus, name))
			c.talk("MULTI;PUBLISH c "+name+";EXEC", "OK", "QUEUED", count)
			c.talk("EVAL return(redis.call([[publish]],[[c]],ARGV[1])) 0 "+name, count)
			sub.talk("", name, name)
			c.talk("SPUBLISH s "+name, ":1")
			sub.talk("", `"smessage" $"s" $"`+name)
		}
	}
}

func checkTenantNotifications(tc *tenantCluster) {
	for _, pair := range [][2]string{{"pin1", "pin2"}, {"wide1", "wide2"}} {
		sub, silent, admin := tc.as(2, pair[0]), tc.as(0, pair[1]), tc.admin(0)
		admin.talk("CONFIG SET notify-keyspace-events KEA;PSUBSCRIBE *", "OK", ":1")
		silent.talk("PSUBSCRIBE *;SET b v", ":1", "OK")
		sub.talk("PSUBSCRIBE *", ":1")
		tc.change("SET", pair[0], "notify-keyspace-events", "E$x")
		c := tc.login(1, pair[0])
		for _, key := range []string{"a", "b"} { // in both shards
			c.talk("SELECT 3;SET "+key+" v PX 1", "OK", "OK")
			sub.talk("", `"__keyevent@3__:set" $"`+key, `"__keyevent@3__:expired" $"`+key)
		}
		tool := tc.admin(0)
		tool.talk(fmt.Sprintf("SELECT %d;SET b v;PUBLISH end m", tc.number(pair[0]).DB(15)), "OK", "OK", ":")
		sub.talk("", `"__keyevent@15__:set" $"b"`)
		admin.talk("", `"end"`)
		tc.login(0, pair[1]).do("PUBLISH", "end", "m")
		silent.talk("", `"end"`)

		tc.change("SET", pair[0], "notify-keyspace-events", "Ee", "maxmemory", "1mb", "maxmemory-policy", "volatile-random")
		c.do("SET", "{b}large", strings.Repeat("v", 2<<20), "EX", "9999")
		c.do("SET", "{b}next", "v")
		sub.talk("", `"__keyevent@3__:evicted" $"{b}large"`)
		tc.change("SET", pair[0], "notify-keyspace-events", "", "maxmemory", "0")
	}
}

// The keys with the tag {b} are on node 0 in all namespaces, so their invalidations have one order.
func checkTenantTracking(tc *tenantCluster) {
	for _, mode := range []string{"", "BCAST PREFIX {b}"} {
		for _, name := range []string{"pin1", "wide1", "admin"} {
			c, writer := tc.as(2, name), tc.login(1, name)
			c.talk("CLIENT TRACKING ON "+mode+";EXISTS {b}foreign {b}own", "OK", ":")
			for _, other := range namespaces {
				if other != name {
					tc.login(1, other).talk("SET {b}foreign v;FLUSHDB;FLUSHALL", "OK", "OK", "OK")
				}
			}
			writer.talk("SET {b}own v", "OK")
			c.talk("", `>[$"invalidate" *[$"{b}own"]]`)
			writer.talk("FLUSHALL", "OK")
			c.talk("", `>[$"invalidate" (null _)]`)
		}
	}
}

func checkTenantRedirect(tc *tenantCluster) {
	const unknown = "does not exist"
	for _, name := range namespaces {
		target := tc.login(2, name)
		command := "CLIENT TRACKING ON REDIRECT " + target.id()
		target.talk("SUBSCRIBE __redis__:invalidate", ":1")
		for _, other := range namespaces {
			if other != name {
				tc.login(1, other).talk(command, unknown)
			}
		}
		if name != "admin" {
			tc.admin(2).talk(command, unknown)
		}
		tc.login(1, name).talk(command+";EXISTS r;SET r v", "OK", ":0", "OK")
		target.talk("", `*[$"r"]`)
		target.talk("SUBSCRIBE later", ":2")
		tc.login(1, name).do("PUBLISH", "later", name)
		target.talk("", name)
	}
}

func checkSecondLogin(tc *tenantCluster) {
	c, tracker := tc.as(0, "pin1"), tc.as(1, "pin1")
	tracker.talk("CLIENT TRACKING ON REDIRECT "+c.id()+";EXISTS old", "OK", ":0")
	c.talk("SUBSCRIBE x;UNSUBSCRIBE;CLIENT TRACKING ON;EXISTS old;CLIENT TRACKING OFF", ":1", ":0", "OK", ":0", "OK")
	c.talk("AUTH pin2-password;SUBSCRIBE x;CLIENT TRACKING ON;EXISTS new", "OK", ":1", "OK", ":0")
	tc.login(0, "pin1").talk("SET old v;PUBLISH x old", "OK", ":")
	tracker.talk("", "tracking-redir-broken")
	tc.login(0, "pin2").talk("SET new v;PUBLISH x new", "OK", ":")
	c.talk("", "new", "new")
}

func checkTenantMessageLoss(tc *tenantCluster) {
	pinned, sharded, publisher := tc.as(2, "pin1"), tc.as(2, "wide1"), tc.login(2, "pin1")
	pinned.talk("SUBSCRIBE c", ":1")
	sharded.talk("SUBSCRIBE c", ":1")
	for _, n := range tc.nodes {
		n.s.bus.missed(gossip.InChannels | gossip.InShard)
	}
	require.True(tc.t, sharded.closed())
	publisher.talk("PUBLISH c before", ":")
	pinned.talk("", "before")

	// A proxy with an outdated slot table is redirected.
	for _, command := range []string{"PUBLISH c m", "SPUBLISH c m", "SUBSCRIBE c", "PUBSUB NUMPAT"} {
		tc.nodes[1].dialOwn().talk("@proxy begin;AUTH pin1-password;"+command, "@=0 1", "OK", "MOVED")
	}
	unaware := tc.nodes[0].dialOwn()
	unaware.talk("@proxy begin;AUTH pin1-password;SUBSCRIBE c", "@=0 1", "OK", ":1")
	move := func(from, to int) {
		id := tc.nodes[to].s.bus.node.View().MyID()
		poll.Equal(tc.t, "+OK", func() string { return tc.do(from, "CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", "7", "7", "NODE", id) }, "the migration starts")
		tc.await("the slot has moved", func(n *testNode) bool {
			table := n.s.table.Load()
			return table.Owner(7) != slots.NoNode && table.Node(table.Owner(7)).ID == id
		})
	}
	move(0, 1)
	pinned.talk("SUBSCRIBE d", ":2")
	publisher.talk("PUBLISH c after", ":1")
	pinned.talk("", "after")
	move(1, 0)
	require.True(tc.t, unaware.closed())
}
