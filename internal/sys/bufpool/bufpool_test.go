package bufpool

import (
	"bytes"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestReuse(t *testing.T) {
	p, now := pool{free: make(map[int][]entry)}, time.Now()
	for _, n := range []int{LongSize, LongSize + 1, 100_000, 1<<20 - 1, 1<<20 + 1} {
		b := p.get(n)
		require.Empty(t, b)
		require.GreaterOrEqual(t, cap(b), n)
		require.LessOrEqual(t, cap(b), n+n/8)
		b = append(b, 1)
		p.put(b, now)
		require.Greater(t, cap(p.get(cap(b)+1)), cap(b))
		require.Same(t, &b[0], &p.get(n)[:1][0])
		require.NotSame(t, &b[0], &p.get(n)[:1][0])
	}
	p.put(make([]byte, 100_000), now)
	require.GreaterOrEqual(t, cap(p.get(100_001)), 100_001)
}

func TestBoundAndRelease(t *testing.T) {
	p, now := pool{free: make(map[int][]entry)}, time.Now()
	b := make([]byte, 1<<20)
	p.put(b, now)
	for range 100 {
		p.put(b, now.Add(maxIdle))
	}
	require.Equal(t, maxBytes, p.bytes)
	require.Zero(t, p.release(now))
	require.Equal(t, len(b), p.release(now.Add(maxIdle)))
	require.Equal(t, maxBytes-len(b), p.release(now.Add(2*maxIdle)))
	require.Nil(t, p.take(len(b)))
}

func TestGrowLeavesTheOldSlice(t *testing.T) {
	old := append(Get(LongSize), "old"...)
	grown := Grow(old, 2*LongSize)
	require.Equal(t, "old", string(grown))
	require.GreaterOrEqual(t, cap(grown), 3+2*LongSize)
	_ = append(Get(LongSize), "new"...)
	require.Equal(t, "old", string(old))
}

// The capacity of a small slice is restored from its class, and must not reach beyond what was put.
func TestSmallSlicesStayWithinTheirMemory(t *testing.T) {
	for size := MinSize; size <= maxSmall; size *= 2 {
		for _, n := range []int{size - 1, size, size + 1} {
			ReleaseSmall()
			memory := make([]byte, 4*size)
			Put(memory[:0:n])
			for _, want := range []int{size + 1, size, size / 2, 0} {
				b := Get(want)
				require.Empty(t, b)
				require.GreaterOrEqual(t, cap(b), want)
				if &b[:1][0] == &memory[0] {
					require.LessOrEqual(t, cap(b), n)
				}
			}
		}
	}
}

func TestReserveKeepsTheContents(t *testing.T) {
	var got, want []byte
	for n := 1; n < 2*maxDoubled; n += n/2 + 1 {
		got = Reserve(got, n)
		require.GreaterOrEqual(t, cap(got)-len(got), n)
		more := bytes.Repeat([]byte{byte(n)}, n)
		got = append(got, more...)
		want = append(want, more...)
	}
	require.True(t, bytes.Equal(want, got))
}
