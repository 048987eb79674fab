package set

import (
	"math"
	"slices"

	"clusternode/internal/command/core"
	"clusternode/keyspace"
	"clusternode/object"
	"clusternode/resp"
)

// wordSrem appears in effects, spelled as Redis replicates it.
var wordSrem = []byte("SREM")

func costOfSpop(c *core.Ctx) int64 {
	if len(c.Args) != 3 {
		return 0
	}
	return core.CostOfCount(c, core.SetLen(&c.Keys[0]))
}

func costOfSrandmember(c *core.Ctx) int64 { return costOfSpop(c) }

func srandmember(c *core.Ctx) {
	switch len(c.Args) {
	case 2:
		s, exists, ok := readSet(c, &c.Keys[0])
		switch {
		case !ok:
		case !exists:
			c.W.Null()
		default:
			var buf object.MemberBuf
			c.W.Bulk(s.At(c.Rand.IntN(s.Len()), &buf))
		}
	case 3:
		srandmemberCount(c)
	default:
		c.W.Error(resp.ErrSyntax)
	}
}

func srandmemberCount(c *core.Ctx) {
	count, ok := core.IntBetween(c, c.Args[2], -math.MaxInt64, math.MaxInt64, "")
	if !ok {
		return
	}
	s, exists, ok := readSet(c, &c.Keys[0])
	if !ok {
		return
	}
	switch {
	case !exists || count == 0:
		c.W.Array(0)
	case count < 0:
		pickRepeated(c, &s, -count, core.MaxRandomReply)
	default:
		n := s.Len()
		count := int(min(count, int64(n)))
		c.W.Array(count)
		if count == n {
			bulkMembers(c, &s)
			return
		}
		eachPicked(c, &s, count, func(_ int, m []byte) { c.W.Bulk(m) })
	}
}

// pickRepeated replies count members, each picked among all, or an error if
// they are more than limit bytes.
func pickRepeated(c *core.Ctx, s *object.Set, count int64, limit int) {
	if count > int64(limit)/6 { // "$0", two line ends: the shortest element
		c.W.Error(core.ErrRandomReply)
		return
	}
	mark, dropped := len(c.W.Buf), c.W.Dropped
	c.W.Array(int(count))
	pick := s.Picker()
	n := s.Len()
	for ; count > 0 && c.W.Dropped == dropped; count-- {
		c.W.Bulk(pick.At(c.Rand.IntN(n)))
		if len(c.W.Buf)-mark > limit {
			c.W.Error(core.ErrRandomReply)
			core.DropReply(c, mark)
			return
		}
	}
}

// eachPicked calls f with count different members, in the order of the set; all
// subsets of that size are equally likely.
func eachPicked(c *core.Ctx, s *object.Set, count int, f func(i int, m []byte)) {
	n := s.Len()
	if s.Encoding() != object.EncListpack && count < n/8 {
		pick := s.Picker()
		for _, i := range core.PickIndexes(c.Rand, n, count) {
			f(int(i), pick.At(int(i)))
		}
		return
	}
	// One walk, in which each member is taken with the chance that it has given
	// how many are still wanted among how many (Knuth's selection sampling).
	i := 0
	it := s.Iter()
	for ; count > 0 && it.Next(); i++ {
		if c.Rand.IntN(n-i) < count {
			f(i, it.Member())
			count--
		}
	}
}

func spop(c *core.Ctx) {
	switch len(c.Args) {
	case 2:
		spopOne(c)
	case 3:
		spopCount(c)
	default:
		c.W.Error(resp.ErrSyntax)
	}
}

func spopOne(c *core.Ctx) {
	k := &c.Keys[0]
	cell, ok := c.OpenAs(k, keyspace.TypeSet)
	if !ok {
		return
	}
	if cell == nil {
		c.W.Null()
		return
	}
	s := object.OpenSet(cell)
	mark := len(c.W.Buf)
	i := c.Rand.IntN(s.Len())
	var buf object.MemberBuf
	member := s.At(i, &buf)
	c.W.Bulk(member)
	c.Rewrite(wordSrem, k.Bytes, member)
	if err := s.RemoveAt(i); err != nil {
		c.W.Error(resp.ErrOOM)
		core.DropReply(c, mark)
		return
	}
	removedMembers(c, k, "spop", &s, 1)
}

func spopCount(c *core.Ctx) {
	count, ok := core.IntBetween(c, c.Args[2], 0, math.MaxInt64, "ERR value is out of range, must be positive")
	if !ok {
		return
	}
	k := &c.Keys[0]
	cell, ok := c.OpenAs(k, keyspace.TypeSet)
	if !ok {
		return
	}
	if cell == nil || count == 0 {
		c.W.Set(0)
		return
	}
	s := object.OpenSet(cell)
	n := s.Len()
	if count >= int64(n) {
		c.W.Set(n)
		bulkMembers(c, &s)
		core.CollectionChanged(c, k, core.NotifySet, "spop", true)
		c.Dirty(n - 1)
		c.Rewrite(core.ServerDelCommand(c), k.Bytes)
		return
	}
	popSome(c, k, &s, int(count))
}

