package zset

import (
	"cmp"

	"clusternode/internal/command/core"
	"clusternode/keyspace"
	"clusternode/object"
	"clusternode/resp"
)

// Specs are the commands on sorted sets that do not wait.
var Specs = []*core.Spec{
	{Name: "zadd", Arity: -4, Flags: core.Write | core.DenyOOM | core.Fast, Cats: core.CatSortedSet,
		Keys: []core.KeySpec{core.One(1, core.KeyRW|core.KeyUpdate)}, Element: 3, ElementStep: 2, Cost: CostOfAdd,
		Handler: func(c *core.Ctx) { Add(c, 0) }},
	{Name: "zincrby", Arity: 4, Flags: core.Write | core.DenyOOM | core.Fast, Cats: core.CatSortedSet,
		Keys: []core.KeySpec{core.One(1, core.KeyRW|core.KeyAccess|core.KeyUpdate)}, Element: 3,
		Handler: func(c *core.Ctx) { Add(c, zaddIncr) }},
	{Name: "zrem", Arity: -3, Flags: core.Write | core.Fast, Cats: core.CatSortedSet,
		Keys: []core.KeySpec{core.One(1, core.KeyRW|core.KeyDelete)}, Element: 2, ElementStep: 1,
		Cost: core.CostOfMembers, Handler: zrem},
	{Name: "zremrangebyrank", Arity: 4, Flags: core.Write, Cats: core.CatSortedSet,
		Keys: []core.KeySpec{core.One(1, core.KeyRW|core.KeyDelete)}, Cost: costOfZremrange(byRank),
		Handler: func(c *core.Ctx) { zremrange(c, byRank) }},
	{Name: "zremrangebyscore", Arity: 4, Flags: core.Write, Cats: core.CatSortedSet,
		Keys: []core.KeySpec{core.One(1, core.KeyRW|core.KeyDelete)}, Cost: costOfZremrange(byScore),
		Handler: func(c *core.Ctx) { zremrange(c, byScore) }},
	{Name: "zremrangebylex", Arity: 4, Flags: core.Write, Cats: core.CatSortedSet,
		Keys: []core.KeySpec{core.One(1, core.KeyRW|core.KeyDelete)}, Cost: costOfZremrange(byLex),
		Handler: func(c *core.Ctx) { zremrange(c, byLex) }},

	{Name: "zcard", Arity: 2, Flags: core.ReadOnly | core.Fast, Cats: core.CatSortedSet,
		Keys: []core.KeySpec{core.One(1, core.KeyRO)}, Handler: zcard},
	{Name: "zcount", Arity: 4, Flags: core.ReadOnly | core.Fast, Cats: core.CatSortedSet,
		Keys:    []core.KeySpec{core.One(1, core.KeyRO|core.KeyAccess)},
		Handler: func(c *core.Ctx) { zcount(c, byScore) }},
	{Name: "zlexcount", Arity: 4, Flags: core.ReadOnly | core.Fast, Cats: core.CatSortedSet,
		Keys: []core.KeySpec{core.One(1, core.KeyRO|core.KeyAccess)}, Handler: func(c *core.Ctx) { zcount(c, byLex) }},
	{Name: "zscore", Arity: 3, Flags: core.ReadOnly | core.Fast, Cats: core.CatSortedSet,
		Keys: []core.KeySpec{core.One(1, core.KeyRO|core.KeyAccess)}, Element: 2, Handler: zscore},
	{Name: "zmscore", Arity: -3, Flags: core.ReadOnly | core.Fast, Cats: core.CatSortedSet,
		Keys: []core.KeySpec{core.One(1, core.KeyRO|core.KeyAccess)}, Element: 2, ElementStep: 1,
		Cost: core.CostOfMembers, Handler: zmscore},
	{Name: "zrank", Arity: -3, Flags: core.ReadOnly | core.Fast, Cats: core.CatSortedSet,
		Keys: []core.KeySpec{core.One(1, core.KeyRO|core.KeyAccess)}, Element: 2,
		Handler: func(c *core.Ctx) { zrank(c, false) }},
	{Name: "zrevrank", Arity: -3, Flags: core.ReadOnly | core.Fast, Cats: core.CatSortedSet,
		Keys: []core.KeySpec{core.One(1, core.KeyRO|core.KeyAccess)}, Element: 2,
		Handler: func(c *core.Ctx) { zrank(c, true) }},

	{Name: "zrange", Arity: -4, Flags: core.ReadOnly, Cats: core.CatSortedSet,
		Keys: []core.KeySpec{core.One(1, core.KeyRO|core.KeyAccess)}, Cost: costOfZrange(rangeQuery{}),
		Handler: func(c *core.Ctx) { zrange(c, rangeQuery{}, 1) }},
	{Name: "zrevrange", Arity: -4, Flags: core.ReadOnly, Cats: core.CatSortedSet,
		Keys:    []core.KeySpec{core.One(1, core.KeyRO|core.KeyAccess)},
		Cost:    costOfZrange(rangeQuery{by: byRank, rev: true}),
		Handler: func(c *core.Ctx) { zrange(c, rangeQuery{by: byRank, rev: true}, 1) }},
	{Name: "zrangebyscore", Arity: -4, Flags: core.ReadOnly, Cats: core.CatSortedSet,
		Keys: []core.KeySpec{core.One(1, core.KeyRO|core.KeyAccess)}, Cost: costOfZrange(rangeQuery{by: byScore}),
		Handler: func(c *core.Ctx) { zrange(c, rangeQuery{by: byScore}, 1) }},
	{Name: "zrevrangebyscore", Arity: -4, Flags: core.ReadOnly, Cats: core.CatSortedSet,
		Keys:    []core.KeySpec{core.One(1, core.KeyRO|core.KeyAccess)},
		Cost:    costOfZrange(rangeQuery{by: byScore, rev: true}),
		Handler: func(c *core.Ctx) { zrange(c, rangeQuery{by: byScore, rev: true}, 1) }},
	{Name: "zrangebylex", Arity: -4, Flags: core.ReadOnly, Cats: core.CatSortedSet,
		Keys: []core.KeySpec{core.One(1, core.KeyRO|core.KeyAccess)}, Cost: costOfZrange(rangeQuery{by: byLex}),
		Handler: func(c *core.Ctx) { zrange(c, rangeQuery{by: byLex}, 1) }},
	{Name: "zrevrangebylex", Arity: -4, Flags: core.ReadOnly, Cats: core.CatSortedSet,
		Keys:    []core.KeySpec{core.One(1, core.KeyRO|core.KeyAccess)},
		Cost:    costOfZrange(rangeQuery{by: byLex, rev: true}),
		Handler: func(c *core.Ctx) { zrange(c, rangeQuery{by: byLex, rev: true}, 1) }},
	{Name: "zrangestore", Arity: -5, Flags: core.Write | core.DenyOOM, Cats: core.CatSortedSet,
		Keys: []core.KeySpec{core.One(1, core.KeyOW|core.KeyUpdate), core.One(2, core.KeyRO|core.KeyAccess)},
		Cost: costOfZStore, Handler: func(c *core.Ctx) { zrange(c, rangeQuery{store: true}, 2) }},

	{Name: "zpopmin", Arity: -2, Flags: core.Write | core.Fast, Cats: core.CatSortedSet,
		Keys: []core.KeySpec{core.One(1, core.KeyRW|core.KeyAccess|core.KeyDelete)}, Cost: costOfZpop,
		Handler: func(c *core.Ctx) { zpop(c, false) }},
	{Name: "zpopmax", Arity: -2, Flags: core.Write | core.Fast, Cats: core.CatSortedSet,
		Keys: []core.KeySpec{core.One(1, core.KeyRW|core.KeyAccess|core.KeyDelete)}, Cost: costOfZpop,
		Handler: func(c *core.Ctx) { zpop(c, true) }},
	{Name: "zmpop", Arity: -4, Flags: core.Write | core.MovableKeys, Cats: core.CatSortedSet,
		Keys: []core.KeySpec{core.Counted(1, core.KeyRW|core.KeyAccess|core.KeyDelete)}, Cost: costOfZmpop(0),
		Handler: func(c *core.Ctx) { zmpop(c, c.Args, c.W.NullArray) }},
	{Name: "zrandmember", Arity: -2, Flags: core.ReadOnly, Cats: core.CatSortedSet,
		Keys: []core.KeySpec{core.One(1, core.KeyRO|core.KeyAccess)}, Tips: []string{"nondeterministic_output"},
		Cost: costOfZrandmember, Handler: zrandmember},
	{Name: "zscan", Arity: -3, Flags: core.ReadOnly, Cats: core.CatSortedSet,
		Keys: []core.KeySpec{core.One(1, core.KeyRO|core.KeyAccess)}, Tips: []string{"nondeterministic_output"},
		Cost: costOfZscan, Handler: zscan},

	{Name: "zunion", Arity: -3, Flags: core.ReadOnly | core.MovableKeys, Cats: core.CatSortedSet,
		Keys: []core.KeySpec{core.Counted(1, core.KeyRO|core.KeyAccess)}, Cost: costOfZSets,
		Handler: func(c *core.Ctx) { zalgebra(c, zunion, 1) }},
	{Name: "zinter", Arity: -3, Flags: core.ReadOnly | core.MovableKeys, Cats: core.CatSortedSet,
		Keys: []core.KeySpec{core.Counted(1, core.KeyRO|core.KeyAccess)}, Cost: costOfZSets,
		Handler: func(c *core.Ctx) { zalgebra(c, zinter, 1) }},
	{Name: "zdiff", Arity: -3, Flags: core.ReadOnly | core.MovableKeys, Cats: core.CatSortedSet,
		Keys: []core.KeySpec{core.Counted(1, core.KeyRO|core.KeyAccess)}, Cost: costOfZSets,
		Handler: func(c *core.Ctx) { zalgebra(c, zdiff, 1) }},
	{Name: "zintercard", Arity: -3, Flags: core.ReadOnly | core.MovableKeys, Cats: core.CatSortedSet,
		Keys: []core.KeySpec{core.Counted(1, core.KeyRO|core.KeyAccess)}, Cost: costOfZSets,
		Handler: func(c *core.Ctx) { zalgebra(c, zintercard, 1) }},
	{Name: "zunionstore", Arity: -4, Flags: core.Write | core.DenyOOM | core.MovableKeys, Cats: core.CatSortedSet,
		Keys: []core.KeySpec{core.One(1, core.KeyOW|core.KeyUpdate), core.Counted(2, core.KeyRO|core.KeyAccess)},
		Cost: costOfZSets, Handler: func(c *core.Ctx) { zalgebra(c, zunion|zstore, 2) }},
	{Name: "zinterstore", Arity: -4, Flags: core.Write | core.DenyOOM | core.MovableKeys, Cats: core.CatSortedSet,
		Keys: []core.KeySpec{core.One(1, core.KeyOW|core.KeyUpdate), core.Counted(2, core.KeyRO|core.KeyAccess)},
		Cost: costOfZSets, Handler: func(c *core.Ctx) { zalgebra(c, zinter|zstore, 2) }},
	{Name: "zdiffstore", Arity: -4, Flags: core.Write | core.DenyOOM | core.MovableKeys, Cats: core.CatSortedSet,
		Keys: []core.KeySpec{core.One(1, core.KeyOW|core.KeyUpdate), core.Counted(2, core.KeyRO|core.KeyAccess)},
		Cost: costOfZSets, Handler: func(c *core.Ctx) { zalgebra(c, zdiff|zstore, 2) }},
}

