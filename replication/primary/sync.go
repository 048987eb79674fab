package primary

import (
	"crypto/rand"
	"io"
	"os"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"clusternode/internal/command/errtext"
	"clusternode/internal/observe/activity"
	"clusternode/internal/snapshot"
	"clusternode/internal/vfs"
	"clusternode/rdb"
	"clusternode/replication"
)

// Full resynchronization. A replica that cannot go on where it was waits for a
// snapshot. Those that can tell the end of a transfer by a mark get theirs as it is
// made (repl-diskless-sync yes), all of them the same one; who comes after it began
// waits for the next. The others get the file that a BGSAVE of this moment writes.

// syncQueue are the replicas that wait for a snapshot without a file.
type syncQueue struct {
	mu      sync.Mutex
	waiting []*Replica                          // guarded by mu
	asked   map[snapshot.Form]*snapshot.Request // guarded by mu: those that have not begun
	running *spool                              // guarded by mu: the snapshot that is being taken, or nil
}

// requestSync lets the replica wait for a snapshot.
func (p *Primary) requestSync(r *Replica) {
	if (p.diskless.True() || r.form() != snapshot.Form{}) && r.about.EOF {
		q := &p.queue
		q.mu.Lock()
		q.waiting = append(q.waiting, r)
		q.mu.Unlock()
		if p.snaps.Running() {
			p.log.Notice("Current BGSAVE has socket target. Waiting for next BGSAVE for SYNC")
		} else if p.syncDelay.Load() > 0 {
			p.log.Notice("Delay next BGSAVE for diskless SYNC")
		}
		p.startSyncs()
		return
	}
	p.log.Notice("Starting BGSAVE for SYNC with target: disk")
	req := newFileSync(r).request()
	r.file.Store(req)
	p.snaps.RequestFile(req)
}

// form is the form of the snapshot that the replica wants.
func (r *Replica) form() snapshot.Form {
	form := snapshot.Form{NoKeys: r.about.ExcludeData, NoFunctions: r.about.ExcludeFunctions}
	if r.about.WantsValkeyRDB() {
		form.Version = rdb.VersionValkey
	}
	return form
}

// startSyncs asks for the snapshots that replicas have waited for long enough
// (repl-diskless-sync-delay), or of which enough replicas wait
// (repl-diskless-sync-max-replicas). It looks again when the next one is due.
func (p *Primary) startSyncs() {
	q := &p.queue
	q.mu.Lock()
	defer q.mu.Unlock()
	localWaits := slices.ContainsFunc(q.waiting, func(r *Replica) bool { return !r.standby.Load() })
	if q.running != nil && q.running.onlyStandbysRead() && (localWaits || p.snaps.Queued()) {
		q.running.runAhead() // a slow or cut link to another region must not delay the next snapshot
	}
	delay := p.syncDelay.Load() * int64(time.Second)
	if p.cluster && p.ks.Empty() {
		delay = 0 // there is nothing to share a snapshot of, and clients hear of replicas that have theirs
	}
	enough := p.syncReplicas.Load()
	now := p.sinceStart()
	type group struct{ n, since int64 }
	groups := map[snapshot.Form]group{}
	for _, r := range q.waiting {
		g, known := groups[r.form()]
		if !known {
			g.since = r.waited.Load()
		}
		g.n++
		groups[r.form()] = g
	}
	for form, g := range groups {
		due := g.since + delay
		switch {
		case q.asked[form] != nil:
		case now >= due, enough > 0 && g.n >= enough, !p.diskless.True():
			p.log.Notice("Starting BGSAVE for SYNC with target: replicas sockets")
			p.askLocked(form)
		case g.n == 1:
			time.AfterFunc(time.Duration(due-now)+time.Millisecond, p.startSyncs)
		}
	}
}

