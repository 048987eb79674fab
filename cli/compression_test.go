package cli

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/require"

	"clusternode/internal/admin/assess"
	"clusternode/internal/admin/client"
	"clusternode/internal/admin/memusage"
	"clusternode/internal/admin/topology"
	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
)

// recordText shrinks to about a quarter with a dictionary, and to two thirds without one.
func recordText(r *rand.Rand) string {
	words := rand.New(rand.NewPCG(1, 1)) // The same for all records.
	var text strings.Builder
	for range 24 {
		fmt.Fprintf(&text, "canary%x%x=%d;", words.Uint64(), words.Uint32(), r.IntN(1000))
	}
	return text.String()
}

func randomText(r *rand.Rand) string {
	text := make([]byte, 800)
	for i := range text {
		text[i] = byte(r.Uint32())
	}
	return string(text)
}

// fill writes keys of about 900 bytes. With mixed, a third each are strings, hashes and JSON documents.
func (d *syncSide) fill(keys int, text func(*rand.Rand) string, mixed bool) {
	d.fillRange(0, keys, text, mixed)
}

// fillRange is fill for the keys with the given numbers.
func (d *syncSide) fillRange(from, to int, text func(*rand.Rand) string, mixed bool) {
	r, ctx := rand.New(rand.NewPCG(2, uint64(2+from))), d.t.Context()
	_, err := d.client.Pipelined(ctx, func(p redis.Pipeliner) error {
		for i := from; i < to; i++ {
			key, value := fmt.Sprint("key:", i), text(r)
			switch {
			case mixed && i%3 == 1:
				p.HSet(ctx, key, strings.Split(strings.TrimSuffix(value, ";"), ";"))
			case mixed && i%3 == 2:
				document, _ := json.Marshal(strings.Split(value, ";"))
				p.JSONSet(ctx, key, "$", document)
			default:
				p.Set(ctx, key, value, 0)
			}
		}
		return nil
	})
	require.NoError(d.t, err)
}

// bigKeys of fill take 24 MB, or twice the maxmemory of smallNode.
const bigKeys = 26_000

func smallNode(compression string) []string {
	return []string{"--maxmemory", "12mb", "--value-compression", compression}
}

// startSmallSide has a replication backlog that leaves room for data. Unlike startSyncSide, it allows one shard.
func startSmallSide(t *testing.T, shards int, directives ...string) (d *syncSide) {
	if shards == 1 {
		d = startSyncSide(t, 0, 0, append(directives, "--cluster-enabled", "yes")...)
		n := d.servers[0]
		d.on(n, "CLUSTER ADDSLOTSRANGE 0 16383")
		poll.Until(t, func() bool { return strings.Contains(d.do(n, "CLUSTER", "INFO").Str, "cluster_state:ok") })
	} else {
		d = startSyncSide(t, shards, 0, directives...)
	}
	d.onPrimaries("CONFIG", "SET", "repl-backlog-size", "256kb")
	return d
}

func TestRestoreOfDataThatFitsOnlyCompressed(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	source, dir := startSyncSide(t, 0, 0), t.TempDir()
	source.fill(bigKeys, recordText, true)
	succeed(t, "backup", source.addr(), "--to", dir)

	plain := startSmallSide(t, 0, smallNode("no")...)
	require.Contains(t, run(t, "restore", plain.addr(), "--from", dir, "--dry-run").err, "the data does not fit")

	target := startSmallSide(t, 1, smallNode("yes")...)
	size := func() string { return target.do(target.servers[0], "DBSIZE").Str }
	f := dryThenReal(t, size, "restore", target.addr(), "--from", dir)
	require.True(t, f.Fits)
	require.Greater(t, f.Memory[0].After+f.Memory[0].Saving, f.Memory[0].Limit*18/10)
	require.Equal(t, fmt.Sprint(bigKeys), size())
	succeed(t, "compare", source.addr(), target.addr())

	source.onPrimaries("FLUSHALL")
	target.onPrimaries("FLUSHALL")
	source.fill(bigKeys, randomText, false)
	dir = t.TempDir()
	succeed(t, "backup", source.addr(), "--to", dir)
	require.Contains(t, run(t, "restore", target.addr(), "--from", dir, "--dry-run").err, "the data does not fit")
}

