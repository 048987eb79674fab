package object

import (
	"clusternode/arena"
	"clusternode/internal/listpack"
)

// This file exchanges the plain leaves of a list for compressed ones, and back. An exchange changes no element, and
// after an error it has changed nothing. list_compress.go decides when it happens.

// fullListpack is the length at which a compressed leaf takes no more elements. It is that of the longest nodes, and
// short enough that the plain leaves of one compressed leaf fit a branch.
const fullListpack = 64 << 10

// stretch is a series of elements in plain leaves of one branch.
type stretch struct {
	first  position
	leaves []arena.Ref
	end    int // in the last leaf
	n      int // elements
	bytes  int // that they take in the leaves and their blobs
}

// gather extends a stretch up to n elements, as far as one compressed leaf can replace them, and returns their
// listpack in buf. The first leaf is plain.
func (t *tree) gather(s stretch, n int, buf []byte) (stretch, []byte) {
	lp := listpack.AppendEmpty(buf[:0])[:listpack.HeaderSize]
	from := s.first.i
	for _, c := range t.siblingsFrom(&s.first) {
		l := leaf{t.sp.Arena.At(c.ref)}
		if s.n == n || len(lp) >= fullListpack || l.compressed() {
			break
		}
		s.end = min(l.len(), from+n-s.n)
		if l.head().blobs == 0 {
			lp = appendLeafEntries(lp, l, from, s.end-from)
			s.bytes += t.sh.begin(l, s.end) - t.sh.begin(l, from)
		} else {
			i := from
			for ; i < s.end && len(lp) < fullListpack; i++ {
				cell := t.cellOf(l, i)
				lp = listpack.AppendEntry(lp, cell)
				s.bytes += len(cell)
			}
			s.end = i
		}
		s.leaves = append(s.leaves, c.ref)
		s.n += s.end - from
		from = 0
	}
	s.bytes += s.n * offsetSize
	lp = append(lp, 0xFF)
	listpack.FixHeader(lp, s.n)
	return s, lp
}

// siblingsFrom returns the leaf of a position, and those behind it in the same branch.
func (t *tree) siblingsFrom(p *position) []child {
	if p.h == 0 {
		return []child{{ref: t.r.ref, count: uint32(t.r.n)}}
	}
	s := p.path[p.h-1]
	return s.b.children()[s.i:]
}

// swapLeaves replaces the leaf of a position, and width-1 behind it, by others. It frees none of them.
func (t *tree) swapLeaves(p *position, width int, by []child) error {
	at := 0
	if p.h > 0 {
		at = p.path[p.h-1].i
	}
	return t.swap(p, p.h-1, at, width, by)
}

// compress compresses the elements [from, to), except where that does not pay or there is no memory for it.
func (l *List) compress(from, to int) {
	t := l.tree()
	buffers := spareCodecBuffers.Get().(*codecBuffers)
	defer buffers.release()
	var leaves [8]arena.Ref
	for from < to {
		s := stretch{first: t.at(from), leaves: leaves[:0]}
		if p := &s.first; p.l.compressed() {
			from += p.l.len() - p.i
			continue
		}
		s, buffers.listpack = t.gather(s, to-from, buffers.listpack)
		size := len(buffers.listpack)
		pays := buffers.encode(buffers.listpack, s.n, s.bytes)
		if pays && t.replaceStretch(&s, buffers.encoded, size) == nil {
			l.addCompressedBytes(size)
		}
		from += s.n
	}
}

// replaceStretch puts a compressed leaf in the place of a stretch. The other cells of the stretch's first and last
// leaf move to new leaves.
func (t *tree) replaceStretch(s *stretch, encoded []byte, decoded int) error {
	middle, err := t.newCompressedLeaf(encoded, decoded, s.n)
	if err != nil {
		return err
	}
	var room [3]child
	last := leaf{t.sp.Arena.At(s.leaves[len(s.leaves)-1])}
	by, err := t.appendPart(room[:0], s.first.l, 0, s.first.i)
	by = append(by, middle)
	if err == nil {
		by, err = t.appendPart(by, last, s.end, last.len())
	}
	if err == nil {
		err = t.swapLeaves(&s.first, len(s.leaves), by)
	}
	if err != nil {
		for _, c := range by {
			t.dropLeaf(c.ref) // the blobs still belong to the old leaves
		}
		return err
	}
	from := s.first.i
	for _, ref := range s.leaves {
		l := leaf{t.sp.Arena.At(ref)}
		end := l.len()
		if l == last {
			end = s.end
		}
		t.dropBlobs(l, from, end-from)
		t.dropLeaf(ref)
		from = 0
	}
	return nil
}

