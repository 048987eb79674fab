package strings

import (
	"strconv"

	"clusternode/internal/command/core"
	"clusternode/internal/trait"
	"clusternode/keyspace"
	"clusternode/resp"
)

// Specs declares the string commands, including those for substrings and counters.
var Specs = []*core.Spec{
	{Name: "get", Arity: 2, Flags: core.ReadOnly | core.Fast, Traits: trait.CopiesValue, Cats: core.CatString,
		Keys: []core.KeySpec{core.One(1, core.KeyRO|core.KeyAccess)}, Handler: get},
	core.WithKeyAccess(setAccess,
		&core.Spec{Name: "set", Arity: -3, Flags: core.Write | core.DenyOOM, Cats: core.CatString,
			Keys: []core.KeySpec{{Index: 1, Step: 1, Flags: core.KeyRW | core.KeyAccess | core.KeyUpdate | core.KeyVariable,
				Notes: "RW and ACCESS due to the optional `GET` argument"}}, Handler: set}),
	{Name: "setnx", Arity: 3, Flags: core.Write | core.DenyOOM | core.Fast, Cats: core.CatString,
		Keys: []core.KeySpec{core.One(1, core.KeyOW|core.KeyInsert)}, Handler: setnx},
	{Name: "setex", Arity: 4, Flags: core.Write | core.DenyOOM, Cats: core.CatString,
		Keys: []core.KeySpec{core.One(1, core.KeyOW|core.KeyUpdate)}, Handler: setex},
	{Name: "psetex", Arity: 4, Flags: core.Write | core.DenyOOM, Cats: core.CatString,
		Keys: []core.KeySpec{core.One(1, core.KeyOW|core.KeyUpdate)}, Handler: psetex},
	{Name: "getset", Arity: 3, Flags: core.Write | core.DenyOOM | core.Fast, Traits: trait.CopiesValue,
		Cats: core.CatString, Keys: []core.KeySpec{core.One(1, core.KeyRW|core.KeyAccess|core.KeyUpdate)},
		Handler: getset},
	{Name: "getdel", Arity: 2, Flags: core.Write | core.Fast, Traits: trait.CopiesValue, Cats: core.CatString,
		Keys: []core.KeySpec{core.One(1, core.KeyRW|core.KeyAccess|core.KeyDelete)}, Handler: getdel},
	{Name: "getex", Arity: -2, Flags: core.Write | core.Fast, Traits: trait.CopiesValue, Cats: core.CatString,
		Keys: []core.KeySpec{{Index: 1, Step: 1, Flags: core.KeyRW | core.KeyAccess | core.KeyUpdate,
			Notes: "RW and UPDATE because it changes the TTL"}}, Handler: getex},
	{Name: "mget", Arity: -2, Flags: core.ReadOnly | core.Fast, Traits: trait.Splits, Cats: core.CatString,
		Keys: []core.KeySpec{core.Range(1, -1, 1, core.KeyRO|core.KeyAccess)},
		Tips: []string{"request_policy:multi_shard"}, Cost: costOfMGet, Handler: mget},
	{Name: "mset", Arity: -3, Flags: core.Write | core.DenyOOM, Traits: trait.Splits, Cats: core.CatString,
		Keys: []core.KeySpec{core.Range(1, -1, 2, core.KeyOW|core.KeyUpdate)},
		Tips: []string{"request_policy:multi_shard", "response_policy:all_succeeded"}, Cost: core.CostOfKeys,
		Handler: mset},
	{Name: "msetnx", Arity: -3, Flags: core.Write | core.DenyOOM, Cats: core.CatString,
		Keys: []core.KeySpec{core.Range(1, -1, 2, core.KeyOW|core.KeyInsert)}, Cost: core.CostOfKeys, Handler: msetnx},
	{Name: "msetex", Arity: -4, Flags: core.Write | core.DenyOOM | core.MovableKeys, Cats: core.CatString,
		Keys: []core.KeySpec{{Flags: core.KeyOW | core.KeyUpdate, Index: 1, KeyNum: true, FirstKey: 1, Step: 2}},
		Tips: []string{"request_policy:multi_shard", "response_policy:all_succeeded"}, Cost: core.CostOfKeys,
		Handler: msetex},
	core.WithKeyAccess(delexAccess,
		&core.Spec{Name: "delex", Arity: -2, Flags: core.Write | core.Fast, Cats: core.CatString,
			Keys: []core.KeySpec{core.One(1, core.KeyRW|core.KeyDelete|core.KeyVariable)}, Cost: core.CostOfValue,
			Handler: delex}),
	{Name: "delifeq", Arity: 3, Flags: core.Write | core.Fast, Cats: core.CatString,
		Keys: []core.KeySpec{core.One(1, core.KeyRM|core.KeyDelete)}, Handler: delifeq},
	{Name: "digest", Arity: 2, Flags: core.ReadOnly | core.Fast, Cats: core.CatString,
		Keys: []core.KeySpec{core.One(1, core.KeyRO|core.KeyAccess)}, Cost: core.CostOfValue, Handler: digestString},
	{Name: "strlen", Arity: 2, Flags: core.ReadOnly | core.Fast, Cats: core.CatString,
		Keys: []core.KeySpec{core.One(1, core.KeyRO)}, Handler: strlen},

	{Name: "append", Arity: 3, Flags: core.Write | core.DenyOOM | core.Fast, Cats: core.CatString,
		Keys: []core.KeySpec{core.One(1, core.KeyRW|core.KeyInsert)}, Cost: costOfAppend, Handler: appendTo},
	{Name: "setrange", Arity: 4, Flags: core.Write | core.DenyOOM, Cats: core.CatString,
		Keys: []core.KeySpec{core.One(1, core.KeyRW|core.KeyUpdate)}, Cost: costOfSetRange, Handler: setrange},
	{Name: "getrange", Arity: 4, Flags: core.ReadOnly, Cats: core.CatString,
		Keys: []core.KeySpec{core.One(1, core.KeyRO|core.KeyAccess)}, Cost: costOfGetRange, Handler: getrange},
	{Name: "substr", Arity: 4, Flags: core.ReadOnly, Cats: core.CatString,
		Keys: []core.KeySpec{core.One(1, core.KeyRO|core.KeyAccess)}, Cost: costOfGetRange, Handler: getrange},

	{Name: "incr", Arity: 2, Flags: core.Write | core.DenyOOM | core.Fast, Cats: core.CatString,
		Keys: []core.KeySpec{core.One(1, core.KeyRW|core.KeyAccess|core.KeyUpdate)}, Handler: incr},
	{Name: "decr", Arity: 2, Flags: core.Write | core.DenyOOM | core.Fast, Cats: core.CatString,
		Keys: []core.KeySpec{core.One(1, core.KeyRW|core.KeyAccess|core.KeyUpdate)}, Handler: decr},
	{Name: "incrby", Arity: 3, Flags: core.Write | core.DenyOOM | core.Fast, Cats: core.CatString,
		Keys: []core.KeySpec{core.One(1, core.KeyRW|core.KeyAccess|core.KeyUpdate)}, Handler: incrby},
	{Name: "decrby", Arity: 3, Flags: core.Write | core.DenyOOM | core.Fast, Cats: core.CatString,
		Keys: []core.KeySpec{core.One(1, core.KeyRW|core.KeyAccess|core.KeyUpdate)}, Handler: decrby},
	{Name: "incrbyfloat", Arity: 3, Flags: core.Write | core.DenyOOM | core.Fast, Cats: core.CatString,
		Keys: []core.KeySpec{core.One(1, core.KeyRW|core.KeyAccess|core.KeyUpdate)}, Handler: incrbyfloat},
	{Name: "increx", Arity: -2, Flags: core.Write | core.DenyOOM | core.Fast, Cats: core.CatString,
		Keys: []core.KeySpec{core.One(1, core.KeyRW|core.KeyAccess|core.KeyUpdate)}, Handler: increx},

	{Name: "lcs", Arity: -3, Flags: core.ReadOnly, Cats: core.CatString,
		Keys: []core.KeySpec{core.Range(1, 1, 1, core.KeyRO|core.KeyAccess)}, Cost: costOfLCS, Handler: lcs},
}

