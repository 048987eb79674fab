package spell

import (
	"context"
	"encoding/binary"
	"errors"
	"math"
	"slices"

	"clusternode/internal/encoding/varint"
	"clusternode/internal/search/catalog"
	"clusternode/internal/search/index"
	"clusternode/internal/search/levenshtein"
	"clusternode/internal/search/schema"
)

// Service is the fanout service of the shards. Its number changes with the format of the messages.
const Service = "search.spell/1"

var errMalformed = errors.New("a node sent a malformed message about spelling")

// A Question asks a shard for the words that are similar to some terms.
type Question struct {
	Index  string
	Layout uint64

	distance int
	terms    []*term
}

// Question returns the encoded question for all shards.
func (c *Check) Question(x *catalog.Index) []byte {
	b := binary.AppendUvarint(varint.AppendBytes(nil, x.Name), x.Layout)
	b = binary.AppendUvarint(b, uint64(c.request.Distance))
	b = binary.AppendUvarint(b, uint64(len(c.terms)))
	for _, t := range c.terms {
		b = binary.AppendUvarint(varint.AppendBytes(b, t.word), uint64(len(t.fields)))
		for _, field := range t.fields {
			b = binary.AppendUvarint(b, uint64(field))
		}
	}
	return b
}

// DecodeQuestion reads the result of Check.Question.
func DecodeQuestion(data []byte) (*Question, error) {
	r := varint.Reader{Rest: data}
	q := &Question{Index: r.Text(), Layout: r.Uint(math.MaxUint64), distance: int(r.Uint(levenshtein.MaxDistance))}
	for range r.Uint(maxTerms) {
		t := &term{word: r.Text()}
		for range r.Uint(schema.MaxFields) {
			t.fields = append(t.fields, int(r.Uint(schema.MaxFields)))
		}
		q.terms = append(q.terms, t)
	}
	return q, r.Err(errMalformed)
}

// UsesOnly reports whether the answer depends on no field of the index except the first ones. Words are looked up in
// all TEXT fields, whichever the terms name.
func (q *Question) UsesOnly(def *schema.Definition, fields int) bool {
	if def.HasTextFrom(fields) {
		return false
	}
	return !slices.ContainsFunc(q.terms, func(t *term) bool { return len(t.fields) > 0 && slices.Max(t.fields) >= fields })
}

// Answer returns the encoded answer of a shard, for Check.AddAnswer.
func (q *Question) Answer(ctx context.Context, view *index.View, budget Budget) ([]byte, error) {
	b := binary.AppendUvarint(nil, uint64(view.Info().Documents))
	for _, asked := range q.terms {
		t := term{suggestions: map[string]suggestion{}}
		known, err := view.Spellings(ctx, asked.word, asked.fields, q.distance, func(n index.Spelling) error {
			return t.add(n.Word, suggestion{n.Documents, n.InFields}, &budget)
		})
		if err != nil {
			return nil, err
		}
		b = binary.AppendUvarint(appendBool(b, known), uint64(len(t.suggestions)))
		for word, s := range t.suggestions {
			b = appendBool(binary.AppendUvarint(varint.AppendBytes(b, word), uint64(s.documents)), s.offered)
		}
	}
	return b, nil
}

func appendBool(b []byte, value bool) []byte {
	if value {
		return append(b, 1)
	}
	return append(b, 0)
}

// AddAnswer includes the documents of one shard.
func (c *Check) AddAnswer(answer []byte) error {
	const maxDocuments = 1 << 48
	r := varint.Reader{Rest: answer}
	c.documents += int64(r.Uint(maxDocuments))
	for _, t := range c.terms {
		t.known = r.Uint(1) == 1 || t.known
		for range r.Len() {
			word := r.Text()
			s := suggestion{documents: int64(r.Uint(maxDocuments)), offered: r.Uint(1) == 1}
			if err := t.add(word, s, &c.budget); err != nil {
				return err
			}
		}
	}
	return r.Err(errMalformed)
}
