package lineage

import (
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestJudge(t *testing.T) {
	first := Lineage("").Continue(Position{}, 1, false)
	elected, redundant := first.Continue(Position{1, 100}, 2, true), Finding{Verdict: Redundant}
	for name, c := range map[string]struct {
		Lineage
		copy Position
		want Finding
	}{
		"the current ID":             {first, Position{1, 500}, redundant},
		"another ID":                 {first, Position{9, 500}, Finding{}},
		"keys outside the stream":    {first, Position{1, 0}, Finding{}},
		"uncommitted writes":         {elected, Position{1, 120}, redundant},
		"behind a restart":           {first.Continue(Position{1, 100}, 2, false), Position{1, 100}, redundant},
		"ahead of a restart":         {first.Continue(Position{1, 100}, 2, false), Position{1, 120}, Finding{Ahead, 100}},
		"ahead of a takeover":        {first.Doubt().Continue(Position{1, 100}, 2, true), Position{1, 120}, Finding{Ahead, 100}},
		"a later restart":            {elected.Continue(Position{2, 150}, 3, false), Position{1, 120}, redundant},
		"a restart from an old file": {elected.Continue(Position{1, 50}, 3, false), Position{1, 120}, Finding{Ahead, 50}},
		"a restart without data":     {elected.Continue(Position{}, 3, false), Position{1, 20}, Finding{Ahead, 0}},
		"a predecessor without one":  {Lineage("").Continue(Position{1, 100}, 2, true), Position{1, 120}, Finding{Ahead, 100}},
	} {
		require.Equal(t, c.want, c.Judge(c.copy), name)
	}
}

// In this model any earlier copy may become the primary. It counts as a member only if it has all acknowledged writes.
func TestRedundantCopiesHaveNoLostWrite(t *testing.T) {
	type data struct {
		id     uint32
		writes []int
	}
	position := func(d data) Position { return Position{d.id, int64(len(d.writes))} }
	for seed := range uint64(500) {
		r := rand.New(rand.NewPCG(seed, 0))
		primary, l := data{id: 1}, Lineage("").Continue(Position{}, 1, false)
		copies, acknowledged := []data{primary}, map[int]bool{}
		for write := range 60 {
			if r.IntN(4) > 0 {
				primary.writes = append(slices.Clone(primary.writes), write)
				copies = append(copies, primary)
				for _, w := range primary.writes[:r.IntN(len(primary.writes)+1)] {
					acknowledged[w] = true
				}
				continue
			}
			next := copies[max(0, len(copies)-1-r.IntN(6))]
			lacks := func(w int) bool { return acknowledged[w] && !slices.Contains(next.writes, w) }
			l = l.Continue(position(next), primary.id+1, !slices.ContainsFunc(primary.writes, lacks))
			primary = data{primary.id + 1, next.writes}
			require.Equal(t, primary.id, l.Current())
			for _, c := range copies {
				if l.Contains(position(c)) {
					require.Equal(t, c.writes, primary.writes[:len(c.writes)], "seed %d", seed)
				}
				if l.Judge(position(c)).Verdict == Redundant {
					require.False(t, slices.ContainsFunc(c.writes, lacks), "seed %d", seed)
				}
			}
		}
	}
}

func FuzzParse(f *testing.F) {
	f.Add([]byte(Lineage("").Continue(Position{1, 100}, 2, true)))
	f.Fuzz(func(t *testing.T, b []byte) {
		if l, ok := Parse(b); ok {
			_, ok = Parse([]byte(l.Doubt().Continue(Position{1, 5}, 2, true)))
			require.True(t, ok)
		}
	})
}
