package archive

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"time"

	"clusternode/internal/archive/format"
	"clusternode/internal/archive/spool"
	"clusternode/internal/snapshot"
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
}

// takeBase writes a base snapshot for a branch, and returns when the store has it. It gives up when ctx ends.
func (a *archiver) takeBase(ctx context.Context, b *branch) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	w := &baseWriter{a: a, ctx: ctx, queue: spool.Open(spool.Options{
		Store: a.store, Dir: filepath.Join(a.dir, "spool-base"), Counters: &a.counters,
		Limit: func() int64 { return a.cfg.Int("archive-spool-limit") / 2 }, // segments come first
		Lost:  func(_ string, err error) { cancel(fmt.Errorf("a spool file is unusable: %w", err)) },
	})}
	a.chores.baseQueue.Store(w.queue)
	defer a.chores.baseQueue.Store(nil)
	keys := digest(a.keys())
	err := w.snapshot(b)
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
		return err
	}
	defer w.queue.Close(false)
	if err := w.queue.Add(ctx, spool.Object{Name: w.name.String(), Data: format.EncodeManifest(w.name, &w.manifest)}); err != nil {
		return err
	}
	if err := w.queue.Drain(ctx); err != nil {
		return err
	}
	a.log.Notice("Archived a base snapshot of %d bytes at offset %d", w.manifest.Size, w.name.Offset)
	a.setBase(b, baseInfo{Offset: w.name.Offset, Time: w.manifest.Time, Size: w.manifest.Size, Keys: keys})
	return nil
}

func (w *baseWriter) snapshot(b *branch) error {
	done := make(chan error, 1)
	r := &snapshot.Request{Form: snapshot.Form{Version: rdb.Version, Base: snapshot.BaseArchive}, Sink: w, Done: func(err error) { done <- err }}
	r.Begin = func(at snapshot.Start) {
		if !w.begin(b, at) {
			r.Decline()
		}
	}
	w.a.snaps.Request(r)
	defer context.AfterFunc(w.ctx, func() { w.a.snaps.Cancel(r) })()
	return <-done
}

// begin reports whether the snapshot belongs to the branch. The caller holds the gate.
func (w *baseWriter) begin(b *branch, at snapshot.Start) bool {
	a := w.a
	a.mu.Lock()
	defer a.mu.Unlock()
	n, now := a.host.Node(), time.Now()
	if a.branch != b || at.ID != b.layout.ReplID || !a.canSnapshot(&n) {
		return false
	}
	b.renewing = false
	w.name = format.Name{Folder: b.layout.Folder, Kind: format.BaseManifest, ID: randomID(), Offset: at.Offset}
	w.manifest = format.Base{Time: now.UnixMilli(), DB: int64(at.DB)}
	if b.primary && !n.Draining { // restore points begin with the next segment
		a.mark(&n, now, true)
	}
	return true
}

func (a *archiver) canSnapshot(n *Node) bool {
	differsFromPrimary := n.Diverged || n.Mismatch && a.repl.Replica.Load() || a.repl.Strayed.Load()
	return !n.Stopping && !differsFromPrimary
}

func (w *baseWriter) Write(p []byte) (int, error) {
	if w.a.chores.stopping.Load() { // the final save must not wait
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
		case w.ctx.Err() != nil || w.a.chores.stopping.Load():
			return snapshot.ErrCanceled
		case w.inTheWay > maxInTheWay:
			return errors.New("the store is slow, and a replica or a slot migration needs a snapshot")
		case err == nil || final || time.Since(began) > maxBlocked:
			return err
		}
	}
}
