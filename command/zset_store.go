package command

import (
	"slices"
	"strings"
	"unsafe"

	"clusternode/keyspace"
	"clusternode/object"
	"clusternode/resp"
)

// A sorted set that a command stores is made before its target is touched, which
// may be one of the sources.

// scored is a member with its score, on the Go heap.
type scored struct {
	member string
	score  float64
}

// bytes are the member's, not to be changed.
func (s *scored) bytes() []byte { return unsafe.Slice(unsafe.StringData(s.member), len(s.member)) }

// sortScored puts members into the order of a sorted set.
func sortScored(list []scored) {
	slices.SortFunc(list, func(a, b scored) int {
		switch {
		case a.score < b.score:
			return -1
		case a.score > b.score:
			return 1
		}
		return strings.Compare(a.member, b.member)
	})
}

// storeZSet replaces what the key holds by a sorted set that a builder has made,
// or deletes the key if that is empty, and replies how many members there are.
func (c *Ctx) storeZSet(k *Key, event string, b *object.ZSetBuilder, err error) {
	n := b.Len()
	switch {
	case err != nil:
		b.Discard()
		c.W.Error(resp.ErrOOM)
		return
	case n == 0:
		b.Discard()
		c.delete(k)
		c.W.Int(0)
		return
	}
	enc, v := b.Value()
	if c.putResult(k, keyspace.TypeZSet, enc, v) != nil {
		b.Discard()
		c.W.Error(resp.ErrOOM)
		return
	}
	c.Changed(k)
	c.Notify(NotifyZSet, event, k)
	c.W.Int(int64(n))
}

// storeScored is storeZSet of a list of members, sorted, all different.
func (c *Ctx) storeScored(k *Key, event string, list []scored) {
	longest := 0
	for i := range list {
		longest = max(longest, len(list[i].member))
	}
	b := object.NewZSetBuilder(k.Part.Space(), c.zsetLimits(), len(list), longest)
	err := b.AddSorted(len(list), func(i int) ([]byte, float64) { return list[i].bytes(), list[i].score })
	c.storeZSet(k, event, b, err)
}

// propagateScored replicates a stored result as DEL and ZADD in place of the command,
// whose options older replicas do not know.
func (c *Ctx) propagateScored(k *Key, list []scored) {
	if !c.Propagates() {
		return
	}
	c.PropagateNothing()
	c.Propagate(k.DB, c.serverDelWord(), k.Bytes)
	for part := range slices.Chunk(list, 1024) {
		c.PropagateHead(k.DB, 2+2*len(part))
		c.PropagateArg(wordZadd)
		c.PropagateArg(k.Bytes)
		for i := range part {
			c.PropagateArg(resp.AppendDouble(c.num[:0], part[i].score))
			c.PropagateArg(part[i].bytes())
		}
	}
}

// storeRange is ZRANGESTORE of the members [from, to).
func (c *Ctx) storeRange(z *object.ZSet, from, to int) {
	w := newWorkspace()
	defer w.release()
	if from < to {
		w.scored = slices.Grow(w.scored, to-from)
		it := z.At(from)
		for range to - from {
			w.addScored(it.Member(), it.Score())
			it.Next()
		}
	}
	c.storeScored(&c.Keys[0], "zrangestore", w.scored)
}
