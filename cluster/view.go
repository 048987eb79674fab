package cluster

import (
	"sort"
	"time"

	"clusternode/internal/commit"
	"clusternode/internal/region"
	"clusternode/slots"
)

// View is what the node knows at one moment, for readers: the slot table for
// Route and the answers of the CLUSTER commands. It is immutable, but for the
// heartbeat times of CLUSTER NODES.
type View struct {
	Table *slots.Table
	// Incoming are slots whose keys come from another primary. Hidden are those and the ones
	// whose keys are being deleted: clients see neither. Held are slots that are changing their
	// owner at this moment, or whose opening is not committed: commands wait. nil: none.
	Incoming, Hidden, Held *slots.Set
	// Unsettled are migrating slots whose keys may have copies on the target: they take no writes. nil: none.
	Unsettled *slots.Set
	// Promotions changes whenever this node replaces a primary.
	Promotions uint64

	preferred EndpointType
	nodes     []viewNode // by slots.NodeIndex - 1, which is by ascending ID
	meets     []viewMeet
	self      int // index into nodes
	importing []move
	migrating []move
	taking    *slots.Set // see Takes

	durability Durability
	rule       commit.Rule

	voters    Voters
	autopilot Autopilot
	shared    Shared
	regions   region.Status

	directory directoryRecord
	oldKeys   bool
	foreign   bool
	redundant slots.Set

	undecided     string // see Condition.Rival
	recoveryWait  string // Condition.RecoveryWaitsFor
	diskHangs     bool
	awaitsPrimary bool
	cpu           cpuState

	cluster      string
	legacy       bool
	ok           bool
	whyDown      string
	inCluster    bool // the state is ok, or would be if all slots were covered
	size         int
	currentEpoch uint64
	counters     *counters
}

// viewNode is one node of a view.
type viewNode struct {
	*nodeProfile
	primaryIs   int // its index in nodes, -1 if not known; of primaries their own
	epoch       uint64
	pfail, fail bool
	failedAt    int64         // unix ms; valid with fail
	ranges      []slots.Range // bound slots
}

// nodeProfile is the part of a viewNode that seldom changes. It is immutable, and successive views share it.
type nodeProfile struct {
	id                     string
	host                   string
	port, tlsPort, busPort int
	hostname, humanName    string
	zone                   string
	outer                  [MaxListeners]slots.Endpoint
	clients                ClientEndpoints
	shard                  string
	primary                string // id, "" of primaries
	noFailover, diverged   bool
	learned                bool // host is not configured
	recalled               bool // see Record.Recalled
	boot                   Boot
	capabilities           Capabilities
	extraDatabases         int
	pinning                slots.Pinning
	lineage                lineageRecord
	pulse                  *pulse
}

// view describes the node for a view. standby says whether it is in a standby region.
func (n *node) view(standby bool) viewNode {
	r := &n.rec
	profile := nodeProfile{
		id: n.id, host: r.announcedHost(), port: r.Port, tlsPort: r.TLSPort, busPort: r.BusPort,
		hostname: r.Hostname, humanName: r.HumanName, outer: r.Outer, shard: r.Shard, primary: r.Primary, boot: r.Version.Boot,
		noFailover: r.NoFailover || !n.primary() && standby, pulse: n.pulse, lineage: r.lineage, clients: r.clients,
		learned:  r.addresses != "",
		recalled: r.Recalled || n.raw == nil, capabilities: r.Capabilities, extraDatabases: r.ExtraDatabases, pinning: r.pinning.from, zone: r.Zone, diverged: r.Diverged,
	}
	if n.profile == nil || *n.profile != profile {
		n.profile = new(profile)
	}
	return viewNode{nodeProfile: n.profile, primaryIs: -1, epoch: r.ConfigEpoch, pfail: n.pfail, fail: n.fail, ranges: n.ranges}
}

// viewMeet is a handshake that CLUSTER NODES shows.
type viewMeet struct {
	id            string
	host          string
	port, busPort int
	started       int64 // unix ms
}

// move is a slot on its way from or to another node.
type move struct {
	slot slots.Slot
	node string
}

