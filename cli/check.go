package cli

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"clusternode/internal/admin/datasync"
	"clusternode/internal/admin/topology"
	"clusternode/internal/command/errtext"
	"clusternode/internal/overview"
	"clusternode/slots"
)

var checkSubcommand = subcommand{
	name: "check", args: "HOST:PORT", least: 1, most: 2,
	summary: "Check a cluster for problems",
	description: `Queries every node, lists the nodes, and checks that every shard accepts reads
and writes, would survive the loss of its primary, and can save its data, and
that the nodes agree on slots, users, functions and important settings. It also
tries the address that clients get for each node, with its certificate. Each
finding has its cause and a way to repair it. docs/reference/health.md lists
them. It warns of users, libraries and settings that a restart would lose.

A state that may be deliberate, such as a shard without replicas or a running
reshard, is a warning. A problem that may be momentary is reported only if it
lasts for three seconds.

With synchronous replication, it lists each shard's in-sync replicas and commit
lag. It also shows which version each node runs, to follow a rolling upgrade.

It names the voters, and each node or availability zone that is a single point
of failure. That alone is neither a problem nor a warning. It also says what the
autopilot is doing, and what it waits for. If the nodes share settings, users or
libraries, it names those that lag or cannot apply a value. With archive-url, it
shows the age of the latest restore point. With cluster-region, it shows each
region and its lag. A standby that does not respond is only a warning.

The table abbreviates node IDs; --json prints them in full. The exit status is
0 if there are no problems, and 1 otherwise. Warnings do not affect it.`,
	example: "clusternode cluster check 127.0.0.1:7000",
	options: []string{"search-multiple-owners"},
	run:     runCheck,
}

type checkResult struct {
	Nodes      []topology.NodeReport       `json:"nodes"`
	Problems   []topology.Problem          `json:"problems"`
	Warnings   []topology.Problem          `json:"warnings,omitempty"`
	Durability []topology.DurabilityReport `json:"durability,omitempty"`
	Voters     *topology.Voters            `json:"voters,omitempty"`
	Critical   []topology.Risk             `json:"critical,omitzero"`
	Autopilot  *topology.Autopilot         `json:"autopilot,omitempty"` // unless it is off
	Shared     *topology.Shared            `json:"shared,omitempty"`    // unless it is empty
	Archive    *topology.Archive           `json:"archive,omitempty"`   // unless it is off
	Regions    *overview.Regions           `json:"regions,omitempty"`   // unless no node has a region
}

// target is the address of the cluster.
func (s *session) target() string { return s.args[0] }

func runCheck(s *session) (any, error) {
	v, err := s.Look(s.target())
	if err != nil {
		return nil, err
	}
	defer v.Close()
	found, risks := s.Diagnose(v)
	v.ReadZones()
	s.printNodes(v)
	for _, line := range v.DescribeBuilds() {
		s.out.sayf("%s", line)
	}
	differences, exposed := s.SettingProblems(v)
	shards := v.Durability()
	s.printDurability(v, shards)
	critical := v.Risks()
	for _, line := range append([]string{v.DescribeVoters()}, v.DescribeRisks(critical)...) {
		s.out.sayf("%s", line)
	}
	regions := v.RegionOverview()
	if regions != nil {
		s.out.sayf("%s", strings.Join(regions.Text, "\n"))
	}
	var pilot *topology.Autopilot
	if a := v.Autopilot(); a.Enabled() {
		pilot = &a
		s.out.sayf("%s", strings.Join(a.Describe(), "\n"))
	}
	var shared *topology.Shared
	if state := v.Shared(); !state.Empty() {
		shared = &state
		s.out.sayf("The nodes share %s (version %d).", state.Contents(), state.Version)
	}
	archive, archiveWarnings := v.Archive()
	if archive != nil {
		s.out.sayf("%s", archive.Text)
	}
	votersLost, votersWeak := v.VoterProblems()
	misleading, unusable := s.EndpointProblems(v)
	found = slices.Concat(found, votersLost, differences, misleading)
	warnings := slices.Concat(exposed, unusable, v.ZoneWarnings(), votersWeak, risks, v.DurabilityWarnings(shards),
		archiveWarnings, v.RegionSettingWarnings(), v.UnsavedProblems(v.Alive()))
	if len(found) == 0 { // This reads keys, and an unhealthy shard may hold those replies.
		leftOver, syncing := datasync.ShiftedTTLs(v)
		found, warnings = leftOver, append(warnings, syncing...)
	}
	for _, w := range warnings {
		s.out.warning(w.Text)
	}
	if s.o.strays {
		strays, err := v.Strays()
		if err != nil {
			return nil, err
		}
		found = append(found, strays...)
	}
	result := checkResult{v.Reports(), append([]topology.Problem{}, found...), warnings, shards, new(v.Voters()), critical, pilot, shared, archive, regions}
	if len(found) == 0 && slices.ContainsFunc(warnings, func(w topology.Problem) bool { return w.Kind == topology.KindResharding }) {
		s.out.okf("No problems were found, as far as that can be told while slots are moving.")
		return result, nil
	}
	return result, s.printProblems(found)
}

