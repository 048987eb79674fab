package list

import (
	"clusternode/internal/command/core"
	"clusternode/keyspace"
	"clusternode/object"
	"clusternode/resp"
)

// Specs are the commands on lists that do not wait.
var Specs = []*core.Spec{
	{Name: "lpush", Arity: -3, Flags: core.Write | core.DenyOOM | core.Fast, Cats: core.CatList,
		Keys: []core.KeySpec{core.One(1, core.KeyRW|core.KeyInsert)}, Cost: costOfElements,
		Handler: func(c *core.Ctx) { listPush(c, true, false) }},
	{Name: "rpush", Arity: -3, Flags: core.Write | core.DenyOOM | core.Fast, Cats: core.CatList,
		Keys: []core.KeySpec{core.One(1, core.KeyRW|core.KeyInsert)}, Cost: costOfElements,
		Handler: func(c *core.Ctx) { listPush(c, false, false) }},
	{Name: "lpushx", Arity: -3, Flags: core.Write | core.DenyOOM | core.Fast, Cats: core.CatList,
		Keys: []core.KeySpec{core.One(1, core.KeyRW|core.KeyInsert)}, Cost: costOfElements,
		Handler: func(c *core.Ctx) { listPush(c, true, true) }},
	{Name: "rpushx", Arity: -3, Flags: core.Write | core.DenyOOM | core.Fast, Cats: core.CatList,
		Keys: []core.KeySpec{core.One(1, core.KeyRW|core.KeyInsert)}, Cost: costOfElements,
		Handler: func(c *core.Ctx) { listPush(c, false, true) }},
	{Name: "linsert", Arity: 5, Flags: core.Write | core.DenyOOM, Cats: core.CatList,
		Keys: []core.KeySpec{core.One(1, core.KeyRW|core.KeyInsert)}, Cost: costOfList, Handler: linsert},
	{Name: "lset", Arity: 4, Flags: core.Write | core.DenyOOM, Cats: core.CatList,
		Keys: []core.KeySpec{core.One(1, core.KeyRW|core.KeyUpdate)}, Handler: lset},

	{Name: "lpop", Arity: -2, Flags: core.Write | core.Fast, Cats: core.CatList,
		Keys: []core.KeySpec{core.One(1, core.KeyRW|core.KeyAccess|core.KeyDelete)}, Cost: costOfPop,
		Handler: func(c *core.Ctx) { listPop(c, true) }},
	{Name: "rpop", Arity: -2, Flags: core.Write | core.Fast, Cats: core.CatList,
		Keys: []core.KeySpec{core.One(1, core.KeyRW|core.KeyAccess|core.KeyDelete)}, Cost: costOfPop,
		Handler: func(c *core.Ctx) { listPop(c, false) }},
	{Name: "lmpop", Arity: -4, Flags: core.Write | core.MovableKeys, Cats: core.CatList,
		Keys: []core.KeySpec{core.Counted(1, core.KeyRW|core.KeyAccess|core.KeyDelete)}, Cost: costOfLmpop,
		Handler: func(c *core.Ctx) { lmpop(c, c.Args, c.W.NullArray) }},
	{Name: "ltrim", Arity: 4, Flags: core.Write, Cats: core.CatList,
		Keys: []core.KeySpec{core.One(1, core.KeyRW|core.KeyDelete)}, Cost: costOfTrim, Handler: ltrim},
	{Name: "lrem", Arity: 4, Flags: core.Write, Cats: core.CatList,
		Keys: []core.KeySpec{core.One(1, core.KeyRW|core.KeyDelete)}, Cost: costOfList, Handler: lrem},

	{Name: "lmove", Arity: 5, Flags: core.Write | core.DenyOOM, Cats: core.CatList,
		Keys: []core.KeySpec{core.One(1, core.KeyRW|core.KeyAccess|core.KeyDelete),
			core.One(2, core.KeyRW|core.KeyInsert)}, Handler: func(c *core.Ctx) { lmove(c, c.W.Null) }},
	{Name: "rpoplpush", Arity: 3, Flags: core.Write | core.DenyOOM, Cats: core.CatList,
		Keys: []core.KeySpec{core.One(1, core.KeyRW|core.KeyAccess|core.KeyDelete),
			core.One(2, core.KeyRW|core.KeyInsert)}, Handler: func(c *core.Ctx) { moveElement(c, false, true, c.W.Null) }},

	{Name: "llen", Arity: 2, Flags: core.ReadOnly | core.Fast, Cats: core.CatList,
		Keys: []core.KeySpec{core.One(1, core.KeyRO)}, Handler: llen},
	{Name: "lindex", Arity: 3, Flags: core.ReadOnly, Cats: core.CatList,
		Keys: []core.KeySpec{core.One(1, core.KeyRO|core.KeyAccess)}, Handler: lindex},
	{Name: "lrange", Arity: 4, Flags: core.ReadOnly, Cats: core.CatList,
		Keys: []core.KeySpec{core.One(1, core.KeyRO|core.KeyAccess)}, Cost: costOfLrange, Handler: lrange},
	{Name: "lpos", Arity: -3, Flags: core.ReadOnly, Cats: core.CatList,
		Keys: []core.KeySpec{core.One(1, core.KeyRO|core.KeyAccess)}, Cost: costOfList, Handler: lpos},
}

