package cluster

import (
	"maps"
	"slices"
	"strings"

	"clusternode/internal/region"
	"clusternode/slots"
)

// maxMembers bounds the membership map, forgotten entries included; a
// slots.Table can index so many.
const maxMembers = slots.MaxNodes

// addNode and removeNode keep nodes and order together.
func (m *Machine) addNode(n *node) {
	m.nodes[n.id] = n
	i, _ := findNode(m.order, n.id)
	m.order = slices.Insert(m.order, i, n)
}

func (m *Machine) removeNode(n *node) {
	delete(m.nodes, n.id)
	if i, found := findNode(m.order, n.id); found {
		m.order = slices.Delete(m.order, i, i+1)
	}
}

// findNode searches nodes that are sorted by ID.
func findNode(order []*node, id string) (int, bool) {
	return slices.BinarySearchFunc(order, id, func(n *node, id string) int { return strings.Compare(n.id, id) })
}

func (c *core) sortedMembers() []string { return sortedKeys(c.members) }

// retellLimit: a merge that brings more news than this is a comparison of whole
// states; passing all of it on would only repeat it.
const retellLimit = 16

// merge takes what others say: memberships by version, then the records of
// members by version.
func (m *Machine) merge(d delta) error {
	var news []string
	for _, e := range d.members {
		if m.mergeMember(e) {
			news = append(news, e.id)
		}
	}
	for _, raw := range d.records {
		var rec Record
		if err := rec.parse(raw); err != nil {
			return err
		}
		if m.mergeRecord(&rec, raw) {
			news = append(news, rec.ID)
		}
	}
	if len(news) <= retellLimit {
		for _, id := range news {
			m.tell(id)
		}
	}
	return nil
}

// mergeMember takes one entry and reports whether it was new.
func (m *Machine) mergeMember(e memberEntry) bool {
	old, known := m.members[e.id]
	if known && !e.newer(old) || !known && len(m.members) >= maxMembers {
		return false
	}
	m.setMember(e.id, e.Membership)
	if e.id == m.self.id && e.Forgotten {
		if m.pilot.noteForgotten(); m.cfg.Autopilot.Mode == AutopilotOff {
			m.logf(LogWarning, "This node was removed from the cluster with CLUSTER FORGET. Use CLUSTER MEET to rejoin, or CLUSTER RESET to reset it.")
		}
		m.dropUnshared()
	}
	return true
}

// dropUnshared gives up an id of the cluster that no other node is known to have.
// This node drew it just before it was forgotten; the others draw another one, and
// have to be able to meet it again.
func (m *Machine) dropUnshared() {
	for _, n := range m.order {
		if n != m.self && n.rec.Cluster == m.cluster {
			return
		}
	}
	m.cluster = ""
	m.dirty.record = true
}

// setMember stores an entry and, if the node is out now, what follows.
func (m *Machine) setMember(id string, e Membership) {
	m.members[id] = e
	m.dirty.digest = true
	m.timers.settling = m.now
	m.save(true)
	if n := m.nodes[id]; n != nil && e.Forgotten && n != m.self {
		m.logf(LogNotice, "Node %s removed from the cluster (CLUSTER FORGET)", n.label())
		m.timers.blacklist.add(id, m.now, m.cfg.BlacklistTTL)
		m.drop(n)
	}
}

// mergeRecord takes a decoded record and reports whether it was new.
func (m *Machine) mergeRecord(rec *Record, raw []byte) bool {
	if rec.ID == m.self.id {
		m.mergeOwnRecord(rec)
		return false
	}
	if e, ok := m.members[rec.ID]; !ok || e.Forgotten {
		return false
	}
	n := m.nodes[rec.ID]
	switch {
	case n == nil:
		n = newNode(rec.ID)
		n.nextPing, n.metAt = m.now, m.now
		m.addNode(n)
		n.link = m.ends[n.id].up
		n.pulse.link.Store(n.link)
		m.logf(LogVerbose, "Discovered node %s (%s) at %s:%d", rec.ID, rec.HumanName, rec.Host, rec.Port)
	case rec.Version == n.rec.Version && !rec.Recalled && (n.raw == nil || n.rec.Recalled): // there is more to it now
	case !rec.supersedes(&n.rec):
		if n.rec.Version.Less(rec.Version) { // it is from an old directory, which nodes without the later record cannot tell
			m.tell(n.id)
		}
		return false
	case m.isDuplicate(n, rec):
		return false
	}
	rec, raw = m.filterRecord(n, rec, raw)
	m.contain(n, rec)
	old := n.rec
	n.rec, n.raw = *rec, slices.Clone(raw)
	if rec.Recalled && rec.sync == (syncRecord{}) { // the nodes.conf of an older release has no in-sync sets
		n.rec.sync = old.sync
	}
	if rec.Recalled && rec.region == (region.Record{}) { // nor does it have regions
		n.rec.region = old.region
	}
	if link := m.ends[n.id]; link.keepHost(&n.rec, &old) {
		link.locate(&n.rec, m.now, &m.out)
	}
	m.recordChanged(n, &old)
	m.inheritLegacy(rec)
	m.adoptMode(rec.mode)
	return raw != nil // a filtered record is not passed on
}

// isDuplicate reports whether a record is that of a second process, while the member itself is connected and answers.
func (m *Machine) isDuplicate(n *node, rec *Record) bool {
	boot := n.rec.Version.Boot
	// Until the member is verified, the record of an earlier incarnation may reveal its rollback.
	otherProcess := boot.Less(rec.Version.Boot) || boot != rec.Version.Boot && n.rec.verified()
	return otherProcess && n.link && m.ends[n.id].boot == boot && !m.silent(n)
}

