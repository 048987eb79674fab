package replica

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"

	"clusternode/internal/datasafety/discard"
	"clusternode/internal/datasafety/retained"
	"clusternode/internal/observe/activity"
	"clusternode/internal/snapshot"
	"clusternode/rdb"
	"clusternode/slots"
)

var errNotRetained = errors.New("the keys of its former shard may be the last copy, and cannot be retained")

// beforeReplace is called when a valid snapshot with newKeys keys has arrived, before it replaces any file or key.
// canUseMemory means that another attempt could load the snapshot without a file, and leave that room to the retained
// data. A lack of room is then a diskError.
func (f *follower) beforeReplace(newKeys int, canUseMemory bool) (err error) {
	if f.verdict.Action == discard.Retain {
		activity.File(func() { err = f.retainData(newKeys, canUseMemory) })
	}
	if f.over.Load() { // the node may have been promoted meanwhile
		return ErrHalted
	}
	return cmp.Or(f.ctx.Err(), err)
}

// retainData keeps the node's data, which newKeys keys are about to replace. Within one shard a failure is only logged,
// because the shard needs its replica. The caller holds no lock.
func (f *follower) retainData(newKeys int, canUseMemory bool) error {
	l, oldKeys := f.link, 0
	for db := range l.ks.AllDBs() {
		oldKeys += int(l.ks.DBSize(db))
	}
	d := retained.Data{
		Rank:   retained.Replaced(oldKeys, newKeys),
		Reason: fmt.Sprintf("a full resynchronization replaced %d keys with %d keys that may not include them", oldKeys, newKeys),
		End:    retained.EndAt(l.StreamPosition()),
	}
	_, noDump := l.fs.Size(l.cfg.Path("dbfilename"))
	leftShard := l.leftShard != nil && l.leftShard()
	if leftShard { // the snapshot has none of the keys
		d.Rank = retained.Replaced(oldKeys, 0)
		d.MustSave = true
	} else if !l.persists() && noDump != nil {
		return nil
	}
	if l.aof != nil && l.aof.HoldsReplies() && l.aof.Covers(0) {
		d.Format = retained.AOF
		if l.retained.Link(d) == nil {
			return nil
		}
	}
	switch err := f.retainMemory(d); {
	case err == nil, f.ctx.Err() != nil:
	case canUseMemory && retained.LacksRoom(err):
		return diskError{fmt.Errorf("no room is left to retain the old data: %w", err)}
	case leftShard:
		return fmt.Errorf("%w: %v. Free the disk, or give the keys up with CONFIG SET retain-replaced-files no", errNotRetained, err)
	default:
		l.log.Warning("Cannot save the data set in order to retain it: %v", err)
		d.Reason += ", and only the last save could be kept"
		l.retained.Keep(d)
	}
	return nil
}

// StreamPosition is where the node's data ends, or zero if it is not the result of the replication stream.
func (l *Link) StreamPosition() (replID string, offset int64) {
	if l.Diverged() != "" || l.repl.Strayed.Load() || l.repl.Replaced.Load() || l.verifier.Status().Mismatch {
		return "", 0
	}
	id, offset := l.repl.Identity(), l.repl.Stream.Offset()
	if id.Second == offset+1 { // nothing was written under the last ID, which the shard may not know
		id.ID = id.ID2
	}
	return id.ID, offset
}

// retainMemory retains a snapshot of all keys. Meanwhile the node can be promoted, which cancels the snapshot.
func (f *follower) retainMemory(d retained.Data) error {
	l := f.link
	if loading := l.snaps.CurrentLoad(); loading != nil && !loading.Async { // a node that replies LOADING is not elected
		loading.End()
	}
	_, err := l.retainSnapshot(f.ctx, d, nil)
	return err
}

func (l *Link) persists() bool { return l.cfg.Bool("appendonly") || l.snaps.HasSaveRules() }

// retainSnapshot retains the keys in memory of some slots, or of all if set is nil. dir is "" if the directives forbid that.
func (l *Link) retainSnapshot(ctx context.Context, d retained.Data, set *slots.Set) (dir string, err error) {
	if l.cfg.Bool("rdb-del-sync-files") && !l.persists() { // the operator wants no data on the disk
		return "", nil
	}
	return l.retained.Write(d, func(file io.Writer) error {
		done := make(chan error, 1)
		form := snapshot.Form{Version: rdb.Version, Slots: set} // another rdb-version may omit hash field TTLs
		r := &snapshot.Request{Form: form, Sink: file, Done: func(err error) { done <- err }}
		l.snaps.Request(r)
		defer context.AfterFunc(ctx, func() { l.snaps.Cancel(r) })()
		return <-done
	})
}

// Retained returns the store of the node's retained files. The owner of the link runs it.
func (l *Link) Retained() *retained.Store { return l.retained }

// RetainSlots is TryRetainSlots, but only logs a failure.
func (l *Link) RetainSlots(set *slots.Set) {
	if err := l.TryRetainSlots(set); err != nil {
		l.log.Warning("Cannot retain the keys of %d slots: %v", set.Len(), err)
	}
}

// TryRetainSlots retains the keys of slots, which are about to be deleted. The caller holds no lock.
func (l *Link) TryRetainSlots(set *slots.Set) (err error) {
	keys := 0
	for slot := range set.All() {
		keys += int(l.ks.SlotSize(slot))
	}
	if keys == 0 {
		return nil
	}
	d := retained.Data{Rank: retained.Replaced(keys, 0), Reason: fmt.Sprintf("the node lost slots with %d keys that their new owners may not have", keys)}
	activity.File(func() { _, err = l.retainSnapshot(context.Background(), d, set) }) // a shutdown ends all snapshots
	return err
}
