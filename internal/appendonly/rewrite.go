package appendonly

import (
	"errors"
	"math"
	"os"
	"sync"
	"time"

	"clusternode/aof"
	"clusternode/config"
	"clusternode/internal/command/errtext"
	"clusternode/internal/netx"
	"clusternode/internal/observe/activity"
	"clusternode/internal/snapshot"
	"clusternode/replication"
)

// A rewrite takes a snapshot, which becomes the next base. At its moment, under the
// gate, the writer gets a turn: from that offset of the stream on it writes the next
// increment. When the base is whole, the files from before can go.

// aofRewrite is one rewrite.
type aofRewrite struct {
	// Constant.
	a     *AOF
	log   *aof.Log
	w     *Writer // nil: the file is off, and gets a base only
	fresh bool    // nothing that is there counts any more
	form  snapshot.BaseForm
	asked time.Time
	end   func(error) // is told how it ended; nil: nobody
	wish  *snapshot.Request
	begun chan struct{} // closed when its snapshot has begun, or never will
	once  sync.Once     // closes begun

	linked    bool   // see linked_base.go
	writtenID string // the replication ID of the base's last write, if that is not at.ID

	// Set under the gate when it begins.
	at     snapshot.Start
	cursor *replication.Cursor // of a fresh one: where its increment begins

	base *aof.Base // the snapshot's, until that is done

	// The writer's.
	from    int64 // the increment that begins with the base; 0: it has not begun
	failure error // of the turn
}

// rewrites is what is known of them.
type rewrites struct {
	run   *aofRewrite // nil: none is under way or asked for
	began bool        // its snapshot is being taken
	waits bool        // it was asked for during another snapshot or in a transaction
	last  int64       // s that the last one took; -1: there was none
	count int64
	fails int64 // since the last good one
	tried time.Time
}

// inProgress reports whether clients see a rewrite as running. One that has nothing to wait for counts from its
// request on, as in Redis: backup scripts copy the files as soon as aof_rewrite_in_progress is 0.
func (t *rewrites) inProgress() bool { return t.run != nil && (t.began || !t.waits) }

// rewriteAOF asks for a rewrite. w is nil if the file is off. It reports false if one is
// under way, or there is nothing to write.
func (a *AOF) rewriteAOF(w *Writer, fresh bool, end func(error)) bool {
	if a.hollow.Load() {
		return false
	}
	r := &aofRewrite{a: a, w: w, fresh: fresh, form: snapshot.BaseRDB, asked: time.Now(), end: end, begun: make(chan struct{})}
	if !a.settings.preamble.True() {
		r.form = snapshot.BaseCommands
	}
	if w != nil {
		r.log = w.l
	} else {
		var err error
		activity.File(func() { r.log, err = a.openAOF() })
		if err != nil {
			a.log.Warning("%v", err)
			return false
		}
	}
	t := &a.rewrites
	a.mu.Lock()
	defer a.mu.Unlock()
	if t.run != nil {
		return false
	}
	t.run, t.began, t.waits, t.tried = r, false, a.snaps.Running(), r.asked
	r.wish = &snapshot.Request{Form: snapshot.Form{Base: r.form}, Begin: r.begin, Sink: r, Done: r.finish}
	a.snaps.Request(r.wish)
	return true
}

// RewriteStrayed has the file written anew for what clients have changed while the node was a replica, which was in no stream.
func (a *AOF) RewriteStrayed() {
	w := a.Current()
	if w == nil {
		return
	}
	a.tasks.Go(func() {
		for w == a.Current() {
			end := make(chan error, 1)
			if a.rewriteAOF(w, false, func(err error) { end <- err }) && <-end == nil {
				return
			}
			if !netx.Sleep(a.stopping, aofRetry) {
				return
			}
		}
	})
}

