package server

import (
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/aof"
	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
	"clusternode/internal/vfs"
)

// These tests do to the files of the default log what operators and their scripts do.

// shell runs commands in the node's dir. It first lets the clock of a file system with coarse times advance.
func (n *restartable) shell(t *testing.T, commands string) {
	time.Sleep(20 * time.Millisecond)
	cmd := exec.Command("sh", "-ec", commands)
	cmd.Dir = n.dir()
	out, err := cmd.CombinedOutput()
	require.NoError(t, err, "%s", out)
}

// startWithSave starts a node whose counter n is 1 in the RDB file, and 2 in the log.
func startWithSave(t *testing.T, directives ...string) *restartable {
	n := startDefault(t, directives...)
	require.Equal(t, ":1", n.do("INCR", "n"))
	require.Equal(t, "+OK", n.do("SAVE"))
	require.Equal(t, ":2", n.do("INCR", "n"))
	return n
}

// requireSetWithoutBase checks that the retained set cannot pass for complete data, and that nothing recommends it.
func (n *restartable) requireSetWithoutBase(t *testing.T) {
	_, err := aof.Open(vfs.OS, filepath.Join(n.dir(), "retained", "appendonlydir"), "appendonly.aof")
	require.ErrorContains(t, err, "base.rdb is listed in the manifest but doesn't exist")
	require.Empty(t, n.s.repl.link.Retained().WarningDirs())
}

// awaitListOfDump waits until the log is valid, and its list has the present modification time of the RDB file.
func (n *restartable) awaitListOfDump(t *testing.T) {
	var modified int64
	if info, err := os.Stat(n.dumpPath()); err == nil {
		modified = info.ModTime().UnixNano()
	}
	poll.Contains(t, "@"+strconv.FormatInt(modified, 10)+"\n", func() string {
		list, _ := os.ReadFile(filepath.Join(n.importLog(), "supersedes")) // a log without a base has none
		return string(list)
	})
	n.awaitLog(t)
}

func TestDefaultLogSurvivesCommandsThatRestoreNothing(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	for name, commands := range map[string]string{
		"chown -R":            "chown -R $(id -u) .",
		"chown of each name":  "chown $(id -u) *",
		"chown of the file":   "chown $(id -u) dump.rdb",
		"file moved and back": "mv dump.rdb other; mv other dump.rdb",
		"another inode":       "cp -p dump.rdb other; mv other dump.rdb",
		"chmod":               "chmod 400 dump.rdb",
		"ln":                  "ln dump.rdb backup",
		"cp -a and back":      "mkdir .copy; cp -a * .copy; rm -r *; cp -a .copy/* .",
		"cp -a over it":       "mkdir .copy; cp -a * .copy; cp -a .copy/* .",
		"moved and back":      "mkdir .other; mv * .other; mv .other/* .",
		"links followed":      "mkdir .copy; cp -rL * .copy; rm -r *; mv .copy/* .",
		"links skipped":       "find . -type l -exec rm {} +",
	} {
		t.Run(name, func(t *testing.T) {
			n := startWithSave(t)
			n.s.Close()
			n.shell(t, commands)
			for _, want := range []string{":3", ":4"} {
				n.start(t)
				require.Equal(t, want, n.do("INCR", "n"))
				n.s.Close()
			}
		})
	}
}

func TestDefaultLogFollowsItsRDBFile(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	for name, commands := range map[string]string{
		"moved": "mv dump.rdb backup", "touched": "touch dump.rdb", "overwritten": "echo other > dump.rdb",
	} {
		t.Run(name, func(t *testing.T) {
			n := startWithSave(t)
			n.shell(t, commands)
			require.Equal(t, ":3", n.do("INCR", "n"))
			n.awaitListOfDump(t)
			require.Equal(t, ":4", n.do("INCR", "n"))
			crashAndStart(t, n)
			require.Equal(t, ":5", n.do("INCR", "n"))
		})
	}
	t.Run("restored while no client writes", func(t *testing.T) {
		n := startWithSave(t)
		n.shell(t, "cp dump.rdb backup")
		poll.Until(t, func() bool { return n.s.changesNow() == 2 })
		require.Equal(t, "+OK", n.do("SAVE"))
		n.shell(t, "mv backup dump.rdb")
		n.eventually(t, "write_log_enabled:0", "INFO", "persistence")
		crashAndStart(t, n)
		require.Equal(t, `$"1"`, n.do("GET", "n"))
	})
	for name, commands := range map[string]string{"in place": "true", "overwritten": "echo other > dump.rdb"} {
		t.Run("a save that is no base, with the file "+name, func(t *testing.T) {
			n := startWithSave(t)
			n.s.life.cronPaused.Store(true)
			n.shell(t, commands)
			n.s.ks.Gate(func() { require.NoError(t, n.s.snaps.SaveUnderGate()) })
			n.s.life.cronPaused.Store(false)
			n.awaitLog(t)
			require.Equal(t, ":3", n.do("INCR", "n"))
			crashAndStart(t, n)
			require.Equal(t, ":4", n.do("INCR", "n"))
		})
	}
}

