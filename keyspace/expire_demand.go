package keyspace

import (
	"math"

	"clusternode/slots"
)

// The limits of one call of Evictor.Expire.
const (
	demandWork  = visitWork / 4
	demandSlots = 64 // that are locked, in each database
)

// Expire removes a little expired data of tenant t, or of any database if t is 0. Call it before Evict,
// whose other arguments it shares. The removals are reported and counted as active expiration, and none
// happens while that is off or held.
//
// The result is EvictedOne if data was removed, and EvictedNone if none has expired. It is EvictedLater
// if another call may find some; Contended then says whether that needs a slot that is locked.
func (v *Evictor) Expire(t slots.Tenant, now int64, alone bool) EvictResult {
	if !v.ks.house.expiry.dueBefore(now) {
		return EvictedNone
	}
	v.alone, v.contended = alone, -1
	var buf [slots.TenantDatabases * int(deadlineKinds)]*deadlineIndex
	indexes := v.ks.dueIndexes(buf[:0], t, now)
	result := v.expireAny(indexes, now)
	if t == 0 && len(indexes) == len(buf) && result == EvictedNone { // only hidden slots are due in the first databases
		return v.expireAny(v.ks.house.expiry.appendDue(nil, now, math.MaxInt), now)
	}
	return result
}

// expireAny visits the first due slot that it can lock.
func (v *Evictor) expireAny(indexes []*deadlineIndex, now int64) EvictResult {
	result := EvictedNone
	for _, index := range indexes {
		tries := 0
		for s := range index.dueSlots(now) {
			if v.lock(s) {
				return v.expireAndUnlock(index, s, now)
			}
			result = EvictedLater
			if tries++; tries == demandSlots {
				break
			}
		}
	}
	return result
}

func (v *Evictor) expireAndUnlock(index *deadlineIndex, s slots.Slot, now int64) EvictResult {
	defer v.unlock(s)
	v.contended = -1
	if !v.ks.house.expiry.allows(index.kind) || v.ks.hides(int(s)) {
		return EvictedLater // the next call skips this slot
	}
	work := visit{p: index.db.part(s), kind: index.kind, now: now, budget: demandWork}
	work.run()
	if work.keys+work.elements == 0 {
		return EvictedLater
	}
	return EvictedOne
}

// dueIndexes fills an empty list with indexes whose bound is before now: those of a tenant, or any if t is 0.
func (ks *Keyspace) dueIndexes(list []*deadlineIndex, t slots.Tenant, now int64) []*deadlineIndex {
	a := &ks.house.expiry
	if t == 0 {
		return a.appendDue(list, now, cap(list))
	}
	for db := range slots.TenantDatabases {
		d := ks.dbs.get(t.DB(db))
		if d == nil {
			continue
		}
		for kind := range deadlineKinds {
			if index := d.expiry.indexes[kind].Load(); index != nil && index.due.Load() < now && a.allows(kind) {
				list = append(list, index)
			}
		}
	}
	return list
}
