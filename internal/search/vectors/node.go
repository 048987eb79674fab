package vectors

import (
	"math"
	"sync/atomic"
	"unsafe"
)

const noRef = Ref(math.MaxUint32)

// lifetime says which views contain a vector. It is the whole record of a FLAT field.
type lifetime struct{ added, removed atomic.Uint64 }

// begin stores in the opposite order of the loads in covers, so that no old view sees a reused row.
func (l *lifetime) begin(version uint64) {
	l.added.Store(version)
	l.removed.Store(math.MaxUint64)
}

func (l *lifetime) covers(version uint64) bool {
	return l != nil && version < l.removed.Load() && l.added.Load() <= version
}

// role is the part that a vector has in the graph.
type role uint32

const (
	unused role = iota
	queued      // not in the graph yet
	twin        // in the chain of an equal node
	linked
	weak // linked, but also queued, because it has lost many links of a saved graph
)

// node is the record of an HNSW field.
type node struct {
	lifetime
	state    atomic.Uint32 // a role
	nextTwin atomic.Uint32 // or noRef
	inbound  int32         // the links to it in layer 0; only for the writer
	level    uint8
	dead     bool // no view contains it; only for the writer
	doomed   bool // the current sweep removes it; only for the writer
	base     list
}

func (n *node) role() role {
	if n == nil {
		return unused
	}
	return role(n.state.Load())
}

func (r role) hasLinks() bool { return r == linked || r == weak }
func (r role) isQueued() bool { return r == queued || r == weak }

// list is the head of a node's links in one layer, which follow it. A query that reads it during a
// change gets a mix of old and new links, all of which are valid.
type list struct {
	above uint32 // the row of the next layer's list, if the node has one
	count atomic.Uint32
}

func (l *list) slots(n int) []atomic.Uint32 {
	return unsafe.Slice((*atomic.Uint32)(unsafe.Add(unsafe.Pointer(l), unsafe.Sizeof(*l))), n)
}

func (l *list) appendTo(refs []Ref) []Ref {
	slots := l.slots(int(l.count.Load()))
	for i := range slots {
		refs = append(refs, slots[i].Load())
	}
	return refs
}

func (l *list) set(refs []Ref) {
	slots := l.slots(len(refs))
	for i, ref := range refs {
		if slots[i].Load() != ref {
			slots[i].Store(ref)
		}
	}
	l.count.Store(uint32(len(refs)))
}

// layout is the memory that the writer and the queries share.
type layout struct {
	space
	rows  table // by Ref
	upper table // the lists above layer 0
}

func (l *layout) lifetime(ref Ref) *lifetime { return (*lifetime)(l.rows.record(ref)) }
func (l *layout) node(ref Ref) *node         { return (*node)(l.rows.record(ref)) }
func (l *layout) level(ref Ref) int          { return int(l.node(ref).level) }

// list returns the links of a node in one of its layers.
func (l *layout) list(ref Ref, layer int) *list {
	links := &l.node(ref).base
	for range layer {
		links = (*list)(l.upper.record(links.above))
	}
	return links
}

// capacity returns the most links that a node has in a layer.
func (l *layout) capacity(layer int) int {
	if layer == 0 {
		return 2 * l.M
	}
	return l.M
}
