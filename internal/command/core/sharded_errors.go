package core

import "clusternode/resp"

// The errors of a sharded database extend the released texts of package resp, because a tenant cannot select a pinned
// database.
const (
	// OrPinnedTenant follows resp.PinAdvice.
	OrPinnedTenant = ", or use a pinned tenant"
	// PinAdvice ends each error about something that a sharded database cannot do.
	PinAdvice = resp.PinAdvice + OrPinnedTenant
	// ErrShardedCrossSlot replaces resp.ErrCrossSlot on the proxy port.
	ErrShardedCrossSlot = resp.ErrProxyCrossSlot + OrPinnedTenant
	// ErrSplitWrite refuses a write that the proxy would split if the operator had chosen that.
	ErrSplitWrite = ErrShardedCrossSlot +
		". To split such writes by slot, which is not atomic, " +
		"set proxy-split-writes yes on all nodes, or use a sharded tenant"
)
