package core

import (
	"sync/atomic"
	"unsafe"

	"clusternode/slots"
)

// slotCharges is the usage that arises without the slot's lock: that of blocked commands, shard messages and
// replication. CLUSTER SLOT-STATS adds it to Env.Usage.
type slotCharges [slots.Count]struct{ cpu, netIn, netOut atomic.Int64 }

// CountSlotUsage starts or ends the counting. Calls must not overlap.
func (e *Env) CountSlotUsage(on bool) {
	switch {
	case !on:
		e.Usage.Store(nil)
		e.charges.Store(nil)
	case e.Usage.Load() == nil:
		e.charges.Store(new(slotCharges))
		e.Usage.Store(new(SlotUsages))
	}
}

// SlotUsageBytes is the memory that the counting takes.
func (e *Env) SlotUsageBytes() int64 {
	if e.Usage.Load() == nil {
		return 0
	}
	return int64(unsafe.Sizeof(SlotUsages{}) + unsafe.Sizeof(slotCharges{}))
}

// ChargeSlot adds to the usage of a slot, if that is counted. It needs no lock.
func (e *Env) ChargeSlot(s slots.Slot, u SlotUsage) {
	if t := e.charges.Load(); t != nil {
		t[s].cpu.Add(u.CPU)
		t[s].netIn.Add(u.NetIn)
		t[s].netOut.Add(u.NetOut)
	}
}

// ResetSlotUsage zeroes the usage of a slot. The caller holds its lock or the gate.
func (e *Env) ResetSlotUsage(s slots.Slot) {
	if u := e.Usage.Load(); u != nil {
		u[s] = SlotUsage{}
	}
	if t := e.charges.Load(); t != nil {
		t[s].cpu.Store(0)
		t[s].netIn.Store(0)
		t[s].netOut.Store(0)
	}
}

// UsageWithCharges adds what ChargeSlot has counted for s to u.
func UsageWithCharges(e *Env, s slots.Slot, u SlotUsage) SlotUsage {
	if t := e.charges.Load(); t != nil {
		u.CPU += t[s].cpu.Load()
		u.NetIn += t[s].netIn.Load()
		u.NetOut += t[s].netOut.Load()
	}
	return u
}

// SlotCPU is the nanoseconds that commands have spent on a slot, or 0 if that is not counted. The caller has locked the slot.
func (e *Env) SlotCPU(s slots.Slot) int64 {
	if usage := e.Usage.Load(); usage != nil {
		return UsageWithCharges(e, s, usage[s]).CPU
	}
	return 0
}

// SlotBytes is the memory of a slot's keys, as CLUSTER SLOT-STATS estimates it. The caller has locked the slot.
func (e *Env) SlotBytes(s slots.Slot) (bytes int64) {
	for _, p := range e.KS.SlotParts(s) {
		bytes += p.Bytes()
	}
	return bytes
}

// SlotUsage is what commands on the keys of a slot have cost since the node
// began to count (cluster-slot-stats-enabled) or CONFIG RESETSTAT.
type SlotUsage struct {
	CPU    int64 // time in handlers, nanoseconds
	NetIn  int64 // bytes of the requests, as RESP
	NetOut int64 // bytes of the replies, shard messages and replication
}

// SlotUsages has the usage of every slot. Each is guarded by its slot's lock.
type SlotUsages [slots.Count]SlotUsage
