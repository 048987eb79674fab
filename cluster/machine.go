package cluster

import (
	"fmt"
	"math/rand/v2"
	"sync/atomic"
	"time"

	"clusternode/internal/region"
	"clusternode/slots"
)

// Machine is one node's state machine for the cluster protocol. It belongs to one goroutine. Ready says how to drive it.
type Machine struct {
	core

	// The parts. Each sees the core and the few methods that its type declares.
	voters    fixedVoters
	sync      inSyncSet
	migration migrator
	pilot     pilot
	sharing   sharing
	regions   regions

	// Slots.
	best     [slots.Count]*node // scratch space of bindClaims
	came     map[slots.Slot]arrival
	slotRepl slotReplication
	loss     loss
	pinned   pinning // as in nodes.conf

	// Failover.
	lease    leaseState
	ballots  ballots
	election election
	failover failoverState
	recovery restartRecovery
	files    provenance

	legacy bool // see legacy.go

	meets  map[uint64]*meet // handshakes in progress, by token
	status status
	timers timers
	filter PacketFilter
	events eventState
}

// status is what the node has concluded about itself.
type status struct {
	ok        bool   // cluster_state
	whyDown   string // "" while the state is ok
	addressed bool   // a link of this incarnation has confirmed this node's address

	onlyUncovered bool // the state is fail only because some slots are not covered
}

// timers holds the times that Tick compares with the clock.
type timers struct {
	lastTick    time.Duration
	healing     time.Duration // no node is marked FAIL until then, see judge
	settling    time.Duration // the last change of the membership
	notCache    time.Duration // the last moment at which the cluster did not look like a cache
	leaving     time.Duration // since when this replica is due to migrate to an orphaned primary, or 0
	nextBind    time.Duration // the next full comparison of the claims with the slot table
	nextReports time.Duration // when failure reports are repeated
	nextSync    time.Duration // the earliest time for the next comparison of versions

	relaxation relaxation
	starvation starvation
	blacklist  blacklist
}

// New returns a machine. saved is the content of nodes.conf, or nil for a new node. Call Ready at once, so that the new
// incarnation is on disk before another node learns of it.
func New(cfg Config, saved *Saved, now time.Duration, seed uint64) *Machine {
	now = max(now, 1) // 0 means never
	m := &Machine{
		core: core{
			cfg: cfg, rand: rand.New(rand.NewPCG(seed, 0x636c7573746572)), now: now, confirm: now, counters: new(counters),
			nodes: make(map[string]*node), members: make(map[string]Membership), ends: make(links),
			importing: make(map[slots.Slot]*node), migrating: make(map[slots.Slot]*node),
		},
		came:   make(map[slots.Slot]arrival),
		lease:  leaseState{published: new(atomic.Int64), grace: new(atomic.Int64), mustKnow: 1},
		meets:  make(map[uint64]*meet),
		timers: timers{lastTick: now, settling: now, starvation: starvation{lastTick: now}},
	}
	m.connectParts()
	m.own.boot = Boot{Counter: 1, Nonce: m.rand.Uint64()}
	m.ballots.honorUntil = now + outlast(cfg.lease())
	if saved != nil {
		m.restore(saved)
	} else {
		m.self = newNode(randomID(m.rand))
		m.self.rec.Shard = randomID(m.rand)
		m.addNode(m.self)
		m.members[m.self.id] = Membership{Version: 1}
		m.setVerified()
		m.logf(LogNotice, "No cluster configuration found, I'm %s", m.self.id)
	}
	m.files.lock.begin(cfg.Lock)
	m.epochs.first = m.epochs.current
	m.self.pulse.link.Store(true)
	m.announce()
	m.reviseAddress(&Config{})
	m.voters.describeVoting() // the first view precedes the first tick
	m.dirty.record, m.dirty.claims, m.dirty.state, m.dirty.digest = true, true, true, true
	m.dirty.peers, m.dirty.view = true, true
	m.save(true)
	return m
}

