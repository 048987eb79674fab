package server

import (
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/aof"
	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/stallfs"
	"clusternode/internal/testing/testrun"
	"clusternode/internal/testing/testserver"
	"clusternode/internal/vfs"
)

// In these tests, Close is a crash, because it makes no final save.

func startDefault(t *testing.T, directives ...string) *restartable {
	t.Parallel()
	return newDefault(t, directives...)
}

func newDefault(t *testing.T, directives ...string) *restartable {
	n := &restartable{args: append([]string{"--dir", t.TempDir(), defaultPersistence}, directives...)}
	n.start(t)
	return n
}

func (n *restartable) dumpPath() string { return n.s.cfg.Path("dbfilename") }

func (n *restartable) shutDown(t *testing.T, f ShutdownFlags) {
	require.NoError(t, n.s.Shutdown(f))
	<-n.s.Done()
}

// awaitLog waits until a crash would load the log.
func (n *restartable) awaitLog(t *testing.T) {
	n.eventually(t, "write_log_enabled:1", "INFO", "persistence")
}

func (n *restartable) requireBaseIsDump(t *testing.T) {
	bases, err := filepath.Glob(filepath.Join(n.importLog(), "appendonlydir", "*.base.rdb"))
	require.NoError(t, err)
	require.Len(t, bases, 1)
	base, err := os.Stat(bases[0])
	require.NoError(t, err)
	dump, err := os.Stat(n.dumpPath())
	require.NoError(t, err)
	require.True(t, os.SameFile(base, dump))
	require.EqualValues(t, 1, dump.Sys().(*syscall.Stat_t).Nlink, "gzip refuses a file with another link")
}

func TestDefaultLogSurvivesACrash(t *testing.T) {
	n := startDefault(t)
	require.Equal(t, `*[$"appendonly" $"no"]`, n.do("CONFIG", "GET", "appendonly"))
	require.Contains(t, n.do("INFO", "persistence"), "aof_enabled:0")
	require.Contains(t, n.do("WAITAOF", "1", "0", "0"), "appendonly is disabled")
	require.NoDirExists(t, n.appendDir())
	for i, step := range [][]string{{"PING"}, {"SAVE"}, {"PING"}} {
		require.Equal(t, ":"+strconv.Itoa(2*i+1), n.do("INCR", "a"))
		n.do(step...)
		n.requireBaseIsDump(t)
		require.Equal(t, ":"+strconv.Itoa(2*i+2), n.do("INCR", "a"))
		crashAndStart(t, n)
	}
	require.NotContains(t, n.do("INFO", "persistence"), "rdb_changes_since_last_save:0")
	n.shutDown(t, ShutdownFlags{})
	require.NoDirExists(t, n.importLog())
	n.start(t)
	require.Equal(t, ":7", n.do("INCR", "a"))
	crashAndStart(t, n)
	require.Equal(t, `$"7"`, n.do("GET", "a"))
	require.Empty(t, n.s.repl.link.Retained().Sets())
}

func TestDefaultLogIsWrittenBeforeTheReply(t *testing.T) {
	testrun.Tier2(t)
	n, fs := startDefault(t), stallfs.New()
	n.restartOn(t, fs)
	resume := fs.Writes.Stall(t)
	n.send("SET", "b", "1")
	poll.Until(t, fs.Writes.Reached)
	require.Less(t, n.s.clearedOffset(), n.s.repl.Stream.Offset())
	resume()
	require.Equal(t, "+OK", n.read())
}

func TestDefaultLogHasTheKeysThatExpiredBeforeTheStart(t *testing.T) {
	testrun.Tier2(t)
	n := startDefault(t)
	require.Equal(t, "+OK", n.do("DEBUG", "SET-ACTIVE-EXPIRE", "0"))
	require.Equal(t, "+OK", n.do("SET", "a", "100", "PX", "1"))
	time.Sleep(2 * time.Millisecond)
	n.shutDown(t, ShutdownFlags{})
	n.start(t)
	require.Contains(t, n.do("INFO", "persistence"), "rdb_last_load_keys_expired:1")
	require.Equal(t, ":1", n.do("INCR", "a"))
	crashAndStart(t, n)
	require.Equal(t, `$"1"`, n.do("GET", "a"))
}

