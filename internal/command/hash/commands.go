package hash

import (
	"math"

	"clusternode/internal/command/core"
	"clusternode/keyspace"
	"clusternode/object"
	"clusternode/resp"
)

// Specs are the commands on hashes.
var Specs = []*core.Spec{
	{Name: "hset", Arity: -4, Flags: core.Write | core.DenyOOM | core.Fast, Cats: core.CatHash,
		Keys: []core.KeySpec{core.One(1, core.KeyRW|core.KeyUpdate)}, Element: 2, ElementStep: 2,
		Cost: core.CostOfMembers, Handler: func(c *core.Ctx) { hset(c, false) }},
	{Name: "hmset", Arity: -4, Flags: core.Write | core.DenyOOM | core.Fast, Cats: core.CatHash,
		Keys: []core.KeySpec{core.One(1, core.KeyRW|core.KeyUpdate)}, Element: 2, ElementStep: 2,
		Cost: core.CostOfMembers, Handler: func(c *core.Ctx) { hset(c, true) }},
	{Name: "hsetnx", Arity: 4, Flags: core.Write | core.DenyOOM | core.Fast, Cats: core.CatHash,
		Keys: []core.KeySpec{core.One(1, core.KeyRW|core.KeyInsert)}, Element: 2, Handler: hsetnx},
	{Name: "hdel", Arity: -3, Flags: core.Write | core.Fast, Cats: core.CatHash,
		Keys: []core.KeySpec{core.One(1, core.KeyRW|core.KeyDelete)}, Element: 2, ElementStep: 1,
		Cost: core.CostOfMembers, Handler: hdel},
	{Name: "hincrby", Arity: 4, Flags: core.Write | core.DenyOOM | core.Fast, Cats: core.CatHash,
		Keys: []core.KeySpec{core.One(1, core.KeyRW|core.KeyAccess|core.KeyUpdate)}, Element: 2, Handler: hincrby},
	{Name: "hincrbyfloat", Arity: 4, Flags: core.Write | core.DenyOOM | core.Fast, Cats: core.CatHash,
		Keys: []core.KeySpec{core.One(1, core.KeyRW|core.KeyAccess|core.KeyUpdate)}, Element: 2, Handler: hincrbyfloat},

	{Name: "hget", Arity: 3, Flags: core.ReadOnly | core.Fast, Cats: core.CatHash,
		Keys: []core.KeySpec{core.One(1, core.KeyRO|core.KeyAccess)}, Element: 2, Handler: hget},
	{Name: "hmget", Arity: -3, Flags: core.ReadOnly | core.Fast, Cats: core.CatHash,
		Keys: []core.KeySpec{core.One(1, core.KeyRO|core.KeyAccess)}, Element: 2, ElementStep: 1,
		Cost: core.CostOfMembers, Handler: hmget},
	{Name: "hlen", Arity: 2, Flags: core.ReadOnly | core.Fast, Cats: core.CatHash,
		Keys: []core.KeySpec{core.One(1, core.KeyRO)}, Handler: hlen},
	{Name: "hstrlen", Arity: 3, Flags: core.ReadOnly | core.Fast, Cats: core.CatHash,
		Keys: []core.KeySpec{core.One(1, core.KeyRO)}, Element: 2, Handler: hstrlen},
	{Name: "hexists", Arity: 3, Flags: core.ReadOnly | core.Fast, Cats: core.CatHash,
		Keys: []core.KeySpec{core.One(1, core.KeyRO)}, Element: 2, Handler: hexists},
	{Name: "hgetall", Arity: 2, Flags: core.ReadOnly, Cats: core.CatHash,
		Keys: []core.KeySpec{core.One(1, core.KeyRO|core.KeyAccess)}, Tips: []string{"nondeterministic_output_order"},
		Cost: costOfHash, Handler: func(c *core.Ctx) { hgetall(c, true, true) }},
	{Name: "hkeys", Arity: 2, Flags: core.ReadOnly, Cats: core.CatHash,
		Keys: []core.KeySpec{core.One(1, core.KeyRO|core.KeyAccess)}, Tips: []string{"nondeterministic_output_order"},
		Cost: costOfHash, Handler: func(c *core.Ctx) { hgetall(c, true, false) }},
	{Name: "hvals", Arity: 2, Flags: core.ReadOnly, Cats: core.CatHash,
		Keys: []core.KeySpec{core.One(1, core.KeyRO|core.KeyAccess)}, Tips: []string{"nondeterministic_output_order"},
		Cost: costOfHash, Handler: func(c *core.Ctx) { hgetall(c, false, true) }},
	{Name: "hrandfield", Arity: -2, Flags: core.ReadOnly, Cats: core.CatHash,
		Keys: []core.KeySpec{core.One(1, core.KeyRO|core.KeyAccess)}, Tips: []string{"nondeterministic_output"},
		Cost: costOfHrandfield, Handler: hrandfield},
	{Name: "hscan", Arity: -3, Flags: core.ReadOnly, Cats: core.CatHash,
		Keys: []core.KeySpec{core.One(1, core.KeyRO|core.KeyAccess)}, Tips: []string{"nondeterministic_output"},
		Cost: costOfHscan, Handler: hscan},

	{Name: "hexpire", Arity: -6, Flags: core.Write | core.Fast, Cats: core.CatHash,
		Keys: []core.KeySpec{core.One(1, core.KeyRW|core.KeyUpdate)}, Cost: core.CostOfMembers,
		Handler: func(c *core.Ctx) { hexpire(c, core.OptEX) }},
	{Name: "hpexpire", Arity: -6, Flags: core.Write | core.Fast, Cats: core.CatHash,
		Keys: []core.KeySpec{core.One(1, core.KeyRW|core.KeyUpdate)}, Cost: core.CostOfMembers,
		Handler: func(c *core.Ctx) { hexpire(c, core.OptPX) }},
	{Name: "hexpireat", Arity: -6, Flags: core.Write | core.Fast, Cats: core.CatHash,
		Keys: []core.KeySpec{core.One(1, core.KeyRW|core.KeyUpdate)}, Cost: core.CostOfMembers,
		Handler: func(c *core.Ctx) { hexpire(c, core.OptEXAT) }},
	{Name: "hpexpireat", Arity: -6, Flags: core.Write | core.Fast, Cats: core.CatHash,
		Keys: []core.KeySpec{core.One(1, core.KeyRW|core.KeyUpdate)}, Cost: core.CostOfMembers,
		Handler: func(c *core.Ctx) { hexpire(c, core.OptPXAT) }},
	{Name: "httl", Arity: -5, Flags: core.ReadOnly | core.Fast, Cats: core.CatHash,
		Keys: []core.KeySpec{core.One(1, core.KeyRO|core.KeyAccess)}, Tips: core.TipsNondeterministic,
		Cost: core.CostOfMembers, Handler: func(c *core.Ctx) { httl(c, 1000, true) }},
	{Name: "hpttl", Arity: -5, Flags: core.ReadOnly | core.Fast, Cats: core.CatHash,
		Keys: []core.KeySpec{core.One(1, core.KeyRO|core.KeyAccess)}, Tips: core.TipsNondeterministic,
		Cost: core.CostOfMembers, Handler: func(c *core.Ctx) { httl(c, 1, true) }},
	{Name: "hexpiretime", Arity: -5, Flags: core.ReadOnly | core.Fast, Cats: core.CatHash,
		Keys: []core.KeySpec{core.One(1, core.KeyRO|core.KeyAccess)}, Cost: core.CostOfMembers,
		Handler: func(c *core.Ctx) { httl(c, 1000, false) }},
	{Name: "hpexpiretime", Arity: -5, Flags: core.ReadOnly | core.Fast, Cats: core.CatHash,
		Keys: []core.KeySpec{core.One(1, core.KeyRO|core.KeyAccess)}, Cost: core.CostOfMembers,
		Handler: func(c *core.Ctx) { httl(c, 1, false) }},
	{Name: "hpersist", Arity: -5, Flags: core.Write | core.Fast, Cats: core.CatHash,
		Keys: []core.KeySpec{core.One(1, core.KeyRW|core.KeyUpdate)}, Cost: core.CostOfMembers, Handler: hpersist},
	{Name: "hgetex", Arity: -5, Flags: core.Write | core.Fast, Cats: core.CatHash,
		Keys: []core.KeySpec{{Index: 1, Step: 1, Flags: core.KeyRW | core.KeyAccess | core.KeyUpdate,
			Notes: "RW and UPDATE because it changes the TTL"}}, Cost: core.CostOfMembers, Handler: hgetex},
	{Name: "hsetex", Arity: -6, Flags: core.Write | core.DenyOOM | core.Fast, Cats: core.CatHash,
		Keys: []core.KeySpec{core.One(1, core.KeyRW|core.KeyUpdate)}, Element: 4, ElementStep: 2,
		Cost: core.CostOfMembers, Handler: hsetex},
	{Name: "hgetdel", Arity: -5, Flags: core.Write | core.Fast, Cats: core.CatHash,
		Keys: []core.KeySpec{core.One(1, core.KeyRW|core.KeyAccess|core.KeyDelete)}, Cost: core.CostOfMembers,
		Handler: hgetdel},
}

