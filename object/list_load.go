package object

import (
	"sync"
	"unsafe"

	"clusternode/arena"
	"clusternode/internal/listpack"
)

// Packs reports whether a list of one node, a listpack of so many bytes and
// elements, is a packed value when it comes from a file.
func (lim ListLimits) Packs(size, n int) bool {
	if lim.Fill < 0 {
		return size <= fillBytes(lim.Fill)
	}
	return n <= max(lim.Fill, 1)
}

// LoadPrefix validates and loads the short strings that a node begins with. lp is untrusted, but has passed
// listpack.Valid without deep. The n entries before pos are canonical. LoadNode must load the rest.
func (b *ListBuilder) LoadPrefix(lp []byte) (pos, n int, err error) {
	pos = listpack.HeaderSize
	if !b.loadsLeaves() {
		return pos, 0, nil
	}
	if err := b.beginLeaves(); err != nil {
		return pos, 0, err
	}
	f, t := b.leaves, b.list.tree()
	for {
		before := f.n
		pos = f.addShort(lp, pos, false)
		n += f.n - before
		length, short := listpack.ShortString(lp[pos])
		if !short || length > shortElement || f.fits(length) {
			return pos, n, nil
		}
		if err := f.flush(&t); err != nil {
			return pos, n, err
		}
	}
}

// loadsLeaves reports whether the next node can join the leaves that EndNodes links. Those are all plain.
func (b *ListBuilder) loadsLeaves() bool { return b.leaves != nil || b.Len() == 0 && b.lim.Depth <= 0 }

func (b *ListBuilder) beginLeaves() error {
	err := b.Unpack()
	if err == nil && b.leaves == nil {
		b.leaves = newListLeaves()
	}
	return err
}

// LoadNode is AppendNode for a series of valid listpacks at the start of a list, and several times faster.
// pos is listpack.HeaderSize, or what LoadPrefix returned. EndNodes must follow, also after an error,
// before any other method is called.
func (b *ListBuilder) LoadNode(lp []byte, pos int) error {
	n := listpack.Len(lp)
	if n == 0 || !b.loadsLeaves() {
		return b.AppendNode(lp)
	}
	if err := b.beginLeaves(); err != nil {
		return err
	}
	t := b.list.tree()
	pos, err := b.leaves.add(&t, lp, pos)
	if err == nil && pos >= 0 {
		err = b.EndNodes()
	}
	var buf ElementBuf
	for ; err == nil && pos >= 0; pos = listpack.Next(lp, pos) {
		err = t.push(false, packedElement(lp, pos, &buf))
	}
	if err != nil {
		return err
	}
	return b.note(listNode{n, len(lp), false})
}

// EndNodes makes the elements of LoadNode part of the list. After an error the builder can only be discarded.
func (b *ListBuilder) EndNodes() error {
	f := b.leaves
	if f == nil {
		return nil
	}
	b.leaves = nil
	defer spareLeaves.Put(f)
	t := b.list.tree()
	err := f.flush(&t)
	if err == nil && f.count > MaxLen {
		err = ErrTooBig
	}
	if err != nil {
		f.discard(&t)
		return err
	}
	return t.loadAbove(f.full)
}

// listLeaves fills the leaves of a list from left to right.
type listLeaves struct {
	full  []child
	count uint64 // cells in full
	// The next leaf has n cells of size bytes together.
	n, size int
	starts  [leafMax / offsetSize]uint16
	cells   [leafMax + shortElement]byte
	blobs   []arena.Ref // of those cells
}

var spareLeaves = sync.Pool{New: func() any { return new(listLeaves) }}

func newListLeaves() *listLeaves {
	f := spareLeaves.Get().(*listLeaves)
	f.full, f.count, f.n, f.size, f.blobs = f.full[:0], 0, 0, 0, f.blobs[:0]
	return f
}

// discard frees all leaves and blobs.
func (f *listLeaves) discard(t *tree) {
	t.freeLevel(f.full, 0)
	for _, r := range f.blobs {
		t.dropBlob(r)
	}
}

// shortElement is the length up to which a copy of fixed size is faster than an exact one.
const shortElement = 32

// fits reports whether the next leaf has room for an element of the given length.
func (f *listLeaves) fits(length int) bool {
	return leafHeadSize+(f.n+1)*offsetSize+f.size+length <= leafMax
}

