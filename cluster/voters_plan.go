package cluster

import (
	"slices"
	"time"
)

// replaceAfter is how long a voter has to have failed before another node takes its vote.
func (c *Config) replaceAfter() time.Duration { return max(4*c.NodeTimeout, 30*time.Second) }

// seats returns how many voters the cluster aims at. With the autopilot, five become three while fewer than five
// members could keep a vote, so that the size can change without a change of the voters. So they do if only three
// would survive the loss of any zone or host, or of one more node after others have failed for replaceAfter.
func (fv *fixedVoters) seats(wanted int) int {
	d := &fv.doc
	lacksPilot := func(n *node) bool { return n.rec.pilot.Mode == AutopilotOff }
	if wanted <= minVoters || !d.pilot.on && slices.ContainsFunc(fv.order, lacksPilot) {
		return wanted
	}
	staying, lost, zones, hosts := 0, 0, map[string]int{}, map[string]int{}
	workingZones, workingHosts := map[string]int{}, map[string]int{}
	for _, n := range fv.order {
		if !d.regions.MayVote(n.rec.region.Name) || d.retires(n) {
			continue
		}
		staying++
		zones[n.rec.Zone]++
		hosts[n.rec.place()]++
		if fv.failedLong(n) {
			lost++
		} else {
			workingZones[n.rec.Zone]++
			workingHosts[n.rec.place()]++
		}
	}
	// Three voters that share a zone or host would be lost with it, even after the failed nodes have returned.
	apart := func(all, working map[string]int) bool { return len(all) < minVoters || len(working) >= minVoters }
	bareMajority := staying-lost <= wanted/2+1 && apart(zones, workingZones) && apart(hosts, workingHosts)
	if staying < wanted || bareMajority || crowds(zones, wanted) || crowds(hosts, wanted) {
		return minVoters
	}
	return wanted
}

// failedLong reports whether a node has failed for so long that it should lose its vote.
func (fv *fixedVoters) failedLong(n *node) bool {
	return n.fail && fv.now-n.failAt >= fv.cfg.replaceAfter()
}

// crowds reports whether one place would have the majority of that many voters, although three could be apart. nodes
// has the number of nodes in each place.
func crowds(nodes map[string]int, voters int) bool {
	room := 0
	for _, count := range nodes {
		room += min(count, voters/2)
	}
	return len(nodes) >= minVoters && room < voters
}

// nextDocument is the change that the leader proposes next, or nil.
func (fv *fixedVoters) nextDocument() *document {
	d := &fv.doc
	switch {
	case d.wanted == 0 && (d.phase == phaseOn || d.phase == phaseStarting):
		if fv.stopObstacle() == "" {
			return d.enter(phaseStopping)
		}
	case d.phase == phaseOn:
		if next := fv.sharing.nextDocument(); next != nil {
			return next
		}
		if regions, _ := fv.regionState().Advance(); !regions.Equal(&d.regions) {
			next := d.next()
			next.regions = regions
			return next
		}
		if next := fv.nextVoters(); next != nil {
			return next
		}
		return fv.pilot.nextDocument()
	case !fv.copyComplete():
	case d.phase == phaseStopping:
		return d.enter(phaseOff)
	default:
		next := d.enter(phaseOn)
		next.outgoing = nil
		return next
	}
	return nil
}

// stopObstacle is what the return to voting primaries waits for, or "". Without one of them, the joint round could leave
// the cluster without a majority.
func (fv *fixedVoters) stopObstacle() string {
	for _, n := range fv.order {
		if n.owner() && n.rec.abstains {
			return "node " + fv.describe(n.id) + " to rejoin with a new ID, as it has lost its Raft state"
		}
	}
	return fv.absentMember((*node).owner)
}

// nextVoters is the next step towards the best list: one learner more or less, or the joint round.
func (fv *fixedVoters) nextVoters() *document {
	d := &fv.doc
	best, next := fv.renewSeat(fv.chooseVoters(d.wanted, fv.pilot.unwantedVoters())), d.next()
	if at := slices.IndexFunc(d.learners, func(s seat) bool { return !slices.Contains(best, s.node) }); at >= 0 {
		next.learners = slices.Delete(slices.Clone(d.learners), at, at+1)
		return next
	}
	var voters seats
	for _, id := range best {
		raftID := d.group().raftID(id)
		if raftID == 0 {
			next.lastRaftID++
			next.learners = append(slices.Clone(d.learners), seat{next.lastRaftID, id})
			next.excluded = slices.DeleteFunc(slices.Clone(d.excluded), func(o string) bool { return o == id })
			return next
		}
		voters = append(voters, seat{raftID, id})
	}
	behind := func(s seat) bool { return !fv.raft.Current(s.raftID) }
	if len(d.learners) == 0 && len(voters) == len(d.voters) || slices.ContainsFunc(d.learners, behind) {
		return nil
	}
	next = d.enter(phaseChanging)
	next.voters, next.outgoing, next.learners = voters, d.voters, nil
	return next
}

