package set

import (
	"cmp"

	"clusternode/internal/command/core"
	"clusternode/keyspace"
	"clusternode/object"
	"clusternode/resp"
)

// Specs are the commands on sets.
var Specs = []*core.Spec{
	{Name: "sadd", Arity: -3, Flags: core.Write | core.DenyOOM | core.Fast, Cats: core.CatSet,
		Keys: []core.KeySpec{core.One(1, core.KeyRW|core.KeyInsert)}, Element: 2, ElementStep: 1,
		Cost: core.CostOfMembers, Handler: sadd},
	{Name: "srem", Arity: -3, Flags: core.Write | core.Fast, Cats: core.CatSet,
		Keys: []core.KeySpec{core.One(1, core.KeyRW|core.KeyDelete)}, Element: 2, ElementStep: 1,
		Cost: core.CostOfMembers, Handler: srem},
	{Name: "smove", Arity: 4, Flags: core.Write | core.Fast, Cats: core.CatSet,
		Keys: []core.KeySpec{core.One(1, core.KeyRW|core.KeyAccess|core.KeyDelete),
			core.One(2, core.KeyRW|core.KeyInsert)}, Handler: smove},

	{Name: "scard", Arity: 2, Flags: core.ReadOnly | core.Fast, Cats: core.CatSet,
		Keys: []core.KeySpec{core.One(1, core.KeyRO)}, Handler: scard},
	{Name: "sismember", Arity: 3, Flags: core.ReadOnly | core.Fast, Cats: core.CatSet,
		Keys: []core.KeySpec{core.One(1, core.KeyRO)}, Element: 2, Handler: sismember},
	{Name: "smismember", Arity: -3, Flags: core.ReadOnly | core.Fast, Cats: core.CatSet,
		Keys: []core.KeySpec{core.One(1, core.KeyRO|core.KeyAccess)}, Element: 2, ElementStep: 1,
		Cost: core.CostOfMembers, Handler: smismember},
	{Name: "smembers", Arity: 2, Flags: core.ReadOnly, Cats: core.CatSet,
		Keys: []core.KeySpec{core.One(1, core.KeyRO|core.KeyAccess)}, Tips: []string{"nondeterministic_output_order"},
		Cost: costOfSmembers, Handler: smembers},
	{Name: "sscan", Arity: -3, Flags: core.ReadOnly, Cats: core.CatSet,
		Keys: []core.KeySpec{core.One(1, core.KeyRO|core.KeyAccess)}, Tips: []string{"nondeterministic_output"},
		Cost: costOfSscan, Handler: sscan},

	{Name: "spop", Arity: -2, Flags: core.Write | core.Fast, Cats: core.CatSet,
		Keys: []core.KeySpec{core.One(1, core.KeyRW|core.KeyAccess|core.KeyDelete)},
		Tips: []string{"nondeterministic_output"}, Cost: costOfSpop, Handler: spop},
	{Name: "srandmember", Arity: -2, Flags: core.ReadOnly, Cats: core.CatSet,
		Keys: []core.KeySpec{core.One(1, core.KeyRO|core.KeyAccess)}, Tips: []string{"nondeterministic_output"},
		Cost: costOfSrandmember, Handler: srandmember},

	{Name: "sinter", Arity: -2, Flags: core.ReadOnly, Cats: core.CatSet,
		Keys: []core.KeySpec{core.Range(1, -1, 1, core.KeyRO|core.KeyAccess)},
		Tips: []string{"nondeterministic_output_order"}, Cost: costOfSets, Handler: sinter},
	{Name: "sinterstore", Arity: -3, Flags: core.Write | core.DenyOOM, Cats: core.CatSet,
		Keys: []core.KeySpec{core.One(1, core.KeyOW|core.KeyUpdate), core.Range(2, -1, 1, core.KeyRO|core.KeyAccess)},
		Cost: costOfSets, Handler: sinterstore},
	{Name: "sintercard", Arity: -3, Flags: core.ReadOnly | core.MovableKeys, Cats: core.CatSet,
		Keys: []core.KeySpec{core.Counted(1, core.KeyRO|core.KeyAccess)}, Cost: costOfSets, Handler: sintercard},
	{Name: "sunion", Arity: -2, Flags: core.ReadOnly, Cats: core.CatSet,
		Keys: []core.KeySpec{core.Range(1, -1, 1, core.KeyRO|core.KeyAccess)},
		Tips: []string{"nondeterministic_output_order"}, Cost: costOfSets, Handler: sunion},
	{Name: "sunionstore", Arity: -3, Flags: core.Write | core.DenyOOM, Cats: core.CatSet,
		Keys: []core.KeySpec{core.One(1, core.KeyOW|core.KeyUpdate), core.Range(2, -1, 1, core.KeyRO|core.KeyAccess)},
		Cost: costOfSets, Handler: sunionstore},
	{Name: "sdiff", Arity: -2, Flags: core.ReadOnly, Cats: core.CatSet,
		Keys: []core.KeySpec{core.Range(1, -1, 1, core.KeyRO|core.KeyAccess)},
		Tips: []string{"nondeterministic_output_order"}, Cost: costOfSets, Handler: sdiff},
	{Name: "sdiffstore", Arity: -3, Flags: core.Write | core.DenyOOM, Cats: core.CatSet,
		Keys: []core.KeySpec{core.One(1, core.KeyOW|core.KeyUpdate), core.Range(2, -1, 1, core.KeyRO|core.KeyAccess)},
		Cost: costOfSets, Handler: sdiffstore},
}