// printProblems ends a look at a cluster.
func (s *session) printProblems(found []topology.Problem) error {
	for _, p := range found {
		s.out.problem(p.Text)
	}
	if len(found) > 0 {
		return fmt.Errorf("%s found", errtext.Count(len(found), "problem"))
	}
	s.out.okf("All nodes agree on the configuration. All %d slots are covered.", slots.Count)
	return nil
}

func (s *session) printNodes(v *topology.View) {
	var rows [][]string
	hasRegions := len(v.RegionNames()) > 0
	for i, r := range v.Reports() {
		if r.Standby && r.Role == "replica" {
			r.Role = "standby"
		}
		if v.Spare(v.Nodes[i]) {
			r.Role = "spare"
		}
		served, keys := topology.Abridged(r.Slots), strconv.Itoa(r.Keys)
		if r.Primary != "" {
			served = v.NameOf(r.Primary)
		}
		if !r.Answers {
			keys = "?"
		}
		row := []string{r.Label(), topology.ShortID(r.ID), r.Role}
		if hasRegions {
			row = append(row, cmp.Or(r.Region, "-"))
		}
		if len(v.Zones) > 0 {
			row = append(row, cmp.Or(r.Zone, "-"))
		}
		rows = append(rows, append(row, strconv.Itoa(r.SlotCount), keys, served))
	}
	head := "ADDRESS ID ROLE"
	if hasRegions {
		head += " REGION"
	}
	if len(v.Zones) > 0 {
		head += " ZONE"
	}
	s.out.table(head+" SLOTS KEYS RANGES/PRIMARY", rows)
}

func (s *session) printDurability(v *topology.View, shards []topology.DurabilityReport) {
	var rows [][]string
	for _, shard := range shards {
		var replicas []string
		for _, id := range shard.InSyncReplicas {
			replicas = append(replicas, v.LabelOf(id))
		}
		rows = append(rows, []string{v.LabelOf(shard.Primary), shard.Mode, fmt.Sprint(shard.CommitLagBytes), cmp.Or(strings.Join(replicas, " "), "-")})
	}
	if len(rows) > 0 {
		s.out.table("PRIMARY DURABILITY LAG(BYTES) IN-SYNC-REPLICAS", rows)
	}
}

// lookServed is look for subcommands that need the owner of every slot.
func (s *session) lookServed() (*topology.View, error) {
	v, err := s.Look(s.target())
	if err != nil {
		return nil, err
	}
	if err := s.served(v); err != nil {
		v.Close()
		return nil, err
	}
	return v, nil
}

// served prints all problems. An error is what is wrong with slots: a node that is down matters only if nobody has taken its place.
func (s *session) served(v *topology.View) error {
	bad := 0
	for _, p := range v.Problems() {
		s.out.problem(p.Text)
		if topology.OfSlots(p.Kind) {
			bad++
		}
	}
	if bad > 0 {
		return errors.New("the cluster is not healthy: resolve the problems that the check subcommand reports, then try again")
	}
	return nil
}
