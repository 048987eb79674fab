package keyspace

import (
	"math/bits"

	"clusternode/slots"
)

// Expiration reads only the keys around those that have expired. INFO's avg_ttl and
// expired_stale_perc therefore come from a separate sample, which is taken about once a second.

const (
	sliceBuckets = 16      // per hold of a slot lock
	sampleKeys   = 32      // per database
	sampleSlices = 32      // per database, at most
	sampleWork   = 8192    // for all databases; the others have their turn in the next sample
	maxTTL       = 1 << 45 // a millennium in milliseconds, so that sums do not overflow
)

// tablePoint is the position of a walk over some slots of a database.
type tablePoint struct {
	slot   int
	prefix uint64
}

// seek moves on to a slot of the set, and wraps around. It reports false if the set is empty.
func (at *tablePoint) seek(set *slotBits) (slots.Slot, bool) {
	i := set.next(at.slot)
	if i == slots.Count {
		i = set.next(0)
	}
	if i != at.slot {
		*at = tablePoint{slot: i}
	}
	return slots.Slot(i), i < slots.Count
}

// advance moves to a prefix that Part.slice has returned.
func (at *tablePoint) advance(prefix uint64) {
	at.prefix = prefix
	if prefix == prefixEnd {
		*at = tablePoint{slot: at.slot + 1}
	}
}

type ttlSample struct {
	live, stale int64 // keys
	sum         int64 // of the TTLs of the live keys
	work        int
}

func (n *ttlSample) add(e Entry, now int64) {
	n.work++
	switch {
	case !e.HasExpire():
	case e.ExpireAt() < now:
		n.stale++
	default:
		n.live++
		n.sum += min(e.ExpireAt()-now, maxTTL)
	}
}

// sampleTTLs updates the estimates of the average TTLs and of the share of expired keys.
func (h *housekeeper) sampleTTLs(x *Executor, now int64) {
	var keys, stale float64
	work := 0
	for db, d := range h.ks.dbs.around(h.expiry.sampleDB) {
		if work >= sampleWork {
			break
		}
		h.expiry.sampleDB = db + 1
		if d.volatile.next(0) == slots.Count {
			d.expiry.avgTTL.Store(0)
			continue
		}
		expires := d.expires()
		n := h.sampleDB(x, d, now, min(expires, sampleKeys))
		work += n.work
		if n.live+n.stale > 0 {
			keys += float64(expires)
			stale += float64(expires*n.stale) / float64(n.live+n.stale)
		}
		if n.live > 0 {
			average := n.sum / n.live
			if was := d.expiry.avgTTL.Load(); was != 0 && n.live+n.stale < expires {
				average = (3*was + average) / 4
			}
			d.expiry.avgTTL.Store(average)
		}
	}
	share := int64(1e6 * stale / max(keys, 1))
	h.work.stale.Store((h.work.stale.Load() + share) / 2)
}

func (h *housekeeper) sampleDB(x *Executor, d *database, now, keys int64) (n ttlSample) {
	at := &d.expiry.sample
	for i := 0; i < sampleSlices && n.live+n.stale < keys; i++ {
		n.work += rangeWork
		s, ok := at.seek(&d.volatile)
		if !ok || !h.lockPart(x, d, s) {
			at.advance(prefixEnd)
			break
		}
		p := d.part(s)
		at.advance(p.slice(at.prefix, sliceBuckets, func(_ view, b *bucket, places uint32) {
			n.work++
			for places &= b.volatile(); places != 0; places &= places - 1 {
				n.add(Entry{p.arena.At(b.refs[bits.TrailingZeros32(places)])}, now)
			}
		}))
		h.unlockPart(s)
	}
	return n
}
