package cluster

import "time"

// Heartbeats: a node has at most one outstanding heartbeat per peer. It is
// repeated under the same token until the answer comes, so that its age is
// exactly how long the peer has been silent after being asked. Voters and nodes
// of the own shard are asked ten times per node timeout, others twice, and
// primaries that have not given a good answer yet more often (soon). With fixed
// voters, a node without a vote asks most others only in rotation, so that its
// traffic does not grow with the cluster. So do all nodes of a large, quiet
// cluster whose primaries vote: see heartbeat_relax.go.

// Heartbeats while cluster_state is fail: so often in a cluster of up to
// urgentNodes nodes, and less often in proportion in larger ones.
const (
	urgentHeartbeat = 200 * time.Millisecond
	urgentNodes     = 20
)

// largeNodes is the size from which nodes leave out messages that only speed things up. Trouble makes all nodes send them
// at once, and if the cause is overload, they keep it going.
const largeNodes = 40

func large(nodes []*node) bool { return len(nodes) >= largeNodes }

func (m *Machine) tickHeartbeats() {
	m.tickRelaxation()
	for _, n := range m.order {
		if n != m.self && m.now >= n.nextPing {
			m.ping(n)
		}
	}
}

// rotationNodes is how many nodes in rotation are asked per half node timeout, at most.
const rotationNodes = 32

// watches reports whether this node needs to hear from another ten times per node timeout.
func (m *Machine) watches(n *node) bool {
	return m.votes(n) || n.owner() && m.votes(m.self) || n.rec.Shard == m.self.rec.Shard
}

// inRotation reports whether this node leaves it to the others to watch another one.
func (m *Machine) inRotation(n *node) bool {
	leftToVoters := (!m.doc.primariesVote() || large(m.order) && m.assigned == 0) && !m.votes(m.self) && !m.watches(n)
	relaxed := m.timers.relaxation.on && n.rec.Shard != m.self.rec.Shard
	return (leftToVoters || relaxed) && n.reachable() && len(n.reports) == 0 &&
		!m.hasOpenVote(n) && (n.primary() || n.pulse.offset.Load() != 0)
}

// endIdleRotation is called when the first slot is assigned. Heartbeats that are planned in rotation would be too late for a lease.
func endIdleRotation(nodes []*node, now time.Duration) {
	if !large(nodes) {
		return
	}
	for _, n := range nodes {
		n.nextPing = min(n.nextPing, now)
	}
}

// asksForLease reports whether this node needs the other's answers for a lease, or will with its first slot.
func (m *Machine) asksForLease(n *node) bool {
	return m.self.primary() && (n.primary() && m.doc.primariesVote() || m.doc.votes(n.id))
}

func (m *Machine) pingInterval(n *node) time.Duration {
	every := m.cfg.heartbeatEvery()
	switch {
	case n.since != 0 && large(m.order) && !m.watches(n):
		every = m.cfg.NodeTimeout / 3
	case n.since != 0:
	case m.inRotation(n):
		return m.cfg.NodeTimeout / 2 * time.Duration(1+len(m.order)/rotationNodes)
	case !m.watches(n):
		every = m.cfg.NodeTimeout / 2
	}
	if m.self.owner() && m.votes(n) && n.promise > 0 { // the lease goes by its cluster-node-timeout, too
		every = min(every, max(n.promise/9, minHeartbeat))
	}
	if m.asksForLease(n) && (n.cleared == 0 || n.unclear != 0) {
		every = min(every, m.soon(n))
	}
	if !m.status.ok && (!large(m.order) || m.watches(n)) {
		// What the cluster waits for may come with an answer. The larger it
		// is, the more answers there are.
		every = min(every, urgentHeartbeat*time.Duration(1+len(m.order)/urgentNodes))
	}
	if n.rec.Shard == m.self.rec.Shard {
		return every
	}
	return max(every, m.timers.starvation.minInterval(&m.cfg, len(m.order), n, m.watches(n)))
}

// ping sends the outstanding heartbeat again, or a new one.
func (m *Machine) ping(n *node) {
	if m.steppingDown() {
		return
	}
	every := m.pingInterval(n)
	n.nextPing = m.now + every*3/4 + time.Duration(m.rand.Int64N(int64(every/2)+1))
	if n.since == 0 {
		n.token = uint32(m.rand.Uint64())
		n.since = m.now
		n.pulse.pingSent.Store(m.cfg.wall(m.now))
	}
	if !n.link {
		return // LinkUp sends it
	}
	m.showOwnRecord(n)
	m.copies().sendOrigin(n)
	h := m.heartbeat()
	h.copy.addFor(n, m.ends[n.id].boot, m.self, &m.data)
	h.token, h.clear, h.voted = n.token, m.self.owner() && m.leased(), m.hasOpenVote(n)
	m.send(n.id, kindPing, h.append(nil, kindPing))
}

// Suspect is a hint, such as memberlist's: look at the node now.
func (m *Machine) Suspect(now time.Duration, id string) {
	m.at(now)
	if n := m.nodes[id]; n != nil && n != m.self {
		m.ping(n)
	}
}

