package watchdog

import (
	"fmt"
	"time"

	"clusternode/keyspace"
	"clusternode/slots"
)

// longestCommand is for how long a running command may hold a slot. A command that is slower
// cannot be told from one that never ends.
const longestCommand = time.Minute

const gateHeld = "the global lock is not released"

// sample is one observation of a node.
type sample struct {
	keyspace.Standstill
	loopFor time.Duration // the longest time that an event loop has spent on one step
	script  bool          // a long script runs or waits
	fileIO  bool          // a file is saved or loaded under the global lock
}

func (s *sample) longest() time.Duration { return max(s.SlotFor, s.GateFor, s.loopFor) }

// judge decides from a series of samples whether a node is stalled.
type judge struct {
	idle     time.Duration // since an executor was seen at work
	noScript time.Duration // since that work may have been a script
	noFileIO time.Duration
	stall    string
}

// next takes a sample that follows the last one by step. It returns why the node is stalled, or "".
func (j *judge) next(s sample, step, limit time.Duration) string {
	count := func(d *time.Duration, reset bool) {
		if *d += step; reset {
			*d = 0
		}
	}
	count(&j.idle, s.Working)
	count(&j.noScript, s.Working && s.script)
	count(&j.noFileIO, s.fileIO)
	// A lock that blocks only some commands may belong to a slow command or a script.
	abandoned := func(d time.Duration) bool {
		return min(d, j.idle) >= limit || min(d, j.noScript, j.noFileIO) >= max(limit, longestCommand)
	}
	switch {
	case j.stall != "" && s.longest() >= limit: // other work does not end a stall
	case s.GateRaised && min(s.GateFor, j.noFileIO) >= limit:
		j.stall = gateHeld
	case !s.GateRaised && min(s.loopFor, j.noFileIO) >= limit:
		j.stall = "an event loop is blocked"
	case abandoned(s.SlotFor) && s.Slot < slots.Count:
		j.stall = fmt.Sprintf("the lock of slot %d is not released", s.Slot)
	case abandoned(s.SlotFor):
		j.stall = "the lock of scripts is not released"
	case abandoned(s.GateFor):
		j.stall = "the global lock is not granted"
	default:
		j.stall = ""
	}
	return j.stall
}

// blocksAll reports whether one command has kept all others out for so long that the node should stop answering
// heartbeats. The other nodes then wait a whole node timeout, so a shorter block causes no failover.
func (j *judge) blocksAll(s sample, nodeTimeout time.Duration) bool {
	return s.GateRaised && min(s.GateFor, j.noFileIO) >= max(nodeTimeout/4, minLimit-nodeTimeout)
}

// ending decides when the shutdown of a stalled node is abandoned.
type ending struct {
	stalled time.Duration // for how long the node has been both stalled and shutting down
	idle    time.Duration // since a command, save or load was seen at work
}

// overdue takes a sample that follows the last one by step. While there is data to save, only a deadlock ends the wait.
func (e *ending) overdue(saveDue, working bool, step, timeout time.Duration) bool {
	e.stalled += step
	if e.idle += step; working {
		e.idle = 0
	}
	if saveDue {
		return e.idle > max(timeout, minLimit) // one sample may find a working command at a mutex
	}
	return e.stalled > timeout
}
