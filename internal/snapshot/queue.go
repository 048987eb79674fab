package snapshot

import (
	"context"
	"errors"
	"io"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"clusternode/internal/command/errtext"
	"clusternode/internal/observe/activity"
	"clusternode/internal/sys/chans"
	"clusternode/internal/sys/osproc"
	"clusternode/keyspace"
	"clusternode/slots"
)

// One snapshot is taken at a time, for everybody who wants the same at the moment
// when it begins: the file that BGSAVE writes, and replicas. Under the gate the
// stream's offset is fixed, the keyspace begins its snapshot, and whoever shares
// it is told. Then a goroutine writes the RDB once and gives the bytes to all of
// them. One that fails leaves the others alone; when none is left the snapshot
// ends.

// Form is what an RDB has in it. Equal forms share a snapshot.
type Form struct {
	Version             int        // of the format; 0: what rdb-version says
	NoKeys, NoFunctions bool       // left out
	Base                BaseForm   // of the append-only file
	Slots               *slots.Set // only these; nil: all
}

// BaseForm says whether a snapshot is the base of the append-only file, and how it is
// written.
type BaseForm uint8

const (
	NoBase BaseForm = iota
	BaseRDB
	BaseCommands
	SlotCommands // not for a file: the commands that make the keys of slots that move
	BaseArchive  // an RDB for the archive, which compresses it
)

// Start is the moment of a snapshot.
type Start struct {
	Offset int64  // of the stream: everything up to it is in the data
	ID     string // of the stream's history
	DB     int    // database that the stream is at then
}

// Request asks for a snapshot.
type Request struct {
	Form Form
	// Begin is called under the gate when the snapshot begins; nil: nobody.
	Begin func(at Start)
	// Sink gets the RDB, on the snapshot's goroutine. It may block: that holds up
	// those who share the snapshot, and nobody else. An error ends this request.
	Sink io.Writer
	// PieceEnds is called like Sink when that has got some whole commands; nil: nobody.
	// busy reports whether the node is serving clients, and the snapshot can afford to wait.
	PieceEnds func(busy bool) error
	// Buffered returns the bytes of writes that are kept until the snapshot ends. The snapshot speeds up as they grow.
	// If it is nil, all writes to the replication stream count.
	Buffered func() int64
	// Interrupt is called under the gate when a full resynchronization waits for the running snapshot. It must make
	// Sink return, and cancel the request. If it is nil, the snapshot runs to its end, as one that retains keys must.
	Interrupt func()
	// Done is called once, with no lock held: nil says that Sink has everything.
	// It is called also for a request whose snapshot never began.
	Done func(err error)

	canceled atomic.Bool
}

// Decline withdraws the request from within its Begin. Sink gets nothing, and Done gets ErrCanceled.
func (r *Request) Decline() { r.canceled.Store(true) }

// Canceled reports whether the request was canceled or declined.
func (r *Request) Canceled() bool { return r.canceled.Load() }

// FileRequest asks for the next dump file.
type FileRequest struct {
	Begin func(at Start) // as Request.Begin
	// Join is asked when a file is being written already: true takes part in it.
	// nil: never. It is called with a short mutex held.
	Join func(at Start) bool
	// Done gets the file's path. The file is that snapshot while done runs; it may
	// be replaced or removed afterwards.
	Done       func(file string, err error)
	save       bool // it is to stay: not for replicas only
	background bool // not SAVE: an error keeps the node from taking writes

	withdrawn atomic.Bool
}

var (
	// ErrCanceled ends a request or an RDB file that was canceled.
	ErrCanceled = errors.New("the snapshot was canceled")
	errNoSinks  = errors.New("the snapshot has no remaining consumers")
)

// snapshots is who wants one, and the one that is being taken.
type snapshots struct {
	mu      sync.Mutex
	queue   []*wish      // guarded by mu
	run     *snapshotRun // guarded by mu
	scan    *Scan        // guarded by mu
	working bool         // guarded by mu: a goroutine serves the queue, or is about to
	stopped bool         // guarded by mu
	// last is closed when the keyspace can take another one; nil: it can. Guarded
	// by mu.
	last <-chan struct{}

	shown     atomic.Pointer[snapshotRun] // run, for INFO
	postponed atomic.Bool                 // see Postpone
}

// wish is one request: sink or file is set.
type wish struct {
	sink *Request
	file *FileRequest
}

func (w *wish) form() Form {
	if w.file != nil {
		return Form{}
	}
	return w.sink.Form
}

func (w *wish) fail(err error) {
	if w.file != nil {
		w.file.Done("", err)
		return
	}
	w.sink.Done(err)
}

// Request asks for a snapshot and returns at once.
func (s *Service) Request(r *Request) { s.wish(&wish{sink: r}) }

