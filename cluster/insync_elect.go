package cluster

import (
	"cmp"
	"slices"
	"time"

	"clusternode/resp"
)

// The rules of synchronous replication for elections, restarts and changes of the topology. See insync.go.

const (
	errNotInSync = Error("ERR This replica is not in the in-sync set of its master, so it may lack acknowledged writes. " +
		"Wait until it has caught up, or use CLUSTER FAILOVER TAKEOVER to accept their loss")
	errKeyByKey = Error("ERR With cluster-durability sync, slots cannot be migrated key by key until all nodes run " +
		"0.7.0 or later. Use 'clusternode cluster reshard' or CLUSTER MIGRATESLOTS")
	errResetRecovering = Error("ERR This master has restarted, and its in-sync replicas may have the only copy of acknowledged writes. " +
		"INFO replication shows what it waits for")

	// ErrInSync is returned by Replicate, Detach and Reset until the primary has released this replica.
	// The call asks for that, so repeat it.
	ErrInSync = Error("ERR The master has not released this replica from its in-sync set. " +
		"Check that it is up and that cluster-min-in-sync-replicas allows it, or run CLUSTER FORGET for this node first")
)

// mayReplace reports whether a node has every write that p has committed, as far as records tell.
func (is *inSyncSet) mayReplace(candidate incarnation, p *node) bool {
	return !p.rec.sync.on() || p.rec.sync.members.has(candidate) || is.ignoreMembership
}

// mayElect is mayReplace, but also accepts a member that has restarted with a conclusive proof.
func (is *inSyncSet) mayElect(n, p *node) bool {
	proven := n != p && p.rec.sync.members.hasID(n.id) && n.provenConclusively(p)
	return proven || is.mayReplace(n.incarnation(), p)
}

// electable is mayElect for this node, which also knows the state of its data.
func (is *inSyncSet) electable(p *node) bool {
	if is.self.rolledBack() {
		return false
	}
	holdsData := p == is.self || is.data.Synced && !is.data.Diverged && !is.dataset.foreign
	return !p.rec.sync.on() || holdsData && is.mayElect(is.self, p)
}

// joinsSoon reports whether a replica of this primary has its data, and is expected to join the in-sync set.
func (is *inSyncSet) joinsSoon(n *node) bool {
	i, set := n.incarnation(), &is.self.rec.sync
	if !set.on() || set.members.has(i) || n.rec.Primary != is.self.id || n.rec.sync.leaving {
		return false
	}
	hasData := is.progressOf(i).Online || n.pulse.offset.Load() > 0 && !n.loading && !n.copy.fromFiles
	due := is.now >= n.rejoin.at || i.boot != n.rejoin.boot
	return hasData && due && !is.unresponsive(i) && !is.doc.remote(n, is.self) && !is.doc.barred(n)
}

// allowsReceipts reports whether this node may acknowledge writes before it has applied them. A candidate may not,
// because it can win only with an empty queue.
func (is *inSyncSet) allowsReceipts() bool {
	p := is.nodes[is.self.rec.Primary]
	return p != nil && !p.fail && !is.host.candidate() && p.rec.sync.members.has(is.incarnation())
}

// inheritSet gives a replica that was elected the set of its primary.
func (is *inSyncSet) inheritSet(p *node, epoch uint64) {
	is.self.rec.sync.forgetSet()
	if p.rec.sync.on() {
		is.self.rec.sync.hadReplica = true
		is.self.rec.sync.members = p.rec.sync.members // those that the first version drops become former members
		is.beginTerm(epoch, p.rec.sync.members.all())
	}
}

// abandonSet is inheritSet for CLUSTER FAILOVER TAKEOVER and the promotion of a region. cause names which it is.
func (is *inSyncSet) abandonSet(epoch uint64, cause string) {
	if is.self.rec.sync.on() {
		is.logf(LogWarning, "%s gives up the guarantee of synchronous replication: acknowledged writes may be lost", cause)
		for _, i := range is.self.rec.sync.members.all() {
			is.host.noteRemoval(i.id, cause+" began a new set.")
		}
		is.self.rec.sync.members, is.self.rec.sync.former = "", ""
		is.beginTerm(epoch, nil)
	}
}

// fenceOlderTerms ranks a primary's provisional epoch below every later term of its shard, however many failovers it has missed.
func (is *inSyncSet) fenceOlderTerms() {
	var terms map[string]uint64
	for _, n := range is.order {
		if term := n.rec.sync.term; term != 0 && term <= n.epoch() {
			if terms == nil {
				terms = map[string]uint64{}
			}
			terms[n.rec.Shard] = max(terms[n.rec.Shard], term)
		}
	}
	for _, n := range is.order {
		if term := terms[n.rec.Shard]; term > n.rec.sync.term {
			n.replacedAt = max(n.replacedAt, term)
		}
	}
}

// superseded reports whether this synchronous primary has been replaced.
func (is *inSyncSet) superseded() bool { return slices.ContainsFunc(is.order, is.supersedes) }

func (is *inSyncSet) supersedes(n *node) bool {
	s := &is.self.rec.sync
	laterTerm := n.rec.sync.term > s.term && n.rec.region.Claims >= is.self.rec.region.Claims
	return is.self.primary() && s.on() && n.primary() && n.rec.Shard == is.self.rec.Shard && laterTerm && !is.doubts(n)
}

