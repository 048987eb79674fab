package indexer

import (
	"context"
	"errors"

	"clusternode/internal/search/index"
	"clusternode/internal/search/memory"
	"clusternode/internal/sys/chans"
	"clusternode/keyspace"
	"clusternode/slots"
)

// A transaction or script delays other commands while it indexes keys for its query. These limits
// keep that short while an index is being built.
const (
	maxPrivateScan      = 1_000_000 // keys of the database
	maxPrivateDocuments = 20_000
)

var (
	errBuildingInUnit  = errors.New("the index is being built, and a transaction or script cannot wait for it. Try again when FT.INFO shows indexing 0")
	errOverlayTooLarge = errors.New("the keys that are not indexed yet exceed search-max-query-memory. Run the query outside the transaction or script")
)

// overlayChanges acquires a private view that has the unpublished changes. The caller holds all slots
// of the database, so the writer can publish only keys that are queued now.
func (r *Reader) overlayChanges(ctx context.Context) error {
	keys, err := r.acquireWithChanges()
	if err != nil {
		return err
	}
	if r.view == nil {
		if err := r.listAllKeys(keys); err != nil {
			return err
		}
		empty := r.live.owner.newIndex(r.def, new(memory.Heap))
		empty.Publish()
		r.view = empty.Acquire()
		empty.Close()
	}
	for key, slot := range r.view.Due(r.scope.Now - 1) {
		keys[string(key)] = slot
	}
	if len(keys) == 0 {
		return nil
	}
	return r.overlay(ctx, keys)
}

// acquireWithChanges acquires the published view and returns the queued keys. It leaves the view nil
// if a query outside a transaction would wait for a build.
func (r *Reader) acquireWithChanges() (keys map[string]slots.Slot, err error) {
	l := r.live
	l.mu.Lock()
	defer l.mu.Unlock()
	if chans.IsClosed(l.closed) || r.extendedAgainLocked() {
		return nil, errRedefined
	}
	r.def, r.source, r.version = l.def, l.source.Load(), l.version
	keys = map[string]slots.Slot{}
	if l.completeLocked() && !r.lacksFieldsLocked() {
		r.view = l.index.Acquire()
		for c := l.queue.first; c != nil; c = c.next {
			keys[c.key] = c.slot
		}
	}
	return keys, nil
}

func (r *Reader) listAllKeys(keys map[string]slots.Slot) error {
	ks, db := r.live.owner.options.KS, r.scope.DB
	if ks.DBSize(db) > maxPrivateScan {
		return errBuildingInUnit
	}
	for slot := range ks.UsedSlots(db).All() {
		ks.Part(db, slot).Each(func(e keyspace.Entry) bool {
			if r.source.Covers(e) {
				keys[string(e.Key())] = slot
			}
			return len(keys) <= maxPrivateDocuments
		})
		if len(keys) > maxPrivateDocuments {
			return errBuildingInUnit
		}
	}
	return nil
}

func (r *Reader) overlay(ctx context.Context, keys map[string]slots.Slot) error {
	const bytesPerRecord, bytesPerField = 512, 160
	options := &r.live.owner.options
	room := options.Settings.Load().MaxQueryMemory
	var put []*index.Document
	var deleted [][]byte
	for key, slot := range keys {
		if err := ctx.Err(); err != nil {
			return &WaitError{"while the transaction or script was indexing changed keys", err}
		}
		var doc *index.Document
		record := r.source.NewRecord().Only()
		if record.Load(options.KS, r.scope.DB, slot, key, r.scope.Now) {
			doc, _ = record.Document() // the writer will count a failure
		}
		if doc == nil {
			deleted = append(deleted, record.Key())
			continue
		}
		if room -= int64(record.Size() + bytesPerRecord + bytesPerField*len(doc.Values)); room < 0 {
			return errOverlayTooLarge
		}
		put = append(put, doc)
	}
	r.setView(r.view.Overlay(put, deleted))
	return nil
}
