package shape

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/peterstace/simplefeatures/geom"
	"github.com/stretchr/testify/require"

	"clusternode/internal/search/schema"
	"clusternode/internal/testing/testrun"
)

// relations lists those that a stored shape has to the shape of a query.
func relations(t *testing.T, stored, query string, system schema.CoordinateSystem) string {
	a, err := Parse(stored, system)
	require.NoError(t, err, stored)
	b, err := Parse(query, system)
	require.NoError(t, err, query)
	var found []string
	for i, name := range []string{"contains", "within", "disjoint", "intersects"} {
		matcher := NewMatcher(Relation(i+1), b, system, func(int) bool { return true })
		ok, err := matcher.Matches(a)
		require.NoError(t, err)
		again, _ := matcher.Matches(a) // now with the index of the query's edges
		require.Equal(t, ok, again)
		if ok {
			found = append(found, name)
		}
	}
	if slices.Contains(found, "intersects") {
		cells := b.Box().Cells(system, QuerySpan)
		require.True(t, slices.ContainsFunc(a.Box().Cells(system, IndexedSpan), func(x string) bool {
			return slices.ContainsFunc(cells, func(y string) bool { return strings.HasPrefix(x, y) || strings.HasPrefix(y, x) })
		}), "%s and %s share no cell", stored, query)
	}
	return strings.Join(found, " ")
}

// randomShape has its vertices on a small grid, so that shapes often touch. place moves a vertex.
func randomShape(seed uint64, place func(x, y float64) (float64, float64)) string {
	r := rand.New(rand.NewPCG(seed, 1))
	vertices := func(grid ...int) string {
		var texts []string
		for v := range slices.Chunk(grid, 2) {
			x, y := place(float64(v[0]), float64(v[1]))
			texts = append(texts, fmt.Sprint(x, y))
		}
		return "(" + strings.Join(texts, ",") + ")"
	}
	x, y, size := r.IntN(5)-3, r.IntN(5)-3, 1+r.IntN(5)
	square := func(x, y, size int) string { return vertices(x, y, x+size, y, x+size, y+size, x, y+size, x, y) }
	switch kind := r.IntN(4); {
	case kind == 0:
		return "POINT" + vertices(x, y)
	case kind == 1:
		return "POLYGON(" + vertices(x, y, x+r.IntN(4), y+size, x+1+r.IntN(4), y, x, y) + ")"
	case kind == 2 && size > 2:
		return "POLYGON(" + square(x, y, size) + "," + square(x+1, y+1, 1+r.IntN(size-2)) + ")"
	}
	return "POLYGON(" + square(x, y, size) + ")"
}

func TestRelationsAreThoseOfTheOGC(t *testing.T) {
	testrun.Tier2(t)
	unchanged := func(x, y float64) (float64, float64) { return x, y }
	// The inverse gnomonic projection turns straight lines into great circles, here across the antimeridian.
	ontoSphere := func(x, y float64) (float64, float64) {
		lon, lat := math.Atan(x/20), math.Atan2(y/20, math.Hypot(1, x/20))
		return math.Remainder(179+lon*180/math.Pi, 360), lat * 180 / math.Pi
	}
	for seed := uint64(0); seed < 3000; seed += 2 {
		stored, query := randomShape(seed, unchanged), randomShape(seed+1, unchanged)
		a, _ := geom.UnmarshalWKT(stored)
		b, _ := geom.UnmarshalWKT(query)
		want := "disjoint"
		if geom.Intersects(a, b) {
			want = "intersects"
		}
		if within, _ := geom.Within(a, b); within {
			want = "within " + want
		}
		if contains, _ := geom.Contains(a, b); contains {
			want = "contains " + want
		}
		require.Equal(t, want, relations(t, stored, query, schema.FlatSystem), "%s and %s", stored, query)
		onSphere := relations(t, randomShape(seed, ontoSphere), randomShape(seed+1, ontoSphere), schema.Spherical)
		require.Equal(t, want, onSphere, "%s and %s on the sphere", stored, query)
	}
}

func TestSphere(t *testing.T) {
	var circle []string
	for i := range 500 {
		circle = append(circle, fmt.Sprint(float64(i)*0.72-180, 60))
	}
	for _, c := range [][3]string{
		{"POINT(0 62)", "POLYGON((-40 50, 40 50, 40 60, -40 60))", "within intersects"}, // edges bend toward the pole
		{"POINT(0 52)", "POLYGON((-40 50, 40 50, 40 60, -40 60))", "disjoint"},
		{"POINT(77 90)", "POLYGON((0 80, 120 80, -120 80))", "within intersects"},
		{"POINT(-180 1)", "POINT(180 1)", "contains within intersects"},
		{"POINT(190, 1)", "POINT(-170 1)", "contains within intersects"},
		{"POINT(180 1)", "POLYGON((-180 0, -170 0, -180 5))", "intersects"},
		{"POINT(0 60)", "POLYGON((" + strings.Join(circle, ",") + "))", "intersects"},
		{"POINT(5 61)", "POLYGON((" + strings.Join(circle, ",") + "))", "within intersects"},
	} {
		require.Equal(t, c[2], relations(t, c[0], c[1], schema.Spherical), "%s and %.60s", c[0], c[1])
	}
}

