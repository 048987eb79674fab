package cluster

import (
	"bytes"
	"encoding/binary"
	"slices"

	"clusternode/internal/region"
	"clusternode/internal/sharedstate/raftdoc"
)

// phase says whose majorities count.
type phase byte

// The values are part of the bus protocol and of nodes.conf.
const (
	phaseOff      phase = iota // the primaries with slots
	phaseStarting              // the primaries, and the voters
	phaseOn                    // the voters
	phaseChanging              // the outgoing voters, and the voters
	phaseStopping              // the voters, and the primaries
	phases
)

var phaseNames = [phases]string{"off", "starting", "on", "changing", "stopping"}

// generation identifies a Raft group. Each activation and each CLUSTER VOTERS FORCE begins one.
type generation struct{ counter, id uint64 }

func (g generation) less(o generation) bool {
	return g.counter < o.counter || g.counter == o.counter && g.id < o.id
}

func (g generation) append(b []byte) []byte {
	return binary.BigEndian.AppendUint64(binary.AppendUvarint(b, g.counter), g.id)
}

func (r *reader) generation() generation { return generation{r.uvarint(maxCount), r.u64()} }

// seat is a node's membership in the Raft group. A node that leaves the group and returns gets a new Raft ID.
type seat struct {
	raftID uint64
	node   string
}

type seats []seat

// raftID returns the Raft ID of a node, or 0.
func (l seats) raftID(node string) uint64 {
	for _, s := range l {
		if s.node == node {
			return s.raftID
		}
	}
	return 0
}

func (l seats) has(node string) bool { return l.raftID(node) != 0 }

func (l seats) nodes() (ids []string) {
	for _, s := range l {
		ids = append(ids, s.node)
	}
	return ids
}

func (l seats) raftIDs() (ids []uint64) {
	for _, s := range l {
		ids = append(ids, s.raftID)
	}
	return ids
}

const (
	maxVoters = 5
	// maxExcluded bounds document.excluded. The oldest entry makes room.
	maxExcluded = 64
	// maxDocument bounds an encoded document, so that a Raft message with it fits into MaxMessage.
	maxDocument = 48 << 10
)

// document is a committed version of the cluster document. The zero value means that the cluster never had one.
// Its slices are shared and never modified.
type document struct {
	gen     generation
	version uint64 // counts all changes in the generation
	round   uint64 // counts the changes of the phase; answers count only within one round
	phase   phase
	wanted  int // the number of voters that the leader aims for

	lastRaftID                 uint64
	voters, outgoing, learners seats
	excluded                   []string // nodes named by CLUSTER VOTERS REMOVE

	pilot   pilotDocument
	shared  sharedRef
	regions region.Document

	unknown []byte           // fields of newer releases, which every change keeps
	at      raftdoc.Position // a committed position of the log with this content
}

func (d *document) exists() bool { return d.gen.counter != 0 }

func (d *document) active() bool { return d.phase != phaseOff }

// joint reports whether two majorities are needed, and the new voters copy the state of the old ones.
func (d *document) joint() bool { return d.active() && d.phase != phaseOn }

// newer compares the promotions first, so that the voters of a lost region cannot undo one, whatever they have committed.
func (d *document) newer(o *document) bool {
	if d.regions.Promotion != o.regions.Promotion {
		return d.regions.Promotion > o.regions.Promotion
	}
	return o.gen.less(d.gen) || d.gen == o.gen && d.version > o.version
}

// stamp identifies the round. It is 0 while the mode is off, as in releases without it, and fits where an epoch does.
func (d *document) stamp() uint64 {
	if !d.active() {
		return 0
	}
	return hash64(binary.BigEndian.AppendUint64(d.gen.append(nil), d.round))&maxEpoch | 1
}

// lists are the fixed lists of which a majority is needed. Either may be empty, and is then not needed.
func (d *document) lists() [2]seats {
	if !d.active() {
		return [2]seats{}
	}
	return [2]seats{d.voters, d.outgoing}
}

// votes reports whether a node is a fixed voter.
func (d *document) votes(node string) bool {
	return d.active() && (d.voters.has(node) || d.outgoing.has(node))
}

// group is all members of the Raft group. A node may be listed twice.
func (d *document) group() seats {
	if !d.active() {
		return nil
	}
	return slices.Concat(d.voters, d.outgoing, d.learners)
}

// next returns a copy with the next version, to be modified and proposed.
func (d *document) next() *document {
	next := *d
	next.version++
	return &next
}

// enter is next with a new round.
func (d *document) enter(p phase) *document {
	next := d.next()
	next.phase, next.round = p, d.round+1
	return next
}

