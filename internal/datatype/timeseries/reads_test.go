package timeseries_test

import (
	"fmt"
	"strconv"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
)

func TestReadsWhereTheModuleErrs(t *testing.T) {
	n := start(t)
	n.run("TS.CREATE noisy; TS.MADD noisy 1 2 noisy 11 900 noisy 15 4 noisy 35 900 noisy 55 8 noisy 58 900 noisy 90 900")
	n.run("TS.CREATE count LABELS count 1; TS.MADD count 1 2 count 15 4 count 55 8")
	for _, name := range []string{"TS.RANGE", "TS.REVRANGE"} {
		want := n.run(name + " count 5 + AGGREGATION twa 10 EMPTY")
		require.Equal(t, want, n.run(name+" noisy 5 + FILTER_BY_VALUE 0 10 AGGREGATION twa 10 EMPTY"))
		require.Equal(t, want, n.run(name+" noisy 5 + FILTER_BY_TS"+strings.Repeat(" 7", 200)+" 1 15 55 AGGREGATION twa 10 EMPTY"))
	}
	require.Equal(t, "55 7 35 5", n.run("TS.REVRANGE count 15 55 ALIGN - AGGREGATION twa 20 BUCKETTIMESTAMP + EMPTY")[len("75 8 "):])
	require.Equal(t, "0 5", n.run("TS.RANGE count 20 30 ALIGN 40 AGGREGATION twa 100 EMPTY"))
	require.Contains(t, n.run("TS.MRANGE - 1 FILTER count=1 GROUPBY count REDUCE count"), "1 1")
	n.run("TS.CREATE s; TS.CREATE d; TS.CREATERULE s d AGGREGATION sum 10; TS.MADD s 1 1 s 51 2")
	require.Equal(t, "0 1", n.run("TS.REVRANGE d - 20 LATEST AGGREGATION sum 10"))
}

func TestReadLimits(t *testing.T) {
	testrun.Tier2(t)
	n := start(t)
	n.run("TS.ADD far 0 1 LABELS a b; TS.ADD far 9223372036854775807 1")
	for _, query := range []string{
		"TS.RANGE far - + AGGREGATION sum 1 EMPTY", "TS.REVRANGE far 1 99999999999 AGGREGATION twa 1 EMPTY",
		"TS.MRANGE - + AGGREGATION sum 1000 EMPTY FILTER a=b", "TS.MRANGE - + AGGREGATION max 1 EMPTY FILTER a=b GROUPBY a REDUCE sum",
	} {
		require.Contains(t, n.run(query), "EMPTY would add", query)
	}
	require.Equal(t, "0 1 1 0", n.run("TS.RANGE far - + COUNT 2 AGGREGATION sum 1 EMPTY"))
	require.Len(t, n.do(strings.Fields("TS.MRANGE - + COUNT 150000 AGGREGATION sum 1 EMPTY FILTER a=b")...).Elems[0].Elems[2].Elems, 150000)
	n.run("CONFIG SET ts-max-query-memory 100kb")
	for _, grouping := range []string{"", " GROUPBY a REDUCE sum"} {
		require.Contains(t, n.run("TS.MRANGE - + COUNT 9000000 AGGREGATION sum 1 EMPTY FILTER a=b"+grouping), "ts-max-query-memory")
	}
	require.Contains(t, n.run("TS.QUERYINDEX"+strings.Repeat(" a=b", 1025)), "at most 1024")
}

func TestLabelIndexFollowsKeys(t *testing.T) {
	n := start(t)
	replica := start(t)
	require.Equal(t, "stale", replica.run("TS.CREATE stale LABELS l 1; TS.QUERYINDEX l=1"))
	replica.run("REPLICAOF 127.0.0.1 " + n.port)
	replica.awaitInfo("master_link_status", "up")
	for _, step := range [][2]string{
		{"SET other 1", ""},
		{"TS.CREATE a LABELS l 1", "a"},
		{"TS.ADD b 1 1 LABELS l 1 l 1; TS.INCRBY c 1 LABELS l 1", "a b c"},
		{"TS.ALTER b LABELS l 2; TS.ALTER c LABELS m 1 l 1", "a c"},
		{"TS.ALTER b LABELS l 1; RENAME c d; COPY a e", "a b d e"},
		{"SET b text; JSON.SET j $ 1; COPY j d REPLACE", "a e"},
		{"COPY a j REPLACE; MOVE e 1", "a j"},
		{"SWAPDB 0 1", "e"},
		{"SELECT 1; MOVE a 0; SELECT 0", "a e"},
		{"EVAL redis.call('RESTORE','r',0,redis.call('DUMP','a')) 0", "a e r"},
		{"DEBUG RELOAD", "a e r"},
		{"DEL a; UNLINK e; RENAME r s", "s"},
		{"FLUSHALL ASYNC; TS.CREATE z LABELS l 1", "z"},
	} {
		n.run(step[0] + "; WAIT 1 0")
		require.Equal(t, step[1], n.run("TS.QUERYINDEX l=1"), step[0])
		require.Equal(t, step[1], replica.run("TS.QUERYINDEX l=1"), step[0])
	}
	n.run("DEBUG SET-ACTIVE-EXPIRE 0; PEXPIRE z 20")
	for _, each := range []*node{replica, n} {
		poll.Equal(each.t, "", func() string { return each.run("TS.QUERYINDEX l=1") }, "the expiry")
		require.Empty(t, each.run("TS.MRANGE - + FILTER l=1"))
	}
	require.Equal(t, "OK OK a OK a b", n.run("MULTI; FLUSHDB; TS.CREATE a LABELS l 1; TS.QUERYINDEX l=1; TS.CREATE b LABELS l 1; TS.QUERYINDEX l=1; EXEC"))
	n.run("TS.CREATERULE a b AGGREGATION sum 10; TS.ADD a 3 7") // the keys are in different slots
	const latest = "a 3 7 b 0 7"
	words := func(text string) string { return strings.Join(strings.Fields(text), " ") }
	require.Equal(t, latest, words(n.run("TS.MGET LATEST FILTER l=1")))
	require.Equal(t, latest, words(n.run("EVAL_RO return(redis.call('TS.MRANGE','-','+','LATEST','FILTER','l=1')) 0")))
}

