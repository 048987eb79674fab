//go:build oracle

package scenarios

import (
	"os"
	"path/filepath"
	"strconv"
	"testing"

	"clusternode/internal/testing/testserver"

	"github.com/stretchr/testify/require"
)

// aofForms are the ways to write an append only file that change its bytes.
var aofForms = []struct {
	name string
	args []string
}{
	{"as by default", nil},
	{"base of commands", []string{"--aof-use-rdb-preamble", "no"}},
	{"with timestamps", []string{"--aof-timestamp-enabled", "yes"}},
	{"base of commands, with timestamps", []string{"--aof-use-rdb-preamble", "no", "--aof-timestamp-enabled", "yes"}},
	{"under other names", []string{"--appendfilename", "all my data.aof", "--appenddirname", "data dir"}},
}

// TestAOFExchange: a server goes on from the append only file of another kind of server, and the other one from its.
func TestAOFExchange(t *testing.T) {
	t.Parallel()
	forPairs(t, everyPair, func(t *testing.T, p pair) {
		for _, form := range aofForms {
			t.Run(form.name, func(t *testing.T) {
				t.Parallel()
				writer := p.startLogged(t, p.primary, "", form.args...)
				later := func(name string) bool { return name == ours || name == "redis8" }
				fill(t, writer, mixed{keys: 800, databases: 3, fieldTTL: later(p.primary.Name) && later(p.replica.Name)})
				changes(t, writer, "1")
				written := everything(t, writer)
				writer.Crash()

				reader := p.startLogged(t, p.replica, writer.Dir, form.args...)
				require.Empty(t, different(written, everything(t, reader)), "what was only appended")
				reader.rewrites()
				changes(t, reader, "2")
				written = everything(t, reader)
				reader.again()
				require.Empty(t, different(written, everything(t, reader)), "its own file")
				require.NoError(t, reader.Stop(patience))
				if !p.has(ours) && p.primary.Name != p.replica.Name {
					return // an older server does not read a newer one's file
				}
				require.NoError(t, writer.Restart())
				writer.await("loading", "0")
				require.Empty(t, different(written, everything(t, writer)), "a rewritten file and what came after it")
			})
		}
	})
}

// startLogged is the function of that name, with files that both can read.
func (p pair) startLogged(t *testing.T, bin testserver.Binary, dir string, args ...string) *node {
	t.Helper()
	if bin.Name == ours && p.has("redis") { // redis-server 7.0 reads RDB 10
		args = append([]string{"--rdb-version", "10"}, args...)
	}
	return startLogged(t, bin, dir, args...)
}

// state is what a node holds: DEBUG DIGEST knows no consumer groups and no times of expiry, contents does.
type state struct {
	digest   string
	contents map[string]string
}

func everything(t *testing.T, n *node) state {
	t.Helper()
	return state{n.digest(), contents(t, n)}
}

// different names what differs, nothing if two states are equal.
func different(written, read state) string {
	text := difference(written.contents, read.contents)
	if text == "" && written.digest != read.digest {
		return "DEBUG DIGEST " + written.digest + " and " + read.digest
	}
	return text
}