// add takes the elements of a listpack from pos up to the first that needs a blob, and returns its position, or -1.
func (f *listLeaves) add(t *tree, lp []byte, pos int) (int, error) {
	var buf ElementBuf
	for pos < len(lp)-1 {
		if pos = f.addShort(lp, pos, true); pos == len(lp)-1 {
			break
		}
		var e []byte
		next := pos
		if size, ok := listpack.ShortString(lp[pos]); ok {
			e, next = lp[pos+1:pos+1+size], pos+size+2
		} else if e, next = packedElement(lp, pos, &buf), pos+listpack.Size(lp, pos); len(e) > maxInline {
			return pos, nil
		}
		if !f.fits(len(e)) {
			if err := f.flush(t); err != nil {
				return pos, err
			}
		}
		copy(f.cells[f.size:], e)
		f.starts[f.n] = uint16(f.size)
		f.n, f.size, pos = f.n+1, f.size+len(e), next
	}
	return -1, nil
}

// addAll makes leaves of all elements of a listpack.
func (f *listLeaves) addAll(t *tree, lp []byte) error {
	pos, err := f.add(t, lp, listpack.HeaderSize)
	for err == nil && pos >= 0 {
		if err = f.addBlob(t, listpack.Get(lp, pos).S); err == nil {
			pos, err = f.add(t, lp, pos+listpack.Size(lp, pos))
		}
	}
	if err != nil {
		return err
	}
	return f.flush(t)
}

func (f *listLeaves) addBlob(t *tree, elem []byte) error {
	if !f.fits(blobRefSize) {
		if err := f.flush(t); err != nil {
			return err
		}
	}
	r, b, err := t.newBlob(len(elem))
	if err != nil {
		return err
	}
	copy(b, elem)
	putBlobRef(f.cells[f.size:], r, len(elem))
	f.starts[f.n] = uint16(f.size) | blobMark
	f.n, f.size, f.blobs = f.n+1, f.size+blobRefSize, append(f.blobs, r)
	return nil
}

// addShort takes short strings from pos on while they fit into the next leaf, and returns where it stopped.
// If lp is not trusted, it also stops at an entry that may be invalid or a number.
func (f *listLeaves) addShort(lp []byte, pos int, trusted bool) int {
	const longest = 1 + shortElement + 1
	n, size := f.n, f.size
	for last := len(lp) - longest; pos < last; {
		entry := (*[longest]byte)(lp[pos : pos+longest : pos+longest])
		length, _ := listpack.ShortString(entry[0])
		if uint(length) > shortElement || leafHeadSize+(n+1)*offsetSize+size+length > leafMax {
			break
		}
		if (int(entry[1+length]) != 1+length || !listpack.PlainText(length, entry[1])) && !trusted {
			break
		}
		copyShort(f.cells[size:size+shortElement:size+shortElement], entry[1:])
		f.starts[n] = uint16(size)
		n, size, pos = n+1, size+length, pos+length+2
	}
	f.n, f.size = n, size
	return pos
}

// copyShort copies shortElement bytes.
func copyShort(dst, src []byte) {
	const half = shortElement / 2
	*(*[half]byte)(dst) = [half]byte(src)
	*(*[half]byte)(dst[half:]) = [half]byte(src[half:])
}

// flush makes a leaf of the collected cells.
func (f *listLeaves) flush(t *tree) error {
	if f.n == 0 {
		return nil
	}
	start := leafHeadSize + f.n*offsetSize
	ref, l, err := t.newLeaf(start + f.size)
	if err != nil {
		return err
	}
	offsets := unsafe.Slice(t.sh.offset(l, f.n, 0), f.n)
	for i, at := range f.starts[:f.n] {
		offsets[i] = uint16(start) + at
	}
	copy(l.bytes(start, f.size), f.cells[:f.size])
	h := l.head()
	h.n, h.start, h.end = uint16(f.n), uint16(start), uint16(start+f.size)
	h.blobs = uint16(len(f.blobs))
	f.full = append(f.full, child{ref: ref, count: uint32(f.n)})
	f.count += uint64(f.n)
	f.n, f.size, f.blobs = 0, 0, f.blobs[:0]
	return nil
}
