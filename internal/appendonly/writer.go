package appendonly

import (
	"sync"
	"sync/atomic"
	"time"

	"clusternode/aof"
	"clusternode/config"
	"clusternode/internal/command/errtext"
	"clusternode/internal/sys/osproc"
	"clusternode/replication"
)

// Writer is the goroutine that writes the append-only file. It takes from the
// stream what has come, writes it, syncs as appendfsync says, and tells those who wait
// for that. A worker may do so in its place, see WriteHere.
type Writer struct {
	// Constant.
	a     *AOF
	calls chan func()   // what others want done between two pieces of work
	bell  chan struct{} // there is something to do; capacity 1
	quit  chan struct{} // closed when the file shall end
	quits sync.Once     // closes it
	done  chan struct{} // closed when it has

	turns  atomic.Pointer[aofRewrite]         // whose increment begins next; set under the gate
	cursor atomic.Pointer[replication.Cursor] // c, for others to look at

	// switchedOn: a command has started this writer, which is about to request its first base. INFO shows that
	// rewrite already.
	switchedOn atomic.Bool

	// mu is held by whoever is at work. It guards what follows.
	mu sync.Mutex
	l  *aof.Log
	c  *replication.Cursor // nil: there is nothing to write yet

	// fresh: what is written does not count before its base is there.
	fresh    bool
	asked    bool            // that base is on its way
	awaited  []chan struct{} // closed when it is there
	db       int             // which the next commands need selected; -1: that is done
	place    aof.Place       // of the next commands; ID "": that of the last ones goes on
	stamped  int64
	lastCopy bool          // AOF.syncsLastCopy, when the writer last looked
	unsynced bool          // there is something to sync
	sealedAt time.Time     // see sealIfDue
	syncedAt time.Time     // when the last fsync began
	syncTook time.Duration // the last one
	triedAt  time.Time     // when something failed last

	writeTook  time.Duration // the last write
	syncOffset int64         // the stream offset that the running fsync covers
	restUntil  time.Time     // a replica asks for no base before this

	proof writerProof
}

const (
	// aofQuiet is how long it waits when a sync is due, but a snapshot is to have the disk.
	aofQuiet = 100 * time.Millisecond
	// aofRetry is how long it waits after a failure.
	aofRetry = time.Second
	// aofLoadPoll is how often it looks whether a load has ended.
	aofLoadPoll = 20 * time.Millisecond
	// aofSlowSync is a sync that INFO counts as delayed.
	aofSlowSync = time.Second
	// aofUnwritten is how many bytes a replica collects for a disk that fails. A rewrite replaces more.
	aofUnwritten = 64 << 20
	// aofLongestRest limits how long a replica waits after such a rewrite has failed.
	aofLongestRest = 30 * time.Second
)

// newAOFWriter makes the writer of a log, which does not run yet. c is its place in the
// stream; nil: it begins with a base.
func (a *AOF) newAOFWriter(l *aof.Log, c *replication.Cursor) *Writer {
	w := &Writer{a: a, l: l, fresh: c == nil, db: -1}
	w.calls, w.bell = make(chan func()), make(chan struct{}, 1)
	w.quit, w.done = make(chan struct{}), make(chan struct{})
	w.proof.file = findProofFile(l, a.cfg.String("appendfilename"))
	w.follow(c)
	w.syncedAt = time.Now()
	w.sealedAt = w.syncedAt
	w.a.failing.Store(false)
	w.judge() // clients may write before the goroutine runs
	w.count()
	w.a.base.Store(l.Size())
	return w
}

// follow sets the writer's place in the stream.
func (w *Writer) follow(c *replication.Cursor) {
	w.c = c
	w.cursor.Store(c)
}

// do runs f on the writer's goroutine. It reports false if that has ended.
func (w *Writer) do(f func()) bool {
	ran := make(chan struct{})
	select {
	case w.calls <- func() { defer close(ran); f() }:
		<-ran
		return true
	case <-w.done:
		return false
	}
}

// stop ends the writer when it has written everything.
func (w *Writer) stop() {
	w.quits.Do(func() { close(w.quit) }) // two may have switched it off at once
	<-w.done
}

// run writes until it is told to stop.
func (w *Writer) run() {
	defer close(w.done)
	w.mu.Lock()
	defer w.mu.Unlock()
	w.settle()
	timer := time.NewTimer(time.Hour)
	defer timer.Stop()
	for {
		more := w.step()
		w.sealIfDue()
		w.updateProof()
		ready, rest := w.next()
		if more {
			rest = 0 // but serve calls first: under load there is always more
		}
		timer.Reset(max(rest, 0))
		w.mu.Unlock()
		var call func()
		quits := false
		select {
		case call = <-w.calls:
		case <-w.bell:
		case <-ready:
		case <-timer.C:
		case <-w.quit:
			quits = true
		}
		w.mu.Lock()
		if call != nil {
			call()
		}
		if quits {
			w.end()
			return
		}
	}
}

