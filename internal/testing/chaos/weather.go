package chaos

import (
	"slices"
	"strings"
	"time"
)

// Isolate cuts nodes from all others and from each other. Clients reach them all the time.
func (c *Cluster) Isolate(nodes ...*Node) {
	c.t.Helper()
	var groups [][]*Node
	for _, n := range nodes {
		groups = append(groups, []*Node{n})
	}
	c.Split(groups...)
}

// Split cuts the cluster into the groups, and one of all nodes that are in none of them.
func (c *Cluster) Split(groups ...[]*Node) {
	c.t.Helper()
	if rest := c.others(slices.Concat(groups...)...); len(rest) > 0 {
		groups = append(slices.Clone(groups), rest)
	}
	var addrs [][]string
	for _, g := range groups {
		addrs = append(addrs, hostsOf(g))
	}
	c.tell("the network splits: %v", groups)
	c.weather(between(addrs)...)
}

// Deafen keeps from the node what others send it; they hear it.
func (c *Cluster) Deafen(n *Node) {
	c.t.Helper()
	c.tell("%s hears nobody", n)
	c.weather(loss{from: hostsOf(c.others(n)), to: hostsOf([]*Node{n}), percent: 100})
}

// Mute keeps from others what the node sends; it hears them.
func (c *Cluster) Mute(n *Node) {
	c.t.Helper()
	c.tell("nobody hears %s", n)
	c.weather(loss{from: hostsOf([]*Node{n}), to: hostsOf(c.others(n)), percent: 100})
}

// Lose drops so many of a hundred packets between any two nodes.
func (c *Cluster) Lose(percent int) {
	c.t.Helper()
	c.tell("the network loses %d %% of all packets", percent)
	all := hostsOf(c.Nodes)
	c.weather(loss{from: all, to: all, percent: percent})
}

// Delay makes each packet between two nodes take so much longer.
func (c *Cluster) Delay(by time.Duration) {
	c.t.Helper()
	c.tell("the network delays all packets by %s", by)
	c.needApart()
	c.endDelay()
	var err error
	c.detour, err = newDetour(c.hosts, c.hosts, by)
	c.must(err)
}

func (c *Cluster) endDelay() {
	c.t.Helper()
	if c.detour != nil {
		c.must(c.detour.close())
		c.detour = nil
	}
}

// Heal ends everything that is wrong with the network.
func (c *Cluster) Heal() {
	c.t.Helper()
	c.tell("the network is well")
	c.endDelay()
	c.losses = nil
	c.setRules()
}

// weather adds to what is wrong with the network.
func (c *Cluster) weather(losses ...loss) {
	c.t.Helper()
	c.losses = append(c.losses, losses...)
	c.setRules()
}

// setRules replaces the router's rules for this cluster at once.
func (c *Cluster) setRules() {
	c.t.Helper()
	c.needApart()
	c.must(tool(ruleset("chaos_"+strings.ReplaceAll(hostsOf(c.Nodes[:1])[0], ".", "_"), c.losses), "nft", "-f", "-"))
}

func (c *Cluster) needApart() {
	c.t.Helper()
	if !c.Apart {
		c.t.Fatalf("nodes that share the loopback have no network between them: the plan needs Apart")
	}
}

// others are all nodes but these.
func (c *Cluster) others(but ...*Node) []*Node {
	return slices.DeleteFunc(slices.Clone(c.Nodes), func(n *Node) bool { return slices.Contains(but, n) })
}

func hostsOf(nodes []*Node) []string {
	var addrs []string
	for _, n := range nodes {
		host, _ := n.endpoint()
		addrs = append(addrs, host)
	}
	return addrs
}
