package segment

import (
	"clusternode/internal/search/index/postings"
	"clusternode/internal/search/schema"
)

// A gram is a term that is derived from the words of a TEXT field: a CJK character, a pair of them, or a
// phonetic code. It is stored as a tag of that field, so that patterns do not see it, but it has positions.

// AddGram adds a gram. If isWord is set, it counts toward the length of the document.
func (b *Buffer) AddGram(field int, gram []byte, position uint32, isWord bool) {
	b.scratch = append(appendField(b.scratch[:0], tagTerm, field), gram...)
	hash := hashBytes(b.scratch)
	if id := b.findTerm(b.scratch, hash); id == none {
		b.addOccurrence(b.createTerm(nil, b.scratch, hash, hash), position)
	} else {
		b.addOccurrence(&b.terms[id], position)
	}
	if isWord {
		b.length += b.weights[field]
	}
	if !b.def.NoOffsets {
		b.Sizes.Positions++
	}
}

// Gram returns the documents with a gram.
func (f *Finder) Gram(s *Segment, field int, gram string) postings.List { return f.Tag(s, field, gram) }

// hasPositions reports whether a term is a word or a gram.
func hasPositions(def *schema.Definition, term []byte) bool {
	if term[0] != tagTerm {
		return term[0] == wordTerm
	}
	field, _ := uvarint(term[1:])
	return def.Fields[field].Type == schema.Text
}