// ring wakes the writer.
func (w *Writer) ring() {
	select {
	case w.bell <- struct{}{}:
	default:
	}
}

// next says what the writer waits for.
func (w *Writer) next() (ready <-chan struct{}, rest time.Duration) {
	switch {
	case w.fresh && w.asked && (w.a.failing.Load() || w.c != nil && w.c.Lost()):
		return nil, aofQuiet // a retry or fsync stays overdue until the rewrite gets further
	case w.a.failing.Load() || w.fresh && !w.asked:
		return nil, time.Until(w.triedAt.Add(aofRetry))
	case w.c == nil:
		return nil, time.Hour
	case w.unsynced && !w.a.syncing.Load() && w.policy() == syncEverySecond:
		if rest = time.Until(w.syncedAt.Add(time.Second)); rest <= 0 && !w.due() {
			return w.c.Ready(), aofQuiet
		}
		return w.c.Ready(), rest
	}
	if w.policy() == syncNever {
		return w.c.Ready(), time.Second // for sealIfDue
	}
	if w.a.member() != "" || w.a.proof.bound.Load() {
		return w.c.Ready(), osproc.Aligned(proofCheckEvery)
	}
	return w.c.Ready(), time.Hour
}

// work writes the stream at least up to its current end, if it can.
func (w *Writer) work() {
	end := w.a.repl.Stream.Offset()
	for w.step() && w.c.Offset() <= end {
	}
}

// step writes what there is, and syncs if that is due. It reports whether there may be
// more to do at once.
func (w *Writer) step() (more bool) {
	w.followPolicy()
	if !w.l.Syncing() {
		if err := w.finishSync(); err != nil {
			w.fail(err)
		}
	}
	if w.fresh && !w.asked {
		w.renew()
	}
	if r := w.turns.Load(); r != nil && r.fresh {
		w.turn(r)
	}
	if w.c == nil || w.a.failing.Load() && time.Since(w.triedAt) < aofRetry {
		return false
	}
	if w.c.Lost() {
		w.loseBase()
		w.renew()
		return false
	}
	more, err := w.take()
	switch {
	case err != nil:
	case w.a.strict.Load() || w.a.failing.Load():
		err = w.sync()
	case w.due():
		err = w.startSync()
	}
	if err != nil {
		w.fail(err)
		return false
	}
	if w.a.failing.Load() {
		w.recover()
	}
	return more && (w.c.Next() != nil || w.turns.Load() != nil)
}

// take writes the stream up to where it is now, or where the next increment begins. It
// reports false if there is nothing to write; the writer is woken when there is.
func (w *Writer) take() (some bool, err error) {
	from := w.c.Offset()
	if r := w.turns.Load(); r != nil && !r.fresh && r.at.Offset == from {
		w.turn(r)
	}
	if w.c.Peek() == nil && w.c.Next() == nil { // Peek leaves a waiting writer's cursor armed; see WriteHere
		return false, nil
	}
	end := w.a.repl.Stream.Boundary()
	// In this order: what lies behind a turn, or the beginning of another history, came
	// into the stream after that was set.
	if r := w.turns.Load(); r != nil {
		end = min(end, r.at.Offset)
	}
	for p, ok := w.a.placeFrom(from); ok; p, ok = w.a.placeFrom(from + 1) {
		if p.Offset > from {
			end = min(end, p.Offset)
			break
		}
		w.place = p
	}
	if end == from {
		return true, nil // it is the turn's turn
	}
	w.debugSleep()
	if w.a.syncing.Load() {
		defer w.behindFsync()()
	}
	began := w.a.sinceStart()
	defer w.a.writeWatch.Start().Stop()
	w.unsynced = true
	if err := w.begin(); err != nil {
		return false, err
	}
	w.mark()
	for w.c.Offset() < end {
		b := w.c.Peek()
		if b == nil { // it is lost
			w.l.Abandon()
			return false, nil
		}
		b = b[:min(int64(len(b)), end-w.c.Offset())]
		// The log has them also after an error, which Flush tells again. Whoever stopped here
		// would have something else come next, in the middle of a command.
		_ = w.l.Append(b)
		w.c.Advance(len(b))
	}
	if !w.a.strict.Load() { // else there is a sync now
		err = w.l.Flush()
	}
	w.writeTook = time.Duration(w.a.sinceStart() - began)
	w.count()
	if err == nil && !w.a.strict.Load() {
		w.publish()
	}
	return true, err
}

