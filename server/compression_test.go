package server

import (
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/observe/health"
	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/records"
	"clusternode/internal/testing/testrun"
)

// twiceTheLimit is the number of records whose plain size is twice the maxmemory of compressing.
const (
	compressedLimit = 8 << 20
	twiceTheLimit   = 2 * compressedLimit / records.Size
)

func compressing(more ...string) []string {
	return append([]string{"--value-compression", "yes", "--maxmemory", strconv.Itoa(compressedLimit),
		"--repl-backlog-size", "64kb", "--repl-diskless-sync-delay", "0"}, more...)
}

// storeRecords writes records in pipelines, and returns how many were refused for lack of memory.
func (c *testClient) storeRecords(from, to int) (refused int) {
	for ; from < to; from += 100 {
		var pipeline strings.Builder
		for i := from; i < min(from+100, to); i++ {
			pipeline.WriteString(encode("SET", "r"+strconv.Itoa(i), records.JSON(i)))
		}
		c.raw(pipeline.String())
		for range min(100, to-from) {
			if reply := c.read(); reply != "+OK" {
				require.Equal(c.t, oomReply, reply)
				refused++
			}
		}
	}
	return refused
}

// requireRecords reads the first n records, and checks that the node is within compressedLimit.
func (c *testClient) requireRecords(n int) {
	c.t.Helper()
	for from := 0; from < n; from += 100 {
		args := []string{"MGET"}
		for i := from; i < min(from+100, n); i++ {
			args = append(args, "r"+strconv.Itoa(i))
		}
		for i, v := range c.value(args...).Elems {
			require.Equal(testrun.NoHelper(c.t), records.JSON(from+i), v.Str)
		}
	}
	counted := c.field("memory", "used_memory") - c.field("memory", "mem_not_counted_for_evict")
	require.Less(c.t, counted, int64(compressedLimit+compressedLimit/32))
}

func TestCompressesBeforeRefusingOrEvicting(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	for _, policy := range []string{"noeviction", "allkeys-lfu"} {
		c := startNode(t, false, compressing("--maxmemory-policy", policy)...).dial()
		require.Zero(t, c.storeRecords(0, twiceTheLimit), policy)
		for range 5 { // often enough to make them hot
			c.requireRecords(twiceTheLimit)
		}
		require.Zero(t, c.field("stats", "evicted_keys"), policy)
		require.Equal(t, "+OK", c.do("SET", "more", "v"))

		refused := c.storeRecords(twiceTheLimit, 3*twiceTheLimit)
		require.Positive(t, int64(refused)+c.field("stats", "evicted_keys"), "the limit still holds")
	}
}

func TestLargeWritesDoNotOutrunCompression(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	c := startNode(t, false, compressing("--maxmemory-policy", "allkeys-lru")...).dial()
	for from := 0; from < 3*twiceTheLimit; from += 500 {
		args := []string{"MSET"}
		for i := from; i < from+500; i++ {
			args = append(args, "r"+strconv.Itoa(i), records.JSON(i))
		}
		require.Equal(t, "+OK", c.do(args...))
		require.Less(t, c.field("memory", "used_memory_dataset"), int64(compressedLimit+compressedLimit/4))
	}
}

func TestScriptDoesNotExpandTheDataSet(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	const keys, size = 1000, 20_000
	c := startNode(t, false, compressing("--maxmemory-policy", "allkeys-lru")...).dial()
	for i := range keys {
		require.Equal(t, "+OK", c.do("SET", strconv.Itoa(i), strings.Repeat("v", size)))
	}
	for _, command := range []string{"'HDEL', i, 'f'", "'SETRANGE', i, 0, 'x'", "'GETRANGE', i, 0, 1"} {
		script := `for i = 0, ARGV[1] - 1 do for _ = 1, 5 do redis.pcall(` + command + `) end end
			return string.match(redis.call('INFO', 'memory'), 'used_memory_dataset:(%d+)') + 0`
		used, err := strconv.Atoi(strings.TrimPrefix(c.do("EVAL", script, "0", strconv.Itoa(keys)), ":"))
		require.NoError(t, err)
		require.Less(t, used, compressedLimit+compressedLimit/4, command)
	}
}

