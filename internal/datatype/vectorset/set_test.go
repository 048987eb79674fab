package vectorset

import (
	"bytes"
	"fmt"
	"hash/maphash"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"clusternode/arena"
	"clusternode/internal/datatype"
	"clusternode/internal/encoding/varint"
	"clusternode/internal/testing/testrun"
	"clusternode/object"

	"github.com/stretchr/testify/require"
)

// host holds a value outside a keyspace.
type host struct {
	sp    *object.Space
	value []byte
}

func (h *host) Value() []byte               { return h.value }
func (h *host) Encoding() object.Encoding   { return object.EncTrees }
func (h *host) SetEncoding(object.Encoding) {}
func (h *host) Space() *object.Space        { return h.sp }
func (h *host) Resize(n int) ([]byte, error) {
	h.value = append(h.value, make([]byte, n)...)[:n]
	return h.value, nil
}

func newSet(t testing.TB, p parameters, limit int64) (*set, *object.Space) {
	pool := arena.NewPool(arena.PoolOptions{Limit: limit})
	t.Cleanup(pool.Close)
	sp := object.NewSpace(arena.New(pool), maphash.MakeSeed())
	s, err := initialize(datatype.Open(&host{sp, make([]byte, 1+bodySize)}), p, nil)
	require.NoError(t, err)
	return s, sp
}

// clustered returns a source of vectors that lie around a few centers.
func clustered(random *rand.Rand, dim int) func() []float32 {
	centers := make([]float32, 20*dim)
	for i := range centers {
		centers[i] = float32(random.NormFloat64())
	}
	return func() []float32 {
		x := slices.Clone(centers[random.IntN(20)*dim:][:dim])
		for i := range x {
			x[i] += float32(random.NormFloat64()) / 2
		}
		return x
	}
}

// content checks every invariant, and returns the record and the attributes of each name.
func content(t testing.TB, s *set) map[string]string {
	t.Helper()
	all, uppers, attributed := map[string]string{}, 0, 0
	for e := range element(s.len()) {
		name, attributes := s.describe(e)
		if found, _ := s.find(name); found != e || s.level(e) > s.level(s.entry) {
			t.Fatalf("element %d has the wrong name, or is above the entry", e)
		}
		all[string(name)] = string(s.record(s.vectors.At(e))) + string(attributes)
		uppers, attributed = uppers+s.level(e), attributed+min(len(attributes), 1)
		for layer := range s.level(e) + 1 {
			l := s.links(e, layer)
			valid := l.owner == e && int(l.layer) == layer && s.room(l) >= 0
			for i, other := range l.neighbors() {
				valid = valid && other != e && int(other) < s.len() && s.level(other) >= layer &&
					s.links(other, layer).has(e) && slices.Index(l.neighbors(), other) == i
			}
			if !valid {
				t.Fatalf("element %d has invalid links in layer %d: %+v %v", e, layer, *l, l.neighbors())
			}
		}
	}
	require.Equal(t, []int{len(all), len(all), len(all), uppers, attributed},
		[]int{s.base.Len(), s.names.Len(), s.elements.Len(), s.upper.Len(), int(s.attributed)})
	require.Equal(t, s.header, headerOf(s.body))
	return all
}

// churn adds, updates or removes a random element, and does the same to a model if that succeeds.
func churn(s *set, model map[string]string, random *rand.Rand, names int, x []float32) (err error) {
	name := fmt.Sprint("a common prefix ", random.IntN(names))
	attributes, v := strings.Repeat("x", max(0, random.IntN(1200)-500)), s.quantize(x)
	e, found := s.find([]byte(name))
	switch {
	case found && random.IntN(2) == 0:
		if err = s.remove(e); err == nil {
			delete(model, name)
		}
		return err
	case found:
		err = s.update(e, append([]byte{}, attributes...), v, 40)
	default:
		err = s.add([]byte(name), []byte(attributes), v, 40)
	}
	if err == nil {
		model[name] = string(s.record(v)) + attributes
	}
	return err
}

