package server

import (
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
)

func TestFlushSlot(t *testing.T) {
	primary, port := startPort(t, !haveLoops, "--cluster-enabled", "yes", "--notify-keyspace-events", "Eg")
	c, watcher, subscriber := primary.dial(), primary.dial(), primary.dial()
	require.Equal(t, "+OK", c.do("CLUSTER", "ADDSLOTSRANGE", "0", "16383"))
	poll.Equal(t, "+OK", func() string { return c.do("SET", "c", "kept") })
	replica, _ := startPort(t, !haveLoops)
	require.Equal(t, "+OK", replica.dial().do("REPLICAOF", "127.0.0.1", port))
	synced(t, primary, replica)

	require.Equal(t, ":1", c.do("RPUSH", "b", "v"))
	require.Equal(t, "-ERR the slot 3300 is served by this node", c.do("TRIMSLOTS", "RANGES", "1", "3300", "3300"))
	subscriber.do("SUBSCRIBE", "__keyevent@0__:del")
	watcher.do("WATCH", "b")
	require.Equal(t, "+OK", c.do("CLUSTER", "FLUSHSLOT", "3300"))
	require.Equal(t, `*[$"message" $"__keyevent@0__:del" $"b"]`, subscriber.read())
	watcher.do("MULTI")
	require.Contains(t, watcher.do("EXEC"), "null")

	fill := []string{"MSET"}
	for i := range 1000 {
		fill = append(fill, "{b}"+strconv.Itoa(i), "v")
	}
	for _, commands := range [][][]string{
		{{"CLUSTER", "FLUSHSLOT", "3300", "ASYNC"}},
		{{"MULTI"}, {"CLUSTER", "FLUSHSLOT", "3300", "SYNC"}, {"EXEC"}},
		{{"EVAL", "return redis.call('cluster', 'flushslot', 3300)", "0"}},
		{{"CLUSTER", "DELSLOTS", "3300"}, {"TRIMSLOTS", "RANGES", "1", "3300", "3300"}},
	} {
		require.Equal(t, "+OK", c.do(fill...))
		for _, args := range commands {
			require.Regexp(t, "OK|QUEUED", c.do(args...))
		}
		require.Equal(t, ":1", c.do("DBSIZE"), commands)
		synced(t, primary, replica)
	}
	require.NotContains(t, replica.dial().do("INFO", "commandstats"), "slot", "older replicas know only DEL and UNLINK")
}

// The commands are those that Redis 8.8 and Valkey 9.1 replicate in slot migrations.
func TestSlotCommandsFromPrimary(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	onBothPaths(t, func(t *testing.T, start func(...string) *testNode) {
		p := newFakePrimary(t)
		c := start().follow(p)
		l := p.accept()
		l.handshake()
		l.full(0, dumpOf(t, "a", "1", "b", "2", "c", "3", "d", "4"))
		conf := encode("CLUSTER", "SYNCSLOTS", "CONF", "SLOT-INFO", "3168:1:0")
		stream := conf + encode("SELECT", "2") + encode("SET", "b", "5") + encode("cluster", "flushslot", "3300", "async") +
			encode("CLUSTER", "SYNCSLOTS", "FINISH", "STATE", "SUCCESS", "NAME", fakeID, "MESSAGE", "") +
			encode("CLUSTER", "FLUSHSLOT", "1058") + // d has slot 11298, which is folded into this one
			encode("TRIMSLOTS", "RANGES", "2", "5", "5", "7365", "7365") +
			encode("MULTI") + conf + encode("TRIMSLOTS", "RANGES", "1", "15495", "15495") + encode("EXEC")
		l.send(stream)
		l.ack(int64(len(stream)))
		require.Equal(t, `*[$"d"]`, c.do("KEYS", "*"))
		require.NotContains(t, c.do("INFO", "keyspace"), "db2")
		require.Contains(t, c.do("INFO", "stats"), "unexpected_error_replies:0")
	})
}

func TestSlotFlushesFollowRenamedFlushes(t *testing.T) {
	t.Parallel()
	n := startCluster(t, 1, false, "--rename-command", "flushall", "", "--rename-command", "flushdb", "secret")[0]
	n.dial().talk("SET b 1;CLUSTER FLUSHSLOT 3300;TRIMSLOTS RANGES 1 0 16383;EXISTS b",
		"OK", "rename-command hides", "rename-command hides", ":1")
	n = startCluster(t, 1, false, "--rename-command", "flushall", "")[0]
	n.dial().talk("SET b 1;CLUSTER FLUSHSLOT 3300;EXISTS b", "OK", "OK", ":0")
}