// checkKeyByKey refuses a key-by-key migration that could lose acknowledged writes. The source decides whether the
// cluster supports it, so a target considers only the source.
func (is *inSyncSet) checkKeyByKey(source, target *node) error {
	supported := is.AllSupport(CapSyncKeyByKey)
	if target == is.self {
		supported = !source.lacks(CapSyncKeyByKey)
	}
	if (source.rec.sync.binds() || target.rec.sync.binds() || is.starting != 0) && !supported {
		return errKeyByKey
	}
	if is.doc.regions.On() { // the standbys would get the keys and their deletion in different streams
		return errKeyByKeyRegions
	}
	return nil
}

// checkOpening refuses to open a slot while that cannot be committed, because its commands would wait.
func (is *inSyncSet) checkOpening() error {
	if is.commitRule().Refuses {
		return Error(resp.ErrNoReplicas)
	}
	return nil
}

// checkSyncTarget refuses to move slots from a synchronous shard to one that does not give the same guarantee. A
// source that is about to make its first set counts as synchronous, because the import would keep the target from
// making its own. A target waits for the confirmation of its set even if it has not heard of the source's.
func (is *inSyncSet) checkSyncTarget(source, target *node) error {
	needed := source.rec.sync.on() || source == is.self && is.wantsSync() && is.syncObstacle() == ""
	unconfirmed := target == is.self && target.rec.sync.on() && (!is.promised || is.unconfirmed)
	if needed && !target.rec.sync.on() || unconfirmed {
		return ErrTargetAsync
	}
	return nil
}

// departure is a replica's request to be removed from the set.
type departure struct {
	until time.Duration // when the request lapses
	known bool          // the primary has seen it, and this node has the primary's record of that moment or a later one
}

// mayLeave reports whether this node can give up its data. If not, it asks its primary to remove it from the set.
func (is *inSyncSet) mayLeave() bool {
	p := is.nodes[is.self.rec.Primary]
	if p == nil || !p.rec.sync.binds() || is.members[is.self.id].Forgotten || p.primary() && p.owned == 0 && p.rec.Incoming.Empty() {
		return true
	}
	if !is.self.rec.sync.leaving {
		is.self.rec.sync.leaving, is.departure = true, departure{}
		is.dirty.record, is.dirty.tellAll = true, true
	}
	is.departure.until, p.nextPing = is.now+max(is.cfg.NodeTimeout, 2*time.Second), is.now
	s := &p.rec.sync
	return !s.members.hasID(is.self.id) && !s.former.hasID(is.self.id) && is.departure.known
}

// dispensable reports whether this replica need not be released before CLUSTER RESET. A release needs a majority of the
// voters, which may have been reset already. It is enough that the replica has no keys, or that its primary has them.
// Where the primary cannot confirm that the replica is no member, its last record decides: a transaction cannot wait
// for it, and another node may have its address.
func (is *inSyncSet) dispensable(r ResetRequest) bool {
	p := is.nodes[is.self.rec.Primary]
	alive := p != nil && is.connected(p)
	if alive && is.cfg.MinInSyncReplicas > 0 {
		return false
	}
	empty := r.Empty && !is.data.Unapplied && !is.data.Loading
	hasAllWrites := alive && p.owner() && p.rec.sync.members.has(p.incarnation())
	unlisted := p != nil && !p.rec.sync.members.hasID(is.self.id) && !p.rec.sync.former.hasID(is.self.id)
	unconfirmable := r.AtOnce || p != nil && p.pulse.displaced.Load()
	return empty || unlisted && unconfirmable || hasAllWrites && (is.departure.known || r.AtOnce)
}

// leaveSet is the part of CLUSTER RESET about the set. Unless a replica's keys are known to be redundant, it retains
// them.
func (is *inSyncSet) leaveSet(r ResetRequest) (redundant bool, err error) {
	released := is.mayLeave()
	switch on := is.self.owner() && is.self.rec.sync.on(); {
	case on && is.host.recovering() && !r.Hard: // with a new ID, it is a failed primary to its replicas
		return false, errResetRecovering
	case !released && !is.dispensable(r):
		return false, ErrInSync
	case on:
		is.logf(LogWarning, "CLUSTER RESET of a master with slots ends synchronous replication for them")
	}
	redundant = released || is.departure.known
	if is.self.rec.sync.counter != 0 { // later terms of its old shard must not replace it
		is.self.rec.Shard = randomID(is.rand)
	}
	is.self.rec.sync.forgetSet()
	is.reset()
	return redundant, nil
}

// noteDeparture takes an answer to a heartbeat.
func (is *inSyncSet) noteDeparture(n *node, h *heartbeat) {
	if is.self.rec.sync.leaving && n.id == is.self.rec.Primary && !is.dirty.record && h.digest == is.digest() {
		is.departure.known = true
	}
}

func (is *inSyncSet) tickLeaving() {
	if is.self.rec.sync.leaving && is.now >= is.departure.until {
		is.stayInSet()
	}
}

func (is *inSyncSet) stayInSet() {
	is.self.rec.sync.leaving, is.departure = false, departure{}
	is.dirty.record = true
}

// warnForgotten logs that CLUSTER FORGET removes a node that the guarantee rests on.
func (is *inSyncSet) warnForgotten(n *node) {
	s, p := is.shardSync(), cmp.Or(is.nodes[is.self.rec.Primary], is.self)
	primaryHasAll := p != n && (p == is.self || is.connected(p)) && s.members.has(p.incarnation())
	if s.on() && (n.owner() || s.members.hasID(n.id) && !primaryHasAll) {
		is.logf(LogWarning, "CLUSTER FORGET of %s gives up the guarantee of synchronous replication: acknowledged writes that depend on that node may be lost", n.label())
	}
}
