package vectors

import (
	"bytes"
	"math/rand/v2"
	"slices"
	"testing"

	"clusternode/internal/search/memory"
	"clusternode/internal/search/query"
	"clusternode/internal/search/schema"
	"clusternode/internal/testing/testrun"

	"github.com/stretchr/testify/require"
)

// poisoned overwrites what is freed, so that a late read fails or is reported as a race.
type poisoned struct {
	memory.Heap
	fail func() error
}

func (p *poisoned) Alloc(n int) ([]byte, error) {
	if p.fail != nil {
		if err := p.fail(); err != nil {
			return nil, err
		}
	}
	return p.Heap.Alloc(n)
}

func (p *poisoned) Free(block []byte) {
	copy(block, bytes.Repeat([]byte{0xdd}, len(block)))
	p.Heap.Free(block)
}

// fixture is a store with a list of what it holds.
type fixture struct {
	*Store
	t      testing.TB
	memory *poisoned
	random *rand.Rand
	refs   []Ref
	blobs  [][]byte
}

var smallGraph = schema.VectorOptions{Algorithm: schema.HNSW, Dim: 12, M: 8, EFConstruction: 32, EFRuntime: 10, Epsilon: 0.01}

func newFixture(t testing.TB, o schema.VectorOptions) *fixture {
	m := new(poisoned)
	f := &fixture{Store: New(o, m), t: t, memory: m, random: rand.New(rand.NewPCG(1, 2))}
	t.Cleanup(func() {
		f.Close()
		require.Zero(t, m.Used())
	})
	return f
}

// skipIfShort keeps a test without concurrency out of the run with the race detector.
func skipIfShort(t *testing.T) {
	if testing.Short() {
		t.Skip("it builds a large graph")
	}
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func (f *fixture) blob(values ...float64) []byte { return must(FromFloats(f.Type, values)) }

func (f *fixture) randomBlob() []byte {
	values := make([]float64, f.Dim)
	for i := range values {
		values[i] = f.random.NormFloat64()
	}
	return f.blob(values...)
}

func (f *fixture) add(blobs ...[]byte) {
	for _, blob := range blobs {
		f.refs = append(f.refs, must(f.Add(blob)))
		f.blobs = append(f.blobs, blob)
	}
}

func (f *fixture) fill(n int) {
	for range n {
		f.add(f.randomBlob())
	}
}

func (f *fixture) removeAt(i int) {
	f.Remove(f.refs[i])
	last := len(f.refs) - 1
	f.refs[i], f.blobs[i] = f.refs[last], f.blobs[last]
	f.refs, f.blobs = f.refs[:last], f.blobs[:last]
}

func (f *fixture) removeRandom(n int) {
	for range n {
		f.removeAt(f.random.IntN(len(f.refs)))
	}
}

func (f *fixture) settle() {
	for f.Maintain() {
	}
	f.checkGraph()
}

func (f *fixture) nearest(blob []byte, k int, o Options) []Match {
	v := f.Publish()
	defer v.Release()
	return must(must(v.Prepare(blob)).Nearest(f.t.Context(), k, o))
}

func (f *fixture) recall(o Options) float64 {
	hits, total := 0, 0
	for range testrun.Count(50, 2000) {
		blob := f.randomBlob()
		exact, found := f.nearest(blob, 10, Options{Policy: query.Scan, Allow: o.Allow}), f.nearest(blob, 10, o)
		require.GreaterOrEqual(f.t, len(found), min(10, len(exact)))
		for _, m := range exact[:min(10, len(exact))] {
			total++
			if slices.Contains(found, m) {
				hits++
			}
		}
	}
	return float64(hits) / float64(total)
}

// checkGraph checks the invariants of a store that Maintain has finished with.
func (f *fixture) checkGraph() {
	g := f.graph
	if g == nil {
		return
	}
	inbound := make([]int32, f.rows.limit.Load())
	counted := slices.Clone(inbound)
	roles, chained := map[role]int{}, 0
	for ref := range f.rows.limit.Load() {
		n := f.node(ref)
		if roles[n.role()]++; n.role() != linked {
			continue
		}
		counted[ref] = n.inbound
		for layer := range f.level(ref) + 1 {
			for _, other := range g.walker.Neighbors(ref, layer) {
				if f.node(other).role() != linked || f.level(other) < layer || f.level(g.entry.Load()) < layer {
					f.t.Fatalf("invalid link from %d to %d in layer %d", ref, other, layer)
				}
				if layer == 0 {
					inbound[other]++
				}
			}
		}
		for other := n.nextTwin.Load(); other != noRef; other = f.node(other).nextTwin.Load() {
			if chained++; f.node(other).role() != twin || !f.same(f.rows.vector(ref), f.rows.vector(other)) {
				f.t.Fatalf("%d is not a twin of %d", other, ref)
			}
		}
	}
	require.Equal(f.t, inbound, counted)
	require.Equal(f.t, roles[twin], chained)
	require.Equal(f.t, roles[linked], g.nodes)
	require.Equal(f.t, f.live+len(f.removed)+g.garbage(), g.nodes+chained)
	require.Zero(f.t, f.Backlog())
}
