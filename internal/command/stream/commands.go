package stream

import (
	"clusternode/internal/command/core"
	"clusternode/internal/listpack"
	"clusternode/keyspace"
	"clusternode/object"
	"clusternode/resp"
)

// Specs are the commands on streams.
var Specs = []*core.Spec{
	{Name: "xadd", Arity: -5, Flags: core.Write | core.DenyOOM | core.Fast, Cats: core.CatStream,
		Keys: []core.KeySpec{{Index: 1, Step: 1, Flags: core.KeyRW | core.KeyUpdate,
			Notes: "UPDATE instead of INSERT because of the optional trimming feature"}},
		Tips: []string{"nondeterministic_output"}, Cost: costOfXtrim, Handler: xadd},
	{Name: "xlen", Arity: 2, Flags: core.ReadOnly | core.Fast, Cats: core.CatStream,
		Keys: []core.KeySpec{core.One(1, core.KeyRO)}, Handler: xlen},
	{Name: "xrange", Arity: -4, Flags: core.ReadOnly, Cats: core.CatStream,
		Keys: []core.KeySpec{core.One(1, core.KeyRO|core.KeyAccess)}, Cost: costOfRange, Handler: xrange},
	{Name: "xrevrange", Arity: -4, Flags: core.ReadOnly, Cats: core.CatStream,
		Keys: []core.KeySpec{core.One(1, core.KeyRO|core.KeyAccess)}, Cost: costOfRange, Handler: xrevrange},
	{Name: "xdel", Arity: -3, Flags: core.Write | core.Fast, Cats: core.CatStream,
		Keys: []core.KeySpec{core.One(1, core.KeyRW|core.KeyDelete)}, Cost: costOfIDs, Handler: xdel},
	{Name: "xdelex", Arity: -5, Flags: core.Write | core.Fast, Cats: core.CatStream,
		Keys: []core.KeySpec{core.One(1, core.KeyRW|core.KeyDelete)}, Cost: costOfIDs, Handler: xdelex},
	{Name: "xcfgset", Arity: -2, Flags: core.Write | core.Fast, Cats: core.CatStream,
		Keys: []core.KeySpec{core.One(1, core.KeyRW|core.KeyUpdate)}, Handler: xcfgset},
	{Name: "xidmprecord", Arity: 5, Flags: core.Write | core.DenyOOM | core.Fast, Cats: core.CatStream,
		Keys: []core.KeySpec{core.One(1, core.KeyRW|core.KeyUpdate)}, Handler: xidmprecord},
	{Name: "xtrim", Arity: -4, Flags: core.Write, Cats: core.CatStream,
		Keys: []core.KeySpec{core.One(1, core.KeyRW|core.KeyDelete)}, Tips: []string{"nondeterministic_output"},
		Cost: costOfXtrim, Handler: xtrim},
	{Name: "xsetid", Arity: -3, Flags: core.Write | core.DenyOOM | core.Fast, Cats: core.CatStream,
		Keys: []core.KeySpec{core.One(1, core.KeyRW|core.KeyUpdate)}, Handler: xsetid},
	{Name: "xread", Arity: -4, Flags: core.ReadOnly | core.Blocking | core.MovableKeys, Cats: core.CatStream,
		Keys: []core.KeySpec{{Keyword: "STREAMS", From: 1, Last: -1, Step: 1, Limit: 2,
			Flags: core.KeyRO | core.KeyAccess}}, FindKeys: streamsKeys, Cost: costOfRead, Handler: xread},

	{Name: "xreadgroup", Arity: -7, Flags: core.Write | core.Blocking | core.MovableKeys, Cats: core.CatStream,
		Keys: []core.KeySpec{{Keyword: "STREAMS", From: 4, Last: -1, Step: 1, Limit: 2,
			Flags: core.KeyRO | core.KeyAccess}}, FindKeys: streamsKeys, Cost: costOfRead, Handler: xreadgroup},
	{Name: "xack", Arity: -4, Flags: core.Write | core.Fast, Cats: core.CatStream,
		Keys: []core.KeySpec{core.One(1, core.KeyRW|core.KeyUpdate)}, Cost: costOfIDs, Handler: xack},
	{Name: "xackdel", Arity: -6, Flags: core.Write | core.Fast, Cats: core.CatStream,
		Keys: []core.KeySpec{core.One(1, core.KeyRW|core.KeyUpdate|core.KeyDelete)}, Cost: costOfIDs, Handler: xackdel},
	{Name: "xnack", Arity: -7, Flags: core.Write | core.Fast, Cats: core.CatStream,
		Keys: []core.KeySpec{core.One(1, core.KeyRW|core.KeyUpdate)}, Cost: costOfIDs, Handler: xnack},
	{Name: "xpending", Arity: -3, Flags: core.ReadOnly, Cats: core.CatStream,
		Keys: []core.KeySpec{core.One(1, core.KeyRO|core.KeyAccess)}, Tips: []string{"nondeterministic_output"},
		Cost: costOfPending, Handler: xpending},
	{Name: "xclaim", Arity: -6, Flags: core.Write | core.Fast, Cats: core.CatStream,
		Keys: []core.KeySpec{core.One(1, core.KeyRW|core.KeyUpdate)}, Tips: []string{"nondeterministic_output"},
		Cost: costOfIDs, Handler: xclaim},
	{Name: "xautoclaim", Arity: -6, Flags: core.Write | core.Fast, Cats: core.CatStream,
		Keys: []core.KeySpec{core.One(1, core.KeyRW|core.KeyDelete)}, Tips: []string{"nondeterministic_output"},
		Cost: costOfPending, Handler: xautoclaim},
	{Name: "xgroup", Arity: -2, Subs: []*core.Spec{
		{Name: "create", Arity: -5, Flags: core.Write | core.DenyOOM, Cats: core.CatStream,
			Keys: []core.KeySpec{core.One(2, core.KeyRW|core.KeyInsert)}, Handler: xgroupCreate},
		{Name: "setid", Arity: -5, Flags: core.Write, Cats: core.CatStream,
			Keys: []core.KeySpec{core.One(2, core.KeyRW|core.KeyUpdate)}, Handler: xgroupSetID},
		{Name: "destroy", Arity: 4, Flags: core.Write, Cats: core.CatStream,
			Keys: []core.KeySpec{core.One(2, core.KeyRW|core.KeyDelete)}, Cost: costOfGroup, Handler: xgroupDestroy},
		{Name: "createconsumer", Arity: 5, Flags: core.Write | core.DenyOOM, Cats: core.CatStream,
			Keys: []core.KeySpec{core.One(2, core.KeyRW|core.KeyInsert)}, Handler: xgroupCreateConsumer},
		{Name: "delconsumer", Arity: 5, Flags: core.Write, Cats: core.CatStream,
			Keys: []core.KeySpec{core.One(2, core.KeyRW|core.KeyDelete)}, Cost: costOfConsumer,
			Handler: xgroupDelConsumer},
		{Name: "help", Arity: 2, Flags: core.Loading | core.Stale, Cats: core.CatStream, Handler: core.HelpHandler("XGROUP",
			"CREATE <key> <groupname> <id|$> [option]",
			"    Create a new consumer group. Options are:",
			"    * MKSTREAM",
			"      Create the empty stream if it does not exist.",
			"    * ENTRIESREAD entries_read",
			"      Set the group's entries_read counter (internal use).",
			"CREATECONSUMER <key> <groupname> <consumer>",
			"    Create a new consumer in the specified group.",
			"DELCONSUMER <key> <groupname> <consumer>",
			"    Remove the specified consumer.",
			"DESTROY <key> <groupname>",
			"    Remove the specified group.",
			"SETID <key> <groupname> <id|$> [ENTRIESREAD entries_read]",
			"    Set the current group ID and entries_read counter.",
		)},
	}},
	{Name: "xinfo", Arity: -2, Subs: []*core.Spec{
		{Name: "stream", Arity: -3, Flags: core.ReadOnly, Cats: core.CatStream,
			Keys: []core.KeySpec{core.One(2, core.KeyRO|core.KeyAccess)}, Cost: costOfInfo, Handler: xinfoStream},
		{Name: "groups", Arity: 3, Flags: core.ReadOnly, Cats: core.CatStream,
			Keys: []core.KeySpec{core.One(2, core.KeyRO|core.KeyAccess)}, Handler: xinfoGroups},
		{Name: "consumers", Arity: 4, Flags: core.ReadOnly, Cats: core.CatStream,
			Keys: []core.KeySpec{core.One(2, core.KeyRO|core.KeyAccess)}, Tips: []string{"nondeterministic_output"},
			Handler: xinfoConsumers},
		{Name: "help", Arity: 2, Flags: core.Loading | core.Stale, Cats: core.CatStream, Handler: core.HelpHandler("XINFO",
			"CONSUMERS <key> <groupname>",
			"    Show consumers of <groupname>.",
			"GROUPS <key>",
			"    Show the stream consumer groups.",
			"STREAM <key> [FULL [COUNT <count>]",
			"    Show information about the stream.",
		)},
	}},
}

