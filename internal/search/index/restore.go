package index

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"runtime"
	"slices"
	"strings"
	"unicode"

	"github.com/zeebo/xxh3"

	"clusternode/internal/search/index/blockfile"
	"clusternode/internal/search/index/segment"
	"clusternode/internal/search/schema"
)

// A saved index is a blockfile with its identity, its languages, the number of its segments, and the
// sealed segments. Change savedFormat whenever a document yields other terms, columns or digests.
const savedFormat = 1

// maxHeader bounds the blocks before the segments.
const maxHeader = 64 << 10

// ErrOutdated means that an index was saved by another release, or for another definition.
var ErrOutdated = errors.New("it is from another release or another definition of the index")

// identity covers everything that decides what the segments of a definition contain.
func identity(def *schema.Definition, fields int, release string) []byte {
	saved := *def
	saved.Fields = def.Fields[:fields]
	described := fmt.Sprintf("%d %q %s %s %q", savedFormat, release, runtime.GOARCH, unicode.Version, saved.Arguments())
	return binary.LittleEndian.AppendUint64(binary.LittleEndian.AppendUint32(nil, uint32(fields)), xxh3.HashString(described))
}

// Sealed describes the segments that SaveSegments writes. It changes whenever an index gains or loses one.
type Sealed struct{ Segments, Bytes, Merges int64 }

// Sealed describes a view from Acquire.
func (v *View) Sealed() Sealed {
	s := Sealed{Merges: v.merges}
	for _, part := range v.corpus.Parts {
		if part.Sealed() {
			s.Segments++
			s.Bytes += part.Bytes()
		}
	}
	return s
}

// SaveSegments writes the sealed segments of a view from Acquire. They lack the newest changes.
func (v *View) SaveSegments(to io.Writer, release string) error {
	w, def := blockfile.NewWriter(to), v.Definition()
	w.Write(identity(def, len(def.Fields), release))
	w.Write([]byte(strings.Join(v.corpus.Languages, ",")))
	w.Write(binary.LittleEndian.AppendUint32(nil, uint32(v.Sealed().Segments)))
	for _, part := range v.corpus.Parts {
		if part.Sealed() {
			part.Save(w)
		}
	}
	return w.Err()
}

// LoadSegments fills an empty index with what SaveSegments wrote, also if the schema has gained fields since.
// After an error, the index is still empty.
//
// The documents are unconfirmed: their keys may have changed. Put every key, which is cheap for the
// unchanged ones, and then call DropUnconfirmed. No query may run before.
func (ix *Index) LoadSegments(from io.Reader, release string) error {
	r := blockfile.NewReader(from)
	saved, languages, count := r.Bytes(maxHeader), r.Bytes(maxHeader), r.Bytes(4)
	if r.Err() != nil {
		return r.Err()
	}
	if len(saved) < 4 || len(count) != 4 {
		return ErrOutdated
	}
	fields := int(binary.LittleEndian.Uint32(saved))
	if fields > len(ix.def.Fields) || !bytes.Equal(saved, identity(ix.def, fields, release)) {
		return ErrOutdated
	}
	for range binary.LittleEndian.Uint32(count) {
		part, err := segment.Load(r, ix.def, ix.allocator)
		if err != nil {
			ix.dropParts(slices.Clone(ix.parts))
			ix.loaded = unconfirmed{}
			return err
		}
		ix.parts = append(ix.parts, part)
		ix.loaded.add(part)
	}
	ix.languages = strings.Split(string(languages), ",")
	ix.unpublished = true
	return nil
}

// unconfirmed has the loaded documents that have not been compared with their keys yet. They have no
// vectors, and their segments are not merged.
type unconfirmed struct {
	docs  map[*segment.Part][]bool
	count int64
}

func (u *unconfirmed) add(part *segment.Part) {
	if u.docs == nil {
		u.docs = map[*segment.Part][]bool{}
	}
	docs := make([]bool, part.Docs)
	for doc := range part.LiveDocs() {
		docs[doc] = true
	}
	u.docs[part] = docs
	u.count += int64(part.Live())
}

func (u *unconfirmed) has(part *segment.Part, doc uint32) bool {
	docs := u.docs[part]
	return docs != nil && docs[doc]
}

// remove reports whether the document was unconfirmed.
func (u *unconfirmed) remove(part *segment.Part, doc uint32) bool {
	if !u.has(part, doc) {
		return false
	}
	u.docs[part][doc] = false
	u.count--
	return true
}

// confirm gives a loaded document the vectors of doc, which has the same text and vectors.
func (ix *Index) confirm(part *segment.Part, stored uint32, doc *Document) bool {
	if ix.putVectors(doc, nil, 0) != nil {
		return false
	}
	for field := range ix.vectorStores {
		part.SetVectors(field, stored, ix.values[field])
	}
	return ix.loaded.remove(part, stored)
}

// DropUnconfirmed deletes the loaded documents that have not been put since.
func (ix *Index) DropUnconfirmed() {
	for part, docs := range ix.loaded.docs {
		for doc, isUnconfirmed := range docs {
			if isUnconfirmed {
				ix.delete(part, uint32(doc), nil)
			}
		}
	}
	ix.loaded = unconfirmed{}
}