// view builds the current view.
func (m *Machine) view() *View {
	v := &View{
		preferred: m.cfg.PreferredEndpoint, ok: m.status.ok, whyDown: m.status.whyDown, size: m.size, currentEpoch: m.epochs.current,
		cluster: m.cluster, counters: m.counters, nodes: make([]viewNode, len(m.order)),
	}
	v.inCluster = m.status.ok || m.status.onlyUncovered
	m.sync.viewDurability(v)
	v.voters, v.autopilot, v.shared = m.voters.view(), m.pilot.view(), m.sharing.view()
	v.regions = m.regions.view(m.regionState(), m.self.id)
	v.directory, v.oldKeys = m.self.rec.directory, m.files.directory.oldKeys
	v.foreign, v.redundant = m.dataset.foreign, m.files.redundant.slots
	v.diskHangs = m.diskHangs()
	v.legacy = m.legacy
	v.cpu = m.timers.starvation.state
	if m.recovery.undecided != "" {
		v.undecided = m.describe(m.recovery.undecided)
	}
	v.recoveryWait = m.recovery.waitsFor
	v.awaitsPrimary = m.files.wait.failedShard.first()
	v.Held = m.heldSlots()
	m.viewUnsettled(v)
	if m.migration.incoming.from != "" {
		v.taking = new(m.migration.incoming.slots)
	}
	migrating, importing := m.shardOpenSlots()
	in := *withoutImporting(m.migration.incomingSlots(), importing)
	if !in.Empty() {
		v.Incoming = new(in)
	}
	if in.Union(&m.doomed); !in.Empty() {
		v.Hidden = new(in)
	}
	b := slots.NewBuilder()
	m.findRanges()
	for i, n := range m.order {
		r := &n.rec
		v.nodes[i] = n.view(m.doc.standby(n))
		v.nodes[i].failedAt = m.cfg.wall(n.failAt)
		if n == m.self {
			v.self = i
		}
		endpoint := slots.Endpoint{Host: v.nodes[i].endpointHost(v.preferred), Port: or(r.Port, r.TLSPort)}
		added := b.AddNode(n.id, endpoint, v.outerEndpoints(&v.nodes[i])...)
		b.SetTLSPort(added, r.TLSPort)
	}
	m.viewRoles(v, b)
	b.SetMyself(slots.NodeIndex(v.self + 1))
	b.SetState(!m.status.ok, m.cfg.AllowReadsWhenDown)
	if p := m.self.rec.pinning; p.state != pinningOpen {
		b.SetClosed(p.from)
	}
	v.addSlots(b, migrating, importing)
	for _, h := range m.sortedMeets() {
		if !h.joins { // tools take a node that lists a handshake for a member of a cluster
			v.meets = append(v.meets, viewMeet{h.place, h.addr.Host, h.port, h.addr.Port, m.cfg.wall(h.started)})
		}
	}
	v.Table = b.Build()
	return v
}

// viewRoles connects replicas and primaries. A replica's epoch is its primary's.
func (m *Machine) viewRoles(v *View, b *slots.Builder) {
	for i := range v.nodes {
		n := &v.nodes[i]
		if n.primary == "" {
			n.primaryIs = i
			continue
		}
		if p := m.nodes[n.primary]; p != nil {
			n.primaryIs = p.place
			n.epoch = p.epoch()
			b.SetPrimary(slots.NodeIndex(i+1), p.index())
		}
	}
}

func (v *View) addSlots(b *slots.Builder, migrating, importing map[slots.Slot]*node) {
	for i := range v.nodes {
		for _, r := range v.nodes[i].ranges {
			b.SetOwner(r, slots.NodeIndex(i+1))
		}
	}
	for _, s := range sortedKeys(migrating) {
		b.SetMigrating(s, migrating[s].index())
		v.migrating = append(v.migrating, move{s, migrating[s].id})
	}
	for _, s := range sortedKeys(importing) {
		b.SetImporting(s, importing[s].index())
		v.importing = append(v.importing, move{s, importing[s].id})
	}
}

// endpointHost is the preferred endpoint of the node as redirects print it.
func (n *viewNode) endpointHost(preferred EndpointType) string {
	switch preferred {
	case EndpointHostname:
		if n.hostname == "" {
			return "?"
		}
		return n.hostname
	case EndpointUnknown:
		return ""
	}
	return n.host
}

