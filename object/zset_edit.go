package object

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"math"
	"strconv"

	"clusternode/internal/listpack"
)

// EmptyZSet is the value that a sorted set begins with, in buf, for a first
// member and as many as are expected.
func EmptyZSet(buf, first []byte, n int, lim ZSetLimits) (Encoding, []byte) {
	if lim.Entries == 0 || len(first) > lim.Value || n > lim.Entries {
		return EncSkiplist, append(buf[:0], make([]byte, ZSetTreesSize)...)
	}
	return EncListpack, listpack.AppendEmpty(buf[:0])
}

// Insert adds a member that is not in the set. After an error nothing is changed,
// but that the set may be a big one now. The member does not lie in the arena.
func (z *ZSet) Insert(member []byte, score float64, lim ZSetLimits) error {
	if !z.big() {
		if z.Len()+1 <= lim.Entries && len(member) <= lim.Value && len(z.v)+len(member)+64 <= maxPackedBytes {
			return z.insertPacked(member, score)
		}
		if err := z.toTrees(); err != nil {
			return err
		}
	}
	return z.insertBig(member, score)
}

func (z *ZSet) insertPacked(member []byte, score float64) error {
	var num [80]byte
	entry := appendScore(num[:0], score)
	at := z.placeOf(score, member)
	v, err := Splice(z.h, at, 0, listpack.EntrySize(member)+len(entry))
	if err != nil {
		return err
	}
	z.v = v
	z.putPair(at, member, entry)
	listpack.FixHeader(v, 2)
	return nil
}

// putPair writes a member and the entry of its score to a place of the listpack that has room for them.
func (z *ZSet) putPair(at int, member, entry []byte) {
	at += listpack.PutEntry(z.v[at:], member)
	copy(z.v[at:], entry)
}

// placeOf is the position of the first pair of a listpack that is not before the given one.
func (z *ZSet) placeOf(score float64, member []byte) int {
	before := func(at int) bool { return z.comparePair(at, score, member) < 0 }
	if len(z.v) == listpack.EmptySize || before(z.pairBefore(len(z.v)-1)) { // members often come in order
		return len(z.v) - 1
	}
	at, _ := z.searchPacked(before)
	return at
}

func (z *ZSet) insertBig(member []byte, score float64) error {
	m, s, k := z.byMember(), z.byScore(), key{hi: scoreBits(score)}
	at := s.seek(k, member)
	prefix, err := z.prepareRank(&at, k, member)
	if err != nil {
		return err
	}
	if err := s.insertAt(&at, k, member); err != nil {
		return err
	}
	var buf cellBuf
	if err := m.insert(key{hi: uint64(z.sp.memberHash(member))}, prefix, memberCell(&buf, prefix, score)); err != nil {
		at, _ = s.find(k, member)
		_ = s.removeAt(&at)
		return err
	}
	z.noteZero(score)
	return nil
}

// noteZero marks a big set that has a score of -0.
func (z *ZSet) noteZero(score float64) {
	if score == 0 && math.Signbit(score) {
		z.v[minusZeroAt] = 1
	}
}

// toTrees makes a packed set a big one.
func (z *ZSet) toTrees() error {
	v, err := z.loadRanks(0, 0)
	if err == nil {
		z.enc, z.v = EncSkiplist, v
	}
	return err
}

// loadRanks gives the host a new big set, of all members but n from a rank on. It does not free the old one.
func (z *ZSet) loadRanks(rank, n int) (v []byte, err error) {
	l := NewLoader(z.sp, TypeZSet)
	for _, part := range [2][2]int{{0, rank}, {rank + n, z.Len()}} {
		it := z.At(part[0])
		for i := part[0]; i < part[1] && err == nil; i++ {
			err = l.AddScored(it.Member(), it.Score())
			it.Next()
		}
	}
	return l.store(z.h, err)
}

