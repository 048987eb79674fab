package fix

import (
	"fmt"
	"slices"
	"strconv"

	"clusternode/internal/admin/reshard"
	"clusternode/internal/admin/topology"
	"clusternode/slots"
)

// assignOwner makes r.Owner the only owner of the repair's slots.
func assignOwner(r *topology.Repair) error {
	involved := append([]*topology.Node{r.Owner}, r.Losers...)
	synchronous := slices.ContainsFunc(involved, func(n *topology.Node) bool { return n.Synchronous })
	if len(r.Losers) > 0 && synchronous && slices.ContainsFunc(involved, (*topology.Node).StoresNoMode) {
		return fmt.Errorf("the keys of slots %s must be migrated one by one, "+
			"which synchronous replication does not allow before 0.7.0. "+
			"Set cluster-durability async on all nodes, run fix again, and then set it to sync", &r.Slots)
	}
	for _, loser := range r.Losers {
		if err := requireNoPinnedKeys(loser, &r.Slots); err != nil {
			return err
		}
	}
	for _, loser := range r.Losers {
		for slot := range r.Slots.All() {
			if err := releaseSlot(loser, r.Owner, slot); err != nil {
				return err
			}
		}
	}
	if r.Owner.Replica() {
		if err := promote(r.Owner); err != nil {
			return err
		}
	}
	// The claim with the greatest configEpoch wins. The owner needs that epoch before it claims the slots, or it would
	// give them back to a node that is gone.
	if _, err := r.Owner.Conn.Do("CLUSTER", "BUMPEPOCH"); err != nil {
		return err
	}
	if !r.Claims {
		return nil
	}
	return r.Owner.Conn.RetryLost(func() error { return claimSlots(r.Owner, &r.Slots) })
}

// releaseSlot makes a node give up its claim to a slot. The same transaction marks the slot as importing, because a
// node keeps the keys of such a slot when it learns of another owner.
func releaseSlot(n, owner *topology.Node, slot slots.Slot) error {
	number := strconv.Itoa(int(slot))
	commands := [][]string{{"CLUSTER", "DELSLOTS", number}, {"CLUSTER", "SETSLOT", number, "NODE", owner.ID}}
	if !n.HoldsPinned(slot) {
		commands = append(commands, []string{"CLUSTER", "SETSLOT", number, "IMPORTING", owner.ID})
	}
	err := n.Conn.RetryLost(func() error { return transaction(n, commands...) })
	if reshard.RefusedForArchive(err) {
		return nil // With archive-url, IMPORTING is refused only if there are no keys to keep.
	}
	return err
}

// promote makes a replica a primary. It cannot be elected, because its own primary has no slots.
func promote(n *topology.Node) error {
	err := n.Conn.Ensure([]string{"CLUSTER", "FAILOVER", "TAKEOVER"}, func() (bool, error) {
		err := n.Refresh()
		return !n.Replica(), err
	})
	if err != nil {
		return err
	}
	return n.Refresh()
}

// requireNoPinnedKeys fails if a node would lose keys with one of the slots, because they cannot migrate key by key.
func requireNoPinnedKeys(n *topology.Node, set *slots.Set) error {
	var pinned slots.Set
	for slot := range set.All() {
		if n.HoldsPinned(slot) {
			pinned.Add(slot)
		}
	}
	if pinned.Empty() {
		return nil
	}
	counts, err := n.KeysBySlot(&pinned)
	if err == nil && len(counts) > 0 {
		err = fmt.Errorf("%s has keys in slots with pinned databases (%s), "+
			"which cannot be merged with the owner's. "+
			"Save the keys that you need, delete them on that node with CLUSTER FLUSHSLOT, and run fix again",
			n.Addr, &pinned)
	}
	return err
}

// claimSlots makes a node the owner of slots. ADDSLOTS refuses slots that the node still assigns to a failed node, so
// those are deleted first. Without the transaction, gossip could assign them again between the two commands.
func claimSlots(n *topology.Node, set *slots.Set) error {
	if err := n.Refresh(); err != nil {
		return err
	}
	var busy slots.Set
	for _, l := range n.Peers {
		for slot := range l.Slots.All() {
			if set.Has(slot) {
				busy.Add(slot)
			}
		}
	}
	commands := [][]string{append([]string{"CLUSTER", "ADDSLOTS"}, topology.SlotWords(set)...)}
	if !busy.Empty() {
		delSlots := append([]string{"CLUSTER", "DELSLOTS"}, topology.SlotWords(&busy)...)
		commands = slices.Insert(commands, 0, delSlots)
	}
	return transaction(n, commands...)
}

// transaction runs commands between MULTI and EXEC, and returns the first error reply.
func transaction(n *topology.Node, commands ...[]string) error {
	replies, err := n.Conn.All(slices.Concat([][]string{{"MULTI"}}, commands, [][]string{{"EXEC"}})...)
	if err != nil {
		return err
	}
	for _, v := range replies[len(replies)-1].Elems {
		if v.IsError() {
			return n.Conn.Refused(v.Str)
		}
	}
	return nil
}
