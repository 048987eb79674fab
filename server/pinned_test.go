package server

import (
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
	"clusternode/internal/testing/testserver"
)

// Databases 1, 2 and 3 have the slots 10125, 3866 and 13991.

func startPinnedNode(t *testing.T, pinnedFrom int, args ...string) dbNode {
	port, err := testserver.FreePort()
	require.NoError(t, err)
	n := startNode(t, false, append([]string{"--port", strconv.Itoa(port), "--bind", "127.0.0.1", "--cluster-enabled", "yes",
		"--cluster-databases", "4", "--cluster-pinned-from", strconv.Itoa(pinnedFrom), "--repl-diskless-sync-delay", "0", "--cluster-allow-replica-migration", "no"}, args...)...)
	return dbNode{testNode: n, id: n.s.bus.node.View().MyID(), port: strconv.Itoa(port)}
}

// startPinnedCluster starts a node for each value. The first owns the slots up to 12000, and the second the others.
func startPinnedCluster(t *testing.T, pinnedFrom ...int) (nodes []dbNode) {
	for _, from := range pinnedFrom {
		n := startPinnedNode(t, from)
		n.c = n.dial()
		nodes = append(nodes, n)
	}
	// A pinned database opens when all slots have owners, so the nodes must know each other's values before that.
	require.NoError(t, testserver.Introduce(nodes...))
	require.NoError(t, testserver.Assign(testserver.SplitAt(12001), nodes...))
	return nodes
}

func awaitOpen(t *testing.T, nodes ...dbNode) {
	for _, n := range nodes {
		poll.Until(t, func() bool { return !n.s.table.Load().Closed(3) })
	}
}

