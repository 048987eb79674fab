package replica

import (
	"fmt"

	"clusternode/internal/retained"
	"clusternode/replication"
)

// mayHoldLastCopy reports whether the node has keys that the snapshot announced in a does not continue.
func (l *Link) mayHoldLastCopy(a replication.Answer) bool {
	continues := a.ID == l.repl.Identity().ID && a.Offset >= l.repl.Stream.Offset()
	return !continues && !l.holdsNothing()
}

// beforeReplace is called when a valid snapshot with newKeys keys has arrived, before it replaces any file or key.
func (f *follower) beforeReplace(a replication.Answer, newKeys int) error {
	if f.link.mayHoldLastCopy(a) {
		f.link.retainFiles(newKeys)
	}
	if f.over.Load() { // the node may have been promoted during a save
		return ErrHalted
	}
	return nil
}

// retainFiles keeps the files of the node's data, which newKeys keys are about to replace. The caller holds no lock.
func (l *Link) retainFiles(newKeys int) {
	oldKeys := 0
	for db := range l.ks.Databases() {
		oldKeys += int(l.ks.DBSize(db))
	}
	d := retained.Data{Reason: fmt.Sprintf("a full resynchronization replaced %d keys with %d keys that may not include them", oldKeys, newKeys)}
	if l.servedElsewhere == nil || !l.servedElsewhere() {
		d.Rank = retained.Replaced(oldKeys, newKeys)
		d.MustSave = newKeys <= oldKeys/2
	}
	_, noDump := l.fs.Size(l.cfg.Path("dbfilename"))
	switch {
	case l.aof != nil && l.aof.HoldsReplies() && l.aof.Covers(0):
		d.Format = retained.AOF
	case l.cfg.Bool("appendonly"): // the AOF is failing, or has no base yet
		d.Save = l.snaps.Save
		d.MustSave = true
	case l.snaps.HasSaveRules() || noDump == nil:
		d.Save = l.snaps.Save
	default: // the node keeps no data on disk
		return
	}
	l.retained.Keep(d)
}

// Retained returns the store of the node's retained files. The owner of the link runs it.
func (l *Link) Retained() *retained.Store { return l.retained }
