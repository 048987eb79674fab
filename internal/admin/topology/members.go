package topology

import (
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"

	"clusternode/internal/command/errtext"
)

// NeedsReplica is the primary with the fewest reachable replicas. Of equal ones, it prefers one with slots, and then one
// on another host than n. With an active region, only the replicas in the region of n count.
func (v *View) NeedsReplica(n *Node, among []*Node) *Node {
	host, _, _ := net.SplitHostPort(n.Addr)
	regional := v.Regions().On()
	elsewhere := func(r *Node) bool { return regional && r.Region != n.Region }
	var best *Node
	least := 0
	for _, p := range among {
		if p.ID == n.ID || p.Conn == nil {
			continue
		}
		cost := 4 * len(slices.DeleteFunc(v.liveReplicasOf(p), elsewhere))
		if p.Slots.Empty() {
			cost += 2
		}
		if other, _, _ := net.SplitHostPort(p.Addr); other == host {
			cost++
		}
		if best == nil || cost < least {
			best, least = p, cost
		}
	}
	return best
}

func (v *View) HasSlots(n *Node) error {
	if n.Conn == nil {
		return fmt.Errorf("cannot remove %s while it owns slots: %w\n%s", n.Addr, n.Err, v.RecoveryAdvice(n))
	}
	return fmt.Errorf("cannot remove %s, because it has %s with %s. To migrate them to the other primaries and remove it, run:%s",
		n.Addr, errtext.Count(n.Slots.Len(), "slot"), errtext.Count(n.Keys, "key"), v.Command("del-node", ShortID(n.ID), "--drain"))
}

// Adopt finds other primaries for replicas whose own one goes.
func (v *View) Adopt(orphans []*Node) error {
	for _, r := range orphans {
		if r.Conn == nil {
			continue
		}
		gone := r.Primary
		r.Primary = ""
		next := v.NeedsReplica(&Node{Line: Line{ID: gone}, Addr: r.Addr, Region: r.Region}, v.owners())
		if next == nil {
			return errors.New("cannot reassign the replicas, because no other primary with slots is reachable: remove the replicas first")
		}
		if err := r.Replicate(next.ID); err != nil {
			return err
		}
		r.Primary = next.ID
	}
	return nil
}

// Forget takes a node out of the cluster. It is emptied first: if it still knew the others it would tell them of itself. It also gets a new id,
// as for a minute the others refuse the one that they were told to forget, and it may come back before.
func (v *View) Forget(n *Node) error {
	if n.Conn != nil {
		err := n.Conn.Ensure([]string{"CLUSTER", "RESET", "HARD"}, func() (bool, error) {
			id, err := n.Conn.Text("CLUSTER", "MYID")
			return id != n.ID, err
		})
		if err != nil {
			return err
		}
	}
	return v.Each(v.Alive(), func(other *Node) error {
		if other == n {
			return nil
		}
		_, err := other.Conn.Do("CLUSTER", "FORGET", n.ID)
		if err != nil && strings.Contains(err.Error(), "Unknown node") {
			return nil // it has heard of it already
		}
		return err
	})
}
