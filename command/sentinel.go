package command

import "slices"

// sentinelSpec is SENTINEL. Its subcommands may wait for DNS or for the configuration file.
var sentinelSpec = &Spec{Name: "sentinel", Arity: -2, Flags: Admin, Subs: []*Spec{
	{Name: "ckquorum", Arity: 3, Flags: Admin},
	{Name: "config", Arity: -4, Flags: Admin},
	{Name: "debug", Arity: -2, Flags: Admin},
	{Name: "failover", Arity: -3, Flags: Admin}, // 3 in Redis, which has no COORDINATED
	{Name: "flushconfig", Arity: 2, Flags: Admin},
	{Name: "get-master-addr-by-name", alias: "get-primary-addr-by-name", Arity: 3, Flags: Admin},
	{Name: "help", Arity: 2, Flags: Loading | Stale},
	{Name: "info-cache", Arity: -3, Flags: Admin},
	{Name: "is-master-down-by-addr", alias: "is-primary-down-by-addr", Arity: 6, Flags: Admin},
	{Name: "master", alias: "primary", Arity: 3, Flags: Admin},
	{Name: "masters", alias: "primaries", Arity: 2, Flags: Admin},
	{Name: "monitor", Arity: 6, Flags: Admin},
	{Name: "myid", Arity: 2, Flags: Admin},
	{Name: "pending-scripts", Arity: 2, Flags: Admin},
	{Name: "remove", Arity: 3, Flags: Admin},
	{Name: "replicas", Arity: 3, Flags: Admin},
	{Name: "reset", Arity: 3, Flags: Admin},
	{Name: "sentinels", Arity: 3, Flags: Admin},
	{Name: "set", Arity: -5, Flags: Admin},
	{Name: "simulate-failure", Arity: -3, Flags: Admin},
	{Name: "slaves", Arity: 3, Flags: Admin},
}}

// sentinelCommands are the other commands of a Redis 7.2 sentinel.
var sentinelCommands = []string{
	"acl", "auth", "client", "command", "hello", "info", "ping", "psubscribe", "publish", "punsubscribe",
	"role", "shutdown", "subscribe", "unsubscribe",
}

// NewSentinelTable builds the table of a sentinel. handlers are as for NewTable; the one named
// "sentinel" runs all subcommands of SENTINEL.
func NewSentinelTable(handlers map[string]Handler) *Table {
	specs := []*Spec{sentinelSpec}
	for _, s := range slices.Concat(Families()...) {
		if slices.Contains(sentinelCommands, s.Name) {
			s = s.copyFor(nil)
			s.Subs = slices.DeleteFunc(s.Subs, func(sub *Spec) bool { return sub.Name == "no-touch" || sub.Name == "import-source" })
			specs = append(specs, s)
		}
	}
	t := NewTable(handlers, specs)
	for _, sub := range t.byName["sentinel"].Subs {
		sub.Handler, sub.Blocks = handlers["sentinel"], true
	}
	t.byName["role"].Blocks = true // it asks the sentinel for its primaries
	t.byName["info"].Tries = false // it waits for the sentinel, which may be writing its file
	return t
}
