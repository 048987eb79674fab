package searchtest_test

import (
	"fmt"
	"math/rand/v2"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
	"clusternode/internal/testing/testserver"
)

// defineNumberIndexes indexes the number n of the hashes and JSON documents "k*".
func defineNumberIndexes(n *node) {
	n.line("FT._CREATEIFNX hash PREFIX 1 k SCHEMA n NUMERIC")
	n.line("FT._CREATEIFNX ReJSON-RL ON JSON PREFIX 1 k SCHEMA $.n AS n NUMERIC")
}

// listNumbersScript returns the keys of a type, each with its number as a sort key.
const listNumbersScript = `
local list = {}
for _, key in ipairs(redis.call('KEYS', 'k*')) do
	if redis.call('TYPE', key).ok == ARGV[1] then
		local n = ARGV[1] == 'hash' and redis.call('HGET', key, 'n') or ARGV[1] ~= 'hash' and redis.call('JSON.GET', key, '.n')
		if n and tonumber(n) then table.insert(list, key); table.insert(list, '#' .. n) end
	end
end
return list`

// searchNumbers is a query whose reply comes only from the index.
func searchNumbers(index string) []string {
	return append([]string{"FT.SEARCH", index, "@n:[-inf inf]"}, strings.Fields("NOCONTENT SORTBY n WITHSORTKEYS LIMIT 0 100000")...)
}

func numbersByKey(list []testserver.Value) map[string]string {
	m := map[string]string{}
	for i := 0; i < len(list); i += 2 {
		m[list[i].Str] = list[i+1].Str
	}
	return m
}

func requireSameAsKeys(n *node, index string, reply testserver.Value, after any) {
	n.t.Helper()
	require.False(n.t, reply.IsError(), reply.Str)
	want := numbersByKey(n.do("EVAL_RO", listNumbersScript, "0", index).Elems)
	require.Equal(n.t, want, numbersByKey(reply.Elems[1:]), "%s after %.60q", index, after)
	require.Equal(n.t, strconv.Itoa(len(want)), reply.Elems[0].Str)
}

func requireIndexesCurrent(n *node, after any) {
	n.t.Helper()
	for _, index := range []string{"hash", "ReJSON-RL"} {
		requireSameAsKeys(n, index, n.do(searchNumbers(index)...), after)
	}
}

// In these commands, @ is a key, # a number, and % a database. Some fail, depending on the keys.
var keyChanges = []string{
	"HSET @ n #", "HSET @ n #", "HSET @ n # x y", "HSET @ n bad", "HSETNX @ n #", "HINCRBY @ n #", "HINCRBYFLOAT @ n #", "HDEL @ n",
	"HGETDEL @ FIELDS 1 n", "HSETEX @ EX 9999 FIELDS 1 n #", "HPEXPIREAT @ 1 FIELDS 1 n", "HGETEX @ PXAT 1 FIELDS 1 n", "HPERSIST @ FIELDS 1 n",
	"HSET @ n # long " + strings.Repeat("x", 300),
	`JSON.SET @ $ {"n":#}`, `JSON.MSET @ $ {"n":#} @ $ {"n":#}`, `JSON.MERGE @ $ {"n":#}`, "JSON.NUMINCRBY @ $.n #", "JSON.CLEAR @ $.n",
	`JSON.SET @ $.n "bad"`, "JSON.DEL @", `JSON.SET @ $ {"long":["` + strings.Repeat("x", 70_000) + `"],"n":#}`,
	"DEL @ @", "UNLINK @ @", "PEXPIREAT @ 1", "EXPIRE @ 9999", "PERSIST @",
	"RENAME @ @", "RENAMENX @ @", "COPY @ @ REPLACE", "COPY @ @ DB % REPLACE", "MOVE @ %", "SWAPDB 0 1",
	"SET @ v", "MSET @ v @ v", "SET @ v PXAT 1", "SUNIONSTORE @ set", "ZUNIONSTORE @ 1 set", "SORT set STORE @", "BITOP NOT @ string", "COPY bloom @ REPLACE",
	"EVAL redis.call('RESTORE',KEYS[1],0,redis.call('DUMP',KEYS[2]),'REPLACE') 2 @ @",
	"EVAL redis.call('DEL',KEYS[1]);redis.call('HSET',KEYS[1],'n',#) 1 @",
}

func randomKeyChange(r *rand.Rand) []string {
	args := strings.Fields(keyChanges[r.IntN(len(keyChanges))])
	for i, arg := range args {
		switch arg {
		case "@":
			args[i] = []string{"k1", "k2", "k3", "k{a}1", "k{a}2", "k{a}3", "other{a}"}[r.IntN(7)]
		case "%":
			args[i] = strconv.Itoa(r.IntN(2))
		default:
			args[i] = strings.ReplaceAll(arg, "#", strconv.Itoa(r.IntN(1000)))
		}
	}
	return args
}