func (m *Machine) connectParts() {
	c := &m.core
	m.voters = fixedVoters{core: c, host: m, pilot: &m.pilot, sharing: &m.sharing, regions: &m.regions}
	m.sync = inSyncSet{core: c, host: m, migration: &m.migration}
	m.migration = migrator{core: c, host: m, sync: &m.sync, standbys: &m.regions}
	m.pilot = pilot{core: c, host: m, voters: &m.voters, sync: &m.sync, migration: &m.migration}
	m.sharing = sharing{core: c, voters: &m.voters, pilot: &m.pilot}
	m.regions = regions{core: c, host: m, voters: &m.voters, sync: &m.sync, shared: &m.sharing, gauge: new(region.Gauge)}
}

// Configure applies a changed configuration.
func (m *Machine) Configure(now time.Duration, cfg Config) {
	m.at(now)
	if cfg.NodeTimeout < m.cfg.NodeTimeout {
		for _, n := range m.order { // heartbeats that were planned with the old timeout would be late
			n.nextPing = m.now
		}
	}
	if before := m.cfg.lease(); cfg.lease() != before {
		m.ballots.honorUntil = max(m.ballots.honorUntil, m.now+outlast(before))
		m.save(true)
	}
	previous := m.cfg
	m.cfg = cfg
	m.announce()
	m.reviseAddress(&previous)
	m.dirty.tellAll = m.dirty.tellAll || m.dirty.record // the new record is sent before CONFIG SET replies
	if !m.self.primary() && m.election.start != 0 {
		m.tickElection() // votes in flight must not elect a replica that may no longer stand
	}
	m.dirty.state, m.dirty.view = true, true
}

// ID returns the node ID.
func (m *Machine) ID() string { return m.self.id }

// Boot identifies the node's current incarnation.
func (m *Machine) Boot() Boot { return m.own.boot }

// TickEvery returns the interval between calls of Tick. It depends on cluster-node-timeout.
func (m *Machine) TickEvery() time.Duration { return m.cfg.tickEvery() }

// Tick runs the timers. See TickEvery.
func (m *Machine) Tick(now time.Duration) {
	m.at(now)
	m.wakeUp()
	m.timers.lastTick = m.now
	if m.timers.starvation.tick(m.now, &m.cfg, m.order) {
		m.out.Log = append(m.out.Log, m.timers.starvation.describe())
		m.dirty.view = true
	}
	m.tickMeets()
	m.tickDiskHang()
	m.tickHeartbeats()
	m.tickFailures()
	m.observeMajority()
	m.tickSaveCounter()
	m.tickRollback()
	m.tickRestartRecovery()
	m.reviseMode()
	m.sync.tick()
	m.regions.tick()
	m.tickManualFailover()
	m.migration.tick()
	m.slotRepl.due = true
	m.tickVotes()
	m.tickElection()
	m.tickCluster()
	m.pilot.tick()
	m.voters.tick()
	m.tickDiskProbe()
	if m.now >= m.timers.nextBind {
		m.timers.nextBind = m.now + time.Second
		m.dirty.claims = true
		m.unbindReplicas()
		m.resolveCollisions()
		m.confirmEpoch()
		m.finishInheritedImports()
		m.pruneReleasedImports()
		m.sendAssignments()
		probeLost(m.order, m.self, m.rand, &m.out)
		m.tickReplicaMigration()
	} else if m.timers.leaving != 0 { // the replica that stays may have answered, and that answer ages quickly
		m.tickReplicaMigration()
	}
	m.dirty.state = true
}

// wakeUp detects that the process or the host was suspended. Silence during that time says nothing about the other
// nodes, and this node must learn what it has missed before it serves again.
func (m *Machine) wakeUp() {
	slept := m.now - m.timers.lastTick
	if slept <= m.cfg.NodeTimeout/2 {
		return
	}
	m.timers.lastTick = m.now
	for _, n := range m.order {
		n.since = 0 // replies that arrive now were sent before the pause ended
		n.nextPing = m.now
	}
	for _, h := range m.meets {
		h.delayed = true
	}
	if slept > m.cfg.patience()/2 { // a shorter pause leaves the rest of the lease
		m.confirm = m.now
	}
	if slept > m.cfg.NodeTimeout && m.self.owner() && !m.soleVoter() {
		m.setState(false, fmt.Sprintf("this node was stalled for %d ms", slept.Milliseconds()))
	}
}

