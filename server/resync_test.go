package server

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/cluster"
	"clusternode/config"
	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/stallfs"
	"clusternode/internal/testing/testrun"
	"clusternode/internal/vfs"
)

// hookedFS calls a hook before each operation that creates, opens, renames or removes a file, one at a time. An error
// of the hook is that of the operation.
type hookedFS struct {
	vfs.FS
	mu    sync.Mutex
	hook  func(op, name string) error
	reads stallfs.Point // of RDB files
}

func (h *hookedFS) set(hook func(op, name string) error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.hook = hook
}

func (h *hookedFS) do(op, name string, operation func() error) error {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.hook != nil {
		if err := h.hook(op, filepath.Base(name)); err != nil {
			return err
		}
	}
	return operation()
}

func (h *hookedFS) Create(name string) (f vfs.File, err error) {
	err = h.do("create", name, func() error { f, err = h.FS.Create(name); return err })
	return f, err
}

func (h *hookedFS) Rename(from, to string) error {
	return h.do("rename", to, func() error { return h.FS.Rename(from, to) })
}

func (h *hookedFS) Remove(name string) error {
	return h.do("remove", name, func() error { return h.FS.Remove(name) })
}

func (h *hookedFS) Open(name string) (vfs.File, error) {
	f, err := h.FS.Open(name)
	if err != nil || !strings.HasSuffix(name, ".rdb") {
		return f, err
	}
	return hookedFile{f, h}, nil
}

type hookedFile struct {
	vfs.File
	fs *hookedFS
}

func (f hookedFile) Read(b []byte) (int, error) {
	if err := f.fs.do("read", f.Name(), func() error { return nil }); err != nil {
		return 0, err
	}
	if err := f.fs.reads.Pass(); err != nil {
		return 0, err
	}
	return f.File.Read(b)
}

// The number of keys of an outdated pair's replica, and of its primary.
const oldKeys, newKeys = 1, 2

// outdatedPair is a synchronous shard whose replica is in the in-sync set, but needs a full resynchronization.
type outdatedPair struct {
	p, r *restartable
	fs   *hookedFS
}

// startOutdatedPair returns the pair with its replica locked out until reconnect is called.
func startOutdatedPair(t *testing.T, directives ...string) outdatedPair {
	return startOutdatedPairAfter(t, func(*restartable) {}, directives...)
}

// startOutdatedPairAfter calls prepare while the replica is still connected.
func startOutdatedPairAfter(t *testing.T, prepare func(replica *restartable), directives ...string) outdatedPair {
	p, r := startShardPair(t, append([]string{"--repl-backlog-size", "16kb", "--save", "3600 1"}, directives...)...)
	r.s.Close()
	files := &hookedFS{FS: vfs.OS}
	r.testNode = startNodeOn(t, files, false, r.args...)
	<-r.s.Loaded()
	r.testClient = r.dial()
	for _, n := range []*restartable{r, p} {
		require.Equal(t, "+OK", n.do("CONFIG", "SET", "cluster-node-timeout", "120000", "cluster-durability", "sync"))
	}
	awaitInSync(t, p, "1")
	p.eventually(t, "+OK", "SET", "old", "v")
	r.eventually(t, ":1", "DBSIZE")
	require.Equal(t, "+OK", r.do("SAVE"))
	poll.Until(t, func() bool { return r.s.aof.Covers(r.s.repl.Stream.Offset()) && !r.s.snaps.Running() })
	prepare(r)

	require.Equal(t, "+OK", r.do("CONFIG", "SET", "masteruser", "nobody", "masterauth", "wrong"))
	require.Equal(t, ":1", r.do("CLIENT", "KILL", "TYPE", "master"))
	poll.Until(t, func() bool { return p.s.repl.primary.ReplicaCount() == 0 })
	p.dial().send("SET", "new", strings.Repeat("v", 1<<20)) // the reply waits for the replica
	poll.Until(t, func() bool { return p.s.repl.Stream.Backlog().First > r.s.repl.Stream.Offset()+1 })
	return outdatedPair{p, r, files}
}

func (o outdatedPair) reconnect(t *testing.T) {
	require.Equal(t, "+OK", o.r.do("CONFIG", "SET", "masteruser", "", "masterauth", ""))
}

