package chaos

import (
	"encoding/json"
	"fmt"
	"net"
	"regexp"
	"slices"
	"strings"

	"clusternode/internal/admin/topology"
	"clusternode/internal/observe/health"
)

// maxRemedies limits how often an operator follows the advice for one outage. Each of the three nodes may need a
// remedy, and so may the voters.
const maxRemedies = 4

var (
	// losslessRemedy and lossyRemedy match the advised commands that can end an outage. Others, such as del-node or
	// BGSAVE, concern what follows it.
	losslessRemedy = regexp.MustCompile(`SCRIPT KILL$|cluster failover \S+$`)
	lossyRemedy    = regexp.MustCompile(
		`cluster failover \S+ --|cluster voters \S+ (force|remove)|CLUSTER (FORGET|FAILOVER|ACCEPTLOSS)`)

	// needsRepair lists the problems that no command resolves. Their advice is to free a disk, or to wait for a load.
	needsRepair = map[Impairment][]health.Kind{
		DiskFull: {health.AOFWriteFailed, health.NodesConfFailed},
		DiskHung: {health.DiskHung},
		Loading:  {health.Loading},
	}
)

// problems returns what `cluster check` reports. It asks the nodes in turn, the least harmed first.
func (o *outage) problems() (problems []topology.Problem) {
	o.c.t.Helper()
	harm := map[*Node]int{o.nodes[o.Impaired]: 2}
	for seat, fault := range o.Faults {
		harm[o.nodes[seat]] = map[Fault]int{IsRestarted: 1, IsCutOff: 3, Crashes: 4}[fault]
	}
	byHarm := func(a, b *Node) int { return harm[a] - harm[b] }
	for _, entry := range slices.SortedStableFunc(slices.Values(o.c.Nodes), byHarm) {
		var report struct {
			Problems []topology.Problem
			Error    string
		}
		out, _ := o.c.tryAdmin("check", entry.Addr, "--json") // it fails if it finds a problem
		if err := json.NewDecoder(strings.NewReader(out)).Decode(&report); err != nil {
			o.c.t.Fatalf("cluster check: %v\n%s", err, out)
		}
		if len(report.Problems) > 0 || report.Error == "" {
			return report.Problems
		}
		kind := health.Unreachable
		if strings.Contains(report.Error, "LOADING") {
			kind = health.Loading
		}
		problems = append(problems, topology.Problem{Kind: kind, Text: report.Error})
	}
	return problems
}

// fail ends the test with what `cluster check` reports.
func (o *outage) fail(why string) {
	o.c.t.Helper()
	for _, p := range o.problems() {
		why += fmt.Sprintf("\n%s: %s", p.Kind, p.Text)
	}
	o.c.t.Fatalf("%s accepts no writes %s", o.shard, why)
}

// operate follows the advice of `cluster check` until the shard accepts writes.
func (o *outage) operate() {
	o.c.t.Helper()
	for range maxRemedies {
		advised := o.follow(o.problems())
		if o.acceptsWrites(o.clock.now() + outageLimit) {
			return
		}
		if !advised {
			break
		}
	}
	o.fail("after the advice of check")
}

// follow applies the least drastic advice, and reports whether there was any. It repairs a disk or the network only
// if check names them, and never restarts a node that has crashed.
func (o *outage) follow(problems []topology.Problem) bool {
	o.c.t.Helper()
	if o.runCommands(problems, losslessRemedy) {
		return true
	}
	for _, p := range problems {
		concernsImpaired := strings.Contains(p.Text, o.nodes[o.Impaired].Addr)
		switch {
		case o.endImpairment != nil && concernsImpaired && slices.Contains(needsRepair[o.Impairment], p.Kind):
			o.relieve()
		case len(o.c.losses) > 0 && p.Kind == health.BusLinkDown:
			o.c.Heal()
		default:
			continue
		}
		o.c.tell("check advised: %s", p.Text)
		return true
	}
	if o.runCommands(problems, lossyRemedy) {
		o.lossAccepted = true
		return true
	}
	return false
}

// runCommands runs the matching commands of the first problem that has any. They must succeed.
func (o *outage) runCommands(problems []topology.Problem, remedy *regexp.Regexp) (found bool) {
	o.c.t.Helper()
	for _, p := range problems {
		commands := remediesIn(p.Text, remedy)
		if len(commands) == 0 {
			continue
		}
		o.c.tell("check advises: %s", p.Text)
		for _, words := range commands {
			o.run(words)
		}
		return true
	}
	return false
}

// remediesIn returns the words of each matching command in the text of a problem.
func remediesIn(text string, remedy *regexp.Regexp) (commands [][]string) {
	for line := range strings.SplitSeq(text, "\n") {
		if strings.HasPrefix(line, topology.CommandIndent) && remedy.MatchString(line) {
			commands = append(commands, strings.Fields(line))
		}
	}
	return commands
}

// run runs `clusternode cluster ...` or `redis-cli -h HOST -p PORT ...`.
func (o *outage) run(words []string) {
	o.c.t.Helper()
	if words[0] != "redis-cli" {
		o.c.Admin(words[2:]...)
		return
	}
	addr := net.JoinHostPort(words[2], words[4])
	n := o.c.Nodes[slices.IndexFunc(o.c.Nodes, func(n *Node) bool { return n.Addr == addr })]
	o.c.tell("%s: %s", n, strings.Join(words[5:], " "))
	n.Do(words[5:]...)
}