// askLocked asks for a snapshot for all who wait for one of that form when it
// begins. The caller holds the queue's mutex.
func (p *Primary) askLocked(form snapshot.Form) {
	sp := newSpool(p.cfg.String("dir"), &p.spooled)
	req := &snapshot.Request{Form: form, Sink: sp}
	begun := false
	req.Begin = func(at snapshot.Start) {
		begun = true
		p.log.Notice("Background RDB transfer started by pid %d", os.Getpid())
		p.beginSockets(form, at, sp)
	}
	req.Interrupt = func() {
		p.DisconnectReplicas("the dataset is being replaced")
		p.snaps.Cancel(req)
	}
	req.Done = func(err error) {
		if err == nil {
			p.log.Notice("Background RDB transfer terminated with success")
		} else if begun {
			p.log.Warning("Background transfer error")
		}
		sp.finish(err)
		if begun {
			p.queue.setRunning(nil)
		}
		if !begun {
			p.syncFailed(form, req)
		}
	}
	if p.queue.asked == nil {
		p.queue.asked = make(map[snapshot.Form]*snapshot.Request)
	}
	p.queue.asked[form] = req
	p.snaps.Request(req)
}

// take removes those who wait for a snapshot of that form from the queue.
func (q *syncQueue) take(form snapshot.Form) (out []*Replica) {
	q.mu.Lock()
	defer q.mu.Unlock()
	delete(q.asked, form)
	q.waiting = slices.DeleteFunc(q.waiting, func(r *Replica) bool {
		if r.form() != form {
			return false
		}
		out = append(out, r)
		return true
	})
	return out
}

// beginSockets gives those who wait the snapshot that begins; the world is stopped.
func (p *Primary) beginSockets(form snapshot.Form, at snapshot.Start, sp *spool) {
	p.markSelect()
	for _, r := range p.queue.take(form) {
		from := sp.reader()
		from.standby = &r.standby
		p.beginSync(r, at, &socketSync{from: from})
	}
	p.queue.setRunning(sp)
}

func (q *syncQueue) setRunning(sp *spool) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.running = sp
}

// markSelect lets the stream say its database once more, for replicas that join it.
// What a replica passes on is not its own to add to: those who join it read in the
// snapshot which database the stream is at.
func (p *Primary) markSelect() {
	if !p.repl.Replica.Load() {
		p.repl.Stream.MarkSelect()
	}
}

// beginSync gives a replica what follows a snapshot: the stream from its start on.
// The world is stopped, or the backlog has what came since.
func (p *Primary) beginSync(r *Replica, at snapshot.Start, body syncBody) bool {
	cursor, ok := p.repl.Stream.CursorAt(at.Offset)
	if !ok {
		return false
	}
	st := syncStart{cursor: cursor, body: body}
	if !r.old {
		st.head = replication.AppendFullResync(nil, at.ID, at.Offset, r.Covered)
	}
	r.state.Store(int32(replicaServed))
	r.wroteAt.Store(p.sinceStart())
	if !r.give(st) {
		st.drop()
	}
	return true
}

// syncFailed lets those go whose snapshot did not even begin, unless nobody waits
// for it any more. They come again.
func (p *Primary) syncFailed(form snapshot.Form, req *snapshot.Request) {
	q := &p.queue
	q.mu.Lock()
	current := q.asked[form] == req
	q.mu.Unlock()
	if !current {
		return
	}
	for _, r := range q.take(form) {
		r.hangUp()
	}
}

// leave is for a replica that goes. A snapshot for which nobody waits any
// more is not made.
func (q *syncQueue) leave(r *Replica) (nobodys *snapshot.Request) {
	q.mu.Lock()
	defer q.mu.Unlock()
	i := slices.Index(q.waiting, r)
	if i < 0 {
		return nil
	}
	q.waiting = slices.Delete(q.waiting, i, i+1)
	form := r.form()
	if slices.ContainsFunc(q.waiting, func(o *Replica) bool { return o.form() == form }) {
		return nil
	}
	nobodys = q.asked[form]
	delete(q.asked, form)
	return nobodys
}

// socketSync is a snapshot that is sent as it is made, between two marks.
type socketSync struct{ from *spoolReader }

func (b *socketSync) drop()      { b.from.leave() }
func (b *socketSync) asks() bool { return true }

func (b *socketSync) send(r *Replica) bool {
	var random [20]byte
	_, _ = rand.Read(random[:]) // never fails
	mark := replication.NewEOFMark(random)
	if !r.write(mark.Head()) {
		return false
	}
	for over := false; !over; {
		piece, end, err := b.from.next(r.awaitDisk)
		over = end
		switch {
		case err != nil:
			r.p.log.Warning("Diskless transfer to replica %s failed: %v", r.name, err)
			return false
		case len(piece) > 0:
			if !r.write(piece) {
				return false
			}
			b.from.advance(len(piece))
		case !end && !r.await(b.from.ready):
			return false
		}
	}
	b.from.leave()
	select {
	case <-r.acks: // it is none of the end
	default:
	}
	if !r.write(mark.Tail()) {
		return false
	}
	r.p.log.Notice("Streamed RDB transfer with replica %s succeeded (socket). Waiting for REPLCONF ACK from replica to enable streaming", r.name)
	return r.goesOn()
}

