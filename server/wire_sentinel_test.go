package server

import (
	"os"
	"path/filepath"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testrun"
)

// onSentinel runs a test on both paths with a sentinel that monitors a primary named m.
func onSentinel(t *testing.T, f func(t *testing.T, n *testNode, primaryPort string)) {
	onBothPaths(t, func(t *testing.T, start func(...string) *testNode) {
		port := freePort(t)
		start("--bind", "127.0.0.1", "--port", port)
		file := filepath.Join(t.TempDir(), "sentinel.conf")
		require.NoError(t, os.WriteFile(file, []byte("sentinel monitor m 127.0.0.1 "+port+" 1\n"), 0o600))
		f(t, start("--sentinel", file, "--bind", "127.0.0.1", "--port", freePort(t), "--metrics-port", freePort(t)), port)
	})
}

func (n *testNode) configText() string {
	text, err := os.ReadFile(n.s.cfg.ConfigFile())
	require.NoError(n.t, err)
	return string(text)
}

func TestSentinelCommands(t *testing.T) {
	onSentinel(t, func(t *testing.T, n *testNode, port string) {
		c, subscriber := n.dial(), n.dial()
		require.Contains(t, c.do("GET", "k"), "unknown command")
		require.Contains(t, c.do("CONFIG", "GET", "port"), "unknown command")
		require.Contains(t, c.do("CLIENT", "NO-TOUCH", "on"), "unknown subcommand")
		require.Contains(t, c.do("SENTINEL", "PRIMARY"), "wrong number of arguments for 'sentinel|master'")
		require.Contains(t, c.do("SENTINEL", "GET-PRIMARY-ADDR-BY-NAME", "m"), port)
		require.Equal(t, `*[$"sentinel" *[$"m"]]`, c.do("ROLE"))
		require.Equal(t, "-ERR Only HELLO messages are accepted by Sentinel instances.", c.do("PUBLISH", "a", "b"))
		require.Equal(t, ":1", c.do("PUBLISH", "__sentinel__:hello", "malformed"))

		hello := subscriber.do("HELLO", "3")
		require.Contains(t, hello, `"mode" $"sentinel"`)
		require.NotContains(t, hello, "role")
		subscriber.do("SUBSCRIBE", "+set")
		require.Equal(t, "+OK", c.do("SENTINEL", "SET", "m", "parallel-syncs", "7"))
		require.Contains(t, subscriber.read(), "parallel-syncs 7")
		require.Contains(t, n.configText(), "sentinel parallel-syncs m 7\n")
		require.Equal(t, "+OK", c.do("SENTINEL", "CONFIG", "SET", "loglevel", "warning"))
		require.Contains(t, c.do("SENTINEL", "CONFIG", "GET", "loglevel"), "warning")
		require.Contains(t, n.configText(), "\nloglevel warning\n")
		require.Equal(t, "+OK", c.do("SENTINEL", "CONFIG", "SET", "sentinel-pass", "hunter2"))
		require.NotContains(t, c.do("SENTINEL", "CONFIG", "GET", "*"), "hunter2")
		require.Contains(t, c.do("SENTINEL", "CONFIG", "GET", "sentinel-pass"), "hunter2")

		info := c.do("INFO", "everything")
		require.Contains(t, info, "redis_mode:sentinel")
		require.Contains(t, info, "master0:name=m,status=ok,address=127.0.0.1:"+port+",slaves=0,sentinels=1")
		require.NotContains(t, info, "# Replication")

		c.send("SHUTDOWN", "SAVE")
		<-n.s.Done()
		files, err := os.ReadDir(n.s.cfg.String("dir"))
		require.NoError(t, err)
		require.Empty(t, files)
	})
}

func TestNodeHasNoSentinelCommand(t *testing.T) {
	require.Contains(t, startNode(t, false).dial().do("SENTINEL", "MASTERS"), "unknown command")
}