// appendPart appends a new leaf with the cells [a, b) of another one, unless there are none.
func (t *tree) appendPart(leaves []child, from leaf, a, b int) ([]child, error) {
	if a == b {
		return leaves, nil
	}
	start := leafHeadSize + (b-a)*offsetSize
	ref, l, err := t.newLeaf(start + t.sh.begin(from, b) - t.sh.begin(from, a))
	if err != nil {
		return leaves, err
	}
	l.prepare(start)
	t.sh.appendRange(l, b-a, from, a, b)
	return append(leaves, child{ref: ref, count: uint32(b - a)}), nil
}

// appendCompressed appends the n elements of a listpack as a compressed leaf, and reports whether it did.
func (l *List) appendCompressed(lp []byte, n int) bool {
	t := l.tree()
	if len(lp) > fullListpack || t.len() == 0 || t.len() > MaxLen-n {
		return false
	}
	buffers := spareCodecBuffers.Get().(*codecBuffers)
	defer buffers.release()
	if !buffers.encode(lp, n, len(lp)) {
		return false
	}
	fresh, err := t.newCompressedLeaf(buffers.encoded, len(lp), n)
	if err != nil {
		return false
	}
	p := t.end()
	by := [2]child{t.siblingsFrom(&p)[0], fresh}
	if t.relink(&change{p: &p, ins: n}, 1, by[:]) != nil {
		return false
	}
	l.addCompressedBytes(len(lp))
	return true
}

// decompress makes the leaves of the elements [from, to) plain.
func (l *List) decompress(from, to int) error {
	for from < to && l.CompressedBytes() > 0 {
		t := l.tree()
		p := t.at(from)
		if !p.valid() {
			break
		}
		from += p.l.len() - p.i
		if !p.l.compressed() {
			continue
		}
		if err := l.decompressLeaf(&p); err != nil {
			return err
		}
	}
	return nil
}

// decompressLeaf replaces the compressed leaf of a position by plain ones. The position dies.
func (l *List) decompressLeaf(p *position) error {
	t := l.tree()
	buffers := spareCodecBuffers.Get().(*codecBuffers)
	defer buffers.release()
	buffers.listpack = p.l.decode(buffers.listpack)
	f := newListLeaves()
	defer spareLeaves.Put(f)
	old := t.siblingsFrom(p)[0].ref
	err := f.addAll(&t, buffers.listpack)
	if err == nil {
		err = t.swapLeaves(p, 1, f.full)
	}
	if err != nil {
		f.discard(&t)
		return err
	}
	l.addCompressedBytes(-len(buffers.listpack))
	t.dropLeaf(old)
	return nil
}

// prepareRemoval decompresses the leaves that would lose only a part of their elements if n from number from on went.
func (l *List) prepareRemoval(from, n int) error {
	if l.CompressedBytes() == 0 {
		return nil
	}
	t := l.tree()
	for _, bound := range [2]int{from, from + n} {
		if p := t.at(bound); p.valid() && p.i > 0 && p.l.compressed() {
			if err := l.decompressLeaf(&p); err != nil {
				return err
			}
		}
	}
	return nil
}

// removeElements is removeRange after prepareRemoval. It frees compressed leaves without decoding them.
func (l *List) removeElements(from, n int) error {
	t := l.tree()
	for n > 0 && l.CompressedBytes() > 0 {
		p := t.at(from)
		some := min(n, p.l.len()-p.i)
		if p.l.compressed() {
			size := p.l.decodedSize()
			if err := t.relink(&change{p: &p, del: some}, 1, nil); err != nil {
				return err
			}
			l.addCompressedBytes(-size)
		} else if err := t.edit(&p, some, key{}, inline{}, 0); err != nil {
			return err
		}
		n -= some
	}
	return t.removeRange(from, n)
}
