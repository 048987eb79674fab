package topology

import (
	"fmt"
	"slices"
	"strings"

	"clusternode/internal/admin/client"
	"clusternode/internal/command/errtext"
	"clusternode/internal/observe/health"
)

// Risk is a node or a zone whose loss would stop a shard.
type Risk = health.Risk

// layout describes the votes and the shards, without the zones and without which replicas can be elected.
func (v *View) layout() *health.Layout {
	voters := v.Voters()
	l := &health.Layout{
		Fixed: voters.Fixed(), Changing: voters.Fixed() && voters.State != "on", Wanted: voters.Wanted, WaitsFor: voters.WaitsFor,
		Voters: voters.IDs, Former: voters.Former, Abstaining: voters.Abstaining,
	}
	r := v.Regions()
	l.Regions = health.Regions{State: r.State, Active: r.Active, Next: r.Next, Promoted: r.Promoted, Detached: r.Detached, WaitsFor: r.WaitsFor}
	failed := map[string]bool{}
	for _, n := range v.Alive() {
		for i := range n.Peers {
			if peer := &n.Peers[i]; peer.Has("fail") {
				failed[peer.ID] = true
			}
		}
	}
	for _, n := range v.Nodes {
		l.Members = append(l.Members, health.Member{
			ID: n.ID, Address: n.Addr, Primary: n.Primary, Witness: n.Witness, OwnsSlots: !n.Replica() && !n.Slots.Empty(),
			Up: !failed[n.ID] && (n.Conn != nil || v.SeenAlive(n)), Region: n.Region, Standby: n.Standby,
		})
	}
	return l
}

// zonedLayout is layout with the zones that ReadZones has read.
func (v *View) zonedLayout() *health.Layout {
	l := v.layout()
	for i, n := range v.Nodes {
		l.Members[i].Zone = v.Zones[n]
	}
	return l
}

// VoterProblems judges the fixed voters. Call ReadZones first.
func (v *View) VoterProblems() (problems, warnings []Problem) {
	for _, f := range v.zonedLayout().Findings() {
		p := Problem{f.Kind, f.Text}
		if alive := v.Alive(); f.Command != "" && len(alive) > 0 {
			p.Text += v.nodeCommand(alive[0], strings.Fields(f.Command)...)
		}
		if f.Warning {
			warnings = append(warnings, p)
		} else {
			problems = append(problems, p)
		}
	}
	return problems, warnings
}

// Risks lists the nodes and zones that are single points of failure. Call ReadZones first.
func (v *View) Risks() []health.Risk {
	l := v.zonedLayout()
	_ = v.Each(v.Filter(func(n *Node) bool { return n.Replica() }), func(n *Node) error { // it returns no error
		l.Members[slices.Index(v.Nodes, n)].Promotable = n.promotable()
		return nil
	})
	return l.Risks()
}

// promotable reports whether a replica would be elected if its primary failed now. One that does not tell is judged by
// its flags.
func (n *Node) promotable() bool {
	info := n.ReplicationInfo()
	neverLinked := client.InfoField(info, "master_link_down_since_seconds") == "-1"
	return !n.Standby && !n.refusesLogin() && !n.Has("nofailover") && !OutOfSync(info) && (!neverLinked || client.InfoField(info, "in_sync_member") == "1")
}

// DescribeVoters says in one sentence who votes.
func (v *View) DescribeVoters() string {
	s := v.ReportedVoters()
	reach := fmt.Sprintf("%d of %d are reachable, and a majority is %d.", s.Reachable, len(s.IDs), s.Quorum)
	switch {
	case len(s.IDs) == 0:
		return "No node votes, because none has slots."
	case s.State == VotersOff:
		return "The primaries with slots vote: " + reach
	case s.State == "stopping":
		return "The vote is returning to the primaries with slots: " + reach
	case s.State == "on":
		return fmt.Sprintf("The fixed voters are %s: %s", v.namesOf(s.IDs, len(s.IDs)), reach)
	}
	return fmt.Sprintf("The fixed voters are %s, with the new list %s: %s", s.State, v.namesOf(s.IDs, len(s.IDs)), reach)
}

// DescribeRisks explains the result of Risks. Nodes with the same risk share a sentence.
func (v *View) DescribeRisks(risks []health.Risk) (lines []string) {
	var reasons []string
	nodes := map[string][]string{}
	var zones []string
	for _, r := range risks {
		why := v.consequences(r)
		if r.Zone != "" {
			zones = append(zones, fmt.Sprintf("Availability zone %s is a single point of failure: without it, %s.", r.Zone, why))
		} else if nodes[why] = append(nodes[why], r.Node); len(nodes[why]) == 1 {
			reasons = append(reasons, why)
		}
	}
	for _, why := range reasons {
		which := "Node"
		if len(nodes[why]) > 1 {
			which = "Each of"
		}
		lines = append(lines, fmt.Sprintf("%s %s is a single point of failure: without it, %s.", which, v.namesOf(nodes[why], commandsShown), why))
	}
	switch l := v.layout(); {
	case len(risks) > 0, len(v.gaps()) > 0, slices.ContainsFunc(v.Nodes, (*Node).refusesLogin):
	case !l.HasMajority() || slices.ContainsFunc(l.Members, func(m health.Member) bool { return m.OwnsSlots && !m.Up }):
	case len(v.Zones) < len(v.Alive()):
		lines = append(lines, "The cluster would survive the loss of any single node.")
	default:
		lines = append(lines, "The cluster would survive the loss of any single node or availability zone.")
	}
	return append(lines, zones...)
}

func (v *View) consequences(r health.Risk) string {
	var all []string
	if r.Majority {
		all = append(all, "no majority of the voters would be left")
	}
	add := func(primaries []string, lacks string) {
		switch {
		case len(primaries) == 0:
		case r.Node != "":
			all = append(all, "its shard would have "+lacks)
		default:
			all = append(all, fmt.Sprintf("%s (%s) would have %s", errtext.Count(len(primaries), "shard"), v.namesOf(primaries, commandsShown), lacks))
		}
	}
	add(r.OnlyCopy, "no copy")
	add(r.NotPromotable, "no replica that can be elected")
	return strings.Join(all, ", and ")
}

// namesOf lists the addresses of at most limit nodes.
func (v *View) namesOf(ids []string, limit int) string {
	var names []string
	for _, id := range ids[:min(len(ids), limit)] {
		names = append(names, v.NameOf(id))
	}
	if slices.Sort(names); len(ids) > limit {
		names = append(names, fmt.Sprintf("and %d more", len(ids)-limit))
	}
	return strings.Join(names, " ")
}
