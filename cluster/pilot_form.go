package cluster

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"time"

	"clusternode/internal/autopilot"
)

// New nodes meet all addresses of cluster-seeds. If one belongs to a cluster, they all become its members. Otherwise
// they form a group without a cluster ID, until one of them draws it. From then on the group cannot merge with another
// cluster. It starts fixed voters, which every member must accept, and the leader plans the shards.

// inEveryFile ends the advice to change a directive that CONFIG SET refuses.
const inEveryFile = "in the configuration file of each node, and restart them"

// seedState is what this node knows about cluster-seeds.
type seedState struct {
	known      bool
	at         time.Duration    // when they were last resolved
	addresses  []netip.AddrPort // with client ports
	unresolved string
	met        map[netip.AddrPort]string // the node that answered there
}

// joinAdvice continues the status of a node that can only join, and whose seeds have led to no cluster.
func (s *seedState) joinAdvice() string {
	const shown = 6
	const advice = ". If the cluster runs elsewhere, list its members in cluster-seeds in this node's configuration file, and restart it"
	seeds := strings.Fields(s.unresolved)
	for _, addr := range s.addresses {
		seeds = append(seeds, addr.String())
	}
	switch {
	case !s.known:
		return ""
	case len(seeds) == 0:
		return ". This node has no seeds" + advice
	case len(seeds) > shown:
		seeds = append(seeds[:shown], fmt.Sprintf("and %d more", len(seeds)-shown))
	}
	return ". This node's seeds are " + strings.Join(seeds, " ") + advice
}

// setSeeds implements Machine.SetSeeds.
func (ap *pilot) setSeeds(addresses []netip.AddrPort, unresolved string) {
	s := &ap.seeds
	s.known, s.addresses, s.unresolved = true, slices.Clone(addresses), unresolved
	s.at = ap.now
}

// seedAnswered is called when a join has found this node or a member.
func (ap *pilot) seedAnswered(h *meet, id string) {
	s := &ap.seeds
	if addr, err := netip.ParseAddr(h.addr.Host); err == nil && h.joins && ap.unformed() {
		if s.met == nil {
			s.met = map[netip.AddrPort]string{}
		}
		s.met[netip.AddrPortFrom(addr, uint16(h.port))] = id
	}
}

// unformed reports whether this node is waiting to join or to found a cluster.
func (ap *pilot) unformed() bool {
	return ap.cfg.Autopilot.Mode != AutopilotOff && ap.cluster == "" && ap.assigned == 0 && !ap.doc.active()
}

// gathers reports whether a join from a node without a cluster is accepted, although this one has none either.
func (ap *pilot) gathers(d delta) bool {
	if ap.cfg.Autopilot.Mode == AutopilotOff || ap.dismissed || len(d.records) == 0 {
		return false
	}
	rec, err := ParseRecord(d.records[0])
	return err == nil && rec.pilot.Mode != AutopilotOff
}

// founder is the node that may found the cluster, or nil.
func (ap *pilot) founder() *node {
	if at := slices.IndexFunc(ap.order, func(n *node) bool { return n.rec.pilot.Mode == AutopilotOn }); at >= 0 {
		return ap.order[at]
	}
	return nil
}

// lostInFormation reports whether a node was replaced before any slot was assigned. It had no data, and gave no vote or lease.
func (ap *pilot) lostInFormation(n *node) bool {
	return ap.cfg.Autopilot.Mode != AutopilotOff && ap.assigned == 0 && !n.reachable() && ap.replacement(n) != nil
}

func (ap *pilot) tickFormation() {
	if ap.doc.active() || ap.assigned > 0 {
		return
	}
	for _, n := range slices.Clone(ap.order) {
		if ap.lostInFormation(n) && ap.host.Forget(ap.now, n.id) == nil {
			ap.logf(LogNotice, "Forgetting node %s: another node has its name", n.label())
		}
	}
	if ap.unformed() && ap.founder() == ap.self && ap.formationObstacle() == "" {
		ap.logf(LogNotice, "Founding a new cluster of %d nodes: every seed has answered, and none belongs to a cluster", len(ap.order))
		ap.cluster, ap.dirty.record, ap.dirty.tellAll = randomID(ap.rand), true, true
		ap.voters.startSoon()
		ap.save(true)
	}
}

