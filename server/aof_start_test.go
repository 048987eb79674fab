package server

import (
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/config"
	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
)

func TestSmallDatasetNeverAnswersLoading(t *testing.T) {
	for _, appendOnly := range []string{"yes", "no"} {
		dir := t.TempDir()
		for _, want := range []string{":1", ":2"} {
			n := startNode(t, !haveLoops, "--dir", dir, "--appendonly", appendOnly)
			c := n.dial()
			require.Equal(t, want, c.do("INCR", "starts"))
			require.Equal(t, "+OK", c.do("SAVE"))
			n.s.Close()
		}
	}
}

// awaitRewrite waits until no AOF rewrite is running or scheduled.
func (c *testClient) awaitRewrite() {
	poll.Until(c.t, func() bool {
		info := c.do("INFO", "persistence")
		return strings.Contains(info, "aof_rewrite_in_progress:0") && strings.Contains(info, "aof_rewrite_scheduled:0")
	}, "the rewrite ends")
}

func TestNodesShareAppendDir(t *testing.T) {
	dir := t.TempDir()
	for _, want := range []string{":1", ":2"} {
		var nodes []*testNode
		for _, name := range []string{"a.aof.1", "a.aof"} {
			n := startNode(t, !haveLoops, "--dir", dir, "--appendonly", "yes", "--appendfilename", name)
			nodes = append(nodes, n)
			require.NoError(t, n.s.Err())
			c := n.dial()
			require.Equal(t, want, c.do("INCR", name))
			require.Equal(t, ":1", c.do("DBSIZE"))
			require.Contains(t, c.do("BGREWRITEAOF"), "+Background")
			c.awaitRewrite()
		}
		for _, n := range nodes {
			n.s.Close()
		}
	}
}

// Earlier releases lock the whole directory.
func TestAppendDirLockedByEarlierRelease(t *testing.T) {
	n := startNode(t, !haveLoops)
	require.NoError(t, os.Mkdir(n.appendDir(), 0o755))
	dir, err := os.Open(n.appendDir())
	require.NoError(t, err)
	defer dir.Close()
	lock := func(how int) error { return syscall.Flock(int(dir.Fd()), how|syscall.LOCK_NB) }
	require.NoError(t, lock(syscall.LOCK_EX))
	c := n.dial()
	require.Contains(t, c.do("CONFIG", "SET", "appendonly", "yes"), "Unable to turn on AOF")
	require.NoError(t, lock(syscall.LOCK_UN))
	require.Equal(t, "+OK", c.do("CONFIG", "SET", "appendonly", "yes"))
	require.ErrorIs(t, lock(syscall.LOCK_EX), syscall.EWOULDBLOCK)
}

func TestAppendOnlyEnabledWhileLoading(t *testing.T) {
	first := startNode(t, !haveLoops)
	c := first.dial()
	c.do("DEBUG", "POPULATE", "5000")
	require.Equal(t, "+OK", c.do("SAVE"))
	first.s.Close()

	n := startNode(t, !haveLoops, "--dir", first.dir(), "--key-load-delay", "20000")
	c = n.dial()
	require.NoError(t, n.s.cfg.Set([]config.Pair{{Name: "appendonly", Value: "yes"}}, true)) // CONFIG SET would get LOADING
	c.awaitRewrite()
	require.Equal(t, "1", c.infoField("loading"))
	require.NoDirExists(t, n.appendDir(), "an empty AOF would hide the RDB file at the next start")
	c.do("CONFIG", "SET", "key-load-delay", "0")
	<-n.s.Loaded()
	<-n.s.aof.Current().Based()
	n.s.Close()
	require.NoError(t, os.Remove(filepath.Join(n.dir(), "dump.rdb")))
	require.Equal(t, ":5000", n.again(t, !haveLoops, "--appendonly", "yes").dial().do("DBSIZE"))
}

func TestRewriteFollowsDir(t *testing.T) {
	testrun.Tier2(t)
	for _, trigger := range []string{"BGREWRITEAOF", "CONFIG SET auto-aof-rewrite-min-size 1"} {
		n := startNode(t, !haveLoops, "--appendonly", "yes", "--enable-protected-configs", "yes")
		<-n.s.Loaded()
		c, old := n.dial(), n.dir()
		c.do("SET", "before", strings.Repeat("x", 1000))
		require.Equal(t, "+OK", c.do("CONFIG", "SET", "dir", t.TempDir()))
		require.NotContains(t, c.do(strings.Fields(trigger)...), "-ERR")
		poll.Until(t, func() bool {
			_, err := os.Stat(filepath.Join(n.appendDir(), "appendonly.aof.manifest"))
			return err == nil
		}, "the manifest is in the new directory")
		c.awaitRewrite()
		c.do("SET", "after", "1")
		require.Equal(t, ":1", startNode(t, !haveLoops, "--dir", old, "--appendonly", "yes").dial().do("DBSIZE"))
		n.s.Close()
		require.Equal(t, ":2", n.again(t, !haveLoops, "--appendonly", "yes").dial().do("DBSIZE"))
	}
}

