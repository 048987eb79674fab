package cluster

import (
	"slices"
	"time"
)

// A replica whose primary has failed requests votes for the next epoch. Each voter votes once per epoch. The best
// replica starts at once and the others later, so that they rarely split the vote. A replica that can no longer win
// retries with a later epoch.
//
// This follows "Replica election and promotion" in the Redis Cluster specification. Its delays are fixed, while ours
// scale with cluster-node-timeout (T).

// election is a node's attempt to become the primary of its shard. The zero value means that there is none.
type election struct {
	start time.Duration   // when it will request votes, or 0 if that is not planned
	epoch uint64          // 0 until it has requested votes
	asked time.Duration   // the time of the first request
	again time.Duration   // when the request is repeated to voters that have not replied
	votes map[string]bool // by voter: whether it has granted its vote
	over  []string        // the voters whose renewals of the old primary's lease have expired
	least time.Duration   // how long the votes count as a lease
	most  time.Duration   // the longest lease that these voters may have given the old primary
	open  []openVote      // their other open votes
	wants string          // the ID of the primary to replace

	floor     time.Duration // see electionLimit
	stretched time.Duration // see slowVotes
}

// failoverState is what outlasts a single election.
type failoverState struct {
	slowVotes slowVotes

	// On a replica.
	postponedFor   string        // the primary that it will replace once it is ready; see failover_postponed.go
	postponedUntil time.Duration // when it stops waiting to join the in-sync set
	postponedBoot  Boot          // of that primary
	manual         manualFailover
	attempt        uint64 // numbers its manual failovers, and also grows across restarts
	hindrance      string // why it cannot be elected, as last logged

	// On a primary.
	yielding  yielding
	successor string // the replica that HandOver has asked
	deposed   string // the primary that this node has replaced
	deposedBy uint64 // the epoch of that failover; what that primary did later is unrelated
	hasty     bool   // that primary was so new that its own predecessor may still serve
}

// The durations of an election, as divisors of T.
const (
	electionTimeout = 4  // until an attempt without a majority is abandoned
	rankDelay       = 8  // the delay for each better replica
	shardDelay      = 20 // the delay for each other failed shard
	askEvery        = 20
)

// tickElection starts or advances an election. It runs at each tick, and when this node's primary fails.
func (m *Machine) tickElection() {
	m.tickFailedShard()
	if m.self.owner() {
		m.tickOwnPlace()
		return
	}
	p := m.nodes[m.self.rec.Primary]
	e := &m.election
	if p == nil || !p.fail && m.failover.manual.stage == manualNone || p.owned == 0 {
		*e = election{}
		m.failover.slowVotes = slowVotes{}
		m.failover.hindrance, m.events.hindrance = "", ""
		return
	}
	if !p.fail && m.failover.manual.stage == manualWaiting {
		return
	}
	if !p.fail && m.failover.manual.stage == manualVoting && m.data.Unapplied { // the queue empties during the pause
		m.retry()
		return
	}
	if why := m.hindrance(p); why != "" {
		if why != m.failover.hindrance {
			m.logf(LogWarning, "Currently unable to failover: %s", why)
		}
		m.emitHindrance(p, why)
		m.failover.hindrance, *e = why, election{}
		return
	}
	m.failover.hindrance = ""
	if e.start == 0 {
		m.plan(p)
		return
	}
	m.goOn(p)
}

// goOn advances a planned election.
func (m *Machine) goOn(p *node) {
	e := &m.election
	switch {
	case e.epoch == 0 && m.now >= e.start && !m.awaitsOtherCandidate(p) && !m.defers(p):
		m.stand(p)
	case e.epoch != 0 && !m.counting():
		m.logf(LogNotice, "Failover attempt expired.")
		m.failover.slowVotes.noteExpired(e)
		m.retry()
	case e.epoch != 0 && m.now >= e.again:
		m.ask(p)
		if m.doc.votes(m.self.id) { // its own vote may have become possible
			m.tally()
		}
	}
}

// defers reports whether this replica leaves p's slots to a node with newer data, although its own turn has come. The wait
// is limited, because that node may be unable to reach the voters.
func (m *Machine) defers(p *node) bool {
	if p == m.self || p.rec.sync.on() || m.failover.manual.stage == manualForced || !p.fail {
		return false
	}
	return m.now-m.election.start < 2*m.cfg.NodeTimeout+2*slowest && m.copies().hasNewerCandidate(p)
}

// candidate reports whether this node has requested votes, or will as soon as it can.
func (m *Machine) candidate() bool {
	return m.election.epoch != 0 || m.failover.manual.stage == manualForced
}

// counting reports whether a vote that arrives now still counts.
func (m *Machine) counting() bool {
	e := &m.election
	return e.epoch != 0 && m.now-e.asked <= m.electionLimit()
}

