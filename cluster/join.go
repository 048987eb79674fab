package cluster

import (
	"slices"
	"time"
)

// A node that has lost its nodes.conf comes back as a new one: its old votes are forgotten,
// so it may not use its old id. The directive cluster-seeds tells it whom to meet, and
// cluster-shard-name which shard it belongs to.

// JoinShard makes this node, which has no slots and no data, a replica. It joins the shard with its
// shard name or, without one, the shard of its former identity, or else the one with the fewest
// working replicas in its region. It reports false as long as there is no such shard.
func (m *Machine) JoinShard(now time.Duration) (joined bool) {
	m.at(now)
	if !m.self.primary() || m.self.owned > 0 || m.self.rec.witness || m.cfg.Autopilot.Mode != AutopilotOff {
		return true // an admin has decided
	}
	replicas := map[string]int{}
	name := m.cfg.ShardName
	for _, n := range m.order {
		if !n.fail && (m.cfg.Region == "" || n.rec.region.Name == m.cfg.Region) {
			replicas[n.rec.Primary]++
		}
	}
	for _, n := range m.order {
		if m.wasSelf(n) {
			replicas[m.ownerOfShard(n.rec.Shard)] = -1
		}
	}
	var best *node
	for _, n := range m.order { // ascending ids: of equal ones the first stays
		p := n
		if name != "" && !n.primary() { // a shard keeps its name when a nameless node leads it
			p = m.nodes[n.rec.Primary]
		}
		if p == nil || p == m.self || !p.owner() || n.rec.ShardName != name && name != "" {
			continue
		}
		if best == nil || replicas[p.id] < replicas[best.id] {
			best = p
		}
	}
	if best == nil {
		return false
	}
	m.logf(LogNotice, "Joining the shard of %s", best.label())
	m.becomeReplica(best)
	return true
}

// NodeCount is the number of nodes whose records this one has, including its own. A View may be older.
func (m *Machine) NodeCount() int { return len(m.order) }

// wasSelf reports whether n is, by its address, what this node was before it lost its nodes.conf.
func (m *Machine) wasSelf(n *node) bool {
	own, r := &m.self.rec, &n.rec
	return n != m.self && !n.link && r.Port == own.Port && r.TLSPort == own.TLSPort && r.BusPort == own.BusPort &&
		r.Hostname == own.Hostname && (r.Hostname != "" || r.announcedHost() != "" && r.announcedHost() == own.announcedHost())
}

// ownerOfShard returns the ID of the shard's primary, or "" if it has none with slots.
func (m *Machine) ownerOfShard(shard string) string {
	for _, n := range m.order {
		if n.owner() && n.rec.Shard == shard {
			return n.id
		}
	}
	return ""
}

// ForgetFormerSelf removes the former identity of a node that has joined through cluster-seeds. The address may have
// been reused while that node is only down, so this waits until the shard no longer depends on it: it has failed,
// has no slots, is not in the in-sync set, and this node has replaced its copy of the data. It reports false while
// there is more to wait for.
func (m *Machine) ForgetFormerSelf(now time.Duration) (done bool) {
	m.at(now)
	done = true
	for _, n := range slices.Clone(m.order) {
		if !m.wasSelf(n) || n.rec.Shard != m.self.rec.Shard && !(m.self.rec.witness && n.primary() && n.owned == 0) {
			continue
		}
		if n.fail && m.doc.votes(n.id) {
			_ = m.RemoveVoter(now, n.id) // Forget is refused until that has worked
		}
		hasData := m.self.owner() || m.self.rec.witness || m.data.Synced && m.data.FromPrimary
		if !n.fail || n.owned > 0 || !hasData || m.sync.shardSync().members.hasID(n.id) || m.Forget(now, n.id) != nil {
			done = false
			continue
		}
		m.logf(LogNotice, "Forgetting node %s: this node has taken over its address and its place in the shard", n.id)
	}
	return done
}