// recordChanged draws the consequences of another node's new record.
func (m *Machine) recordChanged(n *node, old *Record) {
	m.dirty.digest, m.dirty.claims, m.dirty.state = true, true, true
	// A view shows bindings, not claims. The progress of a migration or of the autopilot may depend on either.
	if !n.rec.differsOnlyInClaims(old) || m.migration.moving() || m.doc.pilot.on {
		m.dirty.view = true
	}
	n.observed.claims.current = false
	m.save(false)
	if !old.sync.sameVersion(&n.rec.sync) {
		m.save(true) // before this node confirms the set, or votes by it
	}
	if n.leaves(m.self) && !old.sync.leaving {
		m.save(true) // its removal from the set may be confirmed, but not yet synced
	}
	if old.busAddress() != n.rec.busAddress() {
		n.pulse.displaced.Store(false)
		m.dirty.peers = true
	}
	if old.Version.Boot != n.rec.Version.Boot {
		n.nextPing = m.now
		if n.id == m.self.rec.Primary && m.failover.manual.paused {
			m.logf(LogWarning, "Manual failover aborted: the master has restarted.")
			m.endManualFailover()
		}
	}
	if n.rec.Primary != "" && n.rec.Shard != old.Shard && old.Shard != "" {
		n.pulse.loading.Store(true) // the offset of its last heartbeat may be that of its former shard
		n.nextPing = m.now
	}
	if n.rec.Primary == m.self.id && old.Primary != m.self.id {
		m.logf(LogNotice, "Node %s is now a replica of this node", n.label())
		m.save(true) // after a start this node asks its replicas first, see restart.go
	}
	if n.id == m.self.rec.Primary {
		m.watchPrimary(n, old)
	}
	m.noteReleasedImports(n, old)
	m.observeRecord(n, old)
	m.roleKnown(n)
	if p := m.nodes[old.Primary]; p != nil && p != m.self && n.primary() && !n.detachedFrom(p, old) {
		n.successorOf, n.predecessorTold = p.id, p.toldClear
	}
	m.placesTaken(n, old)
	m.replicaMoved(n, old.Primary)
	if n.id == m.failover.deposed && !n.primary() && !m.failover.hasty { // it knows, and serves no more
		m.lease.notBefore = 0
	}
	maps.DeleteFunc(m.came, func(s slots.Slot, a arrival) bool { return a.from == n && !n.claims(s) })
	m.sawEpoch(n.rec.ConfigEpoch)
	m.provisionalClaimEnded(n, old)
	m.adoptCluster(n.rec.Cluster)
	m.resolveCollision(n)
	m.foldChain()
	if m.doc.pilot.on || m.doc.regions.Switching() {
		m.voters.planAgain()
	}
}

// roleKnown notes since when a node leads.
func (m *Machine) roleKnown(n *node) {
	switch {
	case !n.primary():
		n.leads = 0
	case n.leads == 0:
		n.leads = m.now
	}
}

// adoptCluster settles two names for one cluster: the smaller one stays.
func (m *Machine) adoptCluster(id string) {
	if id != "" && (m.cluster == "" || id < m.cluster) {
		m.cluster = id
		m.dirty.record = true
	}
}

// outlived looks at what others know of this node's own record. If it is newer
// than what this life wrote, nodes.conf is an old copy: the next life begins.
func (m *Machine) outlived(v Version) {
	if !m.self.rec.Version.Less(v) {
		return
	}
	if v.Boot == m.own.boot && v.Seq < maxCount/2 {
		m.own.seq = v.Seq
		m.dirty.record = true
		return
	}
	m.logf(LogWarning, "Other nodes know a newer incarnation of this node: nodes.conf is an outdated copy")
	if v.Boot.Counter > m.own.boot.Counter && m.voters.hasRaft() { // both files are, and may lack votes
		m.voters.dropRaft()
		m.voters.checkSeat()
	}
	m.newLife(v.Boot)
}

// newLife goes on with a boot that is later than the given one.
func (m *Machine) newLife(after Boot) {
	m.own.boot = Boot{Counter: min(after.Counter+1, maxCount), Nonce: m.rand.Uint64()}
	m.own.seq, m.lease.mustKnow = 0, 1
	m.out.Renamed, m.dirty.record = true, true
	m.save(true)
}

// drop takes a node that was forgotten out of everything.
func (m *Machine) drop(n *node) {
	m.sync.warnForgotten(n)
	m.unbind(n)
	maps.DeleteFunc(m.importing, func(_ slots.Slot, from *node) bool { return from == n })
	maps.DeleteFunc(m.migrating, func(_ slots.Slot, to *node) bool { return to == n })
	maps.DeleteFunc(m.came, func(_ slots.Slot, a arrival) bool { return a.from == n })
	m.removeNode(n)
	if n.rec.Primary == m.self.id && !n.fail {
		m.replicaLeft()
	}
	for _, o := range m.order {
		delete(o.reports, n.id)
	}
	if m.self.rec.Primary == n.id {
		m.logf(LogWarning, "The primary of this node was removed from the cluster. This node is now a primary without slots.")
		m.becomePrimary()
	}
	m.dirty.claims, m.dirty.state, m.dirty.digest, m.dirty.peers, m.dirty.view = true, true, true, true, true
}
