package set

import (
	"math"
	"slices"

	"clusternode/internal/command/core"
	"clusternode/object"
	"clusternode/resp"
)

// costOfSets is the cost of a command that reads all its sets.
func costOfSets(c *core.Ctx) int64 {
	total := 0
	for i := range c.Keys {
		total += core.SetLen(&c.Keys[i])
	}
	return int64(total) * core.NanosPerMerged
}

// readSets looks keys up for reading and wants sets; missing is how many do not
// exist. A set that does not exist is an empty one. ok is false after an error
// was replied, for the first key that holds something else.
func readSets(c *core.Ctx, keys []core.Key) (sets []object.Set, missing int, ok bool) {
	expired := c.Stats.Expired
	sets = make([]object.Set, len(keys))
	for i := range keys {
		s, exists, ok := readSet(c, &keys[i])
		if !ok {
			return nil, 0, false
		}
		if !exists {
			missing++
			s = object.EmptySet
		}
		sets[i] = s
	}
	if c.Stats.Expired != expired { // keys were removed, so that the first ones may have moved
		for i := range keys {
			k := &keys[i]
			if e := k.Part.Find(k.Hash, k.Bytes); e.Exists() {
				sets[i] = core.SetOf(k, e)
			}
		}
	}
	return sets, missing, true
}

// smallestFirst orders sets for an intersection.
func smallestFirst(sets []object.Set) {
	slices.SortStableFunc(sets, func(a, b object.Set) int { return a.Len() - b.Len() })
}

func sinter(c *core.Ctx) {
	sets, missing, ok := readSets(c, c.Keys)
	if !ok {
		return
	}
	list := core.NewBulkList(c.W)
	if missing == 0 {
		smallestFirst(sets)
		object.IntersectSets(sets, func(m []byte) bool { list.Add(m); return true })
	}
	list.CloseSet()
}

func sintercard(c *core.Ctx) {
	numKeys, ok := core.IntBetween(c, c.Args[1], 1, math.MaxInt64, "ERR numkeys should be greater than 0")
	if !ok {
		return
	}
	if numKeys > int64(len(c.Args)-2) {
		c.W.Error("ERR Number of keys can't be greater than number of args")
		return
	}
	limit := int64(0)
	for i := 2 + int(numKeys); i < len(c.Args); i += 2 {
		if i+1 == len(c.Args) || !core.EqualFold(c.Args[i], "limit") {
			c.W.Error(resp.ErrSyntax)
			return
		}
		if limit, ok = core.IntBetween(c, c.Args[i+1], 0, math.MaxInt64, "ERR LIMIT can't be negative"); !ok {
			return
		}
	}
	sets, missing, ok := readSets(c, c.Keys)
	if !ok {
		return
	}
	n := int64(0)
	if missing == 0 {
		smallestFirst(sets)
		object.IntersectSets(sets, func([]byte) bool { n++; return n != limit })
	}
	c.W.Int(n)
}

func sunion(c *core.Ctx) {
	sets, _, ok := readSets(c, c.Keys)
	if !ok {
		return
	}
	list := core.NewBulkList(c.W)
	add := func(m []byte) bool { list.Add(m); return true }
	lim := setLimits(c)
	if !object.PackedUnion(sets, lim) {
		object.UnionSets(sets, add)
		list.CloseSet()
		return
	}
	// Packed as Redis does it, so that integers come in their order and the
	// others as they stand in the sets.
	b := newResult(c, object.EncIntset)
	if err := b.AddUnion(sets); err == nil {
		b.Set().Each(add)
	} else { // the limits were lowered and there is no memory for a tree
		object.UnionSets(sets, add)
	}
	_, v := b.Value()
	c.KeepScratch(v)
	b.Discard()
	list.CloseSet()
}

func sdiff(c *core.Ctx) {
	if sets, _, ok := readSets(c, c.Keys); ok {
		list := core.NewBulkList(c.W)
		object.SubtractSets(sets, func(m []byte) bool { list.Add(m); return true })
		list.CloseSet()
	}
}

func sinterstore(c *core.Ctx) {
	sets, missing, ok := readSets(c, c.Keys[1:])
	if !ok {
		return
	}
	b := newResult(c, object.EncListpack)
	var err error
	if missing == 0 {
		smallestFirst(sets)
		if sets[0].Encoding() == object.EncIntset {
			b = newResult(c, object.EncIntset)
		}
		err = b.AddEach(func(add func([]byte) bool) { object.IntersectSets(sets, add) })
		b.PackIntegers()
	}
	storeResult(c, "sinterstore", b, err)
}

func sunionstore(c *core.Ctx) {
	if sets, _, ok := readSets(c, c.Keys[1:]); ok {
		b := newResult(c, object.EncIntset)
		storeResult(c, "sunionstore", b, b.AddUnion(sets))
	}
}

func sdiffstore(c *core.Ctx) {
	sets, _, ok := readSets(c, c.Keys[1:])
	if !ok {
		return
	}
	b := newResult(c, object.DifferenceEncoding(sets, setLimits(c)))
	err := b.AddEach(func(add func([]byte) bool) { object.SubtractSets(sets, add) })
	storeResult(c, "sdiffstore", b, err)
}

// newResult begins the set that the first key will hold.
func newResult(c *core.Ctx, start object.Encoding) *object.SetBuilder {
	b := core.SetBuilder(c)
	b.Begin(c.Keys[0].Part.Space(), setLimits(c), start, c.Scratch())
	return b
}

// storeResult stores a set in the first key, or deletes the key if the set is
// empty, and replies how many members there are. err is why the set could not
// be made.
func storeResult(c *core.Ctx, event string, b *object.SetBuilder, err error) {
	k := &c.Keys[0]
	n := b.Len()
	switch {
	case err != nil:
		b.Discard()
		c.W.Error(resp.ErrOOM)
		return
	case n == 0:
		core.DeleteKey(c, k)
	case !putSet(c, k, event, b, false):
		return
	}
	c.W.Int(int64(n))
}