// wordPersist appears in effects, spelled as Redis replicates it.
var wordPersist = []byte("PERSIST")

// costOfMGet adds the values for a tenant, whose large reply must not hold up an event loop. It samples one in 16.
func costOfMGet(c *core.Ctx) int64 {
	cost := core.CostOfKeys(c)
	for i := 0; c.C.Has(core.ClientTenant) && i < len(c.Keys); i += 16 {
		k := &c.Keys[i]
		if e := k.Part.Find(k.Hash, k.Bytes); e.Exists() && e.Type() == keyspace.TypeString {
			cost += int64(e.Len()*min(16, len(c.Keys)-i)) / core.BytesPerNano
		}
	}
	return cost
}

func get(c *core.Ctx) {
	if e := c.Read(&c.Keys[0]); !e.Exists() || len(e.Value()) < core.LongBulk || !core.SendLong(c, e) {
		replyString(c, e)
	}
}

// replyString replies with a string value, or with null for a missing key. For another type, it
// replies with WRONGTYPE and returns false.
func replyString(c *core.Ctx, e keyspace.Entry) (ok bool) {
	switch {
	case !e.Exists():
		c.W.Null()
	case e.Type() != keyspace.TypeString:
		c.W.Error(resp.ErrWrongType)
		return false
	default:
		c.W.Bulk(e.Value())
	}
	return true
}

