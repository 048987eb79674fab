package server

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
)

// again starts a node on the folder of one that has ended.
func (n *testNode) again(t *testing.T, goroutines bool, directives ...string) *testNode {
	next := startNode(t, goroutines, append([]string{"--dir", n.dir()}, directives...)...)
	<-next.s.Loaded()
	return next
}

// appendDir is the folder with the append-only file.
func (n *testNode) appendDir() string { return filepath.Join(n.dir(), "appendonlydir") }

// appendFiles are the names in it, without lock files and the marker.
func (n *testNode) appendFiles(t *testing.T) (names []string) {
	entries, err := os.ReadDir(n.appendDir())
	require.NoError(t, err)
	for _, e := range entries {
		if filepath.Ext(e.Name()) != ".lock" && !strings.Contains(e.Name(), ".seal-") {
			names = append(names, e.Name())
		}
	}
	return names
}

// Everything is there again after a restart, whenever it was written: before, during
// and after rewrites, in every database, with its time to live.
func TestAOFRestarts(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	onBothPaths(t, func(t *testing.T, start func(directives ...string) *testNode) {
		for _, policy := range []string{"everysec", "always", "no"}[:times(3, 1)] {
			t.Run(policy, func(t *testing.T) {
				on := []string{"--appendonly", "yes", "--appendfsync", policy}
				n := start(on...)
				<-n.s.Loaded()
				c := n.dial()
				c.fill()
				c.do("SET", "brief", "1", "PX", "1")
				var writers sync.WaitGroup
				for g := range 4 {
					w := n.dial()
					writers.Go(func() {
						for i := range 300 {
							w.send("MULTI")
							w.send("INCR", fmt.Sprint("count", g))
							w.send("RPUSH", fmt.Sprint("list", g), fmt.Sprint(i))
							w.send("EXEC")
							for range 4 {
								w.read()
							}
						}
					})
				}
				for range 3 {
					require.Contains(t, c.do("BGREWRITEAOF"), "Background append only file rewriting")
					poll.Until(t, func() bool {
						return n.info("persistence", "aof_rewrite_in_progress") == "0" && n.info("persistence", "aof_rewrite_scheduled") == "0"
					})
				}
				writers.Wait()
				require.Equal(t, "ok", n.info("persistence", "aof_last_bgrewrite_status"))
				c.do("SELECT", "3")
				c.do("SET", "there", "1")
				c.do("SELECT", "0")
				poll.Equal(t, ":0", func() string { return c.do("EXISTS", "brief") })
				digest := c.do("DEBUG", "DIGEST")
				require.Equal(t, "+OK", c.do("DEBUG", "LOADAOF"))
				require.Equal(t, digest, c.do("DEBUG", "DIGEST"))
				n.s.Close()

				for range 2 {
					n = n.again(t, n.s.net.goroutines, on...)
					require.Equal(t, digest, n.dial().do("DEBUG", "DIGEST"))
					require.Equal(t, "0", n.info("persistence", "rdb_changes_since_last_save"))
					n.s.Close()
				}
				require.Len(t, n.appendFiles(t), 3)
			})
		}
	})
}

// The base can be commands, too.
func TestAOFWithoutPreamble(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	on := []string{"--appendonly", "yes", "--aof-use-rdb-preamble", "no", "--aof-timestamp-enabled", "yes"}
	n := startNode(t, false, on...)
	<-n.s.Loaded()
	c := n.dial()
	c.fill()
	c.do("BGREWRITEAOF")
	poll.Equal(t, "1", func() string { return n.info("persistence", "aof_rewrites") })
	digest := c.do("DEBUG", "DIGEST")
	n.s.Close()
	base, err := os.ReadFile(filepath.Join(n.appendDir(), "appendonly.aof.2.base.aof"))
	require.NoError(t, err)
	require.True(t, strings.HasPrefix(string(base), "#TS:"))
	n = n.again(t, false, on...)
	require.Equal(t, digest, n.dial().do("DEBUG", "DIGEST"))
}