// clientPort is where a client reaches the node.
func (n *viewNode) clientPort(tls bool) int {
	if tls {
		return or(n.tlsPort, n.port)
	}
	return or(n.port, n.tlsPort)
}

func (n *viewNode) isPrimary() bool { return n.primary == "" }

// find returns the index of a node, -1 if it is not known.
func (v *View) find(id string) int {
	i := sort.Search(len(v.nodes), func(i int) bool { return v.nodes[i].id >= id })
	if i == len(v.nodes) || v.nodes[i].id != id {
		return -1
	}
	return i
}

// OK reports whether cluster_state is ok.
func (v *View) OK() bool { return v.ok }

// MyID is the node's own id.
func (v *View) MyID() string { return v.nodes[v.self].id }

// MyName is the human-readable name that this node announces, or "".
func (v *View) MyName() string { return v.nodes[v.self].humanName }

// Names yields the ID and the human-readable name of each node that has one.
func (v *View) Names(yield func(id, name string) bool) {
	for i := range v.nodes {
		if n := &v.nodes[i]; n.humanName != "" && !yield(n.id, n.humanName) {
			return
		}
	}
}

// MyShardID is the shard id of the node.
func (v *View) MyShardID() string { return v.nodes[v.self].shard }

// ShardMates lists the other nodes of this node's shard.
func (v *View) ShardMates() (ids []string) {
	for i := range v.nodes {
		if i != v.self && v.nodes[i].shard == v.nodes[v.self].shard {
			ids = append(ids, v.nodes[i].id)
		}
	}
	return ids
}

// IsReplica reports whether this node is a replica.
func (v *View) IsReplica() bool { return !v.nodes[v.self].isPrimary() }

// MyPrimary is where the primary of this node, a replica, serves clients without
// TLS: its address, not the endpoint that clients are sent to. Port 0: that is not
// known.
func (v *View) MyPrimary() (host string, port int) {
	p := v.nodes[v.self].primaryIs
	if p < 0 || p == v.self || v.nodes[p].host == "" {
		return "", 0
	}
	return v.nodes[p].host, v.nodes[p].port
}

// Apart reports that this node has links to so few others that it and they may be less
// than half of the cluster.
func (v *View) Apart() bool {
	linked := 0
	for i := range v.nodes {
		if i == v.self || v.nodes[i].pulse.link.Load() {
			linked++
		}
	}
	return 2*linked <= len(v.nodes)
}

// Connected reports whether there is a link to a node that serves clients there.
func (v *View) Connected(host string, port int) bool {
	for i := range v.nodes {
		if n := &v.nodes[i]; n.host == host && (n.port == port || n.tlsPort == port) && (i == v.self || n.pulse.link.Load()) {
			return true
		}
	}
	return false
}

// Failed reports whether a node is marked PFAIL or FAIL, or is not a member.
func (v *View) Failed(id string) bool {
	i := v.find(id)
	return i < 0 || v.nodes[i].pfail || v.nodes[i].fail
}

// FailedBefore reports whether a node has been marked FAIL since before a time.
func (v *View) FailedBefore(id string, t time.Time) bool {
	i := v.find(id)
	return i >= 0 && v.nodes[i].fail && v.nodes[i].failedAt < t.UnixMilli()
}

// IsPrimary reports whether a node is a member and no replica.
func (v *View) IsPrimary(id string) bool {
	i := v.find(id)
	return i >= 0 && v.nodes[i].primary == ""
}

// KnownNodes counts the nodes in the view, handshakes included.
func (v *View) KnownNodes() int { return len(v.nodes) + len(v.meets) }

// ServesAt is where another node serves clients without TLS, as MyPrimary has it.
func (v *View) ServesAt(id string) (host string, port int) { return v.ClientAddress(id, false) }

// ClientAddress is where a node serves clients with or without TLS. The host is "" if the
// address is not known, and the port is 0 also if the node has no port of that kind.
func (v *View) ClientAddress(id string, tls bool) (host string, port int) {
	i := v.find(id)
	if i < 0 || v.nodes[i].host == "" {
		return "", 0
	}
	if tls {
		return v.nodes[i].host, v.nodes[i].tlsPort
	}
	return v.nodes[i].host, v.nodes[i].port
}
