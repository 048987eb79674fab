package osproc

import (
	"runtime"
	"time"

	"golang.org/x/sys/unix"
)

// Burst lets periodic background work share a CPU with an event loop in turns of 0.1 ms, instead of
// the scheduler's milliseconds. Unlike with StepAside, the work keeps its fair share of a busy CPU.
// One goroutine uses it between Begin and End. At other times, its methods do nothing.
type Burst struct {
	turnEnds time.Time
	usual    *unix.SchedAttr // not nil while the goroutine is locked to a thread with a short slice
}

// Begin starts the first turn. Work that ends within it makes no system call.
func (b *Burst) Begin() { b.turnEnds = time.Now().Add(briefly) }

// Yield gives the CPU to a waiting thread if the turn is over. The caller should hold no lock.
func (b *Burst) Yield() {
	if b.turnEnds.IsZero() || time.Until(b.turnEnds) > 0 {
		return
	}
	if b.usual == nil {
		runtime.LockOSThread()
		usual, err := unix.SchedGetAttr(0, 0)
		// Kernels before 6.12 report no slice. There, each yield would cost the work milliseconds.
		if err != nil || usual.Runtime == 0 {
			runtime.UnlockOSThread()
			b.End()
			return
		}
		b.usual = usual
		shortSlice()
	}
	Yield()
	b.Begin()
}

// End restores the thread.
func (b *Burst) End() {
	if b.usual != nil {
		_ = unix.SchedSetAttr(0, b.usual, 0) // a short slice that remains is harmless
		runtime.UnlockOSThread()
	}
	*b = Burst{}
}