// The file can be switched on and off while the node serves.
func TestAOFSwitched(t *testing.T) {
	t.Parallel()
	n := startNode(t, false)
	c := n.dial()
	c.fill()
	require.Equal(t, "0", n.info("persistence", "aof_enabled"))
	require.Equal(t, "-ERR WAITAOF cannot be used when numlocal is set but appendonly is disabled.", c.do("WAITAOF", "1", "0", "0"))
	require.Equal(t, "+OK", c.do("CONFIG", "SET", "appendonly", "yes"))
	c.do("SET", "later", "1")
	require.Equal(t, "*[:1 :0]", c.do("WAITAOF", "1", "0", "0"), "not before the base is there")
	digest := c.do("DEBUG", "DIGEST")
	require.Equal(t, "+OK", c.do("CONFIG", "SET", "appendonly", "no"))
	c.do("SET", "lost", "1")
	n.s.Close()

	n = n.again(t, false, "--appendonly", "yes")
	c = n.dial()
	require.Equal(t, digest, c.do("DEBUG", "DIGEST"))
	c.do("CONFIG", "SET", "appendonly", "no")
	c.do("FLUSHALL")
	c.do("SET", "a", "1")
	require.Equal(t, "+OK", c.do("CONFIG", "SET", "appendonly", "yes"))
	require.Equal(t, "*[:1 :0]", c.do("WAITAOF", "1", "0", "0"))
	n.s.Close()
	require.Equal(t, ":1", n.again(t, false, "--appendonly", "yes").dial().do("DBSIZE"))
}

// Without a file yet, a dump is not given up.
func TestAOFBeginsWithDump(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	n := startNode(t, false)
	c := n.dial()
	c.fill()
	digest := c.do("DEBUG", "DIGEST")
	require.Equal(t, "+OK", c.do("SAVE"))
	n.s.Close()
	n = n.again(t, false, "--appendonly", "yes")
	require.Equal(t, digest, n.dial().do("DEBUG", "DIGEST"))
	n.s.Close()
	require.NoError(t, os.Remove(filepath.Join(n.dir(), "dump.rdb")))
	require.Equal(t, digest, n.again(t, false, "--appendonly", "yes").dial().do("DEBUG", "DIGEST"))
}

// BGREWRITEAOF makes a base also while the file is off.
func TestAOFRewriteWhileOff(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	n := startNode(t, false)
	c := n.dial()
	c.fill()
	digest := c.do("DEBUG", "DIGEST")
	require.Equal(t, "+Background append only file rewriting started", c.do("BGREWRITEAOF"))
	poll.Equal(t, "1", func() string { return n.info("persistence", "aof_rewrites") })
	require.Equal(t, []string{"appendonly.aof.1.base.rdb", "appendonly.aof.manifest"}, n.appendFiles(t))
	c.do("BGREWRITEAOF")
	poll.Equal(t, "2", func() string { return n.info("persistence", "aof_rewrites") })
	require.Equal(t, []string{"appendonly.aof.2.base.rdb", "appendonly.aof.manifest"}, n.appendFiles(t))
	n.s.Close()
	require.Equal(t, digest, n.again(t, false, "--appendonly", "yes").dial().do("DEBUG", "DIGEST"))
}