func TestOperatorOverridesTheDefaultLog(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	const partial = "no base"
	// Each case gets a node whose RDB file has the key "saved", and backups of that file and of an older one.
	for name, c := range map[string]struct {
		act            func(t *testing.T, n *restartable, older, last []byte)
		keys, retained string
	}{
		"SHUTDOWN NOSAVE": {func(t *testing.T, n *restartable, _, _ []byte) {
			n.shutDown(t, ShutdownFlags{NoSave: true})
		}, ":2", ":3"},
		"removed": {func(t *testing.T, n *restartable, _, _ []byte) {
			n.s.Close()
			require.NoError(t, os.Remove(n.dumpPath()))
		}, ":0", partial},
		"renamed over": {func(t *testing.T, n *restartable, older, _ []byte) {
			n.s.Close()
			require.NoError(t, os.WriteFile(n.dumpPath()+".new", older, 0o600))
			require.NoError(t, os.Rename(n.dumpPath()+".new", n.dumpPath()))
		}, ":1", partial},
		"overwritten": {func(t *testing.T, n *restartable, older, _ []byte) {
			n.s.Close()
			require.NoError(t, os.WriteFile(n.dumpPath(), older, 0o600))
		}, ":1", partial},
		"SHUTDOWN NOSAVE, then overwritten": {func(t *testing.T, n *restartable, older, _ []byte) {
			n.shutDown(t, ShutdownFlags{NoSave: true})
			require.NoError(t, os.WriteFile(n.dumpPath(), older, 0o600))
		}, ":1", partial},
		"restored in a copy of the directory": {func(t *testing.T, n *restartable, _, _ []byte) {
			n.s.Close()
			n.shell(t, "mkdir .copy; cp -a * .copy; rm -r *; mv .copy/* .; touch dump.rdb")
		}, ":2", ":3"},
		"restored, then chown": {func(t *testing.T, n *restartable, _, _ []byte) {
			n.s.Close()
			n.shell(t, "cp dump.rdb backup; cp backup dump.rdb; chown -R $(id -u) .")
		}, ":2", ":3"},
		"restored from the last save": {func(t *testing.T, n *restartable, _, last []byte) {
			n.s.Close()
			require.NoError(t, os.WriteFile(n.dumpPath(), last, 0o600))
			require.NoError(t, os.Chtimes(n.dumpPath(), time.Time{}, time.Now().Add(time.Minute)))
		}, ":2", ":3"},
	} {
		t.Run(name, func(t *testing.T) {
			n := startDefault(t)
			var backups [2][]byte
			for i, key := range []string{"older", "saved"} {
				require.Equal(t, "+OK", n.do("SET", key, "1"))
				require.Equal(t, "+OK", n.do("SAVE"))
				var err error
				backups[i], err = os.ReadFile(n.dumpPath())
				require.NoError(t, err)
			}
			require.Equal(t, "+OK", n.do("SET", "later", "1"))
			c.act(t, n, backups[0], backups[1])
			n.start(t)
			require.Equal(t, c.keys, n.do("DBSIZE"))
			if c.retained == partial {
				n.requireSetWithoutBase(t)
			} else {
				require.Equal(t, c.retained, n.retainedKeys(t, "yes"))
			}
			require.Equal(t, "+OK", n.do("SET", "newest", "1"))
			crashAndStart(t, n)
			require.Equal(t, ":1", n.do("EXISTS", "later", "newest"))
		})
	}
	t.Run("removed before the first save", func(t *testing.T) {
		n := startDefault(t)
		require.Equal(t, "+OK", n.do("SET", "a", "1"))
		n.s.Close()
		require.NoError(t, os.Remove(n.dumpPath()))
		n.start(t)
		require.Equal(t, ":0", n.do("DBSIZE"))
	})
	t.Run("nothing to retain", func(t *testing.T) {
		n := startDefault(t)
		require.Equal(t, "+OK", n.do("SET", "a", "1"))
		require.Equal(t, "+OK", n.do("SAVE"))
		n.shutDown(t, ShutdownFlags{NoSave: true})
		require.NoDirExists(t, n.importLog())
	})
	t.Run("a copy of the directory keeps its log", func(t *testing.T) {
		n := startDefault(t)
		require.Equal(t, "+OK", n.do("SET", "a", "1"))
		n.s.Close()
		dir := filepath.Join(t.TempDir(), "copy")
		require.NoError(t, os.CopyFS(dir, os.DirFS(n.dir())))
		n.start(t, "--dir", dir)
		require.Equal(t, ":1", n.do("DBSIZE"))
	})
}

