package index

import (
	"bytes"
	"context"
	"fmt"
	"math"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/search/query"
	"clusternode/internal/search/schema"
	"clusternode/internal/testing/testrun"
)

func textDefinition() *schema.Definition {
	return &schema.Definition{Fields: []schema.Field{{Name: "t", Type: schema.Text, Weight: 1}}}
}

func textDocument(id int, body []byte) *Document {
	return &Document{Key: fmt.Append(nil, id), Score: 1, Values: []Value{{Present: true, Strings: [][]byte{body}}}}
}

func textIndex(t *testing.T, def *schema.Definition, bodies ...string) *Index {
	ix, _ := newIndex(t, def)
	for i, body := range bodies {
		require.NoError(t, ix.Put(textDocument(i, []byte(body))))
	}
	ix.buffer = nil
	settle(ix)
	return ix
}

func parse(t *testing.T, def *schema.Definition, text string) *query.Query {
	q, err := query.Parse(text, def, query.Options{Dialect: 2})
	require.NoError(t, err)
	return q
}

func find(t *testing.T, ix *Index, text string, scorer Scorer) Result {
	result, err := published(t, ix).Search(t.Context(), &Request{Query: parse(t, ix.def, text), Scorer: scorer, Limit: 10, MaxExpansions: 1e5})
	require.NoError(t, err)
	return result
}

// The documents have the lengths and frequencies for which redis-py's tests expect these scores.
func TestScorers(t *testing.T) {
	ix := textIndex(t, textDefinition(), "the quick 1 2 3 4 5 6", "quick 1 2 3 4 5 6 7 8 9 10 11 12 quick")
	for name, want := range map[string]float64{"tfidf": 1, "TFIDF.DOCNORM": 1.0 / 7, "BM25": 0.22471909420069797, "DISMAX": 2, "DOCSCORE": 1} {
		scorer, ok := ParseScorer(name)
		require.True(t, ok)
		require.Equal(t, want, find(t, ix, "quick", scorer).Hits[0].Score, name)
	}
	standard := find(t, ix, "quick", BM25Std).Hits[0].Score
	require.InDelta(t, 0.23, standard, 0.005)
	require.Equal(t, math.Tanh(standard/4), find(t, ix, "quick", BM25StdTanh).Hits[0].Score)
	require.Equal(t, 2.0/3, find(t, ix, "1 4", TFIDF).Hits[0].Score, "the penalty for distance")

	ix = textIndex(t, textDefinition(), "1 shoes", "2 shoes 3 4", "5 6", "7 8", "9 shoes")
	require.Equal(t, 2.0, find(t, ix, "shoes", TFIDF).Hits[0].Score)
	require.InDelta(t, 0.657894719299, find(t, ix, "shoes", BM25).Hits[0].Score, 1e-12)
	require.Equal(t, 3.0, find(t, textIndex(t, textDefinition(), "x y", "x z"), "x ~z", TFIDF).Hits[0].Score)
}

func TestIndexOptions(t *testing.T) {
	def := textDefinition()
	def.NoOffsets, def.NoFreqs = true, true
	ix := textIndex(t, def, "x x x y")
	require.Zero(t, published(t, ix).Info().Positions)
	require.Equal(t, 2.0, find(t, ix, "x y", DisMax).Hits[0].Score)
	require.Equal(t, 1, find(t, ix, "x y", TFIDF).Total)
	_, err := published(t, ix).Search(t.Context(), &Request{Query: parse(t, textDefinition(), `"x y"`)})
	require.ErrorContains(t, err, "NOOFFSETS")

	def = new(*def)
	def.Synonyms = map[string][]string{"x": {"g"}, "z": {"g"}}
	ix.Redefine(def)
	require.Equal(t, 1, find(t, ix, "z", BM25Std).Total)

	def = textDefinition()
	def.Fields[0].NoIndex = true
	require.Zero(t, find(t, textIndex(t, def, "x"), "x", BM25Std).Total)
}

func TestWideExpansion(t *testing.T) {
	testrun.Tier2(t)
	var body strings.Builder
	for i := range 20000 {
		fmt.Fprint(&body, " ww", i)
	}
	require.Equal(t, 20000.0, find(t, textIndex(t, textDefinition(), body.String()), "ww*", TFIDF).Hits[0].Score)
}

func TestHighlighter(t *testing.T) {
	def := textDefinition()
	marks := Highlighter(def, parse(t, def, "running ~ca* -dog"), "")
	for word, want := range map[string]bool{"runs": true, "cat": true, "dog": false, "runner": false} {
		require.Equal(t, want, marks(0, word), word)
	}
}

func TestCanceledQueryFails(t *testing.T) {
	ix := textIndex(t, textDefinition(), make([]string, 1000)...)
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	visited := 0
	err := published(t, ix).Each(ctx, &Request{Query: parse(t, ix.def, "*")}, func(*Hit) bool {
		cancel()
		visited++
		return true
	})
	require.ErrorIs(t, err, context.Canceled)
	require.Less(t, visited, 1000)
}

