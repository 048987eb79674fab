package topology

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"clusternode/internal/admin/client"
	"clusternode/resp"
)

// VotersOff is the state in which the primaries with slots vote, as they do in Redis and in earlier releases.
const VotersOff = "off"

// Voters is what CLUSTER VOTERS replies. The lists hold node IDs.
type Voters struct {
	State      string   `json:"state"`  // off, starting, on, changing or stopping
	Wanted     int      `json:"wanted"` // in state off, it is not 0 while the mode waits to start
	Generation uint64   `json:"generation,omitempty"`
	Version    uint64   `json:"version,omitempty"`
	Leader     string   `json:"leader,omitempty"`
	WaitsFor   string   `json:"waits_for,omitempty"`
	IDs        []string `json:"ids"`
	Former     []string `json:"former,omitempty"` // during a change, a majority of them is needed too
	Abstaining []string `json:"abstaining,omitempty"`
	Witnesses  []string `json:"witnesses,omitempty"`
	Reachable  int      `json:"reachable"`
	Quorum     int      `json:"quorum"`
}

// Fixed reports whether a fixed list of nodes votes, alone or together with the primaries.
func (s Voters) Fixed() bool { return s.State != VotersOff && s.State != "" }

// Compare orders two accounts by the age of their cluster document, the older first.
func (s Voters) Compare(o Voters) int {
	return cmp.Or(cmp.Compare(s.Generation, o.Generation), cmp.Compare(s.Version, o.Version))
}

// Votes reports whether a node is in the list of voters or, during a change, in the previous one.
func (s Voters) Votes(id string) bool {
	return slices.Contains(s.IDs, id) || slices.Contains(s.Former, id)
}

// parseVoters reads the fields of CLUSTER VOTERS. field returns a list with commas between its elements.
func parseVoters(field func(name string) string) Voters {
	number := func(name string) uint64 {
		n, _ := strconv.ParseUint(field(name), 10, 64) // 0 if it is missing
		return n
	}
	list := func(name string) []string {
		return strings.FieldsFunc(field(name), func(r rune) bool { return r == ',' })
	}
	return Voters{
		State: field("state"), Wanted: int(number("wanted")), Generation: number("generation"), Version: number("version"),
		Leader: field("leader"), WaitsFor: field("waits-for"), IDs: list("voters"), Former: list("former"),
		Abstaining: list("abstaining"), Witnesses: list("witnesses"), Reachable: int(number("reachable")), Quorum: int(number("quorum")),
	}
}

// votersInInfo maps the fields of CLUSTER VOTERS to those of INFO cluster, if they are not named cluster_voters_FIELD.
var votersInInfo = map[string]string{
	"waits-for": "cluster_voters_waiting_for", "voters": "cluster_voter_ids", "former": "cluster_former_voter_ids",
	"abstaining": "cluster_abstaining_voter_ids", "witnesses": "cluster_witness_ids", "quorum": "cluster_quorum",
}

// votersOfInfo reads INFO cluster, which a user without admin commands may run too.
func votersOfInfo(info string) Voters {
	_, info, _ = strings.Cut(info, "# Cluster\r\n")
	return parseVoters(func(name string) string {
		return client.InfoField(info, cmp.Or(votersInInfo[name], "cluster_voters_"+name))
	})
}

// votersOfReply reads the reply of CLUSTER VOTERS. An error reply, as that of Redis, has no fields.
func votersOfReply(reply resp.Value) Voters { return parseVoters(fieldsOf(reply)) }

// fieldsOf returns the fields of a map by name. A list has commas between its elements.
func fieldsOf(reply resp.Value) func(name string) string {
	return func(name string) string {
		value := client.Field(reply, name)
		return value.Str + strings.Join(client.ElementTexts(value), ",")
	}
}

// Voters returns the newest account of the voters that a node has given, preferably that of their leader. Its State is
// never empty, and in state off its IDs are the primaries with slots.
func (v *View) Voters() Voters {
	var newest Voters
	for _, n := range v.Alive() {
		told := n.Voters
		order := told.Compare(newest)
		if order > 0 || order == 0 && told.State != "" && (newest.State == "" || told.Leader == n.ID || newest.Leader == "" && told.Wanted > newest.Wanted) {
			newest = told
		}
	}
	if !newest.Fixed() {
		newest.State, newest.IDs, newest.Reachable = VotersOff, []string{}, 0
		for _, n := range v.owners() {
			if newest.IDs = append(newest.IDs, n.ID); n.Conn != nil {
				newest.Reachable++
			}
		}
		newest.Quorum = len(newest.IDs)/2 + 1
	}
	return newest
}

// ReportedVoters is Voters for display. The nodes count a dead voter as reachable until it times out, so Reachable is
// limited to the voters that this view does not show as unreachable.
func (v *View) ReportedVoters() Voters {
	s := v.Voters()
	silent := v.Filter(func(n *Node) bool {
		return n.Err != nil && client.ErrorReply(n.Err) == "" && slices.Contains(s.IDs, n.ID)
	})
	s.Reachable = min(s.Reachable, len(s.IDs)-len(silent))
	return s
}

// Votes reports whether a node is a voter. In state off, the primaries with slots are.
func (v *View) Votes(n *Node) bool { return v.Voters().Votes(n.ID) }

// MarkWitnesses sets Witness of the nodes that do not tell, by what the others say.
func (v *View) MarkWitnesses() {
	for _, n := range v.Filter(func(n *Node) bool { return n.Voters.State == "" }) {
		n.Witness = slices.ContainsFunc(v.Nodes, func(other *Node) bool { return slices.Contains(other.Voters.Witnesses, n.ID) })
	}
}
