package object

import (
	"fmt"
	"hash/maphash"
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/arena"
	"clusternode/internal/testing/testrun"
)

// During a snapshot even a removal needs memory. Both trees must have the same members after any failure.
func TestZSetOutOfMemoryDuringASnapshot(t *testing.T) {
	testrun.Tier2(t)
	const members = 600
	edits := map[string]func(z *ZSet, member []byte, rank int, score float64) error{
		"insert": func(z *ZSet, m []byte, _ int, score float64) error {
			return z.Insert(append(m, '+'), score, ZSetLimits{})
		},
		"set score":    func(z *ZSet, m []byte, _ int, score float64) error { return z.SetScore(m, score, score+1) },
		"remove":       func(z *ZSet, m []byte, _ int, _ float64) error { _, err := z.Remove(m); return err },
		"remove range": func(z *ZSet, _ []byte, rank int, _ float64) error { return z.RemoveRange(rank, 1) },
	}
	for name, edit := range edits {
		t.Run(name, func(t *testing.T) {
			failures := 0
			for room := range 24 {
				pool, r := arena.NewPool(arena.PoolOptions{Limit: 1 << 20}), rand.New(rand.NewPCG(1, 2))
				t.Cleanup(pool.Close)
				sp := NewSpace(arena.New(pool), maphash.MakeSeed())
				member := func(i int) []byte { return fmt.Appendf(nil, "%-*d", []int{10, 40, 700}[i%3], i) }
				z := NewZSetBuilder(sp, ZSetLimits{}, 0, 0).Set()
				for i := range members {
					require.NoError(t, z.Insert(member(i), float64(i%5), ZSetLimits{}))
				}
				sp.Freeze()
				leavePages(pool, room)
				for _, i := range r.Perm(members) {
					n := z.Len()
					rank, score, found := z.Rank(member(i))
					require.True(t, found)
					if err := edit(z, member(i), rank, score); err != nil {
						failures++
						require.ErrorIs(t, err, ErrOOM)
						require.Equal(t, n, z.Len())
						after, found := z.Score(member(i))
						require.True(t, found && after == score, "member %d", i)
					}
				}
				byScore := map[string]float64{}
				z.Each(func(m []byte, score float64) bool { byScore[string(m)] = score; return true })
				checkZSet(t, z, byScore, r)
			}
			require.NotZero(t, failures)
		})
	}
}

// leavePages uses up a limited pool except for n pages of 4 KiB.
func leavePages(pool *arena.Pool, n int) {
	a := arena.New(pool)
	var refs []arena.Ref
	for {
		r, _, err := a.Alloc(4<<10, arena.Entry)
		if err != nil {
			break
		}
		refs = append(refs, r)
	}
	for _, r := range refs[:n] {
		a.Free(r, arena.Entry)
	}
}
