package document

import (
	"encoding/binary"
	"math"

	"clusternode/internal/datatype"
	"clusternode/internal/datatype/json/dialect"
	"clusternode/object"
)

// Shape is the tree of pages. The key of a page is its ID, shifted left by one bit. The lowest bit lets a
// page and its replacement coexist between Prepare and Commit.
var Shape = object.NewShape(object.ShapeOptions{KeySize: 8})

// A flat body is the root value. Otherwise the body is: root of the tree | next page ID 8 | bytes of all pages 8 |
// root value.
const treesHeader = object.RootSize + 16

// pageBytes is the size to which pages are filled.
const pageBytes = 1024

// TooExpensive is the panic of a Doc whose budget is exhausted.
type TooExpensive struct{}

// Doc is a document with uncommitted changes. The zero Doc has no root and no budget.
type Doc struct {
	// Root is the top-level value. Edits take effect when their result is assigned to it.
	Root Value
	// Budget is the work that may still be done, in units of about one visited value.
	Budget int64
	// Dialect has the rules for parsing, paths and arithmetic.
	Dialect dialect.Dialect
	// Unportable is set by an operation that may have another result in release 0.3.0 or in Redis.
	Unportable bool

	stored   object.Tree // the committed pages, if hasTree
	hasTree  bool
	nextID   uint64
	pagesLen int // of the committed pages

	changes []change
	changed map[uint64]int // index in changes, by page ID
	scratch []byte         // serves the first allocations

	// Set by Prepare.
	newRoot [object.RootSize]byte // of the tree that is built if !hasTree
	oldLen  int                   // of the body
}

// change is the new content of a page. It is nil for a deleted page.
type change struct {
	id      uint64
	content []byte

	// Set by Prepare.
	key               uint64 // of the committed page, if existed
	oldLen            int
	existed, inserted bool
}

// Read returns a Doc without a limit on its work.
func Read(v datatype.Value) *Doc {
	d := &Doc{Budget: math.MaxInt64}
	d.Open(v)
	return d
}

// Open discards the document and reads a stored one. Its Values are valid until the stored value changes.
func (d *Doc) Open(v datatype.Value) {
	d.forget()
	d.Root = v.Body
	if v.Enc == object.EncTrees {
		d.stored, d.hasTree = object.OpenTree(v.Space, Shape, v.Body), true
		d.nextID = binary.LittleEndian.Uint64(v.Body[object.RootSize:])
		d.pagesLen = int(binary.LittleEndian.Uint64(v.Body[object.RootSize+8:]))
		d.Root = v.Body[treesHeader:]
	}
}

// Size is the length of the root and of the committed pages, in bytes.
func (d *Doc) Size() int { return len(d.Root) + d.pagesLen }

// Clear discards the whole document, so that Commit replaces it.
func (d *Doc) Clear() {
	d.Spend(d.Size() / 256)
	d.forget()
}

func (d *Doc) forget() {
	d.Root, d.stored, d.hasTree, d.nextID, d.pagesLen = nil, object.Tree{}, false, 0, 0
	if len(d.changes) > 64 {
		d.changes, d.changed = nil, nil
	} else if len(d.changes) > 0 {
		clear(d.changes)
		clear(d.changed)
		d.changes = d.changes[:0]
	}
}

// Recycle makes the Doc unused, and keeps its buffers. Its Values become invalid.
func (d *Doc) Recycle() {
	d.forget()
	if d.scratch == nil {
		d.scratch = make([]byte, 32<<10)
	}
	d.scratch = d.scratch[:0]
}

// Spend takes n units from the budget.
func (d *Doc) Spend(n int) {
	if d.Budget -= int64(n); d.Budget < 0 {
		panic(TooExpensive{})
	}
}

// scan charges for a search through b.
func (d *Doc) scan(b []byte) []byte {
	d.Spend(1 + len(b)/32)
	return b
}

// alloc returns an empty slice with room for n bytes.
func (d *Doc) alloc(n int) []byte {
	d.Spend(1 + n/256)
	at := len(d.scratch)
	if at+n > cap(d.scratch) {
		return make([]byte, 0, n)
	}
	d.scratch = d.scratch[:at+n]
	return d.scratch[at : at : at+n]
}

func (d *Doc) concat(a, b, c []byte) []byte {
	return append(append(append(d.alloc(len(a)+len(b)+len(c)), a...), b...), c...)
}

// pack returns an inline value whose content is a, b and c.
func (d *Doc) pack(k Kind, a, b, c []byte) Value {
	n := len(a) + len(b) + len(c)
	return append(append(append(appendHeader(d.alloc(n+binary.MaxVarintLen64), k, n), a...), b...), c...)
}

// reserve returns the first of n new page IDs.
func (d *Doc) reserve(n uint64) uint64 {
	d.nextID += n
	return d.nextID - n
}

// page returns the content of a page, or nil if it does not exist.
func (d *Doc) page(id uint64) []byte {
	d.Spend(4)
	if len(d.changes) > 0 {
		if i, ok := d.changed[id]; ok {
			return d.changes[i].content
		}
	}
	if !d.hasTree {
		return nil
	}
	at, _ := d.stored.Find(object.TreeKey{Hi: id << 1}, nil)
	if !at.Valid() || d.stored.Key(&at).Hi>>1 != id {
		return nil
	}
	return d.stored.Cell(&at)
}

// setPage changes a page, or deletes it if content is empty. The content must not be in the arena.
func (d *Doc) setPage(id uint64, content []byte) {
	d.Spend(16)
	if len(content) == 0 {
		content = nil
	}
	if i, ok := d.changed[id]; ok {
		d.changes[i].content = content
		return
	}
	if d.changed == nil {
		d.changed = map[uint64]int{}
	}
	d.changed[id] = len(d.changes)
	d.changes = append(d.changes, change{id: id, content: content})
}
