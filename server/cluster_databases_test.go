package server

import (
	"fmt"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
	"clusternode/internal/testing/testserver"
)

// dbNode is a cluster node with a client.
type dbNode struct {
	*testNode
	c        *testClient
	id, port string
}

// startDBCluster starts a node for each number of databases. The first owns the slots up to
// 16382, including 3300 for {b}, and the second the last slot.
func startDBCluster(t *testing.T, databases ...int) []dbNode {
	return startDBClusterIn(t, "auto", databases...)
}

// startDBClusterIn is startDBCluster with a value of cluster-durability.
func startDBClusterIn(t *testing.T, mode string, databases ...int) (nodes []dbNode) {
	first, err := testserver.FreePorts(len(databases))
	require.NoError(t, err)
	for i, dbs := range databases {
		port := strconv.Itoa(first + i)
		n := startNode(t, false, "--port", port, "--bind", "127.0.0.1", "--cluster-enabled", "yes",
			"--cluster-durability", mode,
			"--cluster-databases", strconv.Itoa(dbs), "--repl-diskless-sync-delay", "0", "--cluster-allow-replica-migration", "no")
		nodes = append(nodes, dbNode{n, n.dial(), n.s.bus.node.View().MyID(), port})
	}
	form(t, testserver.SplitAt(16383), nodes...)
	return nodes
}

// expect takes pairs of a command and a part of its reply.
func (n dbNode) expect(pairs ...string) {
	n.t.Helper()
	for i := 0; i < len(pairs); i += 2 {
		require.Contains(n.t, n.c.do(strings.Fields(pairs[i])...), pairs[i+1], pairs[i])
	}
}

func (n dbNode) awaitKeys(t *testing.T, keys int) {
	t.Helper()
	poll.Until(t, func() bool { return n.s.ks.SlotSize(3300) == keys })
}

// The replies are those of Valkey 9.1.
func TestClusterDatabasesKeyByKey(t *testing.T) {
	testrun.Tier2(t)
	nodes := startDBClusterIn(t, "async", 4, 4) // in sync mode, such a slot migrates atomically
	a, b := nodes[0], nodes[1]
	a.expect("SELECT 4", "out of range", "SELECT 1", "+OK", "MSET {b}1 x {b}2 y", "+OK", "MOVE {b}2 2", ":1", "MOVE {b}1 4", "out of range",
		"COPY {b}1 {b}3 DB 3", ":1", "SWAPDB 0 1", "not allowed in cluster mode",
		"CLUSTER COUNTKEYSINSLOT 3300", ":1", "CLUSTER GETKEYSINSLOT 3300 9", `*[$"{b}1"]`,
		"SELECT 0", "+OK", "CLUSTER COUNTKEYSINSLOT 3300", ":0", "CLUSTER SLOT-STATS SLOTSRANGE 3300 3300", `"key-count" :3`,
		"CLUSTER RESET", "containing keys", "CLUSTER FLUSHSLOTS", "DB must be empty", "CLUSTER SETSLOT 3300 NODE "+b.id, "still hold keys")
	waiting := a.dial()
	require.Equal(t, "+OK", waiting.do("SELECT", "3"))
	waiting.send("BLPOP", "{b}list", "0")
	poll.Until(t, func() bool { return a.s.clients.blocked.Load() == 1 })

	b.expect("CLUSTER SETSLOT 3300 IMPORTING "+a.id, "+OK")
	a.expect("CLUSTER SETSLOT 3300 MIGRATING "+b.id, "+OK", "GET {b}1", "-ASK", "SELECT 1", "+OK", "GET {b}1", `"x"`, "GET {b}2", "-ASK",
		"MOVE {b}1 0", "-TRYAGAIN", "COPY {b}1 {b}1 DB 2", "-TRYAGAIN",
		"MULTI", "+OK", "SELECT 2", "+QUEUED", "GET {b}2", "+QUEUED", "EXEC", `*[+OK $"y"]`,
		"MULTI", "+OK", "SELECT 1", "+QUEUED", "GET {b}2", "+QUEUED", "EXEC", "-ASK",
		"MIGRATE 127.0.0.1 "+b.port+" {b}2 2 30000", "+OK", "GET {b}2", "-ASK")
	require.Contains(t, a.c.do("EVAL", "redis.call('select', 1) return redis.call('move', KEYS[1], 0)", "1", "{b}1"), "-ASK")
	require.Contains(t, a.c.do("EVAL", "redis.call('select', 1) return redis.call('move', '{b}1', 0)", "0"), "non local key")
	b.expect("SELECT 2", "+OK", "ASKING", "+OK", "GET {b}2", `"y"`, "ASKING", "+OK", "MOVE {b}2 1", "-TRYAGAIN")

	// A tool that knows only database 0 ends the migration here. The source must keep the other keys.
	b.expect("CLUSTER SETSLOT 3300 NODE "+b.id, "+OK")
	require.Contains(t, waiting.read(), "-MOVED 3300")
	poll.Contains(t, "[3300-<-"+b.id, func() string { return a.c.do("CLUSTER", "NODES") })
	a.expect("CLUSTER SETSLOT 3300 NODE "+b.id, "still hold keys")
	a.expect("SELECT 1", "+OK", "MIGRATE 127.0.0.1 "+b.port+" {b}1 1 30000", "+OK", "SELECT 3", "+OK", "MIGRATE 127.0.0.1 "+b.port+" {b}3 3 30000", "+OK")
	b.awaitKeys(t, 3)
}

