package server

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
)

// corrections are writes that had a wrong result in release 0.6.0, and which it has replicated as they were typed.
var corrections = []struct {
	before, command, check string
	reply, now, then       string // the reply to a client; the result of check after that, and in 0.6.0
}{
	{"RPUSH l a b", "LSET l 4294967297 X", "LINDEX l 1", "-ERR index out of range", `$"b"`, `$"X"`},
	{"RPUSH names b a", "SORT names STORE store ALPHA", "EXISTS store", ":2", ":1", ":0"},
	{"SET by v", "SORT none STORE by STORE get STORE x", "EXISTS by", ":0", ":1", ":0"},
	{"SET bits 0", "BITFIELD bits SET u8 #2305843009213693952 55", "GET bits", "-ERR bit offset", `$"0"`, `$"7"`},
	{"ZADD a 5 m; ZADD b inf m 1 n", "ZINTERSTORE c 2 a b WEIGHTS 1 0", "ZSCORE c m", ":1", `$"5"`, `$"0"`},
	{"ZADD w 1 m", "ZREMRANGEBYSCORE w ( 5", "ZCARD w", "-ERR min or max", ":1", ":0"},
	{"SET k a", "SET k v IFNE b XX", "GET k", "-ERR syntax error", `$"a"`, `$"v"`},
	{"XADD x 1 f v; XGROUP CREATE x g 0", "XGROUP SETID x g 1 ENTRIESREAD 9", "XINFO GROUPS x",
		"+OK", `$"entries-read" :1`, `$"entries-read" :9`},
	{"XADD t 1 f v; XADD t 2 f v; XGROUP CREATE t g 2 ENTRIESREAD 2; XTRIM t MAXLEN 1", "XSETID t 2 ENTRIESADDED 1",
		"XINFO GROUPS t", "+OK", `$"entries-read" :1`, `$"entries-read" :2`},
}

func TestCorrectedWritesReplayAsTheyRan(t *testing.T) {
	t.Parallel()
	newDir, oldDir := t.TempDir(), t.TempDir()
	start := func(dir string) (*testNode, *testClient) {
		n := startNode(t, false, "--dir", dir, "--appendonly", "yes")
		<-n.s.Loaded()
		return n, n.dial()
	}
	n, c := start(newDir)
	var oldAOF strings.Builder
	for _, correction := range corrections {
		for command := range strings.SplitSeq(correction.before, ";") {
			require.NotContains(t, c.do(strings.Fields(command)...), "-ERR")
			oldAOF.Write([]byte(encode(strings.Fields(command)...)))
		}
		oldAOF.Write([]byte(encode(strings.Fields(correction.command)...)))
		require.Contains(t, c.do(strings.Fields(correction.command)...), correction.reply, correction.command)
		require.Contains(t, c.do(strings.Fields(correction.check)...), correction.now, correction.command)
	}
	digest := c.do("DEBUG", "DIGEST")
	n.s.Close()
	n, _ = start(oldDir) // it seals the AOF, as every release has done
	n.s.Close()
	increment := filepath.Join(oldDir, "appendonlydir", "appendonly.aof.1.incr.aof")
	sealed, err := os.ReadFile(increment)
	require.NoError(t, err)
	require.NoError(t, os.WriteFile(increment, append(sealed, oldAOF.String()...), 0o600))
	_, restarted := start(newDir)
	_, upgraded := start(oldDir)
	require.Equal(t, digest, restarted.do("DEBUG", "DIGEST"))
	for _, correction := range corrections {
		check := strings.Fields(correction.check)
		require.Contains(t, restarted.do(check...), correction.now, correction.command)
		require.Contains(t, upgraded.do(check...), correction.then, correction.command)
	}

	redisDir := t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(redisDir, "appendonly.aof"), []byte(oldAOF.String()), 0o600))
	n, _ = start(redisDir)
	n.s.Close()
	_, moved := start(redisDir)
	require.Equal(t, ":1", moved.do("EXISTS", "store"), "the SORT of Redis has stored to the right key")
}

// A newer server may have replicated an option that this release lacks.
func TestUnknownOptionInAForeignAOFStopsTheStart(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	base := "REDIS0011\xfa\x0avalkey-ver\x059.2.0\xff\x00\x00\x00\x00\x00\x00\x00\x00"
	commands := string(encode("SET", "k", "v")) + string(encode("SET", "k", "w", "NEWOPTION"))
	aofDir := filepath.Join(dir, "appendonlydir")
	require.NoError(t, os.Mkdir(aofDir, 0o700))
	for name, text := range map[string]string{
		"appendonly.aof.1.base.rdb": base,
		"appendonly.aof.1.incr.aof": commands,
		"appendonly.aof.manifest": "file appendonly.aof.1.base.rdb seq 1 type b\n" +
			"file appendonly.aof.1.incr.aof seq 1 type i\n",
	} {
		require.NoError(t, os.WriteFile(filepath.Join(aofDir, name), []byte(text), 0o600))
	}
	n := startNode(t, false, "--dir", dir, "--appendonly", "yes")
	<-n.s.Done()
	require.ErrorContains(t, n.s.Err(), `SET failed with "ERR syntax error"`)

	dir = t.TempDir() // without a preamble, nothing names the server
	require.NoError(t, os.WriteFile(filepath.Join(dir, "appendonly.aof"), []byte(commands), 0o600))
	n = startNode(t, false, "--dir", dir, "--appendonly", "yes")
	<-n.s.Done()
	require.ErrorContains(t, n.s.Err(), `SET failed with "ERR syntax error"`)
}

