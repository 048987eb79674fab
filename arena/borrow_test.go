package arena

import (
	"fmt"
	"math"
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testrun"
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
	for range 63 {
		alloc(a)
	}
	require.EqualValues(t, granule, pool.Stats().Used)
	require.Equal(t, Stats{Tables: 63 * 64, Held: 63 * 64}, a.Stats())
	require.EqualValues(t, granule, pool.Sum())

	for range 10_000 {
		alloc(a)
	}
	require.Less(t, len(a.rows), 400, "most blocks are in pages of its own now")
	require.Equal(t, 64, b.Free(first, Table))
	require.Zero(t, b.Stats())
	a.Release()
	require.Zero(t, pool.Stats().Used)
	require.Zero(t, pool.Sum())
	require.Zero(t, noClasses)
}

// crowd is many arenas of one pool, with their blocks.
type crowd struct {
	t      *testing.T
	pool   *Pool
	rng    *rand.Rand
	arenas []*Arena
	blocks [][]held
}

func newCrowd(t *testing.T, arenas int, o PoolOptions) *crowd {
	c := &crowd{t: t, pool: NewPool(o), rng: rand.New(rand.NewPCG(7, uint64(arenas))), blocks: make([][]held, arenas)}
	t.Cleanup(c.pool.Close)
	c.pool.KeepSum()
	for range arenas {
		c.arenas = append(c.arenas, NewShared(c.pool))
	}
	c.arenas[0].PreferOwnPages()
	return c
}

func (c *crowd) add(size int) {
	i := c.rng.IntN(len(c.arenas))
	r, p, err := c.arenas[i].Alloc(size, Entry)
	if err != nil {
		require.Positive(c.t, c.pool.limit)
		return
	}
	h := held{r: r, size: min(size, 64), seed: byte(c.rng.Uint32())}
	fill(p, h)
	c.blocks[i] = append(c.blocks[i], h)
}

func (c *crowd) shrinkTo(bytes int64) {
	for c.pool.Sum() > bytes {
		i := c.rng.IntN(len(c.arenas))
		if list := c.blocks[i]; len(list) > 0 {
			j := c.rng.IntN(len(list))
			check(c.t, c.arenas[i], list[j])
			c.arenas[i].Free(list[j].r, Entry)
			list[j] = list[len(list)-1]
			c.blocks[i] = list[:len(list)-1]
		}
	}
}

// evacuate runs a round, and calls meanwhile after each move.
func (c *crowd) evacuate(meanwhile func()) (moved int) {
	c.pool.BeginEvacuation(0)
	defer c.pool.EndEvacuation()
	for i, a := range c.arenas {
		if a.BeginEvacuation(0) == 0 {
			require.False(c.t, a.Evacuating())
			continue
		}
		for j := 0; j < len(c.blocks[i]); j++ {
			if h := &c.blocks[i][j]; a.Leaving(h.r) {
				h.r, _, _ = a.Move(h.r)
				moved++
				meanwhile()
			}
		}
		a.EndEvacuation()
	}
	return moved
}

func (c *crowd) settle() {
	for round := 0; c.evacuate(func() {}) > 0; round++ {
		require.Less(c.t, round, 8, "evacuation does not come to rest")
	}
}

func (c *crowd) waste() int64 {
	n := c.pool.Stats().Used - c.pool.Sum()
	for _, a := range c.arenas {
		n += int64(cap(a.rows)) * rowBytes
	}
	return n
}

func TestWasteDoesNotGrowWithArenas(t *testing.T) {
	testrun.Tier2(t)
	testrun.SkipRace(t)
	const limit = 32 << 20
	for _, arenas := range []int{1, 64, 4096} {
		t.Run(fmt.Sprint(arenas), func(t *testing.T) {
			c := newCrowd(t, arenas, PoolOptions{})
			for range 50_000 {
				c.add(8 + int(math.Exp(7+1.3*c.rng.NormFloat64())))
				c.shrinkTo(limit)
			}
			require.Less(t, c.waste(), int64(limit/8))
			c.shrinkTo(limit / 8)
			c.settle()
			require.Less(t, c.waste(), int64(2<<20))
		})
	}
}

func TestUniformDataIsNotBorrowed(t *testing.T) {
	c := newCrowd(t, 1, PoolOptions{})
	for range 1000 {
		c.add(100)
	}
	require.EqualValues(t, minCommon, c.arenas[0].classes[classOf(100)].borrowed)
	require.Zero(t, c.evacuate(func() {}))
}

func TestEvacuationShrinksTheTable(t *testing.T) {
	c := newCrowd(t, 1, PoolOptions{Poison: true})
	for range 10_000 {
		c.add(8 + c.rng.IntN(500))
	}
	c.shrinkTo(c.pool.Sum() / 50)
	c.settle()
	require.Less(t, cap(c.arenas[0].rows), 3*len(c.blocks[0]))
	c.shrinkTo(0)
}

func TestEvacuationAmidChanges(t *testing.T) {
	testrun.Tier2(t)
	testrun.SkipRace(t)
	for _, limit := range []int64{0, 1 << 20} {
		c := newCrowd(t, 3, PoolOptions{Poison: true, Limit: limit})
		for range 30 {
			least, spread := 8<<c.rng.IntN(11), 1<<c.rng.IntN(10)
			add := func() { c.add(least + c.rng.IntN(spread)) }
			for range min(5000, 2<<20/least) {
				add()
			}
			level := c.pool.Sum() >> c.rng.IntN(6)
			c.shrinkTo(level)
			c.evacuate(func() {
				add()
				c.shrinkTo(level)
			})
		}
		c.shrinkTo(0)
		require.Zero(t, c.pool.Stats().Used)
		for _, a := range c.arenas {
			require.Zero(t, a.Stats())
			require.Zero(t, a.indexes)
			require.Zero(t, a.blocks)
			require.Zero(t, *a.classes)
		}
	}
}
