package index

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/search/query"
	"clusternode/internal/search/schema"
	"clusternode/internal/search/shape"
	"clusternode/internal/testing/testrun"
)

// Package shape tests the relations. This test checks that the cells lose no match.
func TestShapesMatchAsInAScan(t *testing.T) {
	testrun.Tier2(t)
	r := rand.New(rand.NewPCG(5, 6))
	for _, system := range []string{"FLAT", "SPHERICAL"} {
		def, err := schema.Parse("i", strings.Fields("SCHEMA s GEOSHAPE "+system))
		require.NoError(t, err)
		random := func() shape.Shape {
			x, y, size := r.Float64()*40-10, r.Float64()*40-10, r.Float64()*r.Float64()*r.Float64()*30+0.001
			wkt := fmt.Sprintf("POLYGON((%v %v, %v %[2]v, %[1]v %[4]v))", x, y, x+size, y+size)
			if r.IntN(3) == 0 {
				wkt = fmt.Sprintf("POINT(%v %v)", x, y)
			}
			s, err := shape.Parse(wkt, def.Fields[0].System)
			require.NoError(t, err)
			return s
		}
		ix, _ := newIndex(t, def)
		stored := map[int][][]byte{}
		for i := range 600 {
			id := r.IntN(400)
			stored[id] = [][]byte{random(), random()}[:r.IntN(3)]
			doc := &Document{Key: fmt.Append(nil, id), Score: 1, Values: []Value{{Present: true, Strings: stored[id]}}}
			doc.SetDigests(def)
			require.NoError(t, ix.Put(doc))
			if i == 500 {
				ix.buffer = nil
				settle(ix)
			}
		}
		for i := range 200 {
			n := &query.Shape{Relation: shape.Relation(1 + i%4), Shape: random()}
			matcher, want := shape.NewMatcher(n.Relation, n.Shape, def.Fields[0].System, func(int) bool { return true }), map[int]bool{}
			for id, shapes := range stored {
				for _, s := range shapes {
					if ok, _ := matcher.Matches(s); ok {
						want[id] = true
					}
				}
			}
			result, err := published(t, ix).Search(t.Context(), &Request{Query: &query.Query{Root: n}})
			require.NoError(t, err)
			require.Equal(t, len(want), result.Total)
		}
	}
}