func TestScriptDoesNotExpandWhatItCountsOrMoves(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	const keys = 1500 // of 12 KiB
	c := startNode(t, false, compressing("--hll-sparse-max-bytes", "0")...).dial()
	for i := range keys {
		require.Equal(t, ":1", c.do("PFADD", strconv.Itoa(i), "a"))
	}
	for _, command := range []string{"'PFCOUNT', i", "'MOVE', i, 1"} {
		script := `for i = 0, ARGV[1] - 1 do assert(redis.call(` + command + `) == 1) end
			return string.match(redis.call('INFO', 'memory'), 'used_memory_dataset:(%d+)') + 0`
		used, err := strconv.Atoi(strings.TrimPrefix(c.do("EVAL", script, "0", strconv.Itoa(keys)), ":"))
		require.NoError(t, err)
		require.Less(t, used, compressedLimit+compressedLimit/4, command)
	}
}

func TestReadsOfLargeHotValuesEvictNothing(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	const keys, size = 100, 2 * compressedLimit / 100
	c := startNode(t, false, compressing("--maxmemory-policy", "allkeys-lru")...).dial()
	for i := range keys {
		require.Equal(t, "+OK", c.do("SET", strconv.Itoa(i), strings.Repeat("v", size)))
	}
	for range 8 {
		for i := range keys {
			c.raw(strings.Repeat(encode("GETBIT", strconv.Itoa(i), "1"), 4))
			for range 4 {
				require.Equal(t, ":1", c.read())
			}
		}
	}
	require.Zero(t, c.field("stats", "evicted_keys"))
}

func TestMemoryFindingsWaitForCompression(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	c := startNode(t, false, compressing()...).dial()
	const step = 500
	stored := 0
	for ; stored < twiceTheLimit; stored += step {
		require.Zero(t, c.storeRecords(stored, stored+step))
		require.Empty(t, c.findings(), "after %d records", stored)
	}
	full := func() bool {
		found := c.findings()
		return slices.Contains(found, health.MemoryNearLimit) || slices.Contains(found, health.OutOfMemory)
	}
	for c.storeRecords(stored, stored+step) == 0 {
		stored += step
	}
	require.True(t, full(), "writes are refused")

	// Data that does not shrink is reported before any write is refused.
	c = startNode(t, false, compressing()...).dial()
	require.Equal(t, ":0", c.do("SETBIT", "too long", strconv.Itoa(8*compressedLimit*92/100), "1"))
	poll.Until(t, full)
}

func TestEvictionRanksTenantsByCompressedSize(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	tc := startTenantCluster(t, 1, compressing("--maxmemory-policy", "allkeys-lru")...)
	queue, cache := tc.add("queue", "maxmemory", "30mb"), tc.add("cache", "maxmemory-policy", "allkeys-lru")
	require.Zero(t, tc.inDB(0, queue.DB(0)).storeRecords(0, twiceTheLimit/2))
	require.Zero(t, tc.inDB(0, cache.DB(0)).storeRecords(0, 1000))
	admin := tc.admin(0)
	require.Zero(t, admin.storeRecords(0, 2*twiceTheLimit))
	require.Positive(t, admin.field("stats", "evicted_keys"))
	require.Equal(t, 1000, tc.nodes[0].s.ks.TenantSize(cache), "the ordinary database is larger")
}

func TestDataThatFitsOnlyCompressedSurvives(t *testing.T) {
	testrun.Tier2(t)
	if !testing.Short() { // with the race detector, compressing a snapshot needs the CPUs to itself
		t.Parallel()
	}
	primary := startNode(t, false, compressing("--appendonly", "yes", "--auto-aof-rewrite-percentage", "0")...)
	port := primary.openPort("port")
	follow := func() *testClient {
		c := startNode(t, false, compressing("--port", freePort(t), "--replicaof", "127.0.0.1", port)...).dial()
		poll.Contains(t, "master_link_status:up", func() string { return c.do("INFO", "replication") })
		return c
	}
	early, c := follow(), primary.dial()
	require.Zero(t, c.storeRecords(0, twiceTheLimit))
	late := follow()
	poll.Equal(t, ":2", func() string { return c.do("WAIT", "2", "1000") })
	for _, replica := range []*testClient{early, late} {
		require.Equal(t, "+OK", replica.do("REPLICAOF", "NO", "ONE"))
		replica.requireRecords(twiceTheLimit)
		require.Zero(t, replica.storeRecords(0, 1000))
	}

	require.Equal(t, "+OK", c.do("SAVE"))
	primary.s.Close()
	for _, appendOnly := range []string{"no", "yes"} {
		next := primary.again(t, false, compressing("--appendonly", appendOnly)...)
		c := next.dial()
		require.Equal(t, "+OK", c.do("REPLICAOF", "NO", "ONE"), "it need not wait for its former replicas")
		require.Less(t, c.field("memory", "used_memory"), int64(twiceTheLimit*records.Size*3/4), appendOnly)
		require.Zero(t, c.storeRecords(0, 1000))
		c.requireRecords(twiceTheLimit)
		next.s.Close()
	}
}

