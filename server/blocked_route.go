package server

import (
	"clusternode/command"
	"clusternode/slots"
)

// routeWaiting returns the error that ends a client's wait after the slot table
// has changed, or "". As in Redis, only the slot counts: a missing key is what
// the client waits for, and is no reason for ASK while the slot is migrating.
func (w *worker) routeWaiting(b *blocking, slot slots.Slot) string {
	r := slots.Request{
		Slot: slot, Write: b.spec.Is(command.Write), Asking: b.asking,
		ReadOnly: b.readOnly, Fenced: !w.leases(),
	}
	return w.verdict(b.c, w.s.table.Load(), r, func() (existing, missing int) { return 1, 0 })
}
