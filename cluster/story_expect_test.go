package cluster

import (
	"slices"
	"strconv"
	"strings"
)

// condition finds out what a sentence says of the cluster:
//
//	a1 serves shard a         a shard has the name of its first primary
//	nobody serves shard a
//	a follows a1              or nobody: it is a primary
//	a says ok                 or fail: cluster_state
//	a knows 6 nodes
//	a b c agree               they know the same; "all agree" also that all is well
//	the log says TEXT
func (st *story) condition(words []string) func() bool {
	verb := slices.IndexFunc(words, func(w string) bool {
		return slices.Contains([]string{"serves", "follows", "says", "knows", "agree"}, w)
	})
	if verb < 1 {
		st.fatalf("what is %q?", strings.Join(words, " "))
	}
	who, rest := words[:verb], words[verb+1:]
	switch words[verb] {
	case "serves":
		slot, known := st.shards[rest[1]]
		if !known {
			st.fatalf("no shard is called %q", rest[1])
		}
		var n *simNode
		if who[0] != "nobody" {
			n = st.node(who[0])
		}
		return func() bool { return st.server(slot) == n }
	case "agree":
		nodes := st.all(who)
		return func() bool { return st.different(nodes...) == "" && (who[0] != "all" || st.allOK()) }
	}
	if who[0] == "the" {
		text := strings.Join(rest, " ")
		return func() bool { return st.logged(text) }
	}
	return st.opinion(st.node(who[0]), words[verb], rest)
}

// opinion is a condition about one node.
func (st *story) opinion(n *simNode, verb string, rest []string) func() bool {
	switch verb {
	case "follows":
		if rest[0] == "nobody" {
			return func() bool { return n.m != nil && n.m.self.primary() }
		}
		primary := st.node(rest[0])
		return func() bool { return n.m != nil && n.m.self.rec.Primary == primary.id() }
	case "says":
		return func() bool { return n.m != nil && n.m.status.ok == (rest[0] == "ok") }
	default:
		count, err := strconv.Atoi(rest[0])
		st.must(err)
		return func() bool { return n.m != nil && len(n.m.nodes) == count }
	}
}

// server is the node that serves a slot, nil if there is none.
func (st *story) server(slot int) *simNode { return st.primaryOf(slot) }

// id is the node's id, also while it does not run.
func (n *simNode) id() string {
	if n.m != nil {
		return n.m.ID()
	}
	saved, err := ParseConf(n.disk)
	if err != nil {
		return ""
	}
	return saved.Self
}
