package object

import (
	"bytes"
	"maps"
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
)

// Cells move between their neighbors, within a leaf and to other leaves. A move that fails changes nothing.
func TestTreeMove(t *testing.T) {
	r, sh, failures := rand.New(rand.NewPCG(1, 2)), &scoreShape, 0
	for room := range 12 {
		sp, pool := smallSpace(t)
		rootBytes := make([]byte, rootSize)
		tr := openTree(sp, sh, rootBytes)
		names, _ := paddedNames(300, 2, 30, 30, 90, 30, 30, 600)
		var twin []twinCell
		for _, name := range names {
			twin = append(twin, twinCell{key{hi: 1<<20 + r.Uint64N(200)}, name})
			require.NoError(t, tr.insert(twin[len(twin)-1].k, name, name))
		}
		sorted := func() []twinCell { return slices.SortedFunc(slices.Values(twin), sh.compare) }
		frozen, before := openTree(sp, sh, bytes.Clone(rootBytes)), sorted()
		if room%2 == 0 {
			sp.Freeze()
		}
		if room < 10 {
			leavePages(pool, room)
		}
		for range 600 {
			c, distance := &twin[r.IntN(len(twin))], 1+r.Uint64N(1<<r.IntN(9))
			to := key{hi: []uint64{c.k.hi - distance, c.k.hi + distance}[r.IntN(2)]}
			if err := tr.move(c.k, to, c.cell); err != nil {
				require.ErrorIs(t, err, ErrOOM)
				failures++
			} else {
				c.k = to
			}
			_, found := tr.find(c.k, c.cell)
			require.True(t, found)
		}
		check(t, &tr, sorted())
		if sp.Frozen() {
			check(t, &frozen, before)
			sp.Thaw()
		}
		require.EqualValues(t, tr.bytes(), sp.Arena.Stats().Entries)
	}
	require.NotZero(t, failures)
}

// Removing half of a sorted set or more loads the rest into new trees, or removes in place if memory ends.
func TestZSetRemoveLargeRange(t *testing.T) {
	const members = 200
	r := rand.New(rand.NewPCG(3, 4))
	for _, lengths := range [][]int{{2}, {2, 100, 600}} {
		list, all := paddedNames(members, lengths...)
		for _, cut := range [][2]int{{0, 200}, {0, 199}, {1, 199}, {1, 198}, {50, 100}, {50, 99}} {
			for _, state := range []string{"usual", "snapshot", "no memory"} {
				sp, pool := smallSpace(t)
				host, left := emptyHost(sp, TypeZSet, true), maps.Clone(all)
				require.True(t, openCollection(TypeZSet, host).addAll(list))
				z, frozen := OpenZSet(host), buffer{sp, host.enc, bytes.Clone(host.v)}
				for i := range cut[1] {
					it := z.At(cut[0] + i)
					delete(left, string(it.Member()))
				}
				switch state {
				case "snapshot":
					sp.Freeze()
				case "no memory":
					leavePages(pool, r.IntN(3))
				}
				require.NoError(t, z.RemoveRange(cut[0], cut[1]))
				require.Equal(t, len(left), z.Len())
				if sp.Frozen() {
					openCollection(TypeZSet, &frozen).check(t, all)
					sp.Thaw()
				}
				openCollection(TypeZSet, host).check(t, left)
				requireNoLeak(t, TypeZSet, &host.buffer)
			}
		}
	}
}

// A listpack stores -0 as 0, so the members that Insert would add before it unpacks the set lose the sign.
func TestZSetInsertAllKeepsZerosAsInsertDoes(t *testing.T) {
	minusZero := math.Copysign(0, -1)
	names, _ := paddedNames(loadFrom, 2, 2, 2, 41)
	at := func(i int) ([]byte, float64) { return names[i], minusZero }
	for _, lim := range []ZSetLimits{{Entries: 16, Value: 40}, {Entries: 2, Value: 40}} {
		for _, big := range []bool{false, true} {
			sp, _ := smallSpace(t)
			all, each := OpenZSet(emptyHost(sp, TypeZSet, big)), OpenZSet(emptyHost(sp, TypeZSet, big))
			require.True(t, all.InsertAll(len(names), at, lim))
			for _, name := range names {
				require.NoError(t, each.Insert(name, minusZero, lim))
			}
			for _, name := range names {
				want, _ := each.Score(name)
				got, _ := all.Score(name)
				require.Equal(t, math.Signbit(want), math.Signbit(got), "%q, %+v, big: %v", name, lim, big)
			}
		}
	}
}

// A copy of long members could take as much memory as the set has, so a removal leaves them where they are.
func TestZSetRemoveRangeCopiesNoBlobs(t *testing.T) {
	sp, _ := smallSpace(t)
	host := emptyHost(sp, TypeZSet, true)
	names, _ := paddedNames(40, 3000)
	require.True(t, openCollection(TypeZSet, host).addAll(names))
	z := OpenZSet(host)
	lastMember := func() *byte {
		it := z.At(z.Len() - 1)
		return &it.Member()[0]
	}
	before := lastMember()
	require.NoError(t, z.RemoveRange(0, 20))
	require.Same(t, before, lastMember())
}
