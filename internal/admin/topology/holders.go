package topology

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"clusternode/internal/admin/client"
	"clusternode/internal/command/errtext"
	"clusternode/slots"
)

// A slot without a reachable owner may still have keys on a reachable node: a primary without slots, a replica of such a
// primary, or one of two nodes that replicate each other. fix gives the slot to that node, or refuses to assign it.

// gaps returns the slots that no reachable primary owns: one set for each lost primary, and one for unassigned slots.
func (v *View) gaps() (gaps []*slots.Set) {
	unassigned := slots.Full()
	for _, n := range v.owners() {
		unassigned.Subtract(&n.Slots)
	}
	for _, n := range v.LostPrimaries() {
		gaps = append(gaps, v.lostSlots(n))
	}
	if !unassigned.Empty() {
		gaps = append(gaps, unassigned)
	}
	return gaps
}

// in counts the keys of a node in some sets of slots.
func (k keyCounts) in(n *Node, sets ...*slots.Set) (keys int) {
	for slot, count := range k[n] {
		if slices.ContainsFunc(sets, func(set *slots.Set) bool { return set.Has(slot) }) {
			keys += count
		}
	}
	return keys
}

func (v *View) primaryOf(n *Node) *Node {
	if at := slices.IndexFunc(v.Nodes, func(p *Node) bool { return p.ID == n.Primary }); at >= 0 {
		return v.Nodes[at]
	}
	return nil
}

// root follows the chain of primaries from n. All nodes that lead into one replication cycle have the same root.
func (v *View) root(n *Node) *Node {
	var chain []*Node
	for ; n != nil; n = v.primaryOf(n) {
		if at := slices.Index(chain, n); at >= 0 {
			return slices.MinFunc(chain[at:], func(a, b *Node) int { return cmp.Compare(a.ID, b.ID) })
		}
		chain = append(chain, n)
	}
	return chain[len(chain)-1]
}

// stranded returns the reachable nodes that have keys, but belong to no shard with slots.
func (v *View) stranded() []*Node {
	return v.Filter(func(n *Node) bool { return n.Conn != nil && n.Keys > 0 && v.root(n).Slots.Empty() })
}

// unexamined returns a running node that could not be queried and may have keys of uncovered slots, or nil.
func (v *View) unexamined() *Node {
	for _, n := range v.Filter(func(n *Node) bool { return n.Conn == nil && !n.Witness }) {
		root := v.root(n)
		served := root.Conn != nil && !root.Slots.Empty()
		if running := client.ErrorReply(n.Err) != "" || v.SeenAlive(n); running && !served {
			return n
		}
	}
	return nil
}

// countReplicas adds the replicas that have the newest keys of uncovered slots, so that Repairs promotes them. It fails if
// assigning the slots would abandon keys.
func (v *View) countReplicas(keys keyCounts) error {
	gaps := v.gaps()
	if len(gaps) == 0 {
		return nil
	}
	if n := v.unexamined(); n != nil {
		return fmt.Errorf("nothing was changed, because a running node may have keys of the uncovered slots: %w\n%s", n.Err, v.RecoveryAdvice(n))
	}
	all, newest := keyCounts{}, map[*Node]*Node{} // by root
	for _, n := range slices.Concat(v.Primaries(), v.Filter(func(n *Node) bool { return n.Conn != nil && n.Replica() })) {
		info, root := n.ReplicationInfo(), v.root(n)
		if all[n] = keys[n]; n.Replica() {
			if keys[root] != nil && client.InfoField(info, "master_link_status") == "up" { // Its primary has the same keys.
				continue
			}
			var err error
			if all[n], err = n.KeysBySlot(slots.Full()); err != nil {
				return err
			}
		}
		n.Offset = client.InfoNumber(info, "master_repl_offset")
		if best := newest[root]; all.in(n, gaps...) > 0 && (best == nil || best.Slots.Empty() && n.Offset > best.Offset) {
			newest[root] = n
		}
	}
	for root, n := range newest {
		if !n.Replica() {
			continue
		}
		if !v.canPromote(n, all) {
			return fmt.Errorf("nothing was changed, because replica %s has %s of the uncovered slots, and cannot take them over. "+
				"Save its keys with the command below, and stop it. Then run fix again, and restore its RDB file as fix advises:%s",
				n.Addr, errtext.Count(all.in(n, gaps...), "key"), v.nodeCommand(n, "SAVE"))
		}
		delete(keys, root) // Its keys are older, and must not be merged.
		keys[n] = all[n]
	}
	if len(keys) == 0 {
		return errors.New("cannot repair slots, because no primary is reachable. For details, run:" + v.Command("check"))
	}
	return nil
}

// canPromote reports whether CLUSTER FAILOVER TAKEOVER leaves a replica its keys, and takes no slots from another node.
// A promoted replica may delete its keys of slots that it knows another owner of.
func (v *View) canPromote(n *Node, keys keyCounts) bool {
	if v.primaryOf(n) == nil || !v.root(n).Slots.Empty() {
		return false
	}
	return !slices.ContainsFunc(n.Peers, func(l Line) bool { return l.ID != n.Primary && keys.in(n, &l.Slots) > 0 })
}

// RestoreAdvice says how to refill the uncovered slots of which no reachable node has keys. It is "" if there are none.
func (v *View) RestoreAdvice(keys keyCounts) string {
	var lost slots.Set
	for _, gap := range v.gaps() {
		if !slices.ContainsFunc(v.Nodes, func(n *Node) bool { return keys.in(n, gap) > 0 }) {
			lost.Union(gap)
		}
	}
	if lost.Empty() {
		return ""
	}
	if advice := v.archiveRestoreAdvice(&lost); advice != "" {
		return advice
	}
	if lost.Len() == slots.Count { // The libraries are lost too, and no other shard can be reverted.
		return "No reachable node has keys. To load a backup or a node's directory, run this after the repair:" + v.Command("restore", "--from", "DIR")
	}
	return fmt.Sprintf("No reachable node has keys of %s. To refill only those from a backup or a node's directory, run this after the repair:%s",
		errtext.Count(lost.Len(), "uncovered slot"), v.restoreCommand(&lost))
}

func (v *View) restoreCommand(set *slots.Set) string {
	return v.Command("restore", "--from", "DIR", "--slots", strings.ReplaceAll(set.String(), " ", ","), "--missing-only")
}