// goesOn reports whether the replica wants more than the snapshot.
func (r *Replica) goesOn() bool {
	if r.about.RDBOnly {
		r.p.log.Notice("RDB transfer completed, rdb only replica (%s) should be disconnected asap", r.name)
	}
	return !r.about.RDBOnly
}

// await waits for something. It reports false when the connection ends before, or
// shall end because too much waits for the replica.
func (r *Replica) await(something <-chan struct{}) bool {
	tick := time.NewTicker(time.Second)
	defer tick.Stop()
	for {
		select {
		case <-something:
			return true
		case <-r.bell:
			if r.peer.Gone() {
				return false
			}
		case <-tick.C:
			if r.overLimit() {
				return false
			}
		}
	}
}

// awaitDisk runs a read on another goroutine, so that the replica's limits still apply if the disk hangs. If it reports
// false, the connection must end, and read may still be running.
func (r *Replica) awaitDisk(read func()) bool {
	done := make(chan struct{})
	go func() {
		defer close(done)
		activity.File(read)
	}()
	return r.await(done)
}

// fileSync is the file of a BGSAVE for one replica.
type fileSync struct {
	r     *Replica
	ready chan vfs.File // capacity 1; closed if there is none

	dropped atomic.Bool // nobody will take the file
}

func newFileSync(r *Replica) *fileSync { return &fileSync{r: r, ready: make(chan vfs.File, 1)} }

func (b *fileSync) request() *snapshot.FileRequest {
	p, r := b.r.p, b.r
	req := &snapshot.FileRequest{}
	began, gateSaves := false, p.snaps.GateSaves()
	req.Begin = func(at snapshot.Start) {
		gateSaves = p.snaps.GateSaves()
		p.markSelect()
		began = p.beginSync(r, at, b)
	}
	if !r.old { // what it reads says which database the stream is at
		req.Join = func(at snapshot.Start) bool {
			began = !p.missedExtendedStreamCommand(r, at.Offset) && p.canJoinSave(r) && p.beginSync(r, at, b)
			if began {
				p.log.Notice("Waiting for end of BGSAVE for SYNC")
			}
			return began
		}
	}
	req.Done = func(name string, err error) {
		var f vfs.File
		if err == nil {
			f, err = p.fs.Open(name)
		}
		if err == nil && gateSaves != p.snaps.GateSaves() {
			f.Close()
			err = errtext.Wording("FLUSHALL or DEBUG RELOAD may have replaced the RDB file")
		}
		if err != nil {
			if !r.released.Load() {
				p.log.Warning("SYNC failed. BGSAVE child returned an error: %v", err)
			}
			close(b.ready)
		} else {
			b.ready <- f
		}
		if b.dropped.Load() { // the replica left during the save
			b.drop()
		}
		if !began {
			b.drop()
			r.hangUp()
		}
	}
	return req
}

func (b *fileSync) asks() bool { return false }

func (b *fileSync) drop() {
	b.dropped.Store(true)
	select {
	case f := <-b.ready:
		if f != nil {
			f.Close()
		}
	default:
	}
}

func (b *fileSync) send(r *Replica) bool {
	f, _ := receive(r, b.ready)
	if f == nil {
		return false
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return false
	}
	r.state.Store(int32(replicaLoads))
	if !r.write([]byte("$" + strconv.FormatInt(info.Size(), 10) + "\r\n")) {
		return false
	}
	buf := make([]byte, diskChunk)
	for {
		var n int
		if !r.awaitDisk(func() { n, err = f.Read(buf) }) {
			return false
		}
		if n > 0 && !r.write(buf[:n]) {
			return false
		}
		if err == io.EOF {
			return r.goesOn()
		}
		if err != nil {
			r.p.log.Warning("Read error sending DB to replica: %v", err)
			return false
		}
	}
}