// begin writes what has to stand before the next commands.
func (w *Writer) begin() error {
	if w.a.settings.stamps.True() {
		if now := time.Now().Unix(); now != w.stamped {
			w.stamped = now
			w.l.Stamp(now)
		}
	}
	if w.db < 0 {
		return nil
	}
	db := w.db
	w.db = -1
	return w.l.Append(replication.AppendSelect(nil, db))
}

// mark writes where in the history of replication the next commands are, if that is not
// clear from those before.
func (w *Writer) mark() {
	if w.place.ID != "" {
		w.l.Mark(w.place)
		w.place = aof.Place{}
	}
}

// turn begins the increment of a rewrite.
func (w *Writer) turn(r *aofRewrite) {
	w.turns.Store(nil)
	if w.fresh && !r.fresh { // its increment would be listed after a gap
		r.failure = errtext.Wording("the AOF is waiting for another rewrite")
		return
	}
	w.syncBeforeRotation()
	if r.fresh {
		w.loseBase()
		if w.c != nil {
			w.c.Close()
		}
		w.follow(r.cursor)
	}
	if r.failure = w.l.Rotate(!r.fresh); r.failure != nil {
		w.a.log.Warning("Can't open the next incremental AOF file: %v", config.Reason(r.failure))
		if r.fresh { // the file of before is not for what comes now
			w.c.Close()
			w.follow(nil)
		}
		return
	}
	r.from = w.l.Incr()
	w.db = r.at.DB
	if w.a.repl.PositionKnown() {
		w.place = aof.Place{ID: r.at.ID, Offset: r.at.Offset}
		if w.a.host.Clustered() || r.linked {
			w.markRewrite(r)
		}
	}
}

// markRewrite records the replication position without waiting for the next command. A primary
// that restarts without one counts as empty, and even an outdated replica would replace it.
func (w *Writer) markRewrite(r *aofRewrite) {
	p := w.place
	if r.writtenID != "" {
		p.ID = r.writtenID
	} else if w.a.host.Recovering() {
		p.ID = w.a.host.PersistedReplicationID()
	}
	w.unsynced = true
	// After an error the log keeps the bytes, and the next write or sync reports it.
	_ = w.begin()
	w.l.Mark(p)
	_ = w.l.Flush()
}

// Flush writes and syncs everything that there is. A failure is logged and refuses writes.
func (w *Writer) Flush() {
	w.do(func() {
		w.flush()
		if w.a.failing.Load() && w.triedAt.IsZero() { // fail has made room
			w.flush()
		}
	})
}

// flush writes and syncs everything that there is.
func (w *Writer) flush() {
	w.triedAt = time.Time{}
	w.work()
	if w.c == nil || w.a.failing.Load() {
		return
	}
	if err := w.sync(); err != nil {
		w.fail(err)
	}
}

// count publishes the length of the files.
func (w *Writer) count() { w.a.size.Store(w.l.Size()) }

// fail is for a write or sync that did not succeed: writes are refused until one does.
// With appendfsync always, clients whose replies are held get none: whether the disk has
// their writes is not known.
func (w *Writer) fail(err error) {
	w.triedAt = time.Now()
	if w.a.snaps.CacheFiles().Reclaim(err) {
		w.triedAt = time.Time{} // retry at once
	}
	if !w.a.failing.Swap(true) {
		w.a.log.Warning("Error writing to the AOF file: %v", config.Reason(err))
		w.a.host.RefuseWrites(config.Reason(err))
		if w.a.strict.Load() {
			w.a.failures.Add(1) // before the barrier opens
		}
		w.judge()
	}
	if w.l.Broken() && !w.fresh { // no later sync tells the truth
		w.fresh = true
		w.renew()
	}
	w.limitUnwritten()
}

// limitUnwritten gives up the place in the stream if too much of it waits for the disk. A replica cannot refuse writes.
func (w *Writer) limitUnwritten() {
	if w.c == nil || w.c.Lost() || !w.a.repl.Replica.Load() || w.l.Unwritten() <= aofUnwritten {
		return
	}
	w.a.log.Warning("Too many commands are waiting for the disk. The AOF will be rewritten when the disk works again")
	w.c.Part()
}

