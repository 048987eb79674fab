package cluster

import (
	"encoding/binary"
	"strings"
	"time"

	"clusternode/internal/sharedstate/raftdoc"
)

// With fixed voters, a list in the cluster document says who votes. This file adopts and spreads the document.
// voters_start.go makes the first one, voters_raft.go commits changes, voters_plan.go decides on them, and
// voters_copy.go makes them safe. docs/internals/voters.md has the reasoning.

// votingState is a node's state for fixed voters, besides the document.
type votingState struct {
	start activation
	copy  copying
	file  raftFile

	raft       *raftdoc.Node // nil: this node is not in the Raft group, or has lost its state
	raftID     uint64
	nextBeat   time.Duration
	campaignAt time.Duration
	campaigns  int  // since a leader was heard
	replan     bool // the leader looks for the next change

	carried   time.Duration // the end of the lease from the previous round
	carriedAt time.Duration // when that round ended
	forcing   forcing

	leader, waitsFor string // as the view has them
	wanted           int
}

func (m *Machine) tickVoters() {
	m.tickActivation()
	m.tickCopy()
	m.tickRaft()
	m.tickRaftFile()
	m.tickDiskProbe()
	m.describeVoting()
}

// documentHash is the document's part of the digest, and its stamp is its part of the hash of the voters.
func (m *Machine) documentHash() uint64 {
	if !m.doc.active() {
		return 0
	}
	return m.doc.stamp() + m.doc.version
}

// sendDocument sends the document, if there is one, with the hashes of the records that this node knows.
func (m *Machine) sendDocument(to *node) {
	if !m.doc.exists() || !to.link || !m.doc.active() && !m.Supports(to.id, CapVoters) {
		return
	}
	k := m.recordKnowledge()
	b := binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint32([]byte{byte(kindDocument)}, k.voters), k.digest)
	m.send(to.id, kindDocument, m.doc.append(b))
}

func (m *Machine) spreadDocument() {
	for _, n := range m.order {
		if n != m.self {
			m.sendDocument(n)
		}
	}
}

func (m *Machine) stepDocument(from *node, body []byte) error {
	r := reader{b: body}
	its := knowledge{r.u32(), r.u64()}
	d, err := parseDocument(r.b)
	switch {
	case r.bad || err != nil:
		return ErrWire
	case m.doc.newer(&d):
		m.sendDocument(from)
	case !d.newer(&m.doc):
	case m.mayAdopt(&d) || m.recordKnowledge().matches(its):
		m.adopt(d)
	default:
		m.compareVersions(from)
	}
	return nil
}

// mayAdopt reports whether a newer document is safe whatever records this node has missed. The end of the mode is not:
// a replaced primary could take itself for the only voter, which needs no lease.
func (m *Machine) mayAdopt(d *document) bool {
	return d.active() || !m.doc.active() || d.gen == m.doc.gen && d.round == m.doc.round+1 && m.hasCopied()
}

// adopt makes a newer document, or the zero value, this node's own.
func (m *Machine) adopt(d document) {
	old := m.doc
	if d.stamp() != old.stamp() {
		m.carryLease()
	}
	m.doc = d
	m.dirtyDigest, m.dirtyState, m.dirtyView, m.out.Rewrite = true, true, true, true
	m.save(true)
	m.takeSeat(&old)
	m.voting.start = activation{}
	if d.stamp() != old.stamp() {
		m.beginRound()
		m.logVoters(&old)
	}
	m.pilotAdopted(&old)
	m.sharedAdopted(&old)
}

// carryLease keeps what the voters of the round that ends have promised. The next voters honour it: see takeCopy.
func (m *Machine) carryLease() {
	if m.self.owner() {
		m.voting.carried, m.voting.carriedAt = min(m.leaseEnds(), m.now+m.cfg.lease()), m.now
	}
}

// carriedLease is the end of that lease, by the rules for answers.
func (m *Machine) carriedLease() time.Duration {
	if v := &m.voting; v.carriedAt >= m.confirm {
		return m.holds(v.carried-m.cfg.lease(), m.cfg.lease())
	}
	return 0
}

// beginRound discards the answers and votes of the previous round, including those that are on their way.
func (m *Machine) beginRound() {
	m.election = election{}
	clear(m.outgoing.mine)
	for _, n := range m.order {
		n.cleared, n.unclear, n.knows, n.reached, n.saved = 0, 0, 0, 0, 0
		n.token = uint32(m.rand.Uint64())
		if m.votes(n) || m.votes(m.self) {
			n.nextPing = m.now
		}
	}
	m.sync.probe = true
	m.voting.copy = copying{}
	m.tickCopy()
}

func (m *Machine) logVoters(old *document) {
	d := &m.doc
	var names []string
	for _, id := range d.voters.nodes() {
		names = append(names, m.describe(id))
	}
	list := strings.Join(names, ", ")
	switch {
	case d.gen != old.gen && old.active() && d.active():
		m.logf(LogWarning, "CLUSTER VOTERS FORCE has replaced the voters with %s", list)
	case d.phase == phaseOn:
		m.logf(LogNotice, "The voters are now %s", list)
	case d.phase == phaseOff:
		m.logf(LogNotice, "Fixed voters are off: the primaries vote")
	case d.phase == phaseStopping:
		m.logf(LogNotice, "Turning fixed voters off")
	default:
		m.logf(LogNotice, "Changing the voters to %s", list)
	}
	m.emitVoters(old)
}

// needsNewFormat reports whether older releases must neither read this node's nodes.conf nor join its cluster.
func (m *Machine) needsNewFormat() bool { return m.doc.active() || m.voting.start.accepted.by != "" }

// tooOld reports whether a meeting comes from a release that cannot join this cluster.
func (m *Machine) tooOld(d delta) bool {
	if !m.needsNewFormat() || len(d.records) == 0 {
		return false
	}
	rec, err := ParseRecord(d.records[0])
	return err == nil && !rec.Capabilities.Has(CapVoters)
}