func TestPinnedDatabaseIsStandalone(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	nodes := startPinnedCluster(t, 1, 1, 1)
	a, b, replica := nodes[0], nodes[1], nodes[2]
	awaitOpen(t, nodes...)
	replica.expect("CLUSTER REPLICATE "+a.id, "+OK")
	poll.Until(t, replica.s.repl.link.Up)

	a.expect("MSET a 1 b 2", "-CROSSSLOT", "SELECT 1", "+OK", "MSET a 1 b 2 w_x 2 w_y 1 {t}k v", "+OK", "RPUSH l x y", ":2", "RENAME b c", "+OK",
		"SORT l BY w_* GET w_* GET #", `*[$"1" $"y" $"2" $"x"]`, "KEYS c", `*[$"c"]`, "KEYS {t}*", `*[$"{t}k"]`, "SCAN 0 MATCH c COUNT 99", `*[$"0" *[$"c"]]`,
		"DBSIZE", ":6", "RANDOMKEY", `$"`, "CLUSTER COUNTKEYSINSLOT 10125", ":6",
		"MOVE a 0", "another slot", "MOVE a 2", "another slot", "COPY a z DB 0", "another slot", "COPY a z DB 1", ":1",
		"WATCH a c", "+OK", "MULTI", "+OK", "INCR a", "+QUEUED", "KEYS z", "+QUEUED", "DEL z", "+QUEUED", "EXEC", `*[:2 *[$"z"] :1]`)
	require.Equal(t, ":8", a.c.do("EVAL", "#!lua\nfor i = 1, 2 do redis.call('set', 'n' .. i, #redis.call('keys', '*')) end return redis.call('dbsize')", "0"))
	cursor := a.c.value("CLUSTERSCAN", "0").Elems[0].Str
	a.expect("CLUSTERSCAN "+cursor+" MATCH c COUNT 99", `*[$"0" *[$"c"]]`)

	// A queued SELECT decides where the following keys are. The key "a" of database 0 is on the other node.
	a.expect("SELECT 0", "+OK", "SET {b}k v", "+OK", "MOVE {b}k 1", "another slot",
		"MULTI", "+OK", "SELECT 2", "+QUEUED", "SET a 5", "+QUEUED", "MSET x 1 y 2", "+QUEUED", "EXEC", "*[+OK +OK +OK]", "GET a", `"5"`,
		"MULTI", "+OK", "GET a", "+QUEUED", "SELECT 1", "+QUEUED", "GET a", "+QUEUED", "EXEC", "-CROSSSLOT")
	require.Equal(t, "+OK", a.c.do("EVAL", "redis.call('set', 'p', 1) redis.call('select', 1) return redis.call('set', 'p', 2)", "0"))

	// The SELECT loses its permission after it was queued.
	user := dbNode{testNode: a.testNode, c: a.dial()}
	a.expect("ACL SETUSER u on nopass ~* +@all", "+OK")
	user.expect("AUTH u x", "+OK", "MULTI", "+OK", "SELECT 1", "+QUEUED", "SET lost v", "+QUEUED")
	a.expect("ACL SETUSER u -select", "+OK")
	user.expect("EXEC", "earlier SELECT")

	waiting := a.dial()
	require.Equal(t, "+OK", waiting.do("SELECT", "2"))
	waiting.send("BRPOP", "q1", "q2", "0")
	poll.Until(t, func() bool { return a.s.clients.blocked.Load() == 1 })
	a.expect("LPUSH q2 job", ":1")
	require.Equal(t, `*[$"q2" $"job"]`, waiting.read())
	poll.Until(t, func() bool { return replica.c.do("DEBUG", "DIGEST") == a.c.do("DEBUG", "DIGEST") })

	b.expect("SELECT 1", "+OK")
	b.expect("DBSIZE", ":0", "KEYS *", "*[]", "SCAN 0", `*[$"0" *[]]`, "FLUSHDB", "+OK") // as for a sharded database
	for _, command := range []string{"GET a", "SCAN 7", "RANDOMKEY", "EVAL return 0", "FCALL f 0"} {
		b.expect(command, "-MOVED 10125 127.0.0.1:"+a.port)
	}
	b.expect("SPUBLISH a m", ":0") // shard channels keep their slots
	replica.expect("SELECT 2", "+OK", "DBSIZE", "-MOVED 3866", "READONLY", "+OK", "DBSIZE", ":4", "FLUSHDB", "-MOVED 3866")
	a.expect("MULTI", "+OK", "CLUSTER SETSLOT 10125 MIGRATING "+b.id, "+QUEUED", "EXEC", "pinned database 1")
	b.expect("CLUSTER SETSLOT 3866 IMPORTING "+a.id, "+OK")
	a.expect("CLUSTER SETSLOT 3866 MIGRATING "+b.id, "+OK", "SELECT 2", "+OK", "CLUSTER GETKEYSINSLOT 3866 9", "*[]")
	b.expect("CLUSTER SETSLOT 3866 NODE "+b.id, "+OK", "SELECT 2", "+OK", "DBSIZE", ":4")
}

func TestPinnedDatabaseMigratesUnderWrites(t *testing.T) {
	nodes := startPinnedCluster(t, 1, 1)
	a, b := nodes[0], nodes[1]
	awaitOpen(t, nodes...)
	var rounds atomic.Int64
	stop, done := make(chan struct{}), make(chan struct{})
	clients := []*testClient{a.dial(), b.dial()}
	run := func(db string, args ...string) string {
		for i := 0; ; i++ {
			clients[i%2].do("SELECT", db)
			if reply := clients[i%2].do(args...); !strings.HasPrefix(reply, "-MOVED") {
				return reply
			}
		}
	}
	// Any primary answers a bare FLUSHDB or KEYS. In a script, they are redirected to the owner.
	onOwner := func(db, call string) string { return run(db, "EVAL", "return redis.call("+call+")", "0") }
	var wrong atomic.Value
	go func() {
		defer close(done)
		for ; ; rounds.Add(1) {
			select {
			case <-stop:
				return
			default:
			}
			// Database 1 migrates with its flushes, database 2 stays, and database 3 is on the target.
			n := strconv.FormatInt(rounds.Load(), 10)
			for _, db := range []string{"1", "2", "3"} {
				onOwner(db, "'FLUSHDB'")
				run(db, "SET", "k"+n, "v")
				if keys := onOwner(db, "'KEYS', '*'"); keys != `*[$"k`+n+`"]` {
					wrong.Store(keys)
				}
			}
		}
	}()
	poll.Until(t, func() bool { return rounds.Load() > 0 })
	poll.Until(t, func() bool { // a busy machine may miss the handover, which leaves everything as it was
		a.c.do("CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", "10000", "11000", "NODE", b.id)
		return !a.s.table.Load().Mine(10125)
	})
	close(stop)
	<-done
	require.Nil(t, wrong.Load())
	require.NotContains(t, a.c.do("CLUSTER", "GETSLOTMIGRATIONS")+b.c.do("CLUSTER", "GETSLOTMIGRATIONS"), "flushed")
	require.Equal(t, fmt.Sprintf(`*[$"k%d"]`, rounds.Load()-1), onOwner("1", "'KEYS', '*'"))
	poll.Until(t, func() bool { return a.s.ks.DBSize(1) == 0 })
}