// tickOwnPlace has a primary re-elected if voters have voted for one of its replicas and never learned the result.
// Until then they do not renew its lease.
func (m *Machine) tickOwnPlace() {
	doubt := m.contested(m.self.id)
	for _, n := range m.order {
		doubt = doubt || m.votes(n) && !m.silent(n) && slices.Contains(n.contested, m.self.id)
	}
	switch {
	case !doubt || m.size <= 1 && m.doc.phase <= phaseStarting || !m.sync.electable(m.self) || m.migration.incoming.claimsNewSlots():
		m.election = election{}
		m.failover.slowVotes = slowVotes{}
	case m.election.start == 0:
		m.election = election{start: m.now + m.cfg.NodeTimeout, wants: m.self.id}
	default:
		m.goOn(m.self)
	}
}

// hindrance says why this replica may not replace its primary, or returns "".
func (m *Machine) hindrance(p *node) string {
	if m.self.rolledBack() {
		return "This replica was started from an old copy of its directory."
	}
	if m.doc.superseded(p) {
		return awaitsPromotion
	}
	if m.doc.predates(p) {
		return "Its master is from the promotion of a region, and this replica does not know the new voters yet."
	}
	ordered := m.failover.manual.stage != manualNone && m.failover.manual.cause != causeRegion
	if m.doc.standby(m.self) && !ordered && !m.pilot.revives(p) {
		return isStandby
	}
	if !m.sync.electable(p) {
		return "This replica is not in the in-sync set of its master, so it may lack acknowledged writes."
	}
	if m.data.Unapplied {
		return stillApplying
	}
	if m.data.Loading && p.rec.sync.on() { // another member can serve sooner, and the load may fail
		return "This replica is loading the snapshot of a full resynchronization."
	}
	// A manual failover that has not reached the primary's offset yet cannot do so once that primary has failed.
	requested := m.failover.manual.stage == manualForced || m.failover.manual.stage == manualVoting && !p.fail
	if requested && !m.dataset.foreign || m.pilot.revives(p) {
		return ""
	}
	switch why := m.whyIneligible(p); {
	case why != "":
		return why
	case m.copies().awaitsPrimary(p):
		return onlyFilesLoaded
	case m.size < 3 && m.doc.joint() && m.doc.primariesVote():
		return "Fixed voters are being turned on or off, which needs a majority of the masters too. Use CLUSTER FAILOVER TAKEOVER."
	case m.size < 3 && m.doc.primariesVote():
		return "With fewer than 3 masters, the remaining masters cannot form a majority. Use CLUSTER FAILOVER TAKEOVER, and cluster-voters to avoid this."
	case !m.quorate((*node).reachable, nil):
		return noMajorityYet
	}
	return ""
}

const stillApplying = "This replica is still applying writes that it has acknowledged."

const dataTooOld = "Disconnected from master for longer than allowed. Please check the 'cluster-replica-validity-factor' configuration option."

const notCaughtUp = "This replica has not caught up with its master after a full resynchronization. Start the master, or use CLUSTER FAILOVER FORCE."

// whyIneligible is the part of hindrance that the other replicas cannot work out, so heartbeats announce it.
func (m *Machine) whyIneligible(p *node) string {
	d := &m.data
	switch {
	case m.cfg.ReplicaNoFailover:
		return "cluster-replica-no-failover is set."
	case m.doc.standby(m.self):
		return isStandby
	case m.doc.obsolete(m.self) && d.Offset > 0:
		return hasObsoleteData
	case d.Diverged:
		return "This replica could not apply a command of its master. Use CLUSTER FAILOVER FORCE to promote it anyway."
	case !d.Synced:
		return "This replica never completed a synchronization with its master."
	case m.tooStale() && !p.rec.sync.on(): // a member has every committed write, however old its data is
		if !m.dataset.catchUp.behind(d.Offset) {
			return dataTooOld
		}
		if m.exceedsValidity() || !m.copies().hasOlderCandidate(p) {
			return notCaughtUp
		}
	}
	return ""
}

// plan schedules an election after those of better replicas and of other shards.
func (m *Machine) plan(p *node) {
	rank, others := m.rankFor(p), 0
	for _, n := range m.order {
		if n.fail && n.owned > 0 && n.id < p.id && m.hasReplica(n) {
			others++
		}
	}
	if m.failover.manual.elects() {
		others = 0
	}
	delay := time.Duration(rank)*m.cfg.NodeTimeout/rankDelay + time.Duration(others)*m.cfg.NodeTimeout/shardDelay
	m.election = election{start: m.now + delay, wants: p.id}
	m.logf(LogNotice, "Start of election delayed for %d milliseconds (rank #%d, offset %d).", delay.Milliseconds(), rank, m.data.Offset)
	if delay == 0 && !m.defers(p) {
		m.stand(p)
	}
}