// hashLimits are the limits up to which hashes are packed, as configured now.
func hashLimits(c *core.Ctx) object.HashLimits {
	s := &c.Env.Settings
	return object.HashLimits{Entries: int(s.HashMaxListpackEntries.Load()), Value: int(s.HashMaxListpackValue.Load())}
}

// hashOf is the hash in an entry, for reading.
func hashOf(k *core.Key, e keyspace.Entry) object.Hash {
	return object.HashOf(k.Part.Space(), e.Encoding(), e.Value())
}

// readHash looks a key up for reading and wants a hash. exists is false for a
// missing key, ok after an error was replied. Fields whose time has passed are
// still there: see gone.
func readHash(c *core.Ctx, k *core.Key) (h object.Hash, exists, ok bool) {
	e, ok := c.ReadAs(k, keyspace.TypeHash)
	if !ok || !e.Exists() {
		return h, false, ok
	}
	return hashOf(k, e), true, true
}

// openHash looks a key up for changes and wants a hash; see readHash. Fields
// whose time has passed are removed, and the key with the last one.
func openHash(c *core.Ctx, k *core.Key) (h object.Hash, cell *keyspace.Cell, ok bool) {
	cell, ok = c.OpenAs(k, keyspace.TypeHash)
	if cell == nil {
		return h, nil, ok
	}
	h = object.OpenHash(cell)
	if !core.FieldExpired(c, h.FirstExpire()) {
		return h, cell, true
	}
	var told func(field []byte)
	if c.Propagates() {
		told = func(field []byte) { c.Propagate(k.DB, wordHdel, k.Bytes, field) }
	}
	if _, err := h.RemoveExpired(c.Now, math.MaxInt, told); err != nil {
		c.W.Error(resp.ErrOOM)
		return h, nil, false
	}
	// As with an expired key, this is no change by the command: one that then does nothing must not be replicated.
	dirty, empty := c.Stats.Dirty, h.Len() == 0
	k.Part.Report(k.Hash, k.Bytes, keyspace.Unit{}) // the command's arguments do not name these fields
	core.CollectionChanged(c, k, core.NotifyHash, "hexpired", empty)
	c.Stats.Dirty = dirty
	if empty {
		return h, nil, true
	}
	return h, cell, true
}

