//go:build oracle

package cli

import (
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/require"
)

// writeAll runs commands that semicolons separate, with the round in place of each #.
func writeAll(d *syncSide, round int, commands string) {
	for command := range strings.SplitSeq(strings.ReplaceAll(commands, "#", strconv.Itoa(round)), ";") {
		var words []any
		for word := range strings.FieldsSeq(command) {
			words = append(words, word)
		}
		require.NoError(d.t, d.client.Do(d.t.Context(), words...).Err(), command)
	}
}

const (
	createEveryType = `JSON.SET json $ {"n":0}; CMS.INITBYDIM cms 50 3; TOPK.RESERVE topk 3; TDIGEST.CREATE digest;
		TS.CREATE samples CHUNK_SIZE 48 DUPLICATE_POLICY SUM LABELS room a; TS.CREATE counter ENCODING UNCOMPRESSED`
	changeEveryType = `SET string # EX 9000; RPUSH list #; SADD set #; ZADD zset # m#; HSET hash f# v; HEXPIRE hash 9000 FIELDS 1 f#;
		XADD stream * n #; PFADD hll #; GEOADD geo # # p#; JSON.NUMINCRBY json $.n #; BF.ADD bloom #; CF.ADD cuckoo #;
		CMS.INCRBY cms x# 2; TOPK.ADD topk x#; TDIGEST.ADD digest #;
		TS.MADD samples #10 1.5 samples #20 nan samples #45 -7 samples #80 0.1 samples #90 #; TS.ADD samples #10 2; TS.DEL samples #45 #46;
		TS.ADD new# * 1 RETENTION 9000000 LABELS room b; TS.INCRBY counter 2`
)

// TestEveryTypeMoves moves a running cluster here, back, and on to its own kind. With ORACLE_MODULES, the other side is Redis 8.8 with
// the modules from that directory. No package has them, so otherwise it is clusternode too.
func TestEveryTypeMoves(t *testing.T) {
	t.Parallel()
	start := func(name string, args ...string) *syncSide {
		args = append(args, "--repl-diskless-sync-delay", "0", "--cluster-node-timeout", "60000")
		d := &syncSide{t: t, servers: create(t, serverBinary(t, name), 3, "0", args...)}
		d.client = redis.NewClusterClient(&redis.ClusterOptions{Addrs: addresses(d.servers)})
		t.Cleanup(func() { d.client.Close() })
		return d
	}
	other, modules := "ours", []string{}
	if dir := os.Getenv("ORACLE_MODULES"); dir != "" {
		other = "redis88"
		for _, module := range []string{"rejson.so", "redisbloom.so", "redistimeseries.so"} {
			modules = append(modules, "--loadmodule", filepath.Join(dir, module))
		}
	}
	theirs, mine := start(other, modules...), start("ours")
	writeAll(theirs, 0, createEveryType)
	for i, aggregator := range strings.Fields("avg sum min max range count first last std.p std.s var.p var.s twa countnan countall") {
		writeAll(theirs, i, "TS.CREATE {samples}#; TS.CREATERULE samples {samples}# AGGREGATION "+aggregator+" 70 3")
		writeAll(theirs, i, "TS.CREATE {counter}#; TS.CREATERULE counter {counter}# AGGREGATION "+aggregator+" 4000000000000")
	}
	write := func(d *syncSide, round int) {
		writeAll(d, round+1, changeEveryType)
		writeVectorsAndArrays(d, round)
	}
	for i, way := range [][2]*syncSide{{theirs, mine}, {mine, theirs}, {theirs, start(other, modules...)}} {
		source, target := way[0], way[1]
		write(source, 2*i) // copied with the snapshot
		r := startSync(t, target, source, "--cutover", "--replace")
		r.sayYes()
		r.await("synced", "")
		write(source, 2*i+1) // copied with the stream
		r.sayYes()
		require.Empty(t, r.await("cutover", "").Warnings)
		require.Zero(t, r.wait())
		requireSameData(t, source, target)
		source.reopen()
		for rule := range 15 {
			for _, key := range []string{"{samples}", "{counter}"} {
				open := []any{"TS.GET", key + strconv.Itoa(rule), "LATEST"}
				want, err := source.client.Do(t.Context(), open...).Result()
				require.NoError(t, err)
				require.Equal(t, fmt.Sprint(want), fmt.Sprint(target.client.Do(t.Context(), open...).Val()), "the open bucket of %s", open[1])
			}
		}
	}
}
