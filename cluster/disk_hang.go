package cluster

import (
	"slices"
	"time"

	"clusternode/internal/control/successor"
)

// A primary whose disk hangs still has its lease, but it can save neither writes nor a new in-sync set, and its messages
// wait in a Backlog. It steps down by stopping its heartbeats, so that the usual election replaces it without its disk.
// It still handles other messages and feeds its replicas, so it loses no write and learns of its successor.
//
// A primary does the same if it keeps refusing writes because of a disk error, such as a full disk. Without the
// autopilot, that needs a synchronous shard, and a failed RDB save does not count: the node would exit as a replica,
// see replica-ignore-disk-write-errors.

// hangState is a node's state while a write to its disk takes long or fails. It is not saved.
type hangState struct {
	waited      time.Duration // see Data.DiskWait
	failsSince  time.Duration // since when refusesWrites holds; 0: it does not
	lastWrite   int64         // its offset when the disk began to hang or to fail
	silentUntil time.Duration // it sends no heartbeats until then
	retryAt     time.Duration // when it may step down again
}

// hangLimit is how long a write or an fsync may take before the disk counts as hung.
func (c *Config) hangLimit() time.Duration { return max(2*c.NodeTimeout, 5*time.Second) }

func (c *core) diskHangs() bool { return c.saving.hang.waited > c.cfg.hangLimit() }

// diskUnusable is what heartbeats say about the disk. They say so before the limit: if storage that several nodes share
// hangs, a primary then knows in time that no replica can take over.
func (c *core) diskUnusable() bool {
	return c.self.diskFailedAt != 0 || c.saving.hang.waited > c.cfg.hangLimit()/2
}

// refusesWrites reports whether a disk error keeps this node from accepting writes, and is a reason to step down. Its
// heartbeats then call it ineligible. They do not call its disk unusable, because it may still be able to save a vote.
func (h *hangState) refusesWrites() bool { return h.failsSince != 0 }

func (h *hangState) trackError(now time.Duration, fails bool) {
	if !fails {
		h.failsSince = 0
	} else if h.failsSince == 0 {
		h.failsSince = now
	}
}

func (c *core) steppingDown() bool { return c.now < c.saving.hang.silentUntil }

func (m *Machine) tickDiskHang() {
	h, hung := &m.saving.hang, m.diskHangs()
	h.waited = m.data.DiskWait
	if m.diskHangs() != hung {
		m.dirty.view = true
	}
	if !hung && !h.refusesWrites() || m.recovery.on { // its data is not final until restart recovery ends
		h.lastWrite = m.data.Offset
	}
	stopsSync := m.sync.shardSync().on() && (m.data.DiskError || m.sync.waitsFor == waitsForDisk)
	h.trackError(m.now, stopsSync || m.doc.piloted() && m.self.owner() && m.self.copy.refusesWrites)
	// The successor must be able to accept writes without this node, which may be unable to rejoin the in-sync set.
	set := &m.self.rec.sync
	stepsDownForError := h.refusesWrites() && m.now-h.failsSince > m.cfg.hangLimit()
	if stepsDownForError && set.on() && m.cfg.MinInSyncReplicas > 0 {
		replicas := slices.DeleteFunc(withoutID(set.members.all(), m.self.id), m.sync.unresponsive)
		stepsDownForError = !set.pending && len(replicas)-1 >= m.cfg.MinInSyncReplicas
	}
	hasSuccessor := func() bool {
		n, current := m.nextPrimary()
		// During restart recovery, only the replica that it has chosen is known to have enough.
		if !current || m.recovery.on && n.id != m.recovery.successor || !n.stands() || n.impairment() != successor.Fit {
			return false
		}
		return set.on() || n.pulse.offset.Load() >= h.lastWrite
	}
	votes := func(n *node) bool {
		mayStepDownToo := !m.diskHangs() && n.owner() && n.copy.ineligible
		return n != m.self && m.connected(n) && n.canVote() && !mayStepDownToo
	}
	switch {
	case !m.diskHangs() && !stepsDownForError, !m.self.owner():
		h.silentUntil, h.retryAt = 0, 0
	case !hasSuccessor() || !m.quorate(votes, nil):
		h.silentUntil = 0
	case m.now >= h.retryAt:
		if m.diskHangs() {
			m.logf(LogWarning, "The disk has not completed a write for %d seconds: stepping down, so that a replica takes over", h.waited/time.Second)
		} else {
			m.logf(LogWarning, "Writes have been refused for %d seconds because of a disk error: stepping down, so that a replica takes over", (m.now-h.failsSince)/time.Second)
		}
		h.silentUntil = m.now + 2*m.cfg.NodeTimeout + slowest
		h.retryAt = h.silentUntil + 2*m.cfg.hangLimit() // if no replica is elected, it serves for most of the time
	}
}
