package cluster

import (
	"slices"
	"time"
)

// The rules of synchronous replication for elections, restarts and changes of the topology. See insync.go.

const (
	errNotInSync = Error("ERR This replica is not in the in-sync set of its master, so it may lack acknowledged writes. " +
		"Wait until it has caught up, or use CLUSTER FAILOVER TAKEOVER to accept their loss")
	errKeyByKey = Error("ERR Slots cannot be migrated key by key with cluster-durability sync. " +
		"Use 'clusternode cluster reshard' or CLUSTER MIGRATESLOTS")
	errTargetAsync = Error("ERR The source replicates synchronously, but the target does not yet. " +
		"Set cluster-durability sync on the target, and check its INFO replication")
	errResetRecovering = Error("ERR This master has restarted, and its in-sync replicas may have the only copy of acknowledged writes. " +
		"INFO replication shows what it waits for")

	// ErrInSync is returned by Replicate and Reset until the primary has released this replica. The call asks for that, so repeat it.
	ErrInSync = Error("ERR The master has not released this replica from its in-sync set. " +
		"Check that it is up and that cluster-min-in-sync-replicas allows it, or run CLUSTER FORGET for this node first")
)

// mayReplace reports whether a node has every write that p has committed, as far as records tell.
func (m *Machine) mayReplace(candidate incarnation, p *node) bool {
	return !p.rec.sync.on() || p.rec.sync.members.has(candidate) || m.ignoreMembership
}

// electable is mayReplace for this node, which also knows the state of its data.
func (m *Machine) electable(p *node) bool {
	if m.self.rolledBack() {
		return false
	}
	holdsData := p == m.self || m.data.Synced && !m.data.Diverged && !m.foreign
	return !p.rec.sync.on() || holdsData && m.mayReplace(m.incarnation(), p)
}

// inheritSet gives a replica that was elected the set of its primary.
func (m *Machine) inheritSet(p *node, epoch uint64) {
	m.self.rec.sync.forgetSet()
	if p.rec.sync.on() {
		m.self.rec.sync.members = p.rec.sync.members // those that the first version drops become former members
		m.beginTerm(epoch, p.rec.sync.members.all())
	}
}

// abandonSet is inheritSet for CLUSTER FAILOVER TAKEOVER.
func (m *Machine) abandonSet(epoch uint64) {
	if m.self.rec.sync.on() {
		m.logf(LogWarning, "CLUSTER FAILOVER TAKEOVER gives up the guarantee of synchronous replication: acknowledged writes may be lost")
		for _, i := range m.self.rec.sync.members.all() {
			m.noteRemoval(i.id, "CLUSTER FAILOVER TAKEOVER began a new set.")
		}
		m.self.rec.sync.members, m.self.rec.sync.former = "", ""
		m.beginTerm(epoch, nil)
	}
}

// fenceOlderTerms ranks a primary's provisional epoch below every later term of its shard, however many failovers it has missed.
func (m *Machine) fenceOlderTerms() {
	var terms map[string]uint64
	for _, n := range m.order {
		if term := n.rec.sync.term; term != 0 && term <= n.epoch() {
			if terms == nil {
				terms = map[string]uint64{}
			}
			terms[n.rec.Shard] = max(terms[n.rec.Shard], term)
		}
	}
	for _, n := range m.order {
		if term := terms[n.rec.Shard]; term > n.rec.sync.term {
			n.replacedAt = max(n.replacedAt, term)
		}
	}
}

// superseded reports whether this synchronous primary has been replaced.
func (m *Machine) superseded() bool { return slices.ContainsFunc(m.order, m.supersedes) }

func (m *Machine) supersedes(n *node) bool {
	s := &m.self.rec.sync
	return m.self.primary() && s.on() && n.primary() && n.rec.Shard == m.self.rec.Shard && n.rec.sync.term > s.term && !m.doubts(n)
}

// followSuccessor makes a replaced primary a replica if its successor's set includes it, and reports whether it did.
// It must keep its data and its shard, also if some of its slots have moved on to other nodes.
func (m *Machine) followSuccessor() bool {
	at := slices.IndexFunc(m.order, func(n *node) bool {
		return m.supersedes(n) && (n.rec.sync.members.hasID(m.self.id) || n.rec.sync.former.hasID(m.self.id))
	})
	if at < 0 {
		return false
	}
	m.logf(LogNotice, "Configuration change detected. Reconfiguring myself as a replica of %s", m.order[at].label())
	m.unbind(m.self)
	m.becomeReplica(m.order[at])
	return true
}

