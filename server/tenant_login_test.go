package server

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/command/core"
	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
)

func TestTenantLogins(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	tc := startTenantCluster(t, 1)
	a := tc.add("a")
	b := tc.add("b", "SHARDED")
	c := tc.dial(1)
	c.talk("get k;auth b a-password;auth a a-password;select 3;set k a;acl whoami;client info", "NOAUTH", "WRONGPASS", "OK", "OK", "OK", `"a"`, " db=3 ")
	c.talk("auth a-password;get k;select 16;select -1;select "+fmt.Sprint(a), "OK", `"a"`, "out of range", "out of range", "out of range")
	c.talk("hello 2 setname auth auth default b-password;set k b;select 3;exists k", "8.8.0", "OK", "OK", ":0")
	tc.admin(1).talk("config set reported-redis-version 7.2.4", "OK")
	c.talk("auth "+adminPassword+";dbsize;hello;select "+fmt.Sprint(a), "OK", ":0", "7.2.4", "out of range")
	c.talk("auth b-password;get k;auth wrong;get k;reset;get k", "OK", `"b"`, "WRONGPASS", `"b"`, "RESET", "NOAUTH")

	// A client that speaks to a backend itself gets no further than one of the proxy.
	for _, c := range []*testClient{tc.dial(1), tc.nodes[0].dialOwn().proxied()} {
		for _, state := range []string{"watch k", "client tracking on", "subscribe c"} {
			c.talk("hello 3 auth a a-password;"+state+";auth b-password;auth "+adminPassword+";auth a-password;reset",
				"proto", "", core.ErrTenantChange, core.ErrTenantChange, "OK", "RESET")
		}
		c.talk("auth a-password;multi;auth b-password;exec;acl whoami", "OK", "OK", "", "-", `"a"`)
	}

	own := tc.nodes[0].dialOwn()
	own.talk("auth a-password;auth "+adminPassword+";acl setuser app on >x ~* +@all -@admin", "proxy port", "OK", "OK")
	own.talk(fmt.Sprintf("select %d;get k;move k 0;auth app x;get k;select %d", a.DB(3), a), "OK", `"a"`, "out of range", "OK", "NOPERM", "NOPERM")

	tc.admin(0).talk(`config set requirepass "";config set requirepass a-password`, "no tenant has", "no tenant has")
	require.NotContains(t, tc.login(0, "admin").do("INFO", "keyspace"), "keys=")

	// A retired password that another tenant gets must not take an open connection there.
	c = tc.login(1, "a")
	tc.change("ROTATE", "a", "PASSWORD", "new-password")
	tc.change("RETIRE", "a")
	tc.change("ROTATE", "b", "PASSWORD", "a-password")
	require.True(t, c.closed())

	c = tc.login(2, "b")
	own = tc.admin(0)
	own.talk(fmt.Sprintf("multi;select %d;set k v", b), "OK", "QUEUED", "QUEUED")
	tc.change("REMOVE", "b", "DELETE-KEYS")
	own.talk("exec;dbsize", "earlier SELECT", ":0")
	require.True(t, c.closed())
	tc.dial(2).talk("auth b-password", "WRONGPASS")
}

func TestTenantSeesItself(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	tc := startTenantCluster(t, 3, "--slowlog-log-slower-than", "0")
	tc.add("pinned", "maxmemory", "10mb", "maxmemory-policy", "allkeys-lru")
	tc.add("sharded", "SHARDED", "maxmemory", "10mb", "maxmemory-policy", "allkeys-lru")
	for _, name := range []string{"pinned", "sharded"} {
		c := tc.login(0, name)
		c.talk("mset a 1 b 2 c 3;move b 15;copy c c db 15;expire a 1000;get a;get missing", "OK", ":1", ":1", ":1", "1", "")
		for _, protocol := range []string{"2", "3"} {
			c.do("HELLO", protocol)
			info := c.do("INFO")
			for line := range strings.FieldsSeq("redis_version:8.8.0 maxmemory_policy:allkeys-lru maxmemory:10485760 connected_clients:1 " +
				"keyspace_misses:1 db0:keys=2,expires=1, db15:keys=2,expires=0, tenant:" + name) {
				require.Contains(t, info, line)
			}
			c.talk("memory stats", `"keys.count" :4`)
		}
		c.talk("config get MAXMEMORY;config get *pass* dir cluster-secret masterauth;config set maxmemory-policy allkeys-lru", "10485760", "[]", "OK")
		c.talk("config set maxmemory 0;config set dir /;config set notify-keyspace-events ?", "only notify", "only notify", "Invalid event class")
		c.talk("config set notify-keyspace-events Ex", "OK")
		poll.Contains(t, "xE", func() string { return c.do("CONFIG", "GET", "notify*") }, "the setting")
		c.talk("multi;config set notify-keyspace-events K;info server;exec", "OK", "QUEUED", "QUEUED", "not allowed inside")
		require.Equal(t, 1, strings.Count(c.do("SLOWLOG", "GET", "-1"), "missing"))
		require.Len(t, c.value("SLOWLOG", "GET", "2").Elems, 2)
		c.talk("slowlog reset", "OK")
		require.NotContains(t, c.do("SLOWLOG", "GET", "-1"), "missing")
	}
	require.NotContains(t, tc.do(0, "CONFIG", "GET", "notify*"), "xE")
}

func TestTenantConnectionLimits(t *testing.T) {
	testrun.Tier2(t)
	onBothPaths(t, func(t *testing.T, start func(...string) *testNode) {
		tc := startTenantClusterWith(t, start, 1)
		a := tc.nodes[0].s.env.Tenants.Find(tc.add("a", "maxclients", "2"))
		tc.add("b")
		first, second, third := tc.login(0, "a"), tc.login(1, "a"), tc.login(2, "a")
		second.talk("ping;auth a-password;ping", "PONG", "OK", "PONG")
		third.talk("ping", core.ErrTenantMaxClients)
		require.True(t, third.closed())
		tc.dial(0).talk("auth a-password", core.ErrTenantMaxClients)
		first.nc.Close()
		poll.Until(t, func() bool { return a.Connections() == 1 }, "a free place")
		tc.login(2, "a").talk("ping", "PONG")

		// The pipeline would take more than 15 minutes.
		tc.change("SET", "a", "rate-limit", "1")
		second.raw(strings.Repeat("incr n\r\n", 1000))
		poll.Until(t, func() bool { return a.Stats.Throttled.Load() > 0 }, "the delay")
		tc.login(1, "b").talk("incr n", ":1")
		require.Less(t, a.Stats.Commands.Load(), int64(1000))
		tc.change("SET", "a", "rate-limit", "0")
		for i := range 1000 {
			require.Equal(t, fmt.Sprint(":", i+1), second.read())
		}
	})
}
