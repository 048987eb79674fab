package fix

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"clusternode/internal/admin/client"
	"clusternode/internal/admin/reshard"
	"clusternode/internal/admin/topology"
	"clusternode/slots"
)

// Options describe a repair.
type Options struct {
	// WithUnreachablePrimaries allows reassigning the slots of an unreachable primary that no replica can replace.
	WithUnreachablePrimaries bool
	// Migration describes how keys move to the owner of their slot.
	Migration reshard.Options
}

// Plan has the repairs that a cluster needs.
type Plan struct {
	Repairs []*topology.Repair

	access *topology.Access
	view   *topology.View
	o      Options
	keys   map[*topology.Node]map[slots.Slot]int
}

// NewPlan counts the keys of every slot on every node, and chooses the repairs. It changes nothing.
func NewPlan(a *topology.Access, v *topology.View, o Options) (*Plan, error) {
	if err := checkUnreachablePrimaries(v, o.WithUnreachablePrimaries); err != nil {
		return nil, err
	}
	if err := v.CheckFixable(); err != nil {
		return nil, err
	}
	if err := v.Alive()[0].CheckNotFounding(a.Flags); err != nil {
		return nil, err
	}
	keys, err := v.KeyCounts()
	if err != nil {
		return nil, err
	}
	return &Plan{Repairs: v.Repairs(keys), access: a, view: v, o: o, keys: keys}, nil
}

// RestoreAdvice says how to restore the slots whose keys are lost. It returns "" if there are none.
func (p *Plan) RestoreAdvice() string { return p.view.RestoreAdvice(p.keys) }

// Apply makes the repairs, waits until the nodes agree, and returns the problems that remain.
func (p *Plan) Apply() ([]topology.Problem, error) {
	total := 0
	for _, r := range p.Repairs {
		total += r.Keys
	}
	report, end := p.o.Migration.Progress(total)
	m := &reshard.Mover{
		Options: p.o.Migration, Access: p.access, View: p.view, Report: report, OnBusyKey: resolveDuplicates,
	}
	err := p.assignOwners()
	if err == nil {
		err = consolidateSlots(m, p.Repairs)
	}
	end()
	if err != nil {
		return nil, err
	}
	if err := p.view.Settle(p.access); err != nil {
		return nil, err
	}
	return p.view.Problems(), nil
}

// checkUnreachablePrimaries refuses to reassign the slots of a primary that may return, or that a replica can replace.
func checkUnreachablePrimaries(v *topology.View, withUnreachable bool) error {
	for _, n := range v.Nodes {
		if n.Conn != nil || n.Replica() || n.Slots.Empty() {
			continue
		}
		if v.Successor(n) != nil || !withUnreachable {
			return fmt.Errorf("%w\n%s", n.Err, v.RecoveryAdvice(n))
		}
	}
	return nil
}

// assignOwners gives every slot exactly one owner, and waits until the cluster is up. Nodes migrate no keys before
// that.
func (p *Plan) assignOwners() error {
	changed := false
	for _, r := range p.Repairs {
		if r.Claims || len(r.Losers) > 0 {
			changed = true
			if err := assignOwner(r); err != nil {
				return err
			}
		}
	}
	if !changed {
		return nil
	}
	return p.access.Await(topology.SettleLimit, func() error {
		return p.view.Each(p.view.Primaries(), (*topology.Node).Up)
	})
}

// consolidateSlots consolidates each slot of the repairs. An error in one slot does not stop the others.
func consolidateSlots(m *reshard.Mover, repairs []*topology.Repair) error {
	var errs []error
	for _, r := range repairs {
		for slot := range r.Slots.All() {
			if m.Access.Ctx.Err() != nil {
				return errors.Join(append(errs, errors.New("interrupted; run fix again to complete the repair"))...)
			}
			errs = append(errs, consolidateSlot(m, r, slot))
		}
	}
	return errors.Join(errs...)
}

// consolidateSlot moves all keys of a slot to its owner, and ends its importing or migrating state on every node.
func consolidateSlot(m *reshard.Mover, r *topology.Repair, slot slots.Slot) error {
	one := []slots.Slot{slot}
	if r.Source != nil {
		if err := m.CompleteSlot(r.Source, r.Owner, slot); err != nil {
			return err
		}
	}
	if len(r.Gather) > 0 || slices.Contains(r.Marked, r.Owner) {
		if _, err := r.Owner.Conn.All(reshard.SetSlots(one, "STABLE")...); err != nil {
			return err
		}
	}
	for _, n := range r.Gather {
		if err := moveStrayKeys(m, n, r.Owner, slot); err != nil {
			return err
		}
	}
	for _, n := range slices.Concat(r.Gather, r.Losers, r.Marked) {
		if n == r.Owner {
			continue
		}
		if _, err := n.Conn.All(reshard.SetSlots(one, "STABLE")...); err != nil {
			return err
		}
	}
	return nil
}

// moveStrayKeys moves the keys that a node has in another node's slot to that owner. A node serves such keys only
// while it imports the slot, so it is put into that state first.
func moveStrayKeys(m *reshard.Mover, n, owner *topology.Node, slot slots.Slot) error {
	one := []slots.Slot{slot}
	_, err := n.Conn.All(reshard.SetSlots(one, "NODE", owner.ID)...)
	// A node that has kept keys of other databases imports the slot already, and refuses NODE.
	if err != nil && !strings.Contains(client.ErrorReply(err), "still hold keys") {
		return err
	}
	_, err = n.Conn.All(reshard.SetSlots(one, "IMPORTING", owner.ID)...)
	if reshard.RefusedForArchive(err) {
		return nil // The keys have expired.
	}
	if err != nil {
		return err
	}
	if err := m.MoveKeys(n, owner, slot); err != nil {
		return fmt.Errorf("slot %d from %s to %s: %w", slot, n.Addr, owner.Addr, err)
	}
	return nil
}
