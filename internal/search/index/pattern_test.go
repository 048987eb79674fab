package index

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/search/index/match"
	"clusternode/internal/search/query"
	"clusternode/internal/testing/testrun"
)

// Top has its own path for many terms, which works on ranges of documents.
func TestUnionOfManyTermsHasTheScoresOfItsMatches(t *testing.T) {
	testrun.Tier2(t)
	g, def := newGenerator(5), testDefinition()
	ix, _ := newIndex(t, def)
	for id := range 40_000 {
		doc := &Document{Key: fmt.Append(nil, "doc:", id%39_000), Score: 1, Digest: g.Uint64(), Values: make([]Value, len(def.Fields))}
		for _, field := range []int{titleField, bodyField}[g.IntN(2):] {
			body := fmt.Sprintf("w%d w%d w%d", g.IntN(1+g.IntN(60)), g.IntN(500), 1000+g.IntN(9000))
			doc.Values[field] = Value{Present: true, Strings: [][]byte{[]byte(strings.Repeat(body+" ", 1+g.IntN(2)))}}
		}
		require.NoError(t, ix.Put(doc))
		if id == 38_000 {
			settle(ix)
		}
	}
	view := published(t, ix)
	for _, pattern := range []query.Pattern{{Kind: query.Prefix, Text: "w1"}, {Kind: query.Fuzzy, Text: "w12", Distance: 2}} {
		r := &Request{Query: &query.Query{Root: &query.Expansion{Pattern: pattern}}, Scores: true, Limit: 500, MaxExpansions: 10_000}
		var all []Hit
		require.NoError(t, view.Each(t.Context(), r, func(hit *Hit) bool {
			all = append(all, Hit{Key: hit.Key, Digest: hit.Digest, Score: hit.Score})
			return true
		}))
		got, err := view.Search(t.Context(), r)
		require.NoError(t, err)
		require.Equal(t, Result{len(all), firstHits(all, r)}, got)
	}
}

func lowerPatternLimits(t *testing.T, scored int) {
	before := [...]int{match.MaxScoredWords, match.MaxListedWords, match.MaxOccurrences}
	t.Cleanup(func() {
		match.MaxScoredWords, match.MaxListedWords, match.MaxOccurrences = before[0], before[1], before[2]
	})
	match.MaxScoredWords, match.MaxListedWords, match.MaxOccurrences = scored, 1, 8
}

func TestWidePatternsMatchTheSameDocuments(t *testing.T) {
	testrun.Tier2(t)
	lowerPatternLimits(t, 2)
	g, m := newGenerator(6), newNaive()
	ix, _ := newIndex(t, m.def)
	m.write(t, g, ix, 300, 500)
	settle(ix)
	m.write(t, g, ix, 300, 50)
	view := published(t, ix)
	keys := func(r *Request) map[string]bool {
		found := map[string]bool{}
		require.NoError(t, view.Each(t.Context(), r, func(hit *Hit) bool {
			found[hit.Key] = true
			return true
		}))
		return found
	}
	for range testrun.Count(1000, 20000) {
		r := g.request()
		r.Scores = g.IntN(2) == 0
		want := keys(r)
		r.MaxExpansions = AnyExpansions
		require.Equal(t, want, keys(r))
	}
}

func TestWidePatternHasTheScoreOfItsWeight(t *testing.T) {
	lowerPatternLimits(t, 2)
	ix := textIndex(t, textDefinition(), "wa wb", "wc", "wc other", "other")
	search := func(text string, limit int) (Result, error) {
		return published(t, ix).Search(t.Context(), &Request{Query: parse(t, ix.def, text), Limit: 10, MaxExpansions: limit})
	}
	result, err := search("(w'w*')=>{$weight: 3}", AnyExpansions)
	require.NoError(t, err)
	require.Len(t, result.Hits, 3)
	for _, hit := range result.Hits {
		require.Equal(t, 3.0, hit.Score)
	}
	_, err = search("other w'w*'", 2)
	require.ErrorContains(t, err, "search-max-prefix-expansions")
}
