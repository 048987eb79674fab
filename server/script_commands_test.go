package server

import (
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/command/core"
	"clusternode/internal/testing/testrun"
)

// sampleCalls returns calls of a command with the right arity, many of them valid.
func sampleCalls(spec *core.Spec) (calls [][]string) {
	name := strings.Split(spec.FullName(), "|")
	switch spec.FullName() {
	case "replicaof", "slaveof": // commands that take an address get none that could be dialed
		return [][]string{{spec.Name, "no", "one"}}
	case "migrate":
		return [][]string{{"migrate", "127.0.0.1", "0", "missing", "0", "1"}}
	case "cluster|meet":
		return [][]string{{"cluster", "meet", "127.0.0.1", "invalid"}}
	case "xread":
		return [][]string{{"xread", "block", "0", "streams", "missing", "$"}}
	case "sort":
		return [][]string{{"sort", "k", "by", "w*", "store", "k"}}
	case "config|set":
		return [][]string{{"config", "set", "appendonly", "no"}, {"config", "set", "appendonly", "yes"}}
	case "debug|sleep":
		return [][]string{{"debug", "sleep", "0"}}
	case "quit", "reset", "exec", "discard", "monitor",
		"cluster|reset", "cluster|flushslots", "cluster|delslots", "cluster|delslotsrange":
		return nil // these end the transaction, the connection or the node's service
	}
	count := max(max(spec.Arity, -spec.Arity)-len(name), 0)
	for _, words := range []string{"1 1 1 1 1 1 1 1 1 1", "k 0 0 0 0 0 0 0 0 0"} {
		calls = append(calls, slices.Concat(name, strings.Fields(words)[:count]))
	}
	return slices.CompactFunc(calls, slices.Equal)
}

// No command may crash, block or keep a lock, in a script or next to one in a transaction.
func TestEveryCommandRunsWithScripts(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	run := func(t *testing.T, n *testNode) {
		admin := n.dial()
		admin.do("CONFIG", "SET", "appendonly", "yes")
		for _, spec := range n.s.env.Table.Specs() {
			for _, call := range sampleCalls(spec) {
				c := n.dial()
				eval := []string{"EVAL", "redis.call('DEL', 'k') redis.call('DEL', '1') redis.pcall(unpack(ARGV)) return 7", "0"}
				require.Equal(t, ":7", c.do(append(eval, call...)...), call)
				c.do("MULTI")
				c.do("EVAL", "return 7", "0")
				queued := c.do(call...) == "+QUEUED"
				c.do("EVAL", "return 8", "0")
				if queued && spec.Name != "replconf" {
					require.Regexp(t, `(?s)^\*\[:7 .* :8\]$`, c.do("EXEC"), call)
				}
				c.nc.Close()
			}
		}
		require.Equal(t, "+OK", admin.do("EVAL", "return redis.call('FLUSHALL')", "0"))
		require.Equal(t, "+OK", admin.do("FLUSHALL"))
	}
	t.Run("cluster", func(t *testing.T) {
		t.Parallel()
		run(t, startCluster(t, 1, false)[0])
	})
	onBothPaths(t, func(t *testing.T, start func(...string) *testNode) { run(t, start()) })
}
