package all_test

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"net"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/admin/compare"
	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
	"clusternode/internal/verify/digest"
)

func (n *node) script(commands string) {
	for command := range strings.SplitSeq(commands, ";") {
		n.do(strings.Fields(command)...)
	}
}

// verifiedPair returns a primary and a writable replica that uses other encodings.
func verifiedPair(t testing.TB) (primary, replica *node) {
	primary, replica = start(t, "--repl-diskless-sync-delay", "0"), start(t, "--replica-read-only", "no")
	replica.script("CONFIG SET hash-max-listpack-entries 0 zset-max-listpack-entries 0 set-max-listpack-entries 0 " +
		"set-max-intset-entries 0 list-max-listpack-size 1 hll-sparse-max-bytes 0 stream-node-max-entries 1")
	host, port, _ := net.SplitHostPort(primary.addr)
	replica.do("REPLICAOF", host, port)
	replica.awaitInfo("master_link_status", "up")
	return primary, replica
}

func differentKeys(t *testing.T, primary *node) map[string]string {
	var r compare.VerifyResult
	require.NoError(t, json.NewDecoder(strings.NewReader(tool(t, 1, "verify", primary.addr, "--json"))).Decode(&r))
	kinds := map[string]string{}
	for _, d := range r.Replicas[0].Differences {
		kinds[*d.Key] = string(d.Kind)
	}
	return kinds
}

func TestVerifyCoversAllTypes(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	primary, replica := verifiedPair(t)
	primary.fill()
	tool(t, 0, "verify", primary.addr)
	replica.do("DEBUG", "RELOAD")
	tool(t, 0, "verify", primary.addr)
	want := map[string]string{}
	for typ, s := range samples {
		replica.pipeline(s.edit(keyOf(typ, "large")))
		want[keyOf(typ, "large")] = "value"
	}
	require.Equal(t, want, differentKeys(t, primary))
}

// scanSum runs one scan on a primary.
func (n *node) scanSum() uint64 {
	var r digest.Result
	for r.State != digest.Done {
		request := fmt.Sprintf(`{"id":%d}`, rand.Uint64())
		poll.Until(n.t, func() bool {
			require.NoError(n.t, json.Unmarshal([]byte(n.do("REPLCONF", digest.OptionStart, request).Str), &r))
			return r.State != digest.Running
		})
		require.Empty(n.t, r.Reason)
	}
	return r.Sum
}

func TestVerifyEqualityRules(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	const group = "XADD K 1-1 f v; XGROUP CREATE K g 0; XREADGROUP GROUP g c STREAMS K >"
	cases := []struct{ both, onReplica, kind string }{
		{"PFADD K a b", "PFCOUNT K", ""},
		{"PFADD K " + strings.Trim(fmt.Sprint(rand.Perm(500)), "[]"), "PFCOUNT K", ""},
		{"ZADD K -0 a", "ZREM K a; ZADD K 0 a", ""},
		{"SADD K 1 2 -3 -9223372036854775808", "SREM K 1; SADD K 1", ""},
		{`JSON.SET K $ {"a":1,"b":[2,0.5]}`, `JSON.SET K $ {"b":[2,0.5],"a":1}`, ""},
		{"SET K v PX 1", "DEL K", ""},
		{"HSET K a 1 b 2; HPEXPIRE K 1 FIELDS 1 a", "DEL K; HSET K b 2", ""},
		{"SET K v", "DEL K", "missing"},
		{"DEL K", "SET K v", "extra"},
		{"SET K v", "DEL K; SADD K v", "type"},
		{"SET K amount=1000", "SET K amount=9000", "value"},
		{"RPUSH K a b", "LMOVE K K LEFT RIGHT", "value"},
		{"HSET K a 1 b 2", "HSET K a 2 b 1", "value"},
		{"PFADD K a", "PFADD K b", "value"},
		{`JSON.SET K $ {"a":[1,2],"b":{}}`, `JSON.SET K $.a [2,1]`, "value"},
		{`JSON.SET K $ {"a":1,"b":2}`, `JSON.SET K $ {"a":2,"b":1}`, "value"},
		{"TS.CREATE K; TS.CREATE K2; TS.CREATERULE K K2 AGGREGATION avg 10", "TS.DELETERULE K K2", "value"},
		{"SET K v PXAT 9000000000000", "PEXPIREAT K 9000000000001", "ttl"},
		{"HSET K a 1; HPEXPIREAT K 9000000000000 FIELDS 1 a", "HPERSIST K FIELDS 1 a", "field_ttl"},
		{group, "XSETID K 2-1", "value"},
		{group, "XACK K g 1-1", "groups"},
		{group, "XGROUP CREATECONSUMER K g other", "group_stats"},
		{group + "; XCFGSET K IDMP-MAXSIZE 5", "XCFGSET K IDMP-MAXSIZE 6", "value"},
		{group, "XCFGSET K IDMP-MAXSIZE 100", ""},
	}
	primary, replica := verifiedPair(t)
	primary.do("DEBUG", "SET-ACTIVE-EXPIRE", "0")
	for i, c := range cases {
		primary.script(strings.ReplaceAll(c.both, " K", fmt.Sprintf(" {%d}", i)))
	}
	time.Sleep(2 * time.Millisecond) // for the short TTLs
	tool(t, 0, "verify", primary.addr)
	want := map[string]string{}
	for i, c := range cases {
		replica.script(strings.ReplaceAll(c.onReplica, " K", fmt.Sprintf(" {%d}", i)))
		if c.kind != "" {
			want[fmt.Sprintf("{%d}", i)] = c.kind
		}
	}
	require.Equal(t, want, differentKeys(t, primary))
	require.Equal(t, "2 ef45ec30fe8547de", fmt.Sprintf("%d %x", digest.Version, primary.scanSum()), "other hashes need another digest.Version")
}

