package server

import (
	"math"

	"clusternode/internal/command/core"
	"clusternode/internal/trait"
)

// commandlogSpec is Valkey's COMMANDLOG. The logs are the server's.
var commandlogSpec = &core.Spec{
	Name: "commandlog", Arity: -2, Traits: trait.NoTenants, Subs: []*core.Spec{
		{Name: "get", Arity: 4, Flags: slowlogFlags, Traits: trait.AdminViaProxy,
			Tips: []string{"request_policy:all_nodes", "nondeterministic_output"}, Cost: slowlogCost},
		{Name: "len", Arity: 3, Flags: slowlogFlags, Traits: trait.AdminViaProxy,
			Tips: []string{"request_policy:all_nodes", "response_policy:agg_sum", "nondeterministic_output"}},
		{Name: "reset", Arity: 3, Flags: slowlogFlags, Tips: core.TipsAllNodes},
		{Name: "help", Arity: 2, Flags: core.HelpFlags, Handler: core.HelpHandler("COMMANDLOG",
			"GET <count> <type>",
			"    Return the newest <count> entries of a log, or all of them for -1.",
			"    <type> is SLOW, LARGE-REQUEST or LARGE-REPLY. An entry has an ID, a timestamp,",
			"    microseconds or bytes, the arguments, and the client's address and name.",
			"LEN <type>",
			"    Return the number of entries in a log.",
			"RESET <type>",
			"    Remove all entries from a log.",
		)},
	},
}

// CommandlogCount reads the count of COMMANDLOG GET; -1 means all. It replies the error of a bad one.
func CommandlogCount(c *core.Ctx) (count int64, ok bool) {
	return core.IntBetween(c, c.Args[2], -1, math.MaxInt64, "ERR count should be greater than or equal to -1")
}
