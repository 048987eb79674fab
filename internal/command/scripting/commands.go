package scripting

import (
	"clusternode/internal/command/core"
	"clusternode/internal/trait"
)

const (
	scriptCallFlags     = core.NoScript | core.Stale | core.SkipMonitor | core.NoMandatoryKeys | core.MovableKeys
	scriptWriteFlags    = scriptCallFlags | core.MayReplicate
	scriptReadOnlyFlags = scriptCallFlags | core.ReadOnly
)

// Specs are the commands for Lua scripts and functions. Package server has their handlers.
var Specs = []*core.Spec{
	{Name: "eval", Arity: -3, Flags: scriptWriteFlags, Traits: trait.Scoped | trait.WholeDB, Cats: core.CatScripting,
		Keys: scriptKeys(core.KeyRW|core.KeyAccess|core.KeyUpdate, "The script may read and write any of its keys")},
	{Name: "evalsha", Arity: -3, Flags: scriptWriteFlags, Traits: trait.Scoped | trait.WholeDB, Cats: core.CatScripting,
		Keys: scriptKeys(core.KeyRW|core.KeyAccess|core.KeyUpdate, "")},
	{Name: "fcall", Arity: -3, Flags: scriptWriteFlags, Traits: trait.Scoped | trait.WholeDB, Cats: core.CatScripting,
		Keys: scriptKeys(core.KeyRW|core.KeyAccess|core.KeyUpdate, "The function may read and write any of its keys")},
	{Name: "eval_ro", Arity: -3, Flags: scriptReadOnlyFlags, Traits: trait.Scoped | trait.WholeDB,
		Cats: core.CatScripting, Keys: scriptKeys(core.KeyRO|core.KeyAccess, "The script may read any of its keys")},
	{Name: "evalsha_ro", Arity: -3, Flags: scriptReadOnlyFlags, Traits: trait.Scoped | trait.WholeDB,
		Cats: core.CatScripting, Keys: scriptKeys(core.KeyRO|core.KeyAccess, "")},
	{Name: "fcall_ro", Arity: -3, Flags: scriptReadOnlyFlags, Traits: trait.Scoped | trait.WholeDB,
		Cats: core.CatScripting, Keys: scriptKeys(core.KeyRO|core.KeyAccess, "The function may read any of its keys")},
	{Name: "script", Arity: -2, Subs: []*core.Spec{
		{Name: "debug", Arity: 3, Flags: core.NoScript, Traits: trait.NoTenants, Cats: core.CatScripting},
		{Name: "exists", Arity: -3, Flags: core.NoScript, Traits: trait.Scoped | trait.EveryShard,
			Cats: core.CatScripting, Tips: []string{"request_policy:all_shards", "response_policy:agg_logical_and"}},
		{Name: "flush", Arity: -2, Flags: core.NoScript, Traits: trait.Scoped | trait.EveryShard,
			Cats: core.CatScripting, Tips: scriptCacheTips},
		{Name: "kill", Arity: 2, Flags: core.NoScript | core.AllowBusy, Traits: trait.Scoped | trait.EveryShard,
			Cats: core.CatScripting, Tips: scriptKillTips},
		{Name: "load", Arity: 3, Flags: core.NoScript | core.Stale, Traits: trait.Scoped | trait.EveryShard,
			Cats: core.CatScripting, Tips: scriptCacheTips, Cost: scriptLoadCost},
		{Name: "show", Arity: 3, Flags: core.NoScript | core.Stale, Traits: trait.Scoped | trait.OnPrimary,
			Cats: core.CatScripting},
		{Name: "help", Arity: 2, Flags: core.HelpFlags, Cats: core.CatScripting,
			Handler: core.HelpHandler("SCRIPT", scriptHelp...)},
	}},
	{Name: "function", Arity: -2, Subs: []*core.Spec{
		{Name: "delete", Arity: 3, Flags: core.Write | core.NoScript, Traits: trait.Scoped | trait.EveryShardAlways,
			Cats: core.CatScripting, Tips: core.TipsAllShards, Lock: core.LockGate},
		{Name: "dump", Arity: 2, Flags: core.NoScript, Traits: trait.Scoped | trait.OnPrimary, Cats: core.CatScripting},
		{Name: "flush", Arity: -2, Flags: core.Write | core.NoScript, Traits: trait.Scoped | trait.EveryShardAlways,
			Cats: core.CatScripting, Tips: core.TipsAllShards, Lock: core.LockGate},
		{Name: "kill", Arity: 2, Flags: core.NoScript | core.AllowBusy, Traits: trait.Scoped | trait.EveryShard,
			Cats: core.CatScripting, Tips: scriptKillTips},
		{Name: "list", Arity: -2, Flags: core.NoScript, Traits: trait.Scoped | trait.OnPrimary, Cats: core.CatScripting,
			Tips: []string{"nondeterministic_output_order"}},
		{Name: "load", Arity: -3, Flags: core.Write | core.DenyOOM | core.NoScript,
			Traits: trait.Scoped | trait.EveryShardAlways, Cats: core.CatScripting, Tips: core.TipsAllShards,
			Lock: core.LockGate},
		{Name: "restore", Arity: -3, Flags: core.Write | core.DenyOOM | core.NoScript,
			Traits: trait.Scoped | trait.EveryShardAlways, Cats: core.CatScripting, Tips: core.TipsAllShards,
			Lock: core.LockGate},
		{Name: "stats", Arity: 2, Flags: core.NoScript | core.AllowBusy, Traits: trait.Scoped | trait.OnPrimary,
			Cats: core.CatScripting,
			Tips: []string{"nondeterministic_output", "request_policy:all_shards", "response_policy:special"}},
		{Name: "help", Arity: 2, Flags: core.HelpFlags, Cats: core.CatScripting,
			Handler: core.HelpHandler("FUNCTION", functionHelp...)},
	}},
}

