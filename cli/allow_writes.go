package cli

import (
	"sync"

	"clusternode/internal/admin/datasync"
	"clusternode/internal/admin/topology"
	"clusternode/internal/command/errtext"
)

var allowWritesSubcommand = subcommand{
	name: "allow-writes", args: "HOST:PORT", least: 1, most: 1,
	summary: "Let the source of a cutover accept writes again",
	description: `After sync --cutover, the source replies NOREPLICAS to writes, because sync has
added 1000000 to its min-replicas-to-write. This restores that directive on all
nodes of a cluster, or on a standalone primary and its replicas.

The source lacks what clients have written to the target since the cutover. To
keep those writes, sync back instead, which also lifts the refusal.`,
	example: "clusternode cluster allow-writes old.example:6379",
	run:     runAllowWrites,
}

type allowWritesResult struct {
	Nodes []string `json:"nodes"` // the addresses of those that refused writes
}

func runAllowWrites(s *session) (any, error) {
	var mu sync.Mutex
	changed, err := datasync.AllowWrites(&s.Access, s.target(), s.settings, func(text string) {
		mu.Lock()
		defer mu.Unlock()
		s.out.warnAlways(text)
	})
	switch {
	case len(changed) > 0:
		s.out.okf("Writes are allowed again on %s.", errtext.Count(len(changed), "node"))
	case err != nil:
		return nil, err
	default:
		s.out.okf("No node refuses writes because of a cutover.")
	}
	return allowWritesResult{append([]string{}, changed...)}, err
}

// allowWritesCommand returns the command for the source of sync.
func allowWritesCommand(o *options, getenv func(string) string) string {
	noEnvironment := func(string) string { return "" }
	flags := connectionFlags(options{who: o.fromWho, tls: o.fromTLS, askPass: o.fromAskPass}, noEnvironment)
	if getenv(profileVariable) != "" { // That profile has the target's login.
		flags = append([]string{"--profile", ""}, flags...)
	}
	return topology.CommandLine(flags, "allow-writes", o.from)
}