func TestDefaultLogFollowsCommands(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	t.Run("FLUSHALL", func(t *testing.T) {
		n := startDefault(t)
		for _, command := range []string{"SET old 1", "MULTI", "FLUSHALL", "INCR a", "EXEC", "INCR a"} {
			n.do(strings.Fields(command)...)
		}
		n.requireBaseIsDump(t)
		crashAndStart(t, n)
		require.Equal(t, `*[$"a"]`, n.do("KEYS", "*"))
		require.Equal(t, `$"2"`, n.do("GET", "a"))
	})
	t.Run("DEBUG RELOAD", func(t *testing.T) {
		n := startDefault(t)
		for _, command := range []string{"SET saved 1", "SAVE", "SET dropped 1", "DEBUG RELOAD NOSAVE"} {
			require.Equal(t, "+OK", n.do(strings.Fields(command)...))
		}
		n.requireBaseIsDump(t) // so there is no time without a base
		require.Equal(t, "+OK", n.do("SET", "later", "1"))
		crashAndStart(t, n)
		require.Equal(t, ":2", n.do("DBSIZE"))
		require.Equal(t, ":0", n.do("EXISTS", "dropped"))
	})
	t.Run("keys that are in no stream", func(t *testing.T) {
		n := startDefault(t)
		require.Equal(t, "+OK", n.do("EVAL", "redis.set_repl(0); return redis.call('SET', 'a', 1)", "0"))
		require.Equal(t, "+OK", n.do("SAVE"))
		crashAndStart(t, n)
		require.Equal(t, ":1", n.do("DBSIZE"))
	})
	for _, setting := range [][]string{{"save", ""}, {"appendonly", "yes"}} {
		t.Run("CONFIG SET "+setting[0], func(t *testing.T) {
			n := startDefault(t)
			before := n.s.cfg.Get(setting[0])[0].Value
			require.Equal(t, "+OK", n.do("CONFIG", "SET", setting[0], setting[1]))
			poll.Until(t, func() bool { _, err := os.Stat(n.importLog()); return err != nil }, "the log is deleted")
			require.Equal(t, "+OK", n.do("SET", "a", "1"))
			require.Equal(t, "+OK", n.do("CONFIG", "SET", setting[0], before))
			n.awaitLog(t)
			require.Equal(t, "+OK", n.do("SET", "b", "1"))
			crashAndStart(t, n)
			require.Equal(t, ":2", n.do("DBSIZE"))
		})
	}
	t.Run("a save to another file", func(t *testing.T) {
		n := startDefault(t, "--enable-protected-configs", "yes")
		for _, command := range []string{"SET a 1", "CONFIG SET dbfilename copy.rdb", "SAVE", "SET b 1"} {
			require.Equal(t, "+OK", n.do(strings.Fields(command)...))
		}
		require.NoDirExists(t, n.importLog())
		crashAndStart(t, n)
		require.Equal(t, ":2", n.do("DBSIZE"))
	})
}

func TestDefaultLogOnABadDisk(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	t.Run("a failure refuses no writes", func(t *testing.T) {
		n, fs := startDefault(t), stallfs.New()
		n.restartOn(t, fs)
		fs.Writes.Fails.Store(true)
		require.Equal(t, "+OK", n.do("SET", "b", "1"))
		n.eventually(t, "write_log_enabled:0", "INFO", "persistence")
		require.Equal(t, "+OK", n.do("SET", "c", "1"))
		n.eventually(t, "write_log_stopped", "INFO", "health")
		fs.Writes.Fails.Store(false)
		n.eventually(t, "+OK", "SAVE")
		n.awaitLog(t)
		poll.Until(t, func() bool { return !n.s.aof.writeLog.Failed() }, "the warning ends")
		require.Equal(t, "+OK", n.do("SET", "d", "1"))
		crashAndStart(t, n)
		require.Equal(t, ":4", n.do("DBSIZE"))
	})
	t.Run("a save fits only without the log", func(t *testing.T) {
		n := startDefault(t)
		n.restartOn(t, tightDisk{vfs.OS, n.importLog()})
		require.Equal(t, "+OK", n.do("SET", "a", strings.Repeat("x", 1<<10)))
		require.Equal(t, "+OK", n.do("SAVE"))
		crashAndStart(t, n)
		require.Equal(t, ":1", n.do("DBSIZE"))
	})
	t.Run("a save does not fit without the log either", func(t *testing.T) {
		n := startDefault(t, "--rdbcompression", "no")
		require.Equal(t, "+OK", n.do("SET", "large", strings.Repeat("x", 1<<20)))
		require.Equal(t, "+OK", n.do("SAVE"))
		n.restartOn(t, tightDisk{vfs.OS, n.importLog()})
		require.Contains(t, n.do("SAVE"), "-ERR")
		crashAndStart(t, n)
		require.Equal(t, ":2", n.do("DBSIZE"))
	})
	t.Run("the directory cannot be created", func(t *testing.T) {
		dir := t.TempDir()
		require.NoError(t, os.WriteFile(filepath.Join(dir, "dump.rdb.import-log"), nil, 0o600))
		n := startDefault(t, "--dir", dir)
		require.Equal(t, "+OK", n.do("SET", "a", "1"))
		require.Contains(t, n.do("INFO", "persistence"), "write_log_enabled:0")
		n.eventually(t, "write_log_stopped", "INFO", "health")
	})
	t.Run("a torn tail", func(t *testing.T) {
		n := startDefault(t, "--aof-load-truncated", "no")
		require.Equal(t, "+OK", n.do("SET", "a", "1"))
		dir := filepath.Join(t.TempDir(), "copy")
		require.NoError(t, os.CopyFS(dir, os.DirFS(n.dir())))
		path := filepath.Join(dir, "dump.rdb.import-log", "appendonlydir", "appendonly.aof.1.incr.aof")
		content, err := os.ReadFile(path)
		require.NoError(t, err)
		require.NoError(t, os.WriteFile(path, append(content, encode("SET", "b", "1")[:15]...), 0o600))
		n.start(t, "--dir", dir)
		require.Equal(t, `*[$"a"]`, n.do("KEYS", "*"))
	})
}