// rankFor counts the replicas that are better candidates to replace p. It is 0 in a manual failover.
func (m *Machine) rankFor(p *node) int {
	if m.failover.manual.elects() {
		return 0
	}
	return m.electionOrder(p).Rank(m.self.id)
}

// stand starts the election. The new epoch is synced before the requests are sent.
func (m *Machine) stand(p *node) {
	m.epochs.current = min(m.epochs.current+1, maxEpoch)
	m.election.epoch, m.election.asked = m.epochs.current, m.now
	m.election.votes, m.election.floor = make(map[string]bool), m.electionFloor()
	if m.failover.manual.stage != manualVoting { // see electionFloor
		m.election.stretched = m.failover.slowVotes.limit(m.cfg.NodeTimeout)
	}
	m.election.least, m.election.most = m.cfg.lease(), m.cfg.lease()
	m.dirty.view = true
	m.save(true)
	m.logf(LogNotice, "Starting a failover election for epoch %d.", m.epochs.current)
	m.ask(p)
}

// ask requests the votes that are missing.
func (m *Machine) ask(p *node) {
	e := &m.election
	e.again = m.now + m.cfg.NodeTimeout/askEvery
	body := m.askFor(p).append(nil)
	for _, n := range m.order {
		if _, answered := e.votes[n.id]; n != m.self && m.votes(n) && n.link && !answered {
			m.send(n.id, kindAsk, body)
		}
	}
}

func (m *Machine) askFor(p *node) *ask {
	return &ask{
		epoch: m.election.epoch, of: failure{p.id, p.rec.Version.Boot}, claimed: p.epoch(), forced: m.failover.manual.elects() || p == m.self,
		knowledge: m.knowledge(), slots: p.slots,
	}
}

// stepVote handles a voter's reply.
func (m *Machine) stepVote(from *node, v vote) {
	e := &m.election
	m.sawEpoch(v.current)
	if !m.votes(from) {
		return
	}
	if !m.counting() || v.epoch != e.epoch {
		if v.granted {
			m.failover.slowVotes.noteLate(m.now, v.epoch, e)
		}
		return
	}
	if _, again := e.votes[from.id]; !again {
		v.granted = v.granted && len(e.open)+len(v.open) <= maxOpenVotes
		e.open = append(e.open, v.open...)
		if v.over {
			e.over = append(e.over, from.id)
		}
	}
	if e.votes[from.id] = v.granted; v.granted {
		e.least, e.most = min(e.least, v.promise.lasts()), max(e.most, v.promise.lasts())
	}
	m.tally()
}

func (e *election) refused() (n int) {
	for _, yes := range e.votes {
		if !yes {
			n++
		}
	}
	return n
}

// earlierShards counts the primaries with a lower ID for whose places the voters have open votes. While the primaries
// vote, such a primary's own vote does not count, so simultaneous elections can block each other. They take turns.
func (e *election) earlierShards() int {
	places := map[string]bool{}
	for _, o := range e.open {
		if o.place < e.wants {
			places[o.place] = true
		}
	}
	return len(places)
}

// hasVotes reports whether this replica has enough votes to replace its primary.
func (m *Machine) hasVotes() bool {
	return m.counting() && m.election.wants == m.self.rec.Primary && m.hasMajority(m.nodes[m.election.wants])
}

// retry plans another attempt with a new epoch. A manual failover pauses the primary first. A replica waits T/4
// for each better one, so that its voters learn that it has lost and can vote for those.
func (m *Machine) retry() {
	p := m.nodes[m.self.rec.Primary]
	if p != nil && m.failover.manual.stage == manualVoting {
		m.election = election{}
		m.askPause(p)
		return
	}
	pause := m.cfg.NodeTimeout / askEvery
	pause += time.Duration(m.rand.Int64N(int64(pause) + 1))
	if p != nil {
		pause += time.Duration(m.rankFor(p)) * m.cfg.NodeTimeout / electionTimeout
	}
	if m.doc.primariesVote() && (p == nil || !p.fail) {
		pause += time.Duration(m.election.earlierShards()) * m.cfg.NodeTimeout
	}
	m.election = election{start: m.now + pause, wants: m.election.wants}
}

