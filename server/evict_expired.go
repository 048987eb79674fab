package server

import (
	"time"

	"clusternode/keyspace"
	"clusternode/slots"
)

// expiryMargin returns by how many bytes memory may exceed a limit while there may be expired data left. The margin
// is larger while that data is being freed, but still finite, because writes may add memory faster.
func expiryMargin(limit int64, freeing bool) int64 {
	if freeing {
		return limit / 8
	}
	return min(limit/16, 4<<20)
}

// freeExpired is worker.evict for expired data. EvictedNone means that live data has to go, or writes have to be refused.
func (e *evictors) freeExpired(t slots.Tenant, limit, now int64, spend time.Duration, locked bool) keyspace.EvictResult {
	e.last = e.ordinary
	var start time.Time
	freed := false
	for {
		result := e.last.Expire(t, now, locked)
		if result == keyspace.EvictedNone {
			return result
		}
		if !e.exceeds(t, limit) {
			return keyspace.EvictedOne
		}
		if start.IsZero() {
			start = time.Now()
		}
		freed = freed || result == keyspace.EvictedOne
		if _, contended := e.last.Contended(); contended {
			freed = false // a trickle from other slots must not raise the margin for as long as this one is locked
			break
		}
		if time.Since(start) > spend {
			break
		}
	}
	if !e.exceeds(t, limit+expiryMargin(limit, freed)) {
		return keyspace.EvictedLater
	}
	return keyspace.EvictedNone
}

// exceeds reports whether the memory of tenant t, or of the node if t is 0, is above a limit.
func (e *evictors) exceeds(t slots.Tenant, limit int64) bool {
	if t == 0 {
		return e.overBy(limit) > 0
	}
	return e.env.KS.TenantExceeds(t, limit)
}

// freeForTenant removes a tenant's expired data, and then evicts its keys if that was not enough.
func (w *worker) freeForTenant(t slots.Tenant, limit int64, spend time.Duration, locked bool) keyspace.EvictResult {
	if result := w.victims().freeExpired(t, limit, w.unixMillis(), spend, locked); result != keyspace.EvictedNone {
		return result
	}
	return w.evict(t, limit, spend, locked)
}