// begin fixes where the next increment begins; the world is stopped.
func (r *aofRewrite) begin(at snapshot.Start) {
	// Since the request, a full resynchronization or DEBUG LOADAOF may have flushed the data.
	reloading := r.a.starting.Load() && !r.fresh
	if r.a.hollow.Load() || reloading {
		r.wish.Decline()
		return
	}
	r.at = at
	t := &r.a.rewrites
	r.a.mu.Lock()
	t.began = true
	r.a.mu.Unlock()
	r.a.log.Notice("Background append only file rewriting started by pid %d", os.Getpid())
	if r.w != nil {
		r.turnWriter()
	}
	r.markBegun()
}

func (r *aofRewrite) markBegun() { r.once.Do(func() { close(r.begun) }) }

// turnWriter makes the writer begin the next increment at r.at; the world is stopped.
func (r *aofRewrite) turnWriter() {
	if r.fresh {
		r.cursor, _ = r.a.repl.Stream.CursorAt(r.at.Offset) // there is always a place at the end
	}
	r.w.turns.Store(r)
	r.w.ring()
}

// Write takes the snapshot's bytes.
func (r *aofRewrite) Write(b []byte) (n int, err error) {
	if r.base == nil {
		if r.base, err = r.log.NewBase(r.form == snapshot.BaseRDB); err != nil {
			return 0, err
		}
		r.base.Gradual = r.a.settings.gradual.True()
	}
	return r.a.snaps.CacheFiles().Write(r.base, b)
}

// finish is called when the snapshot is over.
func (r *aofRewrite) finish(err error) {
	if r.base == nil && err == nil { // no keys, and so no commands
		_, err = r.Write(nil)
	}
	if r.base != nil {
		err = r.base.Finish(err)
	}
	if err == nil && r.w != nil && !r.fresh {
		r.a.archive.AwaitUpload(r.at.Offset)
	}
	r.adopt(err)
}

// adopt makes the finished base that of the log, unless err says why there is none.
func (r *aofRewrite) adopt(err error) {
	if err == nil && !r.fresh && r.a.snaps.FilesFrozen() {
		err = snapshot.ErrCanceled
	}
	switch {
	case r.w == nil && err == nil:
		if err = r.log.Adopt(r.base, math.MaxInt64); err == nil {
			r.a.sweepAOF(r.log)
		}
	case r.w != nil:
		if !r.w.do(func() { err = r.w.adopt(r, err) }) {
			err = errtext.ErrStopping
		}
	}
	if err != nil && r.base != nil {
		r.base.Discard()
	}
	r.over(err)
}

// adopt ends a rewrite on the writer's side: err is how the snapshot ended.
func (w *Writer) adopt(r *aofRewrite, err error) error {
	if err == nil && r.from == 0 && r.failure == nil {
		w.triedAt = time.Time{}
		w.work() // up to the turn
	}
	w.turns.CompareAndSwap(r, nil)
	if r.fresh {
		w.asked = false
	}
	if err == nil {
		err = r.failure
	}
	if err == nil && r.from == 0 {
		err = errtext.Wording("earlier changes could not be written to the AOF")
	}
	if err == nil {
		err = w.l.Adopt(r.base, r.from)
	}
	if err != nil {
		w.triedAt = time.Now()
		if r.fresh && w.a.failing.Load() && w.a.repl.Replica.Load() {
			w.rest(time.Since(r.asked))
		}
		if r.fresh && w.a.outdated.Load() && !w.a.repl.Replica.Load() && !r.wish.Canceled() {
			w.fail(err) // a restart would lose every write
		}
		return err
	}
	w.a.sweepAOF(w.l)
	w.count()
	w.a.base.Store(w.l.Size())
	if r.fresh && !w.c.Lost() {
		w.fresh = false
		w.switchedOn.Store(false)
		w.settle()
		w.a.outdated.Store(false)
	}
	return nil
}

// sweepAOF removes the files that a rewrite has replaced, if they are not to be kept.
func (a *AOF) sweepAOF(l *aof.Log) {
	if a.settings.keepHistory.True() {
		return
	}
	if err := l.Sweep(); err != nil {
		a.log.Warning("Can't remove an old AOF file: %v", config.Reason(err))
	}
}

