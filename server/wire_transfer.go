package server

import (
	"time"

	"clusternode/internal/netx"
	"clusternode/slots"
)

// transferHost is the node as package transfer sees it.
type transferHost struct{ s *Server }

func (h transferHost) ClusterEnabled() bool { return h.s.bus != nil }

func (h transferHost) Dialer(timeout time.Duration, tlsSwitch string) netx.Dialer {
	return h.s.dialer(timeout, tlsSwitch)
}

func (h transferHost) LogHandshakeFailure(what string, err error) {
	h.s.tls.LogHandshakeFailure(what, err)
}
func (h transferHost) HoldWrites(set *slots.Set) func() { return h.s.slotMoves.holds.hold(set) }

// migrateExecutor implements transfer.Executor.
type migrateExecutor struct{ w *worker }

func (e migrateExecutor) InGate() bool { return e.w.inGate }

func (e migrateExecutor) Locked(set []slots.Slot, f func()) {
	w := e.w
	w.x.Enter()
	defer w.x.Leave()
	w.slots = append(w.slots[:0], set...)
	w.x.LockSlots(w.slots)
	w.tick()
	w.cx.Now = w.unixMillis()
	f()
	w.cx.Effects.EndUnit()
	w.unlock()
	w.slots = w.slots[:0]
}

func (e migrateExecutor) Unlocked(f func()) {
	w := e.w
	if w.inGate {
		f()
		return
	}
	w.unlock()
	w.x.Leave()
	f()
	w.x.Enter()
	w.x.LockSlots(w.slots)
}
