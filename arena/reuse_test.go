package arena

import (
	"bytes"
	"math/rand/v2"
	"sync"
	"testing"
	"time"
	"unsafe"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestBlocksReuseBuffers(t *testing.T) {
	const size = 3 << 20
	pool := NewPool(PoolOptions{})
	defer pool.Close()
	a := New(pool)
	buf, err := pool.NewBuffer(size)
	require.NoError(t, err)
	at := unsafe.Pointer(&buf.Bytes()[0])
	buf.Bytes()[0] = 1
	pool.FreeBuffer(&buf)
	require.Zero(t, buf.Len())

	_, p, err := a.Alloc(size, Entry)
	require.NoError(t, err)
	require.Zero(t, *(*byte)(p), "Alloc promises zeros")
	_, p, err = a.AllocDirty(size, Entry)
	require.NoError(t, err)
	require.Equal(t, at, p)
	require.Equal(t, PoolStats{Used: 2 * size, Opened: 2 * size, Reserved: 2 * size}, pool.Stats())
}

func TestDecayKeepsWhatWasUsedRecently(t *testing.T) {
	for _, size := range []int{1 << 20, 3 << 20} {
		pool, now := NewPool(PoolOptions{}), time.Now()
		for range 5 {
			buf, err := pool.NewBuffer(size)
			require.NoError(t, err)
			pool.FreeBuffer(&buf)
			now = now.Add(demandPeriod)
			require.Zero(t, pool.Decay(now, 0, 1<<30))
		}
		require.EqualValues(t, size, pool.Decay(now.Add(demandPeriod), 0, 1<<30))
		require.Zero(t, pool.Stats().Spare)
		pool.Close()
	}
}

func TestExtend(t *testing.T) {
	const size = 3 << 20
	pool := NewPool(PoolOptions{Limit: 4 * size})
	defer pool.Close()
	a := New(pool)
	small, _, err := a.Alloc(1<<20, Entry)
	require.NoError(t, err)
	_, ok := a.Extend(small, size, Entry)
	require.False(t, ok || a.CanExtend(small))
	a.Free(small, Entry)

	r, p, err := a.Alloc(size, Entry)
	require.NoError(t, err)
	want := bytes.Repeat([]byte{7}, size)
	copy(unsafe.Slice((*byte)(p), size), want)
	_, ok = a.Extend(r, 5*size, Entry)
	require.False(t, ok, "beyond the limit")
	_, ok = a.Extend(r, 2*size, Entry)
	require.Equal(t, a.CanExtend(r), ok)
	if ok {
		want = append(want, make([]byte, size)...)
	}
	require.True(t, bytes.Equal(want, unsafe.Slice((*byte)(a.At(r)), a.Cap(r))))
	require.EqualValues(t, len(want), a.Stats().Entries)
	require.Equal(t, len(want), a.Free(r, Entry))
	require.Zero(t, pool.Stats().Used)
}

func TestBuffersDoNotOverlap(t *testing.T) {
	pool := NewPool(PoolOptions{})
	defer pool.Close()
	var wg sync.WaitGroup
	for id := range byte(4) {
		wg.Go(func() {
			r := rand.New(rand.NewPCG(uint64(id), 1))
			for i := range 40 {
				buf, err := pool.NewBuffer(1<<20 + r.IntN(4)<<20)
				if !assert.NoError(t, err) {
					return
				}
				n := buf.Len()
				for at := 0; at < n; at += pageBytes {
					buf.Bytes()[at] = id + 1
				}
				pool.ExtendBuffer(&buf, n+r.IntN(2)<<20)
				pool.Decay(time.Unix(int64(i/8), 0), 0, 1<<30)
				for at := 0; at < n; at += pageBytes {
					assert.Equal(t, id+1, buf.Bytes()[at])
				}
				pool.FreeBuffer(&buf)
			}
		})
	}
	wg.Wait()
	pool.Trim(0, 1<<30)
	require.Zero(t, pool.Stats().Used)
	require.Zero(t, pool.Stats().Spare)
}

// A chunk holds two of these runs, and its rest is nearly as long as a third.
func TestFreedRunsAreFound(t *testing.T) {
	const size = 1_500_000
	pool := NewPool(PoolOptions{})
	defer pool.Close()
	buffers := make([]Buffer, 40)
	fill := func(i int) {
		var err error
		buffers[i], err = pool.NewBuffer(size)
		require.NoError(t, err)
	}
	for i := range buffers {
		fill(i)
	}
	opened := pool.Stats().Opened
	for i := 0; i < len(buffers); i += 2 {
		pool.FreeBuffer(&buffers[i])
	}
	for i := 0; i < len(buffers); i += 2 {
		fill(i)
	}
	require.Equal(t, opened, pool.Stats().Opened)
}
