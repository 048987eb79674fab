package object

import (
	"slices"

	"clusternode/internal/listpack"
)

// Changes of a list. After an error nothing is changed, unless a snapshot is
// open or the list is compressed while memory ends. Elements that are put in do not lie in the arena.

// NewList returns the encoding of a list that is made of elements, and the
// length of the value to make an entry with for InitList.
func NewList(elems [][]byte, lim ListLimits) (enc Encoding, size int) {
	size, raw := listpack.EmptySize, 0
	for _, e := range elems {
		raw += len(e)
	}
	if lim.exceeds(listpack.EmptySize+raw, len(elems)) {
		return EncQuicklist, lim.bigSize()
	}
	for _, e := range elems {
		size += listpack.EntrySize(e)
	}
	return EncListpack, size
}

// InitList makes the new value of a host, of the encoding and size that NewList
// said, a list of elements pushed one after the other. After an error the value
// is an empty list.
func InitList(h Host, front bool, elems [][]byte, lim ListLimits) (l List, err error) {
	l = OpenList(h)
	if l.big() {
		lim.initBig(l.v)
		return l, l.pushBig(front, elems, lim)
	}
	n := len(l.v)
	copy(l.v, listpack.AppendEmpty(make([]byte, 0, listpack.EmptySize)))
	l.v[n-1] = l.v[listpack.HeaderSize]
	l.writeEntries(listpack.HeaderSize, front, elems)
	listpack.FixHeader(l.v, len(elems))
	return l, nil
}

// writeEntries writes entries at a place of the listpack that has room for them,
// the last one first if they are pushed in front.
func (l *List) writeEntries(at int, front bool, elems [][]byte) {
	if !front {
		for _, e := range elems {
			at += listpack.PutEntry(l.v[at:], e)
		}
		return
	}
	for i := len(elems) - 1; i >= 0; i-- {
		at += listpack.PutEntry(l.v[at:], elems[i])
	}
}

// Push puts elements in front of the first or behind the last, one after the
// other.
func (l *List) Push(front bool, elems [][]byte, lim ListLimits) error {
	if err := l.grow(elems, lim); err != nil {
		return err
	}
	if l.big() {
		return l.pushBig(front, elems, lim)
	}
	size := 0
	for _, e := range elems {
		size += listpack.EntrySize(e)
	}
	at := listpack.HeaderSize
	if !front {
		at = len(l.v) - 1
	}
	return l.splice(at, 0, size, front, elems, len(elems))
}

// splice replaces del bytes of the listpack by elements that take size bytes,
// delta more than are replaced.
func (l *List) splice(at, del, size int, front bool, elems [][]byte, delta int) error {
	v, err := Splice(l.h, at, del, size)
	if err != nil {
		return err
	}
	l.v = v
	l.writeEntries(at, front, elems)
	listpack.FixHeader(v, delta)
	return nil
}

func (l *List) pushBig(front bool, elems [][]byte, lim ListLimits) error {
	t := l.tree()
	var b accounting // as of l.accounting, but filled in place: see Open
	b.t, b.lim = l.nodes(), l.nodeLimits(lim)
	nodes := b.t.len()
	for done := 0; done < len(elems); {
		n, err := t.pushSome(front, elems[done:])
		if err != nil {
			for ; done > 0; done-- {
				_ = l.Pop(front)
			}
			return err
		}
		b.push(front, elems[done:done+n]...)
		done += n
	}
	l.endChanged(front, nodes)
	return nil
}

// pushSome is pushCell for the first cells, at least one, and returns how many they are. If several fit the outer leaf,
// it makes that anew with all of them.
func (t *tree) pushSome(front bool, cells [][]byte) (int, error) {
	const few = 4
	if len(cells) < few || t.r.ref == 0 || t.len() > MaxLen-leafMax {
		return 1, t.pushCell(front, cells[0])
	}
	var p position
	t.toEnd(&p, front)
	size, n := t.sh.used(p.l), 0
	for ; n < len(cells) && len(cells[n]) <= maxInline && size+offsetSize+len(cells[n]) <= leafMax; n++ {
		size += offsetSize + len(cells[n])
	}
	if n < few {
		return 1, t.pushCell(front, cells[0])
	}
	r, l, err := t.newLeaf(size)
	if err != nil {
		return 0, err
	}
	total := p.l.len() + n
	l.prepare(leafHeadSize + total*offsetSize)
	if front {
		for _, cell := range slices.Backward(cells[:n]) {
			t.sh.appendCell(l, total, key{}, inline{b: cell})
		}
	}
	t.sh.appendRange(l, total, p.l, 0, p.l.len())
	if !front {
		for _, cell := range cells[:n] {
			t.sh.appendCell(l, total, key{}, inline{b: cell})
		}
	}
	by := [1]child{{ref: r, count: uint32(total)}}
	return n, t.relink(&change{p: &p, ins: n}, 1, by[:])
}

