package topology

import (
	"slices"
	"strings"

	"clusternode/internal/admin/client"
	"clusternode/internal/control/successor"
	"clusternode/internal/datasafety/recency"
	"clusternode/internal/observe/health"
)

// Successor returns the reachable replica of n whose promotion loses the least, or nil. A replica without keys does not
// count while another node may have them, because that node would delete them.
func (v *View) Successor(n *Node) *Node {
	replicas := v.liveReplicasOf(n)
	shard := successor.Shard{Occasion: successor.Takeover}
	for _, r := range replicas {
		facts := r.facts()
		facts.Complete = r.newestFiles || r.Synchronous && !r.outOfSync && !r.diverged
		// Offsets of different replication IDs say little: that of a former primary counts writes that reached nobody.
		sameID := func(o *Node) bool { return o.replicationID == r.replicationID }
		current := slices.ContainsFunc(replicas, func(o *Node) bool {
			return sameID(o) && o.unlinkedFor != nil && o.defect() == successor.Sound
		})
		id := uint32(slices.IndexFunc(replicas, sameID))
		facts.Data = recency.Copy{ID: id, Offset: r.Offset, Running: current, Latest: current}
		shard.Copies = append(shard.Copies, facts)
	}
	best := chosen(shard, replicas)
	if best != nil && best.defect() == successor.Missing && (len(v.stranded()) > 0 || v.unexamined() != nil) {
		return nil
	}
	return best
}

// PlannedSuccessor returns the replica that should replace a working primary in a manual failover, or nil. It is
// reachable, in the active region and has not diverged.
func (v *View) PlannedSuccessor(primary *Node) *Node {
	replicas := v.Filter(func(r *Node) bool { return r.Primary == primary.ID && r.Conn != nil && !r.diverged })
	shard := successor.Shard{Occasion: successor.Manual}
	for _, r := range replicas {
		r.readFitness()
		facts, info := r.facts(), r.ReplicationInfo()
		facts.Defect = successor.Sound // a replica of a working primary gets its data, and an empty shard has none
		facts.Data.Empty = true        // offsets are not compared, so no replica covers another
		facts.Complete = client.InfoField(info, "master_link_status") == "up" && !OutOfSync(info)
		facts.Crowding = len(v.Filter(func(p *Node) bool {
			return p != primary && p.Host == r.Host && !p.Replica() && !p.Slots.Empty()
		}))
		shard.Copies = append(shard.Copies, facts)
	}
	return chosen(shard, replicas)
}

func chosen(shard successor.Shard, nodes []*Node) *Node {
	id := shard.Choose().Successor()
	if at := slices.IndexFunc(nodes, func(n *Node) bool { return n.ID == id }); at >= 0 {
		return nodes[at]
	}
	return nil
}

func (n *Node) facts() successor.Copy {
	return successor.Copy{
		ID: n.ID, Defect: n.defect(), Mismatch: n.mismatch, Impairment: n.impairment, Standby: n.Standby,
		Declines: n.Has("nofailover"),
	}
}

func (n *Node) defect() successor.Defect {
	switch {
	case n.rolledBack:
		return successor.RolledBack
	case n.newestFiles, n.Synchronous && !n.outOfSync && !n.diverged:
	case n.neverSynced, n.Keys == 0 && n.Offset <= 1: // Older releases do not report the first.
		return successor.Missing
	case n.diverged:
		return successor.Diverged
	}
	return successor.Sound
}

// readFitness fetches the findings of a replica that bear on its choice.
func (n *Node) readFitness() { n.takeFindings(n.infoSection("health")) }

// takeFindings takes them from INFO health. A node that replies BUSY is not reachable in the first place.
func (n *Node) takeFindings(info string) {
	found, _, _ := health.Parse(info)
	has := func(kinds ...health.Kind) bool {
		return slices.ContainsFunc(found, func(f health.Finding) bool { return slices.Contains(kinds, f.Kind) })
	}
	n.rolledBack, n.newestFiles, n.mismatch = has(health.RolledBack), has(health.AwaitsPrimary), has(health.Mismatch)
	switch {
	case has(health.NodesConfFailed, health.DiskHung):
		n.impairment = successor.CannotSave
	case has(health.AOFWriteFailed, health.RDBSaveFailed):
		n.impairment = successor.RefusesWrites
	case has(health.ScriptBusy, health.Stalled, health.QueueFull):
		n.impairment = successor.Busy
	default:
		n.impairment = successor.Fit
	}
}

// remedy formats the command that a node has named at the end of a finding, or returns "".
func (v *View) remedy(text string) string {
	command, on := successor.Remedy(text)
	if named := v.Filter(func(n *Node) bool { return n.ID == on }); len(named) > 0 {
		return v.nodeCommand(named[0], strings.Fields(command)...)
	}
	return ""
}
