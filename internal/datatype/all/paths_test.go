package all_test

import (
	"cmp"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/admin/client"
	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
	"clusternode/internal/testing/testserver"
	"clusternode/resp"
	"clusternode/slots"
)

func TestCopyAndRename(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	n := start(t)
	want := n.fill()
	eachKey(func(typ, key string) {
		n.do("COPY", key, key+":near")
		n.do("COPY", key, "{far}"+key) // in another arena
	})
	n.change()
	for _, name := range []func(key string) string{
		func(key string) string { return key + ":near" },
		func(key string) string { return "{far}" + key },
	} {
		eachKey(func(_, key string) { n.do("RENAME", name(key), key) })
		require.Equal(t, want, n.state())
		n.change()
	}
}

func TestDumpAndRestore(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	from, to := start(t), start(t)
	want := from.fill()
	eachKey(func(_, key string) {
		to.do("RESTORE", key, strings.Replace(want[key].ExpireAt, "-1", "0", 1), from.do("DUMP", key).Str, "ABSTTL")
	})
	require.Equal(t, want, to.state())
	require.Equal(t, from.change(), to.change())
}

func TestSnapshotIsPointInTime(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	n := start(t)
	want := n.fill()
	reached, resume := n.files.pause()
	defer resume()
	n.do("BGSAVE")
	select {
	case <-reached:
	case <-time.After(patience):
		t.Fatal("the snapshot did not create its file")
	}
	changed := n.change()
	require.Equal(t, "1", n.info("rdb_bgsave_in_progress"))
	resume()
	n.awaitInfo("rdb_bgsave_in_progress", "0")
	require.Equal(t, "ok", n.info("rdb_last_bgsave_status"))
	require.Equal(t, changed, n.state())
	n.stop()

	loaded := startIn(t, n.dir)
	require.Equal(t, want, loaded.state())
	require.Equal(t, changed, loaded.change())
}

func TestAOFRewrite(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	for _, preamble := range []string{"yes", "no"} {
		t.Run("preamble "+preamble, func(t *testing.T) {
			n := start(t, "--aof-use-rdb-preamble", preamble, "--appendfsync", "no")
			n.fill()
			n.do("CONFIG", "SET", "appendonly", "yes") // only the rewrite has the data
			poll.Until(n.t, func() bool {
				info := n.do("INFO", "persistence").Str
				number := func(field string) int64 { return client.InfoNumber(info, field) }
				return number("aof_rewrites") > 0 && number("aof_rewrite_in_progress")+number("aof_rewrite_scheduled") == 0
			}, "the rewrite")
			require.Equal(t, "ok", n.info("aof_last_bgrewrite_status"))
			want := n.change()
			n.stop()
			require.Equal(t, want, startIn(t, n.dir, "--appendonly", "yes").state())
		})
	}
}

func TestReplication(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	primary, replica := start(t), start(t)
	want := primary.fill()
	replica.do("REPLICAOF", "127.0.0.1", primary.port)
	replica.awaitInfo("master_link_status", "up")
	require.Equal(t, want, replica.state())

	want = primary.change()
	eachKey(func(_, key string) {
		if strings.HasSuffix(key, "small") {
			primary.do("RESTORE", key, "0", primary.do("DUMP", key).Str, "REPLACE")
		}
	})
	require.Equal(t, "1", primary.do("WAIT", "1", "0").Str)
	require.Equal(t, want, replica.state())
}

func clusterNode(t *testing.T, directives ...string) *node {
	return start(t, append(words{"--cluster-enabled", "yes"}, directives...)...)
}

// singleShard is a cluster of one node.
func singleShard(t *testing.T, directives ...string) *node {
	n := clusterNode(t, directives...)
	require.NoError(t, testserver.Form(testserver.Shards(1), n.conn))
	return n
}

// twoShards returns a filled primary and an empty one, which owns another slot.
func twoShards(t *testing.T) (from, to *node, want state) {
	from, to = clusterNode(t), clusterNode(t)
	require.NoError(t, testserver.Form([]slots.Range{{First: 1, Last: slots.Count - 1}, {First: 0, Last: 0}}, from.conn, to.conn))
	return from, to, from.fill()
}