var (
	scriptCacheTips = []string{"request_policy:all_nodes", "response_policy:all_succeeded"}
	scriptKillTips  = []string{"request_policy:all_shards", "response_policy:one_succeeded"}
)

// scriptKeys is the key spec of "script numkeys [key ...]".
func scriptKeys(flags core.KeyFlags, notes string) []core.KeySpec {
	k := core.Counted(2, flags)
	k.Notes = notes
	return []core.KeySpec{k}
}

// scriptLoadCost estimates the time to compile the script.
func scriptLoadCost(c *core.Ctx) int64 {
	const nanosPerByte = 250
	return int64(len(c.Args[2])) * nanosPerByte
}

var scriptHelp = []string{
	"DEBUG NO",
	"    Leave the Lua debugger off. The modes YES and SYNC are not supported.",
	"EXISTS <sha1> [<sha1> ...]",
	"    Return 1 for each script that is cached, and 0 for the others.",
	"FLUSH [ASYNC|SYNC]",
	"    Empty the script cache. In both modes its memory is freed in the background.",
	"KILL",
	"    Stop a running script that has not written yet.",
	"LOAD <script>",
	"    Compile and cache a script, and return its SHA1 digest for EVALSHA.",
	"SHOW <sha1>",
	"    Return the source of a cached script.",
}

var functionHelp = []string{
	"LOAD [REPLACE] <code>",
	"    Load a library. The first line of its code is: #!lua name=<library>",
	"DELETE <library>",
	"    Remove a library and its functions.",
	"LIST [LIBRARYNAME <pattern>] [WITHCODE]",
	"    List the libraries and their functions. WITHCODE adds the source code.",
	"STATS",
	"    Show the running function and the numbers of libraries and functions.",
	"KILL",
	"    Stop a running function that has not written yet.",
	"FLUSH [ASYNC|SYNC]",
	"    Remove all libraries. In both modes their memory is freed in the background.",
	"DUMP",
	"    Serialize all libraries for FUNCTION RESTORE.",
	"RESTORE <payload> [FLUSH|APPEND|REPLACE]",
	"    Load the libraries of a FUNCTION DUMP payload, either all or none:",
	"    * APPEND: fail if one of them exists. This is the default.",
	"    * REPLACE: replace libraries of the same name.",
	"    * FLUSH: replace all libraries.",
}
