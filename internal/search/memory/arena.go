package memory

import (
	"sync"
	"sync/atomic"
	"unsafe"

	"clusternode/arena"
)

// Arena is an Allocator outside the Go heap. Its blocks are not in the sum of their pool: the owner
// decides how much of Used counts toward a limit.
type Arena struct {
	arena *arena.Arena
	used  atomic.Int64

	mu     sync.Mutex
	blocks map[unsafe.Pointer]arena.Ref
	closed bool
}

// NewArena returns an allocator that takes its memory from a pool.
func NewArena(pool *arena.Pool) *Arena {
	a := &Arena{arena: arena.NewSmall(pool), blocks: map[unsafe.Pointer]arena.Ref{}}
	a.arena.Retire()
	return a
}

// Alloc implements Allocator.
func (a *Arena) Alloc(n int) ([]byte, error) {
	if n == 0 {
		return []byte{}, nil
	}
	ref, at, err := a.arena.Alloc(n, arena.Table)
	if err != nil {
		return nil, err
	}
	block := unsafe.Slice((*byte)(at), n)
	if !arena.Zeroed(n) {
		clear(block)
	}
	a.used.Add(int64(arena.BlockSize(n)))
	a.mu.Lock()
	defer a.mu.Unlock()
	a.blocks[at] = ref
	return block, nil
}

// Free implements Allocator.
func (a *Arena) Free(block []byte) {
	if len(block) == 0 {
		return
	}
	at := unsafe.Pointer(&block[0])
	a.mu.Lock()
	defer a.mu.Unlock()
	ref, ok := a.blocks[at]
	if !ok {
		panic("memory: Free of a block that is not allocated")
	}
	delete(a.blocks, at)
	a.arena.Free(ref, arena.Table)
	a.used.Add(-int64(arena.BlockSize(len(block))))
	a.releaseIfUnusedLocked()
}

// Charge implements Allocator.
func (a *Arena) Charge(n int64) { a.used.Add(n) }

// Used implements Allocator.
func (a *Arena) Used() int64 { return a.used.Load() }

// Close returns the arena's pages to the pool once all blocks are freed. Alloc must not follow.
func (a *Arena) Close() {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.closed = true
	a.releaseIfUnusedLocked()
}

func (a *Arena) releaseIfUnusedLocked() {
	if a.closed && len(a.blocks) == 0 {
		a.arena.Release()
	}
}
