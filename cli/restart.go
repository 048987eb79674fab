package cli

import (
	"fmt"
	"strings"
	"time"

	"clusternode/internal/admin/rolling"
	"clusternode/internal/admin/topology"
	"clusternode/internal/command/errtext"
	"clusternode/internal/encoding/safetext"
)

var restartSubcommand = subcommand{
	name: "restart", args: "HOST:PORT --exec COMMAND", least: 1, most: 1,
	summary: "Restart or upgrade all nodes, one at a time",
	description: `Runs COMMAND with /bin/sh once for each node, replicas first. A primary first
hands over to a replica in a manual failover. COMMAND must restart the node and
return. Its output goes to standard error.

In COMMAND, {host}, {port}, {id} and {name} stand for the node's announced
address, its ID and its cluster-announce-human-nodename. Nothing runs if such a
value starts with a dash or a dot, or has other characters than letters, digits
and _ : . -

Nothing is restarted while users, function libraries or settings exist only in
the memory of a node. The error lists them. No file is rewritten, and edits of
the files take effect.

The next node follows when the node runs a new process and the cluster is
healthy: all nodes agree, replicas are synchronized and in sync, and all voters
are reachable. The autopilot is not needed. The first failure stops the run, and
the error has the --skip option that continues it.

The run also waits for search indexes that a node is building, regardless of
--timeout, while the build makes progress.`,
	example: "clusternode cluster restart 10.0.0.1:7000 \\\n" +
		"    --exec 'ssh {host} sudo systemctl restart clusternode@{name}'",
	options: []string{"exec", "skip", "dry-run", "timeout", "force", "discard-unsaved", "yes"},
	means: map[string][2]string{
		"timeout": {"MILLISECONDS", "limit of each command and each wait (default 600000)"},
		"force":   {"", "accept an outage, as for a primary without a replica"},
	},
	run: runRestart,
}

type restartResult struct {
	Nodes     []*rolling.Node `json:"nodes"`
	DryRun    bool            `json:"dry_run"`
	StoppedAt string          `json:"stopped_at,omitempty"` // a node ID
	Error     string          `json:"error,omitempty"`
}

func runRestart(s *session) (any, error) {
	if s.o.exec == "" {
		return nil, topology.Usagef("restart needs --exec COMMAND")
	}
	command, err := rolling.ParseTemplate(s.o.exec)
	if err != nil {
		return nil, topology.Usagef("--exec: %v", err)
	}
	o := rolling.Options{Command: command, Timeout: 10 * time.Minute, Force: s.o.force, Skip: s.o.skip, Output: s.std.Err, Progress: func(text string) { s.out.sayf("%s", text) }}
	o.DiscardUnsaved = s.o.discardUnsaved
	if s.given("timeout") {
		o.Timeout = s.o.timeout
	}
	r, err := rolling.Plan(&s.Access, s.args[0], o)
	if err != nil {
		return nil, err
	}
	pending := r.Pending()
	for _, n := range pending {
		s.out.sayf("%s (%s):\n%s%s", n.Address, n.Role, topology.CommandIndent, n.Command)
	}
	result := restartResult{Nodes: r.Nodes, DryRun: s.o.dryRun}
	if s.o.dryRun {
		return result, nil
	}
	if err := s.confirm(fmt.Sprintf("Restart %s in this order?", errtext.Count(len(pending), "node"))); err != nil {
		return nil, err
	}
	at, err := r.Run()
	if err == nil {
		s.out.okf("Restarted %s. The cluster is healthy.", errtext.Count(len(pending), "node"))
		return result, nil
	}
	err = fmt.Errorf("stopped at %s, with %d of %d nodes restarted: %w", at.Address, len(pending)-len(r.Pending()), len(pending), err)
	var done []string
	for _, n := range r.Nodes {
		if n.Skipped || n.Restarted && n != at { // The last restart may have caused the failure.
			done = append(done, topology.ShortID(n.ID))
		}
	}
	if len(done) > 0 {
		err = fmt.Errorf("%w\nTo continue, remove the cause and repeat the command with:\n%s--skip %s", err, topology.CommandIndent, strings.Join(done, ","))
	}
	result.StoppedAt, result.Error = at.ID, safetext.HideCredentials(err.Error())
	return result, err
}