func TestPinnedDatabasesWaitForAllMembers(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	nodes := startPinnedCluster(t, 1, 1, 2)
	a, b, other := nodes[0], nodes[1], nodes[2]
	a.expect("SET b v", "+OK", "SELECT 1", "+OK", "SET k v", "-TRYAGAIN", "DBSIZE", "-TRYAGAIN")
	poll.Contains(t, "pinning_differs", func() string { return a.c.do("INFO", "health") })
	a.expect("CLUSTER MIGRATESLOTS SLOTSRANGE 1 1 NODE "+other.id, "cluster-pinned-from", "CLUSTER SETSLOT 1 MIGRATING "+other.id, "cluster-pinned-from")
	other.expect("CLUSTER REPLICATE "+a.id, "cluster-pinned-from")
	dbNode{testNode: a.testNode, c: a.dial()}.expect("REPLCONF capa cluster-databases=4", "+OK", "PSYNC ? -1", "cluster-pinned-from")

	a.expect("CLUSTER FORGET "+other.id, "+OK")
	awaitOpen(t, a, b)
	a.expect("SET k v", "+OK")

	// A new member does not wait for one that is down.
	b.s.Close()
	late := startPinnedNode(t, 1)
	require.NoError(t, testserver.Meet(a, late))
	awaitOpen(t, late)
}

func TestPinningAtRestart(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	for _, appendonly := range []string{"no", "yes"} {
		dir := t.TempDir()
		life := func(pinnedFrom int, f func(dbNode)) {
			n := startPinnedNode(t, pinnedFrom, "--dir", dir, "--appendonly", appendonly)
			f(n)
			n.s.Close()
			<-n.s.Done()
		}
		serve := func(pinnedFrom int, pairs ...string) {
			life(pinnedFrom, func(n dbNode) {
				<-n.s.Loaded()
				n.c = n.dial()
				n.c.do("CLUSTER", "ADDSLOTSRANGE", "0", "16383")
				poll.Until(t, func() bool { return n.serves() })
				awaitOpen(t, n)
				n.expect(append(pairs, "SAVE", "+OK")...)
			})
		}
		conf := func() string {
			text, err := os.ReadFile(filepath.Join(dir, "nodes.conf"))
			require.NoError(t, err)
			return string(text)
		}
		serve(0, "SET a 0", "+OK", "MOVE a 1", ":1")
		life(1, func(n dbNode) { poll.Until(t, func() bool { return n.s.Err() != nil }) })
		require.NotContains(t, conf(), "pinned")

		serve(2, "SELECT 2", "+OK", "MSET a 2 b 2", "+OK", "SELECT 3", "+OK", "SET gone v", "+OK", "FLUSHDB", "+OK", "SET c 3", "+OK")
		require.Contains(t, conf(), " node-format 3 ")
		serve(2, "SELECT 1", "+OK", "GET a", `"0"`, "SELECT 2", "+OK", "MGET a b", `*[$"2" $"2"]`, "SELECT 3", "+OK", "KEYS *", `*[$"c"]`)
	}
}
