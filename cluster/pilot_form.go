package cluster

import (
	"clusternode/internal/autopilot"
	"fmt"
	"net/netip"
	"slices"
	"time"
)

// New nodes meet all addresses of cluster-seeds. If one belongs to a cluster, they all become its members. Otherwise
// they form a group without a cluster ID, until one of them draws it. From then on the group cannot merge with another
// cluster. It starts fixed voters, which every member must accept, and the leader plans the shards.

// seedState is what this node knows about cluster-seeds.
type seedState struct {
	known      bool
	addresses  []netip.AddrPort // with client ports
	unresolved string
	met        map[netip.AddrPort]string // the node that answered there
}

// SetSeeds tells the machine all addresses that cluster-seeds stands for now, and a name that could not be resolved, if
// there is one. The caller meets them with JoinAt. A cluster is founded only after every one has answered.
func (m *Machine) SetSeeds(now time.Duration, addresses []netip.AddrPort, unresolved string) {
	m.at(now)
	s := &m.pilot.seeds
	s.known, s.addresses, s.unresolved = true, slices.Clone(addresses), unresolved
}

// seedAnswered is called when a join has found this node or a member.
func (m *Machine) seedAnswered(h *meet, id string) {
	s := &m.pilot.seeds
	if addr, err := netip.ParseAddr(h.addr.Host); err == nil && h.joins && m.unformed() {
		if s.met == nil {
			s.met = map[netip.AddrPort]string{}
		}
		s.met[netip.AddrPortFrom(addr, uint16(h.port))] = id
	}
}

// unformed reports whether this node is waiting to join or to found a cluster.
func (m *Machine) unformed() bool {
	return m.cfg.Autopilot.Mode != AutopilotOff && m.cluster == "" && m.assigned == 0 && !m.doc.active()
}

// gathers reports whether a join from a node without a cluster is accepted, although this one has none either.
func (m *Machine) gathers(d delta) bool {
	if m.cfg.Autopilot.Mode == AutopilotOff || m.pilot.dismissed || len(d.records) == 0 {
		return false
	}
	rec, err := ParseRecord(d.records[0])
	return err == nil && rec.pilot.Mode != AutopilotOff
}

// founder is the node that may found the cluster, or nil.
func (m *Machine) founder() *node {
	if at := slices.IndexFunc(m.order, func(n *node) bool { return n.rec.pilot.Mode == AutopilotOn }); at >= 0 {
		return m.order[at]
	}
	return nil
}

// lostInFormation reports whether a node was replaced before any slot was assigned. It had no data, and gave no vote or lease.
func (m *Machine) lostInFormation(n *node) bool {
	return m.cfg.Autopilot.Mode != AutopilotOff && m.assigned == 0 && !n.reachable() && m.replacement(n) != nil
}

func (m *Machine) tickFormation() {
	if m.doc.active() || m.assigned > 0 {
		return
	}
	for _, n := range slices.Clone(m.order) {
		if m.lostInFormation(n) && m.Forget(m.now, n.id) == nil {
			m.logf(LogNotice, "Forgetting node %s: another node has its name", n.label())
		}
	}
	if m.unformed() && m.founder() == m.self && m.formationObstacle() == "" {
		m.logf(LogNotice, "Founding a new cluster of %d nodes: every seed has answered, and none belongs to a cluster", len(m.order))
		m.cluster, m.dirtyRecord, m.shout = randomID(m.rand), true, true
		m.voting.start.again = 0
		m.save(true)
	}
}

// formationObstacle is what the founding of a cluster waits for, or "".
func (m *Machine) formationObstacle() string {
	c, data := &m.cfg.Autopilot, 0
	for _, n := range m.order {
		if !n.rec.witness {
			data++
		}
	}
	need := c.Shards * (1 + c.Replicas)
	switch why := m.settingsObstacle(); {
	case m.pilot.dismissed:
		return waitsForReadmission
	case c.OpenBus:
		return m.openBusText(m.self)
	case m.founder() == nil:
		return "a seed that belongs to a cluster, as no node has cluster-autopilot yes"
	case c.Shards == 0:
		return "a seed that belongs to a cluster, or for cluster-shards to be set"
	case why != "":
		return why
	case m.seedObstacle() != "":
		return m.seedObstacle()
	case data < need:
		return fmt.Sprintf("%d nodes to form %s: %d are present", need, (&autopilot.Goal{Shards: c.Shards, Replicas: c.Replicas}).Size(), data)
	case len(m.order) < 3:
		return fmt.Sprintf("3 nodes, of which one may be a witness, to vote: %d are present", len(m.order))
	}
	if at := slices.IndexFunc(m.order, func(n *node) bool { return !n.rec.pilot.empty }); at >= 0 {
		return "node " + m.describe(m.order[at].id) + " to be empty, as a new cluster starts without keys"
	}
	return m.absentMember(anyNode)
}

func (m *Machine) seedObstacle() string {
	s := &m.pilot.seeds
	switch {
	case !s.known:
		return "the addresses of cluster-seeds"
	case s.unresolved != "":
		return "the seed name " + s.unresolved + " to resolve"
	}
	for _, seed := range s.addresses {
		there := func(n *node) bool {
			return n.id == s.met[seed] || n.rec.Host == seed.Addr().String() && slices.Contains([]int{n.rec.Port, n.rec.TLSPort}, int(seed.Port()))
		}
		if !slices.ContainsFunc(m.order, there) {
			return "the seed " + seed.String() + " to answer: start it with cluster-autopilot and the same cluster-secret, or remove it from cluster-seeds"
		}
	}
	return ""
}

func (m *Machine) openBusText(n *node) string {
	return "cluster-secret or tls-cluster on node " + m.describe(n.id) + ", as its clients need a password but anyone could join its cluster bus"
}

// memberObstacle names a member among those that count whose configuration keeps the autopilot from acting, or returns "".
func (m *Machine) memberObstacle(counts func(*node) bool) string {
	for _, n := range m.order {
		switch {
		case !counts(n):
		case n.rec.pilot.Mode == AutopilotOff && !m.connected(n):
			return m.absentMember(func(o *node) bool { return o == n })
		case n.rec.pilot.Mode == AutopilotOff:
			return "node " + m.describe(n.id) + " to run with cluster-autopilot"
		case n.rec.pilot.OpenBus:
			return m.openBusText(n)
		}
	}
	return ""
}

// settingsObstacle is what keeps the members' directives from initializing the document, or "".
func (m *Machine) settingsObstacle() string {
	if why := m.memberObstacle(anyNode); why != "" {
		return why
	}
	first := m.order[0]
	for _, n := range m.order {
		if a, b := &first.rec.pilot, &n.rec.pilot; a.Shards != b.Shards || a.Replicas != b.Replicas || a.Balance != b.Balance {
			return fmt.Sprintf("nodes %s and %s to have the same cluster-shards (%d and %d), cluster-replicas (%d and %d) and cluster-balance",
				m.describe(first.id), m.describe(n.id), a.Shards, b.Shards, a.Replicas, b.Replicas)
		}
	}
	return ""
}

// pilotWantsVoters reports whether fixed voters are to start because every member has the autopilot.
func (m *Machine) pilotWantsVoters() bool {
	return m.cfg.Autopilot.Mode != AutopilotOff && m.memberObstacle(anyNode) == ""
}
