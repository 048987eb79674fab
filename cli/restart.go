package cli

import (
	"fmt"
	"time"

	"clusternode/internal/admin/rolling"
	"clusternode/internal/admin/topology"
	"clusternode/internal/encoding/safetext"
	"clusternode/internal/errtext"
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

The next node follows when the node runs a new process and the cluster is
healthy: all nodes agree, replicas are synchronized and in sync, and all voters
are reachable. The first failure stops the run. The autopilot is not needed.`,
	example: "clusternode cluster restart 10.0.0.1:7000 \\\n" +
		"    --exec 'ssh {host} sudo systemctl restart clusternode'",
	options: []string{"exec", "dry-run", "timeout", "force", "yes"},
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
	o := rolling.Options{Command: command, Timeout: 10 * time.Minute, Force: s.o.force, Output: s.std.Err, Progress: func(text string) { s.out.sayf("%s", text) }}
	if s.given("timeout") {
		o.Timeout = s.o.timeout
	}
	r, err := rolling.Plan(&s.Access, s.args[0], o)
	if err != nil {
		return nil, err
	}
	for _, n := range r.Nodes {
		s.out.sayf("%s (%s):\n%s%s", n.Address, n.Role, topology.CommandIndent, n.Command)
	}
	result := restartResult{Nodes: r.Nodes, DryRun: s.o.dryRun}
	if s.o.dryRun {
		return result, nil
	}
	if err := s.confirm(fmt.Sprintf("Restart %s in this order?", errtext.Count(len(r.Nodes), "node"))); err != nil {
		return nil, err
	}
	at, err := r.Run()
	if err == nil {
		s.out.okf("Restarted %s. The cluster is healthy.", errtext.Count(len(r.Nodes), "node"))
		return result, nil
	}
	done := 0
	for _, n := range r.Nodes {
		if n.Restarted {
			done++
		}
	}
	err = fmt.Errorf("stopped at %s, with %d of %d nodes restarted: %w", at.Address, done, len(r.Nodes), err)
	result.StoppedAt, result.Error = at.ID, safetext.HideCredentials(err.Error())
	return result, err
}
