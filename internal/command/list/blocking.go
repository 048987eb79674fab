package list

import (
	"clusternode/internal/command/core"
	"clusternode/keyspace"
	"clusternode/object"
	"clusternode/resp"
)

// BlockingSpecs are the blocking commands on lists. If a list has an element, they act like their non-blocking
// forms.
var BlockingSpecs = []*core.Spec{
	{Name: "blpop", Arity: -3, Flags: core.Write | core.Blocking, Cats: core.CatList, Keys: core.PopKeys,
		Handler: func(c *core.Ctx) { blpop(c, true) }},
	{Name: "brpop", Arity: -3, Flags: core.Write | core.Blocking, Cats: core.CatList, Keys: core.PopKeys,
		Handler: func(c *core.Ctx) { blpop(c, false) }},
	{Name: "blmpop", Arity: -5, Flags: core.Write | core.Blocking | core.MovableKeys, Cats: core.CatList,
		Keys: []core.KeySpec{core.Counted(2, core.KeyRW|core.KeyAccess|core.KeyDelete)},
		Cost: func(c *core.Ctx) int64 { return costOfListPop(c, c.Args[1:]) }, Handler: blmpop},
	{Name: "blmove", Arity: 6, Flags: core.Write | core.DenyOOM | core.Blocking, Cats: core.CatList, Keys: moveKeys,
		Handler: blmove},
	{Name: "brpoplpush", Arity: 4, Flags: core.Write | core.DenyOOM | core.Blocking, Cats: core.CatList, Keys: moveKeys,
		Handler: brpoplpush},
}

var moveKeys = []core.KeySpec{core.One(1, core.KeyRW|core.KeyAccess|core.KeyDelete),
	core.One(2, core.KeyRW|core.KeyInsert)}

func blpop(c *core.Ctx, front bool) {
	until, ok := core.ParseTimeout(c, c.Args[len(c.Args)-1])
	if !ok {
		return
	}
	popFirst(c, func(k *core.Key, l *object.List) {
		c.Rewrite(popWord(front), k.Bytes)
		popElement(c, k, l, front)
	}, func() { core.BlockOnKeys(c, keyspace.TypeList, c.Keys, until) })
}

func blmpop(c *core.Ctx) {
	if _, _, problem := lmpopArgs(c.Args[1:]); problem != "" { // before the timeout
		c.W.Error(problem)
		return
	}
	until, ok := core.ParseTimeout(c, c.Args[1])
	if !ok {
		return
	}
	lmpop(c, c.Args[1:], func() { core.BlockOnKeys(c, keyspace.TypeList, c.Keys, until) })
}

func blmove(c *core.Ctx) {
	// The words are checked before the timeout.
	for _, side := range c.Args[3:5] {
		if _, ok := leftOrRight(side); !ok {
			c.W.Error(resp.ErrSyntax)
			return
		}
	}
	until, ok := core.ParseTimeout(c, c.Args[5])
	if !ok {
		return
	}
	c.Rewrite(wordLmove, c.Args[1], c.Args[2], c.Args[3], c.Args[4])
	lmove(c, func() { waitForSource(c, until) })
}

func brpoplpush(c *core.Ctx) {
	until, ok := core.ParseTimeout(c, c.Args[3])
	if !ok {
		return
	}
	c.Rewrite(wordRpoplpush, c.Args[1], c.Args[2])
	moveElement(c, false, true, func() { waitForSource(c, until) })
}

// waitForSource waits for the list that an element is taken from.
func waitForSource(c *core.Ctx, until int64) {
	if !c.CanWait() {
		c.W.Null()
		return
	}
	core.BlockOnKeys(c, keyspace.TypeList, c.Keys[:1], until)
}
