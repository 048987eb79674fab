package server

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
)

func (c *testClient) doLine(command string) string { return c.do(strings.Fields(command)...) }

func TestBlockedClaim(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	onBothPaths(t, func(t *testing.T, start func(...string) *testNode) {
		n := start()
		c, waiter := n.dial(), n.dial()
		c.doLine("XADD s 1 f v")
		c.doLine("XGROUP CREATE s g 0")
		c.doLine("XREADGROUP GROUP g a STREAMS s >")

		n.blocks(waiter, strings.Fields("XREADGROUP GROUP g b CLAIM 10000000 BLOCK 0 STREAMS s >")...)
		require.Equal(t, ":1", c.doLine("XNACK s g FAIL IDS 1 1"))
		require.Contains(t, waiter.read(), `$"1-0"`)
		require.Contains(t, waiter.doLine("XREADGROUP GROUP g c CLAIM 30 BLOCK 0 STREAMS s >"), `$"1-0"`)

		// The entry becomes idle during a pause, which must hold the claim back.
		n.blocks(waiter, strings.Fields("XREADGROUP GROUP g d CLAIM 10000000 BLOCK 0 STREAMS s >")...)
		c.do("MULTI")
		c.doLine("XCLAIM s g a 0 1 IDLE 9999950")
		c.doLine("CLIENT PAUSE 600000 WRITE")
		c.do("EXEC")
		before := c.doLine("XPENDING s g")
		time.Sleep(100 * time.Millisecond)
		require.Equal(t, before, c.doLine("XPENDING s g"))
		c.doLine("CLIENT UNPAUSE")
		require.Contains(t, waiter.read(), `$"1-0"`)
	})
}

func TestIdempotencyRecordsExpire(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	primary, port := startPort(t, !haveLoops)
	replica, _ := startPort(t, !haveLoops)
	c := primary.dial()
	require.Equal(t, "+OK", replica.dial().doLine("REPLICAOF 127.0.0.1 "+port))
	synced(t, primary, replica)
	c.doLine("XADD s 1 f v")
	c.doLine("XCFGSET s IDMP-DURATION 1")
	c.doLine("XADD s IDMPAUTO p * f v")
	c.doLine("HSETEX {s}h EX 100000 FIELDS 1 f v")
	synced(t, primary, replica)
	for _, n := range []*testNode{primary, replica} {
		c := n.dial()
		poll.Contains(t, `$"pids-tracked" :0 $"iids-tracked" :0`, func() string { return c.doLine("XINFO STREAM s") }, "the record expires")
		require.True(t, n.s.ks.HasExtendedStreams(), "its limits are not the defaults")
	}
	c.doLine("XCFGSET s IDMP-DURATION 100")
	for _, n := range []*testNode{primary, replica} {
		poll.Until(t, func() bool { return !n.s.ks.HasExtendedStreams() }, "no stream needs RDB version 14")
		require.True(t, n.s.ks.HasFieldTTLs())
	}
}

// A replica that was disconnected did not make the primary refuse the command.
func TestOldReplicaCannotResumeAcrossExtendedCommands(t *testing.T) {
	t.Parallel()
	n := startNode(t, !haveLoops, "--repl-diskless-sync-delay", "0")
	c := n.dial()
	start := n.attach("capa", "redis-rdb")
	resume := func(from *fakeReplica, told ...string) *fakeReplica {
		return n.asks(from.id, from.offset+1, append([]string{"capa", "eof", "capa", "psync2"}, told...)...)
	}
	require.NotContains(t, c.doLine("XADD s IDMP p i * f v"), "ERR")
	require.Contains(t, resume(start, "capa", "redis-rdb").line(), "+CONTINUE")

	old := resume(start)
	old.full()
	c.doLine("SET k v")
	require.Contains(t, resume(old).line(), "+CONTINUE", "its snapshot has the result of the command")
}

// makeExtendedStream returns a check of the state that it gives to a stream of slot 3300.
func makeExtendedStream(t *testing.T, c *testClient) (check func(*testClient)) {
	c.doLine("XADD {b}s 99999999999999 f v")
	c.doLine("XGROUP CREATE {b}s g 0")
	require.Equal(t, ":1", c.doLine("XNACK {b}s g FATAL IDS 1 99999999999999 FORCE"))
	id := c.doLine("XADD {b}s IDMP p i * f v")
	require.Equal(t, ":1", c.doLine("XDEL {b}s 99999999999999-1"))
	return func(c *testClient) {
		require.Equal(t, id, c.doLine("XADD {b}s IDMP p i * f v"))
		require.Equal(t, `*[*[$"99999999999999-0" $"" :-1 :9223372036854775807]]`, c.doLine("XPENDING {b}s g - + 9"))
	}
}

func TestExtendedStreamSurvivesReloadAndSync(t *testing.T) {
	t.Parallel()
	primary, port := startPort(t, !haveLoops)
	replica, _ := startPort(t, !haveLoops)
	c, r := primary.dial(), replica.dial()
	check := makeExtendedStream(t, c)
	require.Equal(t, "+OK", c.doLine("DEBUG RELOAD"))
	require.Equal(t, "+OK", r.doLine("REPLICAOF 127.0.0.1 "+port))
	synced(t, primary, replica)
	check(c)
	synced(t, primary, replica)
	r.doLine("REPLICAOF NO ONE")
	check(r)

	old := primary.dial() // announces what Redis 7.2 does
	old.doLine("REPLCONF capa eof capa psync2")
	old.send("PSYNC", "?", "-1")
	poll.Contains(t, "does not support the stream features", func() string { return c.doLine("XNACK {b}s g FAIL IDS 1 1") }, "the primary refuses XNACK")
}

func TestExtendedStreamSurvivesSlotMigration(t *testing.T) {
	t.Parallel()
	nodes := startCluster(t, 2, !haveLoops)
	source, target := nodes[0].dial(), nodes[1].dial()
	poll.Equal(t, "+OK", func() string { return source.do("SET", "b", "v") }, "the first write")
	check := makeExtendedStream(t, source)
	require.Equal(t, "+OK", source.doLine("CLUSTER MIGRATESLOTS SLOTSRANGE 3300 3300 NODE "+nodes[1].s.bus.node.View().MyID()))
	poll.Equal(t, ":1", func() string { return target.doLine("XLEN {b}s") }, "the slot has moved")
	check(target)
}