// Pop removes the first or the last element.
func (l *List) Pop(front bool) error {
	if !l.big() {
		at := listpack.HeaderSize
		if !front {
			at = listpack.Last(l.v)
		}
		return l.splice(at, listpack.Size(l.v, at), 0, false, nil, -1)
	}
	t := l.tree()
	var p position
	t.toEnd(&p, front)
	if p.l.compressed() {
		if err := l.decompressLeaf(&p); err != nil {
			return err
		}
		return l.Pop(front)
	}
	size := listpack.EntrySize(t.cell(&p))
	if err := t.removeAt(&p); err != nil {
		return err
	}
	b := l.accounting(ListLimits{})
	nodes := b.t.len()
	b.pop(front, size)
	l.endChanged(front, nodes)
	return nil
}

// movedBytes is what an element counts when Redis looks whether it fits into
// another list than it had been in: an integer has no string then.
func movedBytes(elem []byte) int {
	if _, ok := listpack.ParseInt(elem); ok {
		return 0
	}
	return len(elem)
}

// PushMoved is Push of an element that another list had.
func (l *List) PushMoved(front bool, elem []byte, lim ListLimits) error {
	if !l.big() && lim.exceeds(len(l.v)+movedBytes(elem), listpack.Len(l.v)+1) {
		if err := l.toTree(lim); err != nil {
			return err
		}
	}
	one := [1][]byte{elem}
	if l.big() {
		return l.pushBig(front, one[:], lim)
	}
	at := listpack.HeaderSize
	if !front {
		at = len(l.v) - 1
	}
	return l.splice(at, 0, listpack.EntrySize(elem), front, one[:], 1)
}

// Rotate moves the first or last element, a copy of which is elem, to the first
// or last place. It needs no memory but for a tree, which a packed list becomes
// if the limit was lowered since.
func (l *List) Rotate(fromFront, toFront bool, elem []byte, lim ListLimits) error {
	size := listpack.EntrySize(elem)
	if !l.big() && lim.exceeds(len(l.v)-size+movedBytes(elem), listpack.Len(l.v)) {
		if err := l.toTree(lim); err != nil {
			return err
		}
	}
	if l.big() {
		return l.rotateBig(fromFront, toFront, elem, size, lim)
	}
	if fromFront == toFront {
		return nil
	}
	body := l.v[listpack.HeaderSize : len(l.v)-1]
	if fromFront {
		copy(body, body[size:])
		listpack.PutEntry(body[len(body)-size:], elem)
	} else {
		copy(body[size:], body)
		listpack.PutEntry(body, elem)
	}
	return nil
}

// rotateBig is Rotate of an element that takes size bytes in a listpack.
func (l *List) rotateBig(fromFront, toFront bool, elem []byte, size int, lim ListLimits) error {
	t, b := l.tree(), l.accounting(lim)
	from := t.len() - 1
	if fromFront {
		from = 0
	}
	if err := l.decompress(from, from+1); err != nil {
		return err
	}
	if fromFront != toFront {
		if err := t.pushCell(toFront, elem); err != nil {
			return err
		}
		if err := t.pop(fromFront); err != nil {
			return err
		}
	}
	before := b.t.len()
	b.pop(fromFront, size)
	between := b.t.len()
	b.push(toFront, elem)
	if l.Compresses() {
		l.moveDepth(fromFront, between-before)
		l.moveDepth(toFront, b.t.len()-between)
	}
	return nil
}

// Grow makes the list a big one if the element might not fit into a listpack:
// Redis does so before it looks whether there is a place for it.
func (l *List) Grow(elem []byte, lim ListLimits) error { return l.grow([][]byte{elem}, lim) }

