package rejoin

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"clusternode/internal/admin/topology"
	"clusternode/slots"
)

// self is what a node can tell about itself. Any part of it may be missing or damaged.
type self struct {
	id        string
	known     []string // the IDs of other nodes in nodes.conf
	addresses []string // that it announces
}

var nodeLine = regexp.MustCompile(`(?m)^([0-9a-f]{40}) \S+ (myself)?`)

func parseSelf(conf []byte) (s self) {
	for _, match := range nodeLine.FindAllSubmatch(conf, -1) {
		if len(match[2]) > 0 {
			s.id = string(match[1])
		} else {
			s.known = append(s.known, string(match[1]))
		}
	}
	return s
}

// obstacle is what a node waits for, and what an operator can do about it.
type obstacle struct{ waitsFor, advice string }

const (
	repairAdvice = "repair the file as the first error says, and restart this node"
	shardAdvice  = "A failover takes a few seconds. If this lasts, start the shard's other nodes, and follow the " +
		"advice of 'clusternode cluster check'. If this node has the only copy, " + repairAdvice +
		". See docs/operate/autopilot.md#damaged-files."
)

// judge returns what keeps the node from setting its files aside, or the zero value.
func (s self) judge(answers []answer, refusal string) obstacle {
	foreign := func(a answer) bool { return len(s.known) > 0 && !slices.ContainsFunc(a.nodes, s.knows) }
	members := slices.DeleteFunc(slices.Clone(answers), foreign)
	voters := majority(members)
	switch {
	case voters != nil:
	case refusal != "":
		return obstacle{"a majority of the voters to answer. A member replies: " + refusal,
			"If it refuses the login, give this node the masteruser and masterauth of the members, and restart it. " +
				"That user needs INFO and CLUSTER. Or " + repairAdvice + "."}
	case len(members) == 0 && len(answers) > 0:
		return obstacle{"its cluster, as its seeds lead only to nodes that it does not know",
			"Start the other members, or list them in cluster-seeds and restart this node. Or " + repairAdvice + "."}
	default:
		return obstacle{"a majority of the voters to answer",
			"Start the other nodes, and check cluster-seeds and the network. If they are lost or damaged too, " +
				repairAdvice + "."}
	}
	var result obstacle
	confirmed := 0
	for _, voter := range voters {
		if o := s.judgeView(&voter, members); o != (obstacle{}) {
			result = o
		} else {
			confirmed++
		}
	}
	if 2*confirmed > len(voters[0].voters) {
		return obstacle{}
	}
	return result
}

func (s self) knows(n topology.Line) bool { return n.ID == s.id || slices.Contains(s.known, n.ID) }

// majority returns the answers of the voters that have the same list of voters, if they are a majority of it.
func majority(answers []answer) []answer {
	for _, a := range answers {
		list := slices.Sorted(slices.Values(a.voters))
		same := slices.DeleteFunc(slices.Clone(answers), func(b answer) bool {
			return !slices.Contains(list, b.id) || !slices.Equal(list, slices.Sorted(slices.Values(b.voters)))
		})
		if 2*len(same) > len(list) {
			return same
		}
	}
	return nil
}

// judgeView is the verdict of one voter. A primary counts only if it has answered itself, which this node cannot have.
// A node that has no shard with slots, or cannot tell which, may have the data of any slot.
func (s self) judgeView(voter *answer, answers []answer) obstacle {
	mates := s.shardMates(voter)
	var needed, served slots.Set
	for _, n := range voter.nodes {
		if works(&n) && serves(answers, &n) {
			served.Union(&n.Slots)
		}
		if slices.Contains(mates, n.ID) && !n.Slots.Empty() {
			needed.Union(&n.Slots)
		}
	}
	what := "another node to serve the slots %s of its shard"
	if needed.Empty() {
		needed, what = *slots.Full(), "a node to serve the slots %s, which its files may have"
	}
	if needed.Subtract(&served); !needed.Empty() {
		return obstacle{fmt.Sprintf(what, topology.Abridged(strings.TrimSpace(needed.String()))), shardAdvice}
	}
	return obstacle{}
}

// shardMates returns the nodes of the shards in which the voter has this node.
func (s self) shardMates(voter *answer) (ids []string) {
	for _, n := range voter.nodes {
		if n.ID != s.id && !slices.Contains(s.addresses, address(&n)) {
			continue
		}
		ids = append(ids, n.ID, n.Primary)
		for _, shard := range voter.shards {
			if slices.Contains(shard, n.ID) {
				ids = append(ids, shard...)
			}
		}
	}
	return ids
}

func works(n *topology.Line) bool { return !n.Has("fail") && !n.Has("fail?") }

// serves reports whether a node has answered that it serves as a primary.
func serves(answers []answer, n *topology.Line) bool {
	return slices.ContainsFunc(answers, func(a answer) bool {
		owner := func(own topology.Line) bool { return own.ID == n.ID && !own.Replica() && !own.Slots.Empty() }
		return a.id == n.ID && a.serving && slices.ContainsFunc(a.nodes, owner)
	})
}