// abstains reports whether this node neither votes for n nor renews its lease, because a slot migration that adds it to
// the voters, or removes it, is undecided. docs/internals/durability.md explains why that is enough.
func (m *Machine) abstains(n *node) bool {
	joins := m.incoming.seq != 0 && !slices.Contains(m.incoming.voters, m.self.id)
	leaves := m.outgoing.given() && m.outgoing.slots.Len() >= m.self.owned && n.id != m.outgoing.to
	return (joins || leaves) && m.primariesVote() && slices.ContainsFunc(m.order, func(o *node) bool { return o.primary() && o.rec.sync.on() })
}

// checkKeyByKey refuses a key-by-key migration of a synchronous shard: a failover can undo its SETSLOT NODE.
func (m *Machine) checkKeyByKey(other *node) error {
	if m.self.rec.sync.binds() || m.sync.starting != 0 || other.rec.sync.binds() {
		return errKeyByKey
	}
	return nil
}

// checkSyncTarget refuses to move slots from a synchronous shard to one that does not give the same guarantee.
func (m *Machine) checkSyncTarget(source, target *node) error {
	if source.rec.sync.on() && (!target.rec.sync.on() || target == m.self && (!m.sync.promised || m.sync.unconfirmed)) {
		return errTargetAsync
	}
	return nil
}

// departure is a replica's request to be removed from the set.
type departure struct {
	until time.Duration // when the request lapses
	known bool          // the primary has seen it, and this node has the primary's record of that moment or a later one
}

// mayLeave reports whether this node can give up its data. If not, it asks its primary to remove it from the set.
func (m *Machine) mayLeave() bool {
	p := m.nodes[m.self.rec.Primary]
	if p == nil || !p.rec.sync.binds() || m.members[m.self.id].Forgotten || p.primary() && p.owned == 0 && p.rec.Incoming.Empty() {
		return true
	}
	if !m.self.rec.sync.leaving {
		m.self.rec.sync.leaving, m.departure = true, departure{}
		m.dirtyRecord, m.shout = true, true
	}
	m.departure.until, p.nextPing = m.now+max(m.cfg.NodeTimeout, 2*time.Second), m.now
	s := &p.rec.sync
	return !s.members.hasID(m.self.id) && !s.former.hasID(m.self.id) && m.departure.known
}

// leaveSet is the part of CLUSTER RESET about the set.
func (m *Machine) leaveSet() error {
	switch on := m.self.owner() && m.self.rec.sync.on(); {
	case on && m.recovery.on:
		return errResetRecovering
	case !m.mayLeave():
		return ErrInSync
	case on:
		m.logf(LogWarning, "CLUSTER RESET of a master with slots ends synchronous replication for them")
	}
	if m.self.rec.sync.counter != 0 { // later terms of its old shard must not replace it
		m.self.rec.Shard = randomID(m.rand)
	}
	m.self.rec.sync.forgetSet()
	m.sync = inSync{}
	return nil
}

// noteDeparture takes an answer to a heartbeat.
func (m *Machine) noteDeparture(n *node, h *heartbeat) {
	if m.self.rec.sync.leaving && n.id == m.self.rec.Primary && !m.dirtyRecord && h.digest == m.digest() {
		m.departure.known = true
	}
}

func (m *Machine) tickLeaving() {
	if m.self.rec.sync.leaving && m.now >= m.departure.until {
		m.stayInSet()
	}
}

func (m *Machine) stayInSet() {
	m.self.rec.sync.leaving, m.departure = false, departure{}
	m.dirtyRecord = true
}

// warnForgotten logs that CLUSTER FORGET removes a node that the guarantee rests on.
func (m *Machine) warnForgotten(n *node) {
	if s := m.shardSync(); s.on() && (n.owner() || s.members.hasID(n.id)) {
		m.logf(LogWarning, "CLUSTER FORGET of %s gives up the guarantee of synchronous replication: acknowledged writes that depend on that node may be lost", n.label())
	}
}
