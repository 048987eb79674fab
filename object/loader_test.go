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
	"clusternode/internal/listpack"
	"clusternode/internal/testing/testrun"
)

var loaderShapes = map[Type][]*shape{TypeSet: {&setShape}, TypeHash: {&fieldShape}, TypeZSet: {&scoreShape, &memberShape}}

// loadNames adds an element for each name. With inserts, it does not use a batch.
func loadNames(sp *Space, typ Type, names []string, inserts bool) (l *Loader, err error) {
	l = NewLoader(sp, typ)
	if inserts {
		err = l.build()
	}
	scores := []float64{0, math.Copysign(0, -1), -1.5, 7, math.Inf(1), math.Inf(-1)}
	for i := 0; i < len(names) && err == nil; i++ {
		switch name := []byte(names[i]); typ {
		case TypeSet:
			err = l.AddMember(name)
		case TypeHash:
			err = l.AddField(name, []byte("value"[:i%6]))
		default:
			err = l.AddScored(name, scores[i%len(scores)])
		}
	}
	if err == nil {
		_, _, err = l.Value()
	}
	return l, err
}

func collidingNames(sp *Space) []string {
	seen := map[uint32]string{}
	for i := 0; ; i++ {
		name := fmt.Sprint("c", i)
		h := sp.Hash([]byte(name))
		if seen[h] != "" {
			return []string{seen[h], name}
		}
		seen[h] = name
	}
}

func TestLoaderEqualsInserting(t *testing.T) {
	testrun.Tier2(t)
	r, sp := rand.New(rand.NewPCG(1, 2)), newSpace(t)
	colliding := collidingNames(sp)
	for typ, shapes := range loaderShapes {
		for _, size := range []struct{ n, longest int }{{0, 0}, {1000, 0}, {batchCells + 10, 0}, {300, maxInline - 10},
			{300, maxInline - scoreSize}, {300, maxInline - scoreSize + 1}, {300, maxInline}, {300, maxInline + 1}} {
			names := append([]string{strings.Repeat("l", size.longest)}, colliding...)
			for i := range size.n {
				names = append(names, fmt.Sprint(i, strings.Repeat("x", r.IntN(20))))
			}
			r.Shuffle(len(names), func(i, j int) { names[i], names[j] = names[j], names[i] })
			got, err := loadNames(sp, typ, names, false)
			require.NoError(t, err)
			want, err := loadNames(sp, typ, names, true)
			require.NoError(t, err)
			for i, sh := range shapes {
				tr := openTree(sp, sh, got.host.v[i*rootSize:])
				check(t, &tr, cells(sp, sh, want.host.v[i*rootSize:]))
			}
			require.Equal(t, want.host.v[len(shapes)*rootSize:], got.host.v[len(shapes)*rootSize:])
			got.Discard()
			want.Discard()

			for _, twice := range []string{names[0], colliding[0], colliding[1]} {
				l, err := loadNames(sp, typ, slices.Insert(slices.Clone(names), r.IntN(len(names)+1), twice), false)
				require.Equal(t, &DuplicateError{[]byte(twice)}, err)
				l.Discard()
			}
			require.Zero(t, sp.Arena.Stats().Entries)
		}
	}
}

func TestLoadNodeEqualsAppendNode(t *testing.T) {
	testrun.Tier2(t)
	r, sp := rand.New(rand.NewPCG(3, 4)), newSpace(t)
	for range 100 {
		got, want := NewListBuilder(sp, ListLimits{Fill: -2}, nil), NewListBuilder(sp, ListLimits{Fill: -2}, nil)
		longest := []int{0, 40, 70, maxInline, maxInline + 5}[r.IntN(5)]
		for range 1 + r.IntN(4) {
			lp, n := listpack.AppendEmpty(nil)[:listpack.HeaderSize], 1+r.IntN(1200)
			for range n {
				if longest > 0 && r.IntN(4) == 0 {
					lp = listpack.AppendInt(lp, int64(r.Uint64())>>r.IntN(64))
				} else {
					lp = listpack.AppendEntry(lp, []byte(strings.Repeat(string(rune('a'+r.IntN(26))), r.IntN(longest+1))))
				}
			}
			lp = slices.Clip(append(lp, 0xFF))
			listpack.FixHeader(lp, n)
			pos, loaded := listpack.HeaderSize, 0
			if r.IntN(2) == 0 {
				var err error
				pos, loaded, err = got.LoadPrefix(lp)
				require.NoError(t, err)
			}
			require.Equal(t, listpack.Seek(lp, loaded), pos)
			require.NoError(t, got.LoadNode(lp, pos))
			require.NoError(t, want.AppendNode(lp))
		}
		require.NoError(t, got.EndNodes())
		for _, trees := range [][2]tree{{got.list.tree(), want.list.tree()}, {got.list.nodes(), want.list.nodes()}} {
			var twin []twinCell
			for p := trees[1].first(); p.valid(); trees[1].next(&p) {
				twin = append(twin, twinCell{cell: trees[1].cell(&p)})
			}
			check(t, &trees[0], twin)
		}
		got.Discard()
		want.Discard()
		require.Zero(t, sp.Arena.Stats().Entries)
	}
}

func TestLoadersWithoutMemory(t *testing.T) {
	pool := arena.NewPool(arena.PoolOptions{Limit: 1 << 20})
	defer pool.Close()
	sp := NewSpace(arena.New(pool), maphash.MakeSeed())
	names := make([]string, 5000)
	for i := range names {
		names[i] = fmt.Sprintf("%0400d", i)
	}
	for typ := range loaderShapes {
		l, err := loadNames(sp, typ, names, false)
		require.ErrorIs(t, err, ErrOOM)
		l.Discard()
		require.Zero(t, sp.Arena.Stats().Entries)
	}
	lp := append(listpack.AppendEntry(listpack.AppendEmpty(nil)[:listpack.HeaderSize], []byte(names[0])), 0xFF)
	listpack.FixHeader(lp, 1)
	b := NewListBuilder(sp, ListLimits{Fill: -2}, nil)
	for b.LoadNode(lp, listpack.HeaderSize) == nil {
	}
	_ = b.EndNodes() // it may find room for the rest
	b.Discard()
	require.Zero(t, sp.Arena.Stats().Entries)
}