// RequestFile asks for a dump file and returns at once.
func (s *Service) RequestFile(r *FileRequest) {
	run := s.snaps.current()
	if run == nil || r.Join == nil || !run.takeIn(r) {
		s.wish(&wish{file: r})
	}
}

// WithdrawFile says that the file is no longer needed. As in Redis, a save that nobody else waits for
// is canceled, unless the node has save rules. Done is still called.
func (s *Service) WithdrawFile(r *FileRequest) {
	t := &s.snaps
	r.withdrawn.Store(true)
	t.mu.Lock()
	at := slices.IndexFunc(t.queue, func(w *wish) bool { return w.file == r })
	if at >= 0 {
		t.queue = slices.Delete(t.queue, at, at+1)
		go activity.File(func() { r.Done("", ErrCanceled) })
	}
	run := t.run
	t.mu.Unlock()
	if run == nil || s.HasSaveRules() || !run.abandonFile() {
		return
	}
	s.log.Notice("Canceling the background save, because no replica waits for it any more.")
	if len(run.outs) == 1 {
		run.turn.cancel()
	}
}

// current is the snapshot that is being taken, nil if there is none.
func (t *snapshots) current() *snapshotRun {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.run
}

func (s *Service) wish(w *wish) {
	t := &s.snaps
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.stopped {
		go activity.File(func() { w.fail(errtext.ErrStopping) })
		return
	}
	t.cancelScanLocked()
	t.queue = append(t.queue, w)
	if !t.working {
		t.working = true
		s.tasks.Go(func() { activity.File(s.takeSnapshots) })
	}
}

// Cancel takes a request back. Its done is called soon, unless it was
// already; its sink has to return from a Write that is under way.
func (s *Service) Cancel(r *Request) {
	t := &s.snaps
	r.canceled.Store(true)
	t.mu.Lock()
	at := slices.IndexFunc(t.queue, func(w *wish) bool { return w.sink == r })
	if at >= 0 {
		t.queue = slices.Delete(t.queue, at, at+1)
		go activity.File(func() { r.Done(ErrCanceled) })
	}
	run := t.run
	t.mu.Unlock()
	if run != nil && len(run.outs) == 1 && run.outs[0].r == r { // nobody else wants it
		run.turn.cancel()
	}
}

// Postpone keeps requests waiting and refuses scans until resume is called. Call it before the keyspace becomes
// incomplete. A snapshot that has begun is not affected. Calls must not overlap.
func (s *Service) Postpone() (resume func()) {
	s.snaps.postponed.Store(true)
	return func() { s.snaps.postponed.Store(false) }
}

// Quiesce is Postpone, but also cancels a save or a scan, calls Request.Interrupt, and waits until no snapshot holds
// the keyspace. It fails if ctx ends first. The caller holds no lock.
func (s *Service) Quiesce(ctx context.Context) (resume func(), err error) {
	resume = s.Postpone()
	s.ks.Gate(func() { // a snapshot that was beginning has begun now
		s.CancelScan()
		if run := s.snaps.current(); run != nil {
			run.interrupt()
		}
	})
	s.CancelSave("Canceling the RDB save in progress, because a full resynchronization replaces the data")
	s.snaps.mu.Lock()
	last := s.snaps.last
	s.snaps.mu.Unlock()
	if last == nil {
		return resume, nil
	}
	select {
	case <-last:
		return resume, nil
	case <-ctx.Done():
		resume()
		return nil, ctx.Err()
	}
}

// Running reports whether one is being taken, or is about to be.
func (s *Service) Running() bool {
	t := &s.snaps
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.run != nil || len(t.queue) > 0
}

// Queued reports whether a request waits for the next snapshot.
func (s *Service) Queued() bool {
	t := &s.snaps
	t.mu.Lock()
	defer t.mu.Unlock()
	return len(t.queue) > 0
}

// Idle reports whether no snapshot is requested and the last one has released the keyspace.
func (s *Service) Idle() bool {
	t := &s.snaps
	t.mu.Lock()
	defer t.mu.Unlock()
	return !t.working && ended(t.last)
}

// SavingRDB reports whether one is taken, or is about to be, that is not for the
// append-only file.
func (s *Service) SavingRDB() bool {
	t := &s.snaps
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.run != nil && t.run.form.Base == NoBase || slices.ContainsFunc(t.queue, func(w *wish) bool { return w.form().Base == NoBase })
}

// archiving reports whether a snapshot for the archive is running or requested.
func (t *snapshots) archiving() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.run != nil && t.run.form.Base == BaseArchive || slices.ContainsFunc(t.queue, func(w *wish) bool { return w.form().Base == BaseArchive })
}

