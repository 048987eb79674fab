package arena

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestSmallArenasShareAPage(t *testing.T) {
	pool := NewPool(PoolOptions{Poison: true})
	defer pool.Close()
	pool.KeepSum()
	a, b := NewSmall(pool), NewSmall(pool)
	alloc := func(a *Arena) Ref {
		r, p, err := a.Alloc(60, Table)
		require.NoError(t, err)
		require.Equal(t, p, a.At(r))
		require.Equal(t, 64, a.Cap(r))
		return r
	}
	first := alloc(b)
	for range maxBorrows {
		alloc(a)
	}
	require.EqualValues(t, pageBytes, pool.Stats().Used)
	require.Equal(t, Stats{Tables: maxBorrows * 64, Held: maxBorrows * 64}, a.Stats())
	require.EqualValues(t, (maxBorrows+1)*64, pool.Sum())

	alloc(a)
	require.EqualValues(t, 2*pageBytes, pool.Stats().Used, "it has a page of its own now")
	require.Equal(t, 64, b.Free(first, Table))
	require.Zero(t, b.Stats())
	a.Release()
	require.Zero(t, pool.Stats().Used)
	require.Zero(t, pool.Sum())
	require.Zero(t, noClasses)
}
