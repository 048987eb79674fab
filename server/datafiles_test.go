package server

import (
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/observe/health"
	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/stallfs"
	"clusternode/internal/testing/testrun"
	"clusternode/internal/testing/testserver"
	"clusternode/slots"
)

// startTwoShards starts primaries a and b, and further nodes without a role. Key "b" is in slot 3300, which a owns.
func startTwoShards(t *testing.T, count int, directives ...string) (nodes []*restartable) {
	port, err := testserver.FreePorts(count)
	require.NoError(t, err)
	for i := range count {
		n := &restartable{args: append([]string{"--port", strconv.Itoa(port + i), "--bind", "127.0.0.1", "--dir", t.TempDir(),
			"--cluster-enabled", "yes", "--repl-diskless-sync-delay", "0", "--cluster-allow-replica-migration", "no"}, directives...)}
		n.start(t)
		nodes = append(nodes, n)
	}
	form(t, testserver.Shards(2), nodes...)
	return nodes
}

func (n *restartable) id() string { return n.s.bus.node.View().MyID() }

func (n *restartable) eventually(t *testing.T, want string, command ...string) {
	t.Helper()
	poll.Contains(t, want, func() string { return n.do(command...) }, strings.Join(command, " ")+" replies "+want)
}

func (n *restartable) moveSlot(t *testing.T, slot string, to *restartable) {
	require.Equal(t, "+OK", n.do("CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", slot, slot, "NODE", to.id()))
}

func TestReplicaIgnoresFilesOfItsFormerShard(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	for _, appendOnly := range []string{"no", "yes"} {
		t.Run("appendonly="+appendOnly, func(t *testing.T) {
			t.Parallel()
			nodes := startTwoShards(t, 3, "--repl-diskless-load", "swapdb", "--appendonly", appendOnly)
			a, b, r := nodes[0], nodes[1], nodes[2]
			a.eventually(t, "+OK", "MSET", "{b}1", "a", "{b}2", "a")
			require.Contains(t, a.do("FUNCTION", "LOAD", "#!lua name=lib\nredis.register_function('f', function() end)"), "lib")
			b.eventually(t, "+OK", "SET", "a", "b")
			require.Equal(t, "+OK", r.do("CLUSTER", "REPLICATE", a.id()))
			poll.Contains(t, r.id(), func() string { return a.do("CLUSTER", "SLOTS") }, "the node knows its history")
			require.Equal(t, "+OK", r.do("SAVE"))
			require.Equal(t, "+OK", r.do("CONFIG", "SET", "appendonly", "no")) // the files stay as they are
			require.Equal(t, "+OK", r.do("CLUSTER", "REPLICATE", b.id()))
			r.eventually(t, ":1", "DBSIZE")
			poll.Until(t, func() bool {
				conf, err := os.ReadFile(r.dir() + "/nodes.conf")
				return err == nil && strings.Contains(string(conf), "node-former-ids") && !strings.Contains(string(conf), "node-foreign")
			}, "the node has saved its move")
			require.Empty(t, r.s.repl.link.Retained().Sets(), "the former shard has these keys")
			b.s.Close()
			for range 2 {
				r.s.Close()
				r.start(t)
				require.Equal(t, ":0", r.do("DBSIZE"))
				require.Equal(t, "*[]", r.do("FUNCTION", "LIST"))
				require.False(t, r.s.clusterData().Synced)
			}
			require.Equal(t, ":2", r.retainedKeys(t, appendOnly))
		})
	}
}

func TestRestartAfterReshard(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	for _, mode := range []string{"async", "sync"} {
		t.Run(mode, func(t *testing.T) {
			t.Parallel()
			nodes := startTwoShards(t, 2, "--cluster-durability", mode)
			a, b := nodes[0], nodes[1]
			for _, n := range nodes {
				poll.Until(t, func() bool { return n.s.bus.node.View().Durability().Mode == mode }, "the mode")
			}
			a.eventually(t, "+OK", "SET", "b", "moves")
			a.eventually(t, "+OK", "SET", "f", "stays")
			require.Equal(t, "+OK", a.do("SAVE"))
			a.moveSlot(t, "3300", b)
			b.eventually(t, `$"moves"`, "GET", "b")
			poll.Until(t, func() bool { return a.s.ks.SlotSize(3300) == 0 && a.s.bus.node.View().Hidden == nil }, "the source has cleaned up")
			a.s.Close()
			a.start(t)
			a.eventually(t, `$"stays"`, "GET", "f")
			require.Equal(t, ":1", a.do("DBSIZE"))
			require.NotContains(t, a.do("CLUSTER", "NODES"), "[")
			poll.Until(t, func() bool { return a.s.ks.SlotSize(3300) == 0 }, "the keys are deleted")
		})
	}
}

