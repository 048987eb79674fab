package timeseries_test

import (
	"fmt"
	"net"
	"strconv"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
	"clusternode/internal/testing/testserver"
)

// sumRule creates a rule with an open bucket. It ends with a semicolon.
func sumRule(source, dest string) string {
	return fmt.Sprintf("TS.CREATE %s; TS.CREATE %s; TS.CREATERULE %[1]s %[2]s AGGREGATION sum 10; TS.ADD %[1]s 1 5;", source, dest)
}

func TestRulesAndGenericCommands(t *testing.T) {
	t.Parallel()
	n := start(t)
	for script, want := range map[string]string{
		"RENAME s x; RENAME d y; RENAME x s; RENAMENX y d":        "0 5",
		"MOVE s 1; MOVE d 1; SELECT 1":                            "0 5",
		"SWAPDB 0 1; SELECT 1":                                    "0 5",
		"COPY s s DB 1; COPY d d DB 1; SELECT 1":                  "",
		"DEL d; TS.CREATE d":                                      "",
		"DEL s; TS.ADD s 1 5":                                     "",
		"SET d 1; TS.ADD s 10 1; DEL d; TS.CREATE d":              "",
		"RENAME s d; TS.DEL d - +; TS.ADD d 50 1":                 "50 1",
		"DEL d; TS.CREATE d; TS.CREATERULE d s AGGREGATION sum 1": "",
	} {
		require.Equal(t, want, n.run("FLUSHALL; SELECT 0;"+sumRule("s", "d")+script+"; TS.ADD s 21 1; TS.RANGE d - +"), script)
	}

	n.run("FLUSHALL;" + sumRule("s", "d") + "PING")
	source, dest := n.do("DUMP", "s").Str, n.do("DUMP", "d").Str
	n.do("FLUSHALL")
	n.do("RESTORE", "s", "0", source)
	n.do("RESTORE", "d", "0", dest)
	n.do("RESTORE", "other", "0", source)
	require.Empty(t, n.run("TS.ADD other 11 1; TS.RANGE d - +"))
	require.Equal(t, "0 5", n.run("TS.ADD s 11 1; TS.RANGE d - +"))
}

func TestRecomputedBuckets(t *testing.T) {
	t.Parallel()
	n := start(t)
	const highest = "9223372036854775807"
	for script, want := range map[string]string{
		"TS.ADD s 11 nan; TS.ADD s 21 1; TS.ADD s 2 nan; TS.ADD s 12 nan":                      "0 5 10 NaN 20 1",
		"TS.ADD s 12 nan; TS.ADD s 12 3 ON_DUPLICATE LAST; TS.ADD s 21 1":                      "0 5 10 3 20 1",
		"TS.ADD s 12 nan; TS.ADD s 21 1; TS.DEL s 21 21; TS.ADD s 31 1":                        "0 5 10 NaN 30 1",
		"TS.ALTER d IGNORE 10 1; TS.MADD s 11 6 s 21 6 s 31 9":                                 "0 5 20 6 30 9",
		"TS.DELETERULE s d; TS.CREATERULE s d AGGREGATION sum 10; TS.ADD s 0 1; TS.ADD s 21 1": "0 6 20 1",
		"TS.ADD s " + highest + " 1; TS.INCRBY s 1 TIMESTAMP " + highest:                       "0 5 9223372036854775800 2",
	} {
		require.Equal(t, want, n.run("FLUSHALL;"+sumRule("s", "d")+script+"; TS.RANGE d - + LATEST"), script)
	}
}

func TestDestinationIsWatchedAndTracked(t *testing.T) {
	t.Parallel()
	n := start(t)
	n.run(sumRule("s", "d") + "ACL SETUSER writer on nopass +@timeseries ~s; AUTH writer x")
	require.Contains(t, n.run("TS.DELETERULE s d"), "NOPERM")
	for _, write := range []string{"TS.ADD s 11 1", "TS.MADD s 2 1", "TS.INCRBY s 1 TIMESTAMP 21", "TS.DEL s 0 9"} {
		watcher, tracker := n.connect(), n.connect()
		watcher.run("WATCH d; MULTI; PING")
		tracker.run("HELLO 3; CLIENT TRACKING ON; TS.GET d")
		n.run(write + "; TS.GET s")
		require.True(t, watcher.do("EXEC").Null, write)
		push, err := tracker.conn.Receive()
		require.NoError(t, err)
		require.Equal(t, "invalidate d", flatten(push))
	}
}

func TestKeyspaceEvents(t *testing.T) {
	t.Parallel()
	n := start(t, "--notify-keyspace-events", "Ed")
	listener := n.connect()
	listener.do("PSUBSCRIBE", "*")
	n.run(sumRule("s", "d") + "TS.MADD s 11 1; TS.DECRBY s 1 TIMESTAMP 12; TS.DEL s 0 1; TS.ALTER s; TS.DELETERULE s d")
	for want := range strings.SplitSeq("create s,create d,createrule:src s,createrule:dest d,add s,add:dest d,add s,"+
		"decrby s,del s,alter s,deleterule:src s,deleterule:dest d", ",") {
		message, err := listener.conn.Receive()
		require.NoError(t, err)
		require.Equal(t, "pmessage * __keyevent@0__:ts."+want, flatten(message))
	}
}

