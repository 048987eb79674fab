package vectors

import (
	"context"
	"math"
	"testing"

	"clusternode/internal/search/query"
	"clusternode/internal/search/schema"
	"clusternode/internal/testing/testrun"

	"github.com/stretchr/testify/require"
)

var useGraph = Options{Policy: query.Graph}

func plainDistance(metric schema.Metric, a, b []float64) float64 {
	var ab, aa, bb float64
	for i := range a {
		ab += a[i] * b[i]
		aa += a[i] * a[i]
		bb += b[i] * b[i]
	}
	switch {
	case metric == schema.L2:
		return aa + bb - 2*ab
	case metric == schema.InnerProduct || ab == 0:
		return 1 - ab
	}
	return 1 - ab/math.Sqrt(aa*bb)
}

func TestEveryTypeAndMetric(t *testing.T) {
	o := smallGraph
	for o.Type = range schema.Uint8 + 1 {
		for o.Metric = range schema.Cosine + 1 {
			for _, o.Dim = range []int{1, 33, 170} {
				f := newFixture(t, o)
				values := make([][]float64, 40)
				for i := range values {
					values[i] = make([]float64, o.Dim)
					for j := 0; j < o.Dim && i > 0; j++ { // the first is zero
						if values[i][j] = float64(f.random.IntN(256)); o.Type != schema.Uint8 {
							values[i][j] -= 128
						}
					}
					f.add(f.blob(values[i]...))
				}
				f.settle()
				require.True(t, f.Equal(1, f.blobs[1]))
				require.False(t, f.Equal(1, f.blobs[0]))
				all := f.nearest(f.blobs[1], math.MaxInt, Options{EF: math.MaxInt})
				require.Len(t, all, len(values))
				for _, m := range all {
					require.InDelta(t, plainDistance(o.Metric, values[1], values[m.Ref]), m.Distance, 1e-6, o)
				}
				found := f.nearest(f.blobs[1], 3, Options{EF: 20, Policy: query.Graph})
				require.Equal(t, all[:max(3, len(found))], found, o)
			}
		}
	}
}

func TestCosineRoundsAsRedisDoes(t *testing.T) {
	f := newFixture(t, schema.VectorOptions{Dim: 3, Metric: schema.Cosine})
	f.add(f.blob(-1.5, -1.5, -1.5), f.blob(-1.5, -1.5, 1.5), f.blob(-1.5, 1.5, 1.5), f.blob(1.5, 1.5, 1.5))
	found := f.nearest(f.blob(-0.75, -0.75, -0.75), 4, Options{})
	for i, recorded := range []float32{-2.38418579102e-07, 0.66666662693, 1.33333337307, 2.00000023842} {
		require.Equal(t, float64(recorded), found[i].Distance)
	}
}

func TestInvalidAndExtremeValues(t *testing.T) {
	for elementType, tooLarge := range []float64{1e39, math.Inf(-1), 65520, 1e39, 128, 256} {
		for _, value := range []float64{tooLarge, math.NaN()} {
			_, err := FromFloats(schema.ElementType(elementType), []float64{1, value})
			require.ErrorContains(t, err, "element 1")
		}
	}
	require.ErrorContains(t, Check(schema.VectorOptions{Dim: 1}, []byte{0, 0, 0xc0, 0x7f}), "NaN")
	require.ErrorContains(t, Check(schema.VectorOptions{Dim: 1}, nil), "size")

	f := newFixture(t, schema.VectorOptions{Dim: 2, Metric: schema.InnerProduct})
	f.add(f.blob(1e30, -1e30))
	require.Equal(t, []Match{{0, math.Inf(1)}}, f.nearest(f.blob(1e30, 1e30), 1, Options{}))
	f = newFixture(t, schema.VectorOptions{Dim: 2, Metric: schema.Cosine, Type: schema.Float64})
	f.add(f.blob(1e300, 0))
	require.Equal(t, []Match{{0, 0}}, f.nearest(f.blob(1e-300, 0), 1, Options{}))
}

func TestFiltersAndRanges(t *testing.T) {
	testrun.Tier2(t)
	skipIfShort(t)
	f := newFixture(t, smallGraph)
	f.fill(5000)
	f.settle()
	f.fill(200) // these stay queued
	require.Greater(t, f.recall(Options{}), 0.95)
	for _, step := range []int{2, 100, 10000} {
		allow := NewSet(len(f.refs))
		for i := 0; i < len(f.refs); i += step {
			allow.Add(f.refs[i])
		}
		require.Greater(t, f.recall(Options{Allow: allow}), 0.95)
		require.Greater(t, f.recall(Options{Allow: allow, Policy: query.Graph}), 0.95)
	}

	v := f.Publish()
	defer v.Release()
	q := must(v.Prepare(f.randomBlob()))
	all := must(q.Within(t.Context(), math.Inf(1), Options{}))
	require.Len(t, all, len(f.refs))
	require.Empty(t, must(q.Within(t.Context(), 0, Options{})))
	for _, n := range []int{1, 20, 300} {
		found := must(q.Within(t.Context(), all[n-1].Distance, useGraph))
		require.Subset(t, all[:n], found)
		require.InEpsilon(t, n, len(found), 0.051)
		require.Equal(t, all[n].Distance, q.Distance(all[n].Ref))
	}
	distant := NewSet(v.Limit())
	for _, m := range all[2600:] {
		distant.Add(m.Ref)
	}
	require.Equal(t, all[2600:2610], must(q.Nearest(t.Context(), 10, Options{Allow: distant})))

	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	_, err := q.Nearest(ctx, 10, Options{})
	require.ErrorIs(t, err, context.Canceled)
}

func TestDuplicatesAndZeroVectors(t *testing.T) {
	testrun.Tier2(t)
	skipIfShort(t)
	o := smallGraph
	for o.Metric = range schema.Cosine + 1 {
		f := newFixture(t, o)
		duplicate, zero := f.blob(9, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0), make([]byte, o.BlobSize())
		for range 600 {
			f.add(duplicate, zero, f.randomBlob())
		}
		require.Len(t, f.nearest(duplicate, 3, useGraph), 600)
		for range 3 {
			f.settle()
			for _, blob := range [][]byte{duplicate, zero} {
				require.Equal(t, f.nearest(blob, 3, Options{Policy: query.Scan}), f.nearest(blob, 3, useGraph))
			}
			require.Greater(t, f.recall(useGraph), 0.95)
			f.removeAt(0)
			f.removeRandom(300)
		}
	}
}
