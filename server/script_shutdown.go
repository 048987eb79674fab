package server

import (
	"time"

	"clusternode/internal/command/core"
	"clusternode/internal/command/errtext"
	"clusternode/internal/netx/pausing"
)

// A node that closes during a script abandons it: its writes stay in memory, but must
// reach no file, replica or client.

// shutDownDuringScript is SHUTDOWN NOSAVE without the global lock, which the script blocks.
func (s *Server) shutDownDuringScript() {
	s.log.Warning("User requested shutdown while a script is busy. Its writes are discarded.")
	s.snaps.FreezeFiles(true)
	s.repl.lost.ShutDown()
	s.net.listeners.Close() // before the connection that sent SHUTDOWN
	go s.Close()
}

// blockedByScript waits for the outcome of the shutdown. It reports true instead when a
// script becomes busy, or still runs after shutdown-timeout (with now, almost at once).
func (run *shutdownRun) blockedByScript(now bool) bool {
	s, t := run.s, &run.s.scripting
	limit := tickEvery
	if !now {
		limit = max(limit, time.Duration(s.cfg.Int("shutdown-timeout"))*time.Second)
	}
	for {
		select {
		case <-run.decided:
			return false
		case <-s.life.done:
			return false
		case <-*t.busy.Load():
			return true
		case <-time.After(limit):
		}
		t.mu.Lock()
		overdue := len(t.long) > 0 && s.sinceStart()-t.long[0].began >= int64(limit)
		t.mu.Unlock()
		if overdue {
			return true
		}
	}
}

// unitIsHeld reports whether the worker is about to start a tenant's script unit that a shutdown holds back.
func (w *worker) unitIsHeld() bool {
	t := &w.s.scripting
	return w.scripts.unit.budget.confined() && (t.tenantHold.Until.Load() != 0 || t.refusesTenants.Load())
}

// unitIsRefused is unitIsHeld for a unit that will not run on this node.
func (w *worker) unitIsRefused() bool {
	return w.scripts.unit.budget.confined() && w.s.scripting.refusesTenants.Load()
}

// releaseScripts ends the hold of awaitScripts, and lets the tenants' scripts run.
func (run *shutdownRun) releaseScripts() {
	run.s.scripting.refusesTenants.Store(false)
	run.s.scripting.tenantHold.Release(pausing.ForShutdown)
}

// refuseScripts ends the hold of awaitScripts, and tells the proxies to repeat the tenants' scripts.
func (run *shutdownRun) refuseScripts() {
	run.s.scripting.refusesTenants.Store(true)
	run.s.scripting.tenantHold.Release(pausing.ForShutdown)
}

// awaitScripts holds back the tenants' new scripts, and waits for their running ones and for other long scripts. The
// pause of a failover or of the shutdown would stop all writes for that time, and a failover might time out. It reports
// false if the shutdown was aborted.
func (run *shutdownRun) awaitScripts() bool {
	s, t := run.s, &run.s.scripting
	t.tenantHold.Hold(pausing.ForShutdown)
	now := s.sinceStart()
	run.metLongScript = t.runsSince(now)
	for t.runsSince(now) || t.tenantUnits.Load() > 0 {
		select {
		case <-time.After(replicaPoll):
		case <-run.abort:
			return false
		case <-s.life.stopping:
			return true
		}
	}
	return true
}

// abandonUnit discards the effects of the worker's unit, and returns the error that ends it.
func (w *worker) abandonUnit() error {
	w.s.scripting.abandoned.Store(true)
	w.scripts.unit.abandoned = true
	w.cx.Effects, w.cx.Ready = core.Effects{}, nil
	return errtext.ErrStopping
}