func TestDefaultLogAfterNosave(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	restart := func(t *testing.T, n *restartable) {
		n.shutDown(t, ShutdownFlags{NoSave: true})
		n.start(t)
	}
	t.Run("the set does not share the RDB file", func(t *testing.T) {
		n := startWithSave(t)
		require.Equal(t, "+OK", n.do("SET", "later", "1"))
		restart(t, n)
		n.requireBaseIsDump(t)
		n.shell(t, "echo other > dump.rdb")
		require.Equal(t, ":2", n.retainedKeys(t, "yes"))
	})
	t.Run("sets are temporary and bounded", func(t *testing.T) {
		n := startWithSave(t)
		for range 10 {
			n.do("INCR", "n")
			restart(t, n)
		}
		sets := n.s.repl.link.Retained().Sets()
		require.Len(t, sets, 8)
		for _, set := range sets {
			require.False(t, set.Warns)
			require.Positive(t, set.ExpireTime())
		}
	})
	t.Run("no set without writes", func(t *testing.T) {
		n := startWithSave(t)
		require.Equal(t, "+OK", n.do("SAVE"))
		n.s.repl.Stream.Append(-1, -1, []byte(encode("PING")+encode("publish", "channel", "message")))
		restart(t, n)
		require.Empty(t, n.s.repl.link.Retained().Sets())
	})
	t.Run("during a busy script", func(t *testing.T) {
		n := startWithSave(t, "--busy-reply-threshold", "1")
		other := n.dial()
		n.send("EVAL", "redis.call('INCR', 'n') "+endlessScript, "0")
		poll.Contains(t, "-BUSY", func() string { return other.do("PING") })
		other.send("SHUTDOWN", "NOSAVE")
		<-n.s.Done()
		n.start(t)
		require.Equal(t, `$"1"`, n.do("GET", "n"))
	})
}

func TestDefaultLogKeepsItsFileNames(t *testing.T) {
	testrun.Tier2(t)
	n := startWithSave(t)
	n.args = append(n.args, "--appendfilename", "other.aof", "--appenddirname", "other")
	crashAndStart(t, n)
	require.Equal(t, ":3", n.do("INCR", "n"))
	n.shutDown(t, ShutdownFlags{NoSave: true})
	n.start(t)
	require.Equal(t, ":1", n.retainedKeys(t, "yes"))
	require.Equal(t, ":2", n.do("INCR", "n"))
	crashAndStart(t, n)
	require.Equal(t, ":3", n.do("INCR", "n"))
}

func TestDefaultLogWithoutAnIncrementStopsTheStart(t *testing.T) {
	testrun.Tier2(t)
	n := startWithSave(t)
	n.s.Close()
	n.shell(t, "rm dump.rdb.import-log/*/*.incr.aof")
	failed := startNode(t, false, n.args...)
	<-failed.s.Done()
	require.ErrorContains(t, failed.s.Err(), "move "+n.importLog()+" away")
	n.shell(t, "mv dump.rdb.import-log away")
	n.start(t)
	require.Equal(t, `$"1"`, n.do("GET", "n"))
}

func TestDefaultLogHasNoMessagesWithoutABacklog(t *testing.T) {
	n := startDefault(t)
	require.Equal(t, ":0", n.do("PUBLISH", "channel", "secret"))
	require.Equal(t, "+OK", n.do("SET", "key", "1"))
	log, err := os.ReadFile(filepath.Join(n.importLog(), "appendonlydir", "appendonly.aof.1.incr.aof"))
	require.NoError(t, err)
	require.Contains(t, string(log), "key")
	require.NotContains(t, string(log), "secret")
}