func TestTargetSavesAfterReshard(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	nodes := startTwoShards(t, 2, "--save", "3600 1")
	a, b := nodes[0], nodes[1]
	a.eventually(t, "+OK", "SET", "b", "moves")
	a.moveSlot(t, "3300", b)
	poll.Until(t, func() bool {
		file, err := os.ReadFile(b.s.cfg.Path("dbfilename"))
		return err == nil && strings.Contains(string(file), "moves")
	}, "the target saves")
}

func TestTargetSyncsItsAOFBeforeItTakesSlots(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	nodes := startTwoShards(t, 2, "--appendonly", "yes", "--appendfsync", "no")
	a, b, fs := nodes[0], nodes[1], stallfs.New()
	b.s.Close()
	require.NoError(t, os.RemoveAll(b.appendDir())) // fs controls only the files that it creates
	b.testNode = startNodeOn(t, fs, false, b.args...)
	b.testClient = b.dial()
	b.eventually(t, "+OK", "SET", "a", "v")
	a.eventually(t, "+OK", "SET", "b", "moves")
	resume := fs.Syncs.Stall(t)
	a.moveSlot(t, "3300", b)
	a.eventually(t, "failed", "CLUSTER", "GETSLOTMIGRATIONS")
	require.Equal(t, `$"moves"`, a.do("GET", "b"))
	resume()
	poll.Until(t, func() bool { return b.s.bus.node.View().Hidden == nil }, "the import has ended")
	a.moveSlot(t, "3300", b)
	b.eventually(t, `$"moves"`, "GET", "b")
}

// holdCleanup starts the deletion of the keys of lost slots, and stops it just before it takes the slots.
func (n *testNode) holdCleanup(t *testing.T) (resume func()) {
	n.s.bus.lost.working.Lock()
	resume = sync.OnceFunc(n.s.bus.lost.working.Unlock)
	t.Cleanup(resume)
	n.s.bus.drop(slots.Full())
	n.awaitCleanupAt(t, `Mutex\)\.Lock\(.*\n.*\n.*dropPending`)
	return resume
}

// A replica that is promoted is told to delete keys before its role has changed.
func TestCleanupWaitsForPromotion(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	p, r := startAsyncPair(t)
	p.eventually(t, "+OK", "SET", "b", "v")
	r.eventually(t, ":1", "DBSIZE")
	p.s.Close()
	resume := r.holdCleanup(t) // before holdRole, which would block the cleanup at an earlier step
	changeRole := holdRole(t, r.s)
	r.dial().send("CLUSTER", "FAILOVER", "TAKEOVER")
	poll.Until(t, func() bool { return !r.s.busReplica() }, "the view changes")
	require.Equal(t, "+OK", r.do("CLUSTER", "DELSLOTS", "3300"))
	resume()
	r.awaitCleanupAt(t, "AwaitPromotion")
	changeRole()
	poll.Until(t, func() bool { return r.s.ks.SlotSize(3300) == 0 }, "the key is deleted")
}

// A deletion after the offset at which the replica takes over would cost the old primary a full resynchronization.
func TestCleanupWaitsForManualFailover(t *testing.T) {
	t.Parallel()
	p, r := startAsyncPair(t)
	p.eventually(t, "+OK", "SET", "b", "v")
	r.eventually(t, ":1", "DBSIZE")
	require.Equal(t, "+OK", p.do("CLUSTER", "DELSLOTS", "3300"))
	resume := p.holdCleanup(t) // the pause begins when the cleanup is under way
	memberHost{p.s}.PauseWrites(true)
	var offset int64
	p.s.ks.Gate(func() { offset = p.s.repl.Stream.Offset() })
	resume()
	p.awaitCleanupAt(t, `time\.Sleep\(.*\n.*\n.*dropPending`)
	require.Equal(t, offset, p.s.repl.Stream.Offset())
	memberHost{p.s}.PauseWrites(false)
	poll.Until(t, func() bool { return p.s.ks.SlotSize(3300) == 0 && r.s.ks.SlotSize(3300) == 0 }, "the key is deleted")
}

// Without a backlog the position would be left out, and the restarted primary would yield to any replica.
func TestFileKeepsPositionWithoutBacklog(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	p, r := startAsyncPair(t, "--repl-backlog-ttl", "1")
	p.eventually(t, "+OK", "SET", "k", "old")
	r.eventually(t, ":1", "DBSIZE")
	require.Equal(t, "+OK", r.do("SAVE"))
	r.s.Close()
	p.eventually(t, "repl_backlog_active:0", "INFO", "replication")
	require.Equal(t, "+OK", p.do("SET", "k", "new"))
	require.Equal(t, "+OK", p.do("SAVE"))
	p.s.Close()
	r.start(t)
	p.start(t)
	synced(t, p.testNode, r.testNode)
	require.Equal(t, `$"new"`, p.do("GET", "k"))
}

