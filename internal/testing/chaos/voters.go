package chaos

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// voterList is a reply of CLUSTER VOTERS.
type voterList map[string]reply

func (n *Node) voterList() (voterList, error) {
	v, err := n.ask(answerTime, "CLUSTER", "VOTERS")
	list := voterList{}
	for i := 1; i < len(v.Elems); i += 2 {
		list[v.Elems[i-1].Str] = v.Elems[i]
	}
	return list, err
}

// ids returns the node IDs in a field.
func (l voterList) ids(field string) (ids []string) {
	for _, v := range l[field].Elems {
		ids = append(ids, v.Str)
	}
	return ids
}

// votersPending says which node does not yet have the same complete and reachable list of fixed voters as the others, or returns "".
func (c *Cluster) votersPending() string {
	if c.Voters == 0 {
		return ""
	}
	state := "on"
	if c.voters == 0 {
		state = "off"
	}
	var first voterList
	for _, n := range c.Nodes {
		list, err := n.voterList()
		if err != nil {
			return err.Error()
		}
		if first == nil {
			first = list
		}
		complete := c.voters == 0 || len(list.ids("voters")) == c.voters && list["reachable"].Str == strconv.Itoa(c.voters)
		if list["state"].Str != state || !complete || len(list.ids("abstaining")) > 0 {
			return fmt.Sprintf("%d voters are wanted, but %s reports %v", c.voters, n, list)
		}
		if !slices.Equal(list.ids("voters"), first.ids("voters")) {
			return fmt.Sprintf("%s reports %v, and %s reports %v", c.Nodes[0], first, n, list)
		}
	}
	return ""
}

func (n *Node) id() string {
	n.c.t.Helper()
	return n.Do("CLUSTER", "MYID").Str
}

// voterNodes returns the fixed voters of a whole cluster, the Raft leader first.
func (c *Cluster) voterNodes() (voters []*Node) {
	c.t.Helper()
	c.until("Raft leader", func() string {
		voters = nil
		led := false
		for _, n := range c.Nodes {
			list, err := n.voterList()
			c.must(err)
			if id := n.id(); list["leader"].Str == id {
				voters, led = slices.Insert(voters, 0, n), true
			} else if slices.Contains(list.ids("voters"), id) {
				voters = append(voters, n)
			}
		}
		if !led || len(voters) != c.voters {
			return fmt.Sprintf("the voters are %v; one of them leads: %t", voters, led)
		}
		return ""
	})
	return voters
}

// changeVoters repeats a subcommand of CLUSTER VOTERS on a node until the change is complete.
func (n *Node) changeVoters(args ...string) {
	n.c.t.Helper()
	n.c.tell("%s: CLUSTER VOTERS %s", n, strings.Join(args, " "))
	n.c.until("change of the voters", func() string {
		if _, err := n.ask(Patience, append([]string{"CLUSTER", "VOTERS"}, args...)...); err != nil {
			return err.Error()
		}
		return ""
	})
	n.c.tell("the voters have changed")
}

// SetVoters is CLUSTER VOTERS SET, sent to the node.
func (n *Node) SetVoters(count int) {
	n.c.t.Helper()
	n.changeVoters("SET", strconv.Itoa(count))
	n.c.voters, n.c.removed = count, n.c.removed && count != 0
}