func strlen(c *core.Ctx) {
	e := c.Peek(&c.Keys[0]) // Read would decode a compressed value
	if e.Exists() {
		core.Touch(c, e)
	}
	if !c.StringAt(e) {
		return
	}
	if !e.Exists() {
		c.W.Int(0)
		return
	}
	c.W.Int(int64(e.Len()))
}

func mget(c *core.Ctx) {
	core.PrefetchKeys(c.Keys)
	c.W.Array(len(c.Keys))
	for i := range c.Keys {
		if e := c.Read(&c.Keys[i]); e.Exists() && e.Type() == keyspace.TypeString {
			c.W.Bulk(e.Value())
		} else {
			c.W.Null()
		}
	}
}

func set(c *core.Ctx) {
	k := &c.Keys[0]
	if len(c.Args) == 3 {
		if c.PutString(k, c.Args[2], 0, false) {
			c.Changed(k)
			c.Notify(core.NotifyString, "set", k)
			c.W.OK()
		}
		return
	}
	o, ok := parseSetOptions(c, c.Args[3:], core.InSet)
	if core.FromPrimary(c) && lostOperand(c, o, ok) {
		o, ok = optionsWithoutComparison(c)
	}
	if !ok {
		c.W.Error(resp.ErrSyntax)
		return
	}
	setWith(c, k, c.Args[2], o)
}

// setWith implements SET with options. It stores the value if the conditions hold. The reply is OK,
// or null if they do not hold. With GET, it is the old value in either case.
func setWith(c *core.Ctx, k *core.Key, value []byte, o setOptions) {
	at, ok := expireTime(c, o)
	if !ok {
		return
	}
	var e keyspace.Entry
	mark := len(c.W.Buf)
	if o.flags&core.OptGet != 0 {
		// Reply with the old value now, because storing the new one invalidates it.
		e = c.Read(k)
		if !replyString(c, e) {
			return
		}
	} else {
		e = core.Touched(c, k)
	}
	holds := true
	if o.flags&core.OptCompare != 0 && !o.held {
		if holds, ok = compareString(c, e, o.flags, o.operand); !ok {
			core.DropReply(c, mark)
			return
		}
	}
	if !holds || o.flags&core.OptNX != 0 && e.Exists() || o.flags&core.OptXX != 0 && !e.Exists() {
		if o.flags&core.OptGet == 0 {
			c.W.Null()
		}
		return
	}
	if !store(c, k, e, value, o, at) {
		if o.flags&core.OptGet != 0 {
			core.DropReply(c, mark)
		}
		return
	}
	rewriteSet(c, k, value, o, at)
	if o.flags&core.OptGet == 0 {
		c.W.OK()
	}
}

// rewriteSet chooses how a SET is replicated. It converts expiration times to PXAT, and drops
// comparisons and GET. A SET that already has PXAT and no comparison is replicated unchanged.
func rewriteSet(c *core.Ctx, k *core.Key, value []byte, o setOptions, at int64) {
	switch {
	case !c.Propagates():
	case o.flags&core.OptCompare != 0:
		propagateSet(c, k, value, o.flags, at)
	case o.flags&core.OptExpiry&^core.OptPXAT != 0:
		var num [20]byte
		c.Rewrite(core.WordSet, k.Bytes, value, core.WordPxat, strconv.AppendInt(num[:0], at, 10))
	case o.flags&core.OptGet != 0 && o.flags&core.OptExpiry == 0:
		if c.Spec.Name == "getset" {
			c.Rewrite(core.WordSet, k.Bytes, value)
			return
		}
		n := 3
		for _, a := range c.Args[3:] {
			if !core.EqualFold(a, "get") {
				n++
			}
		}
		c.RewriteHead(n)
		for _, a := range c.Args[:3] {
			c.RewriteArg(a)
		}
		for _, a := range c.Args[3:] {
			if !core.EqualFold(a, "get") {
				c.RewriteArg(a)
			}
		}
	}
}

