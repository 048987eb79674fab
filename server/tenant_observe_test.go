package server

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
)

// The key "b" is on node 0, and "a" is on node 1. Node 2 replicates node 0.
func TestTenantAsPrivateServer(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	tc := startTenantCluster(t, 2, "--enable-debug-command", "yes", "--busy-reply-threshold", "0")
	tc.replicate(0)
	tc.add("pin", "SLOT", "7", "script-time-limit", noTimeLimit)
	tc.add("wide", "SHARDED", "script-time-limit", noTimeLimit)
	tc.add("other", "SHARDED")
	tc.step("streams", checkTenantStreams)
	tc.step("statistics", checkTenantStatistics)
	tc.step("monitor", checkTenantMonitor)
	tc.step("monitor limit", checkTenantMonitorLimit)
	tc.step("functions", checkTenantFunctions)
	tc.step("concurrent loads", checkConcurrentTenantLibraries)
	tc.step("slow function", checkSlowTenantFunction)
	tc.step("endless library", checkEndlessTenantLibrary)
	tc.step("function limits", checkTenantFunctionLimits)
	tc.step("failover", checkTenantAfterFailover)
}

// The tenant's replies are those of Redis 8.8.
func checkTenantStreams(tc *tenantCluster) {
	const capped = `$"entries-read" :2 $"lag" :0`
	c := tc.login(1, "pin")
	c.says("XGROUP CREATE s empty 0 ENTRIESREAD 5 MKSTREAM", "OK", "XINFO GROUPS s", `$"entries-read" :0`,
		"XADD s 1 f v", "1-0", "XADD s 2 f v", "2-0",
		"XGROUP CREATE s g 2 ENTRIESREAD 9", "OK", "XINFO GROUPS s", capped,
		"XGROUP CREATE s g 2 ENTRIESREAD 9", "BUSYGROUP",
		"XGROUP CREATE s h 0", "OK", "XGROUP SETID s h 2 ENTRIESREAD 9", "OK",
		"XINFO STREAM s", `$"idmp-duration" :100`, "XINFO STREAM s FULL", `$"nacked-count" :0`,
		"XREAD STREAMS s s 0", "an ID, '+', or '$' must")
	groups := c.doLine("XINFO GROUPS s")
	require.Equal(tc.t, 2, strings.Count(groups, capped))
	replica := tc.inDB(2, tc.number("pin").DB(0))
	replica.says("READONLY", "OK")
	poll.Equal(tc.t, groups, func() string { return replica.doLine("XINFO GROUPS s") }, "the replica's groups")
}

func checkTenantStatistics(tc *tenantCluster) {
	other := tc.login(0, "other")
	other.says("STRLEN a", ":0")
	for _, name := range []string{"pin", "wide"} {
		c := tc.login(2, name)
		c.says("CONFIG RESETSTAT", "OK")
		c.talk("set a x;set a x;set b x;lpop a;get;nosuch;blpop none 0.001", "OK", "OK", "OK", "WRONGTYPE", "ERR", "ERR", "")
		c.do("EVAL", "return redis.call('lpop', KEYS[1])", "1", "b")
		c.do("EVAL", "return {err = 'A:#B text'}", "0")
		info := c.value("INFO", "all").Str
		for _, line := range []string{
			`cmdstat_set:calls=3,usec=\d+,usec_per_call=\d+\.\d\d,rejected_calls=0,failed_calls=0`,
			`cmdstat_lpop:calls=2,.*failed_calls=2`, `cmdstat_eval:calls=2,.*failed_calls=2`,
			`cmdstat_get:calls=0,.*rejected_calls=1,.*`, `cmdstat_blpop:calls=1,.*`,
			`# Errorstats\s+errorstat_A__B:count=1\s+errorstat_ERR:count=2\s+errorstat_WRONGTYPE:count=2`, `total_error_replies:5`,
			`latency_percentiles_usec_set:p50=\d+\.\d{3},p99=.*,p99\.9=.*`,
		} {
			require.Regexp(tc.t, "\n"+line+"\r", info, name)
		}
		require.NotContains(tc.t, info, "strlen")
		require.Regexp(tc.t, `^\*\[\$"set" \*\[\$"calls" :3 \$"histogram_usec" .* :3]]]$`, c.doLine("LATENCY HISTOGRAM set strlen"))
		c.says("LATENCY LATEST", "*[]", "GET b", "x", "CONFIG RESETSTAT", "OK", "INFO stats", "keyspace_hits:0")
		require.NotRegexp(tc.t, "cmdstat_set|errorstat_", c.value("INFO", "all").Str)
		require.Positive(tc.t, tc.nodes[0].s.env.Tenants.Find(tc.number(name)).Stats.Hits.Load())
	}
	other.says("INFO commandstats", "cmdstat_strlen:calls=1")
	require.Contains(tc.t, tc.do(0, "INFO", "commandstats"), "cmdstat_set")
}

// A leaked or repeated line would arrive in place of the expected one.
func checkTenantMonitor(tc *tenantCluster) {
	tc.login(0, "admin").says("MONITOR", "not available on the proxy port")
	for node, name := range []string{"wide", "pin"} {
		m := tc.login(node, name)
		m.says("HELLO "+[]string{"2", "3"}[node], "proto", "MONITOR", "+OK")
		tc.login(0, "other").says("SET b hidden", "OK")
		tc.login(0, "admin").says("SET b hidden", "OK")
		c := tc.login(2, name)
		m.talk("", `"AUTH" "(redacted)"`)
		for _, line := range []string{"SELECT 3", "SET a 1", "SET b 2", "PING"} {
			c.doLine(line)
			require.Regexp(tc.t, `^\+[\d.]+ \[3 `+c.nc.LocalAddr().String()+`] "`+strings.ReplaceAll(line, " ", `" "`)+`"$`, m.read())
		}
		c.do("EVAL", "redis.call('get', KEYS[1])", "1", "a")
		m.talk("", `"EVAL"`, `[3 lua] "get" "a"`)
		c.do("SET", "a", strings.Repeat("v", maxMonitoredBytes), "NX")
		m.talk("", `v... (4 more bytes)" "... (1 more arguments)"`)
		m.talk("MONITOR;GET a", "can't interact with the keyspace")
		m.talk("AUTH other-password", "Use RESET first", `"AUTH"`)
		m.says("RESET", "RESET", "AUTH other-password", "OK")
		c.says("SET b 3", "OK")
		m.says("GET b", "hidden")
		tc.await("the monitor has ended", func(n *testNode) bool { return n.s.obs.monitors.all() == nil })
	}
}

func checkTenantMonitorLimit(tc *tenantCluster) {
	for range maxTenantMonitors {
		tc.login(0, "wide").says("MONITOR", "OK")
	}
	tc.login(1, "wide").says("MONITOR", errTenantMonitors, "SET a 1", "OK")
	tc.login(1, "other").says("MONITOR", "OK")
}

func checkTenantAfterFailover(tc *tenantCluster) {
	c := tc.login(1, "pin")
	c.do("FUNCTION", "LOAD", tenantLibrary("kept", "return 7"))
	tc.awaitShared()
	m := tc.login(1, "pin")
	m.says("MONITOR", "OK")
	require.Equal(tc.t, "+OK", tc.do(2, "CLUSTER", "FAILOVER", "TAKEOVER"))
	poll.Until(tc.t, func() bool { return tc.nodes[0].s.Replica() && tc.nodes[2].serves() }, "the failover")
	c.says("SET after 1", "OK")
	m.talk("", `"SET" "after"`)
	c.says("FCALL kept 0", ":7")
}
