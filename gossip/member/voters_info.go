package member

import (
	"slices"
	"strings"

	"clusternode/metrics"
)

// criticalShown limits cluster_critical_node_ids, because every primary without a replica is critical.
const criticalShown = 16

// VotingMetrics returns the fields of INFO cluster about the voters and the other members. A nil source, as outside a
// cluster, has none. Package internal/admin/topology reads them.
func VotingMetrics() []metrics.Item[*Voting] {
	number := func(name string, read func(*Voting) int) *metrics.Figure[*Voting] {
		return metrics.Gauge(name, func(s *Voting) int64 { return int64(read(s)) }).When(func(s *Voting) bool { return s != nil })
	}
	series := func(name, help string, read func(*Voting) int) metrics.Item[*Voting] {
		return number(name, read).As(name).Saying(help)
	}
	text := func(name string, read func(*Voting) string) *metrics.Figure[*Voting] {
		return metrics.Label(name, read).When(func(s *Voting) bool { return s != nil && read(s) != "" })
	}
	list := func(name string, read func(*Voting) []string) *metrics.Figure[*Voting] {
		return text(name, func(s *Voting) string { return strings.Join(read(s), ",") })
	}
	return []metrics.Item[*Voting]{
		series("cluster_voter", "Whether the node votes.", func(s *Voting) int { return max(s.listsSelf(s.IDs), s.listsSelf(s.Former)) }),
		series("cluster_witness", "Whether the node is a witness.", func(s *Voting) int { return s.listsSelf(s.Witnesses) }),
		series("cluster_voters", "Number of voters.", func(s *Voting) int { return len(s.IDs) }),
		series("cluster_voters_reachable", "Number of voters that are reachable and can vote.", func(s *Voting) int { return s.Reachable }),
		series("cluster_quorum", "Size of a majority of the voters.", func(s *Voting) int { return s.Quorum }),
		text("cluster_voters_state", func(s *Voting) string { return s.State }).Saying("`state` of CLUSTER VOTERS."),
		series("cluster_voters_wanted", "Wanted number of fixed voters; 0 if the primaries vote.", func(s *Voting) int { return s.Wanted }),
		number("cluster_voters_generation", func(s *Voting) int { return int(s.Generation) }).
			Saying("`generation` of CLUSTER VOTERS."),
		number("cluster_voters_version", func(s *Voting) int { return int(s.Version) }).
			Saying("`version` of CLUSTER VOTERS."),
		text("cluster_voters_leader", func(s *Voting) string { return s.Leader }).Saying("`leader` of CLUSTER VOTERS."),
		text("cluster_voters_waiting_for", func(s *Voting) string { return s.WaitsFor }).
			Saying("`waits-for` of CLUSTER VOTERS."),
		list("cluster_voter_ids", (*Voting).fixedIDs).Saying("The fixed voters."),
		list("cluster_former_voter_ids", func(s *Voting) []string { return s.Former }).
			Saying("The former voters, during a change."),
		list("cluster_abstaining_voter_ids", func(s *Voting) []string { return s.Abstaining }).
			Saying("The voters that cannot vote."),
		list("cluster_witness_ids", func(s *Voting) []string { return s.Witnesses }).Saying("The witnesses."),
		series("cluster_critical_node", "Whether this node is a single point of failure.", func(s *Voting) int { return s.listsSelf(s.criticalNodes) }),
		series("cluster_critical_nodes", "Number of nodes that are single points of failure.", func(s *Voting) int { return len(s.criticalNodes) }),
		list("cluster_critical_node_ids", func(s *Voting) []string {
			return s.criticalNodes[:min(len(s.criticalNodes), criticalShown)]
		}).Saying("The first 16 of those nodes."),
		list("cluster_critical_zones", func(s *Voting) []string { return s.criticalZones }).
			Saying("Zones that are single points of failure."),
		list("cluster_node_names", (*Voting).nodeNames).
			Saying("`ID NAME` of each member that has a name, even if it is down."),
		text("cluster_node_addresses", func(s *Voting) string { return s.nodeAddresses() }).
			Saying("`ID HOST PORT TLS_PORT` at which this node connects to each member that has addresses for " +
				"clients, about 30 bytes each. A missing port is 0."),
		text("cluster_stored_durability", func(s *Voting) string { return s.view.Durability().Stored.Mode }).
			Saying("What `cluster-durability auto` means: `sync`, `async`, or `none` before that is decided."),
		text("cluster_stored_durability_reason", func(s *Voting) string { return s.view.Durability().Stored.Reason }).
			Saying("`default`, `cache` or `chosen`."),
		labeled("cluster_voters_state", "State of the fixed voters, as a label.", "state", func(s *Voting) []string { return []string{s.State} }),
		labeled("cluster_critical_zone", "An availability zone that is a single point of failure.", "zone", func(s *Voting) []string { return s.criticalZones }),
	}
}

// labeled is a series with the sample 1 for each value of its label.
func labeled(name, help, label string, values func(*Voting) []string) metrics.Item[*Voting] {
	return &metrics.Family[*Voting]{
		Rows: func(s *Voting, yield func(*metrics.Row)) {
			if s == nil {
				return
			}
			for _, value := range values(s) {
				yield(&metrics.Row{Labels: []string{value}, Fields: []metrics.Field{{Name: "one", Value: metrics.Int(1)}}})
			}
		},
		Series: []metrics.Series{{Name: name, Help: help, Kind: metrics.Level, Labels: []string{label}, Field: "one"}},
	}
}

// listsSelf is 1 if this node is among ids, and else 0.
func (s *Voting) listsSelf(ids []string) int {
	if slices.Contains(ids, s.view.MyID()) {
		return 1
	}
	return 0
}

// fixedIDs is empty while the primaries vote, of which there may be a thousand.
func (s *Voting) fixedIDs() []string {
	if !s.layout.Fixed {
		return nil
	}
	return s.IDs
}

// nodeNames abbreviates the IDs as tables do, to keep INFO short in a large cluster.
func (s *Voting) nodeNames() (pairs []string) {
	for id, name := range s.view.Names {
		pairs = append(pairs, id[:8]+" "+name)
	}
	return pairs
}