// store sets k to value. e is the current entry, if any, and at is the expiration time if o has
// one. If that time has passed, the key is still stored, and expires when it is next accessed.
// store returns false if it has replied with an error.
func store(c *core.Ctx, k *core.Key, e keyspace.Entry, value []byte, o setOptions, at int64) bool {
	expires := o.flags&core.OptExpiry != 0
	if o.flags&core.OptKeepTTL != 0 && e.Exists() && e.HasExpire() {
		at, expires = e.ExpireAt(), true
	}
	if !c.PutString(k, value, at, expires) {
		return false
	}
	c.Changed(k)
	c.Notify(core.NotifyString, "set", k)
	if o.flags&core.OptExpiry != 0 {
		c.Notify(core.NotifyGeneric, "expire", k)
	}
	return true
}

func setnx(c *core.Ctx) {
	k := &c.Keys[0]
	if core.Touched(c, k).Exists() {
		c.W.Int(0)
		return
	}
	if c.PutString(k, c.Args[2], 0, false) {
		c.Changed(k)
		c.Notify(core.NotifyString, "set", k)
		c.W.Int(1)
	}
}

func setex(c *core.Ctx) {
	setWith(c, &c.Keys[0], c.Args[3], setOptions{flags: core.OptEX, expire: c.Args[2]})
}

func psetex(c *core.Ctx) {
	setWith(c, &c.Keys[0], c.Args[3], setOptions{flags: core.OptPX, expire: c.Args[2]})
}

func getset(c *core.Ctx) { setWith(c, &c.Keys[0], c.Args[2], setOptions{flags: core.OptGet}) }

func getdel(c *core.Ctx) {
	k := &c.Keys[0]
	e := c.Read(k)
	if replyString(c, e) && e.Exists() {
		core.DeleteKey(c, k)
		c.Rewrite(core.WordDel, k.Bytes)
	}
}

func getex(c *core.Ctx) {
	o, ok := parseSetOptions(c, c.Args[2:], core.InGetex)
	if !ok {
		c.W.Error(resp.ErrSyntax)
		return
	}
	k := &c.Keys[0]
	e := c.Read(k)
	if !e.Exists() || e.Type() != keyspace.TypeString {
		replyString(c, e) // null or WRONGTYPE takes precedence over an invalid expiration time
		return
	}
	at, ok := expireTime(c, o)
	if !ok {
		return
	}
	mark := len(c.W.Buf)
	c.W.Bulk(e.Value())
	switch {
	case o.flags&core.OptExpiry != 0 && core.TTLElapsed(c, at):
		core.DeleteKey(c, k)
		c.Rewrite(core.ExpireCommand(c), k.Bytes)
	case o.flags&core.OptExpiry != 0:
		if _, err := k.Part.SetExpire(k.Hash, k.Bytes, at); err != nil {
			c.W.Buf = c.W.Buf[:mark]
			c.W.Error(resp.ErrOOM)
			return
		}
		c.Changed(k)
		if c.Propagates() {
			var num [20]byte
			c.Rewrite(core.WordPexpireat, k.Bytes, strconv.AppendInt(num[:0], at, 10))
		}
		c.Notify(core.NotifyGeneric, "expire", k)
	case o.flags&core.OptPersist != 0:
		if k.Part.Persist(k.Hash, k.Bytes) {
			c.Changed(k)
			c.Rewrite(wordPersist, k.Bytes)
			c.Notify(core.NotifyGeneric, "persist", k)
		}
	}
}

func mset(c *core.Ctx) {
	if len(c.Args)%2 == 0 {
		c.W.Error(resp.WrongArity(c.Spec.FullName()))
		return
	}
	core.PrefetchKeys(c.Keys)
	if setAll(c) {
		c.W.OK()
	}
}

func msetnx(c *core.Ctx) {
	if len(c.Args)%2 == 0 {
		c.W.Error(resp.WrongArity(c.Spec.FullName()))
		return
	}
	core.PrefetchKeys(c.Keys)
	for i := range c.Keys {
		if core.Touched(c, &c.Keys[i]).Exists() {
			c.W.Int(0)
			return
		}
	}
	if setAll(c) {
		c.W.Int(1)
	}
}

// setAll sets each key to the argument that follows it. If a key is repeated, its last value wins.
// setAll returns false if it has replied with an error.
func setAll(c *core.Ctx) bool {
	for i := range c.Keys {
		k := &c.Keys[i]
		if !c.PutString(k, c.Args[2+2*i], 0, false) {
			return false
		}
		c.Changed(k)
		c.Notify(core.NotifyString, "set", k)
	}
	return true
}
