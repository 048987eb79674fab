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
	var w Warmer
	if w.Open(sp, enc, value, true) {
		for _, e := range elements[:min(len(elements), warmMax)] {
			w.Add(e)
		}
		w.Flush()
	}
}

// Warmer is WarmElements for any number of elements in several values. The values must not change before Flush.
type Warmer struct {
	sp    *Space
	r     *root
	paths [warmMax]warmPath
	n     int
}

// Open selects the value for Add, and reports whether its elements are worth fetching. A value that
// is used often needs that only if it is too big for the processor's cache.
func (w *Warmer) Open(sp *Space, enc Encoding, value []byte, often bool) bool {
	switch {
	case enc == EncSkiplist:
		value = value[rootSize:]
	case enc != EncHashtable:
		return false
	}
	w.sp, w.r = sp, (*root)(unsafe.Pointer(&value[:rootSize][0]))
	return w.r.ref != 0 && (!often || w.r.size >= warmFrom)
}

// Add begins to fetch an element.
func (w *Warmer) Add(element []byte) {
	if w.n == warmMax {
		w.Flush()
	}
	w.paths[w.n] = startPath(w.sp, w.r, element)
	w.n++
}

// Flush takes the remaining steps for the elements that were added.
func (w *Warmer) Flush() {
	paths := w.paths[:w.n]
	descend(paths)
	for i := range paths {
		paths[i].fetchCell()
	}
	for i := range paths {
		paths[i].fetchBlob()
	}
	w.n = 0
}

// warmPath is how far a Warmer has got with an element.
type warmPath struct {
	a      *arena.Arena
	h      uint64 // hash of the element
	node   unsafe.Pointer
	height int // of the node
	g      hashRange
	at     int // cell where the element may be, when the node is a leaf
}

func startPath(sp *Space, r *root, element []byte) warmPath {
	w := warmPath{a: sp.Arena, h: uint64(sp.Hash(element)), height: int(r.height), g: hashRange{last: 1<<32 - 1, count: uint32(r.n)}}
	w.fetchNode(r.ref)
	return w
}

// descend takes paths to their leaves.
func descend(paths []warmPath) {
	for more := true; more; {
		more = false
		for i := range paths {
			if paths[i].height > 0 {
				paths[i].fetchChild()
			}
		}
		for i := range paths {
			if w := &paths[i]; w.height > 0 {
				w.enter()
				more = more || w.height > 0
			}
		}
	}
}

// fetchChild fetches the child of a branch that near will look at first.
func (w *warmPath) fetchChild() {
	b := branch{w.node}
	prefetch.Line(unsafe.Pointer(b.child(w.g.guess(b.len(), w.h))))
}

// enter goes down by one branch.
func (w *warmPath) enter() {
	b := branch{w.node}
	_, hi := w.g.near(b, w.h)
	w.g.narrow(b, hi-1)
	w.height--
	w.fetchNode(b.child(hi - 1).ref)
}

// fetchNode fetches the head of a node, and of a leaf also where the search for a cell begins.
func (w *warmPath) fetchNode(r arena.Ref) {
	w.node = w.a.At(r)
	prefetch.Line(w.node)
	if w.height == 0 {
		w.at = w.g.guessCell(w.h)
		prefetch.Lines(w.g.lines(w.node, w.at))
	}
}

// fetchCell fetches the cell that a leaf has under the hash, or what is near it. The key of a sorted
// set's member may differ from the hash in longBit.
func (w *warmPath) fetchCell() {
	l := leaf{w.node}
	w.at = l.belowHash(uint32(w.h)&^longBit, w.at)
	if w.at < l.len() {
		cell := setShape.begin(l, w.at)
		prefetch.Offsets(l.p, cell, cell+63)
	}
}

// fetchBlob fetches the start of that cell if it is a blob with the element's hash.
func (w *warmPath) fetchBlob() {
	l := leaf{w.node}
	if w.at < l.len() && setShape.isBlob(l, w.at) && l.hashes()[w.at] == uint32(w.h) {
		r, _ := blobRef(setShape.raw(l, w.at))
		prefetch.Line(w.a.At(r))
	}
}

// WarmAhead serves a loop over the elements that a command names in every step-th of args. With args[i], it may fetch
// the next few, if the hash is large.
func (h *Hash) WarmAhead(args [][]byte, i, step int) { warmAhead(h.sp, h.enc, h.v, args, i, step) }

// WarmAhead is like Hash.WarmAhead.
func (s *Set) WarmAhead(args [][]byte, i, step int) { warmAhead(s.sp, s.enc, s.v, args, i, step) }

// WarmAhead is like Hash.WarmAhead.
func (z *ZSet) WarmAhead(args [][]byte, i, step int) { warmAhead(z.sp, z.enc, z.v, args, i, step) }

func warmAhead(sp *Space, enc Encoding, value []byte, args [][]byte, i, step int) {
	const few = 4
	isTurn := i&(step*warmMax-1) < step // step is 1 or 2
	if !isTurn || len(args)-i < few*step || enc != EncHashtable && enc != EncSkiplist {
		return
	}
	var w Warmer
	if w.Open(sp, enc, value, true) {
		for end := min(len(args), i+step*warmMax); i < end; i += step {
			w.Add(args[i])
		}
		w.Flush()
	}
}