func TestResynchronizationWritesTheBaseOfTheAOF(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	for _, load := range []string{"disabled", "swapdb"} {
		t.Run(load, func(t *testing.T) {
			t.Parallel()
			p, port := startPort(t, false)
			c := p.dial()
			require.Equal(t, "+OK", c.do("SET", "ttl", "v", "EX", "10000"))
			require.Equal(t, "+OK", c.do("SELECT", "3"))
			require.Equal(t, "+OK", c.do("SET", "large", strings.Repeat("v", 1<<20)))
			// A rewrite of its own would never end.
			r, _ := startPort(t, false, "--appendonly", "yes", "--appendfsync", "always", "--repl-diskless-load", load, "--rdb-key-save-delay", "600000000")
			<-r.s.Loaded()
			require.Equal(t, "+OK", r.dial().do("SET", "old", "v"))
			require.Equal(t, "+OK", r.dial().do("REPLICAOF", "127.0.0.1", port))
			synced(t, p, r)
			require.Equal(t, "+OK", c.do("SET", "after", "v"))
			require.Equal(t, "*[:0 :1]", c.do("WAITAOF", "0", "1", "0"))
			killed := t.TempDir()
			require.NoError(t, os.CopyFS(killed, os.DirFS(r.dir())))
			again := startNode(t, false, "--dir", killed, "--appendonly", "yes")
			<-again.s.Loaded()
			require.Equal(t, c.do("DEBUG", "DIGEST"), again.dial().do("DEBUG", "DIGEST"))
		})
	}
}

// startUnbasedReplica returns a replica with appendfsync always whose AOF has no base for its data, because fs stalls.
func startUnbasedReplica(t *testing.T, fs *stallfs.FS) (r *testNode, resume func()) {
	p, port := startPort(t, false)
	require.Equal(t, "+OK", p.dial().do("SET", "k", "v"))
	r = startNodeOn(t, fs, false, "--appendonly", "yes", "--appendfsync", "always", "--aof-use-rdb-preamble", "no")
	<-r.s.Loaded()
	resume = fs.Bases.Stall(t)
	require.Equal(t, "+OK", r.dial().do("REPLICAOF", "127.0.0.1", port))
	poll.Until(t, func() bool { return r.s.repl.link.Up() && fs.Bases.Reached() }, "the rewrite stalls")
	require.False(t, r.s.aof.Covers(0))
	return r, resume
}

func TestPromotedNodeAcknowledgesNoWriteWithoutABase(t *testing.T) {
	t.Parallel()
	r, resume := startUnbasedReplica(t, stallfs.New())
	c := r.dial()
	require.Equal(t, "+OK", c.do("REPLICAOF", "NO", "ONE"))
	require.Equal(t, `$"v"`, c.do("GET", "k"))
	c.send("SET", "k", "new")
	require.True(t, c.quiet())
	require.Contains(t, r.dial().findings(), health.AOFBehind)
	resume()
	require.Equal(t, "+OK", c.read())
	require.True(t, r.s.aof.Covers(r.s.repl.Stream.Offset()))
}

func TestPromotedNodeRefusesWritesIfItsBaseFails(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	fs := stallfs.New()
	r, resume := startUnbasedReplica(t, fs)
	c := r.dial()
	require.Equal(t, "+OK", c.do("REPLICAOF", "NO", "ONE"))
	fs.Bases.Fails.Store(true)
	resume()
	require.Contains(t, c.do("SET", "k", "new"), "-MISCONF")
	require.Contains(t, c.findings(), health.AOFWriteFailed)
	poll.Until(t, func() bool { return slices.Contains(c.findings(), health.AOFRewriteFailed) }, "the failure is counted")
	fs.Bases.Fails.Store(false)
	poll.Equal(t, "+OK", func() string { return c.do("SET", "k", "new") }, "writes work again")
}

// The cluster samples a node's data ten times per second, which is too seldom for an operator's script.
func TestFailoverBackAtOnce(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	p, r := startSyncPair(t)
	for range 4 {
		require.Equal(t, "+OK", r.do("CLUSTER", "FAILOVER"))
		poll.Until(t, func() bool {
			return p.s.repl.link.Up() && p.s.busReplica() && p.s.bus.node.View().Durability().Member && !r.s.repl.Replica.Load()
		}, "the roles change")
		p, r = r, p
	}
}

func TestHungFsyncIsReported(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	port, err := testserver.FreePorts(1)
	require.NoError(t, err)
	fs := stallfs.New()
	n := startNodeOn(t, fs, false, "--port", strconv.Itoa(port), "--bind", "127.0.0.1", "--cluster-enabled", "yes",
		"--cluster-node-timeout", "1000", "--appendonly", "yes")
	c := n.dial()
	require.Equal(t, "+OK", c.do("CLUSTER", "ADDSLOTSRANGE", "0", "16383"))
	resume := fs.Syncs.Stall(t)
	poll.Equal(t, "+OK", func() string { return c.do("SET", "k", "v") }, "a write")
	hung := func() bool { return strings.Contains(c.do("INFO", "health"), "does not complete a write") }
	poll.Until(t, hung, "the finding")
	require.Equal(t, "+OK", c.do("SET", "k", "w"), "without a replica, it keeps serving")
	resume()
	poll.Until(t, func() bool { return !hung() }, "the end of the finding")
}