func (o outdatedPair) awaitNewData(t *testing.T) {
	poll.Until(t, func() bool { return o.r.s.repl.link.Up() && o.r.s.ksKeys() == newKeys }, "the resynchronization")
	o.p.eventually(t, "+OK", "SET", "old", "later")
}

// crashImage is the directory of a node that was killed.
type crashImage struct {
	dir, before string
	keys        int64 // in memory at that time
}

func (o outdatedPair) crash(t *testing.T, before string) crashImage {
	image := crashImage{dir: t.TempDir(), before: before, keys: o.r.s.ksKeys()}
	_ = filepath.WalkDir(o.r.dir(), func(path string, e fs.DirEntry, _ error) error {
		to := image.dir + strings.TrimPrefix(path, o.r.dir())
		if text, err := os.ReadFile(path); err == nil {
			return os.WriteFile(to, text, 0o644)
		} else if e != nil && e.IsDir() {
			return os.MkdirAll(to, 0o755)
		}
		return nil // nodes.conf has temporary files
	})
	return image
}

// restart loads the files as a standalone replica, and returns its number of keys and its replication offset.
func (c crashImage) restart(t *testing.T, appendOnly string) (keys, offset int64) {
	n := startNode(t, false, "--dir", c.dir, "--appendonly", appendOnly, "--replicaof", "127.0.0.1", "0")
	<-n.s.Loaded()
	defer n.s.Close()
	return n.s.ksKeys(), n.s.repl.Stream.Offset()
}

func TestSynchronousReplicaHasOneCopyAtEveryCrashPoint(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	for _, mode := range []string{"no yes", "yes yes", "yes no"} {
		appendOnly, preamble, _ := strings.Cut(mode, " ")
		t.Run("appendonly="+appendOnly+",preamble="+preamble, func(t *testing.T) {
			t.Parallel()
			o := startOutdatedPair(t, "--appendonly", appendOnly, "--aof-use-rdb-preamble", preamble)
			oldOffset, newOffset := o.r.s.repl.Stream.Offset(), o.p.s.repl.Stream.Offset()
			var images []crashImage
			o.fs.set(func(op, name string) error {
				images = append(images, o.crash(t, op+" "+name))
				return nil
			})
			o.reconnect(t)
			o.awaitNewData(t)
			if preamble == "no" {
				poll.Until(t, func() bool {
					bases, _ := filepath.Glob(o.r.appendDir() + "/*.base.*")
					return len(bases) == 1 && strings.HasSuffix(bases[0], ".aof")
				}, "the base has the configured format again")
			}
			o.fs.set(nil)

			seen := map[string]bool{}
			for _, image := range images {
				keys, offset := image.restart(t, appendOnly)
				seen[strconv.Itoa(int(image.keys))+" in memory, "+strconv.Itoa(int(keys))+" on disk"] = true
				if image.keys == oldKeys && keys == oldKeys {
					require.LessOrEqual(t, offset, oldOffset, "before %s", image.before)
					continue
				}
				require.EqualValues(t, newKeys, keys, "before %s", image.before)
				require.GreaterOrEqual(t, offset, newOffset, "before %s", image.before)
			}
			require.Contains(t, seen, "1 in memory, 1 on disk")
			require.Contains(t, seen, "0 in memory, 2 on disk", "the old data goes before the load")
		})
	}
}

func TestSynchronousReplicaKeepsItsDataIfTheFileCannotBeCommitted(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	for appendOnly, file := range map[string]string{"no": "dump.rdb", "yes": "appendonly.aof.manifest"} {
		t.Run(file, func(t *testing.T) {
			t.Parallel()
			o := startOutdatedPair(t, "--appendonly", appendOnly)
			old := o.r.s.clusterData().End()
			var failed atomic.Bool
			o.fs.set(func(op, name string) error {
				if op != "rename" || name != file || failed.Swap(true) {
					return nil
				}
				if err := o.r.s.cfg.Set([]config.Pair{{Name: "masterauth", Value: "wrong"}}, true); err != nil {
					return err
				}
				return syscall.ENOSPC
			})
			o.reconnect(t)
			poll.Until(t, failed.Load)
			poll.Until(t, func() bool { return !o.r.s.clusterData().Loading })
			require.Equal(t, old, o.r.s.clusterData().End())
			require.Equal(t, ":1", o.r.do("DBSIZE"))

			o.reconnect(t)
			o.awaitNewData(t)
		})
	}
}

