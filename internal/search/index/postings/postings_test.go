package postings

import (
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
)

func checkJoin(t *testing.T, c *Cursor, docs, candidates []uint32) {
	var want, got []uint32
	for _, doc := range candidates {
		if _, ok := slices.BinarySearch(docs, doc); ok {
			want = append(want, doc)
		}
	}
	var room Room
	for i := 0; i < len(candidates); {
		hits, next := c.Join(candidates, i, &room)
		for _, hit := range hits {
			got = append(got, candidates[hit.Index])
		}
		i = next
	}
	require.Equal(t, want, got)
}

func TestRoundTrip(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	ascending := func(n, width int) (values []uint32) {
		for next := uint32(0); len(values) < n; next++ {
			next += random.Uint32N(1 << width)
			values = append(values, next)
		}
		return values
	}
	e := Encoder{Length: func(uint32) uint64 { return 8 }}
	for width := range 22 {
		for _, count := range []int{1, 7, 127, 128, 129, 256, 700} {
			start, docs, positions := len(e.Out), ascending(count, width), make([][]uint32, count)
			for i, doc := range docs {
				positions[i] = ascending(1+random.IntN(1+width%5), 27-width)
				e.Add(doc, uint32(len(positions[i])), positions[i])
			}
			require.Equal(t, count, e.Finish())
			size := len(e.Out) - start
			list := List{append(make([]byte, 0, size+Padding), e.Out[start:]...), count}
			require.Equal(t, docs, list.AppendDocs(nil))

			var c Cursor
			c.Reset(list)
			checkJoin(t, &c, docs, ascending(3000, max(0, width-random.IntN(5)-2)))
			checkJoin(t, &c, docs, slices.DeleteFunc(slices.Clone(docs), func(uint32) bool { return random.IntN(1+width) > 0 }))
			docs = append(docs, End)
			for range 60 {
				target := docs[random.IntN(count)] + random.Uint32N(2)
				i, _ := slices.BinarySearch(docs, target)
				require.Equal(t, docs[i], c.Seek(target))
				if i == count {
					continue
				}
				require.Len(t, positions[i], int(c.Frequency()))
				require.Equal(t, positions[i], c.AppendPositions(nil))
				if impact, ok := list.Impact(target/2, docs[i]); ok {
					require.GreaterOrEqual(t, impact.Frequency, c.Frequency())
					require.GreaterOrEqual(t, impact.Density, float32(c.Frequency())/8)
				}
				require.Equal(t, docs[i+1], c.Next())
			}
		}
	}
}
