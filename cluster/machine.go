package cluster

import (
	"encoding/binary"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync/atomic"
	"time"

	"clusternode/slots"
)

// Machine is one node's view of the cluster and its part in it. It belongs to
// one goroutine. See Ready for how to drive it.
type Machine struct {
	cfg  Config
	rand *rand.Rand
	now  time.Duration // of the call in progress; never goes back

	self    *node
	boot    Boot
	seq     uint64 // of the last record written
	hello   []byte // the own record, encoded
	cluster string // id of the cluster, "" while unsettled

	nodes   map[string]*node // members that we have a record of, and self
	order   []*node          // nodes by ascending id
	members map[string]Membership
	meets   map[uint64]*meet // handshakes under way, by token
	ends    map[string]linkEnds

	bound     [slots.Count]*node
	best      [slots.Count]*node // scratch of bindClaims
	assigned  int                // slots that are bound
	importing map[slots.Slot]*node
	migrating map[slots.Slot]*node
	came      map[slots.Slot]arrival
	slotRepl  slotReplication

	currentEpoch, lastVoteEpoch uint64
	firstEpoch                  uint64 // currentEpoch when this life began
	pendingEpoch                pendingEpoch
	votedFor                    string // who got the vote of lastVoteEpoch; "" unknown

	data     Data
	past     []uint32 // histories of it, see noteHistory
	files    provenance
	foreign  bool // the data is still that of another shard
	election election
	manual   manualFailover
	attempt  uint64            // numbers this replica's manual failovers, ascending also from life to life
	yielding yielding          // to replicas that take over without a failure
	incoming incomingMigration // of slots that another primary gives, see migration.go
	outgoing outgoingMigration // to another primary
	doomed   slots.Set         // slots whose keys are being deleted, or will be
	loss     loss              // those whose time has not come yet
	recovery restartRecovery
	mayNot   string // why this replica cannot be elected, as the log heard last

	doc     document
	voting  votingState
	pilot   pilotState
	sharing sharing
	pinned  pinning // as in nodes.conf

	skipCopy, skipSharedSync, skipConfirmation bool // only for the tests that the simulation notices

	sync             inSync
	departure        departure
	dataKnown        bool // SetData was called
	saveFailing      bool // see SetSaveFailing
	ignoreMembership bool // only for the test that the simulation notices

	stale     bool   // this replica's data is too old for an automatic failover, see validity.go
	successor string // the replica that HandOver asked

	lease     time.Duration   // until then this node may serve its slots, see lease.go
	elected   time.Duration   // when it asked for the votes that made it a primary; 0: never
	mandate   time.Duration   // for how long they count
	void      time.Duration   // answers of voters sent before give no lease any more: see holds
	stepsBack time.Duration   // until then the primary before may still serve
	deposed   string          // that primary
	deposedBy uint64          // the epoch that this node got then: what that primary did later is another matter
	hasty     bool            // it had its place for so short a time that the one before it may serve still
	honours   time.Duration   // until when others may count on answers that this node does not know of, see leaseGiven
	open      []openVote      // votes that it knows no end of
	mustKnow  uint64          // the record that others have to know before their answers count
	until     *atomic.Int64   // lease, for those who serve
	answers   []time.Duration // scratch of leaseEnds

	ok        bool          // cluster_state
	whyDown   string        // "" while it is ok
	size      int           // primaries with slots
	confirm   time.Duration // answers of voters sent before do not count for becoming ok
	healing   time.Duration // until then it finds nobody failed, see judge
	settling  time.Duration // since when the membership has not changed
	lastTick  time.Duration
	nextBind  time.Duration // next full comparison of claims and table
	nextLists time.Duration // next repetition of failure reports
	nextSync  time.Duration
	leaving   time.Duration // since when this replica is to go to an orphan; 0: it is not
	digestIs  uint64
	votersAre uint32 // see knowledge; as digestIs
	addressed bool   // a link of this boot confirmed the own address

	counters *counters
	filter   PacketFilter
	events   eventState

	savedRole  savedRole
	beforeSave *savedState // see told; nil unless a save is slow

	// What Ready has to turn into work.
	out         Ready
	dirtyRecord bool // the own record has to be written anew
	dirtyClaims bool // claims or bindings changed
	dirtyState  bool // cluster_state may have changed
	dirtyDigest bool
	dirtyPeers  bool
	dirtyView   bool
	dirtySave   bool
	dirtySync   bool     // with dirtySave
	shout       bool     // everybody is told of the own record at once
	news        []string // ids of nodes to broadcast

	shoutPrimaries bool // as shout, but the replicas of other shards can wait for gossip
}

