package server

import (
	"clusternode/internal/command/core"
	"clusternode/slots"
)

// routeWaiting returns the error that ends a client's wait after the slot table
// has changed, or "". As in Redis, only the slot counts: a missing key is what
// the client waits for, and is no reason for ASK while the slot is migrating.
func (w *worker) routeWaiting(b *blocking, slot slots.Slot) string {
	r := slots.Request{
		Slot: slot, Write: b.spec.Is(core.Write), Asking: b.flags&core.ClientAsking != 0,
		ReadOnly: b.flags&core.ClientReadOnly != 0, Fenced: !w.leases(),
	}
	t, keys := w.s.table.Load(), func() (existing, missing int) { return 1, 0 }
	if v, to := t.Route(r, keys); v == slots.Moved || v == slots.Ask {
		// The wait is not claimed, so the client's flags must not be read.
		return b.kind.redirectError(v, slot, t.Node(to), b.c.Listener, b.flags)
	}
	return w.verdict(b.c, t, r, keys)
}