// propagatedMembers is how many members one SREM in the stream names at most.
const propagatedMembers = 1024

// poppedMembers are the members that SPOP has taken, for the stream: the names are
// copied when they come.
type poppedMembers struct {
	names []byte
	ends  []int
}

func recordPopped(c *core.Ctx, p *poppedMembers, member []byte) {
	if c.Propagates() {
		p.names = append(p.names, member...)
		p.ends = append(p.ends, len(p.names))
	}
}

// propagatePopped makes the effects of SPOP of some members.
func propagatePopped(c *core.Ctx, k *core.Key, p *poppedMembers) {
	c.PropagateNothing()
	from := 0
	for len(p.ends) > 0 {
		n := min(len(p.ends), propagatedMembers)
		c.PropagateHead(k.DB, 2+n)
		c.PropagateArg(wordSrem)
		c.PropagateArg(k.Bytes)
		for _, end := range p.ends[:n] {
			c.PropagateArg(p.names[from:end])
			from = end
		}
		p.ends = p.ends[n:]
	}
}

// rebuildShare is the part of a big set, one in so many, from which on popping
// it makes a new tree of the rest instead of taking members out.
const rebuildShare = 4

// rebuilds reports whether a new set of the rest costs less than removing count members one by one. Each removal moves
// the tail of a packed set, and in a listpack it also walks to the member.
func rebuilds(s *object.Set, count int) bool {
	const fromListpack, fromIntset = 8, 512
	switch s.Encoding() {
	case object.EncListpack:
		return count > fromListpack || count >= s.Len()/rebuildShare
	case object.EncIntset:
		return count > fromIntset
	}
	return count >= s.Len()/rebuildShare
}

// popSome pops fewer members than the set has. If so few stay that Redis would
// make a new set of them, the new one is packed if it can be.
func popSome(c *core.Ctx, k *core.Key, s *object.Set, count int) {
	n := s.Len()
	keep := n - count
	switch {
	case keep*5 <= count:
		start := s.Encoding()
		if start == object.EncHashtable {
			start = object.EncListpack
		}
		popRebuild(c, k, s, count, start, setLimits(c))
	case rebuilds(s, count):
		popRebuild(c, k, s, count, s.Encoding(), keptEncoding)
	default:
		popEach(c, k, s, count)
	}
}

// keptEncoding are limits that no set exceeds by losing members.
var keptEncoding = object.SetLimits{Intset: math.MaxInt, Listpack: math.MaxInt, Value: math.MaxInt}

// popRebuild replies count members and makes a new value, of the encoding enc
// at first, of the others.
func popRebuild(c *core.Ctx, k *core.Key, s *object.Set, count int, enc object.Encoding, lim object.SetLimits) {
	mark := len(c.W.Buf)
	c.W.Set(count)
	n := s.Len()
	b := core.SetBuilder(c)
	b.Begin(k.Part.Space(), lim, enc, c.Scratch())
	var popped poppedMembers
	err := b.AddEach(func(keep func([]byte) bool) {
		it := s.Iter()
		for i := 0; it.Next(); i++ {
			if c.Rand.IntN(n-i) < count {
				c.W.Bulk(it.Member())
				recordPopped(c, &popped, it.Member())
				count--
			} else if !keep(it.Member()) {
				return
			}
		}
	})
	if err != nil {
		b.Discard()
		c.W.Error(resp.ErrOOM)
		core.DropReply(c, mark)
		return
	}
	if putSet(c, k, "spop", b, true) {
		propagatePopped(c, k, &popped)
		c.Dirty(n - b.Len() - 1)
	} else {
		core.DropReply(c, mark)
	}
}

// popEach takes members out of a set one by one, the last first, so that
// the numbers of the others stay.
func popEach(c *core.Ctx, k *core.Key, s *object.Set, count int) {
	list := core.NewBulkList(c.W)
	picked := core.PickIndexes(c.Rand, s.Len(), count)
	var popped poppedMembers
	s.BeginEdits(count)
	for _, i := range slices.Backward(picked) {
		mark := len(c.W.Buf)
		var buf object.MemberBuf
		member := s.At(int(i), &buf)
		c.W.Bulk(member)
		recordPopped(c, &popped, member)
		if err := s.RemoveAt(int(i)); err != nil { // what is popped stays so
			c.W.Buf = c.W.Buf[:mark]
			popped.ends = popped.ends[:max(len(popped.ends)-1, 0)]
			break
		}
		list.Len++
	}
	_ = s.EndEdits() // the set has only shrunk
	if list.Len == 0 {
		c.W.Error(resp.ErrOOM)
		return
	}
	list.CloseSet()
	propagatePopped(c, k, &popped)
	removedMembers(c, k, "spop", s, list.Len)
}