// New makes the machine. saved is the content of nodes.conf, nil for a new
// node. The caller calls Ready at once: the life that begins is written to disk
// before anybody hears of it.
func New(cfg Config, saved *Saved, now time.Duration, seed uint64) *Machine {
	now = max(now, 1) // 0 means never
	m := &Machine{
		cfg: cfg, rand: rand.New(rand.NewPCG(seed, 0x636c7573746572)), now: now,
		nodes: make(map[string]*node), members: make(map[string]Membership),
		meets: make(map[uint64]*meet), ends: make(map[string]linkEnds),
		importing: make(map[slots.Slot]*node), migrating: make(map[slots.Slot]*node), came: make(map[slots.Slot]arrival),
		confirm: now, settling: now, lastTick: now, counters: new(counters), until: new(atomic.Int64), mustKnow: 1,
	}
	m.boot = Boot{Counter: 1, Nonce: m.rand.Uint64()}
	m.honours = now + outlast(cfg.lease())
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
	m.firstEpoch = m.currentEpoch
	m.self.pulse.link.Store(true)
	m.announce()
	m.reviseAddress(&Config{})
	m.describeVoting() // the first view precedes the first tick
	m.dirtyRecord, m.dirtyClaims, m.dirtyState, m.dirtyDigest = true, true, true, true
	m.dirtyPeers, m.dirtyView = true, true
	m.save(true)
	return m
}

// Configure takes a changed configuration.
func (m *Machine) Configure(now time.Duration, cfg Config) {
	m.at(now)
	if cfg.NodeTimeout < m.cfg.NodeTimeout {
		for _, n := range m.order { // what is due by then may be late by now
			n.nextPing = m.now
		}
	}
	if before := m.cfg.lease(); cfg.lease() != before {
		m.honours = max(m.honours, m.now+outlast(before))
		m.save(true)
	}
	previous := m.cfg
	m.cfg = cfg
	m.announce()
	m.reviseAddress(&previous)
	m.shout = m.shout || m.dirtyRecord // the new record is sent before CONFIG SET replies
	if !m.self.primary() && m.election.start != 0 {
		m.tickElection() // votes in flight must not elect a replica that may no longer stand
	}
	m.dirtyState, m.dirtyView = true, true
}

// ID is the node's id.
func (m *Machine) ID() string { return m.self.id }

// Boot is the life of the node that the machine speaks for.
func (m *Machine) Boot() Boot { return m.boot }

// TickEvery is how often Tick wants to be called; it follows cluster-node-timeout.
func (m *Machine) TickEvery() time.Duration { return m.cfg.tickEvery() }

// at takes the time of a call. Time that goes back stands still.
func (m *Machine) at(now time.Duration) { m.now = max(m.now, now) }

// Step takes one message that came over a control link of node from. An error
// means malformed bytes; the link is not worth keeping.
func (m *Machine) Step(now time.Duration, from string, body []byte) error {
	m.at(now)
	if len(body) == 0 || len(body) > MaxMessage || from == m.self.id {
		return ErrWire
	}
	k, body := kind(body[0]), body[1:]
	if k < kinds {
		m.counters.received[k].Add(1)
		if m.filtered(k) {
			return nil
		}
	}
	if k == kindMeet || k == kindMeetAck {
		msg, err := parseMeeting(body)
		if err != nil {
			return err
		}
		return m.stepMeeting(from, k, msg)
	}
	n := m.nodes[from]
	if n == nil {
		if m.answerNonMember(from); k == kindDelta {
			return m.mergeIfRolledBack(body)
		}
		return nil
	}
	return m.stepMember(n, k, body)
}

