package keys

import (
	"clusternode/internal/command/core"
	"clusternode/keyspace"
)

var objectSpec = &core.Spec{
	Name: "object", Arity: -2, Subs: []*core.Spec{
		{Name: "encoding", Arity: 3, Flags: core.ReadOnly, Cats: core.CatKeyspace, Keys: objectKeys,
			Tips: core.TipsNondeterministic, Handler: objectEncoding},
		{Name: "freq", Arity: 3, Flags: core.ReadOnly, Cats: core.CatKeyspace, Keys: objectKeys,
			Tips: core.TipsNondeterministic, Handler: objectFreq},
		{Name: "idletime", Arity: 3, Flags: core.ReadOnly, Cats: core.CatKeyspace, Keys: objectKeys,
			Tips: core.TipsNondeterministic, Handler: objectIdleTime},
		{Name: "refcount", Arity: 3, Flags: core.ReadOnly, Cats: core.CatKeyspace, Keys: objectKeys,
			Tips: core.TipsNondeterministic, Handler: objectRefCount},
		{Name: "help", Arity: 2, Flags: core.Loading | core.Stale, Cats: core.CatKeyspace, Handler: core.HelpHandler("OBJECT",
			"ENCODING <key>",
			"    Return the kind of internal representation used in order to store the value",
			"    associated with a <key>.",
			"FREQ <key>",
			"    Return the access frequency index of the <key>. The returned integer is",
			"    proportional to the logarithm of the recent access frequency of the key.",
			"IDLETIME <key>",
			"    Return the idle time of the <key>, that is the approximated number of",
			"    seconds elapsed since the last access to the key.",
			"REFCOUNT <key>",
			"    Return the number of references of the value associated with the specified",
			"    <key>.",
		)},
	},
}

var objectKeys = []core.KeySpec{core.One(2, core.KeyRO)}

// lfuNote ends the errors about a policy that does not track what was asked.
const lfuNote = " Please note that when switching between policies at runtime LRU and LFU data will take some time to adjust."

// objectEntry looks up the key of an OBJECT subcommand; ok is false after the null
// of a missing one was replied.
func objectEntry(c *core.Ctx) (e keyspace.Entry, ok bool) {
	e = core.PeekQuietly(c, &c.Keys[0])
	if !e.Exists() {
		c.W.Null()
		return e, false
	}
	return e, true
}

func objectEncoding(c *core.Ctx) {
	if e, ok := objectEntry(c); ok {
		c.W.BulkString(core.EncodingName(e))
	}
}

func objectRefCount(c *core.Ctx) {
	if e, ok := objectEntry(c); ok {
		c.W.Int(core.RefCount(c, e))
	}
}

func objectIdleTime(c *core.Ctx) {
	e, ok := objectEntry(c)
	if !ok {
		return
	}
	if core.UsesLFU(c) {
		c.W.Error("ERR An LFU maxmemory policy is selected, idle time not tracked." + lfuNote)
		return
	}
	c.W.Int(int64(keyspace.LRUIdle(e.LRU(), c.LRUClock())))
}

func objectFreq(c *core.Ctx) {
	e, ok := objectEntry(c)
	if !ok {
		return
	}
	if !core.UsesLFU(c) {
		c.W.Error("ERR An LFU maxmemory policy is not selected, access frequency not tracked." + lfuNote)
		return
	}
	c.W.Int(int64(keyspace.LFUCounter(e.LRU(), uint32(c.Now/60000), int(c.Env.Settings.LFUDecay.Load()))))
}