// What sorted sets cost, for Spec.Cost: a member that is put in or taken out, and
// one that is replied.
const (
	NanosPerScored = 700
	nanosPerRanked = 60
	// nanosPerCombined is a member of a source of ZUNIONSTORE and its like.
	nanosPerCombined = 350
)

// zsetLimits are the limits up to which sorted sets are packed, as configured now.
func zsetLimits(c *core.Ctx) object.ZSetLimits {
	s := &c.Env.Settings
	return object.ZSetLimits{Entries: int(s.ZSetMaxListpackEntries.Load()), Value: int(s.ZSetMaxListpackValue.Load())}
}

// Of is the sorted set in an entry, for reading.
func Of(k *core.Key, e keyspace.Entry) object.ZSet {
	return object.ZSetOf(k.Part.Space(), e.Encoding(), e.Value())
}

// Read looks a key up for reading and wants a sorted set. exists is false for
// a missing key, ok after an error was replied.
func Read(c *core.Ctx, k *core.Key) (z object.ZSet, exists, ok bool) {
	e, ok := c.ReadAs(k, keyspace.TypeZSet)
	if !ok || !e.Exists() {
		return z, false, ok
	}
	return Of(k, e), true, true
}

// openZSet looks a key up for changes and wants a sorted set; see Read.
func openZSet(c *core.Ctx, k *core.Key) (z object.ZSet, exists, ok bool) {
	cell, ok := c.OpenAs(k, keyspace.TypeZSet)
	if cell == nil {
		return z, false, ok
	}
	return object.OpenZSet(cell), true, true
}