// stepMember takes a message of a member. Kinds that are not known are left to
// newer releases.
func (m *Machine) stepMember(n *node, k kind, body []byte) error {
	switch k {
	case kindPing, kindPong:
		h, err := parseHeartbeat(body)
		if err == nil {
			m.stepHeartbeat(n, k, h)
		}
		return err
	case kindDelta:
		d, err := parseDelta(body)
		if err != nil {
			return err
		}
		return m.merge(d)
	case kindSync:
		s, err := parseSummary(body)
		if err == nil {
			m.stepSummary(n, s)
		}
		return err
	case kindWant:
		ids, err := parseIDs(body)
		if err == nil {
			m.sendRecords(n.id, ids)
		}
		return err
	case kindReports:
		ids, err := parseIDs(body)
		if err == nil {
			m.stepReports(n, ids)
		}
		return err
	case kindFail:
		f, err := parseFailure(body)
		if err == nil {
			m.stepFail(n, f)
		}
		return err
	case kindAsk:
		a, err := parseAsk(body)
		if err == nil {
			m.stepAsk(n, a)
		}
		return err
	case kindVote:
		v, err := parseVote(body)
		if err == nil {
			m.stepVote(n, v)
		}
		return err
	case kindManualFailover:
		h, err := parseManualFailover(body)
		if err == nil {
			m.stepManualFailover(n, h)
		}
		return err
	case kindOpenSlots:
		return m.stepOpenSlots(n, body)
	case kindOpenSlotsAck:
		return m.stepOpenSlotsAck(n, body)
	case kindAssigned:
		return m.stepAssigned(n, body)
	case kindDocument:
		return m.stepDocument(n, body)
	case kindRaft:
		return m.stepRaft(n, body)
	case kindAutopilot:
		return m.stepPilot(n, body)
	case kindShared:
		return m.stepShared(n, body)
	case kindVoters:
		return m.stepVoters(n, body)
	case kindRollback:
		return m.stepRollback(body)
	case kindMove:
		o, err := parseMove(body)
		if err == nil {
			m.stepMove(n, o)
		}
		return err
	}
	return nil
}

// non-member answers a node that is no member: if it was forgotten, it is told.
func (m *Machine) answerNonMember(id string) {
	if e, ok := m.members[id]; ok && e.Forgotten {
		m.send(id, kindDelta, appendMember([]byte{byte(kindDelta), deltaFormat}, id, e))
	}
}

// Merge takes a Delta that came through memberlist, as a broadcast or as the
// state of a push/pull. The driver takes packets from members only.
func (m *Machine) Merge(now time.Duration, body []byte) error {
	m.at(now)
	if m.filter == dropAll {
		return nil
	}
	d, err := parseDelta(body)
	if err != nil {
		return err
	}
	return m.merge(d)
}

// State is everything that the node would tell others, as one Delta for
// push/pull. It may be longer than MaxMessage.
func (m *Machine) State() []byte {
	b := []byte{deltaFormat}
	for _, id := range m.sortedMembers() {
		b = m.appendNode(b, id)
	}
	return b
}

// rawRecord is the encoded record of a member, nil if there is none to pass on. What is known from nodes.conf only is left
// to the node itself, unless that has failed: then it may never come.
func (m *Machine) rawRecord(id string) []byte {
	if id == m.self.id {
		return m.hello
	}
	n := m.nodes[id]
	if n == nil {
		return nil
	}
	if n.raw == nil && n.fail && n.rec.Version != (Version{}) {
		return n.recalledRecord()
	}
	return n.raw
}