// What lists cost, for Spec.Cost: an element that is replied or compared, one
// that is put in, and one that goes together with its neighbours.
const (
	nanosPerElement = 25
	nanosPerPush    = 80
	nanosPerDropped = 5
)

// listLen is the number of elements of a key's list, 0 if it has none.
func listLen(k *core.Key) int {
	if e := core.CostlyEntry(k); e.Exists() && e.Type() == keyspace.TypeList {
		l := listOf(k, e)
		return l.Len()
	}
	return 0
}

func costOfElements(c *core.Ctx) int64 { return int64(len(c.Args)-2) * nanosPerPush }

// costOfList counts all elements, and the bytes that are decompressed for them.
func costOfList(c *core.Ctx) int64 {
	k := &c.Keys[0]
	e := core.CostlyEntry(k)
	if !e.Exists() || e.Type() != keyspace.TypeList {
		return 0
	}
	l := listOf(k, e)
	return int64(l.Len())*nanosPerElement + int64(l.CompressedBytes())/core.BytesPerNano
}

// costOfPop counts the elements that are replied.
func costOfPop(c *core.Ctx) int64 {
	if len(c.Args) < 3 {
		return 0
	}
	n, _ := resp.ParseInt(c.Args[2])
	return min(max(n, 0), int64(listLen(&c.Keys[0]))) * nanosPerElement
}

// costOfLrange counts the elements that are replied, and their bytes.
func costOfLrange(c *core.Ctx) int64 {
	k := &c.Keys[0]
	e := core.CostlyEntry(k)
	if !e.Exists() || e.Type() != keyspace.TypeList {
		return 0
	}
	l := listOf(k, e)
	start, _ := resp.ParseInt(c.Args[2])
	stop, _ := resp.ParseInt(c.Args[3])
	_, n := rangeOf(start, stop, l.Len())
	if n == 0 {
		return 0
	}
	size := core.PlainSize(k, e)
	return int64(n) * (nanosPerElement + int64(size/l.Len())/core.BytesPerNano)
}

// costOfTrim takes it that all elements go.
func costOfTrim(c *core.Ctx) int64 { return int64(listLen(&c.Keys[0])) * nanosPerDropped }

// listOf is the list in an entry, for reading.
func listOf(k *core.Key, e keyspace.Entry) object.List {
	return object.ListOf(k.Part.Space(), e.Encoding(), e.Value())
}

// readList looks a key up for reading and wants a list. exists is false for a
// missing key, ok after an error was replied.
func readList(c *core.Ctx, k *core.Key) (l object.List, exists, ok bool) {
	e, ok := c.ReadAs(k, keyspace.TypeList)
	if !ok || !e.Exists() {
		return l, false, ok
	}
	return listOf(k, e), true, true
}

// openList makes l the list of a key, for changes; see readList.
func openList(c *core.Ctx, k *core.Key, l *object.List) (exists, ok bool) {
	cell, ok := c.OpenAs(k, keyspace.TypeList)
	if cell == nil {
		return false, ok
	}
	l.Open(cell)
	return true, true
}

