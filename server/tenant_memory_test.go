package server

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/tenant"
	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
)

// leaveRoom charges a tenant on a node for all but some bytes of the working memory, so that a test needs little real memory.
func leaveRoom(n *testNode, name string, bytes int64) (owner *tenant.Tenant, taken int64) {
	owner = n.s.env.Tenants.WithPassword(name + "-password")
	taken = owner.Room(1<<40) - bytes
	owner.AddWorkingMemory(taken)
	return owner, taken
}

func TestTenantWorkingMemory(t *testing.T) {
	testrun.Tier3(t)
	onBothPaths(t, func(t *testing.T, start func(...string) *testNode) {
		tc := startTenantClusterWith(t, start, 1, "--maxmemory", "64mb")
		tc.add("noisy", "maxmemory", "16mb")
		tc.add("quiet", "maxmemory", "48mb", "maxmemory-policy", "allkeys-lru")
		const refused, evicted = "OOM The node is short of memory", "the node is short of memory, and this tenant exceeds its share"
		quiet, value := tc.login(0, "quiet"), strings.Repeat("v", 1<<20)

		// What a command or transaction will store is known beforehand.
		c := tc.login(0, "noisy")
		c.talk("setrange k 500000000 x;setbit k 4000000000 1;setrange k 600000000 x;setrange k 1000000 x", refused, refused, "maximum allowed size", ":")
		for _, format := range []string{"copy k c%d", "bitop not c%d k", "bf.reserve c%d 0.01 1000000", "bitfield c%d set u8 #1000000 1"} {
			c.talk("multi", "OK")
			for i := range 50 {
				c.talk(fmt.Sprintf(format, i), "QUEUED")
			}
			c.talk("exec;dbsize", "EXECABORT Transaction discarded because of: "+refused, ":1")
		}
		c.talk("multi", "OK")
		for range 50 {
			c.talk("copy k same replace", "QUEUED")
		}
		c.talk("exec;del same", ":1", ":1")

		c.talk("multi", "OK")
		for i := range 50 {
			c.talk(fmt.Sprint("setrange m 1000000 x;move m 1;select 1;rename m m", i, ";select 0"), "QUEUED", "QUEUED", "QUEUED", "QUEUED", "QUEUED")
		}
		c.talk("exec;rpush l"+strings.Repeat(" k", 100)+";sort l by nosort get * store all;exists all", "EXECABORT", ":100", refused, ":0")

		poll.Until(t, func() bool { return tc.nodes[0].s.ks.UsedMemory() < 4<<20 }, "the list is freed")
		noisy, taken := leaveRoom(tc.nodes[0], "noisy", 8<<20)
		for proxy := range 2 {
			c = tc.login(proxy, "noisy")
			for _, script := range []string{
				"local t = {} for i = 1, 100 do t[i] = redis.call('get', 'k') end",
				"local t = {} for i = 1, 100 do t[i] = 'k' end pcall(redis.call, 'mget', unpack(t))",
				"for i = 1, 100 do redis.call('copy', 'k', 'c' .. i) end",
			} {
				require.Contains(t, c.do("EVAL", script, "0"), refused, script)
			}
			c.talk("flushall;setrange k 1000000 x", "OK", ":")
			poll.Until(t, func() bool { return noisy.Room(1<<40) > 7<<20 }, "the keys are freed")

			c.talk("multi;set first 1", "OK", "QUEUED")
			replies := ""
			for range 10 {
				replies += c.do("SET", "large", value)
			}
			require.Regexp(t, refused+".*EXECABORT|EXECABORT.*"+refused, replies+c.do("EXEC"))
			c.talk("exists first", ":0")
			c.talk("mget"+strings.Repeat(" k", 20), evicted)

			require.Equal(t, "+OK", quiet.do("SET", "page", strings.Repeat(value, 5)))
			require.Len(t, quiet.value("GET", "page").Str, 5<<20)
			quiet.talk("del page", ":1")
			poll.Until(t, func() bool { return noisy.Room(1<<40) > 7<<20 }, "the value is freed")
		}

		// The neighbor's request takes the memory of an open transaction.
		c = tc.login(0, "noisy")
		c.says("MULTI", "OK", "SET a "+value, "QUEUED", "SET b "+value, "QUEUED")
		require.Equal(t, "+OK", quiet.do("SET", "page", strings.Repeat(value, 7)))
		c.talk("", evicted)
		require.Contains(t, tc.do(0, "INFO", "health"), "tenant_over_share")

		noisy.AddWorkingMemory(-taken)
		for _, n := range tc.nodes {
			poll.Until(t, func() bool { total := n.s.env.Tenants.Ledger.Total(); return total >= 0 && total < 64<<10 }, "all is refunded")
		}
	})
}

