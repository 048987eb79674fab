package gossip

import (
	"time"

	"clusternode/cluster"
)

// nodes.conf is written at once if others will rely on it. What an admin is told is noted before: if the source of a slot came back without its
// mark, it would make keys anew that have gone to the target. Everything else waits for the next tick.
//
// All writes run beside the driver, one at a time. The driver waits for an urgent one for a moment. If the disk takes
// longer, it goes on with a cluster.Backlog (execute.go), as a disk that stands still must not keep heartbeats back.

// urgency says what a write is needed for. The zero value is a write that nothing waits for.
type urgency struct {
	awaited bool // an admin or another node is told of it afterwards
	sync    bool // see cluster.Save.Sync
	rewrite bool // see cluster.Ready.Rewrite
}

// write is a content of nodes.conf on its way to the disk.
type write struct {
	urgency
	save    *cluster.Save
	raft    []byte // the newest content of the Raft file since the last write; nil: there is none
	journal bool   // the journal may take it
	began   time.Duration

	// When done is closed.
	done     chan struct{}
	replaced bool // nodes.conf itself was to be written
	err      error
}

// run does the write. The store belongs to it meanwhile.
func (w *write) run(s *store) {
	defer close(w.done)
	if w.raft != nil {
		s.raft = w.raft
	}
	text := withChecksum(w.save.Text)
	switch {
	case w.journal && s.appendJournal(text, w.sync) == nil:
	case w.awaited && !w.sync && !w.journal: // a journal would hide the note
		w.err = s.note(text)
	default:
		w.replaced, w.err = true, s.save(text)
	}
}

// queueSave takes the Save of a Ready, if there is one, and reports whether the rest of the Ready must wait for it.
func (d *driver) queueSave(r *cluster.Ready) (urgent bool) {
	if r.Rebound {
		d.store.burst.add(clock())
	}
	if r.Save == nil {
		return false
	}
	d.unwritten, d.lastSave = r.Save, r.Save
	if r.Save.Raft != nil {
		d.raft = r.Save.Raft
	}
	if !r.Save.Sync && len(d.waiting) == 0 {
		return false
	}
	d.due = urgency{true, d.due.sync || r.Save.Sync, d.due.rewrite || r.Rewrite}
	if d.writing == nil {
		d.beginWrite()
	}
	d.tellUnsynced()
	return true
}

// saveOrJournal takes the Save of a Ready and waits for it if it is urgent. It returns the error of that write, or
// errSlowSave if the write goes on.
func (d *driver) saveOrJournal(r *cluster.Ready) error {
	if !d.queueSave(r) {
		return nil
	}
	if d.ticker == nil || r.Renamed { // nobody may hear of an incarnation before it is saved
		return d.awaitWrites(nil)
	}
	limit := time.NewTimer(d.machine.SaveWait())
	defer limit.Stop()
	return d.awaitWrites(limit.C)
}

// awaitWrites waits until no write is under way, and returns the error of the last one. At limit it returns errSlowSave.
func (d *driver) awaitWrites(limit <-chan time.Time) (err error) {
	began := time.Now()
	defer func() { d.machine.WaitedForSave(time.Since(began)) }()
	for d.writing != nil {
		select {
		case <-d.writing.done:
			err = d.wrote()
		case <-limit:
			return errSlowSave
		}
	}
	return err
}

// beginWrite begins to write the newest content.
func (d *driver) beginWrite() {
	w := &write{urgency: d.due, save: d.unwritten, raft: d.raft, began: clock(), done: make(chan struct{})}
	w.journal = w.awaited && !w.rewrite && (d.store.journal.exists || d.store.burst.active(clock()) && d.retrySave == 0)
	d.writing, d.due, d.raft = w, urgency{}, nil
	go w.run(d.store)
}

// mayWriteLate reports whether it is time for a write that nothing waits for. A starved node makes one such write per
// node timeout, because an overloaded cluster changes the flags of its nodes at every tick.
func (d *driver) mayWriteLate(now time.Duration) bool {
	if d.view.Load().Starved() && now-d.store.burst.replaced < d.cfg.Cluster.NodeTimeout {
		return false
	}
	return d.writing == nil && now >= d.retrySave && !d.store.burst.postpones(now)
}

// writeLate begins to write what is left.
func (d *driver) writeLate() {
	if d.unwritten != nil && d.mayWriteLate(clock()) {
		d.beginWrite()
	}
}

// writeLast leaves nothing behind when the node closes. Errors are logged by wrote.
func (d *driver) writeLast() {
	d.machine.PlanSaves(cluster.SaveAll)
	d.queueSave(new(d.machine.Ready()))
	_ = d.awaitWrites(nil)
	if d.unwritten != nil {
		d.beginWrite()
		_ = d.awaitWrites(nil)
	}
}

// writeDone is closed when the write that is under way ends; nil if there is none.
func (d *driver) writeDone() <-chan struct{} {
	if d.writing == nil {
		return nil
	}
	return d.writing.done
}

// wrote takes the end of a write, and begins the next one if that is urgent. A write that failed is repeated later.
func (d *driver) wrote() (err error) {
	w := d.writing
	d.writing = nil
	switch {
	case w.err != nil:
		d.unsafe = d.unsafe || w.awaited && w.replaced
		err = d.saveFailed(w.err)
	case w.replaced:
		d.saved(w.save)
	}
	if w.awaited {
		d.lastErr = err
		if d.backlog != nil {
			d.backlog.Written(w.save)
		}
	}
	if d.due.awaited {
		d.beginWrite()
	}
	d.tellUnsynced()
	return err
}

// unsynced reports whether the disk lacks something that others would rely on.
func (d *driver) unsynced() bool { return d.unsafe || d.due.sync || d.writing != nil && d.writing.sync }

func (d *driver) tellUnsynced() {
	d.machine.SetSaveFailing(d.unsynced())
	d.machine.SetDiskFailing(d.retrySave != 0)
}

// saved follows a replacement of nodes.conf.
func (d *driver) saved(s *cluster.Save) {
	if d.retrySave != 0 {
		d.log.Log(cluster.LogNotice, "The cluster configuration was saved successfully after earlier failures")
	}
	d.retrySave, d.unsafe = 0, false
	d.store.burst.replaced = clock()
	d.saveError.Store(nil)
	d.endUnsaved()
	if d.unwritten == s {
		d.unwritten = nil
	}
}

// saveFailed is loud once, until a save works again.
func (d *driver) saveFailed(err error) error {
	if d.retrySave == 0 {
		d.log.warnf("Could not save the cluster configuration to %s, retrying: %v", d.store.path, err)
	}
	d.retrySave = clock() + saveRetry
	d.saveError.Store(&err)
	return &cluster.SaveError{Err: err}
}
