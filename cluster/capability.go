package cluster

import "errors"

// Capabilities is the set of optional bus features that a node supports. It is
// part of the node's record, so that a cluster can be upgraded one node at a
// time: a feature is used only with nodes that announce it.
//
// Capabilities are not saved in nodes.conf, because a node may be downgraded
// while this one is stopped. Releases without capabilities relay records byte
// for byte, so the flags survive them.
type Capabilities uint64

// The values are part of the bus protocol. Never change or reuse one.
const (
	// CapFlags is announced by every release that has capability flags.
	CapFlags Capabilities = 1 << iota
	// CapOpenSlots: the node replicates importing and migrating slots, see openslots.go.
	CapOpenSlots
	// CapFunctions: the node applies FUNCTION commands from its primary.
	CapFunctions
	// CapExtendedStreams: the node applies the stream commands of Redis 8.8 from its primary.
	CapExtendedStreams
	// CapSyncReplication: the node saves in-sync sets and respects them in elections, see insync.go.
	CapSyncReplication
	// CapVoters: the node keeps the cluster document and counts fixed voters, see voters.go.
	CapVoters
	// CapDataTypes: the node applies JSON, Bloom filters, vector sets and arrays from its primary.
	CapDataTypes
	// CapScripts: the node answers calls on the bus, with which it replicates the scripts of proxy clients.
	CapScripts
	// CapSketches: the node applies cuckoo filters, count-min sketches, top-k and t-digests from its primary.
	CapSketches
	// CapTenants: the node applies the tenants of the shared state, and stores their databases.
	CapTenants
	// CapSearch: the node builds the search indexes of the shared state, and answers other nodes' queries.
	CapSearch
	// CapTimeSeries: the node applies time series from its primary, and answers other nodes' queries for them.
	CapTimeSeries
	// CapTenantFunctions: the node serves the function libraries that tenants have in the shared state.
	CapTenantFunctions
	// CapExtendedSearch: the node understands the search entries that have sharedstate.ExtendedSearchFormat.
	// It also answers queries with wide patterns, and loads the rows of cursors as they are read.
	CapExtendedSearch
	// CapRegions: the node follows the rules for standby regions, and ranks claims by their promotion. See regions.go.
	CapRegions
	// capEarlyFailover: the node understands takeWhileLoading and drainState, see restart_early.go.
	capEarlyFailover
	// capFitness: the node understands takeAnyway, and fitness in a heartbeat. See copies_successor.go.
	capFitness
	// capAtomicSetSlot: the node can carry out SETSLOT MIGRATING as an atomic migration, see MigratesAtomically.
	capAtomicSetSlot
	// capArchiving: the node has archive-url. Unlike the others, this flag follows the configuration.
	capArchiving
	// capNewCluster: as far as the node knows, its cluster has never run release 0.6.0 or older. See legacy.go.
	capNewCluster
	// CapSyncKeyByKey: the node keeps the guarantee of synchronous replication in a key-by-key migration.
	CapSyncKeyByKey
	// capKeepAlive: as a replica in a synchronous shard, the node acknowledges at least once per commit.KeepAlive.
	capKeepAlive
)

// baseline is what release 0.6.0 announces. That release still checks each flag. A node without all of them is refused.
const baseline = CapFlags | CapOpenSlots | CapFunctions | CapExtendedStreams | CapSyncReplication | CapVoters |
	CapDataTypes | CapScripts | CapSketches | CapTenants | CapSearch | CapTimeSeries | CapTenantFunctions |
	CapExtendedSearch | CapRegions | capEarlyFailover | capFitness | capAtomicSetSlot

// ownCapabilities is what this release announces.
const ownCapabilities = baseline | capNewCluster | CapSyncKeyByKey | capKeepAlive

// ErrOldRelease is the reason why a node without the baseline is refused.
var ErrOldRelease = errors.New("it runs a release before 0.6.0, which cannot be in one cluster with this one. " +
	"Upgrade all nodes to 0.6.0 first, or stop all nodes and start them with this release")

// RunsOldRelease reports whether the process that is linked as this member has announced less than the baseline.
func (m *Machine) RunsOldRelease(id string) bool {
	n, link := m.nodes[id], m.ends[id]
	if n == nil || n.raw == nil || n.rec.Recalled { // nodes.conf has no capabilities
		return false
	}
	return link.up && link.boot == n.rec.Version.Boot && !n.rec.Capabilities.Has(baseline)
}

// fromOldRelease reports whether the record in a meeting has less than the baseline.
func (d delta) fromOldRelease() bool {
	if len(d.records) == 0 {
		return false
	}
	rec, err := ParseRecord(d.records[0])
	return err == nil && !rec.Capabilities.Has(baseline)
}

// capabilities is what a node with this configuration announces in a new cluster.
func (c *Config) capabilities() Capabilities {
	if c.Archive {
		return ownCapabilities | capArchiving
	}
	return ownCapabilities
}

// Has reports whether c includes all of want.
func (c Capabilities) Has(want Capabilities) bool { return c&want == want }

// lacks reports whether a node has announced capabilities without some of want.
func (n *node) lacks(want Capabilities) bool {
	return n.rec.Capabilities.Has(CapFlags) && !n.rec.Capabilities.Has(want)
}

// Supports reports whether the member with this ID is known to have all of
// want. It is false while the member is known only from a nodes.conf, and from
// the moment it reconnects after a restart until its new record arrives. A
// disconnected member keeps the capabilities that it announced last.
func (c *core) Supports(id string, want Capabilities) bool {
	n := c.nodes[id]
	if n == nil {
		return false
	}
	if link := c.ends[id]; link.up && link.boot != n.rec.Version.Boot {
		return false // the record describes another process, possibly another release
	}
	return n.rec.Capabilities.Has(want)
}

// AllSupport reports whether Supports holds for every member, including failed
// members and those whose record has not arrived. The result can become false
// again when a node joins or restarts.
func (c *core) AllSupport(want Capabilities) bool {
	for id, e := range c.members {
		if !e.Forgotten && !c.Supports(id, want) {
			return false
		}
	}
	return true
}

// ReplicaWithout returns the ID of a replica of this node that is known to lack some of
// want, or "". A replica that is known only from a nodes.conf does not count.
func (v *View) ReplicaWithout(want Capabilities) string {
	for i := range v.nodes {
		if n := &v.nodes[i]; n.primary == v.MyID() && !n.recalled && !n.capabilities.Has(want) {
			return n.id
		}
	}
	return ""
}

// MayLack reports whether another member has announced capabilities without some of want. A working member
// that is known only from a nodes.conf counts too, but not a new one whose record is on its way.
func (v *View) MayLack(want Capabilities) bool {
	for i := range v.nodes {
		n := &v.nodes[i]
		lacks := n.capabilities.Has(CapFlags) && !n.capabilities.Has(want)
		if n.recalled {
			lacks = !n.pfail && !n.fail
		}
		if lacks && i != v.self {
			return true
		}
	}
	return false
}

// WorkingPeers returns the IDs of the other members that have all of want and are not marked PFAIL or FAIL.
func (v *View) WorkingPeers(want Capabilities) (ids []string) {
	for i := range v.nodes {
		if n := &v.nodes[i]; i != v.self && !n.pfail && !n.fail && n.capabilities.Has(want) {
			ids = append(ids, n.id)
		}
	}
	return ids
}
