package index

import (
	"context"

	"clusternode/internal/search/index/match"
	"clusternode/internal/search/query"
)

// A Spelling is a word of live documents that is similar to another.
type Spelling = match.Spelling

// Spellings visits the words within a Levenshtein distance of a word. The visits of one word add up.
// If a document has the word itself, the result is true and nothing is visited.
func (v *View) Spellings(ctx context.Context, word string, fields query.Fields, distance int, visit func(Spelling) error) (known bool, err error) {
	return match.Spellings(ctx, &v.corpus, word, fields, distance, visit)
}
