package index

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/search/query"
)

// Top has its own path for many terms, which works on ranges of documents.
func TestUnionOfManyTermsHasTheScoresOfItsMatches(t *testing.T) {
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
