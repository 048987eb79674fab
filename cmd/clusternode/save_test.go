package main_test

import (
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
)

// serveIn starts a node in the folder and returns when it serves.
func serveIn(t *testing.T, dir string, args ...string) (*process, *client) {
	p, port := serve(t, append([]string{"--dir", dir, "--enable-debug-command", "yes"}, args...)...)
	return p, dial(t, port)
}

// TestEndSaves: a node with save rules, as there are by default, keeps its data
// when a signal or SHUTDOWN ends it; one without, or that was told not to, does not.
func TestEndSaves(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	dir := t.TempDir()
	p, c := serveIn(t, dir)
	require.Equal(t, "+OK", c.do("SET", "a", "1"))
	p.signal(syscall.SIGTERM)
	require.Zero(t, p.wait())
	require.Contains(t, p.output(), "Saving the final RDB snapshot before exiting.")
	require.Contains(t, p.output(), "DB saved on disk")

	p, c = serveIn(t, dir)
	require.Contains(t, p.output(), "DB loaded from disk: ")
	require.Contains(t, p.output(), "Done loading RDB, keys loaded: 1, keys expired: 0.")
	require.Equal(t, `$"1"`, c.do("GET", "a"))
	require.Equal(t, "+OK", c.do("SET", "b", "1"))
	_, err := c.nc.Write([]byte("SHUTDOWN\r\n"))
	require.NoError(t, err)
	require.Zero(t, p.wait())

	p, c = serveIn(t, dir, "--shutdown-on-sigterm", "nosave")
	require.Equal(t, ":2", c.do("DBSIZE"))
	require.Equal(t, "+OK", c.do("SET", "c", "1"))
	p.signal(syscall.SIGTERM)
	require.Zero(t, p.wait())

	p, c = serveIn(t, dir, "--save", "")
	require.Equal(t, ":2", c.do("DBSIZE"))
	require.Equal(t, "+OK", c.do("SET", "d", "1"))
	p.signal(syscall.SIGINT)
	require.Zero(t, p.wait())
	_, c = serveIn(t, dir)
	require.Equal(t, ":2", c.do("DBSIZE"))
}

// TestEndThatCannotSave: the node goes on, unless it is forced.
func TestEndThatCannotSave(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	p, c := serveIn(t, dir, "--appendonly", "no")
	require.NoError(t, os.Symlink("/dev/full", filepath.Join(dir, "temp-"+strconv.Itoa(p.cmd.Process.Pid)+".rdb")))
	require.Equal(t, "-ERR Errors trying to SHUTDOWN. Check logs.", c.do("SHUTDOWN"))
	require.Contains(t, p.output(), "Error trying to save the DB, can't exit.")
	require.Equal(t, "+PONG", c.do("PING"))
	require.Equal(t, "+OK", c.do("SET", "a", "1"))
	require.NoError(t, os.Symlink("/dev/full", filepath.Join(dir, "temp-"+strconv.Itoa(p.cmd.Process.Pid)+".rdb")))
	_, err := c.nc.Write([]byte("SHUTDOWN SAVE FORCE\r\n"))
	require.NoError(t, err)
	require.Zero(t, p.wait())
	require.Contains(t, p.output(), "Error trying to save the DB. Exit anyway.")
	require.NoFileExists(t, filepath.Join(dir, "dump.rdb"))
}

// TestCorruptFile: the node tells what is wrong where, ends with status 1 and
// leaves the file alone.
func TestCorruptFile(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	dir := t.TempDir()
	p, c := serveIn(t, dir)
	require.Equal(t, "+OK", c.do("SET", "somekey", strings.Repeat("x", 100)))
	p.signal(syscall.SIGTERM)
	require.Zero(t, p.wait())
	file := filepath.Join(dir, "dump.rdb")
	whole, err := os.ReadFile(file)
	require.NoError(t, err)
	for name, damaged := range map[string][]byte{
		"cut":      whole[:len(whole)-20],
		"checksum": append(append([]byte(nil), whole[:len(whole)-1]...), whole[len(whole)-1]^1),
		"empty":    {},
		"other":    []byte("something else"),
	} {
		require.NoError(t, os.WriteFile(file, damaged, 0o600))
		status, out := run(t, "--port", strconv.Itoa(freePort(t)), "--dir", dir)
		require.Equal(t, 1, status, name)
		require.Contains(t, out, "Error reading dump.rdb (the file is not changed): at offset ", name)
		require.Contains(t, out, "# Fatal error loading the DB, check server logs. Exiting.", name)
		require.Equal(t, name == "checksum", strings.Contains(out, "Wrong RDB checksum (RDB CRC error)."), name)
		if name == "cut" {
			require.Contains(t, out, `key "somekey"`)
		}
		left, err := os.ReadFile(file)
		require.NoError(t, err)
		require.Equal(t, damaged, left)
	}
}

func TestSecondSIGINTRemovesTheUnfinishedFile(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	dir := t.TempDir()
	p, c := serveIn(t, dir, "--rdb-key-save-delay", "1000", "--rdbcompression", "no")
	require.Equal(t, "+OK", c.do("DEBUG", "POPULATE", "100000", "key", "1000"))
	p.signal(syscall.SIGINT)
	temp := filepath.Join(dir, "temp-"+strconv.Itoa(p.cmd.Process.Pid)+".rdb")
	poll.Until(t, func() bool { _, err := os.Stat(temp); return err == nil }, "the final save")
	p.signal(syscall.SIGINT)
	require.Equal(t, 1, p.wait())
	require.NoFileExists(t, temp)
}

