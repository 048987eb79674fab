package spool

import (
	"context"
	"errors"
	"io/fs"
	"math/rand/v2"
	"slices"
	"time"

	"clusternode/internal/netx"
	"clusternode/internal/storage/archive/format"
)

const (
	parallel   = 3
	firstRetry = 100 * time.Millisecond
	lastRetry  = 2 * time.Second
)

func (q *Queue) runUploads(ctx context.Context) {
	q.mu.Lock()
	defer q.mu.Unlock()
	for ctx.Err() == nil {
		for i, e := range q.due[:min(len(q.due), parallel)] {
			if !e.uploading && (i == 0 || e.Part) {
				e.uploading = true
				q.workers.Go(func() { q.upload(ctx, e) })
			}
		}
		q.wait(ctx, nil)
	}
}

// upload retries until ctx ends. It gives up only on a file that is missing or damaged.
func (q *Queue) upload(ctx context.Context, e *entry) {
	for attempt := 0; ; attempt++ {
		data, err := q.read(e)
		if errors.Is(err, fs.ErrNotExist) || errors.Is(err, format.ErrDamaged) {
			q.lostAny.Store(true)
			q.Lost(e.Name, err)
			break
		}
		if err == nil {
			err = q.Store.Put(ctx, e.Name, data)
		}
		if err == nil {
			q.Counters.Uploaded.Add(e.size)
			if e.Uploaded != nil {
				e.Uploaded()
			}
			break
		}
		if ctx.Err() != nil {
			return
		}
		q.Counters.Failures.Add(1)
		q.mu.Lock()
		q.storeErr = err
		q.signal()
		q.mu.Unlock()
		pause := netx.Backoff(attempt, firstRetry, lastRetry)
		if !netx.Sleep(ctx.Done(), pause/2+rand.N(pause/2)) {
			return
		}
	}
	q.mu.Lock()
	defer q.mu.Unlock()
	i := slices.Index(q.due, e)
	copy(q.due[1:], q.due[:i]) // it is one of the first
	q.due = q.due[1:]
	q.storeErr = nil
	q.remove(e)
}
