package replica

import (
	"cmp"
	"context"
	"errors"
	"io"
	"runtime/debug"

	"clusternode/internal/appendonly"
	"clusternode/internal/command/errtext"
	"clusternode/internal/observe/activity"
	"clusternode/internal/snapshot"
	"clusternode/internal/sys/osproc"
	"clusternode/internal/vfs"
	"clusternode/replication"
)

// A synchronous replica may have the only copy of committed writes, so it has a complete copy at every moment:
//
//  1. It receives the snapshot into a file, checks it and syncs it. The data must fit into memory in the place of
//     the old data. Until then nothing has changed.
//  2. It makes that file the one that a restart loads.
//  3. It frees the old data, and loads the file.
//
// Steps 2 and 3 cannot be canceled, and a role change waits for them. If the load fails, the node ends, because it
// would otherwise count as an empty member of its shard.

// startFile is a snapshot on its way to become what a restart loads: the RDB file, or the base of the AOF.
type startFile interface {
	io.Writer
	// Sync brings the complete file to the disk.
	Sync() error
	// Commit makes it the file that a restart loads, and opens it for reading.
	Commit() (vfs.File, error)
	// End removes the file unless it was committed.
	End()
}

var (
	errAOFSwitched  = errors.New("appendonly has changed during the full resynchronization")
	errShuttingDown = errors.New("the snapshot of the master is not loaded, because the node is shutting down")
)

// mayReplace returns an error if step 2 must not begin. A shutdown would have to wait for the load, and save again.
func (f *follower) mayReplace() error {
	switch l := f.link; {
	case f.leaving.Load():
		return ErrHalted
	case l.shuttingDown != nil && l.shuttingDown():
		return errShuttingDown
	}
	return nil
}

// replaceThroughDisk performs those steps. After a diskError, the node still has its old data.
func (f *follower) replaceThroughDisk(
	wire *replication.Wire, in *payloadReader, a replication.Answer, primaryUses int64,
) error {
	l := f.link
	appendOnly := l.cfg.Bool("appendonly")
	file, turnAOF, err := f.newStartFile(appendOnly)
	switch {
	case errors.Is(err, appendonly.ErrNoBaseNow): // it says nothing about the disk
		return err
	case err != nil:
		return diskError{err}
	}
	defer activity.File(file.End)
	checked, err := f.receiveChecked(in, file)
	if err != nil {
		return err
	}
	defer f.keepAwake(wire)()
	if f.room.checksumOnly { // a collection has counted only with its size in the file
		backlog := l.cfg.Int("repl-backlog-size") // the primary's is usually the same
		checked.PlainBytes = max(checked.PlainBytes, primaryUses-backlog-checked.IndexBytes)
	}
	if err := l.requireMemory(checked, primaryUses); err != nil {
		return err
	}
	if err := f.mayReplace(); err != nil {
		return err
	}
	if err := f.beforeReplace(checked.Keys, f.canUseMemory(primaryUses)); err != nil {
		return err
	}
	if err := f.mayReplace(); err != nil { // retention takes a while, and Quiesce would cancel the final save
		return err
	}
	resume, err := l.snaps.Quiesce(f.ctx) // a snapshot would keep the old data in memory
	if err != nil {
		return ErrHalted
	}
	defer func() {
		if l.snaps.CurrentLoad() == nil { // otherwise the node is ending with an empty keyspace
			resume()
		}
	}()
	if l.cfg.Bool("appendonly") != appendOnly {
		return errAOFSwitched
	}

	l.sync.replacing.Lock()
	defer l.sync.replacing.Unlock()
	if err := f.mayReplace(); err != nil {
		return err
	}
	loading, rewrites := l.snaps.StartLoading(false, in.p.Offset()), l.rewrites()
	at := snapshot.Start{Offset: a.Offset, ID: a.ID, DB: max(checked.StreamDB, 0)}
	committed, err := f.commit(file, at, turnAOF)
	if err != nil {
		loading.End()
		return err
	}
	defer committed.Close()
	if err := f.loadCommitted(committed, loading, a, rewrites); err != nil {
		return err // the file is the only copy, so it stays
	}
	l.dropReceived()
	return nil
}