func TestNodesThatShareAnRDBFile(t *testing.T) {
	first := startDefault(t)
	require.Equal(t, "+OK", first.do("SET", "a", "1"))
	second := newDefault(t, "--dir", first.dir())
	require.Equal(t, ":0", second.do("DBSIZE"))
	second.shutDown(t, ShutdownFlags{NoSave: true})
	crashAndStart(t, first)
	require.Equal(t, ":1", first.do("DBSIZE"))
}

func TestDefaultLogOfAReplica(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	for _, load := range []string{"disabled", "swapdb"} {
		for _, old := range []int{0, 1} {
			t.Run("repl-diskless-load "+load+", "+strconv.Itoa(old)+" old keys", func(t *testing.T) {
				port, err := testserver.FreePorts(1)
				require.NoError(t, err)
				primary := startDefault(t, "--port", strconv.Itoa(port), "--bind", "127.0.0.1",
					"--repl-diskless-sync-delay", "0")
				replica, fs := newDefault(t, "--repl-diskless-load", load), stallfs.New()
				replica.restartOn(t, fs)
				if old == 0 {
					replica.do("FLUSHALL")
				}
				require.Equal(t, "+OK", primary.do("SET", "before", "1"))
				require.Equal(t, "+OK", replica.do("REPLICAOF", "127.0.0.1", strconv.Itoa(port)))
				replica.eventually(t, "master_link_status:up", "INFO", "replication")
				require.Equal(t, "+OK", primary.do("SET", "during", "1"))
				require.Equal(t, ":1", primary.do("WAIT", "1", "0"))

				resume := fs.Writes.Stall(t)
				require.Equal(t, "+OK", primary.do("SET", "after", "1"))
				poll.Until(t, fs.Writes.Reached)
				require.Equal(t, ":0", primary.do("WAIT", "1", "30"), "no acknowledgement before the write")
				resume()
				require.Equal(t, ":1", primary.do("WAIT", "1", "0"))

				crashAndStart(t, replica)
				require.Equal(t, ":3", replica.do("DBSIZE"))
				replica.s.Close()
			})
		}
	}
}

func TestImportedKeysSurviveNosave(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	nodes := startTwoShards(t, 2, defaultPersistence)
	source, target := nodes[0], nodes[1]
	source.eventually(t, "+OK", "SET", "b", "saved")
	target.s.life.cronPaused.Store(true)
	migrateAtomically(t, source, target, "b")
	crashAndStart(t, target)
	target.shutDown(t, ShutdownFlags{NoSave: true, Now: true})
	base := aof.FindBase(vfs.OS, filepath.Join(target.importLog(), "appendonlydir"), "appendonly.aof")
	require.NotNil(t, base)
	require.False(t, base.Symbolic(), "release 0.6.0 may continue the log")
	target.start(t)
	target.eventually(t, `$"saved"`, "GET", "b")

	target.eventually(t, "+OK", "SAVE")
	target.eventually(t, "+OK", "SET", "b", "mistake")
	target.shutDown(t, ShutdownFlags{NoSave: true, Now: true})
	target.start(t)
	target.eventually(t, `$"saved"`, "GET", "b")
}
