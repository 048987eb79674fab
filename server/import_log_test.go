package server

import (
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/appendonly"
	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/stallfs"
	"clusternode/internal/testing/testrun"
	"clusternode/internal/testing/testserver"
	"clusternode/internal/vfs"
	"clusternode/slots"
)

// In these tests, Close is a crash, because it makes no final save. The source owns the slots of all these keys.
var importedKeys = []string{"b", "c", "f", "g"}

func slotText(key string) string { return strconv.Itoa(int(slots.Of([]byte(key)))) }

// startImport starts a source with keys on disk, a target with save rules, and further nodes without a role.
func startImport(t *testing.T, count int, directives ...string) (nodes []*restartable) {
	testrun.Tier2(t)
	t.Parallel()
	nodes = startTwoShards(t, count, append([]string{"--save", "3600 1"}, directives...)...)
	for _, key := range importedKeys {
		nodes[0].eventually(t, "+OK", "SET", key, "saved")
	}
	require.Equal(t, "+OK", nodes[0].do("SAVE"))
	nodes[1].eventually(t, "+OK", "SET", "a", "own")
	return nodes
}

func (n *restartable) importLog() string { return n.s.cfg.Path("dbfilename") + ".import-log" }

func (n *restartable) restartOn(t *testing.T, fs vfs.FS) {
	n.s.Close()
	n.testNode = startNodeOn(t, fs, false, n.args...)
	n.testClient = n.dial()
	n.eventually(t, "+OK", "SET", "a", "own")
}

func migrateAtomically(t *testing.T, from, to *restartable, key string) {
	from.moveSlot(t, slotText(key), to)
	to.eventually(t, `$"saved"`, "GET", key)
	poll.Until(t, func() bool { return from.s.bus.node.View().Hidden == nil })
	poll.Until(t, func() bool { return to.s.bus.node.View().Incoming == nil })
}

func sendKey(t *testing.T, from, to *restartable, key string) {
	require.Equal(t, "+OK", to.do("CLUSTER", "SETSLOT", slotText(key), "IMPORTING", from.id()))
	require.Equal(t, "+OK", from.do("CLUSTER", "SETSLOT", slotText(key), "MIGRATING", to.id()))
	require.Equal(t, "+OK", from.do("MIGRATE", "127.0.0.1", strconv.Itoa(int(to.s.cfg.Int("port"))), key, "0", "60000"))
}

func migrateByKey(t *testing.T, from, to *restartable, key string) {
	sendKey(t, from, to, key)
	for _, n := range []*restartable{to, from} {
		require.Equal(t, "+OK", n.do("CLUSTER", "SETSLOT", slotText(key), "NODE", to.id()))
	}
}

func crashAndStart(t *testing.T, nodes ...*restartable) {
	for _, n := range nodes {
		n.s.Close()
	}
	for _, n := range nodes {
		n.start(t)
	}
}

func TestImportedKeysSurviveACrash(t *testing.T) {
	t.Parallel()
	ways := map[string]func(*testing.T, *restartable, *restartable, string){
		"atomic": migrateAtomically, "key by key": migrateByKey,
	}
	for way, migrate := range ways {
		for _, sourceAOF := range []string{"no", "yes"} {
			t.Run(way+", appendonly "+sourceAOF+" on the source", func(t *testing.T) {
				nodes := startImport(t, 2)
				source, target := nodes[0], nodes[1]
				source.args = append(source.args, "--appendonly", sourceAOF)
				crashAndStart(t, source)
				source.eventually(t, `$"saved"`, "GET", "b")
				for _, key := range importedKeys {
					migrate(t, source, target, key)
					require.Equal(t, "+OK", source.do("SAVE"))
				}
				require.Less(t, target.s.snaps.Stats().Saves, int64(len(importedKeys)), "no save for each slot")
				for range 2 {
					crashAndStart(t, source, target)
					for _, key := range importedKeys {
						target.eventually(t, `$"saved"`, "GET", key)
					}
				}
				require.Empty(t, target.s.repl.link.Retained().Sets())
			})
		}
	}
}

