package command

import "clusternode/internal/trait"

const (
	scriptCallFlags     = NoScript | Stale | SkipMonitor | NoMandatoryKeys | MovableKeys
	scriptWriteFlags    = scriptCallFlags | MayReplicate
	scriptReadOnlyFlags = scriptCallFlags | ReadOnly
)

// ScriptSpecs are the commands for Lua scripts and functions. Package server has their handlers.
var ScriptSpecs = []*Spec{
	{Name: "eval", Arity: -3, Flags: scriptWriteFlags, Traits: trait.Scoped | trait.WholeDB, Cats: CatScripting, Keys: scriptKeys(KeyRW|KeyAccess|KeyUpdate, "The script may read and write any of its keys")},
	{Name: "evalsha", Arity: -3, Flags: scriptWriteFlags, Traits: trait.Scoped | trait.WholeDB, Cats: CatScripting, Keys: scriptKeys(KeyRW|KeyAccess|KeyUpdate, "")},
	{Name: "fcall", Arity: -3, Flags: scriptWriteFlags, Traits: trait.Scoped | trait.WholeDB, Cats: CatScripting, Keys: scriptKeys(KeyRW|KeyAccess|KeyUpdate, "The function may read and write any of its keys")},
	{Name: "eval_ro", Arity: -3, Flags: scriptReadOnlyFlags, Traits: trait.Scoped | trait.WholeDB, Cats: CatScripting, Keys: scriptKeys(KeyRO|KeyAccess, "The script may read any of its keys")},
	{Name: "evalsha_ro", Arity: -3, Flags: scriptReadOnlyFlags, Traits: trait.Scoped | trait.WholeDB, Cats: CatScripting, Keys: scriptKeys(KeyRO|KeyAccess, "")},
	{Name: "fcall_ro", Arity: -3, Flags: scriptReadOnlyFlags, Traits: trait.Scoped | trait.WholeDB, Cats: CatScripting, Keys: scriptKeys(KeyRO|KeyAccess, "The function may read any of its keys")},
	{Name: "script", Arity: -2, Subs: []*Spec{
		{Name: "debug", Arity: 3, Flags: NoScript, Traits: trait.NoTenants, Cats: CatScripting},
		{Name: "exists", Arity: -3, Flags: NoScript, Traits: trait.Scoped | trait.EveryShard, Cats: CatScripting, Tips: []string{"request_policy:all_shards", "response_policy:agg_logical_and"}},
		{Name: "flush", Arity: -2, Flags: NoScript, Traits: trait.Scoped | trait.EveryShard, Cats: CatScripting, Tips: scriptCacheTips},
		{Name: "kill", Arity: 2, Flags: NoScript | AllowBusy, Traits: trait.Scoped | trait.EveryShard, Cats: CatScripting, Tips: scriptKillTips},
		{Name: "load", Arity: 3, Flags: NoScript | Stale, Traits: trait.Scoped | trait.EveryShard, Cats: CatScripting, Tips: scriptCacheTips, Cost: scriptLoadCost},
		{Name: "show", Arity: 3, Flags: NoScript | Stale, Traits: trait.Scoped | trait.OnPrimary, Cats: CatScripting},
		{Name: "help", Arity: 2, Flags: helpFlags, Cats: CatScripting, Handler: helper("SCRIPT", scriptHelp...)},
	}},
	{Name: "function", Arity: -2, Subs: []*Spec{
		{Name: "delete", Arity: 3, Flags: Write | NoScript, Traits: trait.Scoped | trait.EveryShardAlways, Cats: CatScripting, Tips: okFromShards, Lock: LockGate},
		{Name: "dump", Arity: 2, Flags: NoScript, Traits: trait.Scoped | trait.OnPrimary, Cats: CatScripting},
		{Name: "flush", Arity: -2, Flags: Write | NoScript, Traits: trait.Scoped | trait.EveryShardAlways, Cats: CatScripting, Tips: okFromShards, Lock: LockGate},
		{Name: "kill", Arity: 2, Flags: NoScript | AllowBusy, Traits: trait.Scoped | trait.EveryShard, Cats: CatScripting, Tips: scriptKillTips},
		{Name: "list", Arity: -2, Flags: NoScript, Traits: trait.Scoped | trait.OnPrimary, Cats: CatScripting, Tips: []string{"nondeterministic_output_order"}},
		{Name: "load", Arity: -3, Flags: Write | DenyOOM | NoScript, Traits: trait.Scoped | trait.EveryShardAlways, Cats: CatScripting, Tips: okFromShards, Lock: LockGate},
		{Name: "restore", Arity: -3, Flags: Write | DenyOOM | NoScript, Traits: trait.Scoped | trait.EveryShardAlways, Cats: CatScripting, Tips: okFromShards, Lock: LockGate},
		{Name: "stats", Arity: 2, Flags: NoScript | AllowBusy, Traits: trait.Scoped | trait.OnPrimary, Cats: CatScripting, Tips: []string{"nondeterministic_output", "request_policy:all_shards", "response_policy:special"}},
		{Name: "help", Arity: 2, Flags: helpFlags, Cats: CatScripting, Handler: helper("FUNCTION", functionHelp...)},
	}},
}

var (
	scriptCacheTips = []string{"request_policy:all_nodes", "response_policy:all_succeeded"}
	scriptKillTips  = []string{"request_policy:all_shards", "response_policy:one_succeeded"}
)

// scriptKeys is the key spec of "script numkeys [key ...]".
func scriptKeys(flags KeyFlags, notes string) []KeySpec {
	k := Counted(2, flags)
	k.Notes = notes
	return []KeySpec{k}
}

// scriptLoadCost estimates the time to compile the script.
func scriptLoadCost(c *Ctx) int64 {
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
