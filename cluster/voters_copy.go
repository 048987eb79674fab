package cluster

import (
	"slices"
	"time"
)

// A change of the voters passes through a joint round, in which both the old and the new voters must agree. That alone
// would let the new voters forget what the old ones promised before. So each new voter copies the votes, epochs and
// leases of a majority of the old voters, after they have saved the joint round and can promise nothing more without
// it. The change ends when a majority of the new voters has synced such a copy.
//
// The primaries are no stable group. When the mode starts, the voters therefore copy from every member. When it stops,
// every member copies that has not failed, and every primary with slots.

// copying is a node's progress in the current round.
type copying struct {
	done    bool // saved in nodes.conf
	sources []string
	again   time.Duration
}

func (fv *fixedVoters) hasCopied() bool { return fv.doc.joint() && fv.copy.done }

func (fv *fixedVoters) mustCopy() bool {
	return fv.doc.phase == phaseStopping || fv.doc.joint() && fv.doc.voters.has(fv.self.id) && !fv.self.rec.abstains
}

// oldVoters is the list to copy from, or nil if that is all members.
func (fv *fixedVoters) oldVoters() seats {
	if fv.doc.phase == phaseStopping {
		return fv.doc.voters
	}
	return fv.doc.outgoing
}

func (fv *fixedVoters) copiedFrom(n *node) bool {
	return n == fv.self || slices.Contains(fv.copy.sources, n.id)
}

func (fv *fixedVoters) tickCopy() {
	c := &fv.copy
	if !fv.mustCopy() || fv.now < c.again {
		return
	}
	c.again = fv.now + repeatVoters
	if fv.finishCopy(); c.done {
		for _, s := range fv.doc.group() { // whichever of them is the leader
			fv.tellVoters(fv.nodes[s.node], votersMessage{step: votersCopied, number: fv.doc.stamp()})
		}
		return
	}
	for _, n := range fv.order {
		if old := fv.oldVoters(); (old == nil || old.has(n.id)) && !fv.copiedFrom(n) {
			fv.tellVoters(n, votersMessage{step: votersWantCopy, number: fv.doc.stamp()})
		}
	}
}

// giveCopy answers a new voter. Like a vote, the answer leaves only after the document is on the disk.
func (fv *fixedVoters) giveCopy(to *node, stamp uint64) {
	if stamp != fv.doc.stamp() {
		fv.sendDocument(to) // whichever is older gets the newer one
	} else if !fv.self.rec.abstains || fv.doc.phase == phaseStarting && !fv.self.rolledBack() { // the start needs every member
		fv.tellVoters(to, votersMessage{step: votersCopy, number: stamp, state: fv.host.promises()})
	}
}

func (fv *fixedVoters) takeCopy(from *node, stamp uint64, s *votersState) {
	c := &fv.copy
	if stamp != fv.doc.stamp() || !fv.mustCopy() || c.done || fv.copiedFrom(from) {
		return
	}
	if !fv.skipCopy {
		if !fv.sameVoters(s.knowledge) {
			fv.host.compareVersions(from)
			return
		}
		if !fv.host.mergeState(s) {
			return
		}
	}
	c.sources = append(c.sources, from.id)
	if fv.finishCopy(); c.done {
		c.again = 0
		fv.tickCopy()
	}
}

func (fv *fixedVoters) finishCopy() {
	c := &fv.copy
	covered := func(n *node) bool { return fv.copiedFrom(n) || fv.pilot.lostInFormation(n) }
	if old := fv.oldVoters(); c.done || !fv.listAgrees(old, fv.copiedFrom) || old == nil && !fv.allMembers(covered) {
		return
	}
	c.done, fv.replan, fv.out.Rewrite = true, true, true
	fv.save(true)
}

// allMembers reports whether something holds for every member. It does not for one whose record is missing.
func (fv *fixedVoters) allMembers(holds func(*node) bool) bool {
	for id, e := range fv.members {
		if n := fv.nodes[id]; !e.Forgotten && (n == nil || !holds(n)) {
			return false
		}
	}
	return true
}

// copyComplete tells the leader whether the joint round can end.
func (fv *fixedVoters) copyComplete() bool {
	stamp := fv.doc.stamp()
	copied := func(n *node) bool { return n.copied == stamp || n == fv.self && fv.hasCopied() }
	if fv.doc.phase != phaseStopping {
		return fv.listAgrees(fv.doc.voters, copied)
	}
	return !slices.ContainsFunc(fv.order, func(n *node) bool { return !copied(n) && (n.owner() || !n.fail) })
}