func TestImportLogOutlivesASaveDuringTheImport(t *testing.T) {
	nodes := startImport(t, 2)
	source, target := nodes[0], nodes[1]
	require.Equal(t, "+OK", target.do("CLUSTER", "SETSLOT", slotText("b"), "IMPORTING", source.id()))
	require.Equal(t, "+OK", target.do("SAVE"))
	require.Equal(t, "+OK", source.do("MIGRATE", "127.0.0.1", target.args[1], "b", "0", "60000"))
	require.Equal(t, "+OK", source.do("SAVE"))
	crashAndStart(t, source, target)
	require.Equal(t, 1, target.s.ks.SlotSize(slots.Of([]byte("b"))))
}

func TestImportLogBeatsTheOlderFileOfAReplica(t *testing.T) {
	nodes := startImport(t, 3)
	source, target, replica := nodes[0], nodes[1], nodes[2]
	require.NoError(t, testserver.StartReplication(replica, target))
	poll.Contains(t, replica.id(), func() string { return target.do("CLUSTER", "SLOTS") }, "the target has a replica")
	migrateAtomically(t, source, target, "b")
	require.Equal(t, "+OK", replica.do("SAVE"))
	replica.s.life.cronPaused.Store(true)
	migrateAtomically(t, source, target, "c")
	replica.s.Close()
	crashAndStart(t, source, target)
	replica.start(t)
	target.eventually(t, `$"saved"`, "GET", "c")
	replica.eventually(t, ":3", "DBSIZE")
}

func TestSaveEndsTheImportLog(t *testing.T) {
	nodes := startImport(t, 2)
	source, target := nodes[0], nodes[1]
	sendKey(t, source, target, "b")
	require.DirExists(t, target.importLog())
	require.Contains(t, target.do("INFO", "persistence"), "aof_enabled:0")
	require.NoDirExists(t, target.appendDir())
	require.Equal(t, "+OK", target.do("CLUSTER", "SETSLOT", slotText("b"), "NODE", target.id()))
	require.Equal(t, "+OK", target.do("SAVE"))
	require.NoDirExists(t, target.importLog())
	require.False(t, target.s.aof.writeLog.On())

	migrateByKey(t, source, target, "c") // the next import has a new log, which a restart continues
	crashAndStart(t, target)
	poll.Until(t, func() bool { _, err := os.Stat(target.importLog()); return err != nil }, "the node saves by itself")
	crashAndStart(t, target)
	target.eventually(t, `$"saved"`, "GET", "c")
}

func TestStartAfterAnImport(t *testing.T) {
	t.Parallel()
	crashed := func(t *testing.T) (source, target *restartable) {
		nodes := startImport(t, 2)
		require.Equal(t, "+OK", nodes[1].do("SAVE"))
		sendKey(t, nodes[0], nodes[1], "b") // the open slot keeps the log
		nodes[1].s.Close()
		return nodes[0], nodes[1]
	}
	t.Run("with a replaced RDB file", func(t *testing.T) {
		_, target := crashed(t)
		other := new(restartable)
		other.start(t)
		require.Equal(t, "+OK", other.do("SET", "a", "restored"))
		require.Equal(t, "+OK", other.do("SAVE"))
		require.NoError(t, os.Rename(other.s.cfg.Path("dbfilename"), target.s.cfg.Path("dbfilename")))
		target.start(t)
		target.eventually(t, `$"restored"`, "GET", "a")
		require.NoDirExists(t, target.importLog())
		require.Equal(t, ":2", target.retainedKeys(t, "yes"))
	})
	t.Run("with the RDB file of before the last save", func(t *testing.T) {
		_, target := crashed(t)
		dump := target.s.cfg.Path("dbfilename")
		backup, err := os.ReadFile(dump)
		require.NoError(t, err)
		target.start(t)
		target.eventually(t, "+OK", "SET", "a", "mistake")
		require.Equal(t, "+OK", target.do("SAVE"))
		target.s.Close()
		require.NoError(t, os.WriteFile(dump, backup, 0o644))
		target.start(t)
		target.eventually(t, `$"own"`, "GET", "a")
	})
	t.Run("with appendonly yes", func(t *testing.T) {
		_, target := crashed(t)
		for range 2 {
			target.start(t, "--appendonly", "yes")
			require.Equal(t, 1, target.s.ks.SlotSize(slots.Of([]byte("b"))))
			target.s.Close()
		}
		require.NoDirExists(t, target.importLog())
	})
	t.Run("from a copy of the directory", func(t *testing.T) {
		_, target := crashed(t)
		dir := filepath.Join(t.TempDir(), "copy")
		require.NoError(t, os.CopyFS(dir, os.DirFS(target.dir())))
		target.start(t, "--dir", dir)
		require.Equal(t, 1, target.s.ks.SlotSize(slots.Of([]byte("b"))))
	})
}

