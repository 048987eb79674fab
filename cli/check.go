package cli

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"clusternode/internal/health"
	"clusternode/slots"
)

var checkVerb = verb{
	name: "check", args: "HOST:PORT", least: 1, most: 2,
	summary: "Check a cluster for problems",
	story: `Queries every node, lists the nodes, and checks that every shard accepts reads
and writes, would survive the loss of its primary, and can save its data, and
that the nodes agree on slots, users, functions and important settings. Each
finding has its cause and a way to repair it. docs/monitoring.md lists them.

A state that may be deliberate, such as a shard without replicas or a running
reshard, is a warning. A problem that may be momentary is reported only if it
lasts for three seconds.

With synchronous replication, it lists each shard's in-sync replicas and commit
lag. It also shows which version each node runs, to follow a rolling upgrade.

The table abbreviates node IDs; --json prints them in full. The exit status is
0 if there are no problems, and 1 otherwise. Warnings do not affect it.`,
	example: "clusternode cluster check 127.0.0.1:7000",
	options: []string{"search-multiple-owners"},
	run:     runCheck,
}

// nodeReport is a node in tables and in JSON.
type nodeReport struct {
	ID        string `json:"id"`
	Address   string `json:"address"`
	Role      string `json:"role"`
	Primary   string `json:"primary,omitempty"`
	Slots     string `json:"slots,omitempty"`
	SlotCount int    `json:"slot_count"`
	Keys      int    `json:"keys"`
	Replicas  int    `json:"replicas"`
	Answers   bool   `json:"answers"`
	Zone      string `json:"availability_zone,omitempty"`
	build
}

func (v *view) report() []nodeReport {
	var out []nodeReport
	for _, n := range v.nodes {
		r := nodeReport{
			ID: n.ID, Address: n.addr, Role: "primary", Slots: n.Slots.String(), SlotCount: n.Slots.Len(), Keys: n.keys,
			Replicas: len(v.replicasOf(n.ID)), Answers: n.conn != nil, Zone: v.zones[n], build: v.builds[n],
		}
		if n.replica() {
			r.Role, r.Primary = "replica", n.Primary
		}
		out = append(out, r)
	}
	return out
}

type checkResult struct {
	Nodes      []nodeReport       `json:"nodes"`
	Problems   []problem          `json:"problems"`
	Warnings   []problem          `json:"warnings,omitempty"`
	Durability []durabilityReport `json:"durability,omitempty"`
}

// target is the address of the cluster, which redis-cli also takes as two words.
func (s *session) target() string {
	if len(s.args) == 2 {
		return s.args[0] + ":" + s.args[1]
	}
	return s.args[0]
}

func runCheck(s *session) (any, error) {
	v, err := s.look(s.target())
	if err != nil {
		return nil, err
	}
	defer v.close()
	found, risks := s.diagnose(v)
	v.readZones()
	s.printNodes(v)
	for _, line := range v.describeBuilds() {
		s.out.sayf("%s", line)
	}
	differences, exposed := s.settingProblems(v)
	shards := v.durability()
	s.printDurability(v, shards)
	found = append(found, differences...)
	warnings := slices.Concat(exposed, v.zoneWarnings(), risks, v.durabilityWarnings(shards))
	for _, w := range warnings {
		s.out.warning(w.Text)
	}
	if s.o.strays {
		strays, err := v.strays()
		if err != nil {
			return nil, err
		}
		found = append(found, strays...)
	}
	result := checkResult{v.report(), append([]problem{}, found...), warnings, shards}
	if len(found) == 0 && slices.ContainsFunc(warnings, func(w problem) bool { return w.Kind == health.Resharding }) {
		s.out.okf("No problems were found, as far as that can be told while slots are moving.")
		return result, nil
	}
	return result, s.printProblems(found)
}

// settingProblems asks the nodes for their function libraries, databases, users and bus authentication.
func (s *access) settingProblems(v *view) (problems, warnings []problem) {
	problems = append(s.libraryProblems(v), v.databaseProblems()...)
	users := s.listUsers(v)
	return append(problems, v.userProblems(users)...), s.busWarnings(v, users)
}

// printProblems ends a look at a cluster.
func (s *session) printProblems(found []problem) error {
	for _, p := range found {
		s.out.problem(p.Text)
	}
	if len(found) > 0 {
		return fmt.Errorf("%s found", count(len(found), "problem"))
	}
	s.out.okf("All nodes agree on the configuration. All %d slots are covered.", slots.Count)
	return nil
}

func (s *session) printNodes(v *view) {
	var rows [][]string
	for _, r := range v.report() {
		served, keys := abridged(r.Slots), strconv.Itoa(r.Keys)
		if r.Primary != "" {
			served = v.nameOf(r.Primary)
		}
		if !r.Answers {
			keys = "?"
		}
		row := []string{r.Address, shortID(r.ID), r.Role}
		if len(v.zones) > 0 {
			row = append(row, cmp.Or(r.Zone, "-"))
		}
		rows = append(rows, append(row, strconv.Itoa(r.SlotCount), keys, served))
	}
	head := "ADDRESS ID ROLE"
	if len(v.zones) > 0 {
		head += " ZONE"
	}
	s.out.table(head+" SLOTS KEYS RANGES/PRIMARY", rows)
}

// abridged keeps a list of ranges on its line.
func abridged(ranges string) string {
	const most = 6
	words := strings.Fields(ranges)
	if len(words) <= most {
		return ranges
	}
	return fmt.Sprintf("%s ... (%d ranges)", strings.Join(words[:most], " "), len(words))
}

// count is "1 key" or "2 keys".
func count(n int, noun string) string {
	if n != 1 {
		noun += "s"
	}
	return fmt.Sprintf("%d %s", n, noun)
}
