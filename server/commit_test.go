package server

import (
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
	"clusternode/internal/testing/testserver"
)

// startSyncPair starts a synchronous primary and its in-sync replica. The node timeout is long, so that a replica
// that is paused stays a member.
func startSyncPair(t *testing.T) (p, r *restartable) {
	p, r = startShardPair(t)
	for _, n := range []*restartable{r, p} {
		require.Equal(t, "+OK", n.do("CONFIG", "SET", "cluster-node-timeout", "120000", "cluster-durability", "sync"))
	}
	awaitInSync(t, p, "1")
	poll.Until(t, func() bool {
		return p.do("MSET", "{a}", "0", "{a}list", "0") == "+OK" && p.do("SET", "b", "0") == "+OK"
	}, "the first write")
	return p, r
}

func awaitInSync(t *testing.T, p *restartable, replicas string) {
	poll.Until(t, func() bool {
		info := p.s.bus.node.View().Durability()
		return info.Mode == "sync" && info.WaitsFor == "" && strings.Contains(p.do("INFO", "replication"), "in_sync_replicas:"+replicas)
	}, "in-sync replicas")
}

// stall keeps a replica from applying its stream until the result is called. The replica first applies the writes for
// which it has sent receipts. A read or a role change would otherwise override the pause, and apply later writes too.
func stall(t *testing.T, r *restartable) (resume func()) {
	require.Equal(t, "+OK", r.do("CLIENT", "PAUSE", "600000", "WRITE"))
	r.s.repl.link.AwaitApplied(nil)
	return func() { require.Equal(t, "+OK", r.do("CLIENT", "UNPAUSE")) }
}

// sendHeld sends a write on a new connection, and returns when it is in the stream.
func sendHeld(t *testing.T, p *restartable, commands ...[]string) *testClient {
	c, before := p.dial(), p.s.repl.Stream.Offset()
	for _, command := range commands {
		c.send(command...)
	}
	poll.Until(t, func() bool { return p.s.repl.Stream.Offset() > before+int64(len(encode("PING"))) }, "the write has run")
	return c
}

func TestRepliesWaitForTheirCommit(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	for name, write := range map[string][][]string{
		"command":     {{"SET", "{a}", "1"}},
		"transaction": {{"MULTI"}, {"SET", "{a}", "1"}, {"EXEC"}},
		"script":      {{"EVAL", "return redis.call('SET', '{a}', '1')", "0"}},
		"expiration":  {{"PEXPIREAT", "{a}", "1"}},
		"large value": {{"SET", "{a}", strings.Repeat("x", 1<<20)}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			p, r := startSyncPair(t)
			resume := stall(t, r)
			writer, reader, counter := sendHeld(t, p, write...), p.dial(), p.dial()
			reader.send("GET", "{a}")
			counter.send("DBSIZE")

			require.Equal(t, `$"0"`, p.do("GET", "b"), "another slot")
			require.Equal(t, "+PONG", p.do("PING"))
			require.Contains(t, p.do("CLUSTER", "INFO"), "cluster_state:ok")
			require.Equal(t, "+OK", p.do("CONFIG", "SET", "maxmemory", "0"))
			require.NotContains(t, p.do("INFO", "replication"), "commit_lag_bytes:0")
			require.True(t, reader.quiet() && counter.quiet() && (len(write) > 1 || writer.quiet()))

			resume()
			for range write {
				require.NotContains(t, writer.read(), "-")
			}
			require.NotEqual(t, `$"0"`, reader.read())
			poll.Equal(t, counter.read(), func() string { return r.do("DBSIZE") }, "the keys of the replica")
		})
	}
}