func costOfSmembers(c *core.Ctx) int64 { return int64(core.SetLen(&c.Keys[0])) * core.NanosPerMember }

// setLimits are the limits up to which sets are packed, as configured now.
func setLimits(c *core.Ctx) object.SetLimits {
	s := &c.Env.Settings
	return object.SetLimits{
		Intset: int(s.SetMaxIntsetEntries.Load()), Listpack: int(s.SetMaxListpackEntries.Load()), Value: int(s.SetMaxListpackValue.Load()),
	}
}

// readSet looks a key up for reading and wants a set. exists is false for a
// missing key, ok after an error was replied.
func readSet(c *core.Ctx, k *core.Key) (s object.Set, exists, ok bool) {
	e, ok := c.ReadAs(k, keyspace.TypeSet)
	if !ok || !e.Exists() {
		return s, false, ok
	}
	return core.SetOf(k, e), true, true
}

func sadd(c *core.Ctx) {
	k, members := &c.Keys[0], c.Args[2:]
	cell, ok := c.OpenAs(k, keyspace.TypeSet)
	if !ok {
		return
	}
	if cell == nil {
		newSet(c, k, members)
		return
	}
	s := object.OpenSet(cell)
	added, err := s.AddAll(members, setLimits(c))
	if added > 0 {
		c.Changed(k)
		c.Notify(core.NotifySet, "sadd", k)
		c.Dirty(added - 1)
	}
	if err != nil {
		c.W.Error(resp.ErrOOM)
		return
	}
	c.W.Int(int64(added))
}

// newSet makes a set of members, some of which may be equal, and replies how
// many it has.
func newSet(c *core.Ctx, k *core.Key, members [][]byte) {
	if len(members) == 1 {
		if _, ok := addOne(c, k, members[0]); ok {
			c.Changed(k)
			c.Notify(core.NotifyNew, "new", k)
			c.Notify(core.NotifySet, "sadd", k)
			c.W.Int(1)
		}
		return
	}
	lim := setLimits(c)
	b := core.SetBuilder(c)
	b.Begin(k.Part.Space(), lim, object.FirstSetEncoding(members[0], len(members), lim), c.Scratch())
	if _, err := b.AddAll(members); err != nil {
		b.Discard()
		c.W.Error(resp.ErrOOM)
		return
	}
	n := b.Len()
	if putSet(c, k, "sadd", b, false) {
		c.Dirty(n - 1)
		c.W.Int(int64(n))
	}
}