var sharingNode = []string{"--cluster-voters", "3", "--cluster-secret", strings.Repeat("secret", 8)}

func TestRestoreTurnsOnSharedCompressionFirst(t *testing.T) {
	testrun.Tier3(t)
	t.Parallel()
	source, dir := startSyncSide(t, 3, 0, sharingNode...), t.TempDir()
	succeed(t, "configure", source.addr(), "--yes", "value-compression yes")
	source.fill(2*bigKeys, recordText, false)
	succeed(t, "backup", source.addr(), "--to", dir)

	target := startSmallSide(t, 3, append(sharingNode, "--maxmemory", "8mb")...)
	restore := []string{"restore", target.addr(), "--from", dir}
	require.Contains(t, run(t, append(restore, "--no-settings", "--dry-run")...).err, "the data does not fit")
	require.True(t, dryThenReal(t, func() string { return "" }, restore...).Fits)
	succeed(t, "compare", source.addr(), target.addr())

	succeed(t, "configure", source.addr(), "--yes", "value-compression no")
	dir = t.TempDir()
	succeed(t, "backup", source.addr(), "--to", dir)
	got := run(t, "restore", target.addr(), "--from", dir, "--replace", "--shared", "--yes")
	require.Regexp(t, "with the source's value-compression no.*--no-settings", got.err)
	require.Contains(t, target.do(target.servers[0], "CONFIG", "GET", "value-compression").String(), "yes")
}

// Half of the keys are in the base snapshots, and half in the stream. The target gets the directive from the archive.
func TestArchiveRestoreOfDataThatFitsOnlyCompressed(t *testing.T) {
	testrun.Tier3(t)
	t.Parallel()
	small := slices.Concat(sharingNode, []string{"--maxmemory", "8mb", "--archive-max-delay", "100ms"})
	url := "file://" + t.TempDir()
	permissive := []string{"--enable-debug-command", "yes", "--enable-protected-configs", "yes"}
	source := startSmallSide(t, 3, slices.Concat(small, permissive)...)
	succeed(t, "configure", source.addr(), "--yes", "value-compression yes")
	source.fill(bigKeys, recordText, true)
	source.onPrimaries("DEBUG", "COMPRESS-VALUES")
	source.onPrimaries("CONFIG", "SET", "archive-url", url)
	source.awaitArchive()
	source.fillRange(bigKeys, 2*bigKeys, recordText, true)
	source.awaitArchive()

	target := startSmallSide(t, 3, small...)
	restore := []string{"restore", target.addr(), "--from", url}
	require.Contains(t, run(t, append(restore, "--no-settings", "--dry-run")...).err, "the data does not fit")
	succeed(t, append(restore, "--dry-run")...)
	succeed(t, append(restore, "--yes")...)
	succeed(t, "compare", source.addr(), target.addr())
	plain := client.InfoNumber(target.do(target.servers[0], "INFO", "memory").Str, "compressed_plain_bytes")
	require.Greater(t, plain, int64(8<<20))
}

// awaitArchive returns when the archive has all writes so far.
func (d *syncSide) awaitArchive() {
	now := time.Now().UnixMilli()
	for _, n := range d.servers {
		poll.Until(d.t, func() bool {
			info := d.do(n, "INFO", "archive").Str
			active := client.InfoField(info, "archive_state") == "active"
			return active && client.InfoNumber(info, "archive_restore_point_ms") > now+200
		})
	}
}

// The target has no limit of its own, so only housekeeping compresses the restored values.
func TestRestoreAwaitsCompressionForASharedLimit(t *testing.T) {
	testrun.Tier3(t)
	t.Parallel()
	source, dir := startSmallSide(t, 3, sharingNode...), t.TempDir()
	succeed(t, "configure", source.addr(), "--yes", "value-compression yes", "maxmemory 5mb",
		"maxmemory-policy volatile-lru")
	source.fill(bigKeys, recordText, false)
	succeed(t, "backup", source.addr(), "--to", dir)

	target := startSmallSide(t, 3, sharingNode...)
	require.True(t, dryThenReal(t, func() string { return "" }, "restore", target.addr(), "--from", dir).Fits)
	succeed(t, "compare", source.addr(), target.addr())
}

