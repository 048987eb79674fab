package replica

import (
	"fmt"

	"clusternode/internal/datasafety/discard"
	"clusternode/internal/datasafety/retained"
	"clusternode/slots"
)

// beforeReplace is called when a valid snapshot with newKeys keys has arrived, before it replaces any file or key.
func (f *follower) beforeReplace(newKeys int) error {
	if f.verdict.Action == discard.Retain {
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
	for db := range l.ks.AllDBs() {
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

// RetainSlots saves and retains the data set if it has keys in these slots, which are about to be deleted. It uses an
// RDB file, because the deletions will be appended to the AOF.
func (l *Link) RetainSlots(set *slots.Set) {
	keys := 0
	for slot := range set.All() {
		keys += int(l.ks.SlotSize(slot))
	}
	if keys > 0 {
		reason := fmt.Sprintf("the old copy of the directory had %d keys in slots that have since moved to other nodes", keys)
		l.retained.Keep(retained.Data{Format: retained.RDB, Rank: retained.Replaced(keys, 0), Reason: reason, Save: l.snaps.Save, MustSave: true})
	}
}