// rangeOf is the part [start, stop] of n elements, both ends counted from the
// end if they are negative.
func rangeOf(start, stop int64, n int) (from, count int) {
	if start < 0 {
		start = max(start+int64(n), 0)
	}
	if stop < 0 {
		stop += int64(n)
	}
	stop = min(stop, int64(n)-1)
	if start > stop {
		return 0, 0
	}
	return int(start), int(stop-start) + 1
}

func listPush(c *core.Ctx, front, mustExist bool) {
	k, elems := &c.Keys[0], c.Args[2:]
	var l object.List
	exists, ok := openList(c, k, &l)
	switch {
	case !ok:
		return
	case !exists && mustExist:
		c.W.Int(0)
		return
	case !exists:
		if !newList(c, k, front, elems) {
			return
		}
		c.W.Int(int64(len(elems)))
	default:
		if l.Push(front, elems, core.ListLimits(c)) != nil {
			c.W.Error(resp.ErrOOM)
			return
		}
		c.W.Int(int64(l.Len()))
	}
	c.Changed(k)
	c.Notify(core.NotifyList, pushEvent(front), k)
	c.Dirty(len(elems) - 1)
}

// newList makes a list of elements that are pushed one after the other. It
// replies the out of memory error and reports false if there is no room.
func newList(c *core.Ctx, k *core.Key, front bool, elems [][]byte) bool {
	lim := core.ListLimits(c)
	enc, size := object.NewList(elems, lim)
	cell, ok := c.CreateAs(k, keyspace.TypeList, enc, size)
	if !ok {
		return false
	}
	if _, err := object.InitList(cell, front, elems, lim); err != nil {
		k.Part.Remove(k.Hash, k.Bytes)
		c.W.Error(resp.ErrOOM)
		return false
	}
	return true
}

// pushEvent is the event of an element that comes to an end of a list.
func pushEvent(front bool) string {
	if front {
		return "lpush"
	}
	return "rpush"
}

// popEvent is the event of an element that is taken from an end of a list.
func popEvent(front bool) string {
	if front {
		return "lpop"
	}
	return "rpop"
}

// removedElements reports that n elements of a list are gone, and deletes the
// key if none is left.
func removedElements(c *core.Ctx, k *core.Key, event string, l *object.List, n int) {
	empty := l.Len() == 0
	if !empty {
		l.Shrink(core.ListLimits(c))
	}
	core.CollectionChanged(c, k, core.NotifyList, event, empty)
	c.Dirty(n - 1)
}

func llen(c *core.Ctx) {
	if l, exists, ok := readList(c, &c.Keys[0]); ok {
		n := 0
		if exists {
			n = l.Len()
		}
		c.W.Int(int64(n))
	}
}

func lindex(c *core.Ctx) {
	l, exists, ok := readList(c, &c.Keys[0])
	if !ok {
		return
	}
	if !exists {
		c.W.Null()
		return
	}
	i, ok := core.IntArg(c, c.Args[2])
	if !ok {
		return
	}
	at, ok := elementAt(i, l.Len())
	if !ok {
		c.W.Null()
		return
	}
	var buf object.ElementBuf
	c.W.Bulk(l.Index(at, &buf))
}

// elementAt is index i of n elements, counted from the end if it is negative; ok is
// false if there is none.
func elementAt(i int64, n int) (at int, ok bool) {
	if i < 0 {
		i += int64(n)
	}
	return int(i), i >= 0 && i < int64(n)
}

// rangeArgs reads the arguments start and stop.
func rangeArgs(c *core.Ctx) (start, stop int64, ok bool) {
	if start, ok = core.IntArg(c, c.Args[2]); !ok {
		return 0, 0, false
	}
	stop, ok = core.IntArg(c, c.Args[3])
	return start, stop, ok
}

func lrange(c *core.Ctx) {
	start, stop, ok := rangeArgs(c)
	if !ok {
		return
	}
	l, exists, ok := readList(c, &c.Keys[0])
	switch {
	case !ok:
	case !exists:
		c.W.Array(0)
	default:
		from, n := rangeOf(start, stop, l.Len())
		replyElements(c, &l, from, n, false)
	}
}

// replyElements replies an array of n elements from number from on, or the other
// way.
func replyElements(c *core.Ctx, l *object.List, from, n int, back bool) {
	c.W.Array(n)
	if n == 0 {
		return
	}
	it := l.Iter(from, back)
	for ; n > 0 && it.Next(); n-- {
		c.W.Bulk(it.Element())
	}
}
