package topology

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"clusternode/internal/observe/health"
)

// owners are the primaries with slots, whether they answer or not.
func (v *View) owners() []*Node {
	return v.Filter(func(n *Node) bool { return !n.Replica() && !n.Slots.Empty() })
}

func (v *View) liveReplicasOf(p *Node) []*Node {
	return v.Filter(func(n *Node) bool { return n.Primary == p.ID && n.Conn != nil })
}

// replaced reports whether n is only an entry that is left over: another node has its address, and no shard misses it.
func (v *View) replaced(n *Node) bool {
	return n.Conn == nil && n.Has("noaddr") && n.Slots.Empty() && v.awaiting(n) == nil &&
		!slices.ContainsFunc(v.owners(), func(p *Node) bool { return len(v.liveReplicasOf(p)) == 0 })
}

// hasReplica ignores standbys, which cannot be elected. It counts a replica that is down, which is a problem already.
func (v *View) hasReplica(p *Node) bool {
	return slices.ContainsFunc(v.ReplicasOf(p.ID), func(r *Node) bool { return !r.Standby })
}

// replicaWarnings reports the shards that have no replica, and the entries of replaced nodes.
func (v *View) replicaWarnings() (out []Problem) {
	alone := slices.DeleteFunc(v.owners(), func(p *Node) bool { return p.Conn == nil || v.hasReplica(p) })
	where := ""
	if r := v.Regions(); r.On() {
		where = " with cluster-region " + r.Target()
	}
	switch a := v.Autopilot(); {
	case len(alone) == 0:
	case a.Active() && a.Replicas > 0:
		out = append(out, Problem{health.NoReplica, fmt.Sprintf("no replica can take over from %s. The autopilot adds one when it has a spare node%s.", names(alone), where)})
	case a.State == "paused" && a.Replicas > 0:
		out = append(out, Problem{health.NoReplica, fmt.Sprintf("no replica can take over from %s. The autopilot adds one when it is resumed and has a spare node%s.", names(alone), where)})
	case a.Active():
		out = append(out, Problem{health.NoReplica, fmt.Sprintf("no replica can take over from %s. To add replicas, start empty nodes%s and run:%s",
			names(alone), where, v.Command("scale", "--replicas", "1"))})
	default:
		out = append(out, Problem{health.NoReplica, fmt.Sprintf("no replica can take over from %s. To add one, start an empty node%s and run:%s",
			names(alone), where, CommandLine(v.Flags, "add-node", "NEW_HOST:PORT", alone[0].Addr, "--replica"))})
	}
	for _, n := range v.Filter(v.replaced) {
		if v.Autopilot().Active() { // it forgets the node
			break
		}
		out = append(out, Problem{health.ReplacedNode, fmt.Sprintf("another node has taken the address of node %s. %s", n.ID, v.removalAdvice(n))})
	}
	return out
}

// busProblems reports the nodes that answer clients, but that other nodes cannot reach. A link from or to a standby
// gives only a warning.
func (v *View) busProblems() (problems, warnings []Problem) {
	doubted, byAny := map[string]bool{}, map[string]bool{}
	for _, n := range v.Alive() {
		for _, l := range n.Peers {
			down := !l.Linked || l.Has("fail") || l.Has("fail?")
			doubted[l.ID] = doubted[l.ID] || down && !n.expendable()
			byAny[l.ID] = byAny[l.ID] || down
		}
	}
	matters := func(n *Node) bool { return n.Conn != nil && doubted[n.ID] && !n.expendable() }
	problems = v.describeCut(v.Filter(matters), "That can cause a failover, or prevent one.")
	warnings = v.describeCut(v.Filter(func(n *Node) bool { return n.Conn != nil && byAny[n.ID] && !matters(n) }), "Only links of standbys are affected.")
	return problems, warnings
}

func (v *View) describeCut(cut []*Node, effect string) []Problem {
	if len(cut) == 0 {
		return nil
	}
	return []Problem{{health.BusLinkDown, fmt.Sprintf("some nodes get no reply on the cluster bus from %s. %s "+
		"Check the firewall, the announced addresses, cluster-secret and tls-cluster. To see which nodes are connected, run:%s",
		names(cut), effect, v.nodeCommand(cut[0], "CLUSTER", "NODES"))}}
}

// settingWarnings reports the directives that differ within the cluster or within a shard. reports are those of v.nodes.
func (v *View) settingWarnings(reports []nodeHealth) (out []Problem) {
	settings := map[*Node]map[string]string{}
	shared := v.Shared()
	for i, n := range v.Nodes {
		if !n.behind(shared.Version) { // that is reported if it lasts
			settings[n] = reports[i].settings
		}
	}
	compare := func(name string, model *Node, nodes []*Node, effect string) {
		for _, n := range nodes {
			if safer(name, settings[n][name], settings[model][name]) {
				model = n
			}
		}
		want, known := settings[model][name]
		others := slices.DeleteFunc(slices.Clone(nodes), func(n *Node) bool {
			value, has := settings[n][name]
			return !known || !has || value == want
		})
		if len(others) == 0 {
			return
		}
		text := fmt.Sprintf("%s is %q on %s, but not on %s. %s To make it equal, change the configuration file and run:", name, want, model.Addr, names(others), effect)
		for _, n := range others[:min(len(others), commandsShown)] {
			text += v.nodeCommand(n, "CONFIG", "SET", name, want)
		}
		if shared.Settings > 0 && !strings.HasPrefix(name, "maxmemory") { // Another shard might evict keys.
			text += "\nOr give all nodes of all shards that value, which overrides their files:" + v.SettingCommand(name, want)
		}
		out = append(out, Problem{health.SettingsDiffer, text})
	}
	// usual returns the first of the nodes whose value is the most common one in the cluster.
	usual := func(name string, nodes []*Node) *Node {
		votes := map[string]int{}
		for _, n := range v.Nodes {
			if value, has := settings[n][name]; has {
				votes[value]++
			}
		}
		return slices.MaxFunc(nodes, func(a, b *Node) int {
			return cmp.Compare(votes[settings[a][name]], votes[settings[b][name]])
		})
	}
	for _, name := range health.ClusterSettings {
		effect := "These nodes react differently to a failure."
		if name == health.VersionSetting {
			effect = "Clients turn off features, such as client-side caching, on a node that reports the older version."
		}
		compare(name, usual(name, v.Nodes), v.Nodes, effect)
	}
	for _, p := range v.owners() {
		shard := append([]*Node{p}, v.ReplicasOf(p.ID)...)
		for _, name := range health.ShardSettings {
			model := usual(name, shard)
			if name == "maxmemory" { // the shard's data may need more than other shards have
				model = p
			}
			compare(name, model, shard, "A failover would change it.")
		}
	}
	return out
}

// safer reports whether value a of a directive is more durable than b. Advice never makes nodes equal by lowering that.
func safer(name, a, b string) bool {
	var order []string
	switch name {
	case "save":
		return a != "" && b == ""
	case "appendonly", "value-compression": // The data may fit only compressed.
		order = []string{"no", "yes"}
	case "appendfsync":
		order = []string{"no", "everysec", "always"}
	case "cluster-durability":
		order = []string{"async", "sync"}
	case health.VersionSetting: // Clients may already depend on the newer version.
		order = []string{"7.2.4", "8.8.0"}
	}
	return slices.Index(order, a) > slices.Index(order, b)
}
