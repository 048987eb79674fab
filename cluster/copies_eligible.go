package cluster

import (
	"slices"
	"time"

	"clusternode/internal/datasafety/recency"
)

// As in Redis, a replica that has only loaded its files does not replace its primary by itself. The primary may have
// taken any number of writes since, and may return with them. This file has the exceptions, in which waiting cannot help.

const onlyFilesLoaded = "This replica has not been connected to its master since it started or was demoted, so it may lack any number of writes. " +
	"Start the master, or use CLUSTER FAILOVER FORCE."

// primaryWait is the state of a replica that waits for its primary because of that rule. It is not saved.
type primaryWait struct {
	invitedUntil time.Duration // the primary has restarted with less data, and asked this replica to take over
	takenSince   time.Duration // since when a non-member answers at the primary's address; 0: none does
	failedShard  *failedShard  // nil unless the primary is unreachable
}

// awaitsPrimary reports whether the rule keeps this replica from replacing p.
func (c shardCopies) awaitsPrimary(p *node) bool {
	switch {
	case c.running(), p.rec.sync.on(): // a member of the in-sync set has every acknowledged write
		return false
	case c.cfg.ValidityFactor == 0, c.cfg.Autopilot.AcceptDataLoss:
		return false
	case c.now < c.files.wait.invitedUntil, c.replacedByEmptyNode(p):
		return false
	}
	// If a replica with older data is going to be elected, waiting only loses more.
	return !c.anyReplica(p, func(n *node) bool {
		return n.stands() && !n.copy.fromFiles && c.rank(n) == recency.Older
	})
}

// stands reports whether another replica would stand for election. One that has only loaded files does so if it has
// newer data than a replica that stands.
func (n *node) stands() bool {
	return n.reachable() && !n.rec.NoFailover && !n.copy.ineligible && n.diskFailedAt == 0
}

// hasNewerCandidate reports whether a reachable node with newer data can serve p's slots: another replica, or p
// after a restart.
func (c shardCopies) hasNewerCandidate(p *node) bool {
	if c.answers(p) && p.copy.fromFiles && !p.rolledBack() && recency.Compare(c.of(p), c.local()) == recency.Newer {
		return true
	}
	return c.anyReplica(p, func(n *node) bool { return n.stands() && c.rank(n) == recency.Newer })
}

// replacedByEmptyNode reports whether a node without data has the name of p or, if p has no name, its address. Addresses
// do not count for named nodes, because pods exchange theirs.
func (c shardCopies) replacedByEmptyNode(p *node) bool {
	if p.link {
		return false
	}
	if since := c.files.wait.takenSince; since != 0 && p.id == c.self.rec.Primary && c.now-since >= c.cfg.patience() {
		return true
	}
	unique := !samePlace(&c.self.rec, &p.rec)
	return unique && slices.ContainsFunc(c.order, func(n *node) bool {
		spare := n.primary() && n.owned == 0 && !n.rec.witness
		emptyReplica := n.rec.Shard == p.rec.Shard && n.pulse.offset.Load() == 0
		return n != c.self && c.answers(n) && (spare || emptyReplica) && samePlace(&n.rec, &p.rec)
	})
}

func samePlace(n, old *Record) bool {
	if old.HumanName != "" {
		return n.HumanName == old.HumanName
	}
	return n.BusPort == old.BusPort && n.Hostname == old.Hostname && (old.Hostname != "" || n.announcedHost() == old.announcedHost())
}

// watchPrimaryAddress keeps primaryWait.takenSince current. A member that has moved to the address says so within moments.
func (c shardCopies) watchPrimaryAddress() {
	p, wait := c.nodes[c.self.rec.Primary], &c.files.wait
	isThere := func(n *node) bool { return n != p && n.rec.busAddress() == p.rec.busAddress() }
	switch {
	case p == nil || !p.pulse.displaced.Load() || p.rec.HumanName != "" || p.rec.Hostname != "" || slices.ContainsFunc(c.order, isThere):
		wait.takenSince = 0
	case wait.takenSince == 0:
		wait.takenSince = c.now
	}
}

// changePrimary is called before the node replicates another primary. deposed means that it was a primary, and was
// replaced without its consent. Its data may then be as old as a file.
func (p *provenance) changePrimary(deposed bool) {
	p.live = p.live && !deposed
	p.wait = primaryWait{}
}