// renewSeat takes a voter that has lost its Raft state off the best list, so that it can return as a learner. The list
// has an even length meanwhile, and needs the same majority as before.
func (fv *fixedVoters) renewSeat(best []string) []string {
	current := fv.doc.voters.nodes()
	if len(current)%2 == 0 && len(best) < len(current) && len(current) < fv.seats(fv.doc.wanted) {
		best = current
	}
	at := slices.IndexFunc(best, func(id string) bool {
		n := fv.nodes[id]
		return n != nil && n.rec.abstains && !n.rolledBack() && fv.connected(n)
	})
	if at < 0 || len(best) < 3 {
		return best
	}
	return slices.Delete(best, at, at+1)
}

// fit reports whether a node can be given a vote.
func (fv *fixedVoters) fit(n *node) bool {
	if n == nil || !fv.doc.regions.MayVote(n.rec.region.Name) {
		return false
	}
	return fv.connected(n) && n.canVote() && fv.Supports(n.id, CapVoters) && !fv.members[n.id].Forgotten
}

// spent reports whether a voter is to be replaced.
func (fv *fixedVoters) spent(id string, excluded []string) bool {
	n := fv.nodes[id]
	if n == nil {
		return fv.members[id].Forgotten
	}
	diskFailed := n.diskFailedAt != 0 && fv.now-n.diskFailedAt >= fv.cfg.patience()
	return n.rec.abstains || diskFailed || fv.failedLong(n) || slices.Contains(excluded, id)
}

// chooseVoters returns the best list that the present one can become. Its length is odd, and at most wanted.
func (fv *fixedVoters) chooseVoters(wanted int, excluded []string) []string {
	wanted = fv.seats(wanted)
	var list, spent, free, elsewhere []string
	current := fv.doc.lists()[0]
	for _, id := range current.nodes() {
		switch n := fv.nodes[id]; {
		case n != nil && !fv.doc.regions.MayVote(n.rec.region.Name):
			elsewhere = append(elsewhere, id)
		case fv.spent(id, excluded):
			spent = append(spent, id)
		default:
			list = append(list, id)
		}
	}
	for _, n := range fv.order {
		if fv.fit(n) && !current.has(n.id) {
			free = append(free, n.id)
		}
	}
	cost := func(ids []string) listCost { return fv.costOf(ids, excluded) }
	for len(list) < wanted && len(free) > 0 {
		list, free = addBest(list, free, cost)
	}
	if len(list) == 0 { // no node of the active region can vote
		spent = append(spent, elsewhere...)
	}
	for len(list) < wanted && len(spent) > 0 { // a voter that nothing can replace may yet return
		list, spent = addBest(list, spent, cost)
	}
	for len(list) > wanted || len(list)%2 == 0 {
		list = dropWorst(list, cost)
	}
	settled := len(list) == len(current) && !slices.ContainsFunc(list, func(id string) bool { return !current.has(id) || !fv.fit(fv.nodes[id]) })
	if settled && len(free) > 0 {
		return fv.spreadVoters(list, free, cost)
	}
	return list
}

// spreadVoters replaces one voter if that improves the spread.
func (fv *fixedVoters) spreadVoters(list, free []string, cost func([]string) listCost) []string {
	best := list
	for i := range list {
		swapped, _ := addBest(slices.Delete(slices.Clone(list), i, i+1), free, cost)
		if cost(swapped).compare(cost(best)) < 0 {
			best = swapped
		}
	}
	if now, then := cost(list), cost(best); slices.Equal(now[:costNewcomers], then[:costNewcomers]) {
		return list
	}
	return best
}

// listCost ranks lists of voters. Earlier elements weigh more, and less is better.
type listCost [6]int

const (
	costUnfit     = iota // voters that cannot vote now
	costExcluded         // nodes named by CLUSTER VOTERS REMOVE
	costZones            // pairs in one zone
	costHosts            // pairs on one host
	costData             // voters that are not witnesses
	costNewcomers        // nodes that are not in the Raft group yet
)

func (c listCost) compare(o listCost) int { return slices.Compare(c[:], o[:]) }

func (fv *fixedVoters) costOf(ids, excluded []string) (c listCost) {
	count := func(which int, holds bool) {
		if holds {
			c[which]++
		}
	}
	for i, id := range ids {
		n := fv.nodes[id]
		count(costUnfit, !fv.fit(n))
		count(costExcluded, slices.Contains(excluded, id))
		count(costNewcomers, !fv.doc.votes(id) && !fv.doc.learners.has(id))
		if n == nil {
			continue
		}
		count(costData, !n.rec.witness)
		for _, other := range ids[:i] {
			if o := fv.nodes[other]; o != nil {
				count(costZones, o.rec.Zone == n.rec.Zone)
				count(costHosts, o.rec.place() == n.rec.place())
			}
		}
	}
	return c
}

// addBest moves the best of free, the first of equals, to a copy of list.
func addBest(list, free []string, cost func([]string) listCost) (longer, rest []string) {
	longer = append(slices.Clone(list), "")
	best, least := 0, listCost{}
	for i, id := range free {
		longer[len(list)] = id
		if c := cost(longer); i == 0 || c.compare(least) < 0 {
			best, least = i, c
		}
	}
	longer[len(list)] = free[best]
	return longer, slices.Delete(slices.Clone(free), best, best+1)
}

func dropWorst(list []string, cost func([]string) listCost) (best []string) {
	for i := range list {
		if shorter := slices.Delete(slices.Clone(list), i, i+1); i == 0 || cost(shorter).compare(cost(best)) <= 0 {
			best = shorter
		}
	}
	return best
}