// zsetLen is the number of members of a key's sorted set or set, 0 if it has
// neither.
func zsetLen(k *core.Key) int {
	e := core.CostlyEntry(k)
	if !e.Exists() || e.Type() != keyspace.TypeZSet {
		return core.SetLen(k)
	}
	z := Of(k, e)
	return z.Len()
}

func CostOfAdd(c *core.Ctx) int64    { return int64(len(c.Args)/2-1) * NanosPerScored }
func costOfZStore(c *core.Ctx) int64 { return int64(zsetLen(&c.Keys[1])) * nanosPerCombined }

func costOfZSets(c *core.Ctx) int64 {
	total := 0
	for i := range c.Keys {
		total += zsetLen(&c.Keys[i])
	}
	return int64(total) * nanosPerCombined
}

func zcard(c *core.Ctx) {
	z, exists, ok := Read(c, &c.Keys[0])
	switch {
	case !ok:
	case !exists:
		c.W.Int(0)
	default:
		c.W.Int(int64(z.Len()))
	}
}

func zscore(c *core.Ctx) {
	z, exists, ok := Read(c, &c.Keys[0])
	if ok {
		replyScore(c, &z, exists, c.Args[2])
	}
}

// replyScore replies the score of a member, or null.
func replyScore(c *core.Ctx, z *object.ZSet, exists bool, member []byte) {
	if exists {
		var buf object.ScoreBuf
		if text, found := z.ScoreText(member, &buf); found {
			c.W.FormattedDouble(text)
			return
		}
	}
	c.W.Null()
}