// TestKilledWhileSaving: the old file is whole, and the next start removes what
// was begun.
func TestKilledWhileSaving(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	dir := t.TempDir()
	p, c := serveIn(t, dir, "--save", "")
	require.Equal(t, "+OK", c.do("DEBUG", "POPULATE", "1000"))
	require.Equal(t, "+OK", c.do("SAVE"))
	require.Equal(t, "+OK", c.do("DEBUG", "POPULATE", "100000", "more", "1000"))
	require.Equal(t, "+OK", c.do("CONFIG", "SET", "rdb-key-save-delay", "1000"))
	require.Equal(t, "+Background saving started", c.do("BGSAVE"))
	require.Equal(t, "-ERR Background save already in progress", c.do("BGSAVE"))
	require.Equal(t, "-ERR Background save already in progress", c.do("SAVE"))
	temp := filepath.Join(dir, "temp-"+strconv.Itoa(p.cmd.Process.Pid)+".rdb")
	poll.Until(t, func() bool { s, err := os.Stat(temp); return err == nil && s.Size() > 0 }, "the file that is written")
	p.signal(syscall.SIGKILL)
	p.wait()
	require.FileExists(t, temp)
	_, c = serveIn(t, dir)
	require.Equal(t, ":1000", c.do("DBSIZE"))
	require.NoFileExists(t, temp)
}

// TestLoading: a node that loads listens, and says so.
func TestLoading(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	dir := t.TempDir()
	p, c := serveIn(t, dir)
	require.Equal(t, "+OK", c.do("DEBUG", "POPULATE", "10000"))
	p.signal(syscall.SIGTERM)
	require.Zero(t, p.wait())
	port := freePort(t)
	p = launch(t, nil, "--port", strconv.Itoa(port), "--bind", "127.0.0.1", "--dir", dir, "--key-load-delay", "10000")
	p.prints("Loading RDB produced by version")
	c = dial(t, port)
	const loading = "-LOADING Redis is loading the dataset in memory"
	require.Equal(t, loading, c.do("PING"))
	require.Equal(t, loading, c.do("GET", "key:1"))
	require.Equal(t, loading, c.do("BGSAVE"))
	require.Equal(t, "+OK", c.do("MULTI"))
	require.Equal(t, loading, c.do("GET", "key:1"))
	require.Equal(t, "-EXECABORT Transaction discarded because of previous errors.", c.do("EXEC"))
	info := c.do("INFO", "persistence")
	require.Contains(t, info, `loading:1\r\n`)
	require.Contains(t, info, `async_loading:0\r\n`)
	for _, field := range []string{"loading_start_time:", "loading_total_bytes:", "loading_rdb_used_mem:", "loading_loaded_bytes:", "loading_loaded_perc:", "loading_eta_seconds:"} {
		require.Contains(t, info, field)
	}
	require.NotContains(t, p.output(), "Ready to accept connections")
	_, err := c.nc.Write([]byte("SHUTDOWN SAVE\r\n"))
	require.NoError(t, err)
	require.Zero(t, p.wait())
	p, c = serveIn(t, dir)
	require.Equal(t, ":10000", c.do("DBSIZE"), "half of the data was saved over the whole")
	require.Contains(t, c.do("INFO", "persistence"), `loading:0\r\n`)
	p.signal(syscall.SIGTERM)
	require.Zero(t, p.wait())

	p = launch(t, nil, "--port", strconv.Itoa(port), "--bind", "127.0.0.1", "--dir", dir, "--key-load-delay", "10000")
	p.prints("Loading RDB produced by version")
	p.signal(syscall.SIGTERM)
	require.Zero(t, p.wait())
	require.Contains(t, p.output(), "Received shutdown signal during loading, scheduling shutdown.")
}

// TestClusterLoads: a node of a cluster becomes responsible for slots that it has
// keys of and nobody else has; keys outside of database 0 do not fit.
func TestClusterLoads(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	dir := t.TempDir()
	p, c := serveIn(t, dir)
	require.Equal(t, "+OK", c.do("SET", "foo", "1")) // slot 12182
	require.Equal(t, "+OK", c.do("SET", "bar", "1")) // slot 5061
	p.signal(syscall.SIGTERM)
	require.Zero(t, p.wait())

	p, c = serveIn(t, dir, "--cluster-enabled", "yes", "--save", "")
	require.Contains(t, p.output(), "I have keys for unassigned slot 12182. Taking responsibility for it.")
	poll.Contains(t, "cluster_slots_assigned:2\\r\\n", func() string { return c.do("CLUSTER", "INFO") }, "both slots")
	require.Contains(t, c.do("CLUSTER", "NODES"), " 5061 12182")
	p.signal(syscall.SIGTERM)
	require.Zero(t, p.wait())
	require.NoError(t, os.Remove(filepath.Join(dir, "nodes.conf")))

	p, c = serveIn(t, dir)
	require.Equal(t, "+OK", c.do("SELECT", "1"))
	require.Equal(t, "+OK", c.do("SET", "a", "1"))
	p.signal(syscall.SIGTERM)
	require.Zero(t, p.wait())
	status, out := run(t, "--port", strconv.Itoa(freePort(t)), "--dir", dir, "--cluster-enabled", "yes", "--bind", "127.0.0.1")
	require.Equal(t, 1, status)
	require.Contains(t, out, "You can't have keys in a DB different than DB 0 when in Cluster mode. Exiting.")
}