// Ready returns the work that has resulted from the calls since the last Ready.
func (m *Machine) Ready() Ready {
	if m.migration.unsaved.endIfSaved(m.dirty.sync || m.saving.failing) {
		m.dirty.view = true
	}
	observe := m.dirty.claims || m.dirty.record
	if m.dirty.claims {
		m.dirty.claims = false
		m.bindClaims()
		m.updateOpenSlots()
		m.confirmLosses()
	}
	if observe { // the view that first shows cluster_state:ok also shows the mode
		m.reviseMode()
	}
	m.openPinned()
	m.sharing.advance()
	m.voters.advanceRaft() // the planner needs the slots that go with the records
	if m.dirty.record {
		m.dirty.record = false
		m.writeRecord()
	}
	if observe {
		m.observeRecords()
	}
	if m.dirty.state {
		m.dirty.state = false
		m.updateState()
		m.lease.grace.Store(int64(m.lease.graceAt(m.now, &m.cfg, m.status.ok)))
	}
	m.deleteLost()
	m.replicateOpenSlots()
	m.commitOpenings()
	if m.dirty.tellAll || m.dirty.tellPrimaries {
		m.tellAll(m.dirty.tellAll)
		m.dirty.tellAll, m.dirty.tellPrimaries = false, false
	}
	m.sync.probeVoters()
	if m.dirty.peers {
		m.dirty.peers = false
		m.out.Peers, m.out.PeersChanged = m.peers(), true
	}
	if m.dirty.view || m.dirty.save {
		m.trackRedundancy()
	}
	if m.sharing.show(); m.dirty.view {
		m.dirty.view = false
		m.out.View = m.view()
		m.timers.relaxation.suspendUntil(m.now + m.cfg.NodeTimeout)
	}
	if m.dirty.save {
		m.trackSlots()
	}
	if m.saving.takeSave(&m.dirty) {
		m.files.directory.saves = m.nextCount()
		raft := m.voters.nextRaftFile()
		m.out.Save = &Save{Text: m.conf(), Raft: raft, Sync: m.dirty.sync, state: m.stateToSave()}
		if role := (savedRole{m.self.rec.Primary, m.epochs.lastVote}); role != m.saving.role && m.dirty.sync {
			m.saving.role, m.out.Rewrite = role, true
		}
		m.dirty.sync = false
	}
	for _, id := range m.dirty.news {
		m.out.Broadcast = append(m.out.Broadcast, Broadcast{id, m.appendNode([]byte{deltaFormat}, id)})
	}
	m.dirty.news = m.dirty.news[:0]
	out := m.out
	m.out = Ready{}
	return out
}

// writeRecord encodes the next version of this node's record.
func (m *Machine) writeRecord() {
	m.own.seq++
	r := &m.self.rec
	r.Version = Version{m.own.boot, m.own.seq}
	r.Cluster = m.cluster
	r.listAddresses(m.cfg.AnnounceIP, "")
	r.directory.saves = m.nextCount()
	r.Claims = slots.Set{}
	if m.self.primary() {
		r.Claims = m.self.slots
	}
	told := *r
	told.Incoming.Union(&m.doomed) // a replica that takes over goes on deleting their keys
	m.own.encoded = told.Append(nil)
	m.dirty.digest, m.dirty.view = true, true
	m.tell(m.self.id)
	m.save(false)
}

// peers lists the nodes to keep a link to.
func (m *Machine) peers() []Peer {
	list := make([]Peer, 0, len(m.order)-1)
	for _, n := range m.order {
		if n != m.self {
			list = append(list, Peer{n.id, n.rec.busAddress()})
		}
	}
	return list
}
