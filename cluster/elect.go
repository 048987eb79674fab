package cluster

import (
	"slices"
	"time"
)

// A replica whose primary has failed asks the voters for its place: for the next epoch,
// which a voter gives away once. The best replica asks at once, others after it, so that
// they rarely take votes from each other; one that cannot win any more asks again for a
// later epoch. Source: the Redis Cluster specification, "Replica election and promotion";
// the delays there are fixed, here they follow cluster-node-timeout.

// election is a replica's attempt to become the primary of its shard. The zero value is
// none.
type election struct {
	start time.Duration   // when it asks for votes; 0: that is not planned
	epoch uint64          // that it asks for; 0: it has not asked yet
	asked time.Duration   // when it did so first
	again time.Duration   // when those who have not answered are asked once more
	votes map[string]bool // who has answered, and whether with a vote
	over  []string        // those who have voted, and of whom the primary has no lease any more
	least time.Duration   // for how long the votes hold
	most  time.Duration   // and the lease that the primary may have of those who voted
	open  []openVote      // what those who voted have voted for, too
	wants string          // the primary's id

	floor time.Duration // see electionLimit
}

// failoverState is what outlasts a single election.
type failoverState struct {
	// On a replica.
	manual    manualFailover
	attempt   uint64 // numbers its manual failovers, and also grows across restarts
	hindrance string // why it cannot be elected, as last logged

	// On a primary.
	yielding  yielding
	successor string // the replica that HandOver has asked
	deposed   string // the primary that this node has replaced
	deposedBy uint64 // the epoch of that failover; what that primary did later is unrelated
	hasty     bool   // that primary was so new that its own predecessor may still serve
}

// What an election takes, as parts of T.
const (
	electionTimeout = 4  // an attempt without a majority is given up
	rankDelay       = 8  // a replica waits so long for each better one
	shardDelay      = 20 // and for each other shard that has failed, too
	askEvery        = 20
)

