package server

import "time"

// watchdogHost implements watchdog.Host.
type watchdogHost struct{ s *Server }

func (h watchdogHost) LongScript() bool   { return h.s.scripting.hasLongScript() }
func (h watchdogHost) RefusePing(on bool) { h.s.deny(denyStalled, on) }
func (h watchdogHost) Ending() bool       { return h.s.life.leaving.underWay() || ended(h.s.life.stopping) }

func (h watchdogHost) LoopSteps() (steps []int64) {
	for _, l := range h.s.loops {
		steps = append(steps, l.busySince())
	}
	return steps
}

// SaveDue includes the AOF, whose first rewrite may be unfinished, and SAFE, which may refuse to exit.
func (h watchdogHost) SaveDue() bool {
	run := h.s.life.leaving.current()
	return run != nil && !ended(h.s.life.stopping) && (run.saves() || run.flags.Safe || h.s.cfg.Bool("appendonly"))
}

func (h watchdogHost) FlushAOF() {
	if w := h.s.aof.Current(); w != nil {
		w.Flush()
	}
}

func (h watchdogHost) Abandon(err error) {
	h.s.scripting.abandoned.Store(true) // memory may hold half of a command, so nothing may save it
	h.s.life.failure.CompareAndSwap(nil, &err)
	h.s.life.end()
	h.s.Close()
}

// stall returns why the node cannot execute commands, or "" if it can.
func (s *Server) stall() string {
	why := s.life.watchdog.Stall()
	if why != "" && s.diskWait() > time.Second { // an event loop may be writing the AOF itself
		why += ", and the disk does not complete a write"
	}
	return why
}

// diskWait returns how long the oldest running write or fsync of a data file or the log has taken, or 0.
func (s *Server) diskWait() time.Duration {
	return max(s.aof.DiskWait(), s.snaps.DiskWait(), s.log.DiskWait())
}

// logHangLimit is how long a write to the log file may take before health reports a hung disk. The cluster bus cannot
// report that, because it waits for the log too.
const logHangLimit = 5 * time.Second

// errStalled is the reply to PING during a stall, so that health checks and sentinels notice it.
const errStalled = "STALLED The node cannot execute commands. See its log for the cause."
