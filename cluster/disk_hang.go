package cluster

import "time"

// A primary whose disk hangs still has its lease, but it can save neither writes nor a new in-sync set, and its messages
// wait in a Backlog. It steps down by stopping its heartbeats, so that the usual election replaces it without its disk.
// It still handles other messages and feeds its replicas, so it loses no write and learns of its successor.

// hangState is a node's state while a write to its disk takes long. It is not saved.
type hangState struct {
	waited      time.Duration // see Data.DiskWait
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

func (c *core) steppingDown() bool { return c.now < c.saving.hang.silentUntil }

func (m *Machine) tickDiskHang() {
	h, hung := &m.saving.hang, m.diskHangs()
	h.waited = m.data.DiskWait
	if m.diskHangs() != hung {
		m.dirty.view = true
	}
	successor := func(n *node) bool {
		current := !n.copy.fromFiles && n.history == m.data.History
		return current && n.stands() && m.sync.mayReplace(n.incarnation(), m.self)
	}
	votes := func(n *node) bool { return n != m.self && m.connected(n) && n.canVote() }
	switch {
	case !m.diskHangs() || !m.self.owner() || m.recovery.on:
		h.silentUntil, h.retryAt = 0, 0
	case !m.copies().anyReplica(m.self, successor) || !m.quorate(votes, nil):
		h.silentUntil = 0
	case m.now >= h.retryAt:
		m.logf(LogWarning, "The disk has not completed a write for %d seconds: stepping down, so that a replica takes over", h.waited/time.Second)
		h.silentUntil = m.now + 2*m.cfg.NodeTimeout + slowest
		h.retryAt = h.silentUntil + 2*m.cfg.hangLimit() // if no replica is elected, it serves for most of the time
	}
}
