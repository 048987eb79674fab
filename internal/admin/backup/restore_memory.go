package backup

import (
	"errors"
	"fmt"
	"runtime"
	"runtime/debug"
)

// The memory of the process is its code, the Go heap, and the data of the replay, which is outside that heap.
const (
	codeMemory   = 32 << 20
	bufferMemory = 32 << 20 // the heap's buffers and garbage
	minData      = 8 << 20

	// minMemory is the lowest bound that a user can set.
	minMemory = 80 << 20
	// ValueCopies is how many copies of a serialized value may be in memory at once.
	ValueCopies = 4
)

// ErrMemory ends the error for data that does not fit into the user's bound.
var ErrMemory = errors.New("raise --max-memory")

// CheckMaxMemory refuses a bound that is too low.
func CheckMaxMemory(bytes int64) error {
	if bytes < minMemory {
		return fmt.Errorf("the size must be at least %dmb, because it includes the tool itself", minMemory>>20)
	}
	return nil
}

// memoryBound is the most bytes that the process may occupy, or 0.
type memoryBound int64

// limitHeap makes the garbage collector keep to the bound, of which outside bytes are used otherwise, until undo is called.
func (m memoryBound) limitHeap(outside int64) (undo func()) {
	if m == 0 {
		return func() {}
	}
	before := debug.SetMemoryLimit(int64(m) - codeMemory - outside)
	debug.FreeOSMemory()
	return func() { debug.SetMemoryLimit(before) }
}

// forData returns what the bound leaves for keys and values, or 0 if there is none.
func (m memoryBound) forData() (int64, error) {
	if m == 0 {
		return 0, nil
	}
	runtime.GC()
	var stats runtime.MemStats
	runtime.ReadMemStats(&stats)
	fixed := codeMemory + bufferMemory + int64(stats.HeapAlloc)
	if int64(m) < fixed+minData {
		return 0, fmt.Errorf("the tool and its list of objects need %d MiB: %w", (fixed+minData)>>20+1, ErrMemory)
	}
	return int64(m) - fixed, nil
}
