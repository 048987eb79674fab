package index

import (
	"encoding/binary"
	"fmt"
	"io"
	"sync/atomic"

	"clusternode/internal/search/index/segment"
	"clusternode/internal/search/memory"
	"clusternode/internal/search/vectors"
)

// vectorStores yields the position and the store of each VECTOR field.
func (ix *Index) vectorStores(yield func(int, *vectors.Store) bool) {
	for field, store := range ix.stores {
		if store != nil && !yield(field, store) {
			return
		}
	}
}

// putVectors stores the vectors of a document, and puts their references into ix.values. A vector that
// the old document has in the same place keeps its reference, and thereby its links in the graph.
func (ix *Index) putVectors(doc *Document, old *segment.Part, oldDoc uint32) (err error) {
	previous := func(field int) segment.Value {
		if old == nil {
			return nil
		}
		return old.Value(field, oldDoc)
	}
	for field, store := range ix.vectorStores {
		ix.values[field] = ix.values[field][:0]
		if err != nil {
			continue
		}
		if ix.values[field], err = addVectors(ix.values[field], store, doc.Values[field].Vectors, previous(field)); err != nil {
			err = fmt.Errorf("field %s: %w", ix.def.Fields[field].Name, err)
		}
	}
	if err != nil {
		for field, store := range ix.vectorStores {
			removeVectors(store, ix.values[field], previous(field))
		}
	}
	return err
}

func addVectors(refs segment.Value, store *vectors.Store, blobs [][]byte, previous segment.Value) (segment.Value, error) {
	for i, blob := range blobs {
		if i < previous.Refs() && store.Equal(previous.Ref(i), blob) {
			refs = refs.AppendRef(previous.Ref(i))
			continue
		}
		ref, err := store.Add(blob)
		if err != nil {
			return refs, err
		}
		refs = refs.AppendRef(ref)
	}
	return refs, nil
}

func removeVectors(store *vectors.Store, refs, kept segment.Value) {
	for i := range refs.Refs() {
		if i >= kept.Refs() || kept.Ref(i) != refs.Ref(i) {
			store.Remove(refs.Ref(i))
		}
	}
}

// SaveGraphs writes the HNSW graphs of a view from Acquire.
func (v *View) SaveGraphs(w io.Writer) error {
	fields := v.corpus.Layers[0].Vectors
	err := binary.Write(w, binary.LittleEndian, uint32(len(fields)))
	for _, field := range fields {
		if field != nil && err == nil {
			err = field.SaveGraph(w)
		}
	}
	return err
}

// LoadGraphs reuses what SaveGraphs wrote, also if the schema has gained fields since. Call it after the
// documents are in the index and before the first Maintain. After an error, the graphs are built anew.
func (ix *Index) LoadGraphs(r io.Reader) error {
	var saved uint32
	err := binary.Read(r, binary.LittleEndian, &saved)
	for field, store := range ix.vectorStores {
		if err == nil && uint32(field) < saved {
			err = store.LoadGraph(r)
		}
	}
	return err
}

// meter counts a share of an allocator's memory.
type meter struct {
	memory.Allocator
	used atomic.Int64
}

func (m *meter) Alloc(n int) ([]byte, error) {
	block, err := m.Allocator.Alloc(n)
	m.used.Add(int64(len(block)))
	return block, err
}

func (m *meter) Free(block []byte) {
	m.used.Add(-int64(len(block)))
	m.Allocator.Free(block)
}

func (m *meter) Charge(n int64) {
	m.used.Add(n)
	m.Allocator.Charge(n)
}

func (m *meter) Used() int64 { return m.used.Load() }
