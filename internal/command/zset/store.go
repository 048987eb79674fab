package zset

import (
	"slices"
	"strings"
	"unsafe"

	"clusternode/internal/command/core"
	"clusternode/internal/encoding/keysort"
	"clusternode/keyspace"
	"clusternode/object"
	"clusternode/resp"
)

// WordZadd appears in effects, spelled as Redis replicates it.
var WordZadd = []byte("zadd")

// A sorted set that a command stores is made before its target is touched, which
// may be one of the sources.

// Scored is a member with its score, on the Go heap.
type Scored struct {
	Member string
	Score  float64
}

// bytes are the member's, not to be changed.
func (s *Scored) bytes() []byte { return unsafe.Slice(unsafe.StringData(s.Member), len(s.Member)) }

var scoredWorkspaces core.WorkspacePool[Scored]

// addScored appends a copy of a member to w.items, and returns the copy.
func addScored(w *core.Workspace[Scored], member []byte, score float64) string {
	kept := w.Keep(member)
	w.Items = append(w.Items, Scored{unsafe.String(unsafe.SliceData(kept), len(kept)), score})
	return w.Items[len(w.Items)-1].Member
}

// SortScored puts members into the order of a sorted set.
func SortScored(list []Scored) {
	keysort.Slice(list, func(s *Scored) uint64 { return keysort.FloatKey(s.Score) },
		func(a, b *Scored) int { return strings.Compare(a.Member, b.Member) })
}

// storeZSet replaces what the key holds by a sorted set that a builder has made,
// or deletes the key if that is empty, and replies how many members there are.
func storeZSet(c *core.Ctx, k *core.Key, event string, b *object.ZSetBuilder, err error) {
	n := b.Len()
	switch {
	case err != nil:
		b.Discard()
		c.W.Error(resp.ErrOOM)
		return
	case n == 0:
		b.Discard()
		core.DeleteKey(c, k)
		c.W.Int(0)
		return
	}
	enc, v := b.Value()
	if core.PutResult(c, k, keyspace.TypeZSet, enc, v) != nil {
		b.Discard()
		c.W.Error(resp.ErrOOM)
		return
	}
	c.Changed(k)
	c.Notify(core.NotifyZSet, event, k)
	c.W.Int(int64(n))
}

// StoreScored is storeZSet of a list of members, sorted, all different.
func StoreScored(c *core.Ctx, k *core.Key, event string, list []Scored) {
	longest := 0
	for i := range list {
		longest = max(longest, len(list[i].Member))
	}
	b := object.NewZSetBuilder(k.Part.Space(), zsetLimits(c), len(list), longest)
	err := b.AddSorted(len(list), func(i int) ([]byte, float64) { return list[i].bytes(), list[i].Score })
	storeZSet(c, k, event, b, err)
}

// PropagateScored replicates a stored result as DEL and ZADD in place of the command,
// whose options older replicas do not know.
func PropagateScored(c *core.Ctx, k *core.Key, list []Scored) {
	if !c.Propagates() {
		return
	}
	c.PropagateNothing()
	c.Propagate(k.DB, core.ServerDelCommand(c), k.Bytes)
	for part := range slices.Chunk(list, 1024) {
		c.PropagateHead(k.DB, 2+2*len(part))
		c.PropagateArg(WordZadd)
		c.PropagateArg(k.Bytes)
		for i := range part {
			c.PropagateArg(resp.AppendDouble(core.NumberBuffer(c), part[i].Score))
			c.PropagateArg(part[i].bytes())
		}
	}
}

// storeRange is ZRANGESTORE of the members [from, to).
func storeRange(c *core.Ctx, z *object.ZSet, from, to int) {
	w := scoredWorkspaces.Get()
	defer scoredWorkspaces.Put(w)
	if from < to {
		w.Items = slices.Grow(w.Items, to-from)
		it := z.At(from)
		for range to - from {
			addScored(w, it.Member(), it.Score())
			it.Next()
		}
	}
	StoreScored(c, &c.Keys[0], "zrangestore", w.Items)
}
