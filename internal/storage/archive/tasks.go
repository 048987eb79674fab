package archive

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"clusternode/internal/snapshot"
	"clusternode/internal/storage/archive/catalog"
	"clusternode/internal/storage/archive/format"
	"clusternode/internal/storage/archive/machine"
	"clusternode/internal/storage/archive/spool"
	"clusternode/internal/storage/archive/store"
)

// tasks are an archiver's background goroutines.
type tasks struct {
	ctx        context.Context
	cancel     context.CancelFunc
	running    sync.WaitGroup
	cancelBase context.CancelFunc          // guarded by the driver's mutex; may be nil
	baseQueue  atomic.Pointer[spool.Queue] // of the base in progress
	stopping   atomic.Bool                 // a shutdown has begun
}

func (a *archiver) startTask(r machine.Run) {
	ctx, cancel := context.WithCancel(a.tasks.ctx)
	if r.Task == machine.SeekBase || r.Task == machine.TakeBase {
		a.tasks.cancelBase = cancel
	}
	a.tasks.running.Go(func() {
		defer cancel()
		result := a.runTask(ctx, r)
		if ctx.Err() != nil || errors.Is(result.Err, snapshot.ErrCanceled) {
			result.Err = nil
		}
		if result.Err != nil && (r.Task == machine.Probe || r.Task == machine.Audit || r.Task == machine.Expire) {
			a.counters.Failures.Add(1)
		}
		a.decide(func() { a.machine.Done(a.input(), r, result) })
	})
}

func (a *archiver) runTask(ctx context.Context, r machine.Run) (result machine.Result) {
	switch r.Task {
	case machine.Probe:
		result.StoreIDs, result.Err = probe(ctx, a.store)
	case machine.SeekBase:
		return seekBase(ctx, a.store, r)
	case machine.TakeBase:
		take := func() (err error) {
			result.Base, err = a.takeBase(ctx, r)
			return err
		}
		if r.Routine {
			result.Err = turn{a.store, r.Header.Lineage}.take(ctx, take)
		} else {
			result.Err = take()
		}
	case machine.Audit:
		return audit(ctx, a.store, r)
	case machine.Expire:
		deleted, err := catalog.ApplyRetention(ctx, a.store, r.Header, time.Now(), a.duration("archive-retention"))
		if deleted > 0 && err == nil {
			a.log.Verbose("Deleted %d expired objects from the archive", deleted)
		}
		result.Err = err
	case machine.Save:
		at := a.loaded.Stop
		if r.State.Seen { // a branch has begun since
			at = machine.Stop{}
		}
		result.Err = a.save(r.State, at)
	case machine.OldSpools:
		result.Err = checkOldSpools(a.dir, a.options.URL, a.duration("archive-retention"))
	}
	return result
}

func audit(ctx context.Context, s store.Store, r machine.Run) machine.Result {
	found, err := catalog.AuditBranch(ctx, s, r.Header, r.Uploaded, r.HasRegion)
	if err == nil && found.Superseded {
		err = fmt.Errorf("%w, so restores ignore what this node uploads, except with --lineage %s. "+
			"If these nodes are meant to go on, give them another archive-url", machine.ErrSuperseded, catalog.LineageUpTo(r.Header.Lineage, r.Header.Promotion))
	}
	return machine.Result{Err: err, Incomplete: !found.Described || !found.Restorable, Copy: found.Copy}
}

// probe returns the store's IDs, and creates one if there is none. It always writes an object to test the store. In a bucket
// that is the first ID, which keeps a lifecycle rule from deleting it.
func probe(ctx context.Context, s store.Store) ([]string, error) {
	ids, err := storeIDs(ctx, s)
	_, isDirectory := s.(mount)
	switch {
	case err != nil && !errors.Is(err, store.ErrNoDirectory): // Put may create it
		return nil, err
	case len(ids) > 0 && isDirectory: // if the mount has just vanished, writing the ID would give it to another directory
		return ids, s.Put(ctx, format.StoreIDPrefix+"test", []byte("\n"))
	case len(ids) > 0:
		return ids, s.Put(ctx, format.StoreIDPrefix+ids[0], []byte("\n"))
	}
	if err := s.Put(ctx, format.StoreIDPrefix+randomID(), []byte("\n")); err != nil {
		return nil, err
	}
	return storeIDs(ctx, s)
}

func storeIDs(ctx context.Context, s store.Store) (ids []string, _ error) {
	for o, err := range s.List(ctx, format.StoreIDPrefix, "") {
		if err != nil {
			return nil, err
		}
		if id := strings.TrimPrefix(o.Name, format.StoreIDPrefix); format.ValidID(id) {
			ids = append(ids, id)
		}
	}
	return ids, nil
}

// seekBase looks for a newer base that another node of the shard has uploaded, unless a node has the turn.
func seekBase(ctx context.Context, s store.Store, r machine.Run) (result machine.Result) {
	claims, err := turn{s, r.Header.Lineage}.claims(ctx)
	if err != nil || len(claims) > 0 {
		return machine.Result{Err: err, TurnBusy: true}
	}
	after := format.Name{Folder: r.Header.Folder, Kind: format.BaseManifest, Offset: r.Base.Offset + 1}
	for o, err := range s.List(ctx, r.Header.BasePrefix(), after.String()) {
		if err != nil {
			return machine.Result{Err: err}
		}
		name, ok := format.ParseName(o.Name)
		if !ok || name.Kind != format.BaseManifest {
			continue
		}
		object, err := s.Get(ctx, o.Name, format.MaxManifest)
		if err != nil {
			return machine.Result{Err: err}
		}
		if base := new(format.Base); format.DecodeManifest(name, object, base) == nil {
			result.Base = machine.Base{Offset: name.Offset, Size: base.Size}
		}
	}
	return result
}
