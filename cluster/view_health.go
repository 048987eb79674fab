package cluster

import (
	"fmt"
	"hash/crc32"
	"slices"
	"strings"

	"clusternode/slots"
)

// Condition is what a view tells about the health of its node.
type Condition struct {
	// Down says why cluster_state is fail. It is "" if the state is ok, or if no slot is assigned yet.
	Down string
	// Uncovered counts the slots without an owner, or with one that has failed, while cluster_state is ok.
	Uncovered int
	// Voters counts the primaries with slots.
	Voters int
	// Unlinked counts the nodes that are suspected or have failed, except those whose address another node has taken,
	// and the standbys of other regions.
	Unlinked int
	// OpenSlots counts the slots that this primary is migrating or importing.
	OpenSlots int
	// LinkedReplicas counts the replicas of this node that are connected to its cluster bus.
	LinkedReplicas int
	// LoadingReplicas counts those of them that are loading data.
	LoadingReplicas int
	// VotersGone means that half of the voters or more are not connected to this node's cluster bus.
	VotersGone bool
	// Rival describes a replica whose data this restarted primary cannot compare with its own, or is "".
	Rival string
	// RecoveryWaitsFor says what this restarted primary is waiting for, and ends with the remedy. It may be "".
	RecoveryWaitsFor string
	// AwaitsPrimary means that this is the best replica of a failed primary, but has only loaded its files.
	AwaitsPrimary bool
	// DiskHangs means that a write or an fsync has not ended for two node timeouts, and at least five seconds.
	DiskHangs bool
	// Starved means that the node's timers have run late for ten seconds.
	Starved bool
}

// Condition describes the health of the node.
func (v *View) Condition() Condition {
	c := Condition{Voters: v.size, Rival: v.undecided, DiskHangs: v.diskHangs, AwaitsPrimary: v.awaitsPrimary}
	c.Starved = v.cpu == cpuStarvedLong
	c.RecoveryWaitsFor = v.recoveryWait
	if !v.ok && v.size > 0 {
		c.Down = v.whyDown
	}
	if v.ok && v.size > 0 {
		c.Uncovered = v.uncovered()
	}
	if !v.IsReplica() {
		c.OpenSlots = len(v.migrating) + len(v.importing)
	}
	for i := range v.nodes {
		if n := &v.nodes[i]; (n.pfail || n.fail) && !n.pulse.displaced.Load() {
			if len(n.ranges) > 0 || !v.regions.Distant(n.id) {
				c.Unlinked++
			}
		} else if n.primary == v.MyID() && n.pulse.link.Load() {
			c.LinkedReplicas++
			if n.pulse.loading.Load() {
				c.LoadingReplicas++
			}
		}
	}
	c.VotersGone = v.linkedVoters() < v.voters.Quorum
	return c
}

func (v *View) uncovered() int {
	count := slots.Count
	for i := range v.nodes {
		if n := &v.nodes[i]; !n.fail {
			for _, r := range n.ranges {
				count -= r.Len()
			}
		}
	}
	return count
}

// linkedVoters counts this node too if it votes.
func (v *View) linkedVoters() (count int) {
	for _, id := range v.voters.IDs {
		i, known := slices.BinarySearchFunc(v.nodes, id, func(n viewNode, id string) int { return strings.Compare(n.id, id) })
		if known && (i == v.self || v.nodes[i].pulse.link.Load()) {
			count++
		}
	}
	return count
}

// TopologyDigest is equal on nodes that agree on the members, their roles and their slots.
func (v *View) TopologyDigest() string {
	sum := crc32.NewIEEE()
	for i := range v.nodes {
		fmt.Fprintln(sum, v.nodes[i].id, v.nodes[i].primary, v.nodes[i].ranges)
	}
	return fmt.Sprintf("%08x", sum.Sum32())
}

// Starved reports whether the node gets too little CPU time to run its timers on time.
func (v *View) Starved() bool { return v.cpu != cpuSufficient }

// RolledBack reports whether the node was started from an old copy of its directory, and has not recovered.
func (v *View) RolledBack() bool { return v.directory.rolledBack() }

// RollbackBlocked reports whether that recovery needs an operator.
func (v *View) RollbackBlocked() bool { return v.directory.rollback == rollbackBlocked }

// RefusesPrimary reports whether this replica keeps its data because its primary has restarted with an older state.
func (v *View) RefusesPrimary() bool { return v.directory.refuses }

// HasOldKeys reports whether the keys that the node is about to delete come from an old copy of its directory.
func (v *View) HasOldKeys() bool { return v.oldKeys }
