//go:build oracle

package cli

import (
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"strings"
	"testing"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/require"
)

// writeVectorsAndArrays adds elements with new names to vector sets of every kind, and changes arrays.
func writeVectorsAndArrays(d *syncSide, round int) {
	random := rand.New(rand.NewPCG(42, uint64(round)))
	_, err := d.client.Pipelined(d.t.Context(), func(p redis.Pipeliner) error {
		do := func(format string, args ...any) {
			var words []any
			for word := range strings.FieldsSeq(fmt.Sprintf(format, args...)) {
				words = append(words, word)
			}
			p.Do(d.t.Context(), words...)
		}
		for set, options := range []string{"Q8", "NOQUANT", "BIN", "M 4 EF 50"} {
			for i := range 60 {
				var vector strings.Builder
				for range 20 {
					fmt.Fprintf(&vector, "%.4f ", random.NormFloat64())
				}
				do(`VADD vectors%d VALUES 20 %s e%d.%d %s SETATTR {"i":%d}`, set, &vector, round, i, options, i)
			}
			do("VREM vectors%d e0.%d", set, round)
			do(`VSETATTR vectors%d e0.30 {"round":%d}`, set, round)
			do("PEXPIREAT vectors%d %d", set, 4102444800000+round)
		}
		for i := range 4 {
			do("ARSET array%d %d text 12 1.5 %s", i, random.Uint64N(1<<40), strings.Repeat("long", 50))
			do("ARMSET array%d %d a %d b", i, 100+round, 200+round)
			do("ARINSERT array%d first%d second", i, round)
			do("ARDEL array%d %d", i, 99+round)
			do("ARRING ring%d 5 a%d b c", i, round)
		}
		return nil
	})
	require.NoError(d.t, err)
}

// TestVectorSetsAndArraysMove moves a Redis 8.8 cluster here and back, with sync and then with backup and restore.
func TestVectorSetsAndArraysMove(t *testing.T) {
	t.Parallel()
	start := func(name string) *syncSide {
		d := &syncSide{t: t, servers: create(t, serverBinary(t, name), 3, "0", "--repl-diskless-sync-delay", "0", "--cluster-node-timeout", "60000")}
		d.client = redis.NewClusterClient(&redis.ClusterOptions{Addrs: addresses(d.servers)})
		t.Cleanup(func() { d.client.Close() })
		return d
	}
	theirs, mine := start("redis88"), start("ours")
	ways := [][2]*syncSide{{theirs, mine}, {mine, theirs}}
	for i, way := range ways {
		source, target := way[0], way[1]
		writeVectorsAndArrays(source, 2*i) // copied with the snapshot
		r := startSync(t, target, source, "--cutover", "--replace")
		r.sayYes()
		r.await("synced", "")
		writeVectorsAndArrays(source, 2*i+1) // copied with the stream
		r.sayYes()
		require.Empty(t, r.await("cutover", "").Warnings)
		require.Zero(t, r.wait())
		requireSameData(t, source, target)
		source.reopen()
	}
	for _, way := range ways {
		source, target := way[0], way[1]
		dir := filepath.Join(t.TempDir(), "backup")
		got := run(t, "backup", source.addr(), "--to", dir)
		require.Zero(t, got.status, got)
		target.onPrimaries("FLUSHALL")
		got = run(t, "restore", target.addr(), "--from", dir, "--yes")
		require.Zero(t, got.status, got)
		requireSameData(t, source, target)
		require.EqualValues(t, 4*59, target.client.VCard(t.Context(), "vectors0").Val())
		require.Equal(t, []string{"e3.7"}, target.client.VSimWithArgs(t.Context(), "vectors1", &redis.VectorRef{Name: "e3.7"}, &redis.VSimArgs{Count: 1}).Val())
	}
}

// Redis 8.8 does not replicate a VADD that updates an element. docs/data/migrating.md describes this and the remedy.
func TestCompareFindsALostVectorUpdate(t *testing.T) {
	t.Parallel()
	source, target := startStandalone(t, "redis88"), startStandalone(t, "ours")
	source.on(source.servers[0], "VADD lost VALUES 2 1 0 e; VADD kept VALUES 2 1 0 e; VADD kept VALUES 2 1 1 other")
	r := startSync(t, target, source, "--cutover")
	r.sayYes()
	r.await("synced", "")
	source.on(source.servers[0], "VADD lost VALUES 2 0 1 e; MULTI; VREM kept e; VADD kept VALUES 2 0 1 e; EXEC")
	r.sayYes()
	r.await("cutover", "")
	require.Zero(t, r.wait())
	got := run(t, "compare", source.addr(), target.addr())
	require.Equal(t, exitProblems, got.status, got)
	require.Contains(t, got.out, "lost")
	require.NotContains(t, got.out, "kept")
}