// The primary fails when the replica has its data only on disk.
func TestPromotionWaitsForTheLoadOfTheOnlyCopy(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	o := startOutdatedPair(t, "--appendonly", "yes")
	resume := o.fs.reads.Stall(t)
	o.reconnect(t)
	poll.Until(t, o.fs.reads.Reached)
	require.Zero(t, o.r.s.ksKeys())
	require.Contains(t, o.r.do("DBSIZE"), "-LOADING")
	o.p.s.Close()
	// An election that began before the load can end during it.
	require.NoError(t, o.r.s.bus.node.Do(func(m *cluster.Machine, now time.Duration) error {
		return m.Failover(now, cluster.FailoverTakeover)
	}))
	awaitStack(t, fmt.Sprintf("followNobody(%p", o.r.s), "PrepareLeave")
	resume()
	o.r.eventually(t, "+OK", "SET", "old", "later")
	require.Equal(t, ":2", o.r.do("DBSIZE"))
}

func TestSynchronousReplicaEndsIfItCannotLoadItsOnlyCopy(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	for _, appendOnly := range []string{"no", "yes"} {
		t.Run("appendonly="+appendOnly, func(t *testing.T) {
			t.Parallel()
			o := startOutdatedPair(t, "--appendonly", appendOnly)
			o.fs.reads.Fails.Store(true)
			o.reconnect(t)
			<-o.r.s.Done()
			require.ErrorContains(t, o.r.s.Err(), "Fatal error loading the snapshot")
			o.p.s.Close()
			o.r.start(t)
			require.EqualValues(t, newKeys, o.r.s.ksKeys())
		})
	}
}

func TestFailedLoadKeepsTheOnlyCopyDespiteDelSyncFiles(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	o := startOutdatedPair(t, "--appendonly", "no")
	require.Equal(t, "+OK", o.r.do("CONFIG", "SET", "save", "", "rdb-del-sync-files", "yes"))
	o.fs.reads.Fails.Store(true)
	o.reconnect(t)
	<-o.r.s.Done()
	<-o.r.s.repl.link.Done()
	o.p.s.Close()
	o.r.start(t)
	require.EqualValues(t, newKeys, o.r.s.ksKeys())
}

func TestCommandsLeaveTheOnlyCopyAloneDuringItsLoad(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	o := startOutdatedPair(t, "--appendonly", "no", "--enable-debug-command", "yes")
	resume := o.fs.reads.Stall(t)
	o.reconnect(t)
	poll.Until(t, o.fs.reads.Reached)
	for _, command := range []string{
		"DEBUG RELOAD", "DEBUG RELOAD NOSAVE", "DEBUG LOADAOF", "SAVE", "BGSAVE", "BGREWRITEAOF", "FLUSHALL",
		"CLUSTER RESET", "CONFIG SET appendonly yes",
	} {
		require.Regexp(t, "^-", o.r.do(strings.Fields(command)...), command)
	}
	require.False(t, pilotHost{o.r.s}.Active(), "a forgotten node would set its files aside")
	keys, _ := o.crash(t, "the end of the load").restart(t, "no")
	require.EqualValues(t, newKeys, keys)
	resume()
	o.awaitNewData(t)
}

func TestResynchronizationDoesNotWaitForABackup(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	o := startOutdatedPairAfter(t, func(r *restartable) {
		require.Equal(t, "+OK", r.do("CONFIG", "SET", "rdb-key-save-delay", "2000000000"))
		require.Equal(t, "+OK", r.do("CONFIG", "SET", "repl-diskless-sync-delay", "0"))
		backup := r.dial()
		require.Equal(t, "+OK", backup.do("REPLCONF", "capa", "eof", "rdb-only", "1"))
		backup.send("SYNC")
		poll.Until(t, func() bool { return r.s.snaps.Running() && !r.s.snaps.Queued() })
	}, "--appendonly", "yes", "--retain-replaced-files", "no")
	o.reconnect(t)
	o.awaitNewData(t)
}
