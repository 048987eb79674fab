package indexer

import (
	"context"
	"errors"
	"fmt"
	"time"

	"clusternode/internal/command/core"
	"clusternode/internal/search/index"
	"clusternode/internal/search/schema"
	"clusternode/internal/search/source"
	"clusternode/internal/sys/chans"
	"clusternode/keyspace"
	"clusternode/slots"
)

// ErrNoIndex means that the node has no index of that name.
var ErrNoIndex = errors.New("no such index")

// errRedefined means that an index was dropped or redefined while a query opened it.
var errRedefined = errors.New("the index has changed")

var errBuildPaused = errors.New("the index cannot be built, because memory is far above maxmemory. Raise the limit, delete keys or drop an index")

// WaitError says what a query was waiting for when its context ended. It wraps the context's error.
type WaitError struct {
	reason string
	cause  error
}

func (e *WaitError) Error() string { return "Timeout limit was reached " + e.reason }
func (e *WaitError) Unwrap() error { return e.cause }

// InUnit reports whether a command with Spec.QueriesDB runs in a transaction or a script.
func InUnit(x *core.Ctx) bool { return x.C.Has(core.ClientInExec) }

// Scope describes the keys that a query reads.
type Scope struct {
	DB int
	// Slots is nil for all slots that are not hidden.
	Slots *slots.Set
	// InUnit means that the caller holds the gate, or the slot of a pinned database. Otherwise it must
	// be outside the keyspace.
	InUnit bool
	// Now decides what has expired in a unit, in Unix milliseconds. 0 is the clock.
	Now int64
	// UsesOnly reports whether the query reads only the first fields of the schema. It need not wait then
	// while FT.ALTER adds the others. Nil means that it needs all fields.
	UsesOnly func(fields int) bool
}

// A Reader is one query's access to an index and its keys. It is not safe for concurrent use.
type Reader struct {
	live   *liveIndex
	scope  Scope
	def    *schema.Definition
	source *source.Source
	view   *index.View
	bypass bypass

	current         bool   // no change was queued when the view was acquired
	writes, version uint64 // of the index at that time

	x      *keyspace.Executor // nil until it is needed
	record *source.Record
}

// Open returns a Reader whose view has every write that ended before the call, and no expired key.
func (in *Indexer) Open(ctx context.Context, scope Scope, name string) (*Reader, error) {
	if scope.Now == 0 || !scope.InUnit {
		scope.Now = time.Now().UnixMilli()
	}
	if hidden := in.options.KS.Hidden(); scope.Slots == nil && hidden != nil {
		shown := *slots.Full()
		shown.Subtract(hidden)
		scope.Slots = &shown
	}
	for {
		r := &Reader{live: in.find(scope.DB, name), scope: scope}
		if r.live == nil {
			return nil, ErrNoIndex
		}
		switch err := r.open(ctx); err {
		case nil:
			return r, nil
		case errRedefined:
		default:
			r.Close()
			return nil, err
		}
	}
}

func (r *Reader) open(ctx context.Context) (err error) {
	r.bypass = r.findBypass()
	if r.scope.InUnit {
		err = r.overlayChanges(ctx)
	} else {
		err = r.awaitExpiry(ctx)
	}
	if err != nil {
		return err
	}
	if r.scope.Slots != nil {
		r.setView(r.view.Restrict(r.scope.Slots))
	}
	r.live.uses.Add(1)
	return nil
}

func (r *Reader) setView(v *index.View) {
	if r.view != nil {
		r.view.Release()
	}
	r.view = v
}