// InsertAll fills an empty sorted set with members that need its trees, several times faster than Insert. at returns
// each of them. It reports false and changes nothing if the set would be packed, a member is repeated, or memory ends.
func (z *ZSet) InsertAll(n int, at func(i int) ([]byte, float64), lim ZSetLimits) bool {
	if n < loadFrom || z.Len() > 0 {
		return false
	}
	packed := 0 // the members that Insert would put into a listpack first
	for ; !z.big() && packed < min(n, lim.Entries); packed++ {
		if m, _ := at(packed); len(m) > lim.Value {
			break
		}
	}
	if packed == n {
		return false
	}
	l := NewLoader(z.sp, TypeZSet)
	var err error
	for i := 0; i < n && err == nil; i++ {
		m, score := at(i)
		if i < packed && score == 0 {
			score = 0 // a listpack stores -0 as 0, as in Redis
		}
		err = l.AddScored(m, score)
	}
	v, err := l.store(z.h, err)
	if err == nil {
		z.enc, z.v = EncSkiplist, v
	}
	return err == nil
}

// SetScore gives a member of the set, whose score is old, another one.
func (z *ZSet) SetScore(member []byte, old, score float64) error {
	if z.big() {
		return z.moveBig(member, old, score)
	}
	var num [80]byte
	entry := appendScore(num[:0], score)
	at := z.packedFind(member)
	end := listpack.Next(z.v, at)
	end += listpack.Size(z.v, end)
	to := at // after a small change, as of a counter
	passesNext := score > old && end < len(z.v)-1 && z.comparePair(end, score, member) < 0
	if passesNext || score < old && at > listpack.HeaderSize && z.comparePair(z.pairBefore(at), score, member) > 0 {
		to = z.placeOf(score, member)
	}
	v, at, err := moveEntries(z.h, at, end-at, to, listpack.EntrySize(member)+len(entry))
	if err != nil {
		return err
	}
	z.v = v
	z.putPair(at, member, entry)
	listpack.FixHeader(v, 0)
	return nil
}

// comparePair compares the pair at at of a listpack with another one.
func (z *ZSet) comparePair(at int, score float64, member []byte) int {
	if s := z.packedScoreAt(at); s != score {
		return cmp.Compare(s, score)
	}
	v := listpack.Get(z.v, at)
	if !v.IsInt {
		return bytes.Compare(v.S, member)
	}
	var digits MemberBuf
	return bytes.Compare(strconv.AppendInt(digits[:0], v.N, 10), member)
}

func (z *ZSet) moveBig(member []byte, old, score float64) error {
	if err := z.prepareMove(member, score); err != nil {
		return err
	}
	m, s := z.byMember(), z.byScore()
	p, _ := z.findMember(&m, member, true)
	if err := m.own(&p); err != nil {
		return err
	}
	if err := s.move(key{hi: scoreBits(old)}, key{hi: scoreBits(score)}, member); err != nil {
		return err
	}
	binary.LittleEndian.PutUint64(m.cell(&p), math.Float64bits(score))
	z.noteZero(score)
	return nil
}

// move gives another key to a cell that is its own name. After an error nothing is changed.
func (t *tree) move(old, k key, cell []byte) error {
	from, _ := t.find(old, cell)
	if t.rekey(&from, k, cell) {
		return nil
	}
	to := t.seek(k, cell)
	inPlace := len(cell) <= maxInline && to.l.head().epoch >= t.sp.floor.Load()
	switch {
	case inPlace && to.l == from.l:
		if to.i > from.i {
			to.i--
		}
		t.sh.remove(to.l, from.i, 1)
		t.sh.insert(to.l, to.i, k, inline{b: cell})
		t.lowerAbove(&to, to.h, t.childKey(to.l))
		return nil
	case inPlace && t.editOne(&to, k, inline{b: cell}, 1): // which leaves from valid
	default:
		if err := t.insertAt(&to, k, cell); err != nil {
			return err
		}
		from, _ = t.find(old, cell)
	}
	err := t.removeAt(&from)
	if err != nil {
		to, _ = t.find(k, cell)
		_ = t.removeAt(&to)
	}
	return err
}

// rekey gives the cell at a position another key, if it stays between the same
// neighbours in its leaf and no snapshot needs that. The cell's name is name.
func (t *tree) rekey(p *position, k key, name []byte) bool {
	l := p.l
	if p.i == 0 || p.i+1 >= l.len() || l.head().epoch < t.sp.floor.Load() {
		return false
	}
	prev, next := t.sh.key(l, p.i-1), t.sh.key(l, p.i+1)
	if !prev.less(k) && (prev != k || bytes.Compare(t.sh.name(t.cellOf(l, p.i-1)), name) >= 0) {
		return false
	}
	if !k.less(next) && (next != k || bytes.Compare(name, t.sh.name(t.cellOf(l, p.i+1))) >= 0) {
		return false
	}
	t.sh.setKey(l, p.i, k)
	return true
}