func TestTenantBuffersEvictNothingOfOthers(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	tc := startTenantCluster(t, 1, "--maxmemory-clients", "4mb")
	tc.add("noisy")
	tc.add("quiet", "maxmemory-policy", "allkeys-lru")
	quiet, s := tc.login(0, "quiet"), tc.nodes[0].s
	quiet.says("SET kept v", "OK", "MULTI", "OK", "ECHO "+strings.Repeat("v", 500_000), "QUEUED")
	tc.do(0, "CONFIG", "SET", "maxmemory", fmt.Sprint(s.overBy(0)+1<<20))
	for range 50 {
		_, _ = tc.login(0, "noisy").nc.Write([]byte(encode("MULTI") + encode("ECHO", strings.Repeat("v", 100_000)))) // it may be evicted
	}
	poll.Until(t, func() bool { return s.counters.EvictedClients.Load() > 0 }, "an eviction")
	large := tc.login(1, "noisy")
	_, _ = large.nc.Write([]byte(encode("ECHO", strings.Repeat("v", 5<<19))))
	_, _ = large.in.ReadByte()
	quiet.talk("discard;set more v;exists kept more", "OK", "OK", ":2")
}

func TestLargeTransactionOfATenant(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	tc := startTenantCluster(t, 1, "--maxmemory", "256mb")
	tc.add("app")
	for proxy := range 2 {
		c, want := tc.login(proxy, "app"), ""
		c.talk("multi;del k", "OK", "QUEUED")
		for i, size := range []int{1, 200_000, 200_000, 3 << 20, 5, 700_000} {
			piece := strings.Repeat(fmt.Sprint(i), size)
			want += piece
			require.Equal(t, "+QUEUED", c.do("APPEND", "k", piece))
		}
		c.talk("exec", fmt.Sprint(len(want)))
		require.True(t, want == c.value("GET", "k").Str)
		// It looks short, and leaves its event loop when it turns out to be long.
		c.talk("multi;rename k moved;copy moved k;bitcount k;del moved;exec;strlen k", "OK", "QUEUED", "QUEUED", "QUEUED", "QUEUED", ":1", fmt.Sprint(len(want)))
	}
	require.Equal(t, "+OK", tc.do(0, "FLUSHALL"), "no worker is still pinned")
}

func TestTenantCannotTakeAllConnections(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	tc := startTenantCluster(t, 1, "--maxclients", "40")
	tc.add("noisy")
	tc.add("quiet")
	var held []*testClient
	for {
		c := tc.dial(0)
		if reply := c.do("AUTH", "noisy-password"); reply != "+OK" {
			require.Contains(t, reply, "short of connections")
			break
		}
		held = append(held, c)
	}
	require.Greater(t, len(held), 30)
	for range 10 {
		poll.Until(t, func() bool { return tc.nodes[0].s.counters.Clients.Load() <= 34 }, "the connection is closed")
		tc.login(0, "quiet").talk("ping", "PONG")
	}
	held[len(held)-1].talk("", "short of connections")
	held[0].talk("ping", "PONG")
}

func TestLargePausedWriteEndsWithItsClient(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	tc := startTenantCluster(t, 1)
	tc.add("app")
	c, admin := tc.login(0, "app"), tc.admin(0)
	admin.says("CLIENT PAUSE 600000 WRITE", "+OK")
	c.send("SET", "k", strings.Repeat("v", largeRequest))
	poll.Contains(t, "flags=b", func() string { return admin.do("CLIENT", "LIST") }, "the write is paused")
	c.nc.Close()
	poll.Until(t, func() bool { return !strings.Contains(admin.do("CLIENT", "LIST"), "user=app") }, "the client is gone")
	admin.says("CLIENT UNPAUSE", "+OK")
	tc.login(0, "app").talk("exists k", ":0")
}

func TestWritesWaitForALaggingReplica(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	tc := startTenantCluster(t, 1, "--maxmemory", "32mb")
	s := tc.nodes[0].s
	owner := s.env.Tenants.Find(tc.add("app"))
	lag := s.repl.Stream.NewRun()
	defer lag.Close()
	_, _ = lag.Write(make([]byte, 16<<20))
	var heavy tenant.Connection
	heavy.Join(owner, false)
	heavy.Wrote(1<<30, s.sinceStart())

	impatient, c := tc.login(0, "app"), tc.login(0, "app")
	impatient.send("SET", "abandoned", "v")
	poll.Until(t, func() bool { return owner.Stats.Throttled.Load() > 0 }, "the write waits")
	impatient.nc.Close()
	poll.Until(t, func() bool { return owner.Stats.Clients.Load() == 1 }, "the client is gone")
	c.talk("multi;exists abandoned;exec;brpop jobs 0.001", "OK", "QUEUED", ":0", "")
	c.send("SET", "k", "v")
	lag.Close()
	c.talk("exists k abandoned", "OK", ":1")
}