// changes are commands that files hold in another form than clients send them, and those that files group.
func changes(t *testing.T, n *node, turn string) {
	t.Helper()
	c := n.conn()
	for _, cmd := range [][]string{
		{"SELECT", "0"},
		{"SET", "{a}relative" + turn, "v", "EX", "1000000"}, {"EXPIRE", "{a}relative" + turn, "2000000"},
		{"GETEX", "{a}relative" + turn, "PX", "3000000000"}, {"SETEX", "{a}setex", "100000", turn},
		{"SADD", "{a}set" + turn, "a", "b", "c", "d", "e"}, {"SPOP", "{a}set" + turn, "2"}, {"SPOP", "{a}set" + turn},
		{"INCRBYFLOAT", "{a}float", "0.25"}, {"HINCRBYFLOAT", "{a}hash", "field", "1.5"},
		{"XADD", "{a}stream" + turn, "*", "field", "value"}, {"XADD", "{a}stream" + turn, "*", "field", "value"},
		{"XGROUP", "CREATE", "{a}stream" + turn, "group", "0"}, {"XREADGROUP", "GROUP", "group", "one", "STREAMS", "{a}stream" + turn, ">"},
		{"XAUTOCLAIM", "{a}stream" + turn, "group", "two", "0", "0", "COUNT", "1"},
		{"RPUSH", "{a}list", "1", "2", "3", "4"}, {"LMPOP", "1", "{a}list", "LEFT", "COUNT", "2"}, {"BLMOVE", "{a}list", "{a}moved", "LEFT", "RIGHT", "1"},
		{"MULTI"}, {"SET", "one of three", turn}, {"SELECT", "2"}, {"INCR", "two of three"}, {"SELECT", "0"}, {"RPUSH", "three of three", turn}, {"EXEC"},
		{"MULTI"}, {"GET", "one of three"}, {"EXEC"},
		{"SELECT", "5"}, {"SET", "gone", "by FLUSHDB"}, {"FLUSHDB"}, {"SET", "mover" + turn, "v"}, {"MOVE", "mover" + turn, "6"}, {"SWAPDB", "5", "7"},
		{"COPY", "nothing", "copy"}, {"SET", "source", turn}, {"COPY", "source", "copy", "DB", "8", "REPLACE"}, {"RENAME", "source", "target"},
		{"SET", "short", "life"}, {"PEXPIRE", "short", "1"},
	} {
		v, err := c.Do(cmd...)
		require.NoError(t, err)
		require.False(t, v.IsError(), "%q: %s", cmd, v.Str)
	}
	n.until("end of a short life", func() bool { v, err := c.Do("EXISTS", "short"); return err == nil && v.Str == "0" })
}

// TestAOFOfRedis6: the single file of older versions becomes the base.
func TestAOFOfRedis6(t *testing.T) {
	t.Parallel()
	forPairs(t, everyPair, func(t *testing.T, p pair) {
		for _, preamble := range []string{"yes", "no"} {
			t.Run("preamble "+preamble, func(t *testing.T) {
				t.Parallel()
				source := p.startLogged(t, p.primary, "", "--aof-use-rdb-preamble", preamble)
				fill(t, source, mixed{keys: 500, databases: 2})
				source.rewrites()
				changes(t, source, "1")
				written := everything(t, source)
				require.NoError(t, source.Stop(patience))

				// An old file is the base with everything after it in one piece.
				var old []byte
				for _, f := range []string{basePart(t, source.Dir), lastPart(t, source.Dir)} {
					data, err := os.ReadFile(f)
					require.NoError(t, err)
					old = append(old, data...)
				}
				dir := t.TempDir()
				oldPath := filepath.Join(dir, "appendonly.aof")
				require.NoError(t, os.WriteFile(oldPath, old, 0o644))

				n := p.startLogged(t, p.replica, dir)
				require.Empty(t, different(written, everything(t, n)))
				require.NoFileExists(t, oldPath)
				n.do("SET", "after", "the upgrade")
				written = everything(t, n)
				n.killed()
				require.Empty(t, different(written, everything(t, n)))
				n.rewrites()
				n.until("end of the old file", func() bool { _, err := os.Stat(aofPath(dir, "appendonly.aof")); return os.IsNotExist(err) })
				n.again()
				require.Empty(t, different(written, everything(t, n)))
			})
		}
	})
}

// TestAOFManyParts: several rewrites that did not end leave several parts after the base; all of them are read, in order.
func TestAOFManyParts(t *testing.T) {
	t.Parallel()
	forPairs(t, everyPair, func(t *testing.T, p pair) {
		n := p.startLogged(t, p.primary, "")
		for i := range 4 {
			fill(t, n, mixed{keys: 200, databases: 2, seed: uint64(i)})
			n.do("RPUSH", "turns", strconv.Itoa(i))
			n.do("CONFIG", "SET", "rdb-key-save-delay", "1000000")
			n.do("BGREWRITEAOF")
			n.await("aof_rewrite_in_progress", "1")
			n.do("RPUSH", "turns", "while rewriting "+strconv.Itoa(i))
			n.killed()
		}
		require.GreaterOrEqual(t, len(parts(t, n.Dir)), 5)
		written := everything(t, n)
		n.Crash()
		reader := p.startLogged(t, p.replica, n.Dir)
		require.Empty(t, different(written, everything(t, reader)))
		reader.rewrites()
		reader.until("one part", func() bool { return len(parts(t, reader.Dir)) == 2 })
		reader.again()
		require.Empty(t, different(written, everything(t, reader)))
	})
}
