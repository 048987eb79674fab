package bufpool

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestReuse(t *testing.T) {
	p, now := pool{free: make(map[int][]entry)}, time.Now()
	for _, n := range []int{MinSize, MinSize + 1, 100_000, 1<<20 - 1, 1<<20 + 1} {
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
	old := append(Get(MinSize), "old"...)
	grown := Grow(old, 2*MinSize)
	require.Equal(t, "old", string(grown))
	require.GreaterOrEqual(t, cap(grown), 3+2*MinSize)
	_ = append(Get(MinSize), "new"...)
	require.Equal(t, "old", string(old))
}
