package cli

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"clusternode/internal/admin/monitor"
	"clusternode/internal/admin/topology"
	"clusternode/internal/encoding/units"
)

var slowlogSubcommand = subcommand{
	name: "slowlog", args: "HOST:PORT", least: 1, most: 2,
	summary: "Show the slow commands of all nodes, with their users and tenants",
	description: `Merges the slow logs of all nodes, the newest entry first and in local time.
Each entry has the duration, the node, the command, the user, the tenant and the
client's own address, also behind the proxy. Redis, Valkey and 0.4.0 nodes do
not record users and tenants.

A node logs the commands that run longer than slowlog-log-slower-than, and keeps
the last slowlog-max-len of them until it restarts.

The exit status is 1 if no node reports its slow log.`,
	example: "clusternode cluster slowlog 7000\n" +
		"clusternode cluster slowlog 7000 --since 1h --sort duration --tenant jobs",
	options: []string{"count", "since", "tenant", "sort"},
	means: map[string][2]string{
		"count": {"N", "show up to N entries (default 20)"},
		"since": {"TIME", "leave out older entries: a time, or an age such as 1h"},
	},
	run: inspecting(runSlowlog),
}

const (
	slowlogEntries = 20
	// commandWidth is the number of characters of a command that are shown to people.
	commandWidth = 200
)

func setSort(o *options, order string) error {
	if order != "time" && order != "duration" {
		return fmt.Errorf("%q must be time or duration", order)
	}
	o.byDuration = order == "duration"
	return nil
}

func runSlowlog(s *inspection) (any, error) {
	query := monitor.SlowQuery{Count: cmp.Or(s.o.count, slowlogEntries), Since: s.o.restore.since, Tenant: s.o.scope.Tenant, ByDuration: s.o.byDuration}
	log, err := monitor.ReadSlowLog(s.Access, s.addr, query)
	if err != nil {
		return nil, err
	}
	for _, e := range log.Entries {
		s.out.sayf("%s  %.1f ms  on %s", units.FormatLocalSecond(time.UnixMilli(e.Time)), float64(e.Microseconds)/1000, e.Address)
		for _, line := range []string{abridge(quoteArguments(e.Arguments)), describeSender(e)} {
			s.out.verbatim(topology.CommandIndent + wrapLine(line, len(topology.CommandIndent), topology.CommandIndent+hangingIndent))
		}
	}
	switch {
	case log.Matching == 0:
		s.out.sayf("No slow commands were found.")
	case log.Matching > len(log.Entries):
		s.out.sayf("Shown: %d of %d entries. Use --count for more.", len(log.Entries), log.Matching)
	}
	for _, note := range log.Notes {
		s.out.warning(note)
	}
	return log, nil
}

// quoteArguments shows where each argument ends. The arguments are already escaped.
func quoteArguments(args []string) string {
	words := make([]string, len(args))
	for i, arg := range args {
		words[i] = arg
		if arg == "" || strings.ContainsAny(arg, ` "`) {
			words[i] = `"` + strings.ReplaceAll(arg, `"`, `\"`) + `"`
		}
	}
	return strings.Join(words, " ")
}

func abridge(command string) string {
	if textWidth(command) <= commandWidth {
		return command
	}
	return string([]rune(command)[:commandWidth]) + "... (--json has more)"
}

func describeSender(e monitor.SlowCommand) string {
	tenant := ""
	if e.Tenant != "" {
		tenant = ", tenant " + e.Tenant
	}
	if e.Replicated {
		return "replicated from " + e.Client + tenant
	}
	client := "client " + cmp.Or(e.Client, "unknown")
	if e.ClientName != "" {
		client += " (" + e.ClientName + ")"
	}
	if e.Via != "" {
		client += " via " + e.Via
	}
	return "user " + cmp.Or(e.User, "unknown") + tenant + ", " + client
}
