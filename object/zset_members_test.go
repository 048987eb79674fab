package object

import (
	"bytes"
	"fmt"
	"maps"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testrun"
)

func TestLongMembersAreStoredOnce(t *testing.T) {
	const members, length = 5000, 200
	for _, scores := range []int{1, 10, 1e9} {
		sp, r := newSpace(t), rand.New(rand.NewPCG(1, 2))
		b := NewZSetBuilder(sp, ZSetLimits{}, 0, 0)
		for range members {
			require.NoError(t, b.Add(fmt.Appendf(nil, "%-*x", length, r.Uint64()), float64(r.IntN(scores))))
		}
		require.Less(t, sp.Arena.Stats().Entries, int64(members*(length+55)), "%d scores", scores)
	}
}

// awkwardMembers are short and long, are prefixes of each other, and have equal hashes.
func awkwardMembers(sp *Space, r *rand.Rand) []string {
	names, seen := []string{""}, map[uint32]int{}
	name := func(i int) []byte { return fmt.Appendf(nil, "%-40d", i) }
	for i := 0; len(names) < 12; i++ {
		h := sp.memberHash(name(i))
		if other, ok := seen[h]; ok {
			names = append(names, string(name(other)), string(name(i)))
		}
		seen[h] = i
	}
	for range 300 {
		stem := strings.Repeat("a", []int{0, maxShortMember - 3, 100, maxInline - 12}[r.IntN(4)])
		names = append(names, fmt.Sprintf("%s%b%s", stem, r.IntN(64), strings.Repeat("\x00", 20*r.IntN(3))))
	}
	return names
}

func TestLongMembersMatchAModel(t *testing.T) {
	testrun.Tier2(t)
	sp, r := newSpace(t), rand.New(rand.NewPCG(3, 4))
	names := awkwardMembers(sp, r)
	for _, scores := range []int{1, 3, 200} {
		z, twin := NewZSetBuilder(sp, ZSetLimits{}, 0, 0).Set(), map[string]float64{}
		for round := range 24 {
			frozen, before := ZSetOf(sp, EncSkiplist, bytes.Clone(z.v)), maps.Clone(twin)
			if round%2 == 0 {
				sp.Freeze()
			}
			for range 200 {
				name, score := names[r.IntN(1+r.IntN(len(names)))], float64(r.IntN(scores))
				old, found := z.Score([]byte(name))
				want, present := twin[name]
				require.True(t, found == present && old == want, "%q", name)
				twin[name] = score
				switch {
				case !found:
					require.NoError(t, z.Insert([]byte(name), score, ZSetLimits{}))
				case score != old && r.IntN(3) > 0:
					require.NoError(t, z.SetScore([]byte(name), old, score))
				default:
					rank, _, _ := z.Rank([]byte(name))
					require.NoError(t, z.RemoveRange(rank, 1))
					delete(twin, name)
				}
			}
			checkZSet(t, z, twin, r)
			if round%2 == 0 {
				checkZSet(t, &frozen, before, r)
				sp.Thaw()
			}
			if round%5 == 0 {
				z = reloaded(t, z)
			}
		}
	}
}

// reloaded returns a copy that a Loader has built, as far as possible from one batch.
func reloaded(t *testing.T, z *ZSet) *ZSet {
	l := NewLoader(z.sp, TypeZSet)
	for _, batched := range []bool{true, false} {
		z.Each(func(member []byte, score float64) bool {
			if scoreSize+len(member) <= maxInline == batched {
				require.NoError(t, l.AddScored(member, score))
			}
			return true
		})
	}
	require.NoError(t, l.build())
	loaded := OpenZSet(&l.host)
	return &loaded
}
