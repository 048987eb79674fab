package object

import (
	"bytes"

	"clusternode/internal/encoding/keysort"
)

// ZSetBuilder makes the value of a sorted set before there is an entry for it.
// Until it is in one, a builder that is not needed any more is discarded: it may
// have blocks.
type ZSetBuilder struct {
	host buffer
	set  ZSet
	lim  ZSetLimits
}

// NewZSetBuilder begins a sorted set in the space of its future key, for about n
// members of up to longest bytes; 0 if that is not known.
func NewZSetBuilder(sp *Space, lim ZSetLimits, n, longest int) *ZSetBuilder {
	b := &ZSetBuilder{lim: lim}
	enc, v := EmptyZSet(nil, nil, n, lim)
	if longest > lim.Value {
		enc, v = EncSkiplist, make([]byte, ZSetTreesSize)
	}
	b.host = buffer{sp, enc, v}
	b.set = OpenZSet(&b.host)
	return b
}

// Len is the number of members.
func (b *ZSetBuilder) Len() int { return b.set.Len() }

// Set is what there is so far.
func (b *ZSetBuilder) Set() *ZSet { return &b.set }

// Add adds a member that the set does not have, and that does not lie in the
// arena.
func (b *ZSetBuilder) Add(member []byte, score float64) error {
	return b.set.Insert(member, score, b.lim)
}

// AddSorted adds n different members, which at returns in the order of a sorted set. They do not lie in the arena.
func (b *ZSetBuilder) AddSorted(n int, at func(i int) (member []byte, score float64)) error {
	loads := b.set.big() && b.set.Len() == 0 && n <= MaxLen
	for i := 0; i < n && loads; i++ {
		m, _ := at(i)
		loads = scoreSize+len(m) <= maxInline
	}
	if loads {
		return b.set.load(n, at)
	}
	for i := range n {
		if err := b.Add(at(i)); err != nil {
			return err
		}
	}
	return nil
}

// load builds both trees of an empty big set. After an error the set is only fit to be freed.
func (z *ZSet) load(n int, at func(i int) ([]byte, float64)) error {
	if err := z.loadByScore(n, at); err != nil {
		return err
	}
	member := func(i int) []byte { m, _ := at(i); return m }
	byHash := keysort.Get()
	defer keysort.Put(byHash)
	for i := range n {
		byHash.Add(uint64(z.sp.memberHash(member(i))))
	}
	byHash.Sort(func(i, j int) int { return bytes.Compare(member(i), member(j)) })
	order := byHash.Items
	stored := func(i int) (prefix []byte, score float64) {
		m, score := at(i)
		if !isLong(m) {
			return m, score
		}
		if earlier, same := at(max(i-1, 0)); i > 0 && same == score {
			return m[:prefixAfter(earlier, m)], score
		}
		return nil, score
	}
	size := func(i int) int { prefix, _ := stored(order[i].Index); return scoreSize + len(prefix) }
	var buf cellBuf
	byMember := z.byMember()
	return byMember.load(sortedCells{n, size, func(i int) (key, inline) {
		prefix, score := stored(order[i].Index)
		return key{hi: order[i].Key}, inline{b: memberCell(&buf, prefix, score)}
	}})
}

func (z *ZSet) loadByScore(n int, at func(i int) ([]byte, float64)) error {
	t := z.byScore()
	return t.load(sortedCells{n, func(i int) int { m, _ := at(i); return len(m) }, func(i int) (key, inline) {
		m, score := at(i)
		if isLong(m) {
			z.v[hasLongAt] = 1
		}
		z.noteZero(score)
		return key{hi: scoreBits(score)}, inline{b: m}
	}})
}

// Value is the encoding and the value for the entry, which owns them then.
func (b *ZSetBuilder) Value() (Encoding, []byte) { return b.host.enc, b.host.v }

// Discard frees what was made.
func (b *ZSetBuilder) Discard() { Detach(b.host.sp, TypeZSet, b.host.enc, b.host.v).Free(maxInt) }
