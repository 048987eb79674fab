package keys

import (
	"math"
	"strconv"

	"clusternode/internal/command/core"
	"clusternode/resp"
)

var expireSpecs = []*core.Spec{
	{Name: "expire", Arity: -3, Flags: core.Write | core.Fast, Cats: core.CatKeyspace, Keys: expireKeys,
		Handler: func(c *core.Ctx) { expire(c, 1000, c.Now) }},
	{Name: "pexpire", Arity: -3, Flags: core.Write | core.Fast, Cats: core.CatKeyspace, Keys: expireKeys,
		Handler: func(c *core.Ctx) { expire(c, 1, c.Now) }},
	{Name: "expireat", Arity: -3, Flags: core.Write | core.Fast, Cats: core.CatKeyspace, Keys: expireKeys,
		Handler: func(c *core.Ctx) { expire(c, 1000, 0) }},
	{Name: "pexpireat", Arity: -3, Flags: core.Write | core.Fast, Cats: core.CatKeyspace, Keys: expireKeys,
		Handler: func(c *core.Ctx) { expire(c, 1, 0) }},
	{Name: "ttl", Arity: 2, Flags: core.ReadOnly | core.Fast, Cats: core.CatKeyspace, Keys: ttlKeys,
		Tips: core.TipsNondeterministic, Handler: func(c *core.Ctx) { ttl(c, 1000, false) }},
	{Name: "pttl", Arity: 2, Flags: core.ReadOnly | core.Fast, Cats: core.CatKeyspace, Keys: ttlKeys,
		Tips: core.TipsNondeterministic, Handler: func(c *core.Ctx) { ttl(c, 1, false) }},
	{Name: "expiretime", Arity: 2, Flags: core.ReadOnly | core.Fast, Cats: core.CatKeyspace, Keys: ttlKeys,
		Handler: func(c *core.Ctx) { ttl(c, 1000, true) }},
	{Name: "pexpiretime", Arity: 2, Flags: core.ReadOnly | core.Fast, Cats: core.CatKeyspace, Keys: ttlKeys,
		Handler: func(c *core.Ctx) { ttl(c, 1, true) }},
	{Name: "persist", Arity: 2, Flags: core.Write | core.Fast, Cats: core.CatKeyspace, Keys: expireKeys,
		Handler: persist},
}

var (
	expireKeys = []core.KeySpec{core.One(1, core.KeyRW|core.KeyUpdate)}
	ttlKeys    = []core.KeySpec{core.One(1, core.KeyRO|core.KeyAccess)}
)

// expire sets the time at which a key goes: the argument in units of
// milliseconds after base.
func expire(c *core.Ctx, unit, base int64) {
	cond, text := core.ParseExpireCondition(c.Args[3:])
	if text != "" {
		c.W.Error(text)
		return
	}
	at, ok := resp.ParseInt(c.Args[2])
	if !ok {
		c.W.Error(resp.ErrNotInteger)
		return
	}
	if at > math.MaxInt64/unit || at < math.MinInt64/unit || at*unit > math.MaxInt64-base {
		c.W.Error(resp.InvalidExpire(c.Spec.FullName()))
		return
	}
	at = at*unit + base
	k := &c.Keys[0]
	e := core.Touched(c, k)
	if !e.Exists() || !cond.Allows(e, at) {
		c.W.Int(0)
		return
	}
	if core.TTLElapsed(c, at) {
		core.DeleteKey(c, k)
		c.Rewrite(core.ExpireCommand(c), k.Bytes)
		c.W.Int(1)
		return
	}
	at = max(at, 0) // A negative time would read as "no TTL" or "no key" in PEXPIRETIME.
	if _, err := k.Part.SetExpire(k.Hash, k.Bytes, at); err != nil {
		c.W.Error(resp.ErrOOM)
		return
	}
	c.Changed(k)
	if c.Propagates() && (unit != 1 || base != 0) {
		var num [20]byte
		c.RewriteArgs(core.ArgEdit{At: 0, Arg: core.WordPexpireat},
			core.ArgEdit{At: 2, Arg: strconv.AppendInt(num[:0], at, 10)})
	}
	c.Notify(core.NotifyGeneric, "expire", k)
	c.W.Int(1)
}

// ttl replies when a key goes, in units of milliseconds: the time left, or the
// moment itself. -1 stands for never and -2 for no such key.
func ttl(c *core.Ctx, unit int64, absolute bool) {
	e := c.Peek(&c.Keys[0])
	switch {
	case !e.Exists():
		c.W.Int(-2)
		return
	case !e.HasExpire():
		c.W.Int(-1)
		return
	}
	t := e.ExpireAt()
	if !absolute {
		t = max(t-c.Now, 0)
	}
	if unit > 1 { // round to the nearest; t may be close to the largest integer
		rest := t % unit
		t /= unit
		if rest >= unit/2 {
			t++
		}
	}
	c.W.Int(t)
}

func persist(c *core.Ctx) {
	k := &c.Keys[0]
	if !core.Touched(c, k).Exists() || !k.Part.Persist(k.Hash, k.Bytes) {
		c.W.Int(0)
		return
	}
	c.Changed(k)
	c.Notify(core.NotifyGeneric, "persist", k)
	c.W.Int(1)
}
