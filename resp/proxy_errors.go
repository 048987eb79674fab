package resp

// Texts for clients of the proxy port.
const (
	// PinAdvice ends each error about something that a sharded database cannot do.
	PinAdvice = "To keep all keys on one shard, use a pinned database: select a number from cluster-pinned-from upwards"
	// ErrProxyCrossSlot replaces ErrCrossSlot.
	ErrProxyCrossSlot = ErrCrossSlot + ". " + PinAdvice
)