// Each source's rule writes into the slot of the next source, whose writer changes that slot's table meanwhile.
func TestRulesAcrossSlotsRunConcurrently(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	const samples = 500
	forms := []string{"TS.ADD KEY TIME 1", "TS.MADD KEY TIME 1", "MULTI; TS.ADD KEY TIME 1; EXEC", "EVAL redis.call(unpack(ARGV)) 0 TS.ADD KEY TIME 1",
		"RENAME KEY away; TS.ADD away TIME 1; MULTI; RENAME away KEY; EXEC"}
	n, replica := start(t), start(t)
	replica.replicate(n)
	var writers sync.WaitGroup
	for i, form := range forms {
		source := fmt.Sprintf("{%d}s", i)
		n.run(sumRule(source, fmt.Sprintf("{%d}d", (i+1)%len(forms))) + "PING")
		conn := n.connect().conn
		writers.Go(func() {
			for j := 1; j <= samples; j++ {
				script := strings.NewReplacer("KEY", source, "TIME", strconv.Itoa(10*j)).Replace(form + "; SET KEY:TIME 1; DEL KEY:TIME")
				var request []byte
				for line := range strings.SplitSeq(script, ";") {
					request = testserver.AppendCommand(request, strings.Fields(line)...)
				}
				assert.NoError(t, conn.SendRaw(request))
				for range strings.SplitSeq(script, ";") {
					reply, err := conn.Receive()
					assert.True(t, err == nil && !reply.IsError(), "%s: %v %v", script, reply, err)
				}
			}
		})
	}
	for range samples {
		replica.run("TS.GET {1}d LATEST")
	}
	writers.Wait()
	for i := range forms {
		require.Len(t, n.do("TS.RANGE", fmt.Sprintf("{%d}d", i), "-", "+").Elems, samples)
	}
	requireSameSeries(t, n, replica)
}

// startTwoShards returns a node with all slots, and one with none.
func startTwoShards(t *testing.T, directives ...string) (full, empty *node) {
	for _, n := range []**node{&full, &empty} {
		port, err := testserver.FreePort()
		require.NoError(t, err)
		*n = start(t, append(directives, "--cluster-enabled", "yes", "--cluster-port", strconv.Itoa(port))...)
	}
	require.NoError(t, testserver.Form(testserver.Shards(1), full.conn, empty.conn))
	return full, empty
}

func TestRulesSurviveSlotMigration(t *testing.T) {
	t.Parallel()
	from, to := startTwoShards(t, "--cluster-durability", "async") // in sync mode, writes wait for a MIGRATE
	fromID, toID := from.run("CLUSTER MYID"), to.run("CLUSTER MYID")
	require.Contains(t, from.run("TS.CREATERULE a b AGGREGATION sum 1"), "CROSSSLOT")
	begin := func(source, dest string) {
		slot := from.run(sumRule(source, dest) + "CLUSTER KEYSLOT " + source)
		to.do("CLUSTER", "SETSLOT", slot, "IMPORTING", fromID)
		from.do("CLUSTER", "SETSLOT", slot, "MIGRATING", toID)
	}
	migrate := func(key string) { from.do("MIGRATE", "127.0.0.1", to.port, key, "0", "60000") }

	// The source moves first.
	begin("{a}s", "{a}d")
	migrate("{a}s")
	require.Contains(t, from.run("TS.ADD {a}s 11 1"), "ASK")
	require.Contains(t, to.run("ASKING; TS.ADD {a}s 11 1"), "TRYAGAIN")
	require.Contains(t, from.run("TS.GET {a}d LATEST"), "TRYAGAIN")
	migrate("{a}d")
	require.Equal(t, "0 5", to.run("ASKING; TS.ADD {a}s 11 1; ASKING; TS.RANGE {a}d - +"))

	// The destination moves first.
	begin("{b}s", "{b}d")
	transaction := from.connect()
	transaction.run("MULTI; TS.ADD {b}s 11 1")
	migrate("{b}d")
	require.Contains(t, transaction.run("EXEC"), "TRYAGAIN")
	for _, write := range []string{"TS.ADD {b}s 11 1", "TS.DEL {b}s - +", "EVAL redis.call('TS.ADD',KEYS[1],11,1) 1 {b}s"} {
		require.Contains(t, from.run(write), "TRYAGAIN", write)
	}
	require.Equal(t, "1 5", from.run("TS.GET {b}s"))
	migrate("{b}s")
	require.Equal(t, "0 5", to.run("ASKING; TS.ADD {b}s 11 1; ASKING; TS.RANGE {b}d - +"))

	// The destination is on its way to a target that does not answer.
	begin("{c}s", "{c}d")
	silent, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	defer silent.Close()
	host, port, _ := net.SplitHostPort(silent.Addr().String())
	require.NoError(t, from.connect().conn.SendRaw(testserver.AppendCommand(nil, "MIGRATE", host, port, "{c}d", "0", "60000")))
	link, err := silent.Accept()
	require.NoError(t, err)
	require.Contains(t, from.run("TS.ADD {c}s 11 1"), "TRYAGAIN")
	require.NoError(t, link.Close())
	poll.Equal(from.t, "11", func() string { return from.run("TS.ADD {c}s 11 1") }, "the end of MIGRATE")
}

func TestRulesSurviveAtomicMigration(t *testing.T) {
	t.Parallel()
	from, to := startTwoShards(t)
	slot := from.run("CONFIG SET ts-compaction-policy sum:10m:0m; TS.ADD untagged 0 1; TS.ADD {a} 0 1; CLUSTER KEYSLOT a")
	require.Equal(t, "3", from.run("DBSIZE"))
	from.do("CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", slot, slot, "NODE", to.run("CLUSTER MYID"))
	buckets := 1
	add := func(n *node) bool { return !n.try("TS.ADD", "{a}", strconv.Itoa(10*buckets), "1").IsError() }
	poll.Until(from.t, func() bool {
		if add(from) {
			buckets++
		}
		return add(to)
	}, "the migration")
	require.Len(t, to.do("TS.RANGE", "{a}_SUM_10", "-", "+").Elems, buckets)
}
