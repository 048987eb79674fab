package arena

import (
	"bytes"
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"sync"
	"testing"
	"unsafe"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testrun"
)

// kernel emulates virtual memory with any page size on the Go heap. Like Linux,
// it rounds lengths up to whole pages. A call that Linux would reject with
// EINVAL fails the test.
type kernel struct {
	t        *testing.T
	pageSize int

	mu       sync.Mutex
	mappings map[unsafe.Pointer][]byte
}

func (k *kernel) roundUp(size int) int { return (size + k.pageSize - 1) &^ (k.pageSize - 1) }

func (k *kernel) mmap(size int) (unsafe.Pointer, error) {
	if size > 16<<20 { // keeps the test small; the pool falls back to smaller zones
		return nil, errors.New("cannot allocate memory")
	}
	b := make([]byte, k.roundUp(size)+k.pageSize)
	b = b[-uintptr(unsafe.Pointer(&b[0]))%uintptr(k.pageSize):][:k.roundUp(size)]
	k.mu.Lock()
	defer k.mu.Unlock()
	k.mappings[unsafe.Pointer(&b[0])] = b
	return unsafe.Pointer(&b[0]), nil
}

// pages returns the memory that a system call on this range affects.
func (k *kernel) pages(p unsafe.Pointer, size int) []byte {
	if uintptr(p)%uintptr(k.pageSize) != 0 {
		k.t.Errorf("EINVAL: address %p is not page-aligned", p)
		return nil
	}
	return unsafe.Slice((*byte)(p), k.roundUp(size))
}

func (k *kernel) mprotect(p unsafe.Pointer, size int) error {
	assert.Equal(k.t, size, len(k.pages(p, size)))
	return nil
}

func (k *kernel) madvise(p unsafe.Pointer, size int) { clear(k.pages(p, size)) }

func (k *kernel) munmap(p unsafe.Pointer, size int) {
	k.mu.Lock()
	defer k.mu.Unlock()
	assert.Equal(k.t, len(k.mappings[p]), len(k.pages(p, size)), "munmap must cover exactly one mapping")
	delete(k.mappings, p)
}

// resident returns the size of the pages that are not all zero.
func (k *kernel) resident() (size int64) {
	k.mu.Lock()
	defer k.mu.Unlock()
	zero := make([]byte, k.pageSize)
	for _, b := range k.mappings {
		for ; len(b) > 0; b = b[k.pageSize:] {
			if !bytes.HasPrefix(b, zero) {
				size += int64(k.pageSize)
			}
		}
	}
	return size
}

// forEachPageSize runs a test that frees all its blocks, then requires that
// Trim and Close return all memory.
func forEachPageSize(t *testing.T, test func(t *testing.T, pool *Pool, k *kernel)) {
	for _, kib := range []int{4, 16, 64} {
		t.Run(fmt.Sprintf("%dKiB", kib), func(t *testing.T) {
			k := &kernel{t: t, pageSize: kib << 10, mappings: map[unsafe.Pointer][]byte{}}
			pool := NewPool(PoolOptions{})
			pool.sys = system{pageSize: k.pageSize, reserve: k.mmap, open: k.mprotect, mapOwn: k.mmap, unmap: k.munmap, purge: k.madvise}
			test(t, pool, k)
			pool.Trim(0, math.MaxInt64)
			require.Zero(t, pool.Stats().Spare)
			require.Zero(t, k.resident())
			pool.Close()
			require.Zero(t, len(k.mappings))
		})
	}
}

// filledBlock is a block that contains no zero byte.
type filledBlock struct {
	ref  Ref
	data []byte
}

func allocFilled(t *testing.T, a *Arena, size int) filledBlock {
	ref, p, err := a.Alloc(size, Entry)
	assert.NoError(t, err)
	b := filledBlock{ref, unsafe.Slice((*byte)(p), size)}
	copy(b.data, bytes.Repeat([]byte{0xff}, size))
	return b
}

func (b filledBlock) intact() bool { return bytes.IndexByte(b.data, 0) < 0 }

func TestTrimKeepsBlocksThatShareASystemPage(t *testing.T) {
	testrun.Tier2(t)
	forEachPageSize(t, func(t *testing.T, pool *Pool, k *kernel) {
		a := New(pool)
		defer a.Release()
		blocks := make([]filledBlock, 1000)
		for i := range blocks {
			blocks[i] = allocFilled(t, a, 20000)
		}
		for i := 0; i < len(blocks); i += 2 {
			a.Free(blocks[i].ref, Entry)
		}
		before := k.resident()
		released := pool.Trim(0, math.MaxInt64)
		lost := 0
		for i := 1; i < len(blocks); i += 2 {
			if !blocks[i].intact() {
				lost++
			}
		}
		require.Zero(t, lost, "values lost")
		require.Equal(t, before-k.resident(), released)
		require.Zero(t, pool.Stats().Spare, "housekeeping rests only when nothing is spare")
	})
}

func TestTrimDuringRandomAllocations(t *testing.T) {
	testrun.Tier2(t)
	forEachPageSize(t, func(t *testing.T, pool *Pool, _ *kernel) {
		var workers sync.WaitGroup
		for seed := range uint64(3) {
			workers.Go(func() {
				a, rng := New(pool), rand.New(rand.NewPCG(seed, 0))
				defer a.Release()
				var blocks [40]filledBlock
				for step := range 600 {
					b := &blocks[rng.IntN(len(blocks))]
					if b.ref != 0 {
						assert.True(t, b.intact(), "block of %d bytes", len(b.data))
						a.Free(b.ref, Entry)
					}
					size := 1 + rng.IntN(8<<10<<rng.IntN(7))
					if step%150 == 0 {
						size += maxRunGrains * granule // a separate mapping
					}
					*b = allocFilled(t, a, size)
					pool.Trim(rng.Int64N(1<<20), rng.Int64N(1<<20))
				}
			})
		}
		workers.Wait()
	})
}

func TestPurgedChunksGetNoHugePages(t *testing.T) {
	forEachPageSize(t, func(t *testing.T, pool *Pool, _ *kernel) {
		var marked []unsafe.Pointer
		pool.sys.smallPages = func(p unsafe.Pointer, _ int) { marked = append(marked, p) }
		a := New(pool)
		defer a.Release()
		first := allocFilled(t, a, 1<<20)
		for range 5 {
			allocFilled(t, a, 1<<20)
		}
		a.Free(first.ref, Entry)
		pool.Trim(0, math.MaxInt64)
		require.Equal(t, []unsafe.Pointer{pool.chunks[0].base}, marked)
	})
}