// What cannot be loaded ends the node and stays as it is.
func TestAOFDamaged(t *testing.T) {
	n := startNode(t, false, "--appendonly", "yes")
	<-n.s.Loaded()
	c := n.dial()
	c.do("SET", "a", "1")
	c.do("MULTI")
	c.do("SET", "b", "1")
	c.do("SET", "c", "1")
	c.do("EXEC")
	n.s.Close()
	path := filepath.Join(n.appendDir(), "appendonly.aof.1.incr.aof")
	whole, err := os.ReadFile(path)
	require.NoError(t, err)
	exec := strings.Index(string(whole), "EXEC")

	ends := func(text, want string) {
		require.NoError(t, os.WriteFile(path, []byte(text), 0o644))
		n := startNode(t, false, "--dir", n.dir(), "--appendonly", "yes", "--aof-load-truncated", "no")
		<-n.s.Done()
		require.ErrorContains(t, n.s.Err(), want)
		left, err := os.ReadFile(path)
		require.NoError(t, err)
		require.Equal(t, text, string(left))
	}
	ends(string(whole[:exec]), "Unexpected end of file reading the append only file appendonly.aof.1.incr.aof. You can")
	ends("*1\r\n$4\r\nPINX"+string(whole), "Bad file format reading the append only file appendonly.aof.1.incr.aof: make a backup of your AOF file, then use clusternode check-aof --fix <filename.manifest> (at offset 0")
	ends(encode("NEVER", "x")+string(whole), "Unknown command 'NEVER' reading the append only file appendonly.aof.1.incr.aof")

	require.NoError(t, os.WriteFile(path, whole[:exec], 0o644))
	again := n.again(t, false, "--appendonly", "yes")
	c = again.dial()
	require.Equal(t, ":1", c.do("DBSIZE"), "half a transaction is none")
	c.do("SET", "d", "1")
	again.s.Close()
	require.Equal(t, ":2", n.again(t, false, "--appendonly", "yes").dial().do("DBSIZE"))
}

// A file of Redis 6 that ends in the middle of a command: what is written later does not stand behind that.
func TestAOFUpgradedFromDamaged(t *testing.T) {
	n := startNode(t, false)
	n.s.Close()
	old := encode("SET", "a", "1") + encode("SET", "b", "1")
	require.NoError(t, os.WriteFile(filepath.Join(n.dir(), "appendonly.aof"), []byte(old[:len(old)-3]), 0o644))
	for want := range 3 {
		again := n.again(t, false, "--appendonly", "yes")
		c := again.dial()
		require.Equal(t, fmt.Sprint(":", 1+want), c.do("DBSIZE"))
		c.do("SET", fmt.Sprint("later", want), "1")
		again.s.Close()
	}
}

// Time has passed when a file is read: a time to live that was over by then may have been made longer before that.
func TestAOFWithRenewedKeys(t *testing.T) {
	n := startNode(t, false)
	n.s.Close()
	later := fmt.Sprint(time.Now().Add(time.Hour).UnixMilli())
	text := ""
	for _, c := range [][]string{
		{"SET", "a", "1"}, {"PEXPIREAT", "a", "1000"}, {"PEXPIREAT", "a", later},
		{"SET", "b", "1", "PXAT", "1000"}, {"PEXPIREAT", "b", later},
		{"HSET", "h", "f", "1"}, {"HPEXPIREAT", "h", "1000", "FIELDS", "1", "f"}, {"HPEXPIREAT", "h", later, "FIELDS", "1", "f"},
		{"SET", "gone", "1"}, {"PEXPIREAT", "gone", "1000"},
	} {
		text += encode(c...)
	}
	require.NoError(t, os.WriteFile(filepath.Join(n.dir(), "appendonly.aof"), []byte(text), 0o644))
	c := n.again(t, false, "--appendonly", "yes").dial()
	require.Equal(t, `*[$"1" $"1" (null $)]`, c.do("MGET", "a", "b", "gone"))
	require.Equal(t, `$"1"`, c.do("HGET", "h", "f"))
}

// Two processes, or nodes, cannot write to one folder.
func TestAOFInUse(t *testing.T) {
	n := startNode(t, false, "--appendonly", "yes")
	<-n.s.Loaded()
	other := startNode(t, false, "--dir", n.dir(), "--appendonly", "yes")
	<-other.s.Done()
	require.ErrorContains(t, other.s.Err(), "another process uses it")
	third := startNode(t, false, "--dir", n.dir())
	require.Contains(t, third.dial().do("CONFIG", "SET", "appendonly", "yes"), "Unable to turn on AOF. Check server logs.")
}

