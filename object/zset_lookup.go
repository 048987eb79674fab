package object

import "bytes"

// EachByHash calls f with all members of a sorted set and their hashes, until it returns false. The members of a big
// set come in the order that ZSetLookup walks. Those of a packed set, or of one with long members, come by score,
// with a hash of 0.
func (z *ZSet) EachByHash(f func(hash uint32, member []byte, score float64) bool) {
	if !z.walkable() {
		z.Each(func(m []byte, score float64) bool { return f(0, m, score) })
		return
	}
	t := z.byMember()
	p := t.first()
	for ; p.valid(); t.next(&p) {
		if cell := t.cell(&p); !f(uint32(t.key(&p).hi), cell[scoreSize:], cellScore(cell)) {
			return
		}
	}
}

// walkable reports whether the tree by member has all members in full.
func (z *ZSet) walkable() bool { return z.big() && !z.hasLong() }

// ZSetLookup finds the members that another set's EachByHash visits. Two big sets of similar sizes are read side by side.
type ZSetLookup struct {
	z     *ZSet
	walks bool
	t     tree
	p     position
}

// Lookup prepares to look for the members of first.
func (z *ZSet) Lookup(first *ZSet) ZSetLookup {
	l := ZSetLookup{z: z, walks: z.walkable() && first.walkable() && z.Len() <= first.Len()*walkRatio}
	if l.walks {
		l.t = z.byMember()
		l.p = l.t.first()
	}
	return l
}

// Walks reports whether Score depends on the order of its calls and on their hashes.
func (l *ZSetLookup) Walks() bool { return l.walks }

// Score returns the score of a member. Calls must follow the order of EachByHash, and may skip members.
func (l *ZSetLookup) Score(hash uint32, member []byte) (score float64, ok bool) {
	if !l.walks {
		return l.z.Score(member)
	}
	hash &^= longBit
	for ; l.p.valid(); l.t.next(&l.p) {
		switch h := l.p.l.hashes()[l.p.i]; {
		case h > hash:
			return 0, false
		case h == hash:
			cell := l.t.cell(&l.p)
			if c := bytes.Compare(cell[scoreSize:], member); c >= 0 {
				return cellScore(cell), c == 0
			}
		}
	}
	return 0, false
}