func TestSyncOfDataThatFitsOnlyCompressed(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	source, target := startSyncSide(t, 0, 0), startSmallSide(t, 1, smallNode("yes")...)
	sync := func(to, from *syncSide, options ...string) ran {
		return run(t, append([]string{"sync", to.addr(), "--from", from.addr(), "--cutover", "--yes"}, options...)...)
	}
	source.fill(bigKeys, randomText, false)
	require.Regexp(t, "for its slots with compression.*nothing was changed", sync(target, source).err)

	source.fill(bigKeys, recordText, false)
	got := sync(target, source)
	require.Zero(t, got.status, got)
	require.Equal(t, fmt.Sprint(bigKeys), target.do(target.servers[0], "DBSIZE").Str)
	succeed(t, "compare", source.addr(), target.addr())

	plain := startSmallSide(t, 0, "--maxmemory", "18mb")
	require.Regexp(t, "for its slots, but.*nothing was changed", sync(plain, target).err)

	source.reopen()
	source.on(source.servers[0], "ACL SETUSER u on >pw ~* &* +@all -randomkey")
	got = sync(target, source, "--replace", "--from-user", "u", "--from-pass", "pw")
	require.Zero(t, got.status, got)
	require.Contains(t, got.out+got.err, "the compressed size is unknown")
}

func TestEstimatesOfCompressionMatchTheNode(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	d := startSmallSide(t, 1, "--enable-debug-command", "yes", "--maxmemory-policy", "allkeys-lfu",
		"--lfu-log-factor", "0", "--lfu-decay-time", "0")
	n := d.servers[0]
	memory := func(options ...string) memusage.Result {
		return decodeJSON[memusage.Result](t, run(t, append([]string{"memory", d.addr(), "--json"}, options...)...).out)
	}
	d.fill(3000, randomText, false)
	require.Zero(t, *memory().Compression.Estimated)
	require.Contains(t, run(t, "memory", d.addr()).out, "would save too little")

	d.onPrimaries("FLUSHALL")
	d.fill(18_000, recordText, true)
	const frequencies = "local sum = 0 for _, key in ipairs(redis.call('KEYS', '*')) do " +
		"sum = sum + redis.call('OBJECT', 'FREQ', key) end return sum"
	used := func() string { return d.do(n, "EVAL", "#!lua flags=allow-cross-slot-keys\n"+frequencies, "0").Str }
	before := used()
	sampled := memory().Compression
	assessed := decodeJSON[assess.Report](t, run(t, "assess", d.addr(), "--json").out).Memory.Compression
	require.Equal(t, before, used())
	require.True(t, sampled.Pays && assessed.Pays)
	for _, command := range []string{"memory", "assess"} {
		out := run(t, command, d.addr()).out
		require.Contains(t, out, "value-compression would save about")
		require.NotContains(t, out, "canary")
	}
	for _, denied := range []string{"-dump", "-client|no-touch"} {
		d.on(n, "ACL SETUSER u reset on >pw ~* +@all "+denied)
		r := memory("--user", "u", "-a", "pw").Compression
		require.Nil(t, r.Estimated)
		require.Contains(t, r.Omitted, "the user may not")
	}

	// With a limit, the node compresses everything at once.
	d.on(n, "CONFIG SET value-compression yes maxmemory-policy noeviction maxmemory 1mb; DEBUG COMPRESS-VALUES")
	var info string
	poll.Until(t, func() bool {
		d.on(n, "DEBUG COMPRESS-VALUES")
		info = d.do(n, "INFO", "memory").Str
		return client.InfoNumber(info, "compressed_keys") == 18_000
	})
	require.InEpsilon(t, topology.CompressionSaving(info), *sampled.Estimated, 0.15)
	require.InEpsilon(t, topology.CompressionSaving(info), *assessed.Estimated, 0.15)
	actual := memory().Compression
	require.Nil(t, actual.Estimated)
	require.InEpsilon(t, topology.CompressionSaving(info), actual.Saved, 0.05)
	require.InEpsilon(t, client.InfoNumber(info, "compressed_keys"), actual.CompressedKeys, 0.05)
}