// win makes this node the primary of its shard.
func (m *Machine) win() {
	e := m.election
	p := m.nodes[e.wants]
	overtaken := e.epoch < m.self.epoch()                                    // by CLUSTER BUMPEPOCH
	timedOut := m.failover.manual.paused && m.now >= m.failover.manual.until // the primary may accept writes again
	if !m.sync.electable(p) || m.data.Unapplied || overtaken || timedOut {
		m.election = election{}
		return
	}
	if m.castOwnVote(p) {
		e.over = append(e.over, m.self.id)
	}
	over := m.enoughVotes(func(n *node) bool { return slices.Contains(e.over, n.id) }, nil)
	m.logf(LogNotice, "Failover election won: I'm the new master.")
	m.logf(LogNotice, "configEpoch set to %d after successful failover", e.epoch)
	m.emitWin(p, e.epoch)
	m.lease.electedAt, m.lease.votesLast = e.asked, e.least
	if m.failover.manual.paused {
		m.lease.expectLateRenewal(m.now, &m.cfg)
	}
	m.failover.hasty = m.now < p.leads+outlast(m.cfg.lease())
	if !over && !m.failover.manual.paused { // the old primary may still serve
		m.lease.notBefore = m.now + outlast(e.most)
	}
	if over {
		m.sync.keepFormerPrimary(0)
	} else {
		m.sync.keepFormerPrimary(m.now + outlast(e.most))
	}
	for _, o := range e.open { // as a new voter, it is bound by the open votes of its voters
		if o.place != p.id && m.doc.primariesVote() {
			m.inheritVote(o)
		}
	}
	m.confirm = m.now
	if p == m.self {
		m.keepPlace(e.epoch)
	} else {
		m.takeOver(p, e.epoch, m.failover.manual.stage == manualForced && !m.failover.manual.paused && !p.rec.sync.on())
	}
}

// keepPlace completes the re-election of this primary. It also keeps the slots that it was taking back from a
// migration.
func (m *Machine) keepPlace(epoch uint64) {
	m.election = election{}
	m.migration.keepReleased()
	if s := &m.self.rec.sync; s.on() {
		m.sync.beginTerm(epoch, s.members.all())
	}
	m.begin(epoch)
}

// begin makes an epoch this primary's configEpoch, after an election or a takeover.
func (m *Machine) begin(epoch uint64) {
	m.endVotes(func(o *openVote) bool { return o.place == m.self.id && o.epoch <= epoch })
	m.lease.mustKnow = m.own.seq + 1 // the record that Ready is about to write
	m.epochs.current = max(m.epochs.current, epoch)
	if m.epochs.lastVote < epoch { // it must not vote for another node in its own epoch
		m.epochs.lastVote, m.ballots.votedFor = epoch, m.self.id
	}
	m.setConfigEpoch(epoch)
	m.dirty.state, m.dirty.tellAll = true, true
}

// takeOver gives this replica the slots of its primary, and announces that. A forced promotion (FORCE or TAKEOVER) does
// not wait for the lease of the old primary to expire.
func (m *Machine) takeOver(p *node, epoch uint64, forced bool) {
	if m.self.rec.Forced = forced; forced {
		m.lease.notBefore = 0
	}
	m.election, m.failover.manual, m.failover.deposed, m.failover.deposedBy = election{}, manualFailover{}, p.id, epoch
	m.inheritOpenSlots(p)
	m.self.rec.Primary = ""
	m.self.rec.fence = epochFence{replaced: p.id, replacedAt: epoch}
	m.self.rec.region.Claims, m.self.rec.region.Imported = p.rec.region.Claims, p.rec.region.Imported
	m.self.rec.region.Synced = false
	m.trackUnsaved()
	m.beginPromotion(p)
	m.sync.inheritSet(p, epoch)
	m.files.lineage.inherit(m.self, p, &m.data, m.doc.gen.counter)
	m.wantReplica(true)
	stray := p.rec.Incoming // slots that may have keys here, although the primary did not own them
	stray.Union(&p.rec.Claims)
	for s, n := range &m.bound {
		if n == p {
			stray.Remove(slotOf(s))
			m.bind(slotOf(s), m.self)
		} else if n != nil && n.claimsProvisionally(slotOf(s)) || m.importing[slotOf(s)] != nil { // not decided yet
			stray.Remove(slotOf(s))
		}
	}
	if !stray.Empty() {
		m.loseKeys(&stray)
	}
	m.endRefusal()
	m.succeedInVotes(p, epoch)
	if m.doc.primariesVote() { // it inherits the old primary's vote
		m.ballots.honorUntil = max(m.ballots.honorUntil, m.now+outlast(max(m.cfg.lease(), p.promise)))
	}
	m.begin(epoch)
}

// tellAll sends this node's record to all connected nodes, for changes that cannot wait for gossip. Without
// otherReplicas, it leaves out the replicas of other shards.
func (m *Machine) tellAll(otherReplicas bool) {
	body := m.appendNode([]byte{byte(kindDelta), deltaFormat}, m.self.id)
	for _, n := range m.order {
		if n != m.self && n.link && (otherReplicas || n.primary() || n.rec.Primary == m.self.id || m.votes(n)) {
			m.send(n.id, kindDelta, body)
		}
	}
}
