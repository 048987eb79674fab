package object

import (
	"bytes"
	"cmp"
	"slices"
	"strconv"

	"clusternode/internal/encoding/intset"
)

// Union, intersection and difference visit the members of the result without
// holding them. Big sets lie in the order of the members' hashes, which is the
// same in all spaces, so that they can be read side by side like sorted lists.

// UnionSets calls f with every member of the sets, each once, until f returns
// false. The bytes are valid during the call.
func UnionSets(sets []Set, f func(m []byte) bool) {
	if len(sets) == 1 {
		sets[0].Each(f)
		return
	}
	q := make(unionQueue, 0, len(sets))
	for i := range sets {
		if s := newSetStream(&sets[i]); s.next() {
			q = append(q, s)
		}
	}
	for i := len(q)/2 - 1; i >= 0; i-- {
		q.down(i)
	}
	for len(q) > 0 {
		if !f(q[0].m) {
			return
		}
		// Whoever stands at the same member goes on; the one that was replied
		// last, since its bytes are what the others are compared with.
		top := q[0]
		q = q.pop()
		for len(q) > 0 && q[0].hash == top.hash && bytes.Equal(q[0].m, top.m) {
			q = q.advance()
		}
		if top.next() {
			q = append(q, top)
			q.up(len(q) - 1)
		}
	}
}

// fewMembers is the total number of members that unionOfFew can handle.
const fewMembers = 255

func arePackedAndFew(sets []Set) bool {
	total := 0
	for i := range sets {
		if total += sets[i].Len(); sets[i].enc == EncHashtable || total > fewMembers {
			return false
		}
	}
	return true
}

// unionOfFew is UnionSets in the order of first occurrence. It finds repeated members with a hash table on the stack.
func unionOfFew(sets []Set, f func(m []byte) bool) {
	var (
		seen [fewMembers]struct {
			packedMember
			set int32
		}
		index [512]uint8 // a position in seen plus 1
		count uint8
		buf   MemberBuf
		it    SetIter
	)
	for i := range sets {
	members:
		for it = sets[i].Iter(); it.Next(); {
			m, hash := it.Member(), it.hash()
			slot := int(hash % uint32(len(index)))
			for ; index[slot] != 0; slot = (slot + 1) % len(index) {
				if o := &seen[index[slot]-1]; o.hash == hash && bytes.Equal(sets[o.set].packedAt(int(o.at), &buf), m) {
					continue members
				}
			}
			seen[count].packedMember, seen[count].set = packedMember{hash, int32(it.place)}, int32(i)
			count++
			if index[slot] = count; !f(m) {
				return
			}
		}
	}
}

// unionQueue is a heap of streams, the one with the first member on top.
type unionQueue []*setStream

func (q unionQueue) pop() unionQueue {
	last := len(q) - 1
	q[0] = q[last]
	q = q[:last]
	q.down(0)
	return q
}

// advance moves the stream on top on.
func (q unionQueue) advance() unionQueue {
	if !q[0].next() {
		return q.pop()
	}
	q.down(0)
	return q
}

func (q unionQueue) down(i int) {
	for {
		c := 2*i + 1
		if c >= len(q) {
			return
		}
		if c+1 < len(q) && q[c+1].before(q[c]) {
			c++
		}
		if !q[c].before(q[i]) {
			return
		}
		q[i], q[c] = q[c], q[i]
		i = c
	}
}

func (q unionQueue) up(i int) {
	for i > 0 && q[i].before(q[(i-1)/2]) {
		q[i], q[(i-1)/2] = q[(i-1)/2], q[i]
		i = (i - 1) / 2
	}
}

// setStream visits a set in the order of hashes, whatever its encoding.
type setStream struct {
	set   *Set
	it    SetIter
	order []packedMember // of a packed set; what is left of it
	buf   MemberBuf
	hash  uint32
	m     []byte
}

// packedMember is where a member of a packed set is, with its hash.
type packedMember struct {
	hash uint32
	at   int32 // index of an intset, offset in a listpack
}

func newSetStream(s *Set) *setStream {
	st := &setStream{set: s, it: s.Iter()}
	if s.enc == EncHashtable {
		return st
	}
	st.order = s.byHash()
	return st
}

