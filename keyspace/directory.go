package keyspace

import (
	"math/bits"
	"unsafe"

	"clusternode/arena"
)

// A partition with more keys than one segment takes has a directory. It has a row for each value of the
// first bits of the hash, as many bits as the deepest segment has. A shallower segment has several rows:
// the first describes it, and the others have only its depth. The directory is a block of the arena;
// Part.seg describes it (ref, depth), and Part.base is its address.

// directoryRow has all that a lookup needs to find a bucket, so a directory adds only one cache miss.
type directoryRow struct {
	segment
	base uintptr // the address of the buckets; the arena must hold no Go pointers
}

func (r *directoryRow) view() view {
	return view{&r.segment, *(*unsafe.Pointer)(unsafe.Pointer(&r.base))}
}

func directoryBytes(depth uint8) int { return int(unsafe.Sizeof(directoryRow{})) << depth }

func (p *Part) directory() []directoryRow {
	return unsafe.Slice((*directoryRow)(p.base), 1<<p.seg.depth)
}

// view is the segment that a hash belongs to.
func (p *Part) view(hash uint64) view {
	if !p.multi {
		return view{&p.seg, p.base}
	}
	return p.row(hash).view()
}

// row returns the row that describes the segment of a hash.
func (p *Part) row(hash uint64) *directoryRow {
	dir, i := p.directory(), hash>>(64-p.seg.depth)
	return &dir[i&^(1<<(p.seg.depth-dir[i].depth)-1)]
}

// setBuckets records where the buckets of the segment of hash are.
func (p *Part) setBuckets(hash uint64, r arena.Ref, base unsafe.Pointer) {
	if p.multi {
		row := p.row(hash)
		row.ref, row.base = r, uintptr(base)
	} else {
		p.seg.ref, p.base = r, base
	}
}

// split cuts the segment of hash in two.
func (p *Part) split(hash uint64) error {
	if err := p.deepen(hash); err != nil {
		return err
	}
	old := p.view(hash)
	was := *old.s
	old.s = &was
	bit := uint64(1) << (63 - was.depth)
	n := old.halves(p.arena, bit)
	var half [2]view
	for i := range half {
		r, base, err := p.newBuckets(bucketsFor(n[i]))
		if err != nil {
			if i == 1 {
				p.arena.Free(half[0].s.ref, arena.Table)
			}
			return err
		}
		half[i] = view{&segment{ref: r, buckets: uint16(bucketsFor(n[i])), depth: was.depth + 1}, base}
	}
	old.each(p.arena, func(h uint64, r arena.Ref, volatile bool) {
		i := 0
		if h&bit != 0 {
			i = 1
		}
		half[i].insert(h, r, volatile)
	})
	p.arena.Free(was.ref, arena.Table)
	p.setDirectory(hash&^bit, half[0])
	p.setDirectory(hash|bit, half[1])
	return nil
}

// halves counts the keys on either side of a split, which bit of the hash
// decides. Homes are in the order of the hashes, so the place alone tells,
// except for displaced keys and those of the middle.
func (v view) halves(a *arena.Arena, bit uint64) (n [2]uint32) {
	all := int(v.s.buckets)
	for i := range all {
		b := v.bucket(i)
		unsure := b.displaced()
		side := 0
		switch {
		case 2*i >= all:
			side = 1
		case 2*i+2 > all:
			unsure = b.occupied()
		}
		n[side] += uint32(bits.OnesCount32(b.occupied() &^ unsure))
		for m := unsure; m != 0; m &= m - 1 {
			e := Entry{a.At(b.refs[bits.TrailingZeros32(m)])}
			if hashKey(e.Key())&bit != 0 {
				n[1]++
			} else {
				n[0]++
			}
		}
	}
	return n
}

// setDirectory makes v the segment of hash.
func (p *Part) setDirectory(hash uint64, v view) {
	spare := p.seg.depth - v.s.depth
	rows := p.directory()[hash>>(64-v.s.depth)<<spare:][:1<<spare]
	for i := range rows {
		rows[i] = directoryRow{segment: segment{depth: v.s.depth}}
	}
	rows[0] = directoryRow{*v.s, uintptr(v.base)}
}

// deepen makes sure that there is a directory, and that it is deeper than the
// segment of hash.
func (p *Part) deepen(hash uint64) error {
	if p.multi && p.view(hash).s.depth < p.seg.depth {
		return nil
	}
	depth := uint8(1)
	if p.multi {
		depth = p.seg.depth + 1
	}
	r, at, err := p.arena.Alloc(directoryBytes(depth), arena.Table)
	if err != nil {
		return ErrOOM
	}
	dir := unsafe.Slice((*directoryRow)(at), 1<<depth)
	if p.multi {
		for i, row := range p.directory() {
			dir[2*i] = row
			dir[2*i+1] = directoryRow{segment: segment{depth: row.depth}}
		}
		p.arena.Free(p.seg.ref, arena.Table)
	} else {
		dir[0] = directoryRow{p.seg, uintptr(p.base)}
		dir[1] = directoryRow{}
	}
	p.multi, p.base, p.seg = true, at, segment{ref: r, depth: depth}
	return nil
}

// merge makes one segment of the segment of hash and its neighbour, if they
// are equally deep and small. It reports whether it did.
func (p *Part) merge(hash uint64) bool {
	v := p.view(hash)
	depth := v.s.depth
	if depth == 0 { // the first split had no memory
		p.flatten()
		return true
	}
	bit := uint64(1) << (64 - depth)
	left, right := p.view(hash&^bit), p.view(hash|bit)
	if left.s.depth != depth || right.s.depth != depth || left.s.n+right.s.n >= mergeBelow {
		return false
	}
	buckets := 2 * max(left.bucketsNeeded(), right.bucketsNeeded())
	if buckets > maxBuckets {
		return false
	}
	r, base, err := p.newBuckets(buckets)
	if err != nil {
		return false
	}
	one := view{&segment{ref: r, buckets: uint16(buckets), depth: depth - 1}, base}
	put := func(h uint64, r arena.Ref, volatile bool) { one.insert(h, r, volatile) }
	left.each(p.arena, put)
	right.each(p.arena, put)
	p.arena.Free(left.s.ref, arena.Table)
	p.arena.Free(right.s.ref, arena.Table)
	p.setDirectory(hash, one)
	if depth == 1 {
		p.flatten()
	}
	return true
}

// flatten gives the directory up when there is one segment only.
func (p *Part) flatten() {
	v := p.view(0)
	s, dir := *v.s, p.seg.ref
	p.multi, p.seg, p.base = false, s, v.base
	p.arena.Free(dir, arena.Table)
}