func TestSentinelACL(t *testing.T) {
	onSentinel(t, func(t *testing.T, n *testNode, _ string) {
		admin, c := n.dial(), n.dial()
		require.Equal(t, "+OK", admin.do("ACL", "SETUSER", "app", "on", ">pw", "+sentinel|masters"))
		require.Equal(t, "+OK", c.do("AUTH", "app", "pw"))
		require.NotContains(t, c.do("SENTINEL", "PRIMARIES"), "NOPERM")
		require.Contains(t, c.do("SENTINEL", "SET", "m", "auth-pass", "hunter2"), "NOPERM")
		require.Contains(t, c.do("SENTINEL", "CONFIG", "SET", "sentinel-pass", "hunter2"), "NOPERM")
		log := admin.do("ACL", "LOG")
		require.Contains(t, log, "sentinel|config")
		require.NotContains(t, log, "hunter2")
		require.Equal(t, "+OK", admin.do("SENTINEL", "FLUSHCONFIG"))
		require.Regexp(t, `(?m)^user app on .* -@all \+sentinel\|masters$`, n.configText())
	})
}

// Saving reads the ACL users under the Config's lock, and CLIENT PAUSE takes the gate.
func TestSentinelSavesConcurrently(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	onSentinel(t, func(t *testing.T, n *testNode, _ string) {
		var clients sync.WaitGroup
		for _, args := range [][]string{
			{"SENTINEL", "FLUSHCONFIG"}, {"SENTINEL", "SET", "m", "quorum", "1"}, {"ACL", "SETUSER", "u", "on"}, {"CLIENT", "PAUSE", "0"}, {"INFO"},
		} {
			c := n.dial()
			clients.Go(func() {
				for range 10 {
					if reply := c.do(args...); reply[0] == '-' {
						t.Error(args, reply)
					}
				}
			})
		}
		clients.Wait()
	})
}

func TestSentinelMetrics(t *testing.T) {
	onSentinel(t, func(t *testing.T, n *testNode, port string) {
		c, web, address := n.dial(), n.s.cfg.String("metrics-port"), "127.0.0.1:"+port
		page := scrape(t, web)
		require.EqualValues(t, 1, sampleOf(t, page, "redis_sentinel_masters"))
		require.EqualValues(t, 1, sampleOf(t, page, "redis_sentinel_master_status", address, "m", "ok"))
		require.EqualValues(t, 1, sampleOf(t, page, "redis_sentinel_master_ok_sentinels", address, "m"))
		require.EqualValues(t, 0, sampleOf(t, page, "redis_sentinel_master_ok_slaves", address, "m"))
		require.EqualValues(t, 180000, sampleOf(t, page, "redis_sentinel_master_setting_failover_timeout", address, "m"))
		require.NotContains(t, page, "redis_db_keys")
		require.NotContains(t, n.configText(), "metrics-port")

		require.Equal(t, "+OK", c.do("SENTINEL", "MONITOR", "a,b=c{d}", "127.0.0.1", port, "2"))
		page = scrape(t, web)
		require.EqualValues(t, 0, sampleOf(t, page, "redis_sentinel_master_ckquorum_status", "a,b=c{d}", "NOQUORUM 1 usable Sentinels. A failover needs 2"))
		require.NotContains(t, c.do("INFO", "sentinel"), ",b=")
		status, body := get(web, "/healthz")
		require.Equal(t, 503, status)
		require.Regexp(t, "NOQUORUM|TILT", body) // a stalled machine causes TILT
	})
}

// INFO may wait for the sentinel's disk, which must not stall the event loop.
func TestSentinelInfoIsOffloaded(t *testing.T) {
	if !haveLoops {
		t.Skip("needs event loops")
	}
	file := filepath.Join(t.TempDir(), "sentinel.conf")
	require.NoError(t, os.WriteFile(file, nil, 0o600))
	n := startNode(t, false, "--sentinel", file, "--bind", "127.0.0.1", "--port", freePort(t), "--io-threads", "1")
	require.Contains(t, n.dial().infoText("sentinel"), "sentinel_masters:0")
	require.EqualValues(t, 1, n.offloadedSoFar())
}