// Remove takes a member out and reports whether it was there. After an error
// nothing is changed.
func (z *ZSet) Remove(member []byte) (removed bool, err error) {
	if !z.big() {
		at := z.packedFind(member)
		if at < 0 {
			return false, nil
		}
		return true, z.removePacked(at, 1)
	}
	m := z.byMember()
	p, found := z.findMember(&m, member, false)
	if !found {
		return false, nil
	}
	// Removal from a leaf that no snapshot needs cannot fail, so the trees cannot end up different.
	if err := m.ownLeaf(&p); err != nil {
		return false, err
	}
	score := cellScore(m.cell(&p))
	s := z.byScore()
	q, _ := s.find(key{hi: scoreBits(score)}, member)
	if err := s.removeAt(&q); err != nil {
		return false, err
	}
	return true, m.removeAt(&p)
}

// removePacked takes n pairs out, from the one at at on.
func (z *ZSet) removePacked(at, n int) error {
	end := at
	for range 2 * n {
		end += listpack.Size(z.v, end)
	}
	v, err := Splice(z.h, at, end-at, 0)
	if err != nil {
		return err
	}
	listpack.FixHeader(v, -2*n)
	z.v = v
	return nil
}

// isCheaperToReload reports whether new trees for the rest of a big set cost less than the removal of n members. The
// rest is in memory twice for a moment, so its members must be few, and short enough to lie in leaves.
func (z *ZSet) isCheaperToReload(n int) bool {
	left, hasBlobs := z.Len()-n, z.byScore().r.blobs != 0
	return n >= loadFrom && left <= min(n, batchCells) && !hasBlobs
}

// RemoveRange takes n members out, from number rank on. If it fails the first of
// them are gone.
func (z *ZSet) RemoveRange(rank, n int) error {
	if n <= 0 {
		return nil
	}
	if !z.big() {
		return z.removePacked(listpack.Seek(z.v, 2*rank), n)
	}
	if z.isCheaperToReload(n) {
		dead := Detach(z.sp, TypeZSet, EncSkiplist, z.v)
		if v, err := z.loadRanks(rank, n); err == nil {
			z.v = v
			dead.Free(maxInt)
			return nil
		}
	}
	m, s := z.byMember(), z.byScore()
	for n > 0 {
		p := s.at(rank)
		if err := s.ownLeaf(&p); err != nil { // see Remove
			return err
		}
		some := min(n, p.l.len()-p.i)
		for i := range some {
			member := s.cellOf(p.l, p.i+i)
			q, _ := z.findMember(&m, member, true)
			if err := m.removeAt(&q); err != nil {
				_ = s.removeRange(rank, i)
				return err
			}
		}
		if err := s.removeRange(rank, some); err != nil {
			return err
		}
		n -= some
	}
	return nil
}

// Pack makes a big set a packed one if it is within the limits, as Redis does
// with the results of commands that store one. longest is the length of its
// longest member.
func (z *ZSet) Pack(longest int, lim ZSetLimits) error {
	if !z.big() || z.Len() > lim.Entries || longest > lim.Value {
		return nil
	}
	lp := listpack.AppendEmpty(nil)[:listpack.HeaderSize]
	n := 0
	it := z.At(0)
	for ; it.Valid(); it.Next() {
		lp = appendScore(listpack.AppendEntry(lp, it.Member()), it.Score())
		n++
	}
	lp = append(lp, 0xFF)
	listpack.FixHeader(lp, 2*n)
	if len(lp) > maxPackedBytes {
		return nil
	}
	dead := Detach(z.sp, TypeZSet, EncSkiplist, z.v)
	v, err := z.h.Resize(len(lp))
	if err != nil {
		return err
	}
	copy(v, lp)
	z.h.SetEncoding(EncListpack)
	z.enc, z.v = EncListpack, v
	dead.Free(maxInt)
	return nil
}
