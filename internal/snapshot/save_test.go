package snapshot_test

import (
	"bytes"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/config"
	"clusternode/internal/command/errtext"
	"clusternode/internal/script"
	"clusternode/internal/snapshot"
	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/snapshottest"
	"clusternode/internal/testing/stallfs"
	"clusternode/internal/vfs"
)

// heldRequest is a request whose sink blocks until release is called.
type heldRequest struct {
	snapshot.Request
	began   chan struct{}
	free    chan struct{}
	release func()
	done    chan error
	got     bytes.Buffer
}

func (h *heldRequest) Write(b []byte) (int, error) {
	<-h.free
	return h.got.Write(b)
}

// enqueue requests a snapshot for a sink that blocks.
func enqueue(t *testing.T, n *snapshottest.Node, form snapshot.Form) *heldRequest {
	h := &heldRequest{began: make(chan struct{}), free: make(chan struct{}), done: make(chan error, 1)}
	h.release = sync.OnceFunc(func() { close(h.free) })
	t.Cleanup(h.release)
	h.Form, h.Sink = form, h
	h.Begin = func(snapshot.Start) { close(h.began) }
	h.Done = func(err error) { h.done <- err }
	n.Snapshots.Request(&h.Request)
	return h
}

// hold requests a snapshot and returns when it has begun.
func hold(t *testing.T, n *snapshottest.Node, form snapshot.Form) *heldRequest {
	h := enqueue(t, n, form)
	<-h.began
	n.Keyspace.Gate(func() {}) // Begin runs before the snapshot is published
	return h
}

func bgsave(n *snapshottest.Node, schedule, inExec bool) (started bool, err error) {
	n.Keyspace.Gate(func() { started, err = n.Snapshots.BgsaveCommand(schedule, inExec) })
	return started, err
}

func reload(t *testing.T, n *snapshottest.Node) {
	var err error
	n.Keyspace.Gate(func() { err = n.Snapshots.Reload(true, false) })
	require.NoError(t, err)
}

func requireValue(t *testing.T, n *snapshottest.Node, key, want string) {
	t.Helper()
	got, found := n.Get(key)
	require.True(t, found, key)
	require.Equal(t, want, got)
}

func TestSnapshotIsPointInTime(t *testing.T) {
	n := snapshottest.New(t, "--rdbcompression", "no")
	// The sink blocks long before the snapshot has read this much.
	const keys = 1000
	old := strings.Repeat("x", 2000)
	for i := range keys {
		n.Set(strconv.Itoa(i), old)
	}
	h := hold(t, n, snapshot.Form{})
	for i := range keys + 1 {
		n.Set(strconv.Itoa(i), "new")
	}
	_, running := n.Snapshots.Progress()
	require.True(t, running)
	h.release()
	require.NoError(t, <-h.done)

	target := snapshottest.New(t)
	st, result, err := load(target, h.got.Bytes(), snapshot.LoadOptions{})
	require.NoError(t, err)
	require.Equal(t, keys, result.Keys)
	target.Keyspace.Gate(func() { target.Keyspace.Install(st) })
	for i := range keys {
		requireValue(t, target, strconv.Itoa(i), old)
	}
}

func TestCancelAndStop(t *testing.T) {
	n := snapshottest.New(t)
	h := hold(t, n, snapshot.Form{})
	done := make(chan error, 1)
	request := func() *snapshot.Request {
		r := &snapshot.Request{Sink: io.Discard, Done: func(err error) { done <- err }}
		n.Snapshots.Request(r)
		return r
	}
	n.Snapshots.Cancel(request())
	require.Equal(t, snapshot.ErrCanceled, <-done)
	request()
	n.Snapshots.Stop()
	require.Equal(t, errtext.ErrStopping, <-done)
	h.release()
	require.Equal(t, errtext.ErrStopping, n.Snapshots.Save())
}

func TestDeclineInBegin(t *testing.T) {
	n := snapshottest.New(t)
	var got bytes.Buffer
	done := make(chan error, 1)
	r := &snapshot.Request{Sink: &got, Done: func(err error) { done <- err }}
	r.Begin = func(snapshot.Start) { r.Decline() }
	n.Snapshots.Request(r)
	require.Equal(t, snapshot.ErrCanceled, <-done)
	require.Zero(t, got.Len())
}

