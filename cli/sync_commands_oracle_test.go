//go:build oracle

package cli

import (
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/admin/datasync"
	"clusternode/internal/testing/testserver"
)

// Commands whose form in the replication stream differs between servers, or is one that only a replica accepts.
const (
	syncCommonWrites = `XADD t 1 f v; XADD t 2 f v; XADD t 3 f v; XADD t 4 f v; XADD t 5 f v; XADD t 6 f v; XADD t 7 f v;
		XADD t NOMKSTREAM MAXLEN ~ 5 LIMIT 100 8-* f v; XTRIM t MINID ~ 5 LIMIT 100; XGROUP CREATE t g 0; XREADGROUP GROUP g c COUNT 3 STREAMS t >;
		MSETEX 2 a 1 b 2 EX 9000; MSETEX 2 a 2 c 2 KEEPTTL; SET a 3 IFEQ 2 KEEPTTL; SET b 9 IFEQ 2 GET EX 9000; RENAME b renamed;
		HSET plain f 1 g 1; HINCRBYFLOAT plain f 0.5; HGETDEL plain FIELDS 1 g`
	syncRedisWrites = `INCREX n BYINT 5 EX 9000; INCREX n BYFLOAT 0.5; SET c 3 IFNE 0; DELEX c IFEQ 3; SET d 1; DELEX d; XADD t KEEPREF MAXLEN 9 9 f v;
		XADD i IDMP p x MAXLEN 0 * f v; XADD i IDMP p x MAXLEN ~ 0 * f v; XADD i IDMPAUTO p * f v g w; XADD i IDMPAUTO p * f v g w; XADD i IDMP p y * f v`
	syncValkeyWrites = `DELIFEQ c 2; HSETEX h EX 9000 FIELDS 1 x 1; HEXPIRE h 9900 XX GT FIELDS 1 x`
	syncFieldWrites  = `HSETEX h FNX EX 9000 FIELDS 2 f 1 g 1; HINCRBYFLOAT h f 0.5; HGETEX h PERSIST FIELDS 1 g`
	syncExtended     = `XREADGROUP GROUP g d CLAIM 0 STREAMS t >; XNACK t g FAIL IDS 1 9; XACKDEL t g ACKED IDS 1 6; XDELEX t DELREF IDS 1 7; XTRIM t MAXLEN 2 DELREF;
		XACK t g 8; XTRIM t MINID 99 ACKED; XCFGSET t IDMP-MAXSIZE 5`
)

func startStandalone(t *testing.T, name string) *syncSide {
	args := []string{"--repl-diskless-sync-delay", "0", "--stream-node-max-entries", "2"}
	return &syncSide{t: t, servers: []*testserver.Server{testserver.Start(t, serverBinary(t, name), testserver.Options{Args: args})}}
}

func TestSyncCarriesCommands(t *testing.T) {
	t.Parallel()
	for _, from := range []string{"redis88", "valkey91", "ours"} {
		for _, to := range []string{"redis88", "valkey91", "redis72", "ours"} {
			t.Run(from+" to "+to, func(t *testing.T) {
				t.Parallel()
				extended := !slices.Contains([]string{"valkey91", "redis72"}, to)
				writes := []string{syncCommonWrites}
				add := func(wanted bool, commands string) {
					if wanted {
						writes = append(writes, commands)
					}
				}
				add(from != "valkey91", syncRedisWrites)
				add(from != "valkey91" && extended, syncExtended)
				add(to != "redis72", syncFieldWrites)
				add(to != "redis72" && from != "redis88", syncValkeyWrites)
				add(to != "redis72" && from != "valkey91", "HEXPIRE h 9900 FIELDS 2 f g NX; HSETEX h FIELDS 1 z 1 EX 9000")

				// Database 1 is copied with the snapshot, and database 0 with the stream.
				source, target := startStandalone(t, from), startStandalone(t, to)
				source.on(source.servers[0], "SELECT 1;"+strings.Join(writes, ";"))
				r := startSync(t, target, source, "--cutover")
				r.sayYes()
				r.await("synced", "")
				source.on(source.servers[0], strings.Join(writes, ";"))
				r.sayYes()
				warnings := r.await("cutover", "").Warnings
				require.Zero(t, r.wait())
				requireSameData(t, source, target)

				if from != "valkey91" && !extended {
					require.Len(t, warnings, 2)
					require.Contains(t, warnings[0], `Key "i" and later ones may differ: the target lacks the stream features`)
					require.Contains(t, warnings[1], `Key "i" and later ones may differ: the target has no idempotent XADD`)
					return
				}
				require.Empty(t, warnings)
				if from != "valkey91" { // Retries are duplicates on the target too.
					target.on(target.servers[0], "XADD i IDMP p x * f v; XADD i IDMP p y * f v; XADD i IDMPAUTO p * g w f v")
					require.Equal(t, "2", target.do(target.servers[0], "XLEN", "i").Str)
				}
			})
		}
	}
}