func TestBlockedClientsAndFlushesWaitForTheirCommit(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	p, r := startSyncPair(t)
	blocked, reader := p.dial(), p.dial()
	blocked.send("BLPOP", "queue", "0")
	poll.Until(t, func() bool { return p.s.clients.blocked.Load() == 1 }, "the client blocks")
	resume := stall(t, r)
	pusher := sendHeld(t, p, []string{"RPUSH", "queue", "job"})
	flusher := sendHeld(t, p, []string{"FLUSHALL"})
	poll.Until(t, func() bool { return p.s.ks.DBSize(0) == 0 }, "the flush")
	reader.send("GET", "b")
	require.True(t, blocked.quiet() && pusher.quiet() && flusher.quiet() && reader.quiet())
	resume()
	require.Contains(t, blocked.read(), "job")
	require.Equal(t, ":1", pusher.read())
	require.Equal(t, "+OK", flusher.read())
	require.NotContains(t, reader.read(), "0")
}

func TestDemotionDropsUncommittedReplies(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	p, r := startSyncPair(t)
	resume := stall(t, r)
	writer := sendHeld(t, p, []string{"SET", "{a}", "lost"})
	require.Equal(t, "+OK", r.do("CLUSTER", "FAILOVER", "TAKEOVER"))
	require.True(t, writer.closed())
	resume()
	require.Equal(t, `$"0"`, r.do("GET", "{a}"))
	awaitInSync(t, r, "1")
	require.Contains(t, p.do("GET", "{a}"), "-MOVED")
}

func TestManualFailoverClosesNoConnection(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	p, r := startSyncPair(t)
	require.Equal(t, "+OK", r.do("CLUSTER", "FAILOVER"))
	last := ":0"
	for reply := last; !strings.HasPrefix(reply, "-MOVED"); reply = p.do("INCR", "{a}") {
		last = reply
	}
	poll.Until(t, func() bool { return !strings.HasPrefix(r.do("GET", "b"), "-") }, "the new primary serves")
	require.Equal(t, last, r.do("INCRBY", "{a}", "0"))
	awaitInSync(t, r, "1")
}

func TestHeldRepliesAreBounded(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	p, r := startSyncPair(t)
	value := strings.Repeat("x", 1<<20)
	require.Equal(t, "+OK", p.do("SET", "b", value))
	resume := stall(t, r)
	const reads = 3 * maxUncommitted >> 20
	c := sendHeld(t, p, []string{"SET", "{a}", "1"})
	c.raw(strings.Repeat(encode("GET", "b"), reads))
	poll.Until(t, func() bool { return p.unsentBytes() > maxUncommitted }, "the limit")
	require.True(t, c.quiet())
	require.Less(t, p.unsentBytes(), int64(maxUncommitted+18<<20), "the limit and one batch")
	resume()
	require.Equal(t, "+OK", c.read())
	for range reads {
		require.Greater(t, len(c.read()), len(value))
	}
}

// The primary reads no acknowledgement under the global lock, and the replica applies nothing.
func TestSlowCommandsRemoveNoMember(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	p, r := startSyncPair(t)
	set := func() []string { return p.s.bus.node.View().CommitRule().Replicas }
	members := set()
	for _, slow := range []*restartable{r, p} {
		resume := stall(t, r)
		writer := sendHeld(t, p, []string{"SET", "{a}", "1"})
		slow.s.ks.Gate(func() {
			for end := time.Now().Add(time.Second); time.Now().Before(end); time.Sleep(10 * time.Millisecond) {
				assert.Equal(t, members, set())
			}
		})
		resume()
		require.Equal(t, "+OK", writer.read())
	}
}

func TestMinimumOfInSyncReplicas(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	p, r := startSyncPair(t)
	require.Equal(t, "+OK", p.do("CONFIG", "SET", "cluster-min-in-sync-replicas", "1"))
	resume := stall(t, r)
	writer := sendHeld(t, p, []string{"SET", "{a}", "1"})
	require.Equal(t, "+OK", p.do("CONFIG", "SET", "cluster-node-timeout", "200"))
	require.True(t, writer.closed(), "after two node timeouts")
	poll.Until(t, func() bool { return denial(p.s.denials.Load())&denyInSync != 0 }, "the refusal")
	require.Contains(t, p.do("GET", "{a}"), "-NOREPLICAS")
	require.Equal(t, `$"0"`, p.do("GET", "b"))
	require.Contains(t, p.do("INFO", "replication"), "not responding: "+r.s.bus.node.View().MyID())

	require.Equal(t, "+OK", p.do("CONFIG", "SET", "cluster-min-in-sync-replicas", "0"))
	awaitInSync(t, p, "0")
	require.Equal(t, "+OK", p.do("SET", "b", "alone"))
	require.Contains(t, p.do("INFO", "replication"), "in_sync_single_copy:1")
	poll.Until(t, func() bool { return !r.s.bus.node.View().Durability().Member }, "the replica knows")
	require.Contains(t, r.do("CLUSTER", "FAILOVER", "FORCE"), "not in the in-sync set")

	require.Equal(t, "+OK", p.do("CONFIG", "SET", "cluster-node-timeout", "120000"))
	resume()
	awaitInSync(t, p, "1")
}