func TestSaveAndReload(t *testing.T) {
	n := snapshottest.New(t)
	n.Set("a", "saved")
	n.Host.SetFunctions(n.Host.Functions().With(n.Host.LoadLibrary([]byte("#!lua name=lib\n"))))
	require.NoError(t, n.Snapshots.SaveCommand())
	poll.Until(t, n.Snapshots.Idle)
	n.Set("a", "lost")
	n.Set("b", "lost")
	n.Host.SetFunctions(new(script.Registry))
	reload(t, n)
	requireValue(t, n, "a", "saved")
	_, found := n.Get("b")
	require.False(t, found)
	require.True(t, n.Host.Functions().Has("lib"))
	stats := n.Snapshots.Stats()
	require.Equal(t, []int64{1, 1, 1}, []int64{stats.Saves, stats.SavedChanges, stats.LoadedKeys})
}

func TestSaveCommandsWhileBusy(t *testing.T) {
	n := snapshottest.New(t)
	h := hold(t, n, snapshot.Form{})
	require.Equal(t, snapshot.ErrSaving, n.Snapshots.SaveCommand())
	_, err := bgsave(n, true, false)
	require.Equal(t, snapshot.ErrSaving, err)
	h.release()
	poll.Until(t, n.Snapshots.Idle)

	h = hold(t, n, snapshot.Form{Base: snapshot.BaseRDB})
	_, err = bgsave(n, false, false)
	require.Equal(t, snapshot.ErrRewrite, err)
	started, err := bgsave(n, true, false)
	require.NoError(t, err)
	require.False(t, started)
	require.NoFileExists(t, n.Config.Path("dbfilename"))
	h.release()
	poll.Until(t, n.Snapshots.Idle)
	require.FileExists(t, n.Config.Path("dbfilename"))

	for _, inExec := range []bool{false, true} {
		started, err = bgsave(n, false, inExec)
		require.NoError(t, err)
		require.Equal(t, !inExec, started)
		poll.Until(t, n.Snapshots.Idle)
	}
	require.Equal(t, int64(3), n.Snapshots.Stats().Saves)
}

func TestCancelBgsave(t *testing.T) {
	n := snapshottest.New(t)
	h := hold(t, n, snapshot.Form{Base: snapshot.BaseRDB})
	_, err := n.Snapshots.CancelBgsave()
	require.Equal(t, snapshot.ErrNotSaving, err)
	_, err = bgsave(n, true, false)
	require.NoError(t, err)
	status, err := n.Snapshots.CancelBgsave()
	require.NoError(t, err)
	require.Equal(t, "Scheduled background saving cancelled", status)
	h.release()
	require.NoError(t, <-h.done)
	poll.Until(t, n.Snapshots.Idle)
	require.NoFileExists(t, n.Config.Path("dbfilename"))
}

// renameFault is a file system whose Rename can be made to fail.
type renameFault struct {
	vfs.FS
	on atomic.Bool
}

func (f *renameFault) Rename(from, to string) error {
	if f.on.Load() {
		return syscall.EIO
	}
	return f.FS.Rename(from, to)
}

func TestFailedSaveKeepsFileAndRefusesWrites(t *testing.T) {
	fs := &renameFault{FS: vfs.OS}
	n := snapshottest.NewOn(t, fs, "--save", "3600 1")
	n.Set("a", "old")
	require.NoError(t, n.Snapshots.Save())
	n.Set("a", "new")
	fs.on.Store(true)
	n.Snapshots.SaveInBackground(false)
	poll.Until(t, n.Snapshots.Idle)
	require.True(t, n.Snapshots.Stats().Failed)
	require.True(t, n.Host.WritesRefused.Load())
	require.NoFileExists(t, filepath.Join(n.Config.String("dir"), snapshot.TempName(os.Getpid())))
	reload(t, n)
	requireValue(t, n, "a", "old")

	fs.on.Store(false)
	require.NoError(t, n.Snapshots.Save())
	require.False(t, n.Host.WritesRefused.Load())
}