// slot is the slot of the keys of fill.
var slot = strconv.Itoa(int(slots.Of([]byte("t"))))

func awaitMigrated(from, to *node) {
	poll.Until(from.t, func() bool { return strings.HasPrefix(from.try("EXISTS", "{t}").Str, "MOVED") }, "the redirection")
	poll.Equal(from.t, "0", func() string { return from.do("DBSIZE").Str }, "an empty source")
	poll.Until(to.t, func() bool { return !to.try("EXISTS", "{t}").IsError() }, "the slot")
}

func TestAtomicSlotMigration(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	from, to, want := twoShards(t)
	from.do("CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", slot, slot, "NODE", to.do("CLUSTER", "MYID").Str)
	awaitMigrated(from, to)
	require.Equal(t, want, to.state())
}

func TestKeyByKeySlotMigration(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	from, to, want := twoShards(t)
	toID := to.do("CLUSTER", "MYID").Str
	to.do("CLUSTER", "SETSLOT", slot, "IMPORTING", from.do("CLUSTER", "MYID").Str)
	from.do("CLUSTER", "SETSLOT", slot, "MIGRATING", toID)
	migrate := words{"MIGRATE", "127.0.0.1", to.port, "", "0", strconv.FormatInt(patience.Milliseconds(), 10), "KEYS"}
	eachKey(func(_, key string) { migrate = append(migrate, key) })
	from.do(migrate...)
	to.do("CLUSTER", "SETSLOT", slot, "NODE", toID)
	from.do("CLUSTER", "SETSLOT", slot, "NODE", toID)
	awaitMigrated(from, to)

	got := to.state()
	for key, s := range got {
		if want[key].ExpireAt == expireAt { // MIGRATE sends the remaining time, so the time in transit is added
			sent, _ := resp.ParseInt([]byte(expireAt))
			at, _ := resp.ParseInt([]byte(s.ExpireAt))
			require.InDelta(t, sent, at, float64(patience.Milliseconds()), key)
			s.ExpireAt = expireAt
			got[key] = s
		}
	}
	require.Equal(t, want, got)
}

func TestEvictionFreesEverything(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	n := start(t, "--maxmemory-policy", "volatile-random")
	empty := n.info("used_memory_dataset")
	n.fill()
	eachKey(func(typ, key string) {
		if strings.HasSuffix(key, "large") {
			size, err := strconv.Atoi(n.do("MEMORY", "USAGE", key, "SAMPLES", "0").Str)
			require.NoError(t, err)
			require.Greater(t, size, cmp.Or(samples[typ].memory, len(longOf(typ))+largeElements*len(content(0))), key)
		}
	})
	n.change()
	evictUntil := func(keys int) {
		poll.Until(n.t, func() bool {
			n.try("LPUSHX", "missing", "x") // evicts, and creates no key
			return n.do("DBSIZE").Str == strconv.Itoa(keys)
		}, "eviction")
	}
	n.do("CONFIG", "SET", "maxmemory", "1")
	evictUntil(len(samples)) // those without a TTL
	n.do("CONFIG", "SET", "maxmemory-policy", "allkeys-lru")
	evictUntil(0)
	require.Equal(t, strconv.Itoa(2*len(samples)), n.info("evicted_keys"))
	n.awaitInfo("used_memory_dataset", empty)
}

func TestBackupRestoreAndCompare(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	// The payloads of the two sides differ in their bytes.
	from, to := singleShard(t), singleShard(t, "--rdbcompression", "no")
	want, dir := from.fill(), t.TempDir()
	tool(t, 0, "backup", from.addr, "--to", dir)
	tool(t, 0, "restore", to.addr, "--from", dir, "--yes")
	require.Equal(t, want, to.state())
	tool(t, 0, "compare", from.addr, to.addr)

	for typ, s := range samples {
		to.pipeline(s.edit(keyOf(typ, "large")))
	}
	report := tool(t, 1, "compare", from.addr, to.addr)
	eachKey(func(_, key string) {
		require.Equal(t, strings.HasSuffix(key, "large"), strings.Contains(report, key), "%s in\n%s", key, report)
	})
	require.NotContains(t, report, "cannot be compared")
}
