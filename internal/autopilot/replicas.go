package autopilot

import (
	"fmt"
	"slices"

	"clusternode/internal/control/successor"
)

func replicate(n *Node, h *shard, reason string) Step {
	return Step{Kind: Replicate, Node: n.ID, Target: h.primary.ID, Reason: reason}
}

func release(n *Node, reason string) Step { return Step{Kind: Release, Node: n.ID, Reason: reason} }

// recoverShards looks at the shards whose primary is unreachable or has restarted. Only AcceptDataLoss lets it do more than wait.
func (l *layout) recoverShards() Step {
	for _, h := range l.shards {
		if at := slices.IndexFunc(h.absent, func(n *Node) bool { return n.Needed }); at >= 0 && h.serving() && h.primary.Recovering {
			l.wait(l.neededAdvice(h.absent[at]))
		}
		if h.serving() {
			continue
		}
		p, lost := h.primary, append([]*Node{h.primary}, h.absent...)
		heirs := make([]*Node, len(lost))
		for i, n := range lost {
			if n.FailedFor > 0 {
				heirs[i] = l.successors[n]
			}
		}
		hasCopy := slices.ContainsFunc(h.replicas, func(n *Node) bool { return !slices.Contains(heirs, n) })
		standbyCopy := l.standbyCopyAdvice(h)
		switch at := slices.IndexFunc(heirs, func(n *Node) bool { return l.usable(n) && l.atHome(n) }); {
		case hasCopy || p.FailedFor == 0:
			l.wait("primary " + label(p) + " to return, or a replica to take over. If none does, 'clusternode cluster check' says why")
		case standbyCopy != "":
			l.wait(standbyCopy)
		case slices.ContainsFunc(heirs, func(n *Node) bool { return n != nil && n.Primary == "" && !n.Empty }):
			l.wait("an operator: the shard of " + label(p) + " is down, and a node that has replaced one of its nodes has keys, which may be the only copy")
		case !l.AcceptDataLoss || p.Synchronous || slices.Contains(heirs, nil):
			l.wait("a node of the shard of " + label(p) + " to return, as no copy of its data is reachable. If all are lost, " +
				"run 'clusternode cluster fix' with --fix-with-unreachable-primaries to assign its slots. Then " + restoreAdvice(&p.Slots))
		case len(h.replicas) > 0:
			return Step{Kind: Revive, Node: h.replicas[0].ID, Target: p.ID, Reason: "Every node of the shard was replaced, and cluster-accept-data-loss is set."}
		case at >= 0:
			return replicate(heirs[at], h, "It has replaced "+label(lost[at])+".")
		}
	}
	return Step{}
}

// rejoinShards helps replicas that have missed a failover, and still follow the former primary.
func (l *layout) rejoinShards() Step {
	for _, stale := range l.empty {
		at := slices.IndexFunc(l.shards, func(h *shard) bool { return h.serving() && h.primary.Shard == stale.primary.Shard })
		if at >= 0 {
			return replicate(stale.followers()[0], l.shards[at], "Its primary has been replaced.")
		}
	}
	return Step{}
}

// wantedReplicas is how many staying replicas a shard needs. A primary can retire only if it has one.
func (l *layout) wantedReplicas(h *shard) int {
	if !l.atHome(h.primary) { // one of them will take over
		return 1 + l.Goal.Replicas
	}
	if l.retiring(h.primary) && !h.draining {
		return max(l.Goal.Replicas, 1)
	}
	return l.Goal.Replicas
}

func (l *layout) addReplicas() Step {
	needy := filter(l.shards, func(h *shard) bool { return h.serving() && len(l.staying(h)) < l.wantedReplicas(h) })
	slices.SortStableFunc(needy, func(a, b *shard) int { return len(a.replicas) - len(b.replicas) })
	for _, h := range needy {
		expected, patience := len(l.staying(h)), replaceAfter
		if len(h.replicas) == 0 {
			patience = orphanAfter
		}
		for _, n := range h.absent {
			switch next := l.successors[n]; {
			case l.usable(next) && l.atHome(next):
				return replicate(next, h, "It has replaced "+label(n)+".")
			case next == nil && n.FailedFor < patience && !l.retiring(n):
				expected++
			}
		}
		if expected >= l.wantedReplicas(h) {
			continue
		}
		if step := l.freeEmptyPrimary(); step.Kind != None {
			return step
		}
		if n := l.findReplica(h); n != nil {
			return replicate(n, h, fmt.Sprintf("The shard needs %s and has %d.", count(l.wantedReplicas(h), "replica"), len(l.staying(h))))
		}
		if len(l.shards) <= l.Goal.Shards { // else a drained shard will provide one
			l.wait("another node" + l.inHomeText() + ", to be a replica of " + label(h.primary) + l.reuseAdvice(l.Regions.Home))
		}
	}
	return Step{}
}