func TestChangesInvalidateClientCaches(t *testing.T) {
	t.Parallel()
	n := startNode(t, false)
	writer := n.dial()
	writer.do("XADD", "s", "1", "f", "v")
	writer.do("XADD", "s", "2", "f", "v")
	for _, command := range []string{
		"XGROUP CREATE s g 0", "XREADGROUP GROUP g c STREAMS s >", "XCLAIM s g d 0 1", "XAUTOCLAIM s g c 0 0",
		"XACK s g 1", "XGROUP DELCONSUMER s g c", "XSETID s 9", "SWAPDB 0 1",
	} {
		listener, reader := n.dial(), n.dial()
		id := strings.TrimPrefix(listener.do("CLIENT", "ID"), ":")
		listener.do("SUBSCRIBE", "__redis__:invalidate")
		require.Equal(t, "+OK", reader.do("CLIENT", "TRACKING", "ON", "REDIRECT", id))
		reader.do("XINFO", "GROUPS", "s")
		reader.do("WATCH", "s")
		require.NotContains(t, writer.do(strings.Fields(command)...), "-ERR")
		require.Contains(t, listener.read(), "__redis__:invalidate", command)
		reader.do("MULTI")
		require.NotEqual(t, "*[]", reader.do("EXEC"), command)
	}
}

func TestRewriteKeepsPendingEntriesThatWereTrimmed(t *testing.T) {
	t.Parallel()
	n := startNode(t, false, "--dir", t.TempDir(), "--appendonly", "yes", "--aof-use-rdb-preamble", "no")
	<-n.s.Loaded()
	c := n.dial()
	for _, command := range []string{
		"XADD s 1 f v", "XADD s 2 f v", "XGROUP CREATE s g 0", "XREADGROUP GROUP g c STREAMS s >", "XTRIM s MAXLEN 1",
		"BGREWRITEAOF",
	} {
		require.NotContains(t, c.do(strings.Fields(command)...), "-ERR")
	}
	poll.Until(t, func() bool {
		info := c.do("INFO", "persistence")
		return strings.Contains(info, "aof_rewrite_in_progress:0") && strings.Contains(info, "aof_rewrite_scheduled:0")
	}, "the rewrite ends")
	before := c.do("XPENDING", "s", "g")
	require.Equal(t, "+OK", c.do("DEBUG", "LOADAOF"))
	require.Equal(t, before, c.do("XPENDING", "s", "g"))
}

func TestCorrectedReplies(t *testing.T) {
	t.Parallel()
	c := startNode(t, false).dial()
	for _, step := range [][2]string{
		{"ARINSERT a a b c", ":2"}, {"ARDEL a 1", ":1"}, {"ARLASTITEMS a 10", `*[$"a" (null $) $"c"]`},
		{"ARDEL a 2", ":1"}, {"ARLASTITEMS a 10", `*[$"a"]`},
		{"ARSET a 5000000 z", ":1"}, {"ARLASTITEMS a 2000000", "-ERR count exceeds maximum of 1000000 items"},
		{"GEOADD g 0 45 a 10 -20 b", ":2"},
		{"GEOSEARCH g BYPOLYGON 4 -90 -30 90 -30 90 85 -90 85 ASC", `*[$"a" $"b"]`},
		{"CONFIG SET notify-keyspace-events KAn", "+OK"},
		{"CONFIG GET notify-keyspace-events", `*[$"notify-keyspace-events" $"AnK"]`},
		{"CONFIG SET import-mode yes", "+OK"}, {"CLIENT IMPORT-SOURCE ON", "+OK"}, {"SET old v PXAT 5", "+OK"},
		{"GET old", `$"v"`}, {"RESET", "+RESET"}, {"GET old", "(null $)"},
	} {
		require.Equal(t, step[1], c.do(strings.Fields(step[0])...), step[0])
	}
}

// Ruby's client sends WAIT to each primary.
func TestSpareDoesNotWaitForReplicas(t *testing.T) {
	t.Parallel()
	c := startNode(t, false, "--dir", t.TempDir(), "--cluster-enabled", "yes").dial()
	require.Equal(t, ":0", c.do("WAIT", "1", "0"))
	require.Equal(t, "*[:0 :0]", c.do("WAITAOF", "0", "1", "0"))
}

func TestCorrectedTrimsAndDuplicates(t *testing.T) {
	t.Parallel()
	c := startNode(t, false).dial()
	do := func(commands string) (reply string) {
		for command := range strings.SplitSeq(commands, ";") {
			reply = c.do(strings.Fields(command)...)
		}
		return reply
	}
	do("XADD s 1 f v; XADD s 2 f v; XDEL s 2; XTRIM s MINID 2")
	require.Contains(t, do("XINFO STREAM s"), `"radix-tree-keys" :0`)
	require.Contains(t, do("CONFIG SET busy-reply-threshold 100 lua-time-limit 200"), "duplicate parameter")
	require.Equal(t, "+OK", do("CONFIG SET busy-reply-threshold 100 lua-time-limit 100"))
}

func TestTrimsAreReplicatedWithoutLimit(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	n := startNode(t, false, "--dir", dir, "--appendonly", "yes", "--stream-node-max-entries", "1")
	<-n.s.Loaded()
	c := n.dial()
	for _, command := range []string{
		"XADD s 1 f v", "XADD s 2 f v", "XADD s LIMIT 5 MAXLEN ~ 2 LIMIT 9 3-* f v", "XTRIM s MINID ~ 3 LIMIT 9",
	} {
		require.NotContains(t, c.do(strings.Fields(command)...), "-ERR")
	}
	log, err := os.ReadFile(filepath.Join(dir, "appendonlydir", "appendonly.aof.1.incr.aof"))
	require.NoError(t, err)
	require.Contains(t, string(log), string(encode("XADD", "s", "MAXLEN", "=", "2", "3-0", "f", "v"))+
		string(encode("XTRIM", "s", "MINID", "=", "3-0")))
}
