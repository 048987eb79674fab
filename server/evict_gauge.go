package server

import "clusternode/keyspace"

// estimateFrom is the smallest limit that several event loops check with an estimate.
const estimateFrom = 64 << 20

// memoryGauge measures the memory that counts toward maxmemory. It is constant.
type memoryGauge struct {
	ks           *keyspace.Keyspace
	outside      func() int64 // what counts besides the keyspace
	severalLoops bool
}

// over returns by how many bytes a limit is exceeded, which is negative if there is room.
//
// It is usedMemory less uncountedMemory, but memory that is freed between those two would count and cause
// an eviction. Hence it reads the pending bytes first, and never adds the buffers of replicas.
func (g *memoryGauge) over(limit int64, estimate bool) int64 {
	over := -g.ks.PendingFree() - limit
	if estimate {
		over += g.ks.EstimatedMemory()
	} else {
		over += g.ks.UsedMemory()
	}
	return over + g.outside()
}

// roughlyOver is over for the decision to evict. A command is refused only after an exact measurement.
func (g *memoryGauge) roughlyOver(limit int64) int64 {
	return g.over(limit, g.severalLoops && limit >= estimateFrom)
}