func reachable(s *set) int {
	r := s.newSearcher(s.vectors.At(0))
	defer r.release()
	return len(r.explore(r.measure(s.entry), 0, s.len()))
}

func TestChangesAgainstAModelDuringSnapshots(t *testing.T) {
	testrun.Tier2(t)
	for _, p := range []parameters{{dim: 12, m: 4, quant: quantInt8}, {dim: 9, m: 16}, {dim: 70, m: 5, quant: quantBinary}} {
		s, sp := newSet(t, p, 0)
		random := rand.New(rand.NewPCG(1, uint64(p.dim)))
		next, model := clustered(random, int(p.dim)), map[string]string{}
		for _, names := range []int{3, 40, 1500, 1500} {
			sp.Freeze()
			frozen, before := open(sp, bytes.Clone(s.body)), maps.Clone(model)
			for range 1200 {
				require.NoError(t, churn(s, model, random, names, next()))
			}
			require.Equal(t, before, content(t, frozen))
			sp.Thaw()
			require.Equal(t, model, content(t, s))
		}
		require.GreaterOrEqual(t, reachable(s), s.len()*995/1000)
		require.EqualValues(t, sp.Arena.Stats().Entries, object.BodyBytes(sp, shapes, s.body))
		for s.len() > 0 {
			require.NoError(t, s.remove(element(random.IntN(s.len()))))
		}
		require.Zero(t, sp.Arena.Stats().Entries)
	}
}

func TestFailedChangeLeavesTheContent(t *testing.T) {
	testrun.Tier2(t)
	s, sp := newSet(t, parameters{dim: 64, m: 4}, 5<<20)
	random := rand.New(rand.NewPCG(3, 4))
	next, model := clustered(random, 64), map[string]string{}
	var frozen *set
	var before map[string]string
	for step, failures := 0, 0; failures < 1000; step++ {
		if step == 3000 {
			sp.Freeze()
			frozen, before = open(sp, bytes.Clone(s.body)), maps.Clone(model)
		}
		if err := churn(s, model, random, 12000, next()); err != nil {
			require.ErrorIs(t, err, object.ErrOOM)
			failures++
		}
	}
	require.Equal(t, model, content(t, s))
	require.Equal(t, before, content(t, frozen))
}

func recall(s *set, next func() []float32) float64 {
	const queries = 50
	hits := 0
	for range queries {
		r := s.newSearcher(s.quantize(next()))
		worst := r.scan(10)[9].Distance()
		for _, m := range r.nearest(10, 50) {
			if m.Distance() <= worst {
				hits++
			}
		}
		r.release()
	}
	return float64(hits) / (10 * queries)
}

func TestRecallSurvivesRemovalsAndDuplicates(t *testing.T) {
	testrun.Tier2(t)
	var plain float64
	for _, duplicates := range []bool{false, true} {
		s, _ := newSet(t, parameters{dim: 32, m: defaultM, quant: quantInt8}, 0)
		random := rand.New(rand.NewPCG(5, 6))
		next := clustered(random, 32)
		duplicate := s.quantize(next())
		for i := range 5000 {
			v := s.quantize(next())
			if duplicates && (i%5 == 0 || i < 300) {
				v = duplicate
			}
			require.NoError(t, s.add(fmt.Append(nil, i), nil, v, defaultBuildEF))
		}
		if !duplicates {
			plain = recall(s, next)
			require.Greater(t, plain, 0.98)
		}
		require.Equal(t, s.len(), reachable(s))
		require.Greater(t, recall(s, next), plain-0.03)
		for s.len() > 1000 {
			require.NoError(t, s.remove(element(random.IntN(s.len()))))
		}
		require.Equal(t, s.len(), reachable(s))
		require.Greater(t, recall(s, next), plain-0.03)
	}
}