func zmscore(c *core.Ctx) {
	z, exists, ok := Read(c, &c.Keys[0])
	if !ok {
		return
	}
	c.W.Array(len(c.Args) - 2)
	for i, m := range c.Args[2:] {
		z.WarmAhead(c.Args[2:], i, 1)
		replyScore(c, &z, exists, m)
	}
}

func zrank(c *core.Ctx, rev bool) {
	withScore := len(c.Args) > 3
	switch {
	case len(c.Args) > 4:
		c.W.Error(resp.WrongArity(c.Spec.FullName()))
		return
	case withScore && !core.EqualFold(c.Args[3], "withscore"):
		c.W.Error(resp.ErrSyntax)
		return
	}
	z, exists, ok := Read(c, &c.Keys[0])
	if !ok {
		return
	}
	if exists {
		if rank, score, found := z.Rank(c.Args[2]); found {
			if rev {
				rank = z.Len() - 1 - rank
			}
			if withScore {
				c.W.Array(2)
				c.W.Int(int64(rank))
				c.W.Double(score)
				return
			}
			c.W.Int(int64(rank))
			return
		}
	}
	if withScore {
		c.W.NullArray()
		return
	}
	c.W.Null()
}

func zrem(c *core.Ctx) {
	k := &c.Keys[0]
	z, exists, ok := openZSet(c, k)
	if !ok {
		return
	}
	if !exists {
		c.W.Int(0)
		return
	}
	members, before := c.Args[2:], z.Len()
	var err error
	z.BeginEdits(len(members))
	for i := 0; i < len(members) && err == nil && z.Len() > 0; i++ {
		z.WarmAhead(members, i, 1)
		_, err = z.Remove(members[i])
	}
	err = cmp.Or(err, z.EndEdits())
	n := before - z.Len()
	removedScored(c, k, "zrem", &z, n)
	if err != nil {
		c.W.Error(resp.ErrOOM)
		return
	}
	c.W.Int(int64(n))
}

// removedScored reports that n members were taken out, and deletes the key with
// the last one.
func removedScored(c *core.Ctx, k *core.Key, event string, z *object.ZSet, n int) {
	if n == 0 {
		return
	}
	c.Dirty(n - 1)
	core.CollectionChanged(c, k, core.NotifyZSet, event, z.Len() == 0)
}