func TestScheduledVerificationGivesWayToSnapshots(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	primary, replica := verifiedPair(t)
	var writes []words
	for i := range 20_000 {
		writes = append(writes, words{"SET", strconv.Itoa(i), "v"})
	}
	primary.pipeline(append(writes, words{"WAIT", "1", "0"}))
	result := func(n *node) string { return n.do("REPLCONF", digest.OptionResult, `{"id":1}`).Str }
	for _, n := range []*node{primary, replica} {
		n.script("CONFIG SET rdb-key-save-delay 20000")
	}
	tool(t, 2, "verify", primary.addr, "--repair", "")
	poll.Contains(primary.t, "unknown", func() string { return result(primary) }, "the end of the synchronization")
	primary.do("REPLCONF", digest.OptionStart, `{"id":1}`)
	poll.Contains(replica.t, "running", func() string { return result(replica) }, "the scan")
	require.Equal(t, "Background saving started", primary.do("BGSAVE").Str)
	for _, n := range []*node{primary, replica} {
		poll.Contains(n.t, "busy", func() string { return result(n) }, "the end of the scan")
	}
	require.Contains(t, tool(t, 1, "verify", primary.addr, "--timeout", "50", "--json"), "busy with snapshots")
	require.Empty(t, replica.info("replica_verify_mismatch"))

	replica.script("SET 7 other; CONFIG SET rdb-key-save-delay 0")
	primary.script("CONFIG SET rdb-key-save-delay 0 repl-verify-interval 1")
	replica.awaitInfo("replica_verify_mismatch", "1")
	require.Contains(t, replica.do("INFO", "health").Str, "problem_replica_mismatch")
	primary.script("SET 7 v")
	replica.awaitInfo("replica_verify_mismatch", "0")
	require.Equal(t, "1", primary.info("sync_full"))

	primary.script("CONFIG SET repl-verify-interval 0")
	replica.script("FLUSHALL")
	require.Len(t, differentKeys(t, primary), compare.MaxListed)
}