func (l *List) grow(elems [][]byte, lim ListLimits) error {
	if l.big() {
		return nil
	}
	size := len(l.v)
	for _, e := range elems {
		size += len(e)
	}
	if !lim.exceeds(size, listpack.Len(l.v)+len(elems)) {
		return nil
	}
	return l.toTree(lim)
}

// Set puts another element in the place of number i. Grow comes before.
func (l *List) Set(i int, elem []byte, lim ListLimits) error {
	if !l.big() {
		at := listpack.Seek(l.v, i)
		one := [1][]byte{elem}
		return l.splice(at, listpack.Size(l.v, at), listpack.EntrySize(elem), false, one[:], 0)
	}
	if err := l.decompress(i, i+1); err != nil {
		return err
	}
	t, nodes := l.tree(), l.nodeCount()
	p := t.at(i)
	l.noteSet(i, t.cell(&p), elem, lim)
	err := t.replaceAt(&p, elem)
	l.edited(i, i+1, nodes)
	return err
}

// Insert puts an element before or behind number pivot. Grow comes before.
func (l *List) Insert(pivot int, after bool, elem []byte, lim ListLimits) error {
	at := pivot
	if after {
		at++
	}
	if !l.big() {
		pos := listpack.Seek(l.v, at)
		if pos < 0 {
			pos = len(l.v) - 1
		}
		one := [1][]byte{elem}
		return l.splice(pos, 0, listpack.EntrySize(elem), false, one[:], 1)
	}
	if err := l.decompress(pivot, pivot+1); err != nil {
		return err
	}
	t, nodes := l.tree(), l.nodeCount()
	l.noteInsert(pivot, after, elem, lim)
	p := t.at(pivot)
	p.i += at - pivot // in the pivot's leaf, because the next one may be compressed
	err := t.insertAt(&p, key{}, elem)
	l.edited(at, at+1, nodes)
	return err
}

// Remove removes n elements from number from on.
func (l *List) Remove(from, n int) error {
	if n == 0 {
		return nil
	}
	if !l.big() {
		at, end := listpack.Seek(l.v, from), listpack.Seek(l.v, from+n)
		if end < 0 {
			end = len(l.v) - 1
		}
		return l.splice(at, end-at, 0, false, nil, -n)
	}
	b := l.accounting(ListLimits{})
	c, _ := b.cursor(from, l.Len())
	nodes := b.t.len()
	if err := l.removeRun(&b, &c, ListRun{from, n}); err != nil {
		return err
	}
	if from == 0 || from == l.Len() {
		l.endChanged(from == 0, nodes)
	} else {
		l.edited(from, from, nodes)
	}
	return nil
}

// removeRun removes elements of a big list. The cursor stays valid for runs further in front.
func (l *List) removeRun(b *accounting, c *nodeCursor, r ListRun) error {
	if err := l.prepareRemoval(r.From, r.N); err != nil {
		return err
	}
	l.noteRemove(b, c, r.From, r.N)
	return l.removeElements(r.From, r.N)
}

// ListRun is n elements from number From on.
type ListRun struct{ From, N int }

// RemoveRuns removes elements, the last run first.
func (l *List) RemoveRuns(runs []ListRun) error {
	if !l.big() {
		for i := len(runs) - 1; i >= 0; i-- {
			if err := l.Remove(runs[i].From, runs[i].N); err != nil {
				return err
			}
		}
		return nil
	}
	b, nodes := l.accounting(ListLimits{}), l.nodeCount()
	var c nodeCursor
	changedTo := 0 // the end of the elements that wait for compression, or 0
	for i := len(runs) - 1; i >= 0; i-- {
		r := runs[i]
		if i == len(runs)-1 {
			c, _ = b.cursor(r.From, l.Len())
		}
		if err := l.removeRun(&b, &c, r); err != nil {
			return err
		}
		changedTo = max(changedTo-r.N, r.From)
		if i == 0 || runs[i-1].From < c.start { // compress each node once, and before the next is decompressed
			l.compressAround(c, r.From, changedTo)
			changedTo = 0
		}
	}
	l.restoreDepths(nodes)
	return nil
}
