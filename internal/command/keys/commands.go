package keys

import (
	"math"
	"slices"
	"strconv"

	"clusternode/internal/command/core"
	"clusternode/internal/trait"
	"clusternode/object"
	"clusternode/resp"
	"clusternode/slots"
)

// Specs are the commands that work on keys of any type.
var Specs = slices.Concat([]*core.Spec{
	{Name: "del", Arity: -2, Flags: core.Write, Traits: trait.Splits, Cats: core.CatKeyspace,
		Keys: []core.KeySpec{core.Range(1, -1, 1, core.KeyRM|core.KeyDelete)}, Tips: sumOverShards,
		Cost: core.CostOfKeys, Handler: del},
	{Name: "unlink", Arity: -2, Flags: core.Write | core.Fast, Traits: trait.Splits, Cats: core.CatKeyspace,
		Keys: []core.KeySpec{core.Range(1, -1, 1, core.KeyRM|core.KeyDelete)}, Tips: sumOverShards,
		Cost: core.CostOfKeys, Handler: del},
	{Name: "exists", Arity: -2, Flags: core.ReadOnly | core.Fast, Traits: trait.Splits, Cats: core.CatKeyspace,
		Keys: []core.KeySpec{core.Range(1, -1, 1, core.KeyRO)}, Tips: sumOverShards, Cost: core.CostOfKeys,
		Handler: exists},
	{Name: "touch", Arity: -2, Flags: core.ReadOnly | core.Fast, Traits: trait.Splits, Cats: core.CatKeyspace,
		Keys: []core.KeySpec{core.Range(1, -1, 1, core.KeyRO)}, Tips: sumOverShards, Cost: core.CostOfKeys,
		Handler: touch},
	{Name: "type", Arity: 2, Flags: core.ReadOnly | core.Fast, Cats: core.CatKeyspace,
		Keys: []core.KeySpec{core.One(1, core.KeyRO)}, Handler: typeOf},
	{Name: "rename", Arity: 3, Flags: core.Write, Cats: core.CatKeyspace, Keys: renameKeys(core.KeyUpdate),
		Links: &core.Links{}, Cost: costOfMove, Handler: func(c *core.Ctx) { rename(c, false) }},
	{Name: "renamenx", Arity: 3, Flags: core.Write | core.Fast, Cats: core.CatKeyspace,
		Keys: renameKeys(core.KeyInsert), Links: &core.Links{}, Cost: costOfMove,
		Handler: func(c *core.Ctx) { rename(c, true) }},
	{Name: "copy", Arity: -3, Flags: core.Write | core.DenyOOM, Traits: trait.Scoped, Cats: core.CatKeyspace,
		Keys: []core.KeySpec{core.One(1, core.KeyRO|core.KeyAccess), core.One(2, core.KeyOW|core.KeyUpdate)},
		Cost: costOfCopy, Handler: copyKey},
	{Name: "move", Arity: 3, Flags: core.Write | core.Fast, Traits: trait.Scoped, Cats: core.CatKeyspace,
		Keys: []core.KeySpec{core.One(1, core.KeyRW|core.KeyAccess|core.KeyUpdate)}, Cost: costOfMove, Handler: move},
	objectSpec,
}, expireSpecs, scanSpecs, dumpSpecs, migrateSpecs)

// sumOverShards are the tips of commands that a client may split by slot.
var sumOverShards = []string{"request_policy:multi_shard", "response_policy:agg_sum"}

func renameKeys(target core.KeyFlags) []core.KeySpec {
	return []core.KeySpec{core.One(1, core.KeyRW|core.KeyAccess|core.KeyDelete), core.One(2, core.KeyOW|target)}
}

func del(c *core.Ctx) {
	core.PrefetchKeys(c.Keys)
	n := int64(0)
	for i := range c.Keys {
		k := &c.Keys[i]
		if core.LiveEntry(c, k).Exists() && core.DeleteKey(c, k) {
			n++
		}
	}
	c.W.Int(n)
}

