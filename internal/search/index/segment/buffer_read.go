package segment

import (
	"bytes"
	"slices"
	"sync"

	"clusternode/internal/search/index/postings"
)

// scanBuffer is scan for a snapshot of a buffer. It leaves out the terms that were created later.
func (f *Finder) scanBuffer(s *Segment, whole bool, visit func(term []byte) bool) bool {
	b := s.buffer
	f.ids = f.ids[:0]
	b.mu.RLock()
	terms, text := b.terms[:s.Sizes.Terms], b.text
	if whole {
		for id := b.byStem.first(hashBytes(f.prefix)); id != none; id = b.byStem.next(id) {
			if int(id) < len(terms) {
				f.ids = append(f.ids, id)
			}
		}
	}
	b.mu.RUnlock()
	if !whole {
		for id := range terms {
			f.ids = append(f.ids, int32(id))
		}
	}
	f.term.snapshot = s
	for _, id := range f.ids {
		f.term.id = id
		if term := text[terms[id].start:terms[id].end]; bytes.HasPrefix(term, f.prefix) && !visit(term) {
			return false
		}
	}
	return true
}

// chainReader turns a chain of occurrences into postings.
type chainReader struct{ docs, positions []uint32 }

// read visits the documents of a chain in ascending order.
func (r *chainReader) read(occurrences []occurrence, last int32, visit func(doc uint32, positions []uint32)) {
	docs, positions := r.docs[:0], r.positions[:0]
	for at := last; at != none; at = occurrences[at].previous {
		docs = append(docs, occurrences[at].doc)
		positions = append(positions, occurrences[at].position)
	}
	slices.Reverse(docs)
	slices.Reverse(positions)
	start := 0
	for i, doc := range docs {
		if i+1 == len(docs) || docs[i+1] != doc {
			visit(doc, positions[start:i+1])
			start = i + 1
		}
	}
	r.docs, r.positions = docs, positions
}

type listBuilder struct {
	chain   chainReader
	encoder postings.Encoder
}

var listBuilders = sync.Pool{New: func() any { return new(listBuilder) }}

// start begins a list of a segment's documents.
func (b *listBuilder) start(s *Segment) *postings.Encoder {
	b.encoder.Out, b.encoder.Length = b.encoder.Out[:0], s.Length
	return &b.encoder
}

func (b *listBuilder) finish() postings.List {
	e := &b.encoder
	count := e.Finish()
	e.Length = nil
	return postings.List{Data: append(make([]byte, 0, len(e.Out)+postings.Padding), e.Out...), Count: count}
}

// bufferedList encodes a list of a buffer, so that queries read both kinds of segments alike.
func (s *Segment) bufferedList(id int32) postings.List {
	b := s.buffer
	b.mu.RLock()
	occurrences, last := b.occurrences, b.terms[id].last
	b.mu.RUnlock()

	builder := listBuilders.Get().(*listBuilder)
	defer listBuilders.Put(builder)
	e := builder.start(s)
	builder.chain.read(occurrences, last, func(doc uint32, positions []uint32) {
		if int(doc) < s.Docs {
			e.Add(doc, uint32(len(positions)), positions)
		}
	})
	return builder.finish()
}