// putSet stores a set that has been built, in the place of whatever the key
// holds, whose time to live may be kept, and reports the event. It replies the out
// of memory error and reports false if there is no room.
func putSet(c *core.Ctx, k *core.Key, event string, b *object.SetBuilder, keepTTL bool) bool {
	enc, v := b.Value()
	var expireAt int64
	var old core.Overwrite
	if keepTTL {
		if e := k.Part.Find(k.Hash, k.Bytes); e.Exists() && e.HasExpire() {
			expireAt = e.ExpireAt()
		} else {
			keepTTL = false
		}
	} else {
		old = core.BeforeOverwrite(c, k)
	}
	if core.Put(c, k, keyspace.TypeSet, enc, v, expireAt, keepTTL, core.LRUForOverwrite(c, k)) != nil {
		b.Discard()
		c.W.Error(resp.ErrOOM)
		return false
	}
	c.KeepScratch(v)
	core.AfterOverwrite(c, k, old)
	c.Changed(k)
	c.Notify(core.NotifySet, event, k)
	return true
}

func srem(c *core.Ctx) {
	k := &c.Keys[0]
	cell, ok := c.OpenAs(k, keyspace.TypeSet)
	if !ok {
		return
	}
	if cell == nil {
		c.W.Int(0)
		return
	}
	s := object.OpenSet(cell)
	members, before := c.Args[2:], s.Len()
	var err error
	s.BeginEdits(len(members))
	for i := 0; i < len(members) && err == nil && s.Len() > 0; i++ {
		s.WarmAhead(members, i, 1)
		_, err = s.Remove(members[i])
	}
	err = cmp.Or(err, s.EndEdits())
	removed := before - s.Len()
	removedMembers(c, k, "srem", &s, removed)
	if err != nil {
		c.W.Error(resp.ErrOOM)
		return
	}
	c.W.Int(int64(removed))
}

// removedMembers reports that n members of a set are gone, and deletes the key
// if none is left.
func removedMembers(c *core.Ctx, k *core.Key, event string, s *object.Set, n int) {
	if n == 0 {
		return
	}
	core.CollectionChanged(c, k, core.NotifySet, event, s.Len() == 0)
	c.Dirty(n - 1)
}

func scard(c *core.Ctx) {
	if s, exists, ok := readSet(c, &c.Keys[0]); ok {
		n := 0
		if exists {
			n = s.Len()
		}
		c.W.Int(int64(n))
	}
}

func sismember(c *core.Ctx) {
	if s, exists, ok := readSet(c, &c.Keys[0]); ok {
		replyHas(c, &s, exists, c.Args[2])
	}
}

func smismember(c *core.Ctx) {
	s, exists, ok := readSet(c, &c.Keys[0])
	if !ok {
		return
	}
	c.W.Array(len(c.Args) - 2)
	for i, m := range c.Args[2:] {
		s.WarmAhead(c.Args[2:], i, 1)
		replyHas(c, &s, exists, m)
	}
}

// replyHas replies 1 for a member of a set that may not exist, else 0.
func replyHas(c *core.Ctx, s *object.Set, exists bool, m []byte) {
	if exists && s.Has(m) {
		c.W.Int(1)
		return
	}
	c.W.Int(0)
}

func smembers(c *core.Ctx) {
	s, exists, ok := readSet(c, &c.Keys[0])
	switch {
	case !ok:
	case !exists:
		c.W.Set(0)
	default:
		c.W.Set(s.Len())
		bulkMembers(c, &s)
	}
}

// bulkMembers replies all members, without a head.
func bulkMembers(c *core.Ctx, s *object.Set) {
	it := s.Iter()
	for it.Next() {
		c.W.Bulk(it.Member())
	}
}
