package command

import (
	"math"
	"slices"
	"strconv"

	"clusternode/internal/trait"
	"clusternode/object"
	"clusternode/resp"
	"clusternode/slots"
)

// GenericSpecs are the commands that work on keys of any type.
var GenericSpecs = slices.Concat([]*Spec{
	{Name: "del", Arity: -2, Flags: Write, Traits: trait.Splits, Cats: CatKeyspace, Keys: []KeySpec{Range(1, -1, 1, KeyRM|KeyDelete)}, Tips: sumOverShards, Cost: costOfKeys, Handler: del},
	{Name: "unlink", Arity: -2, Flags: Write | Fast, Traits: trait.Splits, Cats: CatKeyspace, Keys: []KeySpec{Range(1, -1, 1, KeyRM|KeyDelete)}, Tips: sumOverShards, Cost: costOfKeys, Handler: del},
	{Name: "exists", Arity: -2, Flags: ReadOnly | Fast, Traits: trait.Splits, Cats: CatKeyspace, Keys: []KeySpec{Range(1, -1, 1, KeyRO)}, Tips: sumOverShards, Cost: costOfKeys, Handler: exists},
	{Name: "touch", Arity: -2, Flags: ReadOnly | Fast, Traits: trait.Splits, Cats: CatKeyspace, Keys: []KeySpec{Range(1, -1, 1, KeyRO)}, Tips: sumOverShards, Cost: costOfKeys, Handler: touch},
	{Name: "type", Arity: 2, Flags: ReadOnly | Fast, Cats: CatKeyspace, Keys: []KeySpec{One(1, KeyRO)}, Handler: typeOf},
	{Name: "rename", Arity: 3, Flags: Write, Cats: CatKeyspace, Keys: renameKeys(KeyUpdate), Links: &Links{}, Cost: costOfMove, Handler: func(c *Ctx) { rename(c, false) }},
	{Name: "renamenx", Arity: 3, Flags: Write | Fast, Cats: CatKeyspace, Keys: renameKeys(KeyInsert), Links: &Links{}, Cost: costOfMove, Handler: func(c *Ctx) { rename(c, true) }},
	{Name: "copy", Arity: -3, Flags: Write | DenyOOM, Traits: trait.Scoped, Cats: CatKeyspace, Keys: []KeySpec{One(1, KeyRO|KeyAccess), One(2, KeyOW|KeyUpdate)}, Cost: costOfCopy, Handler: copyKey},
	{Name: "move", Arity: 3, Flags: Write | Fast, Traits: trait.Scoped, Cats: CatKeyspace, Keys: []KeySpec{One(1, KeyRW|KeyAccess|KeyUpdate)}, Cost: costOfMove, Handler: move},
	objectSpec,
}, expireSpecs, scanSpecs, dumpSpecs, migrateSpecs)

// sumOverShards are the tips of commands that a client may split by slot.
var sumOverShards = []string{"request_policy:multi_shard", "response_policy:agg_sum"}

func renameKeys(target KeyFlags) []KeySpec {
	return []KeySpec{One(1, KeyRW|KeyAccess|KeyDelete), One(2, KeyOW|target)}
}

func del(c *Ctx) {
	PrefetchKeys(c.Keys)
	n := int64(0)
	for i := range c.Keys {
		k := &c.Keys[i]
		if c.live(k).Exists() && c.delete(k) {
			n++
		}
	}
	c.W.Int(n)
}

func exists(c *Ctx) {
	PrefetchKeys(c.Keys)
	n := int64(0)
	for i := range c.Keys {
		if c.Peek(&c.Keys[i]).Exists() {
			n++
		}
	}
	c.W.Int(n)
}

// touch records an access even for a client in NO-TOUCH mode: that is what it
// is for.
func touch(c *Ctx) {
	PrefetchKeys(c.Keys)
	n := int64(0)
	for i := range c.Keys {
		if e := c.Peek(&c.Keys[i]); e.Exists() {
			c.stamp(e)
			n++
		}
	}
	c.W.Int(n)
}

func typeOf(c *Ctx) {
	e := c.Peek(&c.Keys[0])
	if !e.Exists() {
		c.W.SimpleString("none")
		return
	}
	c.W.SimpleString(typeName(e))
}

// copyTo writes a copy of the value at from, in any partition, under to. It
// reports false, with the error replied and nothing changed, if there is no room.
func (c *Ctx) copyTo(to, from *Key, lru uint32) bool {
	e := from.Part.Find(from.Hash, from.Bytes)
	t, enc, sp := e.Type(), e.Encoding(), to.Part.Space()
	at, has := expiry(e)
	value, err := e.Value(), error(nil)
	if sp == from.Part.Space() || object.HasTrees(t, enc) { // else storing the copy cannot move the original
		value, err = object.Copy(sp, from.Part.Space(), t, enc, value)
	}
	if err == nil {
		if _, err = to.Part.Put(to.Hash, to.Bytes, t, enc, value, at, has, lru); err != nil {
			object.Detach(sp, t, enc, value).Free(math.MaxInt)
		}
	}
	if err != nil {
		c.W.Error(resp.ErrOOM)
		return false
	}
	return true
}

