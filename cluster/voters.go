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

// fixedVoters is the part of Machine that maintains the cluster document, and the list of voters in it.
type fixedVoters struct {
	*core
	votingState

	host interface {
		promises() votersState
		mergeState(s *votersState) bool
		honorUnknownLeases()
		carryLease()
		discardVotes()
		compareVersions(n *node)
	}
	pilot interface {
		documentSection
		wantsVoters() bool
		unwantedVoters() []string
		lostInFormation(n *node) bool
	}
	sharing interface {
		documentSection
		requires() Capabilities
		lacksState(d *document) bool
		delayRaft(from *node, body, message []byte) bool
	}
	regions interface{ documentChanged(old *document) }

	skipCopy bool // only for the test that the simulation detects it
}

// documentSection is a part of Machine that keeps state in the cluster document.
type documentSection interface {
	// nextDocument returns the change that the leader should propose, or nil.
	nextDocument() *document
	documentChanged(old *document)
}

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

	forcing forcing

	leader, waitsFor string // as the view has them
	wanted           int
}

func (fv *fixedVoters) tick() {
	fv.tickActivation()
	fv.tickCopy()
	fv.tickRaft()
	fv.tickRaftFile()
	fv.describeVoting()
}

// sendDocument sends the document, if there is one, with the hashes of the records that this node knows.
func (fv *fixedVoters) sendDocument(to *node) {
	if !fv.doc.exists() || !to.link || !fv.doc.active() && !fv.Supports(to.id, CapVoters) {
		return
	}
	k := fv.recordKnowledge()
	b := binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint32([]byte{byte(kindDocument)}, k.voters), k.digest)
	fv.send(to.id, kindDocument, fv.doc.append(b))
}

func (fv *fixedVoters) spreadDocument() {
	for _, n := range fv.order {
		if n != fv.self {
			fv.sendDocument(n)
		}
	}
}

func (fv *fixedVoters) stepDocument(from *node, body []byte) error {
	r := reader{b: body}
	its := knowledge{r.u32(), r.u64()}
	d, err := parseDocument(r.b)
	switch {
	case r.bad || err != nil:
		return ErrWire
	case fv.doc.newer(&d):
		fv.sendDocument(from)
	case !d.newer(&fv.doc):
	case fv.mayAdopt(&d) || fv.recordKnowledge().matches(its):
		fv.adopt(d)
	default:
		fv.host.compareVersions(from)
	}
	return nil
}

// mayAdopt reports whether a newer document is safe whatever records this node has missed. The end of the mode is not:
// a replaced primary could take itself for the only voter, which needs no lease.
func (fv *fixedVoters) mayAdopt(d *document) bool {
	return d.active() || !fv.doc.active() || d.gen == fv.doc.gen && d.round == fv.doc.round+1 && fv.hasCopied()
}

// adopt makes a newer document, or the zero value, this node's own.
func (fv *fixedVoters) adopt(d document) {
	old := fv.doc
	if d.stamp() != old.stamp() {
		fv.host.carryLease()
	}
	fv.doc = d
	fv.dirty.digest, fv.dirty.state, fv.dirty.view, fv.out.Rewrite = true, true, true, true
	fv.save(true)
	fv.takeSeat(&old)
	fv.start = activation{}
	if d.stamp() != old.stamp() {
		fv.beginRound()
		fv.logVoters(&old)
	}
	fv.pilot.documentChanged(&old)
	fv.sharing.documentChanged(&old)
	fv.regions.documentChanged(&old)
	fv.describeVoting()
}

// beginRound discards the answers and votes of the previous round, including those that are on their way.
func (fv *fixedVoters) beginRound() {
	fv.host.discardVotes()
	for _, n := range fv.order {
		n.cleared, n.unclear, n.knows, n.reached, n.saved = 0, 0, 0, 0, 0
		n.token = uint32(fv.rand.Uint64())
		if fv.votes(n) || fv.votes(fv.self) {
			n.nextPing = fv.now
		}
	}
	fv.copy = copying{}
	fv.tickCopy()
}

func (fv *fixedVoters) logVoters(old *document) {
	d := &fv.doc
	var names []string
	for _, id := range d.voters.nodes() {
		names = append(names, fv.describe(id))
	}
	list := strings.Join(names, ", ")
	switch {
	case d.regions.Promotion != old.regions.Promotion && old.active():
		fv.logf(LogWarning, "The promotion of region %s has replaced the voters with %s", d.regions.Promoted, list)
	case d.gen != old.gen && old.active() && fv.doc.piloted():
		fv.logf(LogWarning, "The lost voters have been replaced with %s", list)
	case d.gen != old.gen && old.active() && d.active():
		fv.logf(LogWarning, "CLUSTER VOTERS FORCE has replaced the voters with %s", list)
	case d.phase == phaseOn:
		fv.logf(LogNotice, "The voters are now %s", list)
	case d.phase == phaseOff:
		fv.logf(LogNotice, "Fixed voters are off: the primaries vote")
	case d.phase == phaseStopping:
		fv.logf(LogNotice, "Turning fixed voters off")
	default:
		fv.logf(LogNotice, "Changing the voters to %s", list)
	}
	fv.emitVoters(old)
}

// needsNewFormat reports whether older releases must neither read this node's nodes.conf nor join its cluster.
func (fv *fixedVoters) needsNewFormat() bool {
	return fv.doc.active() || fv.start.accepted.by != "" || fv.doc.regions.Binds()
}