// streamOf is the stream in an entry.
func streamOf(k *core.Key, e keyspace.Entry) object.Stream {
	return object.StreamOf(k.Part.Space(), e.Value())
}

// readStream looks a key up for reading and wants a stream. exists is false for
// a missing key, ok after an error was replied.
func readStream(c *core.Ctx, k *core.Key) (s object.Stream, exists, ok bool) {
	e, ok := c.ReadAs(k, keyspace.TypeStream)
	if !ok || !e.Exists() {
		return s, false, ok
	}
	return streamOf(k, e), true, true
}

// openStream is readStream for changes.
func openStream(c *core.Ctx, k *core.Key) (s object.Stream, exists, ok bool) {
	cell, ok := c.OpenAs(k, keyspace.TypeStream)
	if !ok || cell == nil {
		return s, false, ok
	}
	return object.OpenStream(cell), true, true
}

// openGroups is openStream for a command that changes groups only: for hits and
// misses it reads.
func openGroups(c *core.Ctx, k *core.Key) (s object.Stream, exists, ok bool) {
	s, exists, ok = openStream(c, k)
	if exists || !ok {
		c.Stats.Hits++
		return s, exists, ok
	}
	c.Stats.Misses++
	c.Notify(core.NotifyKeyMiss, "keymiss", k)
	return s, false, true
}

