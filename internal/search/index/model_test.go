package index

import (
	"encoding/json"
	"fmt"
	"maps"
	"math"
	"slices"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/search/memory"
	"clusternode/internal/search/schema"
	"clusternode/internal/testing/testrun"
	"clusternode/slots"
)

// testHeap overwrites what is freed, so that a later use fails. It refuses an allocation on request.
type testHeap struct {
	memory.Heap
	refuse func() bool
}

func (h *testHeap) Alloc(n int) ([]byte, error) {
	if h.refuse != nil && h.refuse() {
		return nil, fmt.Errorf("no memory for %d bytes", n)
	}
	return h.Heap.Alloc(n)
}

func (h *testHeap) Free(block []byte) {
	clear(block)
	h.Heap.Free(block)
}

// newIndex returns an index that must have freed all its memory at the end of the test.
func newIndex(t *testing.T, def *schema.Definition) (*Index, *testHeap) {
	heap := new(testHeap)
	ix := New(def, heap)
	if len(def.Fields) > 1 {
		ix.longBytes = 30
	}
	t.Cleanup(func() {
		ix.Close()
		require.Zero(t, heap.Used(), "leaked bytes")
	})
	return ix, heap
}

func published(t *testing.T, ix *Index) *View {
	ix.Publish()
	view := ix.Acquire()
	t.Cleanup(view.Release)
	return view
}

func settle(ix *Index) {
	for ix.Publish(); ix.Maintain(); {
	}
}

func newNaive() naive { return naive{testDefinition(), map[string]*naiveDoc{}} }

func (m naive) clone() naive { return naive{m.def, maps.Clone(m.docs)} }

func (m naive) loadBody(key string, _ slots.Slot) (string, bool, error) {
	value := m.docs[key].first(bodyField)
	return value.Text, value.Kind == String, nil
}

// write makes random changes to an index and its model.
func (m naive) write(t *testing.T, g generator, ix *Index, keys, count int) {
	for range count {
		doc := g.document(g.IntN(keys))
		old := m.docs[string(doc.Key)]
		switch action := g.IntN(30); {
		case action == 0:
			ix.Delete(doc.Key)
			delete(m.docs, string(doc.Key))
			continue
		case action == 1:
			doc.Values[vectorField].Vectors = [][]byte{g.vector(), {1}}
			doc.SetDigests(m.def)
			require.Error(t, ix.Put(doc))
			delete(m.docs, string(doc.Key))
			continue
		case action < 5 && old != nil:
			doc = new(*old.Document)
			doc.Deadline = g.deadline()
		case action < 9 && old != nil:
			doc.Values[vectorField] = old.Values[vectorField]
			doc.SetDigests(m.def)
		case action >= 20 && old != nil:
			var fields []int
			doc, fields = g.amended(old.Document)
			if action%2 == 0 && ix.CanPutFields(doc.Key, -1) {
				require.NoError(t, ix.PutFields(onlyFields(m.def, doc, fields), fields))
				m.put(doc)
				continue
			}
		case action == 9:
			ix.Publish()
		case action == 10:
			for range pick(g, 0, 0, 1, 1, 3) {
				ix.Maintain()
			}
		}
		require.NoError(t, ix.Put(doc))
		m.put(doc)
	}
}

func onlyFields(def *schema.Definition, doc *Document, fields []int) *Document {
	partial := *doc
	partial.Values = make([]Value, len(doc.Values))
	for _, field := range fields {
		partial.Values[field] = doc.Values[field]
	}
	partial.SetDigests(def)
	return &partial
}

func firstHits(hits []Hit, r *Request) []Hit {
	compare := CompareHits(r.Sort)
	slices.SortFunc(hits, func(a, b Hit) int { return compare(&a, &b) })
	return hits[:min(len(hits), r.Limit)]
}

// check compares random queries. It compares printed results, in which NaN equals itself.
func (m naive) check(t *testing.T, g generator, view *View, queries int) {
	for range queries {
		r := g.request()
		r.LoadText = m.loadBody
		description, _ := json.Marshal(r.Query)
		want, scores := m.search(r), map[string]float64{}
		require.NoError(t, view.Each(t.Context(), r, func(hit *Hit) bool {
			scores[hit.Key] = hit.Score
			return hit.Column(tagField) == m.docs[hit.Key].first(tagField)
		}))
		for i, hit := range want {
			score, found := scores[hit.Key]
			if !found || !(math.Abs(score-hit.Score) <= 1e-6*hit.Score) {
				t.Fatalf("%s: want %v, got %v, %v", description, hit, found, score)
			}
			want[i].Score = score
		}
		got, err := view.Search(t.Context(), r)
		require.NoError(t, err)
		require.Equal(t, fmt.Sprint(Result{len(want), firstHits(want, r)}), fmt.Sprint(got), "%s", description)
	}
	now, due, gotDue, tags := g.Int64N(300), map[string]bool{}, map[string]bool{}, map[string]bool{}
	for key, d := range m.docs {
		if d.Deadline != 0 && d.Deadline <= now {
			due[key] = true
		}
		for _, tag := range d.tags {
			tags[tag] = true
		}
	}
	for key := range view.Due(now) {
		gotDue[string(key)] = true
	}
	require.Equal(t, due, gotDue)
	gotTags, err := view.TagValues(t.Context(), tagField, func(int) error { return nil })
	require.NoError(t, err)
	require.Equal(t, slices.Sorted(maps.Keys(tags)), gotTags)
	require.EqualValues(t, len(m.docs), view.Info().Documents)
	for key, d := range m.docs {
		digest, _ := view.Digest([]byte(key))
		require.Equal(t, d.Digest, digest, key)
	}
}

