package index

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/search/schema"
	"clusternode/internal/testing/testrun"
)

func articleDefinition(t testing.TB) *schema.Definition {
	def, err := schema.Parse("i", strings.Fields("SCHEMA body TEXT state TAG likes NUMERIC"))
	require.NoError(t, err)
	return def
}

func article(def *schema.Definition, id int, state string, likes int) *Document {
	body := fmt.Append(nil, "common", strings.Repeat(fmt.Sprint(" word", id%50), 50))
	doc := &Document{Key: fmt.Append(nil, id), Score: 1, Language: "english", Values: []Value{
		{Present: true, Strings: [][]byte{body}},
		{Present: true, Strings: [][]byte{[]byte(state)}},
		{Present: true, Numbers: []float64{float64(likes)}},
	}}
	doc.SetDigests(def)
	return doc
}

func TestAmendmentsIndexNoWords(t *testing.T) {
	testrun.Tier2(t)
	const docs = 3000
	def := articleDefinition(t)
	ix, heap := newIndex(t, def)
	for id := range docs {
		require.NoError(t, ix.Put(article(def, id, "draft", 0)))
	}
	settle(ix)
	first, before := heap.Used(), published(t, ix)
	for id := range 10 {
		require.Equal(t, docs-id, find(t, ix, "@state:{draft}", BM25Std).Total)
		require.NoError(t, ix.Put(article(def, id, "public", 1)))
		require.Equal(t, id+1, find(t, ix, "@state:{public} @likes:[1 1] common", BM25Std).Total)
	}
	require.Equal(t, before.Info().Positions, published(t, ix).Info().Positions)
	require.Zero(t, published(t, ix).Info().Deleted)

	held := heap.Used() // by the views above
	for likes := range 20 * docs {
		require.NoError(t, ix.Put(article(def, 0, "public", likes)))
		if likes%256 == 0 {
			ix.Publish()
			ix.Maintain()
		}
	}
	settle(ix)
	require.Less(t, heap.Used()-held, 2*first, "merges absorb the amendments")
}

func TestAmendmentsChangeTheRarityOfTags(t *testing.T) {
	def := articleDefinition(t)
	ix, _ := newIndex(t, def)
	for id := range 3000 {
		require.NoError(t, ix.Put(article(def, id, "draft", 0)))
	}
	settle(ix)
	ix.Delete([]byte("0"))
	score := func() float64 {
		result, err := published(t, ix).Search(t.Context(), &Request{Query: parse(t, def, "@state:{draft}"), Scores: true, Limit: 1})
		require.NoError(t, err)
		return result.Hits[0].Score
	}
	before := score()
	require.NoError(t, ix.Put(article(def, 1, "public", 0)))
	require.Greater(t, score(), before)
}
