package keyspace

import (
	"sync/atomic"

	"clusternode/slots"
)

// slotSizes has a number of keys for each slot.
type slotSizes [slots.Count]atomic.Uint32

// ExpectKeys announces that a slot of database 0 will soon have n keys. A segment that has to grow then takes its final
// size at once, which saves rehashing its keys at each step. Nothing is allocated before the keys come, and no segment
// exceeds its usual maximum. An n of 0 withdraws the announcement. The caller needs no lock.
func (ks *Keyspace) ExpectKeys(s slots.Slot, n uint32) {
	if ks.expected.Load() == nil {
		if n == 0 {
			return
		}
		ks.expected.CompareAndSwap(nil, new(slotSizes))
	}
	ks.expected.Load()[s].Store(n)
}

// expectedBuckets is the size that ExpectKeys implies for a segment of the given depth, or 0.
func (p *Part) expectedBuckets(depth uint8) int {
	ks := p.db.ks
	sizes := ks.expected.Load()
	if sizes == nil || p.db != ks.dbs.get(0) {
		return 0
	}
	const keysPerBucket = fullPer - 1 // the average of tables that grow in steps
	n := uint64(sizes[p.slot].Load() >> depth)
	return int(min((n+keysPerBucket-1)/keysPerBucket, maxBuckets))
}