// Tick does what is due. See TickEvery.
func (m *Machine) Tick(now time.Duration) {
	m.at(now)
	m.wakeUp()
	m.tickMeets()
	m.tickHeartbeats()
	m.tickFailures()
	m.observeMajority()
	m.tickSaveCounter()
	m.tickRollback()
	m.tickRestartRecovery()
	m.tickInSync()
	m.tickManualFailover()
	m.tickMoves()
	m.slotRepl.due = true
	m.tickVotes()
	m.tickElection()
	m.tickCluster()
	m.tickPilot()
	m.tickVoters()
	if m.now >= m.nextBind {
		m.nextBind = m.now + time.Second
		m.dirtyClaims = true
		m.unbindReplicas()
		m.resolveCollisions()
		m.confirmEpoch()
		m.finishInheritedImports()
		m.pruneReleasedImports()
		m.sendAssignments()
		m.tickReplicaMigration()
	} else if m.leaving != 0 { // who stays has answered by now, and may not live much longer
		m.tickReplicaMigration()
	}
	m.dirtyState = true
}

// wakeUp notices that the machine did not run for a while (stopped process,
// suspended computer): silence that it slept through says nothing about the
// others, and it must learn what it missed before it serves again.
func (m *Machine) wakeUp() {
	slept := m.now - m.lastTick
	m.lastTick = m.now
	if slept <= m.cfg.NodeTimeout/2 {
		return
	}
	for _, n := range m.order {
		n.since = 0 // what answers arrive now were given before
		n.nextPing = m.now
	}
	if slept > m.cfg.patience()/2 { // a shorter pause leaves the rest of the lease
		m.confirm = m.now
	}
	if slept > m.cfg.NodeTimeout && m.self.owner() && !m.soleVoter() {
		m.setState(false, fmt.Sprintf("this node was stalled for %d ms", slept.Milliseconds()))
	}
}

// Ready returns what the calls since the last Ready led to.
func (m *Machine) Ready() Ready {
	observe := m.dirtyClaims || m.dirtyRecord
	if m.dirtyClaims {
		m.dirtyClaims = false
		m.bindClaims()
		m.updateOpenSlots()
		m.confirmLosses()
	}
	m.openPinned()
	m.advanceShared()
	m.advanceRaft() // the planner needs the slots that go with the records
	if m.dirtyRecord {
		m.dirtyRecord = false
		m.writeRecord()
	}
	if observe {
		m.observeRecords()
	}
	if m.dirtyState {
		m.dirtyState = false
		m.updateState()
	}
	m.deleteLost()
	m.replicateOpenSlots()
	if m.shout || m.shoutPrimaries {
		m.tellAll(m.shout)
		m.shout, m.shoutPrimaries = false, false
	}
	if m.sync.probe {
		m.probeVoters()
	}
	if m.dirtyPeers {
		m.dirtyPeers = false
		m.out.Peers, m.out.PeersChanged = m.peers(), true
	}
	if m.showShared(); m.dirtyView {
		m.dirtyView = false
		m.out.View = m.view()
	}
	if m.dirtySave {
		m.trackSlots()
		m.files.directory.saves = m.nextCount()
		raft := m.nextRaftFile()
		m.out.Save = &Save{Text: m.conf(), Raft: raft, Sync: m.dirtySync, state: m.stateToSave()}
		if role := (savedRole{m.self.rec.Primary, m.lastVoteEpoch}); role != m.savedRole && m.dirtySync {
			m.savedRole, m.out.Rewrite = role, true
		}
		m.dirtySave, m.dirtySync = false, false
	}
	for _, id := range m.news {
		m.out.Broadcast = append(m.out.Broadcast, Broadcast{id, m.appendNode([]byte{deltaFormat}, id)})
	}
	m.news = m.news[:0]
	out := m.out
	m.out = Ready{}
	return out
}

// save asks for nodes.conf to be written; see Save.Sync.
func (m *Machine) save(sync bool) {
	m.dirtySave = true
	m.dirtySync = m.dirtySync || sync
}