func TestInvalidShapes(t *testing.T) {
	for wkt, part := range map[string]string{
		"": "Expected POINT", "LINESTRING(0 0, 1 1)": "Expected POINT", "POINT Z(1 2 3)": "Expected POINT", "POINT(1)": "syntax",
		"POINT(1 2) x": "syntax", "POINT(1e200 0)": "must be", "POLYGON((0 0, 1 1, 0 0))": "too few points",
		"POLYGON((0 0, 2 2, 2 0, 0 2))":                     "invalid geometry",
		"POLYGON((0 0, 0 1, 0 2))":                          "invalid geometry",
		"POLYGON((0 0, 1 0, 0 1), (5 5, 6 5, 5 6))":         "invalid geometry",
		"POLYGON((" + strings.Repeat("0 0,", 1e5) + "0 0))": "at most 100000 vertices",
	} {
		for _, system := range []schema.CoordinateSystem{schema.FlatSystem, schema.Spherical} {
			_, err := Parse(wkt, system)
			require.ErrorContains(t, err, part, "%.60s", wkt)
		}
	}
	_, err := Parse("POLYGON((0 0, 120 0, -120 0))", schema.Spherical)
	require.ErrorIs(t, err, errTooWide)
}

func TestOnlyIntricatePolygonsAreRefused(t *testing.T) {
	testrun.Tier2(t)
	star := func(vertices int, inner float64) string {
		texts := make([]string, vertices)
		for i := range texts {
			radius := []float64{10, inner}[i%2]
			sin, cos := math.Sincos(2 * math.Pi * float64(i) / float64(vertices))
			texts[i] = fmt.Sprint(radius*cos, radius*sin)
		}
		return "POLYGON((" + strings.Join(texts, ",") + "))"
	}
	for _, system := range []schema.CoordinateSystem{schema.FlatSystem, schema.Spherical} {
		_, err := Parse(star(20_000, 9.99), system)
		require.NoError(t, err)
		_, err = Parse(star(20_000, 0.1), system)
		require.ErrorIs(t, err, errIntricate)
	}
}

// nestedAngles has L-shaped holes. Their boxes overlap, but those of their edges do not.
func nestedAngles(holes int) string {
	wkt := "POLYGON((-1 -1, 30 -1, 30 30, -1 30)"
	for i := 1; i <= holes; i++ {
		wkt += fmt.Sprintf(",(%[1]g 0, %[2]g 0, %[2]g %[2]g, 0 %[2]g, 0 %[1]g, %[1]g %[1]g)", float64(i)/100, float64(i)/100+0.005)
	}
	return wkt + ")"
}

func TestComparisonsOfRingsAreLimited(t *testing.T) {
	for _, system := range []schema.CoordinateSystem{schema.FlatSystem, schema.Spherical} {
		_, err := Parse(nestedAngles(20), system)
		require.NoError(t, err)
	}
	_, err := Parse(nestedAngles(900), schema.FlatSystem)
	require.ErrorIs(t, err, errIntricate)
}

func TestShapesOfOneParserShareTheLimit(t *testing.T) {
	parser := Parser{overlaps: baseOverlaps - 30_000}
	_, err := parser.Parse(nestedAngles(130), schema.FlatSystem)
	require.NoError(t, err)
	_, err = parser.Parse(nestedAngles(130), schema.FlatSystem)
	require.ErrorIs(t, err, errIntricate)
	_, err = parser.Parse(nestedAngles(1), schema.FlatSystem)
	require.NoError(t, err)
}

func FuzzShapes(f *testing.F) {
	f.Add("POLYGON((0 0, 9 0, 9 9, 0 9), (1 1, 2 1, 0 2))", "polygon((0 0, 9 0, 1e-3 5, 0 0))", true)
	f.Add("POINT(-180 90)", "POLYGON((0 80, 120 80, -120 80))", false)
	f.Fuzz(func(t *testing.T, stored, query string, flat bool) {
		system := schema.Spherical
		if flat {
			system = schema.FlatSystem
		}
		a, errStored := Parse(stored, system)
		b, errQuery := Parse(query, system)
		if errStored != nil || errQuery != nil {
			return
		}
		require.Equal(t, []Shape{a, b}, slices.Collect(Each(slices.Concat(a, b))))
		require.LessOrEqual(t, len(a.Box().Cells(system, IndexedSpan)), IndexedSpan*IndexedSpan)
		for relation := Contains; relation <= Intersects; relation++ {
			_, _ = NewMatcher(relation, b, system, func(int) bool { return true }).Matches(a) // it must not panic
		}
	})
}
