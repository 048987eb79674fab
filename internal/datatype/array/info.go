package array

import (
	"math/bits"

	"clusternode/internal/command/core"
)

// ARINFO describes Redis' layout, which divides the indexes into slices. Chunks have no fixed boundaries, so the
// fields are computed from the indexes, as Redis would report them for elements set in ascending order.

// directorySlices is how many slices one directory of Redis has.
const directorySlices = 2048

type layout struct {
	sliceSize, sparseMax uint64

	directories, lastSlice uint64
	dense, sparse          uint64 // slices
	denseSize, sparseSize  uint64 // their capacities
	denseCount             uint64 // elements
}

func (l *layout) measure(a *view) {
	var first, last, n uint64
	add := func(index uint64, count int) { // of elements in one slice, of which the first has the index
		if n > 0 && index^first >= l.sliceSize {
			l.addSlice(first, last, n)
			n = 0
		}
		if n == 0 {
			first = index
		}
		last, n = index, n+uint64(count)
	}
	buf := batches.Get().(*batch)
	defer batches.Put(buf)
	addEach := func(c chunk) {
		for _, e := range c.elements(buf.elements[:0], 0, maxIndex) {
			add(e.index, 1)
		}
	}
	var previous chunk // it need not be decoded if the next chunk begins in the same slice
	a.eachChunk(everything, func(c chunk) bool {
		switch {
		case previous == nil:
		case previous.first()^c.first() < l.sliceSize:
			add(previous.first(), previous.len())
		default:
			addEach(previous)
		}
		previous = c
		return true
	})
	addEach(previous)
	l.addSlice(first, last, n)
}

func (l *layout) addSlice(first, last, n uint64) {
	slice := first / l.sliceSize
	if l.directories == 0 || slice/directorySlices != l.lastSlice/directorySlices {
		l.directories++
	}
	if l.lastSlice = slice; n <= l.sparseMax {
		l.sparse, l.sparseSize = l.sparse+1, l.sparseSize+min(max(ceilPower(n), 4), l.sparseMax)
	} else {
		l.dense, l.denseSize, l.denseCount = l.dense+1, l.denseSize+max(ceilPower(last-first+1), 8), l.denseCount+n
	}
}

// ceilPower is the least power of two that is at least n.
func ceilPower(n uint64) uint64 { return 1 << bits.Len64(n-1) }

func ratio(a, b uint64) float64 { return float64(a) / float64(max(b, 1)) }

func arinfo(c *core.Ctx) {
	full := len(c.Args) > 2
	if len(c.Args) > 3 || full && !is(c.Args[2], "full") {
		c.W.Error(errSyntax)
		return
	}
	a, ok := read(c)
	if !ok {
		return
	}
	if a.count == 0 {
		c.W.Error("ERR no such key")
		return
	}
	l := layout{sliceSize: uint64(c.Env.Settings.ArraySliceSize.Load()), sparseMax: uint64(c.Env.Settings.ArraySparseKMax.Load())}
	l.measure(&a)
	directorySize, superEntries := ceilPower(l.lastSlice+1), uint64(0)
	if l.lastSlice >= directorySlices {
		directorySize, superEntries = max(ceilPower(l.directories), 4), l.directories
	}
	field := func(name string, n uint64) {
		c.W.BulkString(name)
		replyUnsigned(c.W, n)
	}
	average := func(name string, f float64) {
		c.W.BulkString(name)
		c.W.Double(f)
	}
	if full {
		c.W.Map(12)
	} else {
		c.W.Map(7)
	}
	field("count", a.count)
	field("len", a.length)
	field("next-insert-index", a.next%(maxIndex+1))
	field("slices", l.dense+l.sparse)
	field("directory-size", directorySize)
	field("super-dir-entries", superEntries)
	field("slice-size", l.sliceSize)
	if full {
		field("dense-slices", l.dense)
		field("sparse-slices", l.sparse)
		average("avg-dense-size", ratio(l.denseSize, l.dense))
		average("avg-dense-fill", ratio(l.denseCount, l.denseSize))
		average("avg-sparse-size", ratio(l.sparseSize, l.sparse))
	}
}