func (m *Machine) logf(level LogLevel, format string, args ...any) {
	m.out.Log = append(m.out.Log, LogLine{level, fmt.Sprintf(format, args...)})
}

// send queues a message whose first byte is its kind.
func (m *Machine) send(to string, k kind, body []byte) {
	m.counters.sent[k].Add(1)
	m.out.Send = append(m.out.Send, Send{To: to, Body: body})
}

// tell has news about the node broadcast.
func (m *Machine) tell(id string) {
	if !slices.Contains(m.news, id) {
		m.news = append(m.news, id)
	}
}

// appendNode appends what there is to tell about a node to a delta.
func (m *Machine) appendNode(b []byte, id string) []byte {
	e := m.members[id]
	b = appendMember(b, id, e)
	if raw := m.rawRecord(id); raw != nil && !e.Forgotten {
		b = appendRecord(b, raw)
	}
	return b
}

// writeRecord makes the next version of the own record from the table and the
// rest of the machine.
func (m *Machine) writeRecord() {
	m.seq++
	r := &m.self.rec
	r.Version = Version{m.boot, m.seq}
	r.Cluster = m.cluster
	r.directory.saves = m.nextCount()
	r.Claims = slots.Set{}
	if m.self.primary() {
		r.Claims = m.self.slots
	}
	told := *r
	told.Incoming.Union(&m.doomed) // a replica that takes over goes on deleting their keys
	m.hello = told.Append(nil)
	m.dirtyDigest, m.dirtyView = true, true
	m.tell(m.self.id)
	m.save(false)
}

// peers lists whom links are kept to.
func (m *Machine) peers() []Peer {
	list := make([]Peer, 0, len(m.order)-1)
	for _, n := range m.order {
		if n != m.self {
			list = append(list, Peer{n.id, n.rec.busAddress()})
		}
	}
	return list
}

// digest is a hash over all versions that the node knows.
func (m *Machine) digest() uint64 { return m.knowledge().digest }

// recordKnowledge is knowledge without the document.
func (m *Machine) recordKnowledge() knowledge {
	if !m.dirtyDigest {
		return knowledge{m.votersAre, m.digestIs}
	}
	m.dirtyDigest = false
	m.digestIs, m.votersAre = 0, 0
	var b []byte
	for id, e := range m.members {
		b = appendMember(b[:0], id, e)
		if n := m.nodes[id]; n != nil && !e.Forgotten {
			b = appendVersion(b, n.rec.Version)
			if n.owner() {
				rank := binary.BigEndian.AppendUint64([]byte(id), n.epoch())
				rank = binary.BigEndian.AppendUint64(rank, n.rec.TrialOver)
				if term, counter := m.toldSet(n); counter != 0 { // so the winner of an election knows every confirmed in-sync set
					rank = binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64(rank, term), counter)
				}
				m.votersAre += uint32(hash64(rank))
			}
		}
		m.digestIs += hash64(b)
	}
	return knowledge{m.votersAre, m.digestIs}
}

func (m *Machine) knowledge() knowledge {
	k := m.recordKnowledge()
	return knowledge{k.voters + uint32(m.doc.stamp()), k.digest + m.documentHash()}
}

// sameVoters reports whether another node means the same nodes when it speaks of a majority, see lease.go. If it knows the
// same records the difference is one of the slot tables, which may last: CLUSTER DELSLOTS changes that of one node.
func (m *Machine) sameVoters(its knowledge) bool { return m.knowledge().matches(its) }

// hash64 is FNV-1a with a final mix, so that sums of hashes spread.
func hash64(b []byte) uint64 {
	h := uint64(14695981039346656037)
	for len(b) >= 8 {
		h = (h ^ binary.LittleEndian.Uint64(b)) * 1099511628211
		h ^= h >> 29
		b = b[8:]
	}
	for _, c := range b {
		h = (h ^ uint64(c)) * 1099511628211
	}
	h ^= h >> 32
	h *= 0xd6e8feb86659fd93
	return h ^ h>>32
}