// rest postpones a replica's next rewrite, because each attempt fills the disk, which nodes.conf needs too. The
// increment is useless without its base, so the writer keeps no part of the stream in memory for it.
func (w *Writer) rest(lastAttempt time.Duration) {
	w.restUntil = time.Now().Add(min(10*lastAttempt, aofLongestRest))
	if w.c != nil {
		w.c.Close()
		w.follow(nil)
	}
}

// recover is for a sync that succeeded after a failure.
func (w *Writer) recover() {
	if w.fresh {
		return // not before there is a base
	}
	w.a.failing.Store(false)
	w.a.log.Warning("AOF write error looks solved, Redis can write again.")
	w.a.allowWrites()
	w.judge()
	w.ring() // with appendfsync always, replies now wait for the next sync
}

// settle is for a file that counts from now on, or does not.
func (w *Writer) settle() {
	w.judge()
	if w.fresh {
		return
	}
	w.triedAt = time.Time{}
	if err := w.sync(); err != nil {
		w.fail(err)
	} else if w.a.failing.Load() {
		w.recover()
	}
	for _, there := range w.awaited {
		close(there)
	}
	w.awaited = nil
}

// Based returns a channel that is closed when the file counts.
func (w *Writer) Based() <-chan struct{} {
	there := make(chan struct{})
	if !w.do(func() {
		w.awaited = append(w.awaited, there)
		if w.triedAt = (time.Time{}); !w.fresh {
			w.settle()
		}
	}) {
		close(there)
	}
	return there
}

// judge decides whether replies wait for the disk.
func (w *Writer) judge() {
	complete := !w.fresh && !w.a.failing.Load()
	if !complete && !w.proof.closed {
		w.a.boot.withdraw(w.a)
	}
	strict := complete && w.policy() == syncAlways
	if !complete || w.a.configuredPolicy() != syncAlways {
		// While the proof is on the disk, writes wait for their fsync or are refused.
		err := w.withdrawProof()
		if err != nil && w.fresh && !w.a.failing.Load() {
			w.fail(err)
		}
		strict = strict || complete && err != nil
	}
	if w.fresh || strict && !w.a.strict.Load() {
		w.a.synced.Store(-1) // until the next sync
	}
	w.a.strict.Store(strict)
	w.publish()
}

// loseBase is for files that the next commands do not continue.
func (w *Writer) loseBase() {
	if !w.fresh || w.c != nil && w.c.Lost() {
		w.a.outdated.Store(true)
	}
	w.fresh = true
	w.judge()
}

// renew asks for a base, without which what is written does not count.
func (w *Writer) renew() {
	if w.asked || time.Since(w.triedAt) < aofRetry {
		return
	}
	if w.a.repl.Replica.Load() && !w.triedAt.IsZero() && time.Now().Before(w.restUntil) {
		w.triedAt = time.Now() // a promotion ends the rest, so check again
		return
	}
	w.restUntil = time.Time{}
	if w.a.host.RefusesLoading() || w.a.receiving.Load() {
		// The files that are there are worth more than data that is about to go.
		w.triedAt = time.Now().Add(aofLoadPoll - aofRetry)
		w.switchedOn.Store(false)
		return
	}
	w.asked = true
	go func() { // it may have to wait for the writer
		requested := w.a.rewriteAOF(w, true, nil)
		if requested || w.a.hollow.Load() {
			w.switchedOn.Store(false)
		}
		if !requested {
			w.do(func() { w.asked, w.triedAt = false, time.Now() })
		}
	}()
}

// end writes the rest and closes the file.
func (w *Writer) end() {
	w.asked = true // no base any more
	w.flush()
	w.closeProof()
	defer w.a.syncing.Store(false) // End waits for a background fsync
	place := w.lastPlace()
	var err error
	if place.ID != "" { // whoever goes on there has to know the database
		err = w.begin()
	}
	if e := w.l.End(place); err == nil {
		err = e
	}
	if err != nil {
		w.a.log.Warning("Error closing the AOF file: %v", config.Reason(err))
		w.a.failing.Store(true)
	}
	if w.c != nil {
		w.c.Close()
		w.follow(nil)
	}
	w.fresh = true
	w.judge()
	w.a.failing.Store(false)
	w.a.outdated.Store(false)
	w.a.allowWrites()
}

// lastPlace is where the node is in the history of replication, if the file has everything
// and somebody may go on from there.
func (w *Writer) lastPlace() aof.Place {
	if w.fresh || w.a.failing.Load() || w.c.Lost() || w.c.Lag() > 0 || !w.a.repl.PositionKnown() {
		return aof.Place{}
	}
	return aof.Place{ID: w.a.host.PersistedReplicationID(), Offset: w.c.Offset()}
}
