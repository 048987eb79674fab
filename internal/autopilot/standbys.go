package autopilot

import (
	"fmt"
	"slices"
)

// Each shard needs one standby in each standby region. Further nodes of the region become further standbys, until it has
// as many copies as the active region. The autopilot does not wait for those.

// site is a standby region.
type site struct {
	name   string
	spares []*Node // by name; without the successors that a shard waits for
	// closing means that the region gets no standbys: all its nodes retire, or it stands for the nodes without a region.
	closing bool
}

func (l *layout) findSites(spares []*Node) {
	for _, name := range l.standbyRegions() {
		staying, _ := l.stayingNodes(name)
		l.sites = append(l.sites, &site{name: name, spares: l.inRegion(name, spares), closing: name == "" || len(staying) == 0})
	}
}

// openSites are the regions that get standbys. None does before the mode is on, because writes would wait for them.
func (l *layout) openSites() []*site {
	return filter(l.sites, func(r *site) bool { return !r.closing && l.Regions.On() })
}

// stayingIn are the reachable copies of a shard in a standby region that do not retire before the shard is drained.
func (l *layout) stayingIn(r *site, h *shard) []*Node {
	copies := l.inRegion(r.name, append([]*Node{h.primary}, h.standbys...))
	return filter(copies, func(n *Node) bool { return h.draining || !l.retiring(n) })
}

// addFirstStandbys gives each shard a standby in each region.
func (l *layout) addFirstStandbys() Step {
	for _, r := range l.openSites() {
		for _, h := range filter(l.shards, (*shard).serving) {
			if len(l.stayingIn(r, h)) > 0 {
				continue
			}
			if step := l.addStandby(r, h, r.spares); step.Kind != None {
				return step
			}
			expected := len(l.inRegion(r.name, h.absentStandbys)) > 0 // forget says what it waits for
			if !expected && len(l.shards) <= l.Goal.Shards {          // else a drained shard will provide one
				l.waitForStandby(r, h)
			}
		}
	}
	return Step{}
}

func (l *layout) waitForStandby(r *site, h *shard) {
	if !slices.Contains(l.Regions.Detached, r.name) {
		l.wait("another node in region '" + r.name + "', to be a standby of " + label(h.primary) + l.reuseAdvice(r.name))
	}
}

// addFurtherStandbys uses the spares that no new shard will need, and evens out the standbys of the shards.
func (l *layout) addFurtherStandbys() Step {
	for _, r := range l.openSites() {
		prepared := filter(l.empty, func(h *shard) bool { return len(l.stayingIn(r, h)) > 0 })
		spares := r.spares
		if len(spares) <= l.Goal.Shards-len(l.shards)-len(prepared) {
			spares = nil
		}
		needy := filter(l.shards, func(h *shard) bool { return h.serving() && !h.draining && len(l.stayingIn(r, h)) <= l.Goal.Replicas })
		slices.SortStableFunc(needy, func(a, b *shard) int { return len(l.stayingIn(r, a)) - len(l.stayingIn(r, b)) })
		for _, h := range needy {
			if step := l.addStandby(r, h, spares); step.Kind != None {
				return step
			}
		}
	}
	return Step{}
}

// addStandby gives a shard one more standby: a successor, a spare, or one that another shard can do without.
func (l *layout) addStandby(r *site, h *shard, spares []*Node) Step {
	copies, absent := l.stayingIn(r, h), l.inRegion(r.name, h.absentStandbys)
	restarting := 0
	for _, n := range absent {
		switch next := l.successors[n]; {
		case l.usable(next) && l.regionOf(next) == r.name:
			return replicate(next, h, "It has replaced "+label(n)+".")
		case next == nil && n.FailedFor < replaceAfter && !l.retiring(n):
			restarting++
		}
	}
	if restarting > 0 {
		return Step{}
	}
	n := farthest(spares, copies)
	unprotected := len(l.inRegion(r.name, h.standbys)) == 0
	nodesMayCome := len(absent) > 0 || len(l.empty) > 0 || len(l.shards) > l.Goal.Shards
	if n == nil && (unprotected || !nodesMayCome) {
		n = l.lendStandby(r, len(copies))
	}
	switch {
	case n == nil:
		return Step{}
	case len(copies) == 0:
		return replicate(n, h, "The shard needs a standby in region "+r.name+".")
	}
	return replicate(n, h, fmt.Sprintf("Region %s has a node for a further standby, and the shard has %d.", r.name, len(copies)))
}

// lendStandby returns a standby for a shard that has this many, from the shard with the most. That one keeps at least
// as many as the receiver will have.
func (l *layout) lendStandby(r *site, has int) (lent *Node) {
	most := has + 1
	for _, o := range filter(l.shards, l.settled) {
		copies := filter(l.stayingIn(r, o), synced)
		free := filter(copies, func(n *Node) bool { return !l.retiring(n) })
		if len(copies) > most && len(free) > 0 {
			lent, most = nearest(free, copies), len(copies)
		}
	}
	return lent
}

// fitStandbys gives a new shard a standby in a region in which it has none.
func (l *layout) fitStandbys(h *shard) Step {
	if leaving := filter(h.standbys, l.retiring); len(leaving) > 0 {
		return release(leaving[0], "It is retiring.")
	}
	for _, r := range l.openSites() {
		if len(l.stayingIn(r, h)) > 0 {
			continue
		}
		if step := l.addStandby(r, h, r.spares); step.Kind != None {
			return step
		}
	}
	return Step{}
}

// trimStandbys releases retiring and surplus standbys once the others of their region have the data, and spreads the
// standbys over zones and hosts.
func (l *layout) trimStandbys() Step {
	for _, r := range l.sites {
		for _, h := range filter(l.shards, l.settled) {
			if step := l.trimStandbysOf(r, h); step.Kind != None {
				return step
			}
		}
	}
	return Step{}
}

func (l *layout) trimStandbysOf(r *site, h *shard) Step {
	// A node keeps the writes that a promotion has given up only if it synchronizes. A release would delete them.
	mayLeave := func(n *Node) bool { return l.retiring(n) && (n.Synced || !l.Regions.Obsolete(&n.Region)) }
	leaving, copies := filter(l.inRegion(r.name, h.standbys), mayLeave), l.stayingIn(r, h)
	protected := len(copies) > 0 && len(filter(copies, synced)) == len(copies)
	wanted := 1 + l.Goal.Replicas
	switch {
	case len(leaving) > 0 && (r.closing || protected && !h.draining):
		return release(leaving[0], "It is retiring.")
	case r.closing || !protected || h.draining:
	case len(copies) > wanted:
		return release(nearest(copies, copies), fmt.Sprintf("The shard needs at most %s in region %s, and has %d.", count(wanted, "standby"), r.name, len(copies)))
	case len(copies) == wanted:
		return spread(h, r.spares, copies, copies)
	}
	return Step{}
}

// checkStandbys looks for a standby that keeps the cluster from being as desired.
func (l *layout) checkStandbys() Step {
	for _, n := range l.nodesIn("") {
		if l.Regions.On() && n.Reachable && !l.retiring(n) {
			return l.wait("node " + label(n) + " to have a region: set cluster-region on it")
		}
	}
	for _, h := range l.shards {
		for _, n := range h.standbys {
			if !n.Synced && !l.detached(n) {
				return l.wait("standby " + label(n) + " to synchronize")
			}
		}
	}
	return Step{}
}
