package cluster

import "time"

// A primary that starts again may have less than its replicas: what it had not written
// when it was killed, or everything, if its disk is new. If it served at once, the replicas
// would copy that, and writes that clients were told are safe would be gone. So it first
// hears from its replicas, and if one has more, it lets that one take over.

// comeback is the time between a primary's start and its service. The zero value is none.
type comeback struct {
	on     bool
	loaded time.Duration // when its data was there; 0: not yet
	asked  time.Duration // when a replica was asked to take over; 0: none was
	heir   string        // that replica
}

// comebackWait bounds the wait for replicas that say nothing.
func (c *Config) comebackWait() time.Duration { return min(c.NodeTimeout/2, 2*time.Second) }

// returning is the lease of a primary that does not know yet whether it may serve.
const returning = -1

// tickComeback ends the wait when nobody has more.
func (m *Machine) tickComeback() {
	b := &m.comeback
	switch {
	case !b.on:
		return
	case !m.self.voter():
		m.comeback = comeback{}
		return
	case m.data.Loading:
		return
	case b.loaded == 0:
		b.loaded = m.now
	}
	best, silent := m.richest()
	switch {
	case b.asked != 0 && m.now-b.asked < handoverTimeout:
		return
	case b.asked != 0:
		m.logf(LogWarning, "No replica has taken over: going on with the data that is here")
	case best != nil:
		m.logf(LogWarning, "Replica %s has newer data (offset %d, here %d): it shall take over", best.label(), best.pulse.offset.Load(), m.data.Offset)
		b.asked, b.heir = m.now, best.id
		m.tellHandover(best, handoverMessage{step: stepTake})
		return
	case silent && m.now-b.loaded < m.cfg.comebackWait():
		return
	}
	m.comeback = comeback{}
	m.dirtyState = true
}

// richest finds the replica with the newest data, if that is newer than the own. silent:
// there are some that have not said yet what they have.
func (m *Machine) richest() (best *node, silent bool) {
	for _, n := range m.order {
		if n.rec.Primary != m.self.id {
			continue
		}
		offset := n.pulse.offset.Load()
		if offset == 0 { // whoever had failed before this life may be starting, too
			silent = true
			continue
		}
		if n.link && m.hasMore(n) && (best == nil || m.laterData(n.history, offset, best.history, best.pulse.offset.Load())) {
			best = n
		}
	}
	return best, silent
}

// hasMore reports whether a replica has newer data than this node. That of a history which this node does not remember is not
// compared: the file may have been put here, to be restored.
func (m *Machine) hasMore(n *node) bool {
	d := &m.data
	switch {
	case d.Offset == 0:
		return true
	case n.history != d.History && (m.stage(n.history) == 0 || m.stage(d.History) == 0):
		return false
	}
	return m.laterData(n.history, n.pulse.offset.Load(), d.History, d.Offset)
}

// laterData compares two sets of data that this node's has been.
func (m *Machine) laterData(history uint32, offset int64, than uint32, thanOffset int64) bool {
	if history == than {
		return offset > thanOffset
	}
	return m.stage(history) > m.stage(than)
}
