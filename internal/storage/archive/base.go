package archive

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"time"

	"clusternode/internal/snapshot"
	"clusternode/internal/storage/archive/format"
	"clusternode/internal/storage/archive/machine"
	"clusternode/internal/storage/archive/spool"
	"clusternode/rdb"
)

const (
	// maxBlocked is for how long a snapshot waits for room in the spool. Writers keep old values for it meanwhile.
	maxBlocked = time.Minute
	// maxInTheWay is for how long it waits in all while a replica or a slot migration needs the next snapshot.
	maxInTheWay = 3 * time.Second
)

// baseWriter is the sink of one base snapshot.
type baseWriter struct {
	a        *archiver
	ctx      context.Context
	queue    *spool.Queue
	name     format.Name
	manifest format.Base
	builder  format.Builder
	parts    []string
	inTheWay time.Duration
	renewal  machine.Renewal
	shared   sharedState
}

// takeBase writes a base snapshot for a branch, and returns when the store has it. It gives up when ctx ends.
func (a *archiver) takeBase(ctx context.Context, r machine.Run) (machine.Base, error) {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	w := &baseWriter{a: a, ctx: ctx, queue: spool.Open(spool.Options{
		Store: a.store, Dir: filepath.Join(a.dir, baseSpool), Counters: &a.counters,
		Limit: func() int64 { return a.cfg.Int("archive-spool-limit") / 2 }, // segments come first
		Lost:  func(_ string, err error) { cancel(fmt.Errorf("a spool file is unusable: %w", err)) },
	})}
	a.tasks.baseQueue.Store(w.queue)
	defer a.tasks.baseQueue.Store(nil)
	keys := digest(a.keys())
	err := w.snapshot(r, cancel)
	if err == nil {
		err = w.flush()
	}
	if err == nil {
		err = w.queue.Drain(ctx)
	}
	if err = cmp.Or(context.Cause(ctx), err); err != nil {
		w.queue.Close(false)
		cleanup, stop := context.WithTimeout(context.Background(), time.Second)
		defer stop()
		_ = a.store.Delete(cleanup, w.parts...) // otherwise the retention does it
		return machine.Base{}, err
	}
	defer w.queue.Close(false)
	if err := w.complete(); err != nil {
		return machine.Base{}, err
	}
	a.log.Notice("Archived a base snapshot of %d bytes at offset %d", w.manifest.Size, w.name.Offset)
	return machine.Base{Offset: w.name.Offset, Time: w.manifest.Time, Size: w.manifest.Size, Keys: keys}, nil
}

// complete uploads the renewal, and then the manifest.
func (w *baseWriter) complete() error {
	var objects []spool.Object
	if w.renewal.Shared {
		name := format.Name{Folder: w.name.Folder, Kind: format.SharedState, ID: w.shared.id}.String()
		w.builder.Add(w.shared.encoded, format.Zstd)
		data, err := w.a.seal(&w.builder, name, nil)
		if err != nil {
			return err
		}
		if w.shared.keys == w.a.keys() { // otherwise earlier points would need the new private key
			objects = append(objects, spool.Object{Name: name, Data: data})
		}
	}
	if l := w.renewal.Layout; l != nil {
		objects = append(objects, spool.Object{Name: l.Name().String(), Data: format.EncodeManifest(l.Name(), l)})
	}
	for _, o := range append(objects, spool.Object{Name: w.name.String(), Data: format.EncodeManifest(w.name, &w.manifest)}) {
		if err := w.queue.Add(w.ctx, o); err != nil {
			return err
		}
	}
	return w.queue.Drain(w.ctx)
}

// snapshot writes the RDB to w. cancel ends w.ctx.
func (w *baseWriter) snapshot(task machine.Run, cancel context.CancelCauseFunc) error {
	done := make(chan error, 1)
	r := &snapshot.Request{Form: snapshot.Form{Version: rdb.Version, Base: snapshot.BaseArchive}, Sink: w, Done: func(err error) { done <- err }}
	r.Begin = func(at snapshot.Start) {
		if !w.begin(task, at) {
			r.Decline()
		}
	}
	r.Interrupt = func() { cancel(snapshot.ErrCanceled) }
	w.a.snaps.Request(r)
	defer context.AfterFunc(w.ctx, func() { w.a.snaps.Cancel(r) })()
	return <-done
}

// begin reports whether the snapshot belongs to the branch. The caller holds the gate.
func (w *baseWriter) begin(task machine.Run, at snapshot.Start) (ok bool) {
	w.a.decide(func() {
		in := w.a.input()
		in.Stream.ID = at.ID
		w.renewal, ok = w.a.machine.BaseBegins(in, task)
		w.shared = w.a.shared
		w.name = format.Name{Folder: task.Header.Folder, Kind: format.BaseManifest, ID: randomID(), Offset: at.Offset}
		w.manifest = format.Base{Time: in.Now.UnixMilli(), DB: int64(at.DB)}
	})
	return ok
}

func (w *baseWriter) Write(p []byte) (int, error) {
	if w.a.tasks.stopping.Load() { // the final save must not wait
		return 0, snapshot.ErrCanceled
	}
	for rest := p; len(rest) > 0; {
		if w.builder.Len() == format.PartSize {
			if err := w.flush(); err != nil {
				return 0, err
			}
		}
		n := min(len(rest), format.PartSize-w.builder.Len())
		w.builder.Add(rest[:n], format.Zstd)
		rest = rest[n:]
	}
	w.manifest.Size += int64(len(p))
	return len(p), nil
}

// flush queues a part.
func (w *baseWriter) flush() error {
	name := w.name.Part(int64(len(w.parts))).String()
	w.parts = append(w.parts, name)
	data, err := w.a.seal(&w.builder, name, nil)
	if err != nil {
		return err
	}
	for began := time.Now(); ; {
		attempt := time.Now()
		ctx, cancel := context.WithTimeout(w.ctx, tick)
		err := w.queue.Add(ctx, spool.Object{Name: name, Data: data, Part: true})
		final := ctx.Err() == nil // or the spool is full and the store fails
		if cancel(); w.a.snaps.TransferWaits() {
			w.inTheWay += time.Since(attempt)
		}
		switch {
		case w.ctx.Err() != nil || w.a.tasks.stopping.Load():
			return snapshot.ErrCanceled
		case w.inTheWay > maxInTheWay:
			return errors.New("the store is slow, and a replica or a slot migration needs a snapshot")
		case err == nil || final || time.Since(began) > maxBlocked:
			return err
		}
	}
}