// hashLen is the number of fields of a key's hash, 0 if it has none.
func hashLen(k *core.Key) int {
	if e := core.CostlyEntry(k); e.Exists() && e.Type() == keyspace.TypeHash {
		h := hashOf(k, e)
		return h.Len()
	}
	return 0
}

func costOfHash(c *core.Ctx) int64 { return int64(hashLen(&c.Keys[0])) * core.NanosPerMember }

func hget(c *core.Ctx) {
	h, exists, ok := readHash(c, &c.Keys[0])
	if ok {
		replyField(c, &h, exists, c.Args[2])
	}
}

// replyField replies the value of a field, or null.
func replyField(c *core.Ctx, h *object.Hash, exists bool, field []byte) {
	if exists {
		var buf object.NumBuf
		if v, _, found := core.HashField(c, h, field, &buf); found {
			c.W.Bulk(v)
			return
		}
	}
	c.W.Null()
}

func hmget(c *core.Ctx) {
	h, exists, ok := readHash(c, &c.Keys[0])
	if !ok {
		return
	}
	c.W.Array(len(c.Args) - 2)
	for i, f := range c.Args[2:] {
		h.WarmAhead(c.Args[2:], i, 1)
		replyField(c, &h, exists, f)
	}
}

// hlen counts the fields whose time has passed until they are removed, as Redis
// does.
func hlen(c *core.Ctx) {
	h, exists, ok := readHash(c, &c.Keys[0])
	switch {
	case !ok:
	case !exists:
		c.W.Int(0)
	default:
		c.W.Int(int64(h.Len()))
	}
}

func hstrlen(c *core.Ctx) {
	h, exists, ok := readHash(c, &c.Keys[0])
	if !ok {
		return
	}
	var buf object.NumBuf
	if exists {
		if v, _, found := core.HashField(c, &h, c.Args[2], &buf); found {
			c.W.Int(int64(len(v)))
			return
		}
	}
	c.W.Int(0)
}

func hexists(c *core.Ctx) {
	h, exists, ok := readHash(c, &c.Keys[0])
	if !ok {
		return
	}
	if exists {
		var buf object.NumBuf
		if _, _, found := core.HashField(c, &h, c.Args[2], &buf); found {
			c.W.Int(1)
			return
		}
	}
	c.W.Int(0)
}

// hgetall is HGETALL, HKEYS and HVALS.
func hgetall(c *core.Ctx, fields, values bool) {
	h, exists, ok := readHash(c, &c.Keys[0])
	if !ok {
		return
	}
	n := 0
	if exists {
		n = h.Len()
		if first := h.FirstExpire(); core.FieldExpired(c, first) {
			n = 0
			h.Each(func(_, _ []byte, at int64) bool {
				if !core.FieldExpired(c, at) {
					n++
				}
				return true
			})
		}
	}
	if fields && values {
		c.W.Map(n)
	} else {
		c.W.Array(n)
	}
	if n == 0 {
		return
	}
	it := h.At(0)
	for ; it.Valid(); it.Next() {
		if core.FieldExpired(c, it.ExpireAt()) {
			continue
		}
		if fields {
			c.W.Bulk(it.Field())
		}
		if values {
			c.W.Bulk(it.Value())
		}
	}
}