func TestImportFailsWithoutADisk(t *testing.T) {
	nodes := startImport(t, 2)
	source, target, fs := nodes[0], nodes[1], stallfs.New()
	target.restartOn(t, fs)
	const refusal = "The target cannot write imported keys to its disk"
	fs.Bases.Fails.Store(true)
	require.Contains(t, target.do("CLUSTER", "SETSLOT", slotText("b"), "IMPORTING", source.id()), refusal)
	source.moveSlot(t, slotText("b"), target)
	source.eventually(t, refusal, "CLUSTER", "GETSLOTMIGRATIONS")
	require.Equal(t, `$"saved"`, source.do("GET", "b"))
	require.Equal(t, "+OK", target.do("SET", "a", "writes continue"))
	fs.Bases.Fails.Store(false)
	migrateAtomically(t, source, target, "b")

	fs.Writes.Fails.Store(true)
	poll.Until(t, func() bool {
		require.Equal(t, "+OK", target.do("SET", "a", "writes continue"))
		return !target.s.aof.writeLog.On()
	}, "the log stops")
	fs.Writes.Fails.Store(false)
	migrateAtomically(t, source, target, "c")
	crashAndStart(t, target)
	target.eventually(t, `$"saved"`, "GET", "c")
}

func TestImportWaitsForTheDisk(t *testing.T) {
	nodes := startImport(t, 2)
	source, target, fs := nodes[0], nodes[1], stallfs.New()
	target.restartOn(t, fs)
	require.Equal(t, "+OK", target.do("CONFIG", "SET", "repl-timeout", "1"))
	resume := fs.Bases.Stall(t)
	source.moveSlot(t, slotText("b"), target)
	cli := target.dial() // redis-cli --cluster reshard gives up after any error
	cli.send("CLUSTER", "SETSLOT", slotText("c"), "IMPORTING", source.id())
	for range 2 { // so the source and SETSLOT have got the same error
		release, err := target.s.aof.BeginImport(true)
		release()
		require.ErrorIs(t, err, appendonly.ErrImportLogPending)
	}
	require.Equal(t, "+Background saving scheduled", target.do("BGSAVE"))
	require.Equal(t, "+OK", source.do("SET", "b", "saved"), "writes are not paused meanwhile")
	resume()
	require.Equal(t, "+OK", cli.read())
	target.eventually(t, `$"saved"`, "GET", "b")
	require.Equal(t, "+OK", target.do("CONFIG", "SET", "repl-timeout", "60"))

	release, err := target.s.aof.BeginImport(true) // no save ends the log
	defer release()
	require.NoError(t, err)
	resume = fs.Syncs.Stall(t)
	source.moveSlot(t, slotText("f"), target)
	source.eventually(t, "failed", "CLUSTER", "GETSLOTMIGRATIONS")
	require.Equal(t, `$"saved"`, source.do("GET", "f"), "the target takes no slot without an fsync")
	resume()
}

func TestTargetSyncsBeforeSetSlotNode(t *testing.T) {
	nodes := startImport(t, 2, "--appendonly", "yes", "--appendfsync", "no")
	source, target := nodes[0], nodes[1]
	sendKey(t, source, target, "b")
	imported := target.s.repl.Stream.Offset()
	require.Equal(t, "+OK", target.do("CLUSTER", "SETSLOT", slotText("b"), "NODE", target.id()))
	poll.Until(t, func() bool { return target.s.aof.Synced() >= imported })
	require.NoDirExists(t, target.importLog())
}

func TestImportLogOutlivesASaveToAnotherFile(t *testing.T) {
	nodes := startImport(t, 2, "--enable-protected-configs", "yes")
	source, target := nodes[0], nodes[1]
	migrateAtomically(t, source, target, "b")
	require.Equal(t, "+OK", target.do("CONFIG", "SET", "dbfilename", "copy.rdb"))
	require.Equal(t, "+OK", target.do("SAVE"))
	require.False(t, target.s.aof.writeLog.On())
	crashAndStart(t, target)
	target.eventually(t, `$"saved"`, "GET", "b")
}