// freeEmptyPrimary makes a spare of a new shard's primary that has only standbys, if there is no other spare.
// addReplicas runs before resize, so it takes that spare before the standbys can be added again.
func (l *layout) freeEmptyPrimary() Step {
	if len(l.spares) > 0 || l.Regions.changing() {
		return Step{}
	}
	for _, h := range l.empty {
		if len(h.replicas) == 0 && l.usable(h.primary) && l.atHome(h.primary) {
			return release(h.standbys[0], "Its primary has no slots, and another shard needs it as a replica.")
		}
	}
	return Step{}
}

// findReplica returns a node for a shard: a spare, a replica that guards no slots, or one that its shard can do without.
func (l *layout) findReplica(h *shard) *Node {
	members := filter(h.members(), func(n *Node) bool { return !l.retiring(n) })
	if n := farthest(l.spares, members); n != nil {
		return n
	}
	var idle, surplus []*Node
	for _, o := range l.empty {
		if !o.primary.Migrating && !l.Regions.changing() {
			idle = append(idle, l.staying(o)...)
		}
	}
	for _, o := range l.shards {
		keep := l.wantedReplicas(o)
		if len(h.replicas) == 0 { // a shard without any copy goes before a second one
			keep = min(keep, 1)
		}
		if copies := filter(l.staying(o), synced); o != h && l.settled(o) && len(copies) > keep {
			surplus = append(surplus, filter(copies, func(n *Node) bool { return !l.retiring(n) })...)
		}
	}
	if len(idle) > 0 {
		return farthest(idle, members)
	}
	return farthest(surplus, members)
}

// retire takes the roles in the remaining shards from retiring nodes, once others have the data.
func (l *layout) retire() Step {
	for _, h := range l.shards {
		if !l.settled(h) || h.draining {
			continue
		}
		copies := filter(l.staying(h), synced)
		if l.retiring(h.primary) && len(copies) > 0 {
			reason := label(h.primary) + " is retiring."
			return Step{Kind: Failover, Node: l.nextPrimary(copies), Target: h.primary.ID, Reason: reason}
		}
		if leaving := filter(h.replicas, l.retiring); len(leaving) > 0 && len(copies) >= l.wantedReplicas(h) {
			return release(leaving[0], "It is retiring.")
		}
	}
	return Step{}
}

// nextPrimary returns the ID of the synchronized replica that should replace a working primary.
func (l *layout) nextPrimary(replicas []*Node) string {
	shard := successor.Shard{Occasion: successor.Manual}
	for left := replicas; len(left) > 0; {
		n := farthest(left, l.primaries())
		shard.Copies = append(shard.Copies, successor.Copy{
			ID: n.ID, Complete: true, Mismatch: n.Mismatch, Impairment: n.Impairment, Crowding: len(shard.Copies),
		})
		left = without(left, n)
	}
	return shard.Choose().Successor()
}

func (l *layout) primaries() (list []*Node) {
	for _, h := range slices.Concat(l.shards, l.empty) {
		if !h.draining && !l.retiring(h.primary) {
			list = append(list, h.primary)
		}
	}
	return list
}

func (l *layout) releaseSurplus() Step {
	for _, h := range l.shards {
		replicas := l.staying(h)
		if !l.settled(h) || len(replicas) <= l.wantedReplicas(h) {
			continue
		}
		n := nearest(replicas, append([]*Node{h.primary}, replicas...))
		if len(filter(without(replicas, n), synced)) >= l.wantedReplicas(h) {
			return release(n, fmt.Sprintf("The shard needs %s and has %d.", count(l.Goal.Replicas, "replica"), len(replicas)))
		}
	}
	return Step{}
}
