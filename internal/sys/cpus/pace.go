package cpus

import (
	"context"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

// turn is how long paced work computes before others may.
const turn = 2 * time.Millisecond

// pacer hands out turns. A turn ends by the clock, so work that blocks or ends holds nothing.
type pacer struct {
	began time.Time

	mu     sync.Mutex
	freeAt []time.Duration // for each CPU, since began
}

func newPacer(cpus int) *pacer { return &pacer{began: time.Now(), freeAt: make([]time.Duration, cpus)} }

var processPacer = sync.OnceValue(func() *pacer {
	return newPacer(max(1, min(available*3/4, runtime.GOMAXPROCS(0)-spare)))
})

// reserve returns the start of the next free turn.
func (p *pacer) reserve(now time.Duration) time.Duration {
	p.mu.Lock()
	defer p.mu.Unlock()
	cpu := slices.Index(p.freeAt, slices.Min(p.freeAt))
	start := max(now, p.freeAt[cpu])
	p.freeAt[cpu] = start + turn
	return start
}

// Pace returns a context for long computations that call its Err method often. After a first turn,
// Err waits as necessary to keep all such work on three quarters of the CPUs. The Go scheduler would
// otherwise let each of them run for 10 ms ahead of an event loop. Hold no lock while calling Err.
func Pace(ctx context.Context) context.Context { return processPacer().pace(ctx) }

// PaceLike paces a context that is derived from parent, if parent is paced.
func PaceLike(parent, derived context.Context) context.Context {
	if p, ok := parent.(*paced); ok {
		return p.pacer.pace(derived)
	}
	return derived
}

type paced struct {
	context.Context
	pacer    *pacer
	turnEnds atomic.Int64 // since pacer.began
}

func (p *pacer) pace(ctx context.Context) context.Context {
	c := &paced{Context: ctx, pacer: p}
	c.turnEnds.Store(int64(time.Since(p.began) + turn))
	return c
}

func (c *paced) Err() error {
	now := time.Since(c.pacer.began)
	if err := c.Context.Err(); err != nil || int64(now) < c.turnEnds.Load() {
		return err
	}
	start := c.pacer.reserve(now)
	if start > now {
		select {
		case <-time.After(start - now):
		case <-c.Done():
		}
	}
	c.turnEnds.Store(int64(time.Since(c.pacer.began) + turn))
	return c.Context.Err()
}