// tickElection does what is due; called when the own primary fails, and at each tick.
func (m *Machine) tickElection() {
	if m.self.owner() {
		m.tickOwnPlace()
		return
	}
	p := m.nodes[m.self.rec.Primary]
	e := &m.election
	if p == nil || !p.fail && m.failover.manual.stage == manualNone || p.owned == 0 {
		*e = election{}
		m.failover.hindrance, m.events.hindrance = "", ""
		return
	}
	if !p.fail && m.failover.manual.stage == manualWaiting {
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

// goOn does what is due in an election that is planned.
func (m *Machine) goOn(p *node) {
	e := &m.election
	switch {
	case e.epoch == 0 && m.now >= e.start && !m.awaitsRival(p):
		m.stand(p)
	case e.epoch != 0 && !m.counting():
		m.logf(LogNotice, "Failover attempt expired.")
		m.retry()
	case e.epoch != 0 && m.now >= e.again:
		m.ask(p)
		if m.doc.votes(m.self.id) { // its own vote may have become possible
			m.tally()
		}
	}
}

// counting reports whether votes count that arrive now.
func (m *Machine) counting() bool {
	e := &m.election
	return e.epoch != 0 && m.now-e.asked <= m.electionLimit()
}

// tickOwnPlace has a primary elected for its own place if others may have lost it to a replica
// that does not say so: it gets no lease of those who voted for that one.
func (m *Machine) tickOwnPlace() {
	doubt := m.contested(m.self.id)
	for _, n := range m.order {
		doubt = doubt || m.votes(n) && !m.silent(n) && slices.Contains(n.contested, m.self.id)
	}
	switch {
	case !doubt || m.size <= 1 && m.doc.phase <= phaseStarting || !m.sync.electable(m.self) || m.migration.claimsNewSlots():
		m.election = election{}
	case m.election.start == 0:
		m.election = election{start: m.now + m.cfg.NodeTimeout, wants: m.self.id}
	default:
		m.goOn(m.self)
	}
}

// hindrance says why this replica may not take the place of its primary, "" if it may.
func (m *Machine) hindrance(p *node) string {
	if m.self.rolledBack() {
		return "This replica was started from an old copy of its directory."
	}
	if !m.sync.electable(p) {
		return "This replica is not in the in-sync set of its master, so it may lack acknowledged writes."
	}
	if m.failover.manual.elects() && !m.dataset.foreign || m.pilot.revives(p) {
		return ""
	}
	d := &m.data
	switch {
	case m.cfg.ReplicaNoFailover:
		return "cluster-replica-no-failover is set."
	case d.Diverged:
		return "This replica could not apply a command of its master. Use CLUSTER FAILOVER FORCE to promote it anyway."
	case !d.Synced:
		return "This replica never completed a synchronization with its master."
	case m.tooStale() && !p.rec.sync.on(): // a member has every committed write, however old its data is
		return "Disconnected from master for longer than allowed. Please check the 'cluster-replica-validity-factor' configuration option."
	case m.size < 3 && m.doc.joint() && m.primariesVote():
		return "Fixed voters are being turned on or off, which needs a majority of the masters too. Use CLUSTER FAILOVER TAKEOVER."
	case m.size < 3 && m.primariesVote():
		return "With fewer than 3 masters, the remaining masters cannot form a majority. Use CLUSTER FAILOVER TAKEOVER, and cluster-voters to avoid this."
	case !m.quorate((*node).reachable, nil):
		return noMajorityYet
	}
	return ""
}

// plan lets better replicas, and other shards, go first.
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
	if delay == 0 {
		m.stand(p)
	}
}

// rankFor counts the replicas that should take the place of p rather than this one, unless it was told to.
func (m *Machine) rankFor(p *node) (rank int) {
	if m.failover.manual.elects() {
		return 0
	}
	for _, n := range m.order {
		if n.rec.Primary == p.id && n != m.self && !n.fail && !n.pfail && !n.rec.NoFailover && m.sync.mayReplace(n.incarnation(), p) && m.better(n) {
			rank++
		}
	}
	return rank
}

// better reports whether another replica of the own shard should go first: it has more,
// or the same and wins the tie.
func (m *Machine) better(n *node) bool {
	offset := n.pulse.offset.Load()
	if n.history != m.data.History { // nobody can say who has more
		return offset != 0 && m.winsTie(n)
	}
	return offset > m.data.Offset || offset == m.data.Offset && m.winsTie(n)
}

// winsTie prefers the replica whose zone has fewer working primaries, and then the smaller id.
func (m *Machine) winsTie(n *node) bool {
	more := 0
	for _, o := range m.order {
		switch {
		case !o.owner() || !o.reachable() || n.rec.Zone == m.self.rec.Zone || o.rec.Zone == "":
		case o.rec.Zone == n.rec.Zone:
			more++
		case o.rec.Zone == m.self.rec.Zone:
			more--
		}
	}
	return more < 0 || more == 0 && n.id < m.self.id
}

// stand begins to ask for votes. The epoch is on the disk before anybody hears of it.
func (m *Machine) stand(p *node) {
	m.epochs.current = min(m.epochs.current+1, maxEpoch)
	m.election.epoch, m.election.asked = m.epochs.current, m.now
	m.election.votes, m.election.floor = make(map[string]bool), m.electionFloor()
	m.election.least, m.election.most = m.cfg.lease(), m.cfg.lease()
	m.dirty.view = true
	m.save(true)
	m.logf(LogNotice, "Starting a failover election for epoch %d.", m.epochs.current)
	m.ask(p)
}

// ask asks the voters that have not answered.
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

// stepVote takes a voter's answer.
func (m *Machine) stepVote(from *node, v vote) {
	e := &m.election
	m.sawEpoch(v.current)
	if !m.counting() || v.epoch != e.epoch || !m.votes(from) {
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

// hasVotes reports whether the votes that are there make this node the primary in place of its own.
func (m *Machine) hasVotes() bool {
	return m.counting() && m.election.wants == m.self.rec.Primary && m.hasMajority(m.nodes[m.election.wants])
}

// retry plans another attempt, for another epoch. A manual failover goes on without votes for now. Who is not the best leaves out
// as much as an attempt takes: those who have voted for it hear that it has not won, and are free to vote for a better one.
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
	if m.primariesVote() && (p == nil || !p.fail) {
		pause += time.Duration(m.election.earlierShards()) * m.cfg.NodeTimeout
	}
	m.election = election{start: m.now + pause, wants: m.election.wants}
}

// win makes this node the primary of its shard.
func (m *Machine) win() {
	e := m.election
	p := m.nodes[e.wants]
	if !m.sync.electable(p) || e.epoch < m.self.epoch() { // CLUSTER BUMPEPOCH has overtaken the election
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
	m.failover.hasty = m.now < p.leads+outlast(m.cfg.lease())
	if !over && !m.failover.manual.paused { // the primary before may still serve
		m.lease.notBefore = m.now + outlast(e.most)
	}
	if over {
		m.sync.keepFormerPrimary(0)
	} else {
		m.sync.keepFormerPrimary(m.now + outlast(e.most))
	}
	for _, o := range e.open { // what others have voted for binds this voter, too
		if o.place != p.id && m.primariesVote() {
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

// keepPlace ends the doubt whether this primary has lost its place. What it was about to get back it has.
func (m *Machine) keepPlace(epoch uint64) {
	m.election = election{}
	m.migration.keepReleased()
	if s := &m.self.rec.sync; s.on() {
		m.sync.beginTerm(epoch, s.members.all())
	}
	m.begin(epoch)
}

// begin is the start of this node as the primary of an epoch.
func (m *Machine) begin(epoch uint64) {
	m.endVotes(func(o *openVote) bool { return o.place == m.self.id && o.epoch <= epoch })
	m.lease.mustKnow = m.own.seq + 1 // the record that Ready is about to write
	m.epochs.current = max(m.epochs.current, epoch)
	if m.epochs.lastVote < epoch { // as a voter it must not give away the epoch that it has
		m.epochs.lastVote, m.ballots.votedFor = epoch, m.self.id
	}
	m.setConfigEpoch(epoch)
	m.dirty.state, m.dirty.tellAll = true, true
}

// takeOver gives this replica the slots of its primary, and tells everybody. A forced promotion (FORCE or TAKEOVER)
// does not wait for the lease of the old primary to expire.
func (m *Machine) takeOver(p *node, epoch uint64, forced bool) {
	if m.self.rec.Forced = forced; forced {
		m.lease.notBefore = 0
	}
	m.election, m.failover.manual, m.failover.deposed, m.failover.deposedBy = election{}, manualFailover{}, p.id, epoch
	m.inheritOpenSlots(p)
	m.self.rec.Primary = ""
	m.self.rec.fence = epochFence{replaced: p.id, replacedAt: epoch}
	m.trackUnsaved()
	m.sync.inheritSet(p, epoch)
	m.wantReplica(true)
	stray := p.rec.Incoming // keys that came in for slots that are not the primary's,
	stray.Union(&p.rec.Claims)
	for s, n := range &m.bound {
		if n == p {
			stray.Remove(slotOf(s))
			m.bind(slotOf(s), m.self)
		} else if n != nil && n.claimsProvisionally(slotOf(s)) || m.importing[slotOf(s)] != nil { // or are not lost yet
			stray.Remove(slotOf(s))
		}
	}
	if !stray.Empty() {
		m.loseKeys(&stray)
	}
	m.endRefusal()
	m.succeedInVotes(p, epoch)
	if m.primariesVote() { // it inherits the old primary's vote
		m.ballots.honorUntil = max(m.ballots.honorUntil, m.now+outlast(max(m.cfg.lease(), p.promise)))
	}
	m.begin(epoch)
}

// tellAll sends the own record to everybody who can be reached: what changed cannot wait
// for gossip. Without otherReplicas, it leaves out the replicas of other shards.
func (m *Machine) tellAll(otherReplicas bool) {
	body := m.appendNode([]byte{byte(kindDelta), deltaFormat}, m.self.id)
	for _, n := range m.order {
		if n != m.self && n.link && (otherReplicas || n.primary() || n.rec.Primary == m.self.id || m.votes(n)) {
			m.send(n.id, kindDelta, body)
		}
	}
}
