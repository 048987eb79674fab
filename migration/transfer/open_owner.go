package transfer

import (
	"cmp"
	"errors"
	"fmt"
	"time"

	"clusternode/cluster"
	"clusternode/internal/command/core"
	"clusternode/internal/command/errtext"
	"clusternode/internal/netx"
	"clusternode/slots"
)

// CLUSTER SETSLOT NODE may reach the nodes in any order, and a slot without keys need not be open. So whichever node
// gets the command first has the source and the target take these steps.
const (
	stepCheck  openStep = "check"  // the source has no keys, so that a refusal leaves no slot open
	stepImport openStep = "import" // the target opens the slot, and syncs its keys
	stepOffer  openStep = "offer"  // the source opens the slot, and offers it
	stepTake   openStep = "take"   // the target asks for it, and waits for the majority
)

const (
	// transferPatience bounds each wait for a condition that ends by itself.
	transferPatience = 5 * time.Second
	// stepLimit bounds the wait for another node's step, which may wait for its disk or for the voters.
	stepLimit = time.Minute

	errSlotGone     = cluster.Error("ERR The slot has another owner than this node knows. Repeat the command")
	errNotConfirmed = cluster.Error("ERR A majority did not confirm the new owner of the slot in time. The slot " +
		"remains open. Check CLUSTER NODES, and repeat the command")
)

// Transfer implements clustercmd.SlotTransferrer.
func (o *OpenSlots) Transfer(slot slots.Slot, source, target string) error {
	var err error
	for _, step := range []struct {
		name       openStep
		node, peer string
	}{
		{stepCheck, source, target}, {stepImport, target, source},
		{stepOffer, source, target}, {stepTake, target, source},
	} {
		if err == nil {
			_, err = o.ask(step.node, openRequest{Step: step.name, Slot: slot, Peer: step.peer}, stepLimit)
		}
	}
	if err != nil && !errors.Is(err, errSlotGone) { // another node may have finished the transfer
		return err
	}
	known := o.await(time.Now().Add(transferPatience), func(v *cluster.View) bool {
		owner := v.Table.Owner(slot)
		return owner != slots.NoNode && v.Table.Node(owner).ID == target && !v.Holds(slot)
	})
	if known {
		return nil
	}
	return cmp.Or(err, error(errNotConfirmed))
}

// await reports whether a published view has met a condition in time.
func (o *OpenSlots) await(end time.Time, met func(*cluster.View) bool) bool {
	for !met(o.view.Load()) {
		if time.Now().After(end) || !netx.Sleep(o.Stopping, takePoll/4) {
			return false
		}
	}
	return true
}

// change calls the state machine of a primary, and waits out the errors that end by themselves.
func (o *OpenSlots) change(f func(*cluster.Machine, time.Duration) error) error {
	for end := time.Now().Add(transferPatience); ; {
		err := o.Node.Do(func(m *cluster.Machine, now time.Duration) error {
			if o.Node.View().IsReplica() {
				return errSlotGone
			}
			return f(m, now)
		})
		if !cluster.IsTemporary(err) || time.Now().After(end) || !netx.Sleep(o.Stopping, takePoll) {
			return err
		}
	}
}

func (o *OpenSlots) countKeys(slot slots.Slot) (keys int) {
	o.Host.WithSlot(slot, func(x *core.Ctx, _ bool) { keys = x.KS.SlotSize(slot) })
	return keys
}

// CommittedKeys implements clustercmd.SlotTransferrer. A successor that lacked the deletion of the slot's earlier keys
// would take them for imported ones.
func (o *OpenSlots) CommittedKeys(slot slots.Slot) (int, error) {
	keys := o.countKeys(slot)
	if !o.Host.AwaitSlotCommit(slot, time.Now().Add(stepLimit)) {
		return 0, cluster.Error(errUncommitted)
	}
	return keys, nil
}

// checkEmpty returns an error unless this node owns a slot that it can give to the target without losing keys.
func (o *OpenSlots) checkEmpty(slot slots.Slot, target string) error {
	o.await(time.Now().Add(transferPatience), func(v *cluster.View) bool { return !v.Holds(slot) })
	t := o.view.Load().Table
	switch to := t.Migrating(slot); {
	case t.Owner(slot) != t.Myself():
		return errSlotGone
	case !o.Host.Serves():
		return errNoAnswer
	case to != slots.NoNode && t.Node(to).ID != target:
		return fmt.Errorf("ERR Slot %d is migrating to node %s. Finish that migration first", slot, t.Node(to).ID)
	case o.countKeys(slot) > 0:
		return fmt.Errorf("ERR Can't assign hashslot %d to a different node while its owner still holds keys for "+
			"this hash slot. Move them with MIGRATE first", slot)
	}
	return nil
}

// prepareImport brings the imported keys to the disk, because a restarted source deletes the copies in its files once
// the slot is gone. A failure of that does not refuse the slot, because the keys have moved.
func (o *OpenSlots) prepareImport(slot slots.Slot, source string) error {
	t := o.view.Load().Table
	if t.Owner(slot) == t.Myself() {
		return errSlotGone
	}
	release, filesErr := o.Files.BeginImport(true)
	defer release()
	if t.Importing(slot) == slots.NoNode {
		if filesErr != nil {
			return filesErr
		}
		o.await(time.Now().Add(transferPatience), func(v *cluster.View) bool {
			return v.Hidden == nil || !v.Hidden.Has(slot)
		})
		keys, err := o.CommittedKeys(slot)
		if err == nil {
			err = o.change(func(m *cluster.Machine, now time.Duration) error {
				return m.SetSlotImporting(now, slot, source, keys)
			})
		}
		if err != nil {
			return err
		}
	}
	if filesErr == nil && o.countKeys(slot) > 0 {
		o.Host.AwaitCommit(time.Now().Add(takePatience))
	}
	return nil
}

// offer relies on this: a migrating slot that is empty gets no new keys.
func (o *OpenSlots) offer(slot slots.Slot, target string) error {
	if o.view.Load().Table.Migrating(slot) == slots.NoNode {
		err := o.change(func(m *cluster.Machine, now time.Duration) error {
			if t := o.Node.View().Table; t.Owner(slot) != t.Myself() {
				return errSlotGone
			}
			return m.SetSlotMigrating(now, slot, target)
		})
		if err != nil {
			return err
		}
	}
	if err := o.checkEmpty(slot, target); err != nil {
		return err
	}
	return o.change(func(m *cluster.Machine, now time.Duration) error { return m.OfferOpen(now, slot, target) })
}

func (o *OpenSlots) take(slot slots.Slot) error {
	defer o.Brake.MigrationStep()()
	if err := o.change(func(m *cluster.Machine, now time.Duration) error { return m.TakeOpen(now, slot) }); err != nil {
		return err
	}
	if !o.await(time.Now().Add(stepLimit), func(v *cluster.View) bool { return !v.Takes(slot) }) {
		return fmt.Errorf("ERR The transfer of slot %d was interrupted: %w", slot, errtext.ErrStopping)
	}
	if t := o.view.Load().Table; t.Owner(slot) != t.Myself() {
		return errNotConfirmed
	}
	return nil
}