func TestCompressionWaitsForReplicas(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	primary := startNode(t, false, compressing()...)
	port := primary.openPort("port")
	c := primary.dial()
	replica := startNode(t, false, "--port", freePort(t), "--replicaof", "127.0.0.1", port).dial()
	uneven := func() bool { return slices.Contains(c.findings(), health.CompressionUneven) }
	poll.Until(t, uneven)
	require.Positive(t, c.storeRecords(0, twiceTheLimit))
	require.Zero(t, c.field("memory", "compressed_keys"))
	require.Contains(t, c.do("DEBUG", "COMPRESS-VALUES"), "-ERR This node does not compress")

	require.Equal(t, "+OK", replica.do("CONFIG", "SET", "value-compression", "yes"))
	poll.Until(t, func() bool { return !uneven() })
	require.Zero(t, c.storeRecords(0, twiceTheLimit))

	// Now it is too late to stop.
	require.Equal(t, "+OK", replica.do("CONFIG", "SET", "value-compression", "no"))
	poll.Until(t, uneven)
	require.Zero(t, c.storeRecords(0, twiceTheLimit))
}

func TestCompressedHashTableStaysOne(t *testing.T) {
	c := startNode(t, false, "--value-compression", "yes").dial()
	c.do("HSET", "h", "long", records.JSON(1), "again", records.JSON(1), "number", "12", "7", "")
	all, payload := c.do("HGETALL", "h"), c.do("DUMP", "h")
	compressed := func(want int64) {
		t.Helper()
		require.Equal(t, "+OK", c.do("DEBUG", "COMPRESS-VALUES"))
		require.Equal(t, want, c.field("memory", "compressed_keys"))
	}
	compressed(1)
	require.Equal(t, all, c.do("HGETALL", "h"))
	require.Equal(t, payload, c.do("DUMP", "h"))
	c.says("OBJECT ENCODING h", "hashtable", "COPY h copy", ":1", "OBJECT ENCODING copy", "hashtable")
	compressed(2)
	c.says("DEBUG RELOAD", "OK", "OBJECT ENCODING h", "hashtable")
	c.says("HDEL h long again", ":2", "OBJECT ENCODING h", "hashtable")
	c.says("HEXPIRE copy 100 FIELDS 1 long", ":1")
	compressed(0)
}

func TestCommandsThatDecodeNothing(t *testing.T) {
	c := startNode(t, false, "--value-compression", "yes").dial()
	text := strings.Repeat("text ", 12)
	fill := func() {
		c.do("SET", "s", text+text)
		c.do("HSET", "h", "a", text, "b", text)
		c.do("JSON.SET", "j", "$", `["`+text+text+`"]`)
		require.Equal(t, "+OK", c.do("DEBUG", "COMPRESS-VALUES"))
		require.Equal(t, int64(3), c.field("memory", "compressed_keys"))
	}
	fill()
	c.do("WATCH", "s")
	for _, key := range []string{"h", "j"} {
		c.says("EXPIRE "+key+" 100", ":1", "TTL "+key, ":", "PERSIST "+key, ":1")
		c.says("EXISTS "+key, ":1", "TOUCH "+key, ":1")
	}
	c.says("TYPE h", "hash", "TYPE j", "ReJSON-RL", "OBJECT ENCODING h", "listpack", "SETNX s v", ":0",
		"STRLEN s", ":120",
		"SCAN 0 TYPE ReJSON-RL", `"j"`)
	require.Equal(t, int64(3), c.field("memory", "compressed_keys"))
	c.says("MULTI", "OK", "DEL h j", "QUEUED", "SET s v EX 100", "QUEUED", "EXEC", ":2")
	require.Zero(t, c.field("stats", "value_decompressions"))
	require.Zero(t, c.field("memory", "compressed_bytes"))

	fill()
	c.says("HGET h a", text, "JSON.GET j", text, "GET s", text+text)
	require.Equal(t, int64(3), c.field("memory", "compressed_keys"), "a first read leaves a value compressed")
	c.says("HSET h c 1", ":1")
	require.Equal(t, int64(2), c.field("memory", "compressed_keys"))
	poll.Until(t, func() bool { c.says("GET s", text+text); return c.field("memory", "compressed_keys") == 1 })
}
