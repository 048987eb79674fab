package server

import (
	"fmt"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testrun"
)

// pushLog appends similar JSON lines to a list, which take 125 bytes each without compression.
func (c *testClient) pushLog(key string, lines int) {
	const line = `{"time":"2027-01-03T10:%02d:%02dZ","level":"info","service":"shop",` +
		`"message":"request finished","status":200,"id":%d}`
	for done := 0; done < lines; {
		args := []string{"RPUSH", key}
		for range 500 {
			args = append(args, fmt.Sprintf(line, done/500%60, done%60, done))
			done++
		}
		require.Regexp(c.t, `^:\d+$`, c.do(args...))
	}
}

func (c *testClient) memoryUsage(key string) int {
	n, err := strconv.Atoi(strings.TrimPrefix(c.do("MEMORY", "USAGE", key, "SAMPLES", "0"), ":"))
	require.NoError(c.t, err)
	return n
}

// The queue has 12 MiB, and takes 1.4 MiB in Redis 7.2.
func TestQueueFitsOnlyCompressed(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	directives := []string{"--list-compress-depth", "1", "--maxmemory", "8mb", "--appendonly", "yes"}
	n := startNode(t, false, directives...)
	c := n.dial()
	c.pushLog("log", 100_000)
	digest := c.do("DEBUG", "DIGEST-VALUE", "log")
	requireQueue := func(key string) {
		t.Helper()
		require.Equal(t, digest, c.do("DEBUG", "DIGEST-VALUE", key))
		require.Less(t, c.memoryUsage(key), 1400<<10)
	}
	requireQueue("log")
	c.talk("lindex log 50000;lpos log none;lrange log 70000 70000", "50000}", "", "70000}")
	requireQueue("log")

	c.talk("copy log copy;rename copy renamed;sort log by nosort store sorted", ":1", "OK", ":100000")
	requireQueue("renamed")
	requireQueue("sorted")
	c.talk("unlink renamed sorted", ":2")
	c.talk(`eval "return redis.call('restore', KEYS[2], 0, redis.call('dump', KEYS[1]))" 2 log restored`, "OK")
	requireQueue("restored")
	for _, load := range []string{"loadaof", "reload"} {
		c.talk("debug "+load, "OK")
		requireQueue("log")
		requireQueue("restored")
	}

	port := freePort(t)
	target := startNode(t, false, append(directives, "--bind", "127.0.0.1", "--port", port)...)
	c.talk("migrate 127.0.0.1 "+port+" log 0 60000", "OK")
	c = target.dial()
	requireQueue("log")
}

// As in Redis, a list keeps the depth that it had when it became a quicklist, until it is loaded again.
func TestListCompressDepthAtRunTime(t *testing.T) {
	c := startNode(t, false).dial()
	const lines, plain = 1000, 1000 * 110
	c.pushLog("before", lines)
	c.talk("config set list-compress-depth 1", "OK")
	c.pushLog("after", lines)
	c.talk("config set list-compress-depth 0;copy after copy", "OK", ":1")
	c.pushLog("before", lines)
	c.pushLog("after", lines)
	c.talk("debug object before;debug object copy", "ql_compressed:0", "ql_compressed:1")
	require.Greater(t, c.memoryUsage("before"), 2*plain)
	require.Less(t, c.memoryUsage("after"), plain/2)

	c.talk("config set list-compress-depth 2;debug reload;debug object before", "OK", "OK", "ql_compressed:1")
	require.Less(t, c.memoryUsage("before"), plain)
}

// SORT copies the elements, which may take far more memory than a tenant's keys.
func TestTenantSortsCompressedList(t *testing.T) {
	testrun.Tier2(t)
	start := func(directives ...string) *testNode { return startNode(t, false, directives...) }
	tc := startTenantClusterWith(t, start, 1, "--maxmemory", "64mb", "--list-compress-depth", "1")
	tc.add("noisy", "maxmemory", "16mb")
	c := tc.login(0, "noisy")
	c.pushLog("log", 50_000)
	c.talk("sort log alpha limit 0 1", `:0}`)
	leaveRoom(tc.nodes[0], "noisy", 2<<20)
	c.talk("sort log alpha limit 0 1", "OOM The node is short of memory")
}
