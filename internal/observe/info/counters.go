package info

import (
	"sync/atomic"

	"clusternode/keyspace"
	"clusternode/metrics"
)

// Counters are the node-wide statistics, which any goroutine may update. A counter that changes with every
// command belongs in WorkerStats instead, so that event loops do not share its cache line.
type Counters struct {
	// These fields describe the current state, and Reset keeps them.
	Clients            atomic.Int64 // connected clients, including replicas
	LinkedClients      atomic.Int64 // connections on proxy links, which Clients does not include
	BlockedWithTimeout atomic.Int64 // blocked clients that have a timeout
	WatchingClients    atomic.Int64 // clients with watched keys
	PeakMemory         metrics.Peak // the highest used_memory that INFO or cron has seen

	// Reset clears these fields.
	Accepted          atomic.Int64 // accepted connections
	Rejected          atomic.Int64 // rejected connections
	OutputDisconnects atomic.Int64 // clients closed by client-output-buffer-limit
	QueryDisconnects  atomic.Int64 // clients closed by client-query-buffer-limit
	UnexpectedErrors  atomic.Int64 // errors of commands from the primary or the AOF
	EvictedClients    atomic.Int64
	EvictedKeys       atomic.Int64 // not per worker, because INFO cannot read one that evicts in the background

	// The keyspace and the script cache never reset their counters, so INFO subtracts their values at the last Reset.
	housekeepingBase   atomic.Pointer[keyspace.HouseStats] // nil before the first Reset
	evictedScriptsBase atomic.Int64
}

// Reset implements CONFIG RESETSTAT. The arguments are the current counters of the keyspace and the script cache.
func (c *Counters) Reset(housekeeping keyspace.HouseStats, evictedScripts int64) {
	c.Accepted.Store(0)
	c.Rejected.Store(0)
	c.OutputDisconnects.Store(0)
	c.QueryDisconnects.Store(0)
	c.UnexpectedErrors.Store(0)
	c.EvictedClients.Store(0)
	c.EvictedKeys.Store(0)
	c.housekeepingBase.Store(&housekeeping)
	c.evictedScriptsBase.Store(evictedScripts)
}

// Housekeeping returns the counters of active expiration and defragmentation since the last Reset.
func (c *Counters) Housekeeping(ks *keyspace.Keyspace) keyspace.HouseStats {
	stats := ks.HouseStats()
	if base := c.housekeepingBase.Load(); base != nil {
		return stats.Since(*base)
	}
	return stats
}
