package intset

import (
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testrun"
)

func TestTwin(t *testing.T) {
	testrun.Tier2(t)
	r := rand.New(rand.NewPCG(1, 2))
	limits := []int64{math.MinInt64, math.MaxInt64, math.MinInt32, math.MaxInt32, math.MinInt16, math.MaxInt16}
	for round := range 200 {
		is, want := AppendEmpty(nil), []int64(nil)
		for range 100 {
			n := int64(r.IntN(60) - 30)
			if r.IntN(30) == 0 {
				n = limits[r.IntN(min(len(limits), 1+round/30))] + int64(r.IntN(3)-1)
			}
			i, found := slices.BinarySearch(want, n)
			at, ok := Find(is, n)
			require.Equal(t, i, at)
			require.Equal(t, found, ok)
			if r.IntN(3) > 0 {
				var changed bool
				is, changed = Insert(is, n)
				require.Equal(t, !found, changed)
				if !found {
					want = slices.Insert(want, i, n)
				}
			} else if found {
				Close(is, i)
				is = is[:len(is)-Width(is)]
				want = slices.Delete(want, i, i+1)
			}
			require.Equal(t, len(want), Len(is))
			require.Len(t, is, Room(len(want), Width(is)))
			for i, n := range want {
				require.Equal(t, n, At(is, i))
				require.LessOrEqual(t, WidthOf(n), Width(is))
			}
			require.Equal(t, len(want) > 0, Valid(is, true))
		}
	}
}

func TestBytes(t *testing.T) {
	is := AppendEmpty(nil)
	for _, n := range []int64{5, -1, 70000} {
		is, _ = Insert(is, n)
	}
	require.Equal(t, "\x04\x00\x00\x00\x03\x00\x00\x00\xff\xff\xff\xff\x05\x00\x00\x00\x70\x11\x01\x00", string(is))
}

func FuzzValid(f *testing.F) {
	f.Add([]byte("\x04\x00\x00\x00\x02\x00\x00\x00\xff\xff\xff\xff\x05\x00\x00\x00"))
	f.Add([]byte("\x02\x00\x00\x00\xff\xff\xff\xff"))
	f.Fuzz(func(t *testing.T, is []byte) {
		if !Valid(is, true) {
			return
		}
		for i := range Len(is) {
			at, found := Find(is, At(is, i))
			require.True(t, found)
			require.Equal(t, i, at)
		}
	})
}

func TestValidChecksOrder(t *testing.T) {
	r := rand.New(rand.NewPCG(3, 4))
	for range 20000 {
		width := 2 << r.IntN(3)
		members := make([]int64, 1+r.IntN(14))
		for i := range members {
			members[i] = int64(r.Uint64()) >> (64 - 8*width + r.IntN(2)*r.IntN(8*width))
		}
		slices.Sort(members)
		if r.IntN(2) == 0 {
			i, j := r.IntN(len(members)), r.IntN(len(members))
			members[i], members[j] = members[j], members[i]
		}
		is := make([]byte, Room(len(members), width))
		is[0], is[4] = byte(width), byte(len(members))
		for i, n := range members {
			put(is[HeaderSize:], width, i, n)
		}
		want := slices.IsSorted(members) && len(slices.Compact(slices.Clone(members))) == len(members)
		require.Equal(t, want, Valid(is, true), members)
	}
}

func TestFindAndAdvanceInEveryWidth(t *testing.T) {
	r := rand.New(rand.NewPCG(5, 6))
	for round := range 120 {
		is, members := AppendEmpty(nil), []int64(nil)
		for range round / 3 {
			is, _ = Insert(is, int64(r.Uint64())>>(64-16<<(round%3)))
		}
		probes := []int64{math.MinInt64, math.MinInt32 - 1, math.MinInt16 - 1, math.MaxInt32 + 1, math.MaxInt64}
		for i := range Len(is) {
			n := At(is, i)
			members, probes = append(members, n), append(probes, n-1, n, n+1)
		}
		for _, n := range probes {
			want, present := slices.BinarySearch(members, n)
			i, found := Find(is, n)
			require.True(t, i == want && found == present, "Find of %d in %d", n, members)
			i, found = Advance(is, r.IntN(want+1), n)
			require.True(t, i == want && found == present, "Advance to %d in %d", n, members)
		}
	}
}
