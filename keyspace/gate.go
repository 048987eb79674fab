package keyspace

import (
	"runtime"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"clusternode/internal/observe/activity"
)

// gate is the global lock, which gives one goroutine exclusive access to the keyspace. Each
// executor records in its own atomic word, its cell, whether it is using the keyspace, so entering
// writes to no shared cache line. To acquire the gate, a goroutine sets pending and waits until
// every cell is cellOut.
//
// At least one side always sees the other: an executor stores its cell and then reads pending, the
// gate stores pending and then reads the cells, and Go's atomics are sequentially consistent.
type gate struct {
	pending atomic.Bool
	_       [63]byte

	world sync.Mutex    // held by the goroutine that holds or is acquiring the gate
	left  chan struct{} // signals that an executor has left or pinned itself; capacity 1

	attempts atomic.Uint64 // number of times that pending was set, for the Probe

	mu    sync.Mutex // guards the fields below, and is held to clear pending
	open  *sync.Cond
	cells []*Executor // replaced, never changed in place

	// An executor pins itself during a long command. Requests for the gate then wait without
	// stopping the other executors. See pin.go.
	pins     atomic.Int32
	requests int                           // requests that wait for pinned executors; guarded by mu
	served   atomic.Pointer[chan struct{}] // closed when those requests are done; nil if there are none
}

func (g *gate) init() {
	g.left = make(chan struct{}, 1)
	g.open = sync.NewCond(&g.mu)
}

// The states of an executor's cell.
const (
	cellOut = iota
	cellIn
	cellMarked // like cellIn, but the Probe, which detects stalls, has seen it
)

// Executor is a goroutine's registration with the gate, the global lock. Event loops, workers and
// housekeeping each have one. Call Enter before using keys, and Leave before blocking. An Executor
// is not safe for concurrent use.
type Executor struct {
	in atomic.Uint32 // the cell: cellOut, cellIn or cellMarked
	_  [60]byte
	g  *gate
	ks *Keyspace

	// AfterWait, if set, is called when Enter or Yield has waited for the gate.
	AfterWait func()
	// Interrupt, once it is closed, makes Count and List give up instead of waiting. It may be nil.
	Interrupt <-chan struct{}

	name string
	// LockSlot queues waiter and sleeps on turn.
	waiter Waiter
	turn   chan struct{}
	pinned bool
	_      [23]byte
}

// NewExecutor registers an executor. Call Close to unregister it.
func (ks *Keyspace) NewExecutor(name string) *Executor {
	x := &Executor{g: &ks.gate, ks: ks, name: name, turn: make(chan struct{}, 1)}
	x.waiter.Wake = func() {
		select {
		case x.turn <- struct{}{}:
		default: // a wake-up is already pending
		}
	}
	g := x.g
	g.mu.Lock()
	defer g.mu.Unlock()
	g.cells = append(slices.Clone(g.cells), x)
	return x
}

// Name returns the name that was passed to NewExecutor.
func (x *Executor) Name() string { return x.name }

// Close unregisters the executor, which must have left the keyspace.
func (x *Executor) Close() {
	g := x.g
	g.mu.Lock()
	defer g.mu.Unlock()
	i := slices.Index(g.cells, x)
	if i >= 0 {
		g.cells = slices.Delete(slices.Clone(g.cells), i, i+1)
	}
}

// Enter marks the executor as using the keyspace. It blocks while another goroutine holds or is
// acquiring the gate.
func (x *Executor) Enter() {
	x.in.Store(cellIn)
	if x.g.pending.Load() {
		x.enterSlow()
	}
}

func (x *Executor) enterSlow() {
	for g := x.g; g.pending.Load(); {
		x.Leave()
		g.mu.Lock()
		for g.pending.Load() {
			g.open.Wait()
		}
		g.mu.Unlock()
		x.in.Store(cellIn)
	}
	if x.AfterWait != nil {
		x.AfterWait()
	}
}

// Leave marks the executor as no longer using the keyspace. It must hold no slot lock, unless it is
// pinned.
func (x *Executor) Leave() {
	x.in.Store(cellOut)
	if x.g.pending.Load() {
		select {
		case x.g.left <- struct{}{}:
		default:
		}
	}
}

// Yield leaves and reenters the keyspace if another goroutine is acquiring the gate. Otherwise it
// costs one atomic load. Call it between commands, after Enter.
func (x *Executor) Yield() {
	if x.g.pending.Load() {
		x.Leave()
		x.enterSlowly()
	}
}

//go:noinline
func (x *Executor) enterSlowly() { x.Enter() }

// Exclusive runs f while holding the gate, so f needs no slot locks. The executor must hold none.
// If it has entered the keyspace, it leaves first and reenters afterwards.
func (x *Executor) Exclusive(f func()) {
	if x.in.Load() != cellOut {
		x.Leave()
		defer x.Enter()
	}
	x.g.run(f)
}

// Gate is like Executor.Exclusive, for a goroutine that has no executor.
func (ks *Keyspace) Gate(f func()) { ks.gate.run(f) }

// GatePending reports whether a goroutine holds the gate or is stopping executors to acquire it.
func (ks *Keyspace) GatePending() bool { return ks.gate.pending.Load() }

func (g *gate) run(f func()) {
	if !g.try(f, false) {
		g.afterPins(func() bool { return g.try(f, false) })
	}
}

// try acquires the gate, runs f and returns true. Unless despitePins is set, it returns false
// without running f if an executor is pinned.
func (g *gate) try(f func(), despitePins bool) bool { return g.tryUntil(f, despitePins, nil) }

// tryUntil is try, but also returns false if timeout fires while it waits for an executor.
func (g *gate) tryUntil(f func(), despitePins bool, timeout <-chan time.Time) bool {
	blocked := func() bool { return !despitePins && g.pins.Load() > 0 }
	if blocked() {
		return false
	}
	g.world.Lock()
	defer g.world.Unlock()
	g.attempts.Add(1)
	g.pending.Store(true)
	defer func() {
		g.mu.Lock()
		g.pending.Store(false)
		g.mu.Unlock()
		g.open.Broadcast()
	}()
	g.mu.Lock()
	cells := g.cells // an executor that registers later sees pending in Enter
	g.mu.Unlock()
	for _, x := range cells {
		for spin := 0; x.in.Load() != cellOut; spin++ {
			if blocked() {
				return false
			}
			if spin < 20 {
				runtime.Gosched()
				continue
			}
			select {
			case <-g.left: // Leave always signals while pending is set
			case <-timeout:
				return false
			}
		}
	}
	if blocked() { // a pinned executor may have left while it holds slot locks
		return false
	}
	activity.Gate(f)
	return true
}