// moveTo gives the value at from another key, and reports false as copyTo does.
// Within a shard nothing of it is touched, however big it is.
func (c *Ctx) moveTo(to, from *Key) bool {
	if to.Part.Space() != from.Part.Space() {
		e := from.Part.Find(from.Hash, from.Bytes)
		if !c.copyTo(to, from, e.LRU()) {
			return false
		}
		from.Part.Remove(from.Hash, from.Bytes)
	} else if err := from.Part.Move(from.Hash, from.Bytes, to.Part, to.Hash, to.Bytes); err != nil {
		c.W.Error(resp.ErrOOM)
		return false
	}
	c.Signal(from)
	c.Changed(to)
	return true
}

// costOfCopy counts a nanosecond a byte of the value at the first key.
func costOfCopy(c *Ctx) int64 {
	k := &c.Keys[0]
	if e := k.Part.Find(k.Hash, k.Bytes); e.Exists() {
		return int64(k.Part.TreeBytes(e))
	}
	return 0
}

// costOfMove is costOfCopy where the value cannot stay where it is.
func costOfMove(c *Ctx) int64 {
	if len(c.Keys) == 2 && c.Keys[0].Part.Space() == c.Keys[1].Part.Space() {
		return 0
	}
	return costOfCopy(c)
}

func rename(c *Ctx, onlyNew bool) {
	from, to := &c.Keys[0], &c.Keys[1]
	e := c.Write(from)
	if !e.Exists() {
		c.W.Error(resp.ErrNoSuchKey)
		return
	}
	linking := linkingType(e) != nil
	same := string(from.Bytes) == string(to.Bytes)
	if onlyNew && (same || c.live(to).Exists()) {
		c.W.Int(0)
		return
	}
	if !same {
		c.live(to)
		old := c.beforeOverwrite(to)
		if !c.moveTo(to, from) {
			return
		}
		if linking {
			c.renameLinks(to, from.Bytes)
		}
		c.Notify(NotifyNew, "new", to) // even if it was there: Redis removes it before
		c.Notify(NotifyGeneric, "rename_from", from)
		c.Notify(NotifyGeneric, "rename_to", to)
		c.afterOverwrite(to, old)
	}
	if onlyNew {
		c.W.Int(1)
		return
	}
	c.W.OK()
}

// dbIndex reads a database number of COPY and MOVE.
func (c *Ctx) dbIndex(arg []byte) (db int, ok bool) {
	n, ok := c.intBetween(arg, math.MinInt32, math.MaxInt32, "")
	if !ok {
		return 0, false
	}
	db, ok = c.Env.ResolveDB(c.C, n)
	if !ok && c.hasOnlyDB0() { // the caller has another error for the databases that a cluster does not use
		ok = db >= 0 && db < c.KS.Databases()
	}
	if ok = ok && slots.TenantOf(db) == slots.TenantOf(c.C.DB); !ok {
		c.W.Error(resp.ErrDBIndex)
	}
	return db, ok
}

func copyKey(c *Ctx) {
	from, to := &c.Keys[0], c.Keys[1]
	replace := false
	for i := 3; i < len(c.Args); i++ {
		switch {
		case equalFold(c.Args[i], "replace"):
			replace = true
		case equalFold(c.Args[i], "db") && i+1 < len(c.Args):
			db, ok := c.dbIndex(c.Args[i+1])
			if !ok {
				return
			}
			to = c.In(&to, db)
			i++
		default:
			c.W.Error(resp.ErrSyntax)
			return
		}
	}
	switch {
	case c.hasOnlyDB0() && (from.DB != 0 || to.DB != 0):
		c.W.Error("ERR Copying to another database is not allowed in cluster mode")
		return
	case from.DB == to.DB && string(from.Bytes) == string(to.Bytes):
		c.W.Error(resp.ErrSameObject)
		return
	case !c.staysInSlot(&to):
		return
	}
	if !c.Read(from).Exists() || c.live(&to).Exists() && !replace {
		c.W.Int(0)
		return
	}
	if c.C.Has(ClientTenant) { // replicas need the real number
		c.Rewrite(c.Args[0], from.Bytes, to.Bytes, []byte("DB"), strconv.AppendInt(c.num[:0], int64(to.DB), 10), []byte("REPLACE"))
	}
	old := c.beforeOverwrite(&to)
	if !c.copyTo(&to, from, c.NewLRU()) {
		return
	}
	c.dropLinks(&to)
	c.Changed(&to)
	c.Notify(NotifyNew, "new", &to)
	c.Notify(NotifyGeneric, "copy_to", &to)
	c.afterOverwrite(&to, old)
	c.W.Int(1)
}

func move(c *Ctx) {
	if c.hasOnlyDB0() {
		c.W.Error("ERR MOVE is not allowed in cluster mode")
		return
	}
	db, ok := c.dbIndex(c.Args[2])
	if !ok {
		return
	}
	from := &c.Keys[0]
	if db == from.DB {
		c.W.Error(resp.ErrSameObject)
		return
	}
	to := c.In(from, db)
	if !c.staysInSlot(&to) {
		return
	}
	if !c.Write(from).Exists() || c.live(&to).Exists() {
		c.W.Int(0)
		return
	}
	if c.C.Has(ClientTenant) { // replicas need the real number
		c.RewriteArgs(edit{2, strconv.AppendInt(c.num[:0], int64(db), 10)})
	}
	if c.moveTo(&to, from) {
		c.Notify(NotifyNew, "new", &to)
		c.Notify(NotifyGeneric, "move_from", from)
		c.Notify(NotifyGeneric, "move_to", &to)
		c.W.Int(1)
	}
}
