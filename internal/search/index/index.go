package index

import (
	"slices"
	"sync"

	"clusternode/internal/search/index/match"
	"clusternode/internal/search/index/segment"
	"clusternode/internal/search/memory"
	"clusternode/internal/search/schema"
	"clusternode/internal/search/text"
	"clusternode/internal/search/vectors"
	"clusternode/slots"
)

// Index holds documents. Any goroutine may call Acquire. Only one at a time may call the other methods.
type Index struct {
	def       *schema.Definition
	synonyms  match.Synonyms
	allocator memory.Allocator
	languages []string
	valueGap  uint32

	parts     []*segment.Part
	buffer    *segment.Buffer  // the part that takes new documents, or nil
	stores    []*vectors.Store // by field
	merging   merging
	loaded    unconfirmed
	longBytes int // see isLong

	vectorMemory meter
	charged      int64 // for deletions and deadlines
	unpublished  bool

	// Put reuses these.
	isStopWord func([]byte) bool
	tokens     text.Tokenizer
	words      wordWriter
	values     []segment.Value
	digests    segment.FieldDigests

	mu      sync.Mutex
	current *View // nil after Close
}

// New returns an empty index, which must be closed.
func New(def *schema.Definition, allocator memory.Allocator) *Index {
	ix := &Index{
		allocator:    allocator,
		valueGap:     DefaultValueGap,
		merging:      merging{maxBuffer: maxBufferBytes},
		vectorMemory: meter{Allocator: allocator},
		isStopWord:   text.StopWords(def),
	}
	ix.Redefine(def)
	ix.publish()
	return ix
}

// Redefine takes a definition with other synonyms or additional fields. Synonyms apply to queries, so no
// document changes. The documents lack the new fields until they are put again.
func (ix *Index) Redefine(def *schema.Definition) {
	for _, field := range def.Fields[len(ix.stores):] {
		var store *vectors.Store
		if field.Type == schema.Vector {
			store = vectors.New(field.Vector, &ix.vectorMemory)
		}
		ix.stores, ix.values = append(ix.stores, store), append(ix.values, nil)
		ix.buffer = nil // it has no column for the field
	}
	ix.def, ix.synonyms = def, match.NewSynonyms(def)
	ix.longBytes = longBytes + longBytesPerField*len(def.Fields)
	ix.unpublished = true
}

// Delete removes the document with a key, if there is one.
func (ix *Index) Delete(key []byte) {
	if at, ok := segment.FindKey(ix.parts, key); ok {
		ix.delete(ix.parts[at.Part], at.Doc, nil)
	}
}

// DeleteSlots removes all documents of some slots.
func (ix *Index) DeleteSlots(set *slots.Set) {
	for _, part := range ix.parts {
		for doc := range part.LiveDocs() {
			if set.Has(part.Slot(doc)) {
				ix.delete(part, doc, nil)
			}
		}
	}
}

// delete removes a document, and those of its vectors that the values of its successor do not take over.
func (ix *Index) delete(part *segment.Part, doc uint32, successor []segment.Value) {
	hasVectors := !ix.loaded.remove(part, doc)
	for field, store := range ix.vectorStores {
		var kept segment.Value
		if successor != nil {
			kept = successor[field]
		}
		if hasVectors {
			removeVectors(store, part.Value(field, doc), kept)
		}
	}
	part.Delete(doc)
	ix.noteWrite()
}

func (ix *Index) noteWrite() { ix.unpublished, ix.merging.busy = true, true }

// Publish makes all changes visible to the views that are acquired from now on.
func (ix *Index) Publish() {
	if ix.unpublished {
		ix.publish()
	}
}

func (ix *Index) publish() {
	layer := match.Layer{Parts: len(ix.parts), Vectors: make([]*vectors.View, len(ix.stores))}
	for field, store := range ix.vectorStores {
		layer.Vectors[field] = store.Publish()
	}
	parts := make([]*segment.Part, len(ix.parts))
	var heapBytes int64
	for i, part := range ix.parts {
		part.Retain()
		parts[i] = part.Snapshot()
		heapBytes += part.HeapBytes()
	}
	ix.charge(heapBytes)
	view := &View{valueGap: ix.valueGap, merges: ix.merging.finished, unconfirmed: ix.loaded.count, vectorMemory: &ix.vectorMemory, corpus: match.Corpus{
		Definition: ix.def, Synonyms: ix.synonyms, Languages: slices.Clip(ix.languages), Parts: parts, Layers: []match.Layer{layer},
	}}
	ix.replaceView(view.retain())
	ix.unpublished = false
}

func (ix *Index) charge(total int64) {
	ix.allocator.Charge(total - ix.charged)
	ix.charged = total
}

func (ix *Index) replaceView(view *View) {
	ix.mu.Lock()
	old := ix.current
	ix.current = view
	ix.mu.Unlock()
	if old != nil {
		old.Release()
	}
}

// Acquire returns the last published view, which must be released. It returns nil after Close.
func (ix *Index) Acquire() *View {
	ix.mu.Lock()
	defer ix.mu.Unlock()
	if ix.current == nil {
		return nil
	}
	return ix.current.retain()
}

// Maintain does a short step of merging and of work on vector graphs, and reports whether more is to be
// done. Call it between batches of writes, and until it returns false when there are none. It does not
// make unpublished changes visible.
func (ix *Index) Maintain() (more bool) {
	more = ix.maintainSegments()
	for _, store := range ix.vectorStores {
		more = store.Maintain() || more
	}
	return more
}

// Close frees the index. Acquired views stay valid, and keep their memory until they are released.
func (ix *Index) Close() {
	for _, merge := range ix.merging.running {
		merge.Cancel()
	}
	for _, part := range ix.parts {
		part.Release()
	}
	ix.replaceView(nil)
	for _, store := range ix.vectorStores {
		store.Close()
	}
	ix.charge(0)
	ix.merging.running, ix.parts, ix.buffer, ix.stores = nil, nil, nil, nil
}