// After removals, a search can start far inside a region of copies. Here that is a chain.
func TestSearchLeavesCopies(t *testing.T) {
	const copies, size = 200, 400
	for _, copied := range [][]float32{{0, 0}, {1, -1}} {
		s, _ := newSet(t, parameters{dim: 2, m: defaultM}, 0)
		for i := range size {
			x := slices.Clone(copied)
			if i >= copies {
				x = []float32{100, float32(i - copies)}
			}
			e, err := s.appendElement(fmt.Append(nil, i), nil, s.quantize(x), 0)
			require.NoError(t, err)
			if i > 0 {
				require.NoError(t, s.join(e-1, e, 0))
			}
		}
		for e := element(copies); e < size; e++ {
			r := s.newSearcher(s.vectors.At(e))
			require.Equal(t, e, r.nearest(1, 20)[0].Node())
			r.release()
		}
	}
}

func TestSearchFindsElementsWithoutLinks(t *testing.T) {
	s, _ := newSet(t, parameters{dim: 2, m: defaultM}, 0)
	for i := range 200 {
		_, err := s.appendElement(fmt.Append(nil, i), nil, s.quantize([]float32{100, float32(i)}), 0)
		require.NoError(t, err)
	}
	r := s.newSearcher(s.quantize([]float32{0, 1}))
	defer r.release()
	found := r.nearest(2, 2)
	require.Equal(t, []element{199, 198}, []element{found[0].Node(), found[1].Node()})

	r.search.Effort = 1 // FILTER-EF runs out with the entry, which is still a result
	require.Len(t, r.nearest(2, 2), 1)
}

// commands collects the last argument of each command of a rewrite.
type commands struct{ last [][]byte }

func (c *commands) Command(string, int) { c.last = append(c.last, nil) }
func (c *commands) Arg(b []byte)        { c.last[len(c.last)-1] = bytes.Clone(b) }
func (c *commands) Int(int64)           {}
func (c *commands) Restore()            { panic("the set is too small") }

func chunksOf(t testing.TB, steps int) (chunks [][]byte, model map[string]string) {
	defer SetRewriteSizes(0, 2000)()
	s, sp := newSet(t, parameters{dim: 4, m: 4, quant: quantInt8}, 0)
	random := rand.New(rand.NewPCG(7, 8))
	next, model := clustered(random, 4), map[string]string{}
	for range steps {
		require.NoError(t, churn(s, model, random, 1000, next()))
	}
	var c commands
	rewrite(&c, []byte("key"), datatype.Value{Space: sp, Enc: object.EncTrees, Body: s.body})
	return c.last, model
}

func TestChunksAreLoadedWholeOrNotAtAll(t *testing.T) {
	testrun.Tier2(t)
	chunks, model := chunksOf(t, 500)
	require.Greater(t, len(chunks), 10)
	header := &chunkReader{varint.Reader{Rest: chunks[0]}}
	p, _, _ := (&loader{in: header}).readHeader()
	chunks[0] = header.Rest
	s, _ := newSet(t, p, 0)
	load := func(data []byte) error {
		in := &chunkReader{varint.Reader{Rest: data}}
		return (&loader{in: in, set: s}).loadChunk(in)
	}
	for _, data := range chunks {
		before := content(t, s)
		require.ErrorIs(t, load(data[:len(data)-1]), errChunk)
		require.Equal(t, before, content(t, s))
		require.NoError(t, load(data))
	}
	require.ErrorContains(t, load(chunks[1]), "duplicate")
	require.Equal(t, model, content(t, s))
}

// FuzzLoader covers the RDB format too, whose fields the same loader reads.
func FuzzLoader(f *testing.F) {
	chunks, _ := chunksOf(f, 12)
	f.Add(bytes.Join(chunks, nil))
	f.Fuzz(func(t *testing.T, data []byte) {
		in := &chunkReader{varint.Reader{Rest: data}}
		l := loader{in: in}
		p, _, _ := l.readHeader()
		if l.err != nil {
			return
		}
		l.set, _ = newSet(t, p, 0)
		if l.loadChunk(in) != nil {
			require.Zero(t, l.len())
			return
		}
		require.NoError(t, l.add([]byte(strings.Repeat("n", len(data))), nil, l.vector, 10))
		require.NoError(t, l.remove(0))
		content(t, l.set)
	})
}