func (d *document) raftMembers() raftdoc.Members {
	return raftdoc.Members{Voters: d.voters.raftIDs(), Outgoing: d.outgoing.raftIDs(), Learners: d.learners.raftIDs()}
}

func (d *document) raftVersion() raftdoc.Version {
	return raftdoc.Version{Position: d.at, Members: d.raftMembers(), Data: d.appendContent(nil)}
}

const documentFormat = 1

// fillingMark encodes pilotDocument.filling. Release 0.3.0 keeps unknown bytes at the end but drops unknown flags, and a
// leader proposes nothing while its encoding of the document differs from the Raft log.
const fillingMark = "F"

// append encodes the document for the bus and for nodes.conf:
//
//	index, term: uvarint | content
func (d *document) append(b []byte) []byte {
	return d.appendContent(binary.AppendUvarint(binary.AppendUvarint(b, d.at.Index), d.at.Term))
}

// appendContent encodes what Raft replicates. Newer releases may add fields at the end.
//
//	format 1 | generation | version, round, phase, wanted, last Raft ID: uvarint |
//	three times: count uvarint, (Raft ID uvarint, node 20)... | count uvarint, node 20... | autopilot | shared state | [fillingMark] | [regions] |
//	[formerMark, count uvarint, hash 8...]
func (d *document) appendContent(b []byte) []byte {
	b = d.gen.append(append(b, documentFormat))
	for _, n := range [...]uint64{d.version, d.round, uint64(d.phase), uint64(d.wanted), d.lastRaftID} {
		b = binary.AppendUvarint(b, n)
	}
	for _, list := range [...]seats{d.voters, d.outgoing, d.learners} {
		b = binary.AppendUvarint(b, uint64(len(list)))
		for _, s := range list {
			b = appendID(binary.AppendUvarint(b, s.raftID), s.node)
		}
	}
	b = binary.AppendUvarint(b, uint64(len(d.excluded)))
	for _, id := range d.excluded {
		b = appendID(b, id)
	}
	if b = d.shared.append(d.pilot.append(b)); d.pilot.filling {
		b = append(b, fillingMark...)
	}
	return append(d.pilot.former.append(appendRegions(b, &d.regions)), d.unknown...)
}

func parseDocument(b []byte) (document, error) {
	r := reader{b: b}
	at := raftdoc.Position{Index: r.uvarint(maxCount), Term: r.uvarint(maxCount)}
	if r.bad {
		return document{}, ErrWire
	}
	return parseContent(r.b, at)
}

func parseContent(b []byte, at raftdoc.Position) (document, error) {
	r := reader{b: b}
	if r.byte() != documentFormat || len(b) > maxDocument {
		return document{}, ErrWire
	}
	d := document{
		gen: r.generation(), version: r.uvarint(maxCount), round: r.uvarint(maxCount), phase: phase(r.uvarint(uint64(phases - 1))),
		wanted: int(r.uvarint(maxVoters)), lastRaftID: r.uvarint(maxCount), voters: r.seats(), outgoing: r.seats(), learners: r.seats(), at: at,
	}
	for range r.uvarint(maxExcluded) {
		d.excluded = append(d.excluded, r.id())
	}
	if d.pilot, d.shared = r.pilotDocument(), r.sharedRef(); r.bad || !d.valid() {
		return document{}, ErrWire
	}
	r.b, d.pilot.filling = bytes.CutPrefix(r.b, []byte(fillingMark))
	d.regions = r.regions()
	d.pilot.former = r.formerAddresses()
	if r.bad {
		return document{}, ErrWire
	}
	d.unknown = append(d.unknown, r.b...)
	return d, nil
}

func (r *reader) seats() (list seats) {
	for range r.uvarint(maxVoters) {
		list = append(list, seat{r.uvarint(maxCount), r.id()})
	}
	return list
}

// valid checks what the quorums and Raft rely on: a node has one Raft ID and is counted once.
func (d *document) valid() bool {
	all := slices.Concat(d.voters, d.outgoing, d.learners)
	for _, a := range all {
		if a.raftID == 0 || a.raftID > d.lastRaftID || slices.ContainsFunc(all, func(b seat) bool { return (a.node == b.node) != (a.raftID == b.raftID) }) {
			return false
		}
	}
	for _, list := range []seats{slices.Concat(d.voters, d.learners), slices.Concat(d.outgoing, d.learners)} {
		for i, s := range list {
			if list[:i].has(s.node) {
				return false
			}
		}
	}
	return d.exists() && d.at.Index > 0 && d.at.Term > 0 && len(d.voters) > 0 && (len(d.outgoing) > 0) == (d.phase == phaseChanging)
}