func TestResynchronizationCancelsTheScanOfAFormerPrimary(t *testing.T) {
	t.Parallel()
	primary, replica := verifiedPair(t)
	primary.script("CONFIG SET retain-replaced-files no") // that snapshot would cancel the scan
	var writes []words
	for i := range 1000 {
		writes = append(writes, words{"SET", strconv.Itoa(i), "v"})
	}
	primary.pipeline(writes)
	idle := func() bool { return strings.Contains(primary.do("REPLCONF", digest.OptionResult, "{}").Str, "unknown") }
	poll.Until(primary.t, idle, "the end of the synchronization")
	primary.script(`CONFIG SET rdb-key-save-delay 500000; REPLCONF verify-start {"id":1}`)
	poll.Until(primary.t, func() bool { return !idle() }, "the scan")
	replica.do("REPLICAOF", "NO", "ONE") // its next full resynchronization would cancel the scan too
	host, port, _ := net.SplitHostPort(start(t, "--repl-diskless-sync-delay", "0").addr)
	primary.do("REPLICAOF", host, port)
	poll.Until(primary.t, idle, "the end of the scan")
}

// BenchmarkVerify compares the CPU time of one scan on a primary and its replica with that of BGSAVE on both.
func BenchmarkVerify(b *testing.B) {
	for _, c := range []struct {
		name, command, element string // # is a random number
		keys, elements         int
	}{
		{"strings", "SET K", "value-#-#-#-#-#-#", 500_000, 1},
		{"hashes", "HSET K", "field# value-#", 100_000, 10},
		{"large-hashes", "HSET K", "field# value-#", 1000, 1000},
		{"lists", "RPUSH K", "item-#", 20_000, 100},
		{"integer-lists", "RPUSH K", "#", 20_000, 100},
		{"integer-sets", "SADD K", "#", 20_000, 100},
		{"sorted-sets", "ZADD K", "# member-#", 50_000, 20},
		{"fractional-scores", "ZADD K", "#.# #", 50_000, 20},
		{"large-sorted-sets", "ZADD K", "# member-#", 1000, 1000},
		{"streams", "XADD K *", "field# value-#", 50_000, 10},
		{"hyperloglogs", "PFADD K", "#", 50_000, 20},
		{"json", "JSON.SET K $", `{"id":#,"name":"user-#","tags":["a#","b#"],"address":{"zip":#,"city":"c#"}}`, 100_000, 1},
	} {
		b.Run(c.name, func(b *testing.B) {
			primary := start(b, "--repl-diskless-sync-delay", "0")
			var writes []words
			for i := range c.keys {
				parts := strings.Split(strings.Replace(c.command, "K", "key:"+strconv.Itoa(i), 1)+strings.Repeat(" "+c.element, c.elements), "#")
				for j := range len(parts) - 1 {
					parts[j] += strconv.Itoa(rand.IntN(1e6))
				}
				if writes = append(writes, strings.Fields(strings.Join(parts, ""))); len(writes) == 100 {
					primary.pipeline(writes)
					writes = nil
				}
			}
			host, port, _ := net.SplitHostPort(primary.addr)
			replica := start(b, "--replicaof", host, port)
			replica.awaitInfo("master_link_status", "up")
			var verifying, saving float64
			for b.Loop() {
				verifying += cpuSeconds(b, func() { primary.do("REPLCONF", digest.OptionStart, fmt.Sprintf(`{"id":%d}`, rand.Uint64())) }, primary, replica)
				saving += cpuSeconds(b, func() { primary.do("BGSAVE"); replica.do("BGSAVE") }, primary, replica)
			}
			require.Equal(b, "0", replica.info("replica_verify_mismatch"))
			b.ReportMetric(1000*verifying/float64(2*b.N), "verify-ms/node")
			b.ReportMetric(1000*saving/float64(2*b.N), "bgsave-ms/node")
			b.ReportMetric(verifying/saving, "ratio")
		})
	}
}

// cpuSeconds returns the CPU time of this process from begin until the nodes have no snapshot.
func cpuSeconds(b *testing.B, begin func(), nodes ...*node) float64 {
	var before, after syscall.Rusage
	require.NoError(b, syscall.Getrusage(syscall.RUSAGE_SELF, &before))
	begin()
	for _, n := range nodes {
		for idle := false; !idle; {
			time.Sleep(100 * time.Millisecond)
			idle = strings.Contains(n.do("REPLCONF", digest.OptionResult, "{}").Str, string(digest.Unknown))
		}
	}
	require.NoError(b, syscall.Getrusage(syscall.RUSAGE_SELF, &after))
	return time.Duration(after.Utime.Nano() + after.Stime.Nano() - before.Utime.Nano() - before.Stime.Nano()).Seconds()
}