// byHash lists where the members of a packed set are, in the order of a tree.
func (s *Set) byHash() []packedMember {
	order := make([]packedMember, 0, s.Len())
	it := s.Iter()
	for it.Next() {
		order = append(order, packedMember{it.hash(), int32(it.place)})
	}
	var a, b MemberBuf
	slices.SortFunc(order, func(x, y packedMember) int {
		if c := cmp.Compare(x.hash, y.hash); c != 0 {
			return c
		}
		return bytes.Compare(s.packedAt(int(x.at), &a), s.packedAt(int(y.at), &b))
	})
	return order
}

// next goes to the next member and reports whether there is one.
func (st *setStream) next() bool {
	if st.set.enc != EncHashtable {
		if len(st.order) == 0 {
			return false
		}
		st.hash, st.m = st.order[0].hash, st.set.packedAt(int(st.order[0].at), &st.buf)
		st.order = st.order[1:]
		return true
	}
	if !st.it.Next() {
		return false
	}
	st.hash, st.m = st.it.hash(), st.it.Member()
	return true
}

func (st *setStream) before(o *setStream) bool {
	if st.hash != o.hash {
		return st.hash < o.hash
	}
	return bytes.Compare(st.m, o.m) < 0
}

// IntersectSets calls f with the members of the first set that all the others
// have, until f returns false. The first is best the smallest.
func IntersectSets(sets []Set, f func(m []byte) bool) { filterSet(sets, true, f) }

// SubtractSets calls f with the members of the first set that none of the
// others has, until f returns false.
func SubtractSets(sets []Set, f func(m []byte) bool) { filterSet(sets, false, f) }

// filterSet visits the members of the first set that are, or are not, in the
// others.
func filterSet(sets []Set, in bool, f func(m []byte) bool) {
	first := &sets[0]
	if !slices.ContainsFunc(sets, func(s Set) bool { return s.enc != EncIntset }) {
		filterInts(sets, in, f)
		return
	}
	others := make([]follower, 0, 2)
	hashed := false // somebody wants to know the hash
	for i := 1; i < len(sets); i++ {
		others = append(others, newFollower(first, &sets[i]))
		hashed = hashed || others[i-1].walk != nil || sets[i].enc == EncHashtable
	}
	first.eachHashed(hashed, func(h uint32, m []byte) bool {
		for i := range others {
			if others[i].has(h, m) != in {
				return true
			}
		}
		return f(m)
	})
}

// filterInts is filterSet for intsets. It prints only the members of the result.
func filterInts(sets []Set, in bool, f func(m []byte) bool) {
	var buf MemberBuf
	first, at := sets[0].v, 0
	walks := len(sets) > 1 && sets[1].Len() <= 4*sets[0].Len() // along the second set, where at is
next:
	for i := range intset.Len(first) {
		n, searched := intset.At(first, i), sets[1:]
		if walks {
			var found bool
			if at, found = intset.Advance(sets[1].v, at, n); found != in {
				continue
			}
			searched = sets[2:]
		}
		for j := range searched {
			if _, found := intset.Find(searched[j].v, n); found != in {
				continue next
			}
		}
		if !f(strconv.AppendInt(buf[:0], n, 10)) {
			return
		}
	}
}

// follower answers whether a set has the members of another one, the first,
// which are asked in the order of that set.
type follower struct {
	set  *Set
	walk *setStream // along with the first set; nil: each member is searched
	more bool       // walk stands at a member
}

// walkRatio is how many members a walk may pass for each search it saves.
const walkRatio = 16

func newFollower(first, s *Set) follower {
	f := follower{set: s}
	n, asked := s.Len(), first.Len()
	if first.enc == EncHashtable && asked >= loadFrom &&
		(s.enc == EncHashtable && n <= asked*walkRatio || s.enc != EncHashtable && n > 0 && n <= asked) {
		f.walk = newSetStream(s)
		f.more = f.walk.next()
	}
	return f
}

func (f *follower) has(h uint32, m []byte) bool {
	switch {
	case f.walk != nil:
		return f.walkTo(h, m)
	case f.set.enc != EncHashtable:
		return f.set.hasPacked(m)
	}
	return f.set.hasHashed(h, m)
}

func (f *follower) walkTo(h uint32, m []byte) bool {
	for f.more && f.walk.hash <= h {
		if f.walk.hash == h {
			if c := bytes.Compare(f.walk.m, m); c >= 0 {
				return c == 0
			}
		}
		f.more = f.walk.next()
	}
	return false
}
