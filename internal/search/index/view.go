package index

import (
	"context"
	"iter"
	"slices"
	"sync/atomic"

	"clusternode/internal/search/index/match"
	"clusternode/internal/search/index/segment"
	"clusternode/internal/search/memory"
	"clusternode/internal/search/schema"
	"clusternode/slots"
)

// A View is an immutable state of an index. Each result of Acquire, Restrict and Overlay must be
// released once, in any order.
type View struct {
	corpus     match.Corpus
	references atomic.Int64
	bases      []*View // those whose memory a derived view uses

	valueGap     uint32
	merges       int64
	unconfirmed  int64 // loaded documents that do not count yet
	vectorMemory *meter
}

func (v *View) retain() *View {
	v.references.Add(1)
	return v
}

// Release ends the use of the view.
func (v *View) Release() {
	if v.references.Add(-1) > 0 {
		return
	}
	if v.bases != nil {
		for _, base := range v.bases {
			base.Release()
		}
		return
	}
	for _, part := range v.corpus.Parts {
		part.Release()
	}
	for _, field := range v.corpus.Layers[0].Vectors {
		if field != nil {
			field.Release()
		}
	}
}

func (v *View) derive() *View {
	derived := &View{corpus: v.corpus, bases: []*View{v.retain()}, valueGap: v.valueGap, merges: v.merges, vectorMemory: v.vectorMemory}
	derived.corpus.Parts = slices.Clone(v.corpus.Parts)
	return derived.retain()
}

// Definition returns the definition of the index.
func (v *View) Definition() *schema.Definition { return v.corpus.Definition }

// Restrict returns a view of the documents in some slots. It is cheap if there are no others.
func (v *View) Restrict(set *slots.Set) *View {
	if set.Len() == slots.Count {
		return v.retain()
	}
	derived := v.derive()
	for i, part := range v.corpus.Parts {
		derived.corpus.Parts[i] = part.Restrict(set)
	}
	return derived
}

// Overlay returns a private view in which some keys are deleted, and then some documents are put. A
// document that Put refuses counts as deleted.
func (v *View) Overlay(put []*Document, deleted [][]byte) *View {
	hidden := make([][]uint32, len(v.corpus.Parts))
	hide := func(key []byte) {
		if at, ok := segment.FindKey(v.corpus.Parts, key); ok {
			hidden[at.Part] = append(hidden[at.Part], at.Doc)
		}
	}
	for _, key := range deleted {
		hide(key)
	}
	for _, doc := range put {
		hide(doc.Key)
	}
	derived := v.derive()
	c := &derived.corpus
	for i, docs := range hidden {
		c.Parts[i] = c.Parts[i].Without(docs)
	}
	if len(put) > 0 {
		top := v.Only(put)
		derived.bases = append(derived.bases, top)
		c.Parts = append(c.Parts, top.corpus.Parts...)
		c.Layers = slices.Concat(c.Layers, top.corpus.Layers)
		c.Languages = top.corpus.Languages
	}
	return derived
}

// Only returns a private view with the same definition and just these documents. It must be released.
func (v *View) Only(docs []*Document) *View {
	def := *v.Definition()
	def.Synonyms, def.Fields = nil, slices.Clone(def.Fields)
	for i := range def.Fields {
		def.Fields[i].Vector.Algorithm = schema.Flat
	}
	private := New(&def, new(memory.Heap))
	defer private.Close()
	private.SetValueGap(v.valueGap)
	private.def, private.synonyms, private.languages = v.Definition(), v.corpus.Synonyms, v.corpus.Languages
	for _, doc := range docs {
		_ = private.Put(doc) // the failure is reported when the real index gets the document
	}
	private.publish()
	return private.Acquire()
}

// Due yields the keys of the documents whose Deadline is not after now. They are valid until the view is released.
func (v *View) Due(now int64) iter.Seq2[[]byte, slots.Slot] {
	return func(yield func([]byte, slots.Slot) bool) {
		for _, part := range v.corpus.Parts {
			for doc := range part.Due(now) {
				if !yield(slices.Clip(part.Key(doc)), part.Slot(doc)) {
					return
				}
			}
		}
	}
}

// Digest returns the Digest of the document with a key.
func (v *View) Digest(key []byte) (digest uint64, ok bool) {
	at, ok := segment.FindKey(v.corpus.Parts, key)
	if !ok {
		return 0, false
	}
	return v.corpus.Parts[at.Part].Digest(at.Doc), true
}

// TagValues returns the distinct tags of a field, in sorted order. hold is like Request.HoldHits.
func (v *View) TagValues(ctx context.Context, field int, hold func(bytes int) error) ([]string, error) {
	return match.TagValues(ctx, &v.corpus, field, hold)
}

// Info describes a view.
type Info struct {
	// Deleted documents still occupy memory.
	Documents, Deleted, Segments, Merges int64
	// These include deleted documents. A term counts once for each field and segment that has it.
	Terms, Records, Positions int64

	PostingBytes, DocumentBytes, ValueBytes, KeyTableBytes, VectorBytes int64
	// LiveVectorBytes is VectorBytes without removed vectors and unused room.
	LiveVectorBytes int64
	// LiveSealedBytes is the share of the live documents in the sealed segments. Buffers are left out, because they
	// shrink when they are sealed.
	LiveSealedBytes int64
}

// Info returns the sizes of the view.
func (v *View) Info() Info {
	info := Info{Segments: int64(len(v.corpus.Parts)), Merges: v.merges, VectorBytes: v.vectorMemory.Used()}
	info.Documents, info.Deleted = -v.unconfirmed, v.unconfirmed
	for _, part := range v.corpus.Parts {
		info.Documents += int64(part.Live())
		info.Deleted += int64(part.Docs - part.Live())
		info.Terms += part.Sizes.Terms
		info.Records += part.Sizes.Records
		info.Positions += part.Sizes.Positions
		info.PostingBytes += part.Sizes.PostingBytes
		info.DocumentBytes += part.Sizes.DocumentBytes + part.HeapBytes()
		info.ValueBytes += part.Sizes.ValueBytes
		info.KeyTableBytes += part.Sizes.TableBytes
		if part.Sealed() {
			info.LiveSealedBytes += int64(float64(part.Bytes()) * float64(part.Live()) / float64(max(part.Docs, 1)))
		}
	}
	for _, field := range v.corpus.Layers[0].Vectors {
		if field != nil {
			info.LiveVectorBytes += field.Bytes()
		}
	}
	return info
}
