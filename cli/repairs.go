package cli

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"clusternode/migration"
	"clusternode/slots"
)

// repair is what fix does about some slots that are wrong in the same way.
type repair struct {
	slots  slots.Set
	why    string
	owner  *node   // who has them in the end
	source *node   // finish the move from here to the owner
	claims bool    // nobody has them: the owner takes them
	losers []*node // call them theirs, and have to let go
	gather []*node // other nodes with keys in them
	marked []*node // say that they are on their way, without reason
	keys   int     // that move
}

// keyCounts are the keys of each node by slot.
type keyCounts map[*node]map[slots.Slot]int

func (v *view) keyCounts() (keyCounts, error) {
	out := keyCounts{}
	for _, n := range v.primaries() {
		counts, err := n.keysBySlot(slots.Full())
		if err != nil {
			return nil, err
		}
		out[n] = counts
	}
	return out, nil
}

// repairs finds what is wrong with slots and decides who shall have them. It never gives up keys: whoever has some that are not the owner's hands
// them over.
func (v *view) repairs(keys keyCounts) []*repair {
	heirs := v.heirs(keys)
	groups := map[string]*repair{}
	var order []*repair
	for i, claimants := range v.claims() {
		slot := slots.Slot(i)
		r := v.judge(slot, claimants, keys, heirs[slot])
		if r == nil {
			continue
		}
		name := r.signature()
		if groups[name] == nil {
			groups[name] = r
			order = append(order, r)
		}
		groups[name].slots.Add(slot)
		for _, n := range append([]*node{r.source}, r.gather...) {
			groups[name].keys += keys[n][slot]
		}
	}
	return order
}

// signature is equal for slots that need the same.
func (r *repair) signature() string {
	name := r.why + " " + r.owner.ID
	for _, list := range [][]*node{r.losers, r.gather, r.marked} {
		name += " |"
		for _, n := range list {
			name += " " + n.ID
		}
	}
	return name
}

// judge says what is wrong with a slot, nil if nothing is.
func (v *view) judge(slot slots.Slot, claimants []*node, keys keyCounts, heir *node) *repair {
	r := &repair{}
	switch len(claimants) {
	case 0:
		r.owner, r.claims, r.why = heir, true, "not covered"
	case 1:
		r.owner = claimants[0]
		if to := v.target(r.owner, slot); to != nil {
			r.source, r.owner, r.why = r.owner, to, "migrating from "+r.owner.addr+" to "+to.addr
		}
	default:
		r.owner = mostKeys(claimants, slot, keys)
		r.losers = slices.DeleteFunc(slices.Clone(claimants), func(n *node) bool { return n == r.owner })
		r.why = "claimed by " + names(claimants)
	}
	for _, n := range v.primaries() {
		_, leaves := n.Migrating[slot]
		_, comes := n.Importing[slot]
		if r.source == nil && (leaves || comes) {
			r.marked = append(r.marked, n)
		}
		if n != r.owner && n != r.source && keys[n][slot] > 0 {
			r.gather = append(r.gather, n)
		}
	}
	switch {
	case r.why != "":
	case len(r.gather) > 0:
		r.why = "owned by " + r.owner.addr + ", but with keys on " + names(r.gather)
	case len(r.marked) > 0:
		r.why = "stale migrating or importing state on " + names(r.marked)
	default:
		return nil
	}
	return r
}

// target is where a slot goes if both sides say so.
func (v *view) target(from *node, slot slots.Slot) *node {
	for _, n := range v.primaries() {
		if from.Migrating[slot] == n.ID && n.Importing[slot] == from.ID {
			return n
		}
	}
	return nil
}

// mostKeys chooses among nodes; of equal ones that with the greater epoch, which the others believe.
func mostKeys(nodes []*node, slot slots.Slot, keys keyCounts) *node {
	return slices.MaxFunc(nodes, func(a, b *node) int {
		return cmp.Or(cmp.Compare(keys[a][slot], keys[b][slot]), cmp.Compare(a.Epoch, b.Epoch))
	})
}

// heirs are the future owners of slots that nobody has: who has keys in them, otherwise those with the fewest slots.
func (v *view) heirs(keys keyCounts) map[slots.Slot]*node {
	out := map[slots.Slot]*node{}
	nodes := v.primaries()
	var free slots.Set
	for i, claimants := range v.claims() {
		slot := slots.Slot(i)
		if len(claimants) > 0 {
			continue
		}
		if n := mostKeys(nodes, slot, keys); keys[n][slot] > 0 {
			out[slot] = n
		} else {
			free.Add(slot)
		}
	}
	to := make([]int, len(nodes))
	for i := range to {
		to[i] = i
	}
	for _, m := range migration.Drain(append(slotsOf(nodes), free), len(nodes), to) {
		for slot := range m.Slots.All() {
			out[slot] = nodes[m.To]
		}
	}
	return out
}

func names(nodes []*node) string {
	var out []string
	for _, n := range nodes {
		out = append(out, n.addr)
	}
	return strings.Join(out, ", ")
}

// String explains the repair.
func (r *repair) String() string {
	text := fmt.Sprintf("%s %s: %s; %s ", count(r.slots.Len(), "slot"), abridged(r.slots.String()), r.why, r.owner.addr)
	switch {
	case r.claims:
		text += "becomes the owner"
	case r.source != nil:
		text += "completes the import"
	default:
		text += "remains the owner"
	}
	if r.keys > 0 {
		text += fmt.Sprintf(" and receives %s from %s", count(r.keys, "key"), names(r.givers()))
	}
	return text
}

// givers are the nodes whose keys move to the owner.
func (r *repair) givers() []*node {
	if r.source == nil {
		return r.gather
	}
	return append([]*node{r.source}, r.gather...)
}