func TestFlushAsksForSaveOnlyWithRules(t *testing.T) {
	for _, rules := range []string{"", "3600 1"} {
		n := snapshottest.New(t, "--save", rules)
		var before, after bool
		n.Keyspace.Gate(func() {
			n.Snapshots.FlushedAll()
			if before = n.Snapshots.FlushPending(); before {
				n.Snapshots.SaveFlushed()
			}
			after = n.Snapshots.FlushPending()
		})
		require.Equal(t, rules != "", before)
		require.False(t, after)
		_, err := os.Stat(n.Config.Path("dbfilename"))
		require.Equal(t, before, err == nil)
	}
}

// A process ID says nothing about a node in another container.
func TestSweepKeepsTempFileInUse(t *testing.T) {
	n := snapshottest.New(t)
	file := snapshot.NewDumpFile(n.Snapshots, nil)
	_, err := file.Write([]byte("REDIS"))
	require.NoError(t, err)
	snapshottest.New(t, "--dir", n.Config.String("dir"), "--dbfilename", "other.rdb").Snapshots.SweepTemps()
	require.NoError(t, file.Finish())
}

// DEBUG RELOAD saves while a background save runs, and must load what it has saved.
func TestBackgroundSaveDoesNotReplaceANewerFile(t *testing.T) {
	for _, newName := range []string{"dump.rdb", "other.rdb"} {
		dir := t.TempDir()
		n := snapshottest.New(t, "--dir", dir, "--enable-protected-configs", "yes")
		n.Set("k", "old")
		// The next two requests queue behind this one and share a snapshot, so the sink holds up the file.
		first := hold(t, n, snapshot.Form{})
		saved := make(chan error, 1)
		n.Snapshots.RequestFile(&snapshot.FileRequest{Done: func(_ string, err error) { saved <- err }})
		second := enqueue(t, n, snapshot.Form{})
		first.release()
		<-second.began

		n.Set("k", "new")
		require.NoError(t, n.Config.Set([]config.Pair{{Name: "dbfilename", Value: newName}}, true))
		var err error
		n.Keyspace.Gate(func() { err = n.Snapshots.SaveUnderGate() })
		require.NoError(t, err)
		require.Empty(t, saved)
		second.release()
		require.NoError(t, <-saved)

		reload(t, n)
		requireValue(t, n, "k", "new")
		names, err := vfs.OS.List(dir)
		require.NoError(t, err)
		require.ElementsMatch(t, slices.Compact([]string{"dump.rdb", newName}), names)
	}
}

func TestDiskWaitCoversASave(t *testing.T) {
	t.Parallel()
	fs := stallfs.For(".rdb")
	n := snapshottest.NewOn(t, fs)
	for _, point := range []*stallfs.Point{&fs.Writes, &fs.Syncs} {
		resume := point.Stall(t)
		saved := make(chan error, 1)
		go func() { saved <- n.Snapshots.Save() }()
		poll.Until(t, point.Reached)
		require.Positive(t, n.Snapshots.DiskWait())
		resume()
		require.NoError(t, <-saved)
		require.Zero(t, n.Snapshots.DiskWait())
	}
}

// A save that was requested before a full resynchronization must not replace the received file with an empty one.
func TestSaveDuringALoadIsCanceled(t *testing.T) {
	t.Parallel()
	n := snapshottest.New(t)
	loading := n.Snapshots.StartLoading(false, -1)
	require.ErrorIs(t, n.Snapshots.Save(), snapshot.ErrCanceled)
	loading.End()
	require.NoError(t, n.Snapshots.Save())
}

// A verification of half-loaded data would report a false mismatch.
func TestPostponeRefusesScans(t *testing.T) {
	t.Parallel()
	n := snapshottest.New(t)
	resume := n.Snapshots.Postpone()
	_, err := n.Snapshots.BeginScan()
	require.ErrorIs(t, err, snapshot.ErrBusy)
	resume()
	require.NoError(t, n.Snapshots.Save())
}
