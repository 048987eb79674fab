package command

import (
	"strconv"

	"clusternode/internal/trait"
	"clusternode/keyspace"
	"clusternode/resp"
)

// StringSpecs declares the string commands, including those for substrings and counters.
var StringSpecs = []*Spec{
	{Name: "get", Arity: 2, Flags: ReadOnly | Fast, Traits: trait.CopiesValue, Cats: CatString, Keys: []KeySpec{One(1, KeyRO|KeyAccess)}, Handler: get},
	{Name: "set", Arity: -3, Flags: Write | DenyOOM, Cats: CatString, Keys: []KeySpec{{Index: 1, Step: 1, Flags: KeyRW | KeyAccess | KeyUpdate | KeyVariable, Notes: "RW and ACCESS due to the optional `GET` argument"}}, Handler: set},
	{Name: "setnx", Arity: 3, Flags: Write | DenyOOM | Fast, Cats: CatString, Keys: []KeySpec{One(1, KeyOW|KeyInsert)}, Handler: setnx},
	{Name: "setex", Arity: 4, Flags: Write | DenyOOM, Cats: CatString, Keys: []KeySpec{One(1, KeyOW|KeyUpdate)}, Handler: setex},
	{Name: "psetex", Arity: 4, Flags: Write | DenyOOM, Cats: CatString, Keys: []KeySpec{One(1, KeyOW|KeyUpdate)}, Handler: psetex},
	{Name: "getset", Arity: 3, Flags: Write | DenyOOM | Fast, Traits: trait.CopiesValue, Cats: CatString, Keys: []KeySpec{One(1, KeyRW|KeyAccess|KeyUpdate)}, Handler: getset},
	{Name: "getdel", Arity: 2, Flags: Write | Fast, Traits: trait.CopiesValue, Cats: CatString, Keys: []KeySpec{One(1, KeyRW|KeyAccess|KeyDelete)}, Handler: getdel},
	{Name: "getex", Arity: -2, Flags: Write | Fast, Traits: trait.CopiesValue, Cats: CatString, Keys: []KeySpec{{Index: 1, Step: 1, Flags: KeyRW | KeyAccess | KeyUpdate, Notes: "RW and UPDATE because it changes the TTL"}}, Handler: getex},
	{Name: "mget", Arity: -2, Flags: ReadOnly | Fast, Traits: trait.Splits, Cats: CatString, Keys: []KeySpec{Range(1, -1, 1, KeyRO|KeyAccess)}, Tips: []string{"request_policy:multi_shard"}, Cost: costOfMGet, Handler: mget},
	{Name: "mset", Arity: -3, Flags: Write | DenyOOM, Traits: trait.Splits, Cats: CatString, Keys: []KeySpec{Range(1, -1, 2, KeyOW|KeyUpdate)}, Tips: []string{"request_policy:multi_shard", "response_policy:all_succeeded"}, Cost: costOfKeys, Handler: mset},
	{Name: "msetnx", Arity: -3, Flags: Write | DenyOOM, Cats: CatString, Keys: []KeySpec{Range(1, -1, 2, KeyOW|KeyInsert)}, Cost: costOfKeys, Handler: msetnx},
	{Name: "msetex", Arity: -4, Flags: Write | DenyOOM | MovableKeys, Cats: CatString, Keys: []KeySpec{{Flags: KeyOW | KeyUpdate, Index: 1, KeyNum: true, FirstKey: 1, Step: 2}}, Tips: []string{"request_policy:multi_shard", "response_policy:all_succeeded"}, Cost: costOfKeys, Handler: msetex},
	{Name: "delex", Arity: -2, Flags: Write | Fast, Cats: CatString, Keys: []KeySpec{One(1, KeyRW|KeyDelete|KeyVariable)}, Cost: costOfValue, Handler: delex},
	{Name: "delifeq", Arity: 3, Flags: Write | Fast, Cats: CatString, Keys: []KeySpec{One(1, KeyRM|KeyDelete)}, Handler: delifeq},
	{Name: "digest", Arity: 2, Flags: ReadOnly | Fast, Cats: CatString, Keys: []KeySpec{One(1, KeyRO|KeyAccess)}, Cost: costOfValue, Handler: digestString},
	{Name: "strlen", Arity: 2, Flags: ReadOnly | Fast, Cats: CatString, Keys: []KeySpec{One(1, KeyRO)}, Handler: strlen},

	{Name: "append", Arity: 3, Flags: Write | DenyOOM | Fast, Cats: CatString, Keys: []KeySpec{One(1, KeyRW|KeyInsert)}, Cost: costOfAppend, Handler: appendTo},
	{Name: "setrange", Arity: 4, Flags: Write | DenyOOM, Cats: CatString, Keys: []KeySpec{One(1, KeyRW|KeyUpdate)}, Cost: costOfSetRange, Handler: setrange},
	{Name: "getrange", Arity: 4, Flags: ReadOnly, Cats: CatString, Keys: []KeySpec{One(1, KeyRO|KeyAccess)}, Cost: costOfGetRange, Handler: getrange},
	{Name: "substr", Arity: 4, Flags: ReadOnly, Cats: CatString, Keys: []KeySpec{One(1, KeyRO|KeyAccess)}, Cost: costOfGetRange, Handler: getrange},

	{Name: "incr", Arity: 2, Flags: Write | DenyOOM | Fast, Cats: CatString, Keys: []KeySpec{One(1, KeyRW|KeyAccess|KeyUpdate)}, Handler: incr},
	{Name: "decr", Arity: 2, Flags: Write | DenyOOM | Fast, Cats: CatString, Keys: []KeySpec{One(1, KeyRW|KeyAccess|KeyUpdate)}, Handler: decr},
	{Name: "incrby", Arity: 3, Flags: Write | DenyOOM | Fast, Cats: CatString, Keys: []KeySpec{One(1, KeyRW|KeyAccess|KeyUpdate)}, Handler: incrby},
	{Name: "decrby", Arity: 3, Flags: Write | DenyOOM | Fast, Cats: CatString, Keys: []KeySpec{One(1, KeyRW|KeyAccess|KeyUpdate)}, Handler: decrby},
	{Name: "incrbyfloat", Arity: 3, Flags: Write | DenyOOM | Fast, Cats: CatString, Keys: []KeySpec{One(1, KeyRW|KeyAccess|KeyUpdate)}, Handler: incrbyfloat},
	{Name: "increx", Arity: -2, Flags: Write | DenyOOM | Fast, Cats: CatString, Keys: []KeySpec{One(1, KeyRW|KeyAccess|KeyUpdate)}, Handler: increx},

	{Name: "lcs", Arity: -3, Flags: ReadOnly, Cats: CatString, Keys: []KeySpec{Range(1, 1, 1, KeyRO|KeyAccess)}, Cost: costOfLCS, Handler: lcs},
}