func (m *Machine) heartbeat() heartbeat {
	p := m.nodes[m.self.rec.Primary]
	ineligible := p != nil && m.whyIneligible(p) != "" || m.saving.hang.refusesWrites()
	return heartbeat{
		knowledge: m.knowledge(), epoch: m.told().epoch, record: m.self.rec.Version, promise: m.told().promise,
		offset: m.data.Offset, history: m.data.History, loading: m.data.Loading || !m.dataset.known && m.sync.shardSync().on(),
		diskFailing: m.diskUnusable(),
		copy:        copyFlags{fromFiles: !m.copies().running(), edited: m.data.Edited, ineligible: ineligible},
	}
}

// stepHeartbeat takes a heartbeat or the answer to one.
func (m *Machine) stepHeartbeat(n *node, k kind, h heartbeat) {
	m.sawEpoch(h.epoch)
	n.pulse.offset.Store(h.offset)
	n.history, n.loading, n.dataBoot = h.history, h.loading, m.ends[n.id].boot
	n.pulse.loading.Store(h.loading)
	n.copy = h.copy
	if n.id == m.self.rec.Primary {
		m.dataset.catchUp.notePrimaryHeartbeat(&h, &m.data)
	}
	m.noteDisk(n, h.diskFailing)
	if k == kindPing {
		if h.clear && n.owner() {
			m.serves(n)
		}
		m.answer(n, h)
	} else if n.since != 0 && h.token == n.token {
		m.pong(n, h)
	}
	m.compareDigest(n, h.digest)
}

// answer answers a heartbeat with what this node knows of the sender.
func (m *Machine) answer(n *node, h heartbeat) {
	if n.rec.Version.Less(h.record) || n.raw == nil || n.rec.Recalled { // nodes.conf does not have all of it
		m.want(n.id)
	} else if h.record.Less(n.rec.Version) && n.rec.Version.Boot != h.record.Boot {
		m.sendRecords(n.id, []string{n.id}) // it started from an old nodes.conf: outlived
	}
	if m.steppingDown() {
		return
	}
	m.copies().sendOrigin(n)
	answer := m.heartbeat()
	answer.copy.addFor(n, m.ends[n.id].boot, m.self, &m.data)
	answer.token, answer.record = h.token, n.rec.Version
	answer.clear, answer.contested = m.clear(n, h.knowledge), m.contestedVoters()
	answer.saved = n.rec.sync.counter != 0
	if h.voted {
		answer.voted, answer.won = true, m.lastWon()
	}
	m.send(n.id, kindPong, answer.append(nil, kindPong))
}

// pong takes the answer of the outstanding heartbeat.
func (m *Machine) pong(n *node, h heartbeat) {
	// Records change while slots move; what the other side has to know is that this node is
	// a primary. If it does not, what it said before holds, for its time.
	if h.clear && h.record.Boot == m.own.boot && h.record.Seq >= m.lease.mustKnow {
		n.cleared, n.clearFor, n.unclear = n.since, h.promise.lasts(), 0
	} else if m.asksForLease(n) {
		n.nextPing = min(n.nextPing, m.now+m.soon(n))
	}
	sent := n.since
	n.since, n.contested, n.promise = 0, h.contested, h.promise.lasts()
	if h.voted {
		m.electionsOver(n, h.won, sent)
	}
	n.answered, n.knowsBoot = m.now, h.record.Boot
	n.knownLate = false
	n.slow = m.now-sent > m.cfg.heartbeatEvery()
	n.pulse.pingSent.Store(0)
	n.pulse.pongReceived.Store(m.cfg.wall(m.now))
	m.alive(n)
	m.dirty.state = true
	if h.clear && h.record.Boot == m.own.boot {
		n.knows, n.reached = h.record.Seq, h.epoch
		if h.saved {
			n.saved = h.record.Seq
			m.sync.confirmSet()
		}
	}
	m.sync.noteDeparture(n, &h)
	m.migration.noteClaimAnswer(n, sent)
}

// soon is the pause before a primary is asked again that has not given an answer yet, or whose last one is no good for a lease. Mostly one
// of both has news that the other will have in a moment, and then it must not take until the next regular heartbeat: the first slots of a
// node make it a voter, and a lease of the answers that were enough before may end with that. While nothing changes the pauses grow.
func (c *core) soon(n *node) time.Duration {
	if n.unclear == 0 {
		n.unclear = c.now
	}
	return max(c.now-n.unclear, minHeartbeat) * time.Duration(1+len(c.order)/urgentNodes)
}

// clear reports whether this node knows of nobody with a better claim to the slots
// in the peer's record, or who may get one by its vote. If there is somebody with a
// better claim, the peer is told. A peer that is heard but does not answer may hear
// nobody: it can use no lease, and the vote for its replica must not wait for the end
// of one.
func (m *Machine) clear(n *node, its knowledge) bool {
	if n.badClaim {
		m.sendWinners(n)
	}
	if n.badClaim || m.contested(n.id) || m.silent(n) || m.promised(n) || m.migration.abstains(n) || m.self.rec.abstains || m.doc.barred(n) || !m.sameVoters(its) {
		return false
	}
	if n.owner() && m.refused(n) {
		return false
	}
	if p := m.nodes[n.successorOf]; p != nil && p.primary() && !n.rec.Forced && m.now < m.leaseGiven(n.predecessorTold) {
		return false
	}
	if n.primary() { // an answer that knows it as a replica gives no lease
		n.toldClear = m.now
	}
	return true
}
