package server

import "clusternode/command"

// placeExclusive runs a command under the global lock. While a long command runs, a loop
// parks the connection instead of waiting for the lock.
func (w *worker) placeExclusive(c *conn, spec *command.Spec) (v verdict) {
	w.slots = w.slots[:0]
	run := func() {
		w.cx.Now = w.unixMillis()
		v = w.checked(c, spec)
		w.saveIfFlushed()
	}
	if w.l == nil {
		w.exclusive(run)
	} else if !w.x.TryExclusive(func() { w.underGate(run); w.appendEffects() }) {
		c.parked = parkSlot
		w.s.resumeAfterPins(w.l, c)
		return setAside
	}
	w.serveDeferred(c)
	return v
}

// resumeAfterPins resumes a parked connection when no long command runs. New ones are
// held back until its loop has tried again.
func (s *Server) resumeAfterPins(l *loop, c *conn) {
	s.tasks.Go(func() {
		s.ks.AfterPins(func() bool {
			l.post(message{kind: messageResume, c: c})
			s.onLoop(nil, l, func() {})
			return true
		})
	})
}

// mustPrepareLong reports whether a long command could not just run here: a loop has to
// offload it, and a pooled worker has to pin itself first. Commands that scan or block
// let the global lock through by themselves.
func (w *worker) mustPrepareLong(spec *command.Spec) bool {
	return !w.inGate && (w.l != nil || !w.repl.applies && !w.x.Pinned() && spec.Lock == command.LockKeys && !spec.Blocks)
}

// placeLong runs a command that checked has found too long.
func (w *worker) placeLong(c *conn, spec *command.Spec, args [][]byte) verdict {
	if w.l != nil {
		w.offload(c, args)
		return finished
	}
	if !w.s.scripting.pin(w.x, w.s.scripting.tenants.Of(&c.Client), w.busySignal(spec)) {
		return w.rejectBusy(c, spec)
	}
	defer w.x.Unpin()
	return w.place(c, spec, args)
}
