package cluster

// maxLeap is how far above all epochs that this node knew when its life began another one may be, and smallLeap how far
// above those that it knows now. Each election and each slot that moves takes one epoch; who is further ahead has a damaged
// nodes.conf or lies. To believe it would leave the cluster no epochs to count on.
const (
	maxLeap   = 1 << 40
	smallLeap = 1 << 16
)

// epochs are this node's epochs besides its configEpoch, which is in its record.
type epochs struct {
	current  uint64 // currentEpoch
	lastVote uint64 // lastVoteEpoch
	first    uint64 // currentEpoch when this incarnation began
	pending  pendingEpoch
}

func (c *core) leaps(epoch uint64) bool {
	return epoch > c.epochs.current+smallLeap && epoch > c.epochs.first+maxLeap
}

// contain makes nothing of a configEpoch that cannot be. The log hears of it once: what the node
// announces goes on changing.
func (m *Machine) contain(n *node, rec *Record) {
	leaps := m.leaps(rec.ConfigEpoch)
	if leaps {
		if !n.leaps {
			m.logf(LogWarning, "Node %s claims its slots with an implausibly high configEpoch %d, which is treated as 0. Run CLUSTER RESET HARD on that node.", n.label(), rec.ConfigEpoch)
		}
		rec.ConfigEpoch = 0
		m.counters.leaps.Add(1)
	}
	n.leaps = leaps
}

// sawEpoch takes a currentEpoch or configEpoch of another node.
func (c *core) sawEpoch(epoch uint64) {
	if epoch > c.epochs.current && !c.leaps(epoch) {
		c.epochs.current = epoch
		c.dirty.view = true
		c.save(false)
	}
}

// setConfigEpoch gives this node a configEpoch. It is on disk before anybody
// hears of it: the same epoch must never be used again after a crash.
func (c *core) setConfigEpoch(epoch uint64) {
	c.self.rec.ConfigEpoch, c.self.rec.fence.provisional = epoch, 0
	c.dirty.record, c.dirty.claims, c.dirty.view = true, true, true
	c.save(true)
}

// newConfigEpoch takes the next free epoch for this node without a vote.
func (m *Machine) newConfigEpoch() {
	m.epochs.current = min(m.epochs.current+1, maxEpoch)
	m.setProvisionalEpoch(m.epochs.current)
}

// bumpEpoch gives the node the greatest configEpoch of all, if it has not got
// it already, and reports whether it had to change. A tie is not enough: if the
// other primary has failed, it never resolves the collision.
func (m *Machine) bumpEpoch() bool {
	greatest, tied := m.epochs.current, false
	for _, n := range m.order {
		greatest = max(greatest, n.epoch())
		tied = tied || m.tiedWith(n)
	}
	leads := m.self.epoch() != 0 && m.self.epoch() == greatest && !tied
	if leads || m.migration.moving() {
		return false
	}
	m.epochs.current = greatest
	m.newConfigEpoch()
	m.logf(LogNotice, "New configEpoch set to %d", m.self.epoch())
	return true
}

// tiedWith reports whether another primary has this node's configEpoch.
func (m *Machine) tiedWith(n *node) bool {
	return n != m.self && n.primary() && n.epoch() == m.self.epoch()
}

// canBump reports the error that keeps this node from a greater configEpoch now.
func (m *Machine) canBump() error {
	m.migration.endOutgoing()
	if m.migration.moving() {
		return ErrMoveBusy
	}
	return nil
}

// resolveCollision: two primaries with one configEpoch could not settle who
// owns a slot. The one with the smaller id takes a new epoch.
func (m *Machine) resolveCollision(n *node) {
	if !n.primary() || !m.self.primary() || n.epoch() != m.self.epoch() || n.id <= m.self.id || m.migration.moving() {
		return
	}
	m.newConfigEpoch()
	m.logf(LogVerbose, "WARNING: configEpoch collision with node %s. configEpoch set to %d", n.label(), m.self.epoch())
}

// resolveCollisions looks at everybody, after the own epoch or role changed.
func (m *Machine) resolveCollisions() {
	for _, n := range m.order {
		if n != m.self {
			m.resolveCollision(n)
		}
	}
}
