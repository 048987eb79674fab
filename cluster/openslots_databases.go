package cluster

import "clusternode/slots"

// A tool that knows only database 0 ends a key-by-key migration while the source still has keys of
// the slot in other databases. The source must neither delete these leftovers nor become a replica.
// It marks the slot as importing in the same step in which it loses it. That state is saved and
// replicated like any open slot, and cluster fix moves the keys of such a slot to its owner.

// Keyspace tells the machine about the node's keys. Its method must not wait.
type Keyspace interface {
	// HasKeysOutsideDB0 reports whether the slot may have keys in another database than 0.
	HasKeysOutsideDB0(slots.Slot) bool
}

func (m *Machine) hasLeftovers(s slots.Slot) bool {
	return (m.cfg.Databases > 1 || m.sharing.requires().Has(CapTenants)) && m.cfg.Keyspace != nil && m.cfg.Keyspace.HasKeysOutsideDB0(s)
}

// leavesKeysBehind reports whether s, which primary loses, has leftovers. primary is this node or its primary.
func (m *Machine) leavesKeysBehind(primary *node, s slots.Slot) bool {
	_, open := m.slotRepl.copy[s] // the primary may have marked it as importing already
	return (m.migrating[s] != nil || primary != m.self && open) && m.hasLeftovers(s) && !m.hasSuccessor(primary)
}

// hasSuccessor reports whether another node has replaced primary in a failover, and so has its keys.
func (m *Machine) hasSuccessor(primary *node) bool {
	for _, n := range m.order {
		if n != primary && n != m.self && n.primary() && n.rec.Shard == primary.rec.Shard && n.finalRank().beats(primary.finalRank()) {
			return true
		}
	}
	return false
}

// keepLeftovers saves the keys of a slot that another node owns from deletion.
func (m *Machine) keepLeftovers(s slots.Slot) {
	m.importing[s] = m.bound[s]
	m.logf(LogWarning, "Slot %d was reassigned before all its databases were migrated. Keeping its keys: run 'clusternode cluster fix' to move them.", s)
}

// keepsShard reports whether the shard of primary, which has no slots left, must stay for its leftovers.
// gone are the slots that it has just lost without any.
func (m *Machine) keepsShard(primary *node, gone *slots.Set) bool {
	if m.cfg.Databases <= 1 && !m.sharing.requires().Has(CapTenants) || m.hasSuccessor(primary) {
		return false
	}
	// An open slot is not required, because the repair of such a tool closes it.
	others := slots.Full()
	for _, set := range []*slots.Set{gone, &m.doomed, &primary.rec.Incoming} {
		others.Subtract(set)
	}
	for s := range others.All() {
		if m.hasLeftovers(s) {
			return true
		}
	}
	return false
}