// over notes how it ended.
func (r *aofRewrite) over(err error) {
	defer r.markBegun()
	a := r.a
	a.snaps.CacheFiles().Reclaim(err)
	unwanted := r.wish.Canceled() || err != nil && a.snaps.FilesFrozen()
	a.mu.Lock()
	t := &a.rewrites
	t.run, t.began = nil, false
	t.last = int64(time.Since(r.asked) / time.Second)
	switch {
	case err == nil:
		t.count++
		t.fails = 0
	case !unwanted && (r.fresh || !r.linked):
		t.fails++
	}
	a.mu.Unlock()
	switch {
	case r.linked: // the save logs its result, and the next one tries again
	case err == nil:
		r.a.log.Notice("Background AOF rewrite terminated with success")
		r.a.log.Notice("Background AOF rewrite finished successfully")
	case unwanted:
		r.a.log.Notice("Background AOF rewrite canceled")
	default:
		r.a.log.Warning("Background AOF rewrite terminated with error: %v", config.Reason(err))
	}
	if r.end != nil {
		r.end(err)
	}
}

// giveUpRewrite ends a rewrite that nobody wants any more.
func (a *AOF) giveUpRewrite() {
	a.mu.Lock()
	r := a.rewrites.run
	a.mu.Unlock()
	if r != nil {
		a.snaps.Cancel(r.wish)
	}
}

const (
	// freeTries is how many rewrites may fail before the next waits, and retryMost how
	// long it waits at most.
	freeTries = 3
	retryMost = time.Hour
)

// mayTry reports whether the last failure is long enough ago for a rewrite that nobody
// asked for. As Redis 7 does it: a minute after the third, then twice as long each time.
func (t *rewrites) mayTry(now time.Time) bool {
	if t.fails < freeTries {
		return true
	}
	wait := netx.Backoff(int(t.fails-freeTries), time.Minute, retryMost)
	return now.Sub(t.tried) >= wait
}

// RewriteIfDue begins a rewrite when the file has grown as much as
// auto-aof-rewrite-percentage says; cron calls it.
func (a *AOF) RewriteIfDue() {
	size, base, percentage := a.size.Load(), max(a.base.Load(), 1), a.settings.percentage.Load()
	if percentage == 0 || size < a.settings.least.Load() {
		return
	}
	growth := size*100/base - 100
	if growth < percentage || a.snaps.Running() {
		return
	}
	a.mu.Lock()
	w, may := a.writer, a.rewrites.run == nil && a.rewrites.mayTry(time.Now())
	a.mu.Unlock()
	if w == nil || !may {
		return
	}
	a.log.Notice("Starting automatic rewriting of AOF on %d%% growth", growth)
	a.rewriteInDir(w)
}

// Reasons why RewriteCommand has not asked for a rewrite.
var (
	ErrRewriteRunning = errors.New("an AOF rewrite is in progress")
	errCannotRewrite  = errors.New("the AOF cannot be rewritten now")
)

// Rewrite is RewriteCommand outside a transaction.
func (a *AOF) Rewrite() error {
	_, err := a.RewriteCommand(false)
	return err
}

// RewriteCommand is BGREWRITEAOF. A rewrite that has nothing to wait for has begun when it returns; any other is
// scheduled. Unless inExec, the caller must be outside the keyspace.
func (a *AOF) RewriteCommand(inExec bool) (started bool, err error) {
	switch stats := a.Stats(); {
	case stats.Rewriting:
		return false, ErrRewriteRunning
	case stats.Scheduled:
		return false, nil
	case !a.rewriteInDir(a.Current()):
		return false, errCannotRewrite
	}
	a.mu.Lock()
	t := &a.rewrites
	t.waits = t.waits || inExec
	r, waits := t.run, t.waits
	a.mu.Unlock()
	if r == nil { // it is over already, or the writer of another directory is about to request it
		return !inExec, nil
	}
	if !waits {
		select {
		case <-r.begun:
		case <-a.stopping:
		}
	}
	return !waits, nil
}
