package object

import (
	"fmt"
	"hash/maphash"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/arena"
)

func cellsOfTwin(want []twinCell) sortedCells {
	return sortedCells{len(want), func(i int) int { return len(want[i].cell) }, func(i int) (key, inline) {
		return want[i].k, inline{b: want[i].cell}
	}}
}

// A loaded tree of each height equals its twin, and can then be changed until it is empty.
func TestTreeLoad(t *testing.T) {
	for _, name := range []string{"hash", "score"} {
		for _, n := range []int{0, 1, 100, 900} {
			sh, r := testShapes[name], rand.New(rand.NewPCG(uint64(n), 1))
			want := make([]twinCell, n)
			for i := range want {
				want[i] = sh.randomCell(r, 1+n/3, false)
				want[i].cell = fmt.Appendf(want[i].cell, "%0*d", maxInline-len(want[i].cell)-r.IntN(100), i)
			}
			slices.SortFunc(want, sh.compare)
			tr := openTree(newSpace(t), sh, make([]byte, rootSize))
			require.NoError(t, tr.load(cellsOfTwin(want)))
			check(t, &tr, want)
			if n == 900 {
				require.EqualValues(t, 2, tr.r.height)
			}
			for range n / 4 {
				want = insertTwin(t, &tr, sh, want, sh.randomCell(r, 1+n/3, false), r)
			}
			check(t, &tr, want)
			for len(want) > 0 {
				i := r.IntN(len(want))
				p, found := tr.find(want[i].k, want[i].cell)
				require.True(t, found)
				require.NoError(t, tr.removeAt(&p))
				want = slices.Delete(want, i, i+1)
			}
			check(t, &tr, nil)
		}
	}
}

func TestTreeLoadWithoutMemory(t *testing.T) {
	pool := arena.NewPool(arena.PoolOptions{Limit: 1 << 20})
	defer pool.Close()
	want := make([]twinCell, 5000)
	for i := range want {
		want[i] = twinCell{key{hi: uint64(i)}, make([]byte, maxInline)}
	}
	tr := openTree(NewSpace(arena.New(pool), maphash.MakeSeed()), testShapes["score"], make([]byte, rootSize))
	require.ErrorIs(t, tr.load(cellsOfTwin(want)), ErrOOM)
	check(t, &tr, nil)
	require.NoError(t, tr.load(cellsOfTwin(want[:1000])), "the memory is free again")
}

func sortedZSet(t *testing.T, sp *Space, twin map[string]float64) *ZSet {
	var pairs []zsetPair
	for m, score := range twin {
		pairs = append(pairs, zsetPair{m, score})
	}
	sortPairs(pairs)
	b := NewZSetBuilder(sp, ZSetLimits{Entries: 128, Value: 64}, len(pairs), 0)
	require.NoError(t, b.AddSorted(len(pairs), func(i int) ([]byte, float64) { return []byte(pairs[i].member), pairs[i].score }))
	return b.Set()
}

func TestZSetAddSorted(t *testing.T) {
	r, sp := rand.New(rand.NewPCG(1, 2)), newSpace(t)
	seen := map[uint32]string{}
	var collision [2]string
	for i := 0; collision[0] == ""; i++ {
		m := fmt.Sprint("c", i)
		h := sp.Hash([]byte(m))
		collision, seen[h] = [2]string{seen[h], m}, m
	}
	slices.Sort(collision[:])
	for _, n := range []int{5, 3000} {
		for _, longest := range []int{0, maxInline - scoreSize, maxInline - scoreSize + 1} {
			twin := map[string]float64{strings.Repeat("l", longest): 3, collision[0]: 2, collision[1]: 1, "zero": math.Copysign(0, -1)}
			for i := range n {
				twin[fmt.Sprint("m", i)] = float64(r.IntN(50) - 25)
			}
			z := sortedZSet(t, sp, twin)
			checkZSet(t, z, twin, r)
			for m, want := range twin {
				got, ok := z.Score([]byte(m))
				require.True(t, ok && got == want, m)
			}
			if rank, _, _ := z.Rank([]byte("zero")); n > 128 {
				it := z.At(rank)
				require.True(t, math.Signbit(it.Score()))
			}
		}
	}
}

func TestZSetLookup(t *testing.T) {
	r, sp := rand.New(rand.NewPCG(3, 4)), newSpace(t)
	sizes := []int{10, 200, 700, 5000}
	twins, sets := make([]map[string]float64, len(sizes)), make([]*ZSet, len(sizes))
	for i, n := range sizes {
		twins[i] = map[string]float64{}
		for range n {
			twins[i][fmt.Sprint("m", r.IntN(2*n))] = r.Float64()
		}
		sets[i] = sortedZSet(t, sp, twins[i])
	}
	for i, first := range sets {
		for j, other := range sets {
			lookup, visited := other.Lookup(first), 0
			first.EachByHash(func(hash uint32, m []byte, score float64) bool {
				visited++
				require.Equal(t, twins[i][string(m)], score)
				if r.IntN(4) > 0 {
					want, has := twins[j][string(m)]
					got, ok := lookup.Score(hash, m)
					require.True(t, ok == has && (!ok || got == want), "%s", m)
				}
				return true
			})
			require.Len(t, twins[i], visited)
		}
	}
}