func TestClusterDatabasesAtomicMigration(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	nodes := startDBCluster(t, 4, 4, 4, 5)
	a, b := nodes[0], nodes[1]
	for i, primary := range []dbNode{a, b} {
		nodes[2+i].expect("CLUSTER REPLICATE "+primary.id, "+OK")
		poll.Until(t, nodes[2+i].s.repl.link.Up)
	}
	// Each counter is incremented before, during and after the migration.
	var rounds atomic.Int64
	stop, done := make(chan struct{}), make(chan struct{})
	clients := []*testClient{a.dial(), b.dial()}
	go func() {
		defer close(done)
		for ; ; rounds.Add(1) {
			select {
			case <-stop:
				return
			default:
			}
			for db := range 4 {
				for i := 0; ; i++ {
					c := clients[i%2]
					if c.do("SELECT", strconv.Itoa(db)); strings.HasPrefix(c.do("INCRBY", "{b}n", strconv.Itoa(db+1)), ":") {
						break
					}
				}
			}
		}
	}()
	poll.Until(t, func() bool { return rounds.Load() > 0 })
	poll.Until(t, func() bool { // a busy machine may miss the handover, which leaves everything as it was
		a.c.do("CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", "3300", "3300", "NODE", b.id)
		return !a.s.table.Load().Mine(3300)
	})
	close(stop)
	<-done
	for db := range int64(4) {
		b.expect(fmt.Sprint("SELECT ", db), "+OK")
		poll.Until(t, func() bool { return b.c.do("GET", "{b}n") == fmt.Sprintf(`$"%d"`, rounds.Load()*(db+1)) })
	}
	a.awaitKeys(t, 0)
	nodes[2].awaitKeys(t, 0)
	poll.Until(t, func() bool { return nodes[3].c.do("DEBUG", "DIGEST") == b.c.do("DEBUG", "DIGEST") })
}

func TestClusterDatabasesSlotCommands(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	nodes := startDBCluster(t, 4, 4, 4)
	a, b, replica := nodes[0], nodes[1], nodes[2]
	replica.expect("CLUSTER REPLICATE "+b.id, "+OK")
	fill := func(n dbNode) {
		n.expect("SELECT 0", "+OK", "SET {b}0 v", "+OK", "SELECT 3", "+OK", "MSET {b}3 v {b}4 v", "+OK")
	}
	fill(a)
	a.expect("CLUSTERSCAN 0-{b}-0 MATCH *[03]", `*[$"{b}3"]`, "SELECT 0", "+OK", "CLUSTERSCAN 0-{b}-0", `*[$"{b}0"]`,
		"SELECT 1", "+OK", "CLUSTERSCAN 0-{b}-0", `*[]`)

	id := b.c.value("CLUSTER", "MIGRATION", "IMPORT", "3300", "3300").Str
	poll.Contains(t, "completed", func() string { return b.c.do("CLUSTER", "MIGRATION", "STATUS", "ID", id) })
	b.expect("GET {b}0", `"v"`, "SELECT 3", "+OK", "MGET {b}0 {b}3", `*[(null $) $"v"]`)
	a.awaitKeys(t, 0)
	replica.awaitKeys(t, 3)

	b.expect("SELECT 1", "+OK", "CLUSTER FLUSHSLOT 3300", "+OK")
	require.Zero(t, b.s.ks.SlotSize(3300))
	replica.awaitKeys(t, 0)

	fill(b)
	replica.awaitKeys(t, 3)
	b.expect("SELECT 1", "+OK", "CLUSTER DELSLOTS 3300", "+OK", "TRIMSLOTS RANGES 1 3300 3300", "+OK")
	require.Zero(t, b.s.ks.SlotSize(3300))
	replica.awaitKeys(t, 0)
}