func exists(c *core.Ctx) {
	core.PrefetchKeys(c.Keys)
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
func touch(c *core.Ctx) {
	core.PrefetchKeys(c.Keys)
	n := int64(0)
	for i := range c.Keys {
		if e := c.Peek(&c.Keys[i]); e.Exists() {
			core.RecordAccess(c, e)
			n++
		}
	}
	c.W.Int(n)
}

func typeOf(c *core.Ctx) {
	e := c.Peek(&c.Keys[0])
	if !e.Exists() {
		c.W.SimpleString("none")
		return
	}
	c.W.SimpleString(core.TypeName(e))
}

// copyTo writes a copy of the value at from, in any partition, under to. It
// reports false, with the error replied and nothing changed, if there is no room.
func copyTo(c *core.Ctx, to, from *core.Key, lru uint32) bool {
	e := from.Part.Find(from.Hash, from.Bytes)
	if e.PackedTable() { // the copy must be a hash table too
		if cell, _ := from.Part.Open(from.Hash, from.Bytes); !cell.Entry().Compressed() {
			e = cell.Entry()
		}
	}
	t, enc, sp := e.Type(), e.Encoding(), to.Part.Space()
	at, has := core.ExpireTime(e)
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
func moveTo(c *core.Ctx, to, from *core.Key) bool {
	if to.Part.Space() != from.Part.Space() {
		e := from.Part.Find(from.Hash, from.Bytes)
		if !copyTo(c, to, from, e.LRU()) {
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
func costOfCopy(c *core.Ctx) int64 {
	k := &c.Keys[0]
	if e := k.Part.Find(k.Hash, k.Bytes); e.Exists() {
		return int64(k.Part.TreeBytes(e))
	}
	return 0
}

// costOfMove is costOfCopy where the value cannot stay where it is.
func costOfMove(c *core.Ctx) int64 {
	if len(c.Keys) == 2 && c.Keys[0].Part.Space() == c.Keys[1].Part.Space() {
		return 0
	}
	return costOfCopy(c)
}

func rename(c *core.Ctx, onlyNew bool) {
	from, to := &c.Keys[0], &c.Keys[1]
	e := core.TryWrite(c, from)
	if !e.Exists() {
		c.W.Error(resp.ErrNoSuchKey)
		return
	}
	linking := core.LinkingType(e) != nil
	same := string(from.Bytes) == string(to.Bytes)
	if onlyNew && (same || core.LiveEntry(c, to).Exists()) {
		c.W.Int(0)
		return
	}
	if !same {
		core.LiveEntry(c, to)
		old := core.BeforeOverwrite(c, to)
		if !moveTo(c, to, from) {
			return
		}
		if linking {
			core.RenameLinks(c, to, from.Bytes)
		}
		c.Notify(core.NotifyNew, "new", to) // even if it was there: Redis removes it before
		c.Notify(core.NotifyGeneric, "rename_from", from)
		c.Notify(core.NotifyGeneric, "rename_to", to)
		core.AfterOverwrite(c, to, old)
	}
	if onlyNew {
		c.W.Int(1)
		return
	}
	c.W.OK()
}

// dbIndex reads a database number of COPY and MOVE.
func dbIndex(c *core.Ctx, arg []byte) (db int, ok bool) {
	n, ok := core.IntBetween(c, arg, math.MinInt32, math.MaxInt32, "")
	if !ok {
		return 0, false
	}
	db, ok = c.Env.ResolveDB(c.C, n)
	if !ok && core.HasOnlyDB0(c) { // the caller has another error for the databases that a cluster does not use
		ok = db >= 0 && db < c.KS.Databases()
	}
	if ok = ok && slots.TenantOf(db) == slots.TenantOf(c.C.DB); !ok {
		c.W.Error(resp.ErrDBIndex)
	}
	return db, ok
}

func copyKey(c *core.Ctx) {
	from, to := &c.Keys[0], c.Keys[1]
	replace := false
	for i := 3; i < len(c.Args); i++ {
		switch {
		case core.EqualFold(c.Args[i], "replace"):
			replace = true
		case core.EqualFold(c.Args[i], "db") && i+1 < len(c.Args):
			db, ok := dbIndex(c, c.Args[i+1])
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
	case core.HasOnlyDB0(c) && (from.DB != 0 || to.DB != 0):
		c.W.Error("ERR Copying to another database is not allowed in cluster mode")
		return
	case from.DB == to.DB && string(from.Bytes) == string(to.Bytes):
		c.W.Error(resp.ErrSameObject)
		return
	case !core.StaysInSlot(c, &to):
		return
	}
	if !c.Read(from).Exists() || core.LiveEntry(c, &to).Exists() && !replace {
		c.W.Int(0)
		return
	}
	if c.C.Has(core.ClientTenant) { // replicas need the real number
		c.Rewrite(c.Args[0], from.Bytes, to.Bytes, []byte("DB"), strconv.AppendInt(core.NumberBuffer(c), int64(to.DB), 10), []byte("REPLACE"))
	}
	old := core.BeforeOverwrite(c, &to)
	if !copyTo(c, &to, from, c.NewLRU()) {
		return
	}
	core.DropLinks(c, &to)
	c.Changed(&to)
	c.Notify(core.NotifyNew, "new", &to)
	c.Notify(core.NotifyGeneric, "copy_to", &to)
	core.AfterOverwrite(c, &to, old)
	c.W.Int(1)
}

func move(c *core.Ctx) {
	if core.HasOnlyDB0(c) {
		c.W.Error("ERR MOVE is not allowed in cluster mode")
		return
	}
	db, ok := dbIndex(c, c.Args[2])
	if !ok {
		return
	}
	from := &c.Keys[0]
	if db == from.DB {
		c.W.Error(resp.ErrSameObject)
		return
	}
	to := c.In(from, db)
	if !core.StaysInSlot(c, &to) {
		return
	}
	e := core.Touched(c, from)
	wasCompressed := e.Exists() && e.Compressed()
	if e.Exists() {
		from.Part.TryOwn(from.Hash, from.Bytes, e)
	}
	if !e.Exists() || core.LiveEntry(c, &to).Exists() {
		c.W.Int(0)
		return
	}
	if c.C.Has(core.ClientTenant) { // replicas need the real number
		c.RewriteArgs(core.ArgEdit{At: 2, Arg: strconv.AppendInt(core.NumberBuffer(c), int64(db), 10)})
	}
	if moveTo(c, &to, from) {
		if wasCompressed { // The target is not among c.Keys, so nothing else compresses it during a script.
			to.Part.CompressWritten(to.Hash, false)
		}
		c.Notify(core.NotifyNew, "new", &to)
		c.Notify(core.NotifyGeneric, "move_from", from)
		c.Notify(core.NotifyGeneric, "move_to", &to)
		c.W.Int(1)
	}
}