// Estimates for Spec.Cost. They assume that a lookup misses the CPU cache for both the bucket and
// the entry, and that a copy writes to untouched memory.
const (
	nanosPerKey  = 300
	bytesPerNano = 4
)

// costOfKeys is the cost of a command that visits each of its keys once.
func costOfKeys(c *Ctx) int64 { return int64(len(c.Keys)) * nanosPerKey }

// costOfMGet adds the values for a tenant, whose large reply must not hold up an event loop. It samples one in 16.
func costOfMGet(c *Ctx) int64 {
	cost := costOfKeys(c)
	for i := 0; c.C.Has(ClientTenant) && i < len(c.Keys); i += 16 {
		k := &c.Keys[i]
		if e := k.Part.Find(k.Hash, k.Bytes); e.Exists() && e.Type() == keyspace.TypeString {
			cost += int64(len(e.Value())*min(16, len(c.Keys)-i)) / bytesPerNano
		}
	}
	return cost
}

// costOfValue is the cost of a command that reads or moves its key's value.
func costOfValue(c *Ctx) int64 {
	k := &c.Keys[0]
	if e := k.Part.Find(k.Hash, k.Bytes); e.Exists() && e.Type() == keyspace.TypeString {
		return int64(len(e.Value())) / bytesPerNano
	}
	return 0
}

func get(c *Ctx) {
	if e := c.Read(&c.Keys[0]); !e.Exists() || len(e.Value()) < longBulk || !c.sendLong(e) {
		c.replyString(e)
	}
}

