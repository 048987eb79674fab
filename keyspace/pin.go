package keyspace

// A gate request stops all executors and then waits for the slowest. If that one runs a
// long command, the whole node would stall. So such an executor pins itself. While there
// are pins, gate requests wait without stopping anybody, and hold back new long work so
// that they do not starve.
//
// A pinned executor may leave the keyspace while it holds slots: only ExclusivePinned can
// stop the world then, and its caller needs every slot first.

// Pin marks an entered executor as running long work, until Unpin. A gate request that is
// already waiting for it withdraws.
func (x *Executor) Pin() {
	x.pinned = true
	x.g.pins.Add(1)
	select {
	case x.g.left <- struct{}{}:
	default:
	}
}

// PinAfterGate is Pin for work that has not begun: waiting gate requests go first. The
// executor holds no slot. It reports false, without a pin, if cancel is closed meanwhile.
func (x *Executor) PinAfterGate(cancel <-chan struct{}) bool {
	if served := x.g.served.Load(); served != nil && !x.await(*served, cancel) {
		return false
	}
	x.Pin()
	return true
}

// await leaves the keyspace until an event arrives or cancel is closed.
func (x *Executor) await(event, cancel <-chan struct{}) (arrived bool) {
	x.Leave()
	defer x.Enter()
	select {
	case <-event:
		return true
	case <-cancel:
		return false
	}
}

// Pinned reports whether the executor is pinned.
func (x *Executor) Pinned() bool { return x.pinned }

// Unpin removes the executor's pin, if it has one. It holds no slot.
func (x *Executor) Unpin() {
	if !x.pinned {
		return
	}
	x.pinned = false
	if g := x.g; g.pins.Add(-1) == 0 && g.served.Load() != nil {
		g.mu.Lock()
		g.open.Broadcast()
		g.mu.Unlock()
	}
}

// GateWanted reports whether a gate request waits for pinned executors.
func (ks *Keyspace) GateWanted() bool { return ks.gate.served.Load() != nil }

// TryExclusive is Exclusive for an entered executor that must not wait for long work. It
// reports false, without calling f, if an executor is pinned.
func (x *Executor) TryExclusive(f func()) bool {
	x.Leave()
	defer x.Enter()
	return x.g.try(f, false)
}

// ExclusivePinned is Exclusive for a pinned, entered executor that holds every slot, so
// that no other one is in the middle of a change. It goes ahead of other requests.
func (x *Executor) ExclusivePinned(f func()) {
	x.Leave()
	defer x.Enter()
	x.g.try(f, true)
}

// AfterPins calls try whenever no executor is pinned, until it reports true. New long
// work is held back meanwhile. The caller has not entered the keyspace.
func (ks *Keyspace) AfterPins(try func() bool) { ks.gate.afterPins(try) }

func (g *gate) afterPins(try func() bool) {
	g.mu.Lock()
	if g.requests++; g.requests == 1 {
		served := make(chan struct{})
		g.served.Store(&served)
	}
	for done := false; !done; {
		for g.pins.Load() > 0 {
			g.open.Wait()
		}
		g.mu.Unlock()
		done = try()
		g.mu.Lock()
	}
	if g.requests--; g.requests == 0 {
		close(*g.served.Swap(nil))
	}
	g.mu.Unlock()
}
