package zset

import (
	"clusternode/internal/command/core"
	"clusternode/keyspace"
	"clusternode/object"
)

// BlockingSpecs are the blocking commands on sorted sets. If a sorted set has a member, they act like their
// non-blocking forms.
var BlockingSpecs = []*core.Spec{
	{Name: "bzpopmin", Arity: -3, Flags: core.Write | core.Blocking | core.Fast, Cats: core.CatSortedSet,
		Keys: core.PopKeys, Handler: func(c *core.Ctx) { bzpop(c, false) }},
	{Name: "bzpopmax", Arity: -3, Flags: core.Write | core.Blocking | core.Fast, Cats: core.CatSortedSet,
		Keys: core.PopKeys, Handler: func(c *core.Ctx) { bzpop(c, true) }},
	{Name: "bzmpop", Arity: -5, Flags: core.Write | core.Blocking | core.MovableKeys, Cats: core.CatSortedSet,
		Keys: []core.KeySpec{core.Counted(2, core.KeyRW|core.KeyAccess|core.KeyDelete)}, Cost: costOfZmpop(1),
		Handler: bzmpop},
}

func bzpop(c *core.Ctx, last bool) {
	until, ok := core.ParseTimeout(c, c.Args[len(c.Args)-1])
	if !ok {
		return
	}
	popFirstScored(c, func(k *core.Key, z *object.ZSet) {
		c.Rewrite(popScoredWord(last), k.Bytes)
		popOne(c, k, z, last)
	}, func() { core.BlockOnKeys(c, keyspace.TypeZSet, c.Keys, until) })
}

// popOne removes the first or last member and replies key, member and score.
func popOne(c *core.Ctx, k *core.Key, z *object.ZSet, last bool) {
	mark, dropped := len(c.W.Buf), c.W.Dropped
	c.W.Array(3)
	c.W.Bulk(k.Bytes)
	pair := len(c.W.Buf)
	popScored(c, k, z, last, 1, false)
	if c.W.Dropped != dropped {
		return
	}
	rest := c.W.Buf[pair:]
	if rest[0] == '-' { // out of memory
		c.W.Buf = append(c.W.Buf[:mark], rest...)
		return
	}
	c.W.Buf = append(c.W.Buf[:pair], rest[len("*2\r\n"):]...) // its own array's line
}

func bzmpop(c *core.Ctx) {
	if _, _, problem := zmpopArgs(c.Args[1:]); problem != "" { // before the timeout
		c.W.Error(problem)
		return
	}
	until, ok := core.ParseTimeout(c, c.Args[1])
	if !ok {
		return
	}
	zmpop(c, c.Args[1:], func() { core.BlockOnKeys(c, keyspace.TypeZSet, c.Keys, until) })
}
