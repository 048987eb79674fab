package object

import (
	"bytes"
	"encoding/binary"
	"math"
)

// A cell of the tree by member has a score and a short member. A long member is stored only in the
// tree by score. Its cell by member has a prefix of it, which is so long that the member is the
// first with its score that is not before the prefix. The prefix is empty unless an earlier member
// has the same score.
//
// Removing a member or lengthening a prefix keeps all prefixes valid. Before a member takes a place
// in the tree by score, prepareRank lengthens the prefix of its successor.

const (
	// maxShortMember is about the length at which two copies would take more memory than Redis needs.
	maxShortMember = 32
	// longBit is set in the keys of long members. Cells with the same such key have no order.
	longBit = 1
	// hasLongAt is the byte of the value that tells whether the set may have long members.
	hasLongAt = minusZeroAt + 1
)

func isLong(member []byte) bool { return len(member) > maxShortMember }

func (z *ZSet) hasLong() bool { return z.v[hasLongAt] != 0 }

// memberHash is the key of a member in the tree by member.
func (s *Space) memberHash(member []byte) uint32 {
	if isLong(member) {
		return s.Hash(member) | longBit
	}
	return s.Hash(member) &^ longBit
}

// cellBuf is room for most cells by member.
type cellBuf [scoreSize + 128]byte

func memberCell(buf *cellBuf, prefix []byte, score float64) []byte {
	cell := binary.LittleEndian.AppendUint64(buf[:0], math.Float64bits(score))
	return append(cell, prefix...)
}

// memberOf returns the member that a cell by member with the given key stands for.
func (z *ZSet) memberOf(hash uint64, cell []byte) []byte {
	if hash&longBit == 0 {
		return cell[scoreSize:]
	}
	s := z.byScore()
	p, _ := s.find(key{hi: scoreBits(cellScore(cell))}, cell[scoreSize:])
	return s.cell(&p)
}

// findMember returns the position of a member in the tree by member, m. If the caller knows that
// the member is present, the search usually need not consult the tree by score.
func (z *ZSet) findMember(m *tree, member []byte, present bool) (p position, found bool) {
	k := key{hi: uint64(z.sp.memberHash(member))}
	if !isLong(member) {
		return m.find(k, member)
	}
	for p, _ = m.find(k, nil); p.valid() && m.key(&p) == k; m.next(&p) {
		lastCandidate := p.i+1 < p.l.len() && m.sh.key(p.l, p.i+1) != k
		if present && lastCandidate || bytes.Equal(z.memberOf(k.hi, m.cell(&p)), member) {
			return p, true
		}
	}
	return p, false
}

// prefixAfter returns the length of the shortest prefix of member that sorts after an earlier member.
func prefixAfter(earlier, member []byte) int {
	n := 0
	for n < len(earlier) && n < len(member) && earlier[n] == member[n] {
		n++
	}
	return min(n+1, len(member))
}

// prepareRank prepares for a member to be inserted with key k at a position of the tree by score,
// which it does not change. It returns the prefix that the member needs there.
func (z *ZSet) prepareRank(at *position, k key, member []byte) (prefix []byte, err error) {
	if isLong(member) {
		z.v[hasLongAt] = 1
	}
	if !z.hasLong() {
		return member, nil
	}
	s, before, after, n := z.byScore(), *at, *at, 0
	if s.prev(&before) && s.key(&before) == k {
		n = prefixAfter(s.cell(&before), member)
	}
	if (after.valid() || s.nextLeaf(&after)) && s.key(&after) == k {
		next := s.cell(&after)
		if need := prefixAfter(member, next); need > n { // otherwise it already needs as much
			err = z.lengthenPrefix(next, need)
		}
	}
	if !isLong(member) {
		return member, err
	}
	return member[:n], err
}

// lengthenPrefix makes the cell of a present member have at least n bytes of it.
func (z *ZSet) lengthenPrefix(member []byte, n int) error {
	if n == 0 || !isLong(member) {
		return nil
	}
	m := z.byMember()
	p, _ := z.findMember(&m, member, true)
	cell := m.cell(&p)
	if len(cell) >= scoreSize+n {
		return nil
	}
	var buf cellBuf
	return m.replaceAt(&p, memberCell(&buf, member[:n], cellScore(cell)))
}

// prepareMove is prepareRank for a present member that is about to get another score.
func (z *ZSet) prepareMove(member []byte, score float64) error {
	if !z.hasLong() {
		return nil
	}
	s, k := z.byScore(), key{hi: scoreBits(score)}
	at := s.seek(k, member)
	prefix, err := z.prepareRank(&at, k, member)
	if err != nil {
		return err
	}
	return z.lengthenPrefix(member, len(prefix))
}
