package transfer

import (
	"time"

	"clusternode/cluster"
	"clusternode/internal/command/core"
	"clusternode/internal/netx"
	"clusternode/internal/sys/chans"
	"clusternode/slots"
)

// A MIGRATE out of a migrating slot of a synchronous shard is guarded. Writes to the slot wait for it, and it sends
// only committed values. So any copy that it leaves behind equals the key, also on a successor. See open_settle.go.

const errUncommitted = "NOREPLICAS The in-sync replicas have not confirmed the last write to the slot in time"

// slotGuard is the state of a guarded MIGRATE.
type slotGuard struct {
	slot       slots.Slot
	promotions uint64
	release    func()
	doubtful   bool // the target may have a copy of a key that is still here, now or later
}

// beginGuard sets m.guard if the command needs one. It returns an error that ends the command.
func (m *migration) beginGuard() (problem string) {
	o := m.s.open
	if o == nil || m.call.Copy || len(m.keys) == 0 {
		return ""
	}
	slot, v := m.keys[0].key.Slot, o.view.Load()
	if v.SyncMigrationTarget(slot) == "" {
		return ""
	}
	patience := m.call.Timeout
	if m.w.InGate() {
		patience = 0
	}
	release, ok := o.guard(slot, time.After(patience))
	if !ok {
		return errAnotherMove
	}
	if o.Unsettled(slot) { // since the command was routed
		release()
		return ErrUnsettled
	}
	m.guard = &slotGuard{slot: slot, promotions: v.Promotions, release: release}
	return ""
}

// endGuard keeps the slot frozen for good if the node stops before the slot is unsettled.
func (m *migration) endGuard() {
	g, o := m.guard, m.s.open
	if g == nil {
		return
	}
	if g.doubtful {
		applied := false
		_ = o.Node.Do(func(mach *cluster.Machine, _ time.Duration) error {
			mach.Unsettle(g.slot)
			applied = true
			return nil
		}) // an error of the disk does not undo it
		if chans.IsClosed(o.Stopping) || !applied {
			return
		}
	}
	g.release()
}

// awaitCommitted waits until the values to send are committed. No acknowledgement can arrive under the gate.
func (m *migration) awaitCommitted() (problem string) {
	if m.guard == nil || m.w.InGate() || m.s.open.Host.AwaitSlotCommit(m.guard.slot, time.Now().Add(m.call.Timeout)) {
		return ""
	}
	return errUncommitted
}

// refusesToSend reports whether this node may have been replaced since the command began.
func (m *migration) refusesToSend() bool {
	return m.guard != nil && !m.s.open.maySend(m.guard.slot, m.guard.promotions)
}

// doubt is called when the command may leave a key on both sides.
func (m *migration) doubt() {
	if m.guard != nil {
		m.guard.doubtful = true
	}
}

// appendDeletion has the target delete a key that it has received from this command.
func (m *migration) appendDeletion(k *movingKey) {
	if m.guard != nil { // the target's fence stops only RESTORE-ASKING
		m.out = core.AppendExpiredRestore(m.out, k.key.Bytes)
		m.replies = append(m.replies, -1)
		return
	}
	if m.s.host.ClusterEnabled() {
		m.out = netx.AppendCommand(m.out, "ASKING")
		m.replies = append(m.replies, -1)
	}
	m.out = netx.AppendCommand(m.out, "DEL", string(k.key.Bytes))
	m.replies = append(m.replies, -1)
}
