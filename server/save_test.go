package server

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/snapshot"
	"clusternode/internal/testing/poll"
)

// dir is the node's folder.
func (n *testNode) dir() string { return n.s.cfg.String("dir") }

// infoField is a field of INFO, "" if there is none.
func (c *testClient) infoField(name string) string {
	for line := range strings.SplitSeq(c.do("INFO", "everything"), `\r\n`) {
		if v, ok := strings.CutPrefix(line, name+":"); ok {
			return v
		}
	}
	return ""
}

// bgsave takes a snapshot and waits for it.
func (c *testClient) bgsave() {
	c.t.Helper()
	require.Equal(c.t, "+Background saving started", c.do("BGSAVE"))
	poll.Equal(c.t, "0", func() string { return c.infoField("rdb_bgsave_in_progress") })
}

// fill writes keys of all types into two databases.
func (c *testClient) fill() {
	for _, cmd := range []string{
		"SET string1 Redis", "SET number 42", "SET empty ", "SETEX fleeting 7500 x", "HSET hash a 1 b 2", "RPUSH list 1 two 3.5",
		"SADD set a b c", "SADD ints 1 2 3", "ZADD zset 1 a 2.5 b", "XADD stream 1-1 f v", "XADD stream 2-1 f v", "XGROUP CREATE stream g 0",
		"XREADGROUP GROUP g me COUNT 1 STREAMS stream >", "SETRANGE long 100000 x", "SELECT 3", "SET elsewhere 1", "SELECT 0",
	} {
		require.False(c.t, strings.HasPrefix(c.do(strings.Split(cmd, " ")...), "-"), cmd)
	}
	for i := range 2000 {
		id := strings.Repeat("x", i%90) + string(rune('a'+i%26)) + time.Duration(i).String()
		c.send("HSET", "bighash", id, id)
		c.send("RPUSH", "biglist", id)
		c.send("SADD", "bigset", id)
		c.send("ZADD", "bigzset", time.Duration(i).String()[:1], id)
	}
	for range 8000 {
		c.read()
	}
}

// TestSaveAndLoad: what SAVE and BGSAVE write is what the next node has.
func TestSaveAndLoad(t *testing.T) {
	t.Parallel()
	onBothPaths(t, func(t *testing.T, start func(directives ...string) *testNode) {
		dir := t.TempDir()
		n := start("--dir", dir)
		c := n.dial()
		c.fill()
		digest := c.do("DEBUG", "DIGEST")
		require.Equal(t, "+OK", c.do("SAVE"))
		require.Equal(t, "0", c.infoField("rdb_changes_since_last_save"))
		require.Equal(t, "1", c.infoField("rdb_saves"))
		n.s.Close()

		n = start("--dir", dir)
		<-n.s.Loaded()
		c = n.dial()
		require.Equal(t, digest, c.do("DEBUG", "DIGEST"))
		require.Equal(t, "0", c.infoField("loading"))
		require.Equal(t, "16", c.infoField("rdb_last_load_keys_loaded"))
		require.Equal(t, "0", c.infoField("rdb_changes_since_last_save"))
		c.do("SET", "one", "more")
		require.Equal(t, "1", c.infoField("rdb_changes_since_last_save"))
		digest = c.do("DEBUG", "DIGEST")
		c.bgsave()
		require.Equal(t, "ok", c.infoField("rdb_last_bgsave_status"))
		require.Equal(t, "0", c.infoField("rdb_changes_since_last_save"))
		n.s.Close()

		n = start("--dir", dir)
		<-n.s.Loaded()
		require.Equal(t, digest, n.dial().do("DEBUG", "DIGEST"))
		files, err := filepath.Glob(filepath.Join(dir, "*.rdb"))
		require.NoError(t, err)
		require.Equal(t, []string{filepath.Join(dir, "dump.rdb")}, files)
	})
}

// TestSaveFails: the old file stays, and INFO and clients are told.
func TestSaveFails(t *testing.T) {
	t.Parallel()
	n := startNode(t, !haveLoops)
	c := n.dial()
	c.do("SET", "a", "1")
	require.Equal(t, "+OK", c.do("SAVE"))
	before, err := os.ReadFile(filepath.Join(n.dir(), "dump.rdb"))
	require.NoError(t, err)
	// A disk that is full.
	temp := filepath.Join(n.dir(), snapshot.TempName(os.Getpid()))
	require.NoError(t, os.Symlink("/dev/full", temp))
	c.do("SET", "b", "1")
	require.Equal(t, "-ERR", c.do("SAVE"))
	require.NoFileExists(t, temp)
	require.Equal(t, "ok", c.infoField("rdb_last_bgsave_status"))
	require.NoError(t, os.Symlink("/dev/full", temp))
	c.bgsave()
	require.Equal(t, "err", c.infoField("rdb_last_bgsave_status"))
	require.Equal(t, "1", c.infoField("rdb_changes_since_last_save"))
	after, err := os.ReadFile(filepath.Join(n.dir(), "dump.rdb"))
	require.NoError(t, err)
	require.Equal(t, before, after)

	// Without save rules nobody is bothered.
	require.Equal(t, "+OK", c.do("SET", "c", "1"))
	require.Equal(t, "+OK", c.do("CONFIG", "SET", "save", "3600 1"))
	misconf := "-MISCONF Redis is configured to save RDB snapshots, but it's currently unable to persist to disk. Commands that may modify the data set are disabled, because this instance is configured to report errors during writes if RDB snapshotting fails (stop-writes-on-bgsave-error option). Please check the Redis logs for details about the RDB error."
	require.Equal(t, misconf, c.do("SET", "c", "1"))
	require.Equal(t, misconf, c.do("PING"))
	require.Equal(t, `$"1"`, c.do("GET", "a"))
	require.Equal(t, "+OK", c.do("MULTI"))
	require.Equal(t, misconf, c.do("SET", "c", "1"))
	require.Equal(t, "-EXECABORT Transaction discarded because of previous errors.", c.do("EXEC"))
	require.Equal(t, "+OK", c.do("CONFIG", "SET", "stop-writes-on-bgsave-error", "no"))
	require.Equal(t, "+OK", c.do("SET", "c", "1"))
	require.Equal(t, "+OK", c.do("CONFIG", "SET", "stop-writes-on-bgsave-error", "yes"))
	require.Equal(t, misconf, c.do("SET", "c", "1"))
	c.bgsave()
	require.Equal(t, "ok", c.infoField("rdb_last_bgsave_status"))
	require.Equal(t, "+OK", c.do("SET", "c", "1"))
}

func TestBgsaveCancel(t *testing.T) {
	t.Parallel()
	n := startNode(t, !haveLoops, "--rdb-key-save-delay", "100000")
	c := n.dial()
	require.Equal(t, "-ERR Background saving is currently not in progress or scheduled", c.do("BGSAVE", "CANCEL"))
	require.Equal(t, "+OK", c.do("DEBUG", "POPULATE", "3000"))
	require.Equal(t, "+Background saving started", c.do("BGSAVE"))
	require.Equal(t, "+Background saving cancelled", c.do("BGSAVE", "CANCEL"))
	poll.Equal(t, "0", func() string { return c.infoField("rdb_bgsave_in_progress") })
	require.Equal(t, "ok", c.infoField("rdb_last_bgsave_status"))
	require.NoFileExists(t, n.s.cfg.Path("dbfilename"))
}