// valkey-cli del-node resets a drained node, which may not have deleted the migrated keys yet.
func TestResetDeletesKeysOfLostSlots(t *testing.T) {
	nodes := startDBClusterIn(t, "async", 2, 2)
	a, b := nodes[0], nodes[1]
	b.expect("SELECT 1", "+OK", "SET {hia}k v", "+OK", "CLUSTER RESET", "containing keys")
	b.expect("DEBUG DROP-CLUSTER-PACKET-FILTER 1", "+OK") // without PONG, it cannot tell that the loss is known
	a.expect("CLUSTER SETSLOT 16383 IMPORTING "+b.id, "+OK", "CLUSTER SETSLOT 16383 NODE "+a.id, "+OK")
	poll.Equal(t, ":0", func() string { return b.c.do("DBSIZE") })
	require.Equal(t, 1, b.s.ks.SlotSize(16383))
	b.expect("CLUSTER RESET", "+OK")
	poll.Until(t, func() bool { return b.s.ks.LastUsedDB() < 0 })
}

func TestClusterDatabasesRefuseSmallerNodes(t *testing.T) {
	testrun.Tier2(t)
	nodes := startDBCluster(t, 4, 2, 1)
	a, b, c := nodes[0], nodes[1], nodes[2]
	const fewer = "fewer databases"
	a.expect("CLUSTER SETSLOT 3300 MIGRATING "+b.id, fewer, "CLUSTER MIGRATESLOTS SLOTSRANGE 3300 3300 NODE "+b.id, fewer)
	c.expect("CLUSTER REPLICATE "+a.id, fewer, "SELECT 1", "not allowed in cluster mode")
	for _, option := range []string{"capa cluster-databases=3", "listening-port " + c.port} {
		a.c = a.dial()
		a.expect("REPLCONF "+option, "+OK", "PSYNC ? -1", fewer, "SYNC", fewer)
	}
	a.expect("REPLCONF capa cluster-databases=0", "not an integer")
	standalone := startNode(t, false)
	require.Equal(t, "+OK", standalone.dial().do("REPLICAOF", "127.0.0.1", a.port))
	poll.Until(t, standalone.s.repl.link.Up)

	// The key must not arrive in database 0 instead.
	b.expect("CLUSTER SETSLOT 3300 IMPORTING "+a.id, "+OK", "ASKING", "+OK", "SET {b}k old", "+OK")
	a.expect("SELECT 3", "+OK", "SET {b}k new", "+OK", "MIGRATE 127.0.0.1 "+b.port+" {b}k 3 30000 REPLACE", "out of range", "GET {b}k", "new")
	b.expect("ASKING", "+OK", "GET {b}k", "old")
}

func TestClusterDatabasesAtStart(t *testing.T) {
	testrun.Tier2(t)
	for _, appendonly := range []string{"no", "yes"} {
		dir := t.TempDir()
		old := startNode(t, false, "--dir", dir, "--appendonly", appendonly)
		<-old.s.Loaded()
		dbNode{testNode: old, c: old.dial()}.expect("SELECT 2", "+OK", "SET {b}k v", "+OK", "SAVE", "+OK")
		old.s.Close()
		for _, databases := range []string{"1", "2", "3"} {
			port, err := testserver.FreePort()
			require.NoError(t, err)
			n := startNode(t, false, "--dir", dir, "--appendonly", appendonly, "--port", strconv.Itoa(port), "--bind", "127.0.0.1",
				"--cluster-enabled", "yes", "--cluster-databases", databases)
			if databases == "3" {
				poll.Until(t, func() bool { return n.s.table.Load().Mine(3300) })
				require.Equal(t, 1, n.s.ks.DBSize(2))
			} else {
				poll.Until(t, func() bool { return n.s.Err() != nil })
			}
			n.s.Close()
			<-n.s.Done()
		}
	}
}