func TestImportAfterAFullResynchronization(t *testing.T) {
	nodes := startImport(t, 3, "--repl-diskless-load", "disabled")
	source, target, replica := nodes[0], nodes[1], nodes[2]
	require.NoError(t, testserver.StartReplication(replica, target))
	failOver := func(from, to *restartable) {
		poll.Contains(t, to.id(), func() string { return from.do("CLUSTER", "SLOTS") }, "the shard has a replica")
		to.eventually(t, "+OK", "CLUSTER", "FAILOVER")
		to.eventually(t, "+OK", "SET", "a", "own")
		from.eventually(t, "master_link_status:up", "INFO", "replication")
	}
	release, err := target.s.aof.BeginImport(true) // no save ends the log
	defer release()
	require.NoError(t, err)
	failOver(target, replica)
	require.Equal(t, "+OK", replica.do("DEBUG", "CHANGE-REPL-ID"))
	target.do("CLIENT", "KILL", "TYPE", "master")
	poll.Until(t, func() bool { return target.s.repl.link.FullSyncs() > 0 }, "the RDB file is replaced")
	failOver(replica, target)
	replica.s.Close()
	source.eventually(t, ":"+target.args[1], "GET", "a")
	migrateByKey(t, source, target, "b")
	crashAndStart(t, target)
	require.Equal(t, 1, target.s.ks.SlotSize(slots.Of([]byte("b"))))
}

// tightDisk has room for a new RDB file or for the import log, but not for both.
type tightDisk struct {
	vfs.FS
	importLog string
}

func (d tightDisk) Create(name string) (vfs.File, error) {
	f, err := d.FS.Create(name)
	if err != nil || !strings.HasPrefix(filepath.Base(name), "temp-") || strings.HasPrefix(name, d.importLog) {
		return f, err
	}
	return tightFile{f, d.importLog}, nil
}

type tightFile struct {
	vfs.File
	importLog string
}

func (f tightFile) Write(b []byte) (int, error) {
	if _, err := os.Stat(f.importLog); err != nil {
		return f.File.Write(b)
	}
	n, _ := f.File.Write(b[:len(b)/2])
	return n, syscall.ENOSPC
}

func TestImportLogGivesWayToASave(t *testing.T) {
	nodes := startImport(t, 2)
	source, target := nodes[0], nodes[1]
	target.restartOn(t, tightDisk{vfs.OS, target.importLog()})
	migrateAtomically(t, source, target, "b")
	require.Equal(t, "+OK", target.do("SAVE"))
	crashAndStart(t, target)
	target.eventually(t, `$"saved"`, "GET", "b")
}

func TestHungImportLog(t *testing.T) {
	nodes := startImport(t, 2)
	source, target, fs := nodes[0], nodes[1], stallfs.New()
	target.restartOn(t, fs)
	sendKey(t, source, target, "b") // the open slot keeps the log
	resume := fs.Writes.Stall(t)
	require.Equal(t, "+OK", target.do("SET", "a", "hangs"))
	poll.Until(t, fs.Writes.Reached)
	require.Positive(t, target.s.diskWait())

	const limit = 256 << 20
	value := strings.Repeat("x", 1<<20)
	for range limit/len(value) + 1 {
		require.Equal(t, "+OK", target.do("SET", "a", value))
	}
	poll.Until(t, func() bool { return target.s.repl.Stream.Bytes() < limit/2 }, "the stream is released")
	require.Positive(t, target.s.diskWait())

	resume()
	poll.Until(t, func() bool { return target.s.diskWait() == 0 })
	require.Equal(t, "+OK", target.do("SET", "a", "last"))
	require.Equal(t, "+OK", target.do("CLUSTER", "SETSLOT", slotText("b"), "NODE", target.id()))
	migrateByKey(t, source, target, "c")
	crashAndStart(t, target)
	target.eventually(t, `$"last"`, "GET", "a")
	target.eventually(t, `$"saved"`, "GET", "b")
}