func TestIndexFollowsRandomChanges(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	n, replica := startNode(t, "appendonly yes", "appendfsync no"), startNode(t)
	inBoth := func(n *node, f func()) {
		for _, db := range []string{"1", "0"} {
			n.do("SELECT", db)
			f()
		}
	}
	prepare := func() {
		defineNumberIndexes(n)
		n.line("SADD set 1")
		n.line("SET string v")
		n.line("BF.ADD bloom v")
	}
	inBoth(n, prepare)
	events := []string{"DEBUG RELOAD", "FLUSHDB", "SAVE", "DEBUG RELOAD NOSAVE NOFLUSH MERGE", "FLUSHALL ASYNC", "DEBUG LOADAOF", "FT.ALTER hash SCHEMA ADD x TAG"}
	r := rand.New(rand.NewPCG(1, 2))
	steps := testrun.Count(200, 3000)
	for step := range steps {
		last := randomKeyChange(r)
		switch {
		case step%14 == 13 && step < steps/2: // some of them do not reach a replica
			last = strings.Fields(events[step/14%len(events)])
			n.do(last...)
			inBoth(n, prepare)
		case step == steps/2:
			n.line("FLUSHDB")
			prepare()
			replica.do("REPLICAOF", "127.0.0.1", n.Port)
		case step%4 == 0:
			n.do("MULTI")
			n.do(randomKeyChange(r)...)
			n.do(last...)
			n.do(searchNumbers("hash")...)
			n.line("EVAL return(redis.call(unpack(ARGV))) 0", searchNumbers("ReJSON-RL")...)
			replies := n.do("EXEC").Elems
			requireSameAsKeys(n, "hash", replies[2], last)
			requireSameAsKeys(n, "ReJSON-RL", replies[3], last)
		default:
			n.try(last...)
		}
		inBoth(n, func() { requireIndexesCurrent(n, last) })
		if step > steps/2 && step%30 == 29 {
			n.line("WAIT 1 0")
			inBoth(replica, func() { requireIndexesCurrent(replica, last) })
		}
	}
	n.restart()
	inBoth(n, func() { requireIndexesCurrent(n, "a restart") })
}

func TestIndexHidesWhatHasExpired(t *testing.T) {
	t.Parallel()
	n, replica := startNode(t), startNode(t)
	defineNumberIndexes(n)
	replica.do("REPLICAOF", "127.0.0.1", n.Port)
	n.line("DEBUG SET-ACTIVE-EXPIRE 0")
	for _, key := range []string{"kept", "key", "k:field", "k:fields"} {
		n.line("HSET " + key + " n 1 x y")
	}
	n.line("WAIT 1 0")
	n.line("PEXPIRE key 50")
	n.line("HPEXPIRE k:field 50 FIELDS 1 n")
	n.line("HPEXPIRE k:fields 50 FIELDS 2 n x")
	n.line("SET clock v PX 60")
	n.line("WAIT 1 0")
	poll.Equal(t, "0", func() string { return replica.line("EXISTS clock").Str }, "the keys to expire")
	for _, n := range []*node{n, replica} {
		require.Equal(t, "1", n.line("EVAL_RO return(redis.call(unpack(ARGV))) 0", searchNumbers("hash")...).Elems[0].Str)
		require.Equal(t, "1", n.do(searchNumbers("hash")...).Elems[0].Str)
		require.Equal(t, "2", n.line("FT.SEARCH hash * LIMIT 0 0").Elems[0].Str)
		require.Equal(t, "5", n.do("DBSIZE").Str, "a query deletes nothing")
	}

	n.line("DEBUG SET-ACTIVE-EXPIRE 1")
	n.line("PEXPIRE kept 50")
	n.line("HPEXPIRE k:field 50 FIELDS 1 x")
	poll.Equal(t, "0", func() string { return n.info("search", "search_documents") }, "active expiry to reach the index")
}

// pipelineWrites sends commands without waiting, and returns how many fail.
func pipelineWrites(n *node, count int, command func(i int) []string) (failed int) {
	var request []byte
	for i := range count {
		request = testserver.AppendCommand(request, command(i)...)
	}
	require.NoError(n.t, n.conn.SendRaw(request))
	for range count {
		v, err := n.conn.Receive()
		require.NoError(n.t, err)
		if v.IsError() {
			failed++
		}
	}
	return failed
}

func TestLongQueueDelaysItsWriter(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	n := startNode(t)
	defineNumberIndexes(n)
	requireIndexesCurrent(n, "the build")
	n.do("EVAL", "for i = 1, 3000 do redis.call('HSET', 'k' .. i, 'n', i) end", "0")
	require.Equal(t, "1", n.info("search", "search_write_delays"))
	require.Equal(t, "0", n.info("search", "search_queued_keys"))
	require.Zero(t, pipelineWrites(n, 6000, func(i int) []string { return []string{"HSET", fmt.Sprint("k", i), "n", "1"} }))
	require.Less(t, infoNumber(n, "search", "search_queued_keys"), 2100)
	requireIndexesCurrent(n, "a pipeline")
}

func infoNumber(n *node, section, field string) int {
	number, err := strconv.Atoi(n.info(section, field))
	require.NoError(n.t, err, field)
	return number
}

func TestQueriesWaitForAScriptThatSwapsDatabases(t *testing.T) {
	testrun.Tier2(t)
	const script = `redis.call('SWAPDB', 0, 1) redis.call('PUBLISH', 'swapped', 1)
		for i = 1, 2e7 do end redis.call('SWAPDB', 0, 1)`
	n := startNode(t, "busy-reply-threshold 0")
	n.line("FT.CREATE i SCHEMA t TAG")
	n.line("HSET d t x")
	listener := n.dial()
	_, err := listener.Do("SUBSCRIBE", "swapped")
	require.NoError(t, err)
	duringScript := func(words string) testserver.Value {
		require.NoError(t, n.dial().Send("EVAL", script, "0"))
		_, err := listener.Receive()
		require.NoError(t, err)
		return n.line(words)
	}
	require.Equal(t, "1", duringScript("FT.SEARCH i *").Elems[0].Str)
	duringScript("FT.DROPINDEX i DD")
	require.Equal(t, "0", n.line("EXISTS d").Str)
}
