package memory

import (
	"sync/atomic"
	"unsafe"
)

// An Allocator provides the memory of one index. It is safe for concurrent use.
type Allocator interface {
	// Alloc returns n zeroed bytes that never move. They are aligned to 8 bytes, and to 64 if n is
	// at least 32 KiB. It fails only if the system has no memory.
	Alloc(n int) ([]byte, error)
	// Free releases a block exactly as Alloc returned it.
	Free(block []byte)
	// Charge counts n bytes that the index holds on the Go heap. A negative n releases them.
	Charge(n int64)
	// Used returns the bytes that are allocated or charged.
	Used() int64
}

// Heap is an Allocator on the Go heap. Its zero value is ready to use.
type Heap struct{ used atomic.Int64 }

// Alloc implements Allocator.
func (h *Heap) Alloc(n int) ([]byte, error) {
	h.used.Add(int64(n))
	words := make([]uint64, n/8+1)
	return unsafe.Slice((*byte)(unsafe.Pointer(&words[0])), n), nil
}

// Free implements Allocator.
func (h *Heap) Free(block []byte) { h.used.Add(-int64(len(block))) }

// Charge implements Allocator.
func (h *Heap) Charge(n int64) { h.used.Add(n) }

// Used implements Allocator.
func (h *Heap) Used() int64 { return h.used.Load() }