// newStartFile creates the file. Call turnAOF under the gate when the stream has been reset to the snapshot's offset.
func (f *follower) newStartFile(appendOnly bool) (file startFile, turnAOF func(snapshot.Start), err error) {
	l := f.link
	activity.File(func() {
		if !appendOnly {
			file, err = l.newReceivedFile()
			turnAOF = func(at snapshot.Start) { l.aof.Replaced(nil, at) }
			return
		}
		base, failure := l.aof.ReceiveOnlyCopy(f.ctx)
		file, turnAOF, err = base, base.Turn, failure
	})
	return file, turnAOF, err
}

// receiveChecked is step 1.
func (f *follower) receiveChecked(in *payloadReader, file startFile) (checked snapshot.Checked, err error) {
	out, guard := &watchedWriter{w: file}, f.link.newMemoryGuard(in)
	source, decode := io.Reader(in), !f.room.checksumOnly
	if decode || f.link.storesInMemory() {
		source = guard
	}
	depth := snapshot.CheckSize
	if decode {
		depth = snapshot.CheckValues
	}
	osproc.Aside(func() {
		activity.File(func() {
			if checked, err = f.link.check(in, io.TeeReader(source, out), depth); err == nil {
				out.err = file.Sync()
			}
		})
	})
	switch {
	case out.err != nil:
		return checked, diskError{out.err}
	case guard.tripped && !decode:
		return checked, diskError{errors.New("dir is in memory, of which too little is left")}
	case guard.tripped:
		f.room.checksumOnly = true
		return checked, errtext.Wording("There is too little memory to check the values of the snapshot beside the " +
			"old data. The next attempt verifies only its structure and checksum")
	}
	return checked, err
}

// watchedWriter remembers the first error of w, which the reader that copies to it reports as one of its own.
type watchedWriter struct {
	w   io.Writer
	err error
}

func (w *watchedWriter) Write(b []byte) (int, error) {
	n, err := w.w.Write(b)
	w.err = cmp.Or(w.err, err)
	return n, err
}

// commit is step 2. The AOF takes its position from the stream, so the node has the snapshot's replication ID and
// offset from here on. Clients get LOADING, and no snapshot can begin.
func (f *follower) commit(file startFile, at snapshot.Start, turnAOF func(snapshot.Start)) (vfs.File, error) {
	l := f.link
	var old snapshot.Start
	var oldID replication.Identity
	if !f.during(func() {
		old, oldID = snapshot.Start{Offset: l.repl.Stream.Offset(), DB: l.repl.Stream.DB()}, l.repl.Identity()
		l.data.SetHollow(true)
		l.node.DisconnectReplicas("the dataset is being replaced")
		l.moveStream(at, replication.NewIdentity(at.ID))
		turnAOF(at)
	}) {
		return nil, ErrHalted
	}
	var committed vfs.File
	var err error
	activity.File(func() { committed, err = file.Commit() })
	if err == nil {
		return committed, nil
	}
	f.during(func() {
		l.data.SetHollow(false)
		l.moveStream(old, oldID)
		l.aof.Replaced(nil, old)
	})
	return nil, diskError{err}
}

// loadCommitted is step 3. rewrites is the number of AOF rewrites before step 2.
func (f *follower) loadCommitted(file vfs.File, loading *snapshot.Loading, a replication.Answer, rewrites int64) error {
	l := f.link
	defer context.AfterFunc(f.ctx, func() { loading.Cancel(errtext.ErrStopping) })()
	err := ErrHalted
	if f.flush(func() {}) {
		debug.FreeOSMemory() // the garbage of the check and of the old data
		l.log.Notice("MASTER <-> REPLICA sync: Loading DB in memory")
		options := snapshot.LoadOptions{KeepExpired: true, Loading: loading, LowPriority: true}
		st, result, loadErr := l.snaps.Load(file, loading.Size, options)
		osproc.DropCache(file)
		if err = loadErr; err == nil {
			f.origin = origin{dialect: result.Dialect}
			err = f.adopt(st, &result, a, func() {
				activity.File(l.writeLog.Resynchronized)
				l.repaired(rewrites)
			})
		}
	}
	switch {
	case err == nil, f.over.Load():
		loading.End()
	case !errors.Is(err, errtext.ErrStopping):
		loading.Fail(errtext.Phrase("Fatal error loading the snapshot of the master, which has replaced the old data "+
			"on disk: %v. Exiting.", err))
	}
	return err
}
