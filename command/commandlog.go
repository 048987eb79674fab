package command

import (
	"math"

	"clusternode/internal/trait"
)

// commandlogSpec is Valkey's COMMANDLOG. The logs are the server's.
var commandlogSpec = &Spec{
	Name: "commandlog", Arity: -2, Traits: trait.NoTenants, Subs: []*Spec{
		{Name: "get", Arity: 4, Flags: slowlogFlags, Traits: trait.AdminViaProxy, Tips: []string{"request_policy:all_nodes", "nondeterministic_output"}, Cost: slowlogCost},
		{Name: "len", Arity: 3, Flags: slowlogFlags, Traits: trait.AdminViaProxy, Tips: []string{"request_policy:all_nodes", "response_policy:agg_sum", "nondeterministic_output"}},
		{Name: "reset", Arity: 3, Flags: slowlogFlags, Tips: okFromNodes},
		{Name: "help", Arity: 2, Flags: helpFlags, Handler: helper("COMMANDLOG",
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
func CommandlogCount(c *Ctx) (count int64, ok bool) {
	return c.intBetween(c.Args[2], -1, math.MaxInt64, "ERR count should be greater than or equal to -1")
}
