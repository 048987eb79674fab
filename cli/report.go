package cli

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"clusternode/internal/admin/bugreport"
	"clusternode/internal/admin/replay"
	"clusternode/internal/command/errtext"
)

var reportSubcommand = subcommand{
	name: "report", args: "HOST:PORT", least: 1, most: 2,
	summary: "Write the state of all nodes to a file for a bug report",
	description: `Writes one JSON file with each node's version, statistics, settings, view of the
cluster and slow commands, and with the recent events.

Only fields from a fixed list are copied. The file has the addresses of the
nodes, but no secrets, keys, values, command arguments, paths or URLs, and no
names of users, tenants, indexes or clients. It has no log lines either.

Nodes that are down, loading or busy do not prevent a report. The file and the
output say what is missing. The file is readable only by its owner, and an
existing one is never overwritten. The exit status is 0 if it was written.`,
	example: "clusternode cluster report 7000\n" +
		"clusternode cluster report 7000 --to report.json",
	options: []string{"to"},
	means:   map[string][2]string{"to": {"FILE", "file to create (default: clusternode-report-TIME.json)"}},
	run:     inspecting(runReport),
}

type reportResult struct {
	File      string          `json:"file"`
	Nodes     int             `json:"nodes"`
	Answering int             `json:"answering"`
	Missing   []bugreport.Gap `json:"missing"`
}

func runReport(s *inspection) (any, error) {
	path := cmp.Or(s.o.to, bugreport.DefaultName(time.Now()))
	report, err := bugreport.Write(s.Access, reportEntry(s), path, replay.CommandNames())
	if err != nil {
		return nil, err
	}
	result := reportResult{File: path, Nodes: len(report.Nodes), Missing: report.Missing}
	for _, n := range report.Nodes {
		if n.Answers {
			result.Answering++
		}
	}
	for _, text := range describeGaps(report.Missing) {
		s.out.warning(text)
	}
	s.out.okf("Wrote the state of %d of %s to %s", result.Answering, errtext.Count(result.Nodes, "node"), path)
	s.out.sayf("The file has the nodes' addresses, but no secrets, keys or values.")
	return result, nil
}

// reportEntry returns the given address, or another node of the profile if the given one is in the profile and does not
// answer as a member. An address outside the profile may belong to another cluster.
func reportEntry(s *inspection) string {
	p := s.o.loaded
	if p == nil || p.choseAddress() || !slices.Contains(p.addrs(), s.addr) {
		return s.addr
	}
	others := slices.DeleteFunc(p.addrs(), func(addr string) bool { return addr == s.addr })
	addr, err := s.FirstAnswering(append([]string{s.addr}, others...))
	if err != nil {
		return s.addr // The report fails with this node's error.
	}
	return addr
}

// describeGaps gives the commands that failed for one reason one sentence.
func describeGaps(gaps []bugreport.Gap) (sentences []string) {
	var reasons []string
	commands, addrs := map[string][]string{}, map[string][]string{}
	add := func(list []string, item string) []string {
		if slices.Contains(list, item) {
			return list
		}
		return append(list, item)
	}
	for _, gap := range gaps {
		if gap.What == bugreport.Everything {
			sentences = append(sentences, "One node is missing: "+gap.Err.Error())
			continue
		}
		reasons = add(reasons, gap.Reason)
		commands[gap.Reason] = add(commands[gap.Reason], gap.What)
		addrs[gap.Reason] = add(addrs[gap.Reason], gap.Address)
	}
	for _, reason := range reasons {
		sentences = append(sentences, fmt.Sprintf("Missing from %s (%s): %s.", strings.Join(addrs[reason], ", "), reason, strings.Join(commands[reason], ", ")))
	}
	return sentences
}
