package snapshot

import (
	"errors"
	"io"
	"slices"
	"sync"
	"sync/atomic"

	"clusternode/internal/command/errtext"
	"clusternode/keyspace"
)

// snapshotRun is one snapshot, from its beginning to its end.
type snapshotRun struct {
	// Constant once it has begun.
	image
	snap *keyspace.Snapshot

	outs []*snapshotOut
	file *dumpFile // nil: no file is written

	mu    sync.Mutex
	files []*FileRequest // guarded by mu: who wants the file; nil once they are told
	over  bool           // guarded by mu: nobody may take part any more

	peak atomic.Int64 // bytes of the longest queue of pre-images
	turn turn
}

// snapshotOut is one of those who get the bytes.
type snapshotOut struct {
	w        io.Writer
	r        *Request // nil: the file
	canceled *atomic.Bool
	err      error
}

// add takes a request in; the world is stopped.
func (run *snapshotRun) add(w *wish) {
	if w.file != nil {
		run.files = append(run.files, w.file)
		if w.file.Begin != nil {
			w.file.Begin(run.at)
		}
		if run.file == nil {
			run.file = newDumpFile(run.s, &run.at)
			run.outs = append(run.outs, &snapshotOut{w: run.file, canceled: &run.file.canceled})
		}
		if run.s.awaitsData() {
			run.file.cancel()
		}
		return
	}
	run.outs = append(run.outs, &snapshotOut{w: w.sink.Sink, r: w.sink, canceled: &w.sink.canceled})
	run.turn.sends = run.turn.sends || w.sink.Form.Base == NoBase
	if w.sink.Buffered != nil {
		run.turn.buffered = w.sink.Buffered
	}
	if ends := w.sink.PieceEnds; ends != nil {
		run.pieceEnds = func() error {
			defer run.rest()
			return ends(run.s.host.Load().busy() && !run.turn.urgent)
		}
	}
	if w.sink.Begin != nil {
		w.sink.Begin(run.at)
	}
}

// takeIn lets a request take part in the file that is being written. The history that
// the file belongs to may have got another name since it was begun.
func (run *snapshotRun) takeIn(r *FileRequest) bool {
	run.mu.Lock()
	defer run.mu.Unlock()
	at := run.at
	at.ID = run.s.repl.Identity().ID
	if run.file == nil || run.over || run.file.canceled.Load() || !r.Join(at) {
		return false
	}
	run.files = append(run.files, r)
	return true
}

// abandonFile cancels the file if all requests for it were withdrawn, and reports whether it did.
func (run *snapshotRun) abandonFile() bool {
	run.mu.Lock()
	defer run.mu.Unlock()
	wanted := slices.ContainsFunc(run.files, func(r *FileRequest) bool { return !r.withdrawn.Load() })
	if run.file == nil || run.over || wanted {
		return false
	}
	return !run.file.canceled.Swap(true)
}

// interrupt ends the requests that allow it. The caller holds the gate.
func (run *snapshotRun) interrupt() {
	for _, o := range run.outs {
		if o.r != nil && o.r.Interrupt != nil {
			o.r.Interrupt()
		}
	}
}

// shut lets nobody else take part: the history of replication does not go on from the data in the file.
func (run *snapshotRun) shut() {
	run.mu.Lock()
	run.over = true
	run.mu.Unlock()
}

// take writes the snapshot and tells everybody how it went.
func (run *snapshotRun) take() {
	s := run.s
	background := run.forBackground()
	if background {
		s.saves.began()
		s.logSaving()
	}
	err := run.image.write(run)
	if errors.Is(err, keyspace.ErrSnapshotClosed) {
		err = errtext.ErrStopping
	}
	run.snap.Close()
	var fileErr error
	for _, o := range run.outs {
		if o.err == nil {
			o.err = err
		}
		if o.err != nil && o.canceled.Load() {
			o.err = ErrCanceled
		}
		if o.r == nil {
			fileErr = run.file.finish(o.err)
		}
	}
	run.mu.Lock()
	run.over = true
	files := run.files
	run.mu.Unlock()
	if run.form.Base == BaseRDB || run.form.Base == BaseCommands {
		s.reportPersisted()
	}
	if run.form.Base == NoBase {
		s.snapshotEnded(run)
	}
	if run.file != nil {
		s.fileEnded(&run.image, fileErr, background)
	}
	s.snaps.mu.Lock()
	s.snaps.run = nil
	s.snaps.shown.Store(nil)
	s.snaps.mu.Unlock()
	for _, o := range run.outs {
		if o.r != nil {
			o.r.Done(o.err)
		}
	}
	save := false
	for _, r := range files {
		r.Done(run.path(), fileErr)
		save = save || r.save
	}
	if run.file != nil && fileErr == nil && !save && !s.awaitsData() {
		s.dropSyncFile(run.file.path)
	}
}

// forBackground reports whether a file is written for others than SAVE.
func (run *snapshotRun) forBackground() bool {
	run.mu.Lock()
	defer run.mu.Unlock()
	return slices.ContainsFunc(run.files, func(r *FileRequest) bool { return r.background || !r.save })
}

func (run *snapshotRun) path() string {
	if run.file == nil {
		return ""
	}
	return run.file.path
}

// Write gives bytes to everybody who is left.
func (run *snapshotRun) Write(b []byte) (int, error) {
	left := 0
	for _, o := range run.outs {
		if o.err != nil {
			continue
		}
		if o.canceled.Load() {
			o.err = ErrCanceled
			continue
		}
		if _, o.err = o.w.Write(b); o.err == nil {
			left++
		}
	}
	run.rest()
	if left == 0 {
		return 0, errNoSinks
	}
	return len(b), nil
}

// rest records the peak of the queue, and leaves CPU time to clients.
func (run *snapshotRun) rest() {
	p := run.snap.Progress()
	run.peak.Store(max(run.peak.Load(), p.Queued+p.Spilled))
	run.turn.giveWay()
}