// replyString replies with a string value, or with null for a missing key. For another type, it
// replies with WRONGTYPE and returns false.
func (c *Ctx) replyString(e keyspace.Entry) (ok bool) {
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

func strlen(c *Ctx) {
	e := c.Read(&c.Keys[0])
	if !c.StringAt(e) {
		return
	}
	if !e.Exists() {
		c.W.Int(0)
		return
	}
	c.W.Int(int64(len(e.Value())))
}

func mget(c *Ctx) {
	PrefetchKeys(c.Keys)
	c.W.Array(len(c.Keys))
	for i := range c.Keys {
		if e := c.Read(&c.Keys[i]); e.Exists() && e.Type() == keyspace.TypeString {
			c.W.Bulk(e.Value())
		} else {
			c.W.Null()
		}
	}
}

func set(c *Ctx) {
	k := &c.Keys[0]
	if len(c.Args) == 3 {
		if c.PutString(k, c.Args[2], 0, false) {
			c.Changed(k)
			c.Notify(NotifyString, "set", k)
			c.W.OK()
		}
		return
	}
	o, ok := c.parseSetOptions(c.Args[3:], inSet)
	if c.fromPrimary() && c.lostOperand(o, ok) {
		o, ok = c.optionsWithoutComparison()
	}
	if !ok {
		c.W.Error(resp.ErrSyntax)
		return
	}
	c.setWith(k, c.Args[2], o)
}

// setWith implements SET with options. It stores the value if the conditions hold. The reply is OK,
// or null if they do not hold. With GET, it is the old value in either case.
func (c *Ctx) setWith(k *Key, value []byte, o setOptions) {
	at, ok := c.expireTime(o)
	if !ok {
		return
	}
	var e keyspace.Entry
	mark := len(c.W.Buf)
	if o.flags&optGet != 0 {
		// Reply with the old value now, because storing the new one invalidates it.
		e = c.Read(k)
		if !c.replyString(e) {
			return
		}
	} else {
		e = c.Write(k)
	}
	holds := true
	if o.flags&optCompare != 0 && !o.held {
		if holds, ok = c.compareString(e, o.flags, o.operand); !ok {
			c.dropReply(mark)
			return
		}
	}
	if !holds || o.flags&optNX != 0 && e.Exists() || o.flags&optXX != 0 && !e.Exists() {
		if o.flags&optGet == 0 {
			c.W.Null()
		}
		return
	}
	if !c.store(k, e, value, o, at) {
		if o.flags&optGet != 0 {
			c.dropReply(mark)
		}
		return
	}
	c.rewriteSet(k, value, o, at)
	if o.flags&optGet == 0 {
		c.W.OK()
	}
}

// rewriteSet chooses how a SET is replicated. It converts expiration times to PXAT, and drops
// comparisons and GET. A SET that already has PXAT and no comparison is replicated unchanged.
func (c *Ctx) rewriteSet(k *Key, value []byte, o setOptions, at int64) {
	switch {
	case !c.Propagates():
	case o.flags&optCompare != 0:
		c.propagateSet(k, value, o.flags, at)
	case o.flags&optExpiry&^optPXAT != 0:
		var num [20]byte
		c.Rewrite(wordSet, k.Bytes, value, wordPxat, strconv.AppendInt(num[:0], at, 10))
	case o.flags&optGet != 0 && o.flags&optExpiry == 0:
		if c.Spec.Name == "getset" {
			c.Rewrite(wordSet, k.Bytes, value)
			return
		}
		n := 3
		for _, a := range c.Args[3:] {
			if !equalFold(a, "get") {
				n++
			}
		}
		c.RewriteHead(n)
		for _, a := range c.Args[:3] {
			c.RewriteArg(a)
		}
		for _, a := range c.Args[3:] {
			if !equalFold(a, "get") {
				c.RewriteArg(a)
			}
		}
	}
}

// store sets k to value. e is the current entry, if any, and at is the expiration time if o has
// one. If that time has passed, the key is still stored, and expires when it is next accessed.
// store returns false if it has replied with an error.
func (c *Ctx) store(k *Key, e keyspace.Entry, value []byte, o setOptions, at int64) bool {
	expires := o.flags&optExpiry != 0
	if o.flags&optKeepTTL != 0 && e.Exists() && e.HasExpire() {
		at, expires = e.ExpireAt(), true
	}
	if !c.PutString(k, value, at, expires) {
		return false
	}
	c.Changed(k)
	c.Notify(NotifyString, "set", k)
	if o.flags&optExpiry != 0 {
		c.Notify(NotifyGeneric, "expire", k)
	}
	return true
}

// dropReply discards the replies written since offset mark, except for the last error.
func (c *Ctx) dropReply(mark int) {
	c.W.Buf = c.W.Buf[:mark]
	c.W.Error(c.W.LastError)
}

func setnx(c *Ctx) {
	k := &c.Keys[0]
	if c.Write(k).Exists() {
		c.W.Int(0)
		return
	}
	if c.PutString(k, c.Args[2], 0, false) {
		c.Changed(k)
		c.Notify(NotifyString, "set", k)
		c.W.Int(1)
	}
}

func setex(c *Ctx) { c.setWith(&c.Keys[0], c.Args[3], setOptions{flags: optEX, expire: c.Args[2]}) }

func psetex(c *Ctx) { c.setWith(&c.Keys[0], c.Args[3], setOptions{flags: optPX, expire: c.Args[2]}) }

func getset(c *Ctx) { c.setWith(&c.Keys[0], c.Args[2], setOptions{flags: optGet}) }

func getdel(c *Ctx) {
	k := &c.Keys[0]
	e := c.Read(k)
	if c.replyString(e) && e.Exists() {
		c.delete(k)
		c.Rewrite(wordDel, k.Bytes)
	}
}

func getex(c *Ctx) {
	o, ok := c.parseSetOptions(c.Args[2:], inGetex)
	if !ok {
		c.W.Error(resp.ErrSyntax)
		return
	}
	k := &c.Keys[0]
	e := c.Read(k)
	if !e.Exists() || e.Type() != keyspace.TypeString {
		c.replyString(e) // null or WRONGTYPE takes precedence over an invalid expiration time
		return
	}
	at, ok := c.expireTime(o)
	if !ok {
		return
	}
	mark := len(c.W.Buf)
	c.W.Bulk(e.Value())
	switch {
	case o.flags&optExpiry != 0 && c.passed(at):
		c.delete(k)
		c.Rewrite(c.expiredWord(), k.Bytes)
	case o.flags&optExpiry != 0:
		if _, err := k.Part.SetExpire(k.Hash, k.Bytes, at); err != nil {
			c.W.Buf = c.W.Buf[:mark]
			c.W.Error(resp.ErrOOM)
			return
		}
		c.Changed(k)
		if c.Propagates() {
			var num [20]byte
			c.Rewrite(wordPexpireat, k.Bytes, strconv.AppendInt(num[:0], at, 10))
		}
		c.Notify(NotifyGeneric, "expire", k)
	case o.flags&optPersist != 0:
		if k.Part.Persist(k.Hash, k.Bytes) {
			c.Changed(k)
			c.Rewrite(wordPersist, k.Bytes)
			c.Notify(NotifyGeneric, "persist", k)
		}
	}
}

func mset(c *Ctx) {
	if len(c.Args)%2 == 0 {
		c.W.Error(resp.WrongArity(c.Spec.FullName()))
		return
	}
	PrefetchKeys(c.Keys)
	if c.setAll() {
		c.W.OK()
	}
}

func msetnx(c *Ctx) {
	if len(c.Args)%2 == 0 {
		c.W.Error(resp.WrongArity(c.Spec.FullName()))
		return
	}
	PrefetchKeys(c.Keys)
	for i := range c.Keys {
		if c.Write(&c.Keys[i]).Exists() {
			c.W.Int(0)
			return
		}
	}
	if c.setAll() {
		c.W.Int(1)
	}
}

// setAll sets each key to the argument that follows it. If a key is repeated, its last value wins.
// setAll returns false if it has replied with an error.
func (c *Ctx) setAll() bool {
	for i := range c.Keys {
		k := &c.Keys[i]
		if !c.PutString(k, c.Args[2+2*i], 0, false) {
			return false
		}
		c.Changed(k)
		c.Notify(NotifyString, "set", k)
	}
	return true
}