func TestReplacementsDoNotGrowTheIndex(t *testing.T) {
	testrun.Tier2(t)
	if testing.Short() {
		t.Skip("one goroutine, and slow with the race detector")
	}
	const docs = 2500
	g := newGenerator(3)
	ix, heap := newIndex(t, testDefinition())
	var first int64
	for round := range 11 {
		for i, id := range g.Perm(docs) {
			require.NoError(t, ix.Put(g.document(id)))
			if i%1100 == 1099 {
				settle(ix)
			}
		}
		if settle(ix); round == 0 {
			first = heap.Used()
		}
		require.LessOrEqual(t, heap.Used(), first*3/2)
	}
}

func TestMergesKeepUpWithoutMaintain(t *testing.T) {
	testrun.Tier2(t)
	g := newGenerator(4)
	ix, _ := newIndex(t, textDefinition())
	ix.merging.maxBuffer = 128 << 10
	for i := range 30000 {
		doc := textDocument(g.IntN(3000), g.words(10, " "))
		doc.Digest = uint64(i)
		require.NoError(t, ix.Put(doc))
	}
	require.Less(t, published(t, ix).Info().Deleted, int64(3000))
}

func TestInterruptedMergesLoseNothing(t *testing.T) {
	testrun.Tier2(t)
	for refused := range 10 {
		g := newGenerator(5)
		ix, heap := newIndex(t, textDefinition())
		heap.refuse = func() bool { refused--; return refused == -1 }
		for i := range 2000 {
			require.NoError(t, ix.Put(textDocument(i, append(g.words(30, " "), " x"...))))
		}
		for range 2 + refused%2*100 { // after two steps, Close has a merge to cancel
			ix.Maintain()
		}
		unpublished := ix.Acquire()
		require.Zero(t, unpublished.Info().Documents)
		unpublished.Release()
		require.Equal(t, 2000, find(t, ix, "x", BM25Std).Total)
	}
}

func TestDueAfterDeletions(t *testing.T) {
	ix, _ := newIndex(t, textDefinition())
	order := newGenerator(6).Perm(1200)
	for id := range order {
		require.NoError(t, ix.Put(textDocument(id, nil)))
	}
	for i, id := range order {
		doc := textDocument(id, nil)
		doc.Deadline = int64(1 + i/2)
		require.NoError(t, ix.Put(doc))
	}
	due := func(now int) (keys []string) {
		for key := range published(t, ix).Due(int64(now)) {
			keys = append(keys, string(key))
		}
		return keys
	}
	for i, id := range order {
		require.Empty(t, due(i/2))
		require.Contains(t, due(1+i/2), fmt.Sprint(id))
		ix.Delete(fmt.Append(nil, id))
	}
	require.Empty(t, due(len(order)))
}

func TestGraphsSurviveRestartsAndUpdates(t *testing.T) {
	def := testDefinition()
	def.Fields[vectorField].Vector = schema.VectorOptions{Algorithm: schema.HNSW, Type: schema.Uint8, Dim: 2, M: 8, EFConstruction: 20, EFRuntime: 10}
	fill := func(ix *Index, digest uint64) {
		for id := range 200 {
			doc := newGenerator(id).document(id)
			doc.Digest, doc.Values[vectorField].Vectors = digest, [][]byte{{byte(id), byte(id * 37)}}
			require.NoError(t, ix.Put(doc))
		}
	}
	saved, _ := newIndex(t, def)
	fill(saved, 1)
	settle(saved)
	var file bytes.Buffer
	require.NoError(t, published(t, saved).SaveGraphs(&file))
	loaded, _ := newIndex(t, def)
	fill(loaded, 1)
	require.NoError(t, loaded.LoadGraphs(&file))
	fill(loaded, 2)
	require.Zero(t, loaded.stores[vectorField].Backlog())
}

func FuzzStatistics(f *testing.F) {
	seed, _ := (&Statistics{Documents: 3, Frequencies: map[string]int64{"a": 1}, Expansions: map[string][]string{"0": {"b"}}}).MarshalBinary()
	f.Add(seed)
	f.Fuzz(func(t *testing.T, data []byte) {
		var first, second Statistics
		if first.UnmarshalBinary(data) == nil {
			encoded, _ := first.MarshalBinary()
			require.NoError(t, second.UnmarshalBinary(encoded))
			require.Equal(t, first, second)
		}
	})
}

// FuzzSearch checks that a buffer and a sealed segment give the same answers for any text.
func FuzzSearch(f *testing.F) {
	f.Add("happy cities\\\x01 häuser", `"happy city"|happy* -%x% ~w'h?\*'`)
	f.Fuzz(func(t *testing.T, body, text string) {
		q, err := query.Parse(text, textDefinition(), query.Options{Dialect: 2})
		if err != nil {
			return
		}
		sealed := published(t, textIndex(t, textDefinition(), body, text))
		buffered := sealed.Only([]*Document{textDocument(0, []byte(body)), textDocument(1, []byte(text))})
		defer buffered.Release()
		want, wantErr := buffered.Search(t.Context(), &Request{Query: q, Limit: 2})
		got, err := sealed.Search(t.Context(), &Request{Query: q, Limit: 2})
		require.Equal(t, wantErr, err)
		require.Equal(t, want, got)
	})
}
