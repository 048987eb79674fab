package archive

import (
	"context"
	"iter"
	"time"

	"clusternode/internal/storage/archive/store"
)

// mount is a directory store whose calls return when their context ends. A system call on a hung network file system
// cannot be interrupted, and would otherwise block a shutdown or a change of archive-url. It goes on in the background,
// so callers must not reuse what they have passed.
type mount struct{ store.Store }

func detached[T any](ctx context.Context, f func() (T, error)) (zero T, _ error) {
	var result T
	done := make(chan error, 1)
	go func() {
		var err error
		result, err = f()
		done <- err
	}()
	select {
	case err := <-done:
		return result, err
	case <-ctx.Done():
	}
	select {
	case err := <-done: // a working file system is not written to after the node has stopped
		return result, err
	case <-time.After(time.Second):
		return zero, ctx.Err()
	}
}

func (m mount) Put(ctx context.Context, name string, data []byte) error {
	_, err := detached(ctx, func() (struct{}, error) { return struct{}{}, m.Store.Put(ctx, name, data) })
	return err
}

func (m mount) Delete(ctx context.Context, names ...string) error {
	_, err := detached(ctx, func() (struct{}, error) { return struct{}{}, m.Store.Delete(ctx, names...) })
	return err
}

func (m mount) Get(ctx context.Context, name string, limit int64) ([]byte, error) {
	return detached(ctx, func() ([]byte, error) { return m.Store.Get(ctx, name, limit) })
}

func (m mount) Folders(ctx context.Context, prefix string) ([]string, error) {
	return detached(ctx, func() ([]string, error) { return m.Store.Folders(ctx, prefix) })
}

func (m mount) List(ctx context.Context, prefix, after string) iter.Seq2[store.Object, error] {
	return func(yield func(store.Object, error) bool) {
		ctx, cancel := context.WithCancel(ctx)
		defer cancel()
		objects := make(chan store.Object, 64)
		var failure error
		go func() {
			defer close(objects)
			for o, err := range m.Store.List(ctx, prefix, after) {
				if failure = err; err != nil {
					return
				}
				select {
				case objects <- o:
				case <-ctx.Done():
					failure = ctx.Err()
					return
				}
			}
		}()
		for {
			select {
			case o, open := <-objects:
				if !open && failure != nil {
					yield(o, failure)
				}
				if !open || !yield(o, nil) {
					return
				}
			case <-ctx.Done():
				yield(store.Object{}, ctx.Err())
				return
			}
		}
	}
}
