package cluster

import (
	"fmt"
	"strconv"

	"clusternode/slots"
)

// ClusterID is the ID of the cluster, or "" until its nodes have drawn one. A single node draws none.
func (v *View) ClusterID() string { return v.cluster }

// Epochs returns the node's configEpoch and currentEpoch.
func (v *View) Epochs() (config, current uint64) { return v.nodes[v.self].epoch, v.currentEpoch }

// WholeSlots returns the slots that this node owns and is not migrating key by key, so that it has all of their keys.
func (v *View) WholeSlots() (set slots.Set) {
	for _, r := range v.nodes[v.self].ranges {
		set.AddRange(r)
	}
	for _, m := range v.migrating {
		set.Remove(m.slot)
	}
	return set
}

// ShardOf returns the shard ID of a slot's owner, or "" if it has none.
func (v *View) ShardOf(s slots.Slot) string {
	if owner := v.Table.Owner(s); owner != slots.NoNode {
		return v.nodes[owner-1].shard
	}
	return ""
}

// OwnerBoot returns the incarnation of a slot's owner, or the zero value if that is unknown.
func (v *View) OwnerBoot(s slots.Slot) Boot {
	if owner := v.Table.Owner(s); owner != slots.NoNode && !v.nodes[owner-1].recalled {
		return v.nodes[owner-1].boot
	}
	return Boot{}
}

// ReplaceClusterID gives a copy of a cluster its own ID, if it still goes by old. That is the node's ID if it has
// drawn none. The new ID is slightly smaller, so all members adopt it.
func (m *Machine) ReplaceClusterID(old string) {
	const head = 16
	id := randomID(m.rand)
	switch {
	case m.cluster == "" && old == m.self.id:
	case m.cluster == old && old != "":
		n, _ := strconv.ParseUint(old[:head], 16, 64) // IDs are hexadecimal
		id = fmt.Sprintf("%016x%s", n-min(n, 1+m.rand.Uint64N(n/16+1)), id[head:])
	default:
		return
	}
	m.adoptCluster(id)
}
