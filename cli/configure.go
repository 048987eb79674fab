package cli

import (
	"maps"
	"slices"
	"strconv"
	"time"

	"clusternode/internal/admin/configure"
	"clusternode/internal/admin/topology"
)

var configureSubcommand = subcommand{
	name: "configure", args: "HOST:PORT [DIRECTIVE ...]", least: 1, most: -1,
	summary: "Make the shared settings equal to a list of directives",
	description: `Shares the given directives with CLUSTER CONFIG SET, and unsets all other
shared settings, for which each node then uses its own value again. With
--reset, they get their default values instead. Both ask for confirmation. Each
DIRECTIVE is one line of a configuration file.

cluster-shared-users, cluster-shared-functions and cluster-durability change
only if they are given. If a directive is invalid or cannot be shared, nothing
is changed.

It needs fixed voters and an authenticated cluster bus.
See docs/operate/shared.md.`,
	example: "clusternode cluster configure 10.0.0.1:7000 'maxmemory 4gb' 'save 900 1'",
	options: []string{"reset", "unset", "installed-marker", "dry-run", "timeout", "yes"},
	means:   map[string][2]string{"timeout": {"MILLISECONDS", "wait this long for a new cluster to form (default: a minute, if the autopilot is forming it)"}},
	run:     runConfigure,

	split: splitConfigure,
}

func runConfigure(s *session) (any, error) {
	wanted, err := configure.Parse(s.args[1:])
	if err != nil {
		return nil, topology.Usagef("%v", err)
	}
	unset, err := configure.ParseUnset(s.o.unset, wanted)
	if err != nil {
		return nil, topology.Usagef("%v", err)
	}
	var limit time.Duration
	if s.given("timeout") {
		limit = s.o.timeout
	}
	v, err := configure.Connect(&s.Access, s.args[0], limit)
	if err != nil {
		return nil, err
	}
	defer v.Close()
	plan, err := configure.NewPlan(v, wanted, s.o.reset, unset)
	if err != nil {
		return nil, err
	}
	var rows [][]string
	for _, name := range slices.Sorted(maps.Keys(plan.Set)) {
		rows = append(rows, []string{"set", name, strconv.Quote(plan.Set[name])})
	}
	for _, name := range plan.Unset {
		rows = append(rows, []string{"unset", name, "-"})
	}
	if len(rows) == 0 {
		s.out.okf("The shared settings need no change.")
		return plan, nil
	}
	if s.out.table("CHANGE DIRECTIVE VALUE", rows); s.o.dryRun {
		return plan, nil
	}
	if plan.Removes {
		if err := s.confirm("Make these changes?"); err != nil {
			return nil, err
		}
	}
	if err := plan.Apply(); err != nil {
		return nil, err
	}
	s.out.okf("The shared settings were changed.")
	return plan, nil
}