// formationObstacle is what the founding of a cluster waits for, or "".
func (ap *pilot) formationObstacle() string {
	c, regions := &ap.cfg.Autopilot, ap.regionState()
	home, where := plannerRegions(regions, ap.self.id).Home, ""
	if home != "" {
		where = " in region '" + home + "'"
	}
	data, voters := 0, 0
	for _, n := range ap.order {
		if home != "" && n.rec.region.Name != home {
			continue
		}
		voters++
		if !n.rec.witness {
			data++
		}
	}
	need := c.Shards * (1 + c.Replicas)
	switch why := ap.settingsObstacle(); {
	case ap.dismissed:
		return waitsForReadmission
	case c.OpenBus:
		return ap.openBusText(ap.self)
	case ap.founder() == nil:
		return "a seed that belongs to a cluster, as no node has cluster-autopilot yes" + ap.seeds.joinAdvice()
	case c.Shards == 0:
		return "a seed that belongs to a cluster, or for cluster-shards to be set" + ap.seeds.joinAdvice()
	case why != "":
		return why
	case ap.seedObstacle() != "":
		return ap.seedObstacle()
	case regions.StartObstacle() != "":
		return regions.StartObstacle()
	case data < need:
		return fmt.Sprintf("%d nodes%s to form %s: %d are present. Start more nodes, or lower cluster-shards or cluster-replicas %s",
			need, where, (&autopilot.Goal{Shards: c.Shards, Replicas: c.Replicas}).Size(), data, inEveryFile)
	case voters < minVoters:
		return fmt.Sprintf("3 nodes%s, of which one may be a witness, to vote: %d are present", where, voters)
	}
	if at := slices.IndexFunc(ap.order, func(n *node) bool { return !n.rec.pilot.empty }); at >= 0 {
		return "node " + ap.describe(ap.order[at].id) + " to be empty, as a new cluster starts without keys"
	}
	return ap.absentMember(anyNode)
}

func (ap *pilot) seedObstacle() string {
	s := &ap.seeds
	switch {
	case !s.known:
		return "the addresses of cluster-seeds"
	case s.unresolved != "":
		return "the seed name " + s.unresolved + " to resolve. If it is wrong or gone for good, remove it from cluster-seeds " + inEveryFile
	}
	for _, seed := range s.addresses {
		there := func(n *node) bool { return n.id == s.met[seed] || n.listensAt(seed) }
		if !slices.ContainsFunc(ap.order, there) {
			return "the seed " + seed.String() + " to answer: start it with cluster-autopilot and the same cluster-secret, or remove it from cluster-seeds " + inEveryFile
		}
	}
	return ""
}

// listensAt reports whether the node announces this address for clients.
func (n *node) listensAt(addr netip.AddrPort) bool {
	return n.rec.Host == addr.Addr().String() && slices.Contains([]int{n.rec.Port, n.rec.TLSPort}, int(addr.Port()))
}

func (ap *pilot) openBusText(n *node) string {
	return "cluster-secret or tls-cluster on node " + ap.describe(n.id) + ", as its clients need a password but anyone could join its cluster bus"
}

// memberObstacle names a member among those that count whose configuration keeps the autopilot from acting, or returns "".
func (ap *pilot) memberObstacle(counts func(*node) bool) string {
	for _, n := range ap.order {
		switch {
		case !counts(n):
		case n.rec.pilot.Mode == AutopilotOff && !ap.connected(n):
			return ap.absentMember(func(o *node) bool { return o == n })
		case n.rec.pilot.Mode == AutopilotOff:
			return "node " + ap.describe(n.id) + " to run with cluster-autopilot"
		case n.rec.pilot.OpenBus:
			return ap.openBusText(n)
		}
	}
	return ""
}

// settingsObstacle is what keeps the members' directives from initializing the document, or "".
func (ap *pilot) settingsObstacle() string {
	if why := ap.memberObstacle(anyNode); why != "" {
		return why
	}
	first := ap.order[0]
	for _, n := range ap.order {
		if a, b := &first.rec.pilot, &n.rec.pilot; a.Shards != b.Shards || a.Replicas != b.Replicas || a.Balance != b.Balance {
			return fmt.Sprintf("nodes %s and %s to have the same cluster-shards (%d and %d), cluster-replicas (%d and %d) and cluster-balance",
				ap.describe(first.id), ap.describe(n.id), a.Shards, b.Shards, a.Replicas, b.Replicas)
		}
	}
	return ""
}

// wantsVoters reports whether fixed voters are to start because every member has the autopilot.
func (ap *pilot) wantsVoters() bool {
	return ap.cfg.Autopilot.Mode != AutopilotOff && ap.memberObstacle(anyNode) == ""
}