func TestLabelIndexCountsAsMemory(t *testing.T) {
	n := start(t)
	used := func() int {
		bytes, err := strconv.Atoi(n.info("used_memory"))
		require.NoError(t, err)
		return bytes
	}
	const size = 200 * 20_000
	n.do("EVAL", "for i = 1, 200 do redis.call('TS.CREATE', i, 'LABELS', 'l', 1, 'id', i .. ARGV[1]) end", "0", strings.Repeat("x", 20_000))
	before := used()
	require.Contains(t, n.run("CONFIG SET maxmemory 1mb; TS.QUERYINDEX l=1"), "OOM")
	n.run("CONFIG SET maxmemory 0; TS.QUERYINDEX l=1")
	require.InDelta(t, size, used()-before, size/4)

	n.run(fmt.Sprintf("CONFIG SET maxmemory-policy allkeys-random maxmemory %d", before))
	poll.Until(n.t, func() bool {
		left := len(n.do("TS.QUERYINDEX", "l=1").Elems)
		return left < 150 && strconv.Itoa(left) == n.run("DBSIZE")
	}, "the eviction")
	require.NotEqual(t, "0", n.run("DBSIZE"))
}

func TestLabelQueryWaitsForAScriptThatSwapsDatabases(t *testing.T) {
	testrun.Tier2(t)
	const script = `redis.call('SWAPDB', 0, 1) redis.call('TS.QUERYINDEX', 'l=2') redis.call('PUBLISH', 'swapped', 1)
		for i = 1, 2e7 do end redis.call('SWAPDB', 0, 1)`
	n := start(t, "--busy-reply-threshold", "0")
	n.run("TS.ADD s 1 1 LABELS l 1")
	listener := n.connect()
	listener.run("SUBSCRIBE swapped")
	for _, fillOther := range []string{"PING", "SELECT 1; TS.ADD t 1 1 LABELS l 2; SELECT 0"} {
		n.run(fillOther)
		require.NoError(t, n.connect().conn.Send("EVAL", script, "0"))
		_, err := listener.conn.Receive()
		require.NoError(t, err)
		require.Equal(t, "s", n.run("TS.QUERYINDEX l=1"), fillOther)
	}
}

// Queries share the builds of the index, and must find the series whose label stays.
func TestLabelQueriesDuringWrites(t *testing.T) {
	testrun.Tier2(t)
	n := start(t)
	const stable = 1500
	n.do("EVAL", "for i = 1, ARGV[1] do redis.call('TS.ADD', '{' .. i % 5 .. '}' .. i, 1, 1, 'LABELS', 'l', 1, 'm', 1) end", "0", strconv.Itoa(stable))
	var readers sync.WaitGroup
	for range 3 {
		reader := n.connect()
		readers.Go(func() {
			for range 15 {
				if reply := reader.run("TS.MRANGE - + FILTER l=1 GROUPBY l REDUCE sum"); !strings.HasSuffix(reply, fmt.Sprint(" ", stable)) {
					t.Error(reply)
				}
			}
		})
	}
	for i := 1; i <= 300; i++ {
		n.run(fmt.Sprintf("TS.ALTER {%d}%d LABELS m 2 l 1; TS.CREATE new%d LABELS l 1; DEL new%d", i%5, i, i, i-3))
		if i%50 == 0 {
			n.run("MULTI; SWAPDB 0 1; SWAPDB 0 1; EXEC")
		}
	}
	readers.Wait()
}

// FuzzReads sends arbitrary arguments, which must get exactly one reply.
func FuzzReads(f *testing.F) {
	n, g := start(f, "--ts-max-query-memory", "1mb"), newReadScript(0, false)
	n.run(strings.Join(g.fill(), ";"))
	names := strings.Fields("TS.GET TS.RANGE TS.REVRANGE TS.MGET TS.MRANGE TS.MREVRANGE TS.QUERYINDEX")
	for range 30 {
		_, args, _ := strings.Cut(g.next(), " ")
		f.Add(args)
	}
	f.Add("{0}d 0 9223372036854775807 LATEST ALIGN + AGGREGATION twa,last 9223372036854775806 BUCKETTIMESTAMP + EMPTY")
	f.Fuzz(func(t *testing.T, args string) {
		client := node{t: t, conn: n.conn}
		for _, name := range names {
			client.try(strings.Split(name+" "+args, " ")...)
		}
		require.Equal(t, "PONG", client.run("PING"))
	})
}