// newStream makes an empty stream. It replies the out of memory error and
// reports false if there is no room.
func newStream(c *core.Ctx, k *core.Key) (s object.Stream, ok bool) {
	cell, ok := c.CreateAs(k, keyspace.TypeStream, keyspace.EncStream, object.ExtendedStreamSize)
	if !ok {
		return s, false
	}
	object.InitStream(cell.Value())
	return object.OpenStream(cell), true
}

// streamLimits are the sizes of the packs of streams, as configured now.
func streamLimits(c *core.Ctx) object.StreamLimits {
	s := &c.Env.Settings
	return object.StreamLimits{Bytes: int(s.StreamNodeMaxBytes.Load()), Entries: int(s.StreamNodeMaxEntries.Load())}
}

func xlen(c *core.Ctx) {
	s, exists, ok := readStream(c, &c.Keys[0])
	switch {
	case !ok:
	case !exists:
		c.W.Int(0)
	default:
		c.W.Int(int64(s.Len()))
	}
}

// xdel deletes entries by their IDs, all of which are looked at first.
func xdel(c *core.Ctx) {
	k := &c.Keys[0]
	s, exists, ok := openStream(c, k)
	if !ok {
		return
	}
	if !exists {
		c.W.Int(0)
		return
	}
	ids, ok := idArgs(c, c.Args[2:])
	if !ok {
		return
	}
	n := 0
	for _, id := range ids {
		was, err := s.Delete(id)
		if err != nil && n == 0 {
			c.W.Error(resp.ErrOOM)
			return
		}
		if was {
			n++
		}
	}
	if n > 0 {
		c.Changed(k)
		c.Notify(core.NotifyStream, "xdel", k)
		c.Dirty(n - 1)
	}
	c.W.Int(int64(n))
}

// bulkID replies an ID.
func bulkID(c *core.Ctx, id object.StreamID) {
	var b [41]byte
	c.W.Bulk(id.Append(b[:0]))
}

// bulkElement replies an element of a listpack.
func bulkElement(c *core.Ctx, v listpack.Value) {
	if v.IsInt {
		c.W.BulkInt(v.N)
		return
	}
	c.W.Bulk(v.S)
}

// replyEntry replies the entry that an iterator has found: its ID, and its
// fields and values in one array.
func replyEntry(c *core.Ctx, it *object.StreamIter) {
	c.W.Array(2)
	replyEntryParts(c, it)
}

// replyEntryParts is replyEntry without the outer array.
func replyEntryParts(c *core.Ctx, it *object.StreamIter) {
	n := it.Fields()
	bulkID(c, it.ID)
	c.W.Array(2 * n)
	for range n {
		name, value := it.Field()
		bulkElement(c, name)
		bulkElement(c, value)
	}
}

// replyOne replies one entry and reports whether there is one of that ID.
func replyOne(c *core.Ctx, s *object.Stream, id object.StreamID) bool {
	it := s.Iter(id, id, false)
	if !it.Next() {
		return false
	}
	replyEntry(c, &it)
	return true
}

// replyEntries replies up to count entries of a range, 0 being all.
func replyEntries(c *core.Ctx, s *object.Stream, lo, hi object.StreamID, rev bool, count int64) {
	list := core.NewBulkList(c.W)
	it := s.Iter(lo, hi, rev)
	for it.Next() {
		replyEntry(c, &it)
		if list.Len++; int64(list.Len) == count {
			break
		}
	}
	list.Close(nil)
}

func xrange(c *core.Ctx)    { runXrange(c, c.Args[2], c.Args[3], false) }
func xrevrange(c *core.Ctx) { runXrange(c, c.Args[3], c.Args[2], true) }

func runXrange(c *core.Ctx, start, end []byte, rev bool) {
	lo, ok := startArg(c, start)
	if !ok {
		return
	}
	hi, ok := endArg(c, end)
	if !ok {
		return
	}
	count := int64(0)
	none := false // COUNT 0 is nothing at all
	for i := 4; i < len(c.Args); i += 2 {
		if i+1 == len(c.Args) || !core.EqualFold(c.Args[i], "count") {
			c.W.Error(resp.ErrSyntax)
			return
		}
		if count, ok = core.IntArg(c, c.Args[i+1]); !ok {
			return
		}
		none = count <= 0
	}
	s, exists, ok := readStream(c, &c.Keys[0])
	switch {
	case !ok:
	case !exists:
		c.W.Array(0)
	case none:
		c.W.NullArray()
	default:
		replyEntries(c, &s, lo, hi, rev, count)
	}
}
