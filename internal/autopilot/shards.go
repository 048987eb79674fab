package autopilot

import (
	"fmt"
	"slices"

	"clusternode/slots"
)

// resize builds new shards, dissolves drained ones, and then assigns or moves slots. A new shard gets its replicas first.
func (l *layout) resize() Step {
	missing := max(l.Goal.Shards-len(l.shards), 0)
	var fresh []*shard
	for _, h := range l.empty {
		switch {
		case h.primary.Migrating && h.primary.FailedFor == 0:
			l.wait("the slot migration of " + label(h.primary) + " to end")
		case len(fresh) < missing && l.usable(h.primary) && l.atHome(h.primary):
			fresh = append(fresh, h)
		case h.primary.Reachable || h.primary.FailedFor > 0:
			return release(h.followers()[0], "Its primary has no slots.")
		}
	}
	for _, h := range fresh {
		if step := l.fitReplicas(h); step.Kind != None {
			return step
		}
	}
	fresh = filter(fresh, func(h *shard) bool { return len(h.replicas) == l.Goal.Replicas })
	for len(fresh) < missing && len(l.spares) > l.Goal.Replicas {
		taken := l.primaries()
		for _, h := range fresh {
			taken = append(taken, h.primary)
		}
		h := &shard{primary: farthest(l.spares, taken)}
		if l.spares = without(l.spares, h.primary); l.Goal.Replicas > 0 {
			return l.fitReplicas(h)
		}
		fresh = append(fresh, h)
	}
	for _, h := range fresh {
		if step := l.fitStandbys(h); step.Kind != None {
			return step
		}
	}
	if len(fresh) < missing {
		l.wait(fmt.Sprintf("more nodes%s: the goal of %s needs %d", l.inHomeText(), l.Goal.Size(), l.Goal.nodes()) + l.reuseAdvice(l.Regions.Home))
	}
	if free := l.unassigned(); !free.Empty() {
		return l.assign(free, fresh, missing)
	}
	return l.balance(fresh)
}

// fitReplicas brings a new shard one replica closer to the goal.
func (l *layout) fitReplicas(h *shard) Step {
	if leaving := filter(h.replicas, l.retiring); len(leaving) > 0 {
		return release(leaving[0], "It is retiring.")
	}
	if len(h.replicas) > l.Goal.Replicas {
		return release(nearest(h.replicas, h.members()), "The new shard has too many replicas.")
	}
	if n := farthest(l.spares, h.members()); n != nil && len(h.replicas) < l.Goal.Replicas {
		return replicate(n, h, fmt.Sprintf("The cluster needs %s and has %d.", count(l.Goal.Shards, "shard"), len(l.shards)))
	}
	return Step{}
}

func (l *layout) unassigned() *slots.Set {
	free := slots.Full()
	for _, h := range l.shards {
		free.Subtract(&h.primary.Slots)
	}
	return free
}

// assign gives the slots of a new cluster to its shards.
func (l *layout) assign(free *slots.Set, fresh []*shard, missing int) Step {
	const reason = "The cluster is new."
	switch at := slices.IndexFunc(l.shards, (*shard).serving); {
	case l.Formed:
		return l.wait("all slots to be assigned: check the cluster, and assign them with 'clusternode cluster fix'. If their keys are lost, " + restoreAdvice(free))
	case len(fresh) > 0 && fresh[0].unprotected():
		return l.wait("replica " + label(fresh[0].replicas[0]) + " to synchronize")
	case len(fresh) > 0:
		return Step{Kind: Assign, Node: fresh[0].primary.ID, Slots: firstSlots(free, max(free.Len()/missing, 1)), Reason: reason}
	case missing == 0 && at >= 0: // the goal has shrunk meanwhile
		return Step{Kind: Assign, Node: l.shards[at].primary.ID, Slots: *free, Reason: reason}
	}
	return Step{}
}

func firstSlots(set *slots.Set, n int) (first slots.Set) {
	for s := range set.All() {
		if n--; n < 0 {
			break
		}
		first.Add(s)
	}
	return first
}