func (m naive) checkDerived(t *testing.T, g generator, view *View, keys int) {
	m = m.clone()
	allowed := new(slots.Set)
	for slot := range slots.Slot(slotCount - g.IntN(3)) {
		allowed.Add(slot)
	}
	maps.DeleteFunc(m.docs, func(_ string, d *naiveDoc) bool { return !allowed.Has(d.Slot) })
	view = view.Restrict(allowed)
	for range 2 {
		deleted, put := g.document(g.IntN(keys)).Key, make([]*Document, g.IntN(10))
		delete(m.docs, string(deleted))
		for i := range put {
			put[i] = g.document(g.IntN(keys))
			m.put(put[i])
		}
		below := view
		view = below.Overlay(put, [][]byte{deleted})
		below.Release()
	}
	m.check(t, g, view, 5)
	view.Release()
}

func TestAgreesWithNaiveEvaluation(t *testing.T) {
	testrun.Tier2(t)
	for seed := range testrun.Count(3, 60) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			g, m, keys := newGenerator(seed), newNaive(), []int{30, 300, 1500}[seed%3]
			ix, _ := newIndex(t, m.def)
			ix.merging.maxBuffer = pick[int64](g, 16<<10, 256<<10)
			for round := range 8 {
				old, before := ix.Acquire(), m.clone()
				m.write(t, g, ix, keys, []int{keys, 5}[round%2])
				if round == 5 {
					var gone slots.Set
					gone.Add(slotCount - 1)
					ix.DeleteSlots(&gone)
					maps.DeleteFunc(m.docs, func(_ string, d *naiveDoc) bool { return gone.Has(d.Slot) })
				}
				if g.IntN(3) == 0 {
					settle(ix)
				}
				ix.Publish()
				view := ix.Acquire()
				m.check(t, g, view, 20)
				m.checkDerived(t, g, view, keys)
				before.checkDerived(t, g, old, keys)
				view.Release()
				old.Release()
			}
		})
	}
}

func TestScoresDoNotDependOnShardsOrHistory(t *testing.T) {
	testrun.Tier2(t)
	lowerPatternLimits(t, 6)
	g, m := newGenerator(1), newNaive()
	ix, _ := newIndex(t, m.def)
	m.write(t, g, ix, 500, 1500)
	whole := published(t, ix)
	var shards []*View
	for i := range slots.Slot(3) {
		shard, _ := newIndex(t, m.def)
		for _, key := range slices.Sorted(maps.Keys(m.docs)) {
			if d := m.docs[key]; d.Slot%3 == i {
				require.NoError(t, shard.Put(d.Document))
			}
		}
		if i > 0 {
			settle(shard)
		}
		shards = append(shards, published(t, shard))
	}
	for range testrun.Count(400, 10000) {
		r := g.request()
		r.Query.KNN, r.Sort, r.Scorer, r.MaxExpansions = nil, Sort{}, Scorer(g.IntN(int(DocScore)+1)), pick(g, 1+g.IntN(60), AnyExpansions)
		want, wantErr := whole.Search(t.Context(), r)
		got, err := searchShards(t, shards, r)
		require.Equal(t, wantErr == nil, err == nil, "%v, %v", wantErr, err)
		require.Equal(t, fmt.Sprint(want), fmt.Sprint(got))
	}
}

func searchShards(t *testing.T, shards []*View, r *Request) (sum Result, _ error) {
	if r.NeedsStatistics() {
		r.Statistics = new(Statistics)
		for _, shard := range shards {
			statistics, err := shard.Statistics(t.Context(), r)
			if err != nil {
				return Result{}, err
			}
			encoded, err := statistics.MarshalBinary()
			require.NoError(t, err)
			require.NoError(t, statistics.UnmarshalBinary(encoded))
			r.Statistics.Add(statistics)
		}
	}
	for _, shard := range shards {
		result, err := shard.Search(t.Context(), r)
		if err != nil {
			return Result{}, err
		}
		sum = Result{sum.Total + result.Total, firstHits(append(sum.Hits, result.Hits...), r)}
	}
	return sum, nil
}

func TestViewsAreStableDuringWrites(t *testing.T) {
	testrun.Tier2(t)
	g, m := newGenerator(2), newNaive()
	ix, _ := newIndex(t, m.def)
	var readers sync.WaitGroup
	for round := range 20 {
		m.write(t, g, ix, 300, 50)
		ix.Publish()
		view, before := ix.Acquire(), m.clone()
		readers.Go(func() {
			defer view.Release()
			t.Run("reader", func(t *testing.T) { before.checkDerived(t, newGenerator(round), view, 300) })
		})
	}
	ix.Close()
	readers.Wait()
	require.Nil(t, ix.Acquire())
}