// A replica's file begins anew with the primary's data, and after a restart the replica
// goes on where it was.
func TestAOFOfReplica(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	p, port := startPort(t, false)
	pc := p.dial()
	pc.fill()
	n, _ := startPort(t, false, "--appendonly", "yes")
	<-n.s.Loaded()
	c := n.dial()
	c.do("SET", "old", "1")
	c.do("REPLICAOF", "127.0.0.1", port)
	synced(t, p, n)
	pc.do("SELECT", "2")
	pc.do("SET", "new", "1")
	require.Equal(t, "*[:0 :1]", pc.do("WAITAOF", "0", "1", "0"))
	n.s.Close()
	pc.do("SET", "newer", "1")

	full := p.info("stats", "sync_full")
	n = n.again(t, false, "--appendonly", "yes", "--replicaof", "127.0.0.1 "+port)
	synced(t, p, n)
	require.Equal(t, full, p.info("stats", "sync_full"))
	require.Equal(t, "+OK", n.dial().do("REPLICAOF", "NO", "ONE"))
	digest := n.dial().do("DEBUG", "DIGEST")
	n.s.Close()
	require.Equal(t, digest, n.again(t, false, "--appendonly", "yes").dial().do("DEBUG", "DIGEST"))
}

// The numbers of a stream begin anew with a full synchronization. What the file noted for later ones of the stream before is not for
// those that come.
func TestAOFAfterSmallerOffsets(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	p, port := startPort(t, false)
	pc := p.dial()
	pc.do("SET", "key", "1")
	n, _ := startPort(t, false, "--appendonly", "yes")
	<-n.s.Loaded()
	c := n.dial()
	for range 100 {
		c.do("APPEND", "own", "0123456789")
	}
	before := n.s.repl.Stream.Offset()
	c.do("REPLICAOF", "127.0.0.1", port)
	synced(t, p, n)
	require.Less(t, n.s.repl.Stream.Offset(), before)
	for i := 0; n.s.repl.Stream.Offset() < before+1000; i++ { // commands of all lengths: one lies across the old number
		pc.do("SET", "key", strings.Repeat("x", i))
		synced(t, p, n)
	}
	digest := pc.do("DEBUG", "DIGEST")
	n.s.Close()
	n = startNode(t, false, "--dir", n.dir(), "--appendonly", "yes")
	select {
	case <-n.s.Loaded():
	case <-n.s.Done():
	}
	require.NoError(t, n.s.Err())
	require.Equal(t, digest, n.dial().do("DEBUG", "DIGEST"))
}

// A process that is killed knows afterwards where its data was in the history: its replica
// goes on from there, if it has no more.
func TestAOFKnowsItsPlace(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	p, port := startPort(t, false, "--appendonly", "yes")
	<-p.s.Loaded()
	pc := p.dial()
	pc.fill()
	n, _ := startPort(t, false)
	n.dial().do("REPLICAOF", "127.0.0.1", port)
	synced(t, p, n)
	pc.do("SELECT", "3")
	pc.do("SET", "new", "1")
	synced(t, p, n)
	require.Equal(t, "*[:1 :0]", pc.do("WAITAOF", "1", "0", "0"))
	id, offset := p.s.replicationID(), p.s.repl.Stream.Offset()

	// What the disk has at this moment, without the end that Close writes.
	dir := t.TempDir()
	require.NoError(t, os.CopyFS(filepath.Join(dir, "appendonlydir"), os.DirFS(p.appendDir())))
	again := startNode(t, false, "--dir", dir, "--appendonly", "yes")
	<-again.s.Loaded()
	now := again.s.repl.Identity()
	require.Equal(t, id, now.ID2)
	require.Equal(t, offset, again.s.repl.Stream.Offset())
	require.Equal(t, offset+1, now.Second)
	require.Equal(t, pc.do("DEBUG", "DIGEST"), again.dial().do("DEBUG", "DIGEST"))
}
