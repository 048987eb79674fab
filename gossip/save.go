package gossip

import "clusternode/cluster"

// nodes.conf is written at once if others will rely on it. What can wait until the next tick is written beside the driver, as a
// disk that stands still must not keep heartbeats back. What an admin is told is noted before: if the source of a slot came back without its
// mark, it would make keys anew that have gone to the target.

// written is the end of a write.
type written struct {
	save *cluster.Save
	err  error
}

// save takes a new content of nodes.conf, nil if there is none.
func (d *driver) save(s *cluster.Save) error {
	if s == nil {
		return nil
	}
	d.unwritten = s
	switch {
	case s.Sync:
		return d.writeNow()
	case len(d.waiting) > 0:
		d.awaitWrite()
		if err := d.store.note(s.Text); err != nil {
			return d.saveFailed(err)
		}
	}
	return nil
}

// writeNow writes what is left. Until that has worked, others do not hear what they would rely on.
func (d *driver) writeNow() error {
	d.awaitWrite()
	d.unsafe = true
	d.machine.SetSaveFailing(true)
	return d.wrote(written{d.unwritten, d.store.save(d.unwritten.Text)})
}

// writeLate begins to write what is left.
func (d *driver) writeLate() {
	if d.unwritten == nil || d.writing != nil || d.store.journal.current(clock(), d.store.burst) {
		return
	}
	s, done := d.unwritten, make(chan written, 1)
	d.writing = done
	d.loop.Go(func() { done <- written{s, d.store.save(s.Text)} })
}

// awaitWrite waits for a write that was begun: two would mix.
func (d *driver) awaitWrite() {
	if d.writing != nil {
		_ = d.wrote(<-d.writing) // logged and repeated there
	}
}

// writeLast leaves nothing behind when the node closes.
func (d *driver) writeLast() {
	if d.awaitWrite(); d.unwritten != nil {
		_ = d.writeNow() // logged there
	}
}

func (d *driver) wrote(w written) error {
	d.writing = nil
	if w.err != nil {
		return d.saveFailed(w.err)
	}
	if d.retrySave != 0 {
		d.log.Log(cluster.LogNotice, "The cluster configuration was saved successfully after earlier failures")
	}
	d.retrySave, d.unsafe = 0, false
	d.saveError.Store(nil)
	d.machine.SetSaveFailing(false)
	d.endUnsaved()
	if d.unwritten == w.save {
		d.unwritten = nil
	}
	return nil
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