// awaitExpiry acquires a view without expired keys and fields. They may still be stored, above all on a
// replica, so it has the writer read them again.
func (r *Reader) awaitExpiry(ctx context.Context) error {
	for l := r.live; ; {
		if err := r.awaitChanges(ctx); err != nil {
			return err
		}
		due := 0
		for key, slot := range r.view.Due(r.scope.Now - 1) {
			l.mu.Lock()
			l.addLocked(slot, key, source.Everything)
			l.mu.Unlock()
			if due++; due == maxQueued/4 {
				break
			}
		}
		if due == 0 {
			return nil
		}
		r.setView(nil)
		r.scope.Now = min(r.scope.Now, time.Now().UnixMilli()) // the clock may have been set back
	}
}

// awaitChanges acquires a view once the changes that are queued now are published.
func (r *Reader) awaitChanges(ctx context.Context) error {
	l := r.live
	l.mu.Lock()
	defer l.mu.Unlock()
	for newest := l.queue.seq; !l.completeLocked() || !l.queue.passed(newest) || r.extendedAgainLocked() || r.lacksFieldsLocked(); {
		if chans.IsClosed(l.closed) || r.extendedAgainLocked() {
			return errRedefined
		}
		if !l.todo.rebuild && (l.pausedLocked(&l.build) || !r.bypass.allowed && l.pausedLocked(&l.extension.build)) {
			return errBuildPaused
		}
		if err := ctx.Err(); err != nil {
			return &WaitError{r.delayLocked(), err}
		}
		if l.progress == nil {
			l.progress = make(chan struct{})
		}
		progress := l.progress
		l.mu.Unlock()
		l.hurryWriter()
		select {
		case <-progress:
		case <-ctx.Done():
		}
		l.mu.Lock()
	}
	r.def, r.source, r.view, r.version = l.def, l.source.Load(), l.index.Acquire(), l.version
	r.current, r.writes = l.queue.length == 0, l.writes.Load()
	return nil
}

func (r *Reader) delayLocked() string {
	l := r.live
	if l.completeLocked() && !r.lacksFieldsLocked() {
		return fmt.Sprintf("while %d changed keys were waiting to be indexed", l.queue.length)
	}
	return fmt.Sprintf("while the index is being built (%.0f%% done). Try again when FT.INFO shows indexing 0", 100*l.progressLocked())
}

// Definition is that of the view.
func (r *Reader) Definition() *schema.Definition { return r.def }

// View is valid until Close.
func (r *Reader) View() *index.View { return r.view }

// Source resolves the names of values to load.
func (r *Reader) Source() *source.Source { return r.source }

// LoadOnly makes Load cheaper for large keys; see source.Record.Only.
func (r *Reader) LoadOnly(selectors ...source.Selector) {
	r.record = r.source.NewRecord().Only(selectors...)
}

// Load copies a key as it is now. The result is valid until the next call. It is nil if the key does
// not exist or has another type.
func (r *Reader) Load(ctx context.Context, key string, slot slots.Slot) (*source.Record, error) {
	in := r.live.owner
	ks := in.options.KS
	if r.record == nil {
		r.record = r.source.NewRecord()
	}
	if !r.scope.InUnit {
		if r.x == nil {
			r.x = in.executors.get()
		}
		r.x.Enter()
		defer r.x.Leave()
		if !ks.TryLockBriefly(slot) && !r.x.LockSlotsUnless([]slots.Slot{slot}, ctx.Done()) {
			return nil, &WaitError{fmt.Sprintf("while a long command or script was using slot %d", slot), ctx.Err()}
		}
		defer ks.Unlock(slot)
	}
	if !r.record.Load(ks, r.scope.DB, slot, key, r.scope.Now) {
		return nil, nil
	}
	return r.record, nil
}

// Unchanged reports whether all keys loaded so far are certain to agree with the view.
func (r *Reader) Unchanged() bool {
	return r.scope.InUnit || r.current && r.live.writes.Load() == r.writes
}

// Close releases the view.
func (r *Reader) Close() {
	l := r.live
	if r.x != nil {
		l.owner.executors.put(r.x)
		r.x = nil
	}
	if r.view != nil {
		l.releaseView(r.view, r.version)
		r.view = nil
	}
}
