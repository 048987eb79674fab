//go:build oracle

package scenarios

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// TestMigration moves a deployment to another server while it serves: the new server becomes a replica, is looked at, and is
// promoted. Real redis-cli does what an administrator does.
func TestMigration(t *testing.T) {
	t.Parallel()
	forPairs(t, everyPair, func(t *testing.T, p pair) {
		source := p.startPrimary(t, "--requirepass", "old secret", "--bind", "127.0.0.1", "127.0.0.2")
		for _, line := range []string{
			"SET string1 Redis", "SET string2 two", "SET string3 three", "HSET hash1 field1 one field2 two", "RPUSH list1 a b c", "SADD set1 x y z",
			"EXPIRE string2 7500", "EXPIRE hash1 7500", "EXPIRE set1 7500",
		} {
			out := source.cli(strings.Fields(line)...)
			require.NotContains(t, strings.ToLower(out), "err", line)
		}
		savesByCli(t, source)

		target := p.startReplica(t, "--requirepass", "new secret", "--masterauth", "old secret", "--replica-read-only", "no")
		w := source.writing(func(i int64) []string { return []string{"RPUSH", "list1", strconv.FormatInt(i, 10)} })
		w.goesOn(10)
		require.Equal(t, "OK", target.cli("REPLICAOF", "127.0.0.2", source.port()))
		target.linked()
		w.goesOn(10)
		written := w.stop()
		target.caughtUp(source)

		six := "hash1 list1 set1 string1 string2 string3"
		require.Equal(t, six, scanByCli(target))
		require.Equal(t, "Redis", target.cli("GET", "string1"))
		require.Equal(t, []string{"field1", "one", "field2", "two"}, strings.Split(target.cli("HGETALL", "hash1"), "\n"))
		for _, key := range []string{"string2", "hash1", "set1"} {
			require.Equal(t, source.number("PEXPIRETIME", key), target.number("PEXPIRETIME", key), key)
			requireBetween(t, target.number("TTL", key), 1, 7500)
		}
		same(source, target)

		require.Equal(t, "OK", target.cli("SET", "scratch", "a writable replica"))
		require.Equal(t, "1", target.cli("DEL", "scratch"))

		require.Equal(t, "OK", target.cli("REPLICAOF", "NO", "ONE"))
		require.Equal(t, "master", target.info("role"))
		require.Equal(t, six, scanByCli(target))
		require.Equal(t, source.digest(), target.digest())
		require.Equal(t, fmt.Sprint(3+written), target.cli("LLEN", "list1"))
		require.Equal(t, fmt.Sprint(written-1), target.cli("LINDEX", "list1", "-1"))
		requireBetween(t, target.number("TTL", "hash1"), 1, 7500)
		require.Equal(t, "OK", target.cli("SET", "string1", "moved"))
		require.Equal(t, "Redis", source.cli("GET", "string1"))
	})
}

// savesByCli takes a snapshot as an administrator does: LASTSAVE, BGSAVE, and LASTSAVE until it moves.
func savesByCli(t *testing.T, n *node) {
	require.Contains(t, n.cli("BGSAVE"), "Background saving started")
	n.saved()
	require.NotEqual(t, "0", n.cli("LASTSAVE"))
	head := make([]byte, 5)
	f, err := os.Open(filepath.Join(n.Dir, "dump.rdb"))
	require.NoError(t, err)
	defer f.Close()
	_, err = f.Read(head)
	require.NoError(t, err)
	require.Equal(t, "REDIS", string(head))
}

// scanByCli is all keys in order, by SCAN 0, whose one reply holds so few.
func scanByCli(n *node) string {
	lines := strings.Split(n.cli("SCAN", "0", "COUNT", "1000"), "\n")
	keys := lines[1:] // the cursor is the first
	slices.Sort(keys)
	return strings.Join(keys, " ")
}

func requireBetween(t *testing.T, got, least, most int64) {
	t.Helper()
	require.GreaterOrEqual(t, got, least)
	require.LessOrEqual(t, got, most)
}
