package sentinel

import (
	"slices"

	"clusternode/internal/command/core"
)

// sentinelSpec is SENTINEL. Its subcommands may wait for DNS or for the configuration file.
var sentinelSpec = &core.Spec{Name: "sentinel", Arity: -2, Flags: core.Admin, Subs: []*core.Spec{
	{Name: "ckquorum", Arity: 3, Flags: core.Admin},
	{Name: "config", Arity: -4, Flags: core.Admin},
	{Name: "debug", Arity: -2, Flags: core.Admin},
	{Name: "failover", Arity: -3, Flags: core.Admin}, // 3 in Redis, which has no COORDINATED
	{Name: "flushconfig", Arity: 2, Flags: core.Admin},
	core.WithAlias("get-primary-addr-by-name",
		&core.Spec{Name: "get-master-addr-by-name", Arity: 3, Flags: core.Admin}),
	{Name: "help", Arity: 2, Flags: core.Loading | core.Stale},
	{Name: "info-cache", Arity: -3, Flags: core.Admin},
	core.WithAlias("is-primary-down-by-addr", &core.Spec{Name: "is-master-down-by-addr", Arity: 6, Flags: core.Admin}),
	core.WithAlias("primary", &core.Spec{Name: "master", Arity: 3, Flags: core.Admin}),
	core.WithAlias("primaries", &core.Spec{Name: "masters", Arity: 2, Flags: core.Admin}),
	{Name: "monitor", Arity: 6, Flags: core.Admin},
	{Name: "myid", Arity: 2, Flags: core.Admin},
	{Name: "pending-scripts", Arity: 2, Flags: core.Admin},
	{Name: "remove", Arity: 3, Flags: core.Admin},
	{Name: "replicas", Arity: 3, Flags: core.Admin},
	{Name: "reset", Arity: 3, Flags: core.Admin},
	{Name: "sentinels", Arity: 3, Flags: core.Admin},
	{Name: "set", Arity: -5, Flags: core.Admin},
	{Name: "simulate-failure", Arity: -3, Flags: core.Admin},
	{Name: "slaves", Arity: 3, Flags: core.Admin},
}}

// sentinelCommands are the other commands of a Redis 7.2 sentinel.
var sentinelCommands = []string{
	"acl", "auth", "client", "command", "hello", "info", "ping", "psubscribe", "publish", "punsubscribe",
	"role", "shutdown", "subscribe", "unsubscribe",
}

// NewTable builds a table with SENTINEL, and with those commands of families that a sentinel has.
func NewTable(handlers map[string]core.Handler, families [][]*core.Spec) *core.Table {
	specs := []*core.Spec{sentinelSpec}
	for _, s := range slices.Concat(families...) {
		if slices.Contains(sentinelCommands, s.Name) {
			reduced := *s
			reduced.Subs = slices.DeleteFunc(slices.Clone(s.Subs), func(sub *core.Spec) bool {
				return sub.Name == "no-touch" || sub.Name == "import-source" || sub.Name == "import-watch"
			})
			specs = append(specs, &reduced)
		}
	}
	t := core.NewTable(handlers, specs)
	for _, sub := range t.Lookup([]byte("sentinel")).Subs {
		sub.Handler, sub.Blocks = handlers["sentinel"], true
	}
	t.Lookup([]byte("role")).Blocks = true // it asks the sentinel for its primaries
	t.Lookup([]byte("info")).Tries = false // it waits for the sentinel, which may be writing its file
	return t
}