func TestEnablingAutoGCRemovesHistory(t *testing.T) {
	n := startNode(t, !haveLoops, "--appendonly", "yes", "--aof-disable-auto-gc", "yes")
	<-n.s.Loaded()
	c := n.dial()
	c.do("BGREWRITEAOF")
	c.awaitRewrite()
	require.Contains(t, n.appendFiles(t), "appendonly.aof.1.base.rdb")
	require.Equal(t, "+OK", c.do("CONFIG", "SET", "aof-disable-auto-gc", "no"))
	require.NotContains(t, n.appendFiles(t), "appendonly.aof.1.base.rdb")
}

func TestLoadAOFWithAppendOnlyOff(t *testing.T) {
	n := startNode(t, !haveLoops)
	c := n.dial()
	c.do("SET", "a", "1", "EX", "1000")
	require.Equal(t, "-ERR Error trying to load the AOF files, check server logs.", c.do("DEBUG", "LOADAOF"))
	require.NoDirExists(t, n.appendDir())
	for _, preamble := range []string{"yes", "no"} {
		c.do("CONFIG", "SET", "aof-use-rdb-preamble", preamble)
		c.do("BGREWRITEAOF")
		c.awaitRewrite()
		c.do("SET", "unsaved", "1")
		require.Equal(t, "+OK", c.do("DEBUG", "LOADAOF"))
		require.Equal(t, `*[$"a"]`, c.do("KEYS", "*"))
		require.Equal(t, "0", c.infoField("rdb_changes_since_last_save"))
	}
}

// The snapshot is requested before DEBUG LOADAOF, and its turn comes while the keyspace is empty.
func TestSnapshotsWaitForLoadAOF(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	for _, purpose := range []string{"REPLICATE", "MIGRATESLOTS SLOTSRANGE 3300 3300 NODE"} {
		t.Run(strings.Fields(purpose)[0], func(t *testing.T) {
			t.Parallel()
			nodes := startDBCluster(t, 1, 1, 1)
			source, target := nodes[0], nodes[2]
			source.c.do("EVAL", "for i = 1, 1000 do redis.call('SET', KEYS[1] .. i, i) end", "1", "{b}")
			source.expect("CONFIG SET appendonly yes", "+OK")
			source.c.awaitRewrite()
			source.expect("CONFIG SET rdb-key-save-delay 100000 key-load-delay 100000", "+OK", "BGSAVE", "+Background")
			if purpose == "REPLICATE" {
				target.expect("CLUSTER REPLICATE "+source.id, "+OK")
			} else {
				source.expect("CLUSTER "+purpose+" "+target.id, "+OK")
			}
			poll.Until(t, source.s.snaps.TransferWaits, "the request")
			source.dial().send("DEBUG", "LOADAOF")
			poll.Until(t, source.s.ks.Empty, "the flush")
			source.expect("CONFIG SET rdb-key-save-delay 0", "+OK")
			poll.Equal(t, "1", func() string { return source.c.infoField("rdb_saves") }, "the save")
			require.Never(t, func() bool { return !source.s.snaps.TransferWaits() }, 200*time.Millisecond, 10*time.Millisecond)
			source.expect("CONFIG SET key-load-delay 0", "+OK")
			target.awaitKeys(t, 1000)
		})
	}
}

// The keys of the slot are not loaded yet when the migration ends.
func TestMigratedKeysAreDeletedAfterLoadAOF(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	nodes := startDBCluster(t, 1, 1, 1)
	source, target, replica := nodes[0], nodes[1], nodes[2]
	replica.expect("CLUSTER REPLICATE "+source.id, "+OK")
	source.c.do("EVAL", "for i = 1, 1000 do redis.call('SET', KEYS[1] .. i, i) end", "1", "{b}")
	replica.awaitKeys(t, 1000)
	source.expect("CONFIG SET appendonly yes", "+OK")
	source.c.awaitRewrite()
	source.expect("CONFIG SET rdb-key-save-delay 100000 key-load-delay 100000", "+OK", "BGSAVE", "+Background",
		"CLUSTER MIGRATESLOTS SLOTSRANGE 3300 3300 NODE "+target.id, "+OK")
	poll.Until(t, source.s.snaps.TransferWaits, "the request")
	loader := source.dial()
	target.s.ks.Gate(func() { // the migration cannot end yet
		source.expect("CONFIG SET rdb-key-save-delay 0", "+OK")
		poll.Until(t, func() bool { return !source.s.snaps.TransferWaits() }, "the snapshot")
		loader.send("DEBUG", "LOADAOF")
		poll.Until(t, source.s.ks.Empty, "the flush")
	})
	poll.Until(t, func() bool { return !source.s.table.Load().Mine(3300) }, "the migration")
	poll.Until(t, func() bool {
		lost := &source.s.bus.lost
		lost.mu.Lock()
		defer lost.mu.Unlock()
		return lost.pending.Has(3300) || source.s.bus.node.View().Hidden == nil
	}, "the order to delete the keys")
	source.expect("CONFIG SET key-load-delay 0", "+OK")
	require.Equal(t, "+OK", loader.read())
	target.awaitKeys(t, 1000)
	source.awaitKeys(t, 0)
	replica.awaitKeys(t, 0)
}
