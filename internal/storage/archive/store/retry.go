package store

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync"
	"time"

	"clusternode/internal/netx"
)

const (
	firstPause = 10 * time.Millisecond
	maxPause   = 10 * time.Second
	// attempts limits the brief retries, which take about 2 seconds. If one request in ten fails, they all do once in 10^8.
	attempts = 8
	// briefPatience limits brief retries that stall.
	briefPatience = 30 * time.Second
	// toolPatience is how long a tool retries a request that makes no progress.
	toolPatience = 15 * time.Minute

	// stallLimit is how long a request may be silent. It doubles after each stall, in case the server is only slow.
	stallLimit    = 10 * time.Second
	maxStallLimit = 160 * time.Second

	noticeAfter    = time.Second
	noticeInterval = 30 * time.Second

	// cleanupGrace is how long a cleanup may delay an interrupt, and cleanupLimit how long it may delay an error.
	cleanupGrace = 2 * time.Second
	cleanupLimit = time.Minute
)

// retrier decides when the requests of one operation are sent again. The client's own retries are off.
type retrier struct {
	bucket  *bucket
	resumed bool // the operation has made progress, which an error would waste

	// These fields describe the time since the last progress.
	failures, stalls int
	since            time.Time
}

// call runs requests of the client until they succeed or the retrier gives up. They must be safe to repeat.
func (b *bucket) call(ctx context.Context, requests func(context.Context) error) error {
	r := retrier{bucket: b}
	return r.call(ctx, requests)
}

func (r *retrier) call(ctx context.Context, requests func(context.Context) error) error {
	for {
		err := r.bucket.chain.refresh(ctx)
		if err == nil {
			err = requests(withStallLimit(ctx, netx.Backoff(r.stalls, stallLimit, maxStallLimit)))
		}
		if err == nil {
			return nil
		}
		if err := r.pause(ctx, err); err != nil {
			return err
		}
	}
}

// progressed gives a long listing or download a new budget of retries.
func (r *retrier) progressed() { *r = retrier{bucket: r.bucket, resumed: true} }

// pause waits until a failed request may be sent again, or returns the operation's error.
func (r *retrier) pause(ctx context.Context, cause error) error {
	if ctx.Err() != nil {
		return ended(ctx)
	}
	stalled := errors.Is(cause, errStalled)
	r.count(stalled)
	err := r.bucket.explain(cause)
	class := r.bucket.classify(cause)
	isTool := r.bucket.notices != nil
	elapsed := time.Since(r.since)
	switch {
	case class == permanent:
		return err
	case class == temporary && isTool:
		if elapsed >= toolPatience {
			return fmt.Errorf("%w (retried for %.0f minutes)", err, elapsed.Minutes())
		}
	case r.failures >= attempts, elapsed >= briefPatience:
		return err
	case stalled && !isTool && !r.resumed: // A node must report a hung store soon.
		return err
	}
	if isTool && elapsed >= noticeAfter {
		r.bucket.notices.send(err)
	}
	pause := netx.Backoff(r.failures-1, firstPause, maxPause)
	if netx.Sleep(ctx.Done(), pause/2+rand.N(pause/2)) {
		return nil
	}
	return ended(ctx)
}

// interruptedError is context.Canceled in the words of the tools.
type interruptedError struct{}

func (interruptedError) Error() string { return "interrupted" }
func (interruptedError) Unwrap() error { return context.Canceled }

func ended(ctx context.Context) error {
	if errors.Is(ctx.Err(), context.Canceled) {
		return interruptedError{}
	}
	return ctx.Err()
}

func (r *retrier) count(stalled bool) {
	if r.failures == 0 {
		r.since = time.Now()
		if stalled {
			r.since = r.since.Add(-stallLimit)
		}
	}
	r.failures++
	if stalled {
		r.stalls++
	}
}

// notices tells a tool's user why it waits. Parallel requests share one notice.
type notices struct {
	waiting func(why error)

	mu   sync.Mutex
	last time.Time
}

func (n *notices) send(why error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if time.Since(n.last) >= noticeInterval {
		n.last = time.Now()
		n.waiting(why)
	}
}

// withGrace returns a context that ends shortly after ctx does.
func withGrace(ctx context.Context) (context.Context, context.CancelFunc) {
	lasting, cancel := context.WithCancel(context.WithoutCancel(ctx))
	stop := context.AfterFunc(ctx, func() { time.AfterFunc(cleanupGrace, cancel) })
	return lasting, func() {
		stop()
		cancel()
	}
}

// Cleanup calls remove, which undoes a failed operation, even if ctx has ended. A failing store delays it only briefly.
func Cleanup(ctx context.Context, remove func(context.Context) error) error {
	ctx, cancel := context.WithTimeout(ctx, cleanupLimit)
	defer cancel()
	ctx, end := withGrace(ctx)
	defer end()
	err := remove(ctx)
	if errors.Is(err, context.Canceled) {
		return errors.New("the store did not confirm the deletion in time")
	}
	return err
}