func TestSyncNamesWhatItCannotCarry(t *testing.T) {
	t.Parallel()
	source, target := startStandalone(t, "redis88"), startStandalone(t, "valkey91")
	for commands, want := range map[string]string{"VADD v VALUES 1 1 e": "vectorset", "ARSET r 0 x": "array"} {
		source.on(source.servers[0], "FLUSHALL")
		r := startSync(t, target, source, "--yes", "--replace")
		r.await("synced", "")
		source.on(source.servers[0], commands)
		r.await("error", "of type "+want)
		require.Equal(t, exitProblems, r.wait())
		// Now the value is in the snapshot, and SCAN finds it.
		startSync(t, target, source, "--yes", "--replace").await("error", "of type "+want)
		startSync(t, target, source, "--yes", "--replace", "--method", "scan").await("error", "of type "+want)
	}
}

// Each target lacks some of these commands, or one of their forms.
func TestSyncCopiesKeysOfUnknownCommands(t *testing.T) {
	t.Parallel()
	source, target := startStandalone(t, "redis88"), startStandalone(t, "redis72")
	source.on(source.servers[0], "XADD s 1 f v; XADD s 2 f v; XADD s 3 f v; XADD t 1 f v; SET a x; SET b y")
	r := startSync(t, target, source, "--cutover")
	r.sayYes()
	r.await("synced", "")
	source.on(source.servers[0], "XDELEX s IDS 1 1; XADD s 4 f v; COPY s copy; MOVE copy 1; RENAME s renamed; XTRIM t MAXLEN 0 DELREF; XADD t 2 f v")
	r.await("notice", "XDELEX: the target does not have it. The application itself will need that command")
	r.await("notice", "XTRIM: the target does not have the option DELREF")
	source.on(source.servers[0], "MULTI; INCR {d}n; BITOP DIFF {d}d a b; EXEC; APPEND {d}d z; INCR {d}n")
	r.await("notice", "copying the shard again")
	for shard := (datasync.ShardProgress{}); shard.Copies < 2 || shard.State != datasync.Streaming; {
		shard = r.await("progress", "").Shards[0]
	}
	source.on(source.servers[0], "BITOP ONE e a b; COPY e f")
	r.await("notice", "BITOP: the target has refused one of its forms")
	r.sayYes()
	r.await("cutover", "")
	require.Zero(t, r.wait())
	requireSameData(t, source, target)
}

func TestSyncCarriesFlushSlot(t *testing.T) {
	t.Parallel()
	const steady = "60000"
	source := &syncSide{t: t, servers: testserver.StartCluster(t, serverBinary(t, "valkey91"), 1, "--cluster-databases", "2", "--repl-diskless-sync-delay", "0")}
	source.on(source.servers[0], "MSET {a}1 1 {a}2 2; SET b 1; SELECT 1; SET a 1 EX 9000; SET b 1")
	targets := []*syncSide{startSyncSide(t, 3, 0, "--cluster-databases", "2", "--cluster-node-timeout", steady), startStandalone(t, "redis88")}
	for _, target := range targets {
		r := startSync(t, target, source, "--cutover")
		r.sayYes()
		r.await("synced", "")
		source.on(source.servers[0], "SET {a}3 1; CLUSTER FLUSHSLOT 15495; INCR {a}1; SELECT 1; INCR {a}4")
		r.sayYes()
		require.Equal(t, 1, r.await("cutover", "").Shards[0].Copies)
		requireSameData(t, source, target)
		source.reopen()
	}
}