// TransferWaits reports whether a replica or a slot migration waits for the next snapshot.
func (s *Service) TransferWaits() bool {
	t := &s.snaps
	t.mu.Lock()
	defer t.mu.Unlock()
	return slices.ContainsFunc(t.queue, func(w *wish) bool {
		if w.file != nil {
			return !w.file.save
		}
		return w.form().Base == NoBase || w.form().Base == SlotCommands
	})
}

// saveNowUnderGate begins a snapshot for a file at this very moment, if none is
// being taken or asked for; else it waits for its turn. The world is stopped.
func (s *Service) saveNowUnderGate(r *FileRequest) {
	t := &s.snaps
	applied := s.replica == nil || s.replica.Promised() == 0
	t.mu.Lock()
	free := applied && !t.working && !t.stopped && ended(t.last)
	t.working = t.working || free
	t.mu.Unlock()
	if !free {
		s.wish(&wish{file: r})
		return
	}
	t.mu.Lock()
	t.queue = append(t.queue, &wish{file: r})
	t.mu.Unlock()
	run := s.beginSnapshot()
	s.tasks.Go(func() {
		if run != nil {
			osproc.Aside(func() { activity.File(run.take) })
		}
		activity.File(s.takeSnapshots)
	})
}

func ended(c <-chan struct{}) bool { return c == nil || chans.IsClosed(c) }

// snapshotRetry is how long somebody who found the keyspace busy waits.
const snapshotRetry = 10 * time.Millisecond

// takeSnapshots serves the queue until it is empty.
func (s *Service) takeSnapshots() {
	t := &s.snaps
	for {
		t.mu.Lock()
		if len(t.queue) == 0 {
			t.working = false
			t.mu.Unlock()
			return
		}
		last := t.last
		t.mu.Unlock()
		if last != nil {
			<-last
		}
		if s.replica != nil {
			s.replica.AwaitApplied(s.stopping)
		}
		var run *snapshotRun
		s.ks.Gate(func() { run = s.beginSnapshot() })
		if run == nil { // somebody else's is open, snapshots are postponed, or all went away
			time.Sleep(snapshotRetry)
			continue
		}
		osproc.Aside(func() { activity.File(run.take) })
	}
}

// beginSnapshot begins the snapshot that the first in the queue wants, for all
// who want the same; the world is stopped. nil: it cannot begin now.
func (s *Service) beginSnapshot() *snapshotRun {
	t := &s.snaps
	form, some := t.next()
	if !some || t.postponed.Load() {
		return nil
	}
	snap, err := s.ks.Snapshot(keyspace.SnapshotOptions{Dir: s.cfg.String("dir"), Slots: form.Slots})
	if err != nil {
		return nil
	}
	run := &snapshotRun{image: s.newImage(), snap: snap, turn: s.newTurn(snap)}
	run.turn.moves = form.Base == SlotCommands
	run.size = snap.Keys
	run.each = run.turn.each
	run.canceled = run.turn.canceled.Load
	group := t.take(snap.Done(), form)
	if len(group) == 0 { // they went away
		snap.Close()
		return nil
	}
	run.form = form
	for _, w := range group {
		run.add(w)
	}
	run.known = s.repl.PositionKnown() // somebody may have begun a backlog
	t.mu.Lock()
	defer t.mu.Unlock()
	t.run = run
	t.shown.Store(run)
	if t.stopped || ended(s.stopping) { // a script may have been abandoned halfway
		snap.Close()
	}
	return run
}

// next is the form that the first in the queue wants. It reports false if nobody wants one.
func (t *snapshots) next() (form Form, some bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if len(t.queue) == 0 {
		return form, false
	}
	return t.queue[0].form(), true
}

// take takes those out of the queue who want that form. until tells when the keyspace can
// take the next snapshot.
func (t *snapshots) take(until <-chan struct{}, form Form) (group []*wish) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.last = until
	var rest []*wish
	for _, w := range t.queue {
		if w.form() == form {
			group = append(group, w)
		} else {
			rest = append(rest, w)
		}
	}
	t.queue = rest
	return group
}

// Stop ends the one that is being taken, and takes no more. It also
// cancels the load in progress.
func (s *Service) Stop() {
	t := &s.snaps
	t.mu.Lock()
	queue, run := t.queue, t.run
	t.queue, t.stopped = nil, true
	t.cancelScanLocked()
	t.mu.Unlock()
	for _, w := range queue {
		w.fail(errtext.ErrStopping)
	}
	if run != nil {
		run.turn.cancel()
	}
	if l := s.loads.now.Load(); l != nil {
		l.Cancel(errtext.ErrStopping)
	}
}

// RefuseJoins lets no replica take part in the snapshot that is being written.
func (s *Service) RefuseJoins() {
	if run := s.snaps.current(); run != nil {
		run.shut()
	}
}
