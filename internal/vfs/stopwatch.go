package vfs

import (
	"sync/atomic"
	"time"
)

// stopwatchBase is earlier than any start, so that 0 can mean that no operation is running.
var stopwatchBase = time.Now().Add(-time.Second)

// A Stopwatch tells other goroutines how long a file operation has been running, so that they can detect a hung disk.
// If operations overlap, it follows the latest. The zero value is ready to use.
type Stopwatch struct{ began atomic.Int64 }

// A Lap is the operation that a Stopwatch times.
type Lap struct {
	watch *Stopwatch
	began int64
}

// Start is called before an operation.
func (w *Stopwatch) Start() Lap {
	began := int64(time.Since(stopwatchBase))
	w.began.Store(began)
	return Lap{w, began}
}

// Stop is called after the operation, from any goroutine.
func (l Lap) Stop() { l.watch.began.CompareAndSwap(l.began, 0) }

// Elapsed returns how long the running operation has taken, or 0 if there is none.
func (w *Stopwatch) Elapsed() time.Duration {
	if began := w.began.Load(); began != 0 {
		return max(time.Since(stopwatchBase)-time.Duration(began), 1)
	}
	return 0
}
