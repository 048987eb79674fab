//go:build oracle

package aof

import (
	"math"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testserver"
)

// rewriteArgs are for servers whose rewrites are commands.
var rewriteArgs = []string{"--enable-debug-command", "yes", "--aof-use-rdb-preamble", "no"}

// baseOf makes a server write an append-only file and returns its base.
func baseOf(t testing.TB, s *testserver.Server) []byte {
	v, err := s.Do("CONFIG", "SET", "appendonly", "yes")
	require.NoError(t, err)
	require.Equal(t, "OK", v.Str)
	poll.Until(t, func() bool {
		v, err := s.Do("INFO", "persistence")
		return err == nil && strings.Contains(v.Str, "aof_rewrite_in_progress:0") && strings.Contains(v.Str, "aof_rewrite_scheduled:0")
	})
	names, err := filepath.Glob(filepath.Join(s.Dir, "appendonlydir", "*.base.aof"))
	require.NoError(t, err)
	require.Len(t, names, 1)
	base, err := os.ReadFile(names[0])
	require.NoError(t, err)
	return base
}

// The golden files say what real servers still do; with -update they are recorded.
func TestGoldenFilesAgainstOracles(t *testing.T) {
	for _, name := range []string{"redis8", "valkey"} {
		t.Run(name, func(t *testing.T) {
			bin, err := testserver.Oracle(name)
			require.NoError(t, err)
			file, err := os.ReadFile("../testdata/rdb/" + name + ".rdb")
			require.NoError(t, err)
			dir := t.TempDir()
			require.NoError(t, os.WriteFile(filepath.Join(dir, "dump.rdb"), file, 0o644))
			base := baseOf(t, testserver.Start(t, bin, testserver.Options{Dir: dir, Args: rewriteArgs}))
			if *update {
				require.NoError(t, os.MkdirAll(goldenFiles, 0o755))
				require.NoError(t, os.WriteFile(goldenFiles+name+".aof", base, 0o644))
			}
			want, err := os.ReadFile(goldenFiles + name + ".aof")
			require.NoError(t, err)
			_, tables := commandsOf(t, file)
			requireSameCommands(t, readRewrite(t, want), readRewrite(t, base), tables)
		})
	}
}

// thresholds are sizes around those at which a command or an encoding is full.
var thresholds = []int{1, 63, 64, 65, 128, 129, 192, 512, 513, 1000}

// fill makes collections of many sizes, and streams with all that they can have.
func fill(t testing.TB, s *testserver.Server, fieldTTLs bool) {
	conn, err := testserver.Dial(s.Addr)
	require.NoError(t, err)
	defer conn.Close()
	do := func(args ...string) {
		v, err := conn.Do(args...)
		require.NoError(t, err)
		require.False(t, v.IsError(), "%q: %s", args, v.Str)
	}
	for _, n := range thresholds {
		size := strconv.Itoa(n)
		for i := range n {
			id := strconv.Itoa(i)
			do("RPUSH", "list"+size, id, "element"+id)
			do("SADD", "numbers"+size, id+"000000")
			do("SADD", "set"+size, "member"+id)
			do("ZADD", "zset"+size, strconv.FormatFloat(math.Pow(-1.7, float64(i%40))*1e-5, 'g', -1, 64), "member"+id)
			do("HSET", "hash"+size, "field"+id, id)
			do("XADD", "stream"+size, "7-"+strconv.Itoa(i+1), "n", id, "field"+strconv.Itoa(i%2), "text")
		}
		do("PEXPIREAT", "list"+size, "4102444800000")
		do("XGROUP", "CREATE", "stream"+size, "all", "0")
		do("XGROUP", "CREATE", "stream"+size, "rest", "7-50", "ENTRIESREAD", "50")
		do("XGROUP", "CREATECONSUMER", "stream"+size, "all", "idle")
		for _, consumer := range []string{"b", "a", "b"} {
			do("XREADGROUP", "GROUP", "all", consumer, "COUNT", strconv.Itoa(n/4+1), "STREAMS", "stream"+size, ">")
		}
		do("XCLAIM", "stream"+size, "all", "claimer", "0", "7-1", "7-40")
		do("XACK", "stream"+size, "all", "7-2", "7-3", "7-64")
		do("XDEL", "stream"+size, "7-2", "7-64")
		if fieldTTLs {
			do("HSET", "times"+size, "forever", "1")
			for i := range n {
				do("HSET", "times"+size, "field"+strconv.Itoa(i), "v")
				do("HPEXPIREAT", "times"+size, strconv.Itoa(4102444800000+i*i%1000), "FIELDS", "1", "field"+strconv.Itoa(i))
			}
		}
	}
	do("ZADD", "zeros", "-0", "a", "0", "b", "inf", "c", "-inf", "d", "1e300", strings.Repeat("long", 50))
	do("SET", "big", strings.Repeat("0123456789", 30_000))
	do("RPUSH", "plain", "a", strings.Repeat("0123456789", 30_000), "b")
	do("XADD", "gone", "5-5", "a", "b")
	do("XGROUP", "CREATE", "gone", "g", "0")
	do("XREADGROUP", "GROUP", "g", "c", "STREAMS", "gone", ">")
	do("XDEL", "gone", "5-5")
	do("XGROUP", "CREATE", "new", "g", "$", "MKSTREAM")
	do("SELECT", "9")
	do("SET", "other", "database")
}

// Real servers rewrite their data as we do, and load what we have written as the
// same data.
func TestRewritesAgainstOracles(t *testing.T) {
	for _, name := range []string{"redis8", "valkey"} {
		t.Run(name, func(t *testing.T) {
			bin, err := testserver.Oracle(name)
			require.NoError(t, err)
			s := testserver.Start(t, bin, testserver.Options{Args: rewriteArgs})
			fill(t, s, name == "redis8")
			_, err = s.Do("SAVE")
			require.NoError(t, err)
			file, err := os.ReadFile(filepath.Join(s.Dir, "dump.rdb"))
			require.NoError(t, err)
			ours, tables := commandsOf(t, file)
			theirCommands, ourCommands := readRewrite(t, baseOf(t, s)), readRewrite(t, ours)
			// Their rewrite loses the pending entry that was deleted, which later releases have corrected.
			delete(theirCommands, "0 gone")
			delete(ourCommands, "0 gone")
			requireSameCommands(t, theirCommands, ourCommands, tables)

			dir := t.TempDir()
			files := filepath.Join(dir, "appendonlydir")
			require.NoError(t, os.Mkdir(files, 0o755))
			require.NoError(t, os.WriteFile(filepath.Join(files, "ours.aof"), ours, 0o644))
			require.NoError(t, os.WriteFile(filepath.Join(files, "appendonly.aof.manifest"), []byte("file ours.aof seq 1 type b\n"), 0o644))
			back := testserver.Start(t, bin, testserver.Options{Dir: dir, Args: append([]string{"--appendonly", "yes"}, rewriteArgs...)})
			want, err := s.Do("DEBUG", "DIGEST")
			require.NoError(t, err)
			got, err := back.Do("DEBUG", "DIGEST")
			require.NoError(t, err)
			require.Equal(t, want.Str, got.Str)
			pending, err := back.Do("XPENDING", "gone", "g")
			require.NoError(t, err)
			require.Equal(t, `*[:1 $"5-5" $"5-5" *[*[$"c" $"1"]]]`, pending.String())
		})
	}
}
