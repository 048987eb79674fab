package object

import (
	"unsafe"

	"clusternode/arena"
	"clusternode/internal/sys/prefetch"
)

// warmMax is how many elements WarmElements takes; it does nothing for those behind them.
const warmMax = 16

// warmFrom is the size of a tree, in bytes, from which on its nodes are hardly in the
// processor's cache.
const warmFrom = 1 << 20

// WarmElements fetches what lookups of some elements of a value will read, if it is a hash,
// set or sorted set too big for the processor's cache. A lookup waits for memory at each
// node of its path; here a step is taken for all elements before the next one, so that the
// waits overlap.
func WarmElements(sp *Space, enc Encoding, value []byte, elements [][]byte) {
	switch {
	case enc == EncSkiplist:
		value = value[rootSize:]
	case enc != EncHashtable:
		return
	}
	r := (*root)(unsafe.Pointer(&value[:rootSize][0]))
	if r.size < warmFrom {
		return
	}
	var paths [warmMax]warmPath
	n := min(len(elements), warmMax)
	for i := range n {
		paths[i] = startPath(sp, r, elements[i])
	}
	descend(sp, int(r.height), paths[:n])
	for i := range n {
		paths[i].fetchCell()
	}
}

// warmPath is how far WarmElements has got with an element.
type warmPath struct {
	h    uint64 // hash of the element
	node unsafe.Pointer
	g    hashRange
	at   int // cell where the element may be, when the node is a leaf
}

func startPath(sp *Space, r *root, element []byte) warmPath {
	return warmPath{h: uint64(sp.Hash(element)), node: sp.Arena.At(r.ref), g: hashRange{last: 1<<32 - 1, count: uint32(r.n)}}
}

// descend takes paths from the root of a tree to their leaves.
func descend(sp *Space, height int, paths []warmPath) {
	for level := range height {
		if level > 0 {
			for i := range paths {
				paths[i].fetchChild()
			}
		}
		for i := range paths {
			paths[i].enter(sp.Arena, level == height-1)
		}
	}
}

// fetchChild fetches the child of a branch that near will look at first.
func (w *warmPath) fetchChild() {
	b := branch{w.node}
	prefetch.Line(unsafe.Pointer(b.child(w.g.guess(b.len(), w.h))))
}

// enter goes down by one branch and fetches the head of the next one, and of a leaf where
// the search for a cell begins.
func (w *warmPath) enter(a *arena.Arena, leafNext bool) {
	b := branch{w.node}
	_, hi := w.g.near(b, w.h)
	w.node = a.At(b.child(hi - 1).ref)
	w.g.narrow(b, hi-1)
	prefetch.Line(w.node)
	if leafNext {
		w.at = w.g.guessCell(w.h)
		keys, offsets := w.g.lines(w.node, w.at)
		prefetch.Line(keys)
		prefetch.Line(offsets)
	}
}

// fetchCell fetches the cell that a leaf has under the hash, or what is near it.
func (w *warmPath) fetchCell() {
	l := leaf{w.node}
	if i := l.belowHash(uint32(w.h), w.at); i < l.len() {
		cell := unsafe.Add(l.p, setShape.begin(l, i))
		prefetch.Line(cell)
		prefetch.Line(unsafe.Add(cell, 63))
	}
}
