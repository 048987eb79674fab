package cli

import (
	"cmp"
	"fmt"
	"slices"

	"clusternode/internal/health"
)

// voters are the primaries with slots, whether they answer or not.
func (v *view) voters() []*node {
	return v.filter(func(n *node) bool { return !n.replica() && !n.Slots.Empty() })
}

func (v *view) liveReplicasOf(p *node) []*node {
	return v.filter(func(n *node) bool { return n.Primary == p.ID && n.conn != nil })
}

// replaced reports whether n is only an entry that is left over: another node has its address, and no shard misses it.
func (v *view) replaced(n *node) bool {
	return n.conn == nil && n.has("noaddr") && n.Slots.Empty() &&
		!slices.ContainsFunc(v.voters(), func(p *node) bool { return len(v.liveReplicasOf(p)) == 0 })
}

// replicaWarnings reports the shards that have no replica, and the entries of replaced nodes.
func (v *view) replicaWarnings() (out []problem) {
	// A synchronous shard says so itself, and a replica that is down is a problem already.
	alone := slices.DeleteFunc(v.voters(), func(p *node) bool { return p.conn == nil || p.synchronous || len(v.replicasOf(p.ID)) > 0 })
	if len(alone) > 0 {
		out = append(out, problem{health.NoReplica, fmt.Sprintf("no replica can take over from %s. To add one, start an empty node and run:%s",
			names(alone), commandLine(v.flags, "add-node", "NEW_HOST:PORT", alone[0].addr, "--replica"))})
	}
	for _, n := range v.filter(v.replaced) {
		out = append(out, problem{health.ReplacedNode, fmt.Sprintf("node %s serves no slots, and another node has taken its address. "+
			"Unless it will return at a new address, remove its entry:%s", n.ID, v.command("del-node", shortID(n.ID)))})
	}
	return out
}

// busProblems reports the nodes that answer clients, but that other nodes cannot reach.
func (v *view) busProblems() []problem {
	doubted := map[string]bool{}
	for _, n := range v.alive() {
		for _, l := range n.peers {
			doubted[l.ID] = doubted[l.ID] || !l.Linked || l.has("fail") || l.has("fail?")
		}
	}
	cut := v.filter(func(n *node) bool { return n.conn != nil && doubted[n.ID] })
	if len(cut) == 0 {
		return nil
	}
	return []problem{{health.BusLinkDown, fmt.Sprintf("some nodes get no reply on the cluster bus from %s. That can cause a failover, or prevent one. "+
		"Check the firewall, the announced addresses, cluster-secret and tls-cluster. To see which nodes are connected, run:%s",
		names(cut), v.nodeCommand(cut[0], "CLUSTER", "NODES"))}}
}

// settingWarnings reports the directives that differ within the cluster or within a shard. reports are those of v.nodes.
func (v *view) settingWarnings(reports []nodeHealth) (out []problem) {
	settings := map[*node]map[string]string{}
	for i, n := range v.nodes {
		settings[n] = reports[i].settings
	}
	compare := func(name string, model *node, nodes []*node, effect string) {
		want, known := settings[model][name]
		others := slices.DeleteFunc(slices.Clone(nodes), func(n *node) bool {
			value, has := settings[n][name]
			return !known || !has || value == want
		})
		if len(others) == 0 {
			return
		}
		text := fmt.Sprintf("%s is %q on %s, but not on %s. %s To make it equal, change the configuration file and run:", name, want, model.addr, names(others), effect)
		for _, n := range others[:min(len(others), commandsShown)] {
			text += v.nodeCommand(n, "CONFIG", "SET", name, want)
		}
		out = append(out, problem{health.SettingsDiffer, text})
	}
	for _, name := range health.ClusterSettings {
		votes := map[string]int{}
		for _, n := range v.nodes {
			if value, has := settings[n][name]; has {
				votes[value]++
			}
		}
		usual := slices.MaxFunc(v.nodes, func(a, b *node) int { return cmp.Compare(votes[settings[a][name]], votes[settings[b][name]]) })
		compare(name, usual, v.nodes, "These nodes react differently to a failure.")
	}
	for _, p := range v.voters() {
		replicas := v.replicasOf(p.ID)
		for _, name := range health.ShardSettings {
			compare(name, p, replicas, "A failover would change it.")
		}
	}
	return out
}