// A slot that is open keeps the mode from starting, and must not keep further ones from opening.
func TestImportWhileTheModeIsRequested(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	nodes := startTwoShards(t, 2, asynchronous...)
	a, b := nodes[0], nodes[1]
	require.Equal(t, "+OK", b.do("CLUSTER", "SETSLOT", "1", "IMPORTING", a.id()))
	require.Equal(t, "+OK", b.do("CONFIG", "SET", "cluster-durability", "sync"))
	b.eventually(t, "cluster_durability:starting", "INFO", "replication")
	require.Equal(t, "+OK", b.do("CLUSTER", "SETSLOT", "2", "IMPORTING", a.id()))
}

func TestSpareHasNoSingleCopy(t *testing.T) {
	t.Parallel()
	port, err := testserver.FreePorts(1)
	require.NoError(t, err)
	spare := &restartable{args: []string{"--port", strconv.Itoa(port), "--bind", "127.0.0.1", "--dir", t.TempDir(),
		"--cluster-enabled", "yes", "--cluster-durability", "sync"}}
	spare.start(t)
	info := func() string { return spare.do("INFO", "replication") }
	poll.Contains(t, "in_sync_single_copy:0", info, "no slots")
	require.NotContains(t, spare.do("INFO", "health"), "single_copy")
	require.Equal(t, "+OK", spare.do("CLUSTER", "ADDSLOTS", "0"))
	poll.Contains(t, "single_copy", func() string { return spare.do("INFO", "health") })
	poll.Contains(t, "in_sync_single_copy:1", info, "a slot")
}

func TestEndingTheModeReleasesReplies(t *testing.T) {
	t.Parallel()
	p, r := startSyncPair(t)
	stall(t, r)
	writer := sendHeld(t, p, []string{"SET", "{a}", "1"})
	require.Equal(t, "+OK", p.do("CONFIG", "SET", "cluster-durability", "async"))
	require.True(t, writer.quiet(), "the replica still asks for the mode")
	require.Equal(t, "+OK", r.do("CONFIG", "SET", "cluster-durability", "async"))
	require.Equal(t, "+OK", writer.read())
	poll.Until(t, func() bool { return !strings.Contains(p.do("INFO", "replication"), "in_sync") }, "INFO is as before")
}

func TestMemberLeavesOnlyAfterItsRemoval(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	p, r := startSyncPair(t)
	require.Equal(t, "+OK", p.do("SET", "{a}", "1"))
	setMinimum := func(n string) {
		for _, node := range []*restartable{p, r} {
			require.Equal(t, "+OK", node.do("CONFIG", "SET", "cluster-min-in-sync-replicas", n))
		}
	}
	setMinimum("1")
	require.Contains(t, r.do("CLUSTER", "RESET"), "has not released this replica")
	setMinimum("0")
	poll.Equal(t, "+OK", func() string { return r.do("CLUSTER", "RESET") }, "the reset")
	awaitInSync(t, p, "0")
}

func TestReplicaOfAnotherNodeIsRefused(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	p, _ := startSyncPair(t)
	c := p.dial()
	require.Contains(t, c.do("REPLCONF", "capa", "member=x@y"), "-ERR syntax")
	require.Equal(t, "+OK", c.do("REPLCONF", "capa", "member=x@"+strings.Repeat("1", 40)))
	require.Contains(t, c.do("PSYNC", "?", "-1"), "-NOMASTERLINK")
}
