package cluster

import (
	"encoding/binary"
	"slices"
	"time"

	"clusternode/internal/sharedstate"
)

// The cluster document names the version and the sum of the shared settings, users and libraries. Their content is too
// large for it, so nodes fetch that in pieces (shared_fetch.go) and keep it in a file of its own (shared_store.go).
// shared_change.go commits a change, shared_confirm.go checks that a node's version is current, and shared_survey.go
// compares the nodes before sharing begins. docs/internals/shared.md has the reasoning.

// sharedRef is the document's part of the shared state.
type sharedRef struct {
	version  uint64 // 0: nothing was ever shared
	sum      sharedstate.Sum
	requests []uint64 // the IDs of the latest changes; the last one made this version
}

const maxSharedRequests = 64

func (s *sharedRef) empty() bool { return s.sum == sharedstate.Sum{} }

// append encodes the part: version uvarint, and unless that is 0, sum 32 | count uvarint | request 8...
func (s *sharedRef) append(b []byte) []byte {
	if b = binary.AppendUvarint(b, s.version); s.version == 0 {
		return b
	}
	b = binary.AppendUvarint(append(b, s.sum[:]...), uint64(len(s.requests)))
	for _, id := range s.requests {
		b = binary.BigEndian.AppendUint64(b, id)
	}
	return b
}

func (r *reader) sharedRef() (s sharedRef) {
	if s.version = r.uvarint(maxCount); s.version == 0 {
		return s
	}
	s.sum = r.sum()
	for range r.uvarint(maxSharedRequests) {
		s.requests = append(s.requests, r.u64())
	}
	return s
}

// sharing is a node's state for this feature, besides the document.
type sharing struct {
	store   sharedStore
	fetches [fetchPurposes]fetch
	query   query
	survey  survey

	offer     offer     // this node's own change
	candidate candidate // the change that this node proposes next as the leader
	delayed   delayedRaft

	openBus   bool
	confirmed bool // see Shared.Confirmed
	// serves is false until the server has applied a confirmed state, or has served while nothing was shared.
	serves bool

	applied   Shared
	appliedBy map[string]uint64 // what other nodes have answered
	askedAt   time.Duration     // when they were last asked

	shown Shared // as the view has it
}

// Shared describes the shared settings, users and libraries.
type Shared struct {
	// Version is that of the document. It is 0 if nothing was ever shared, and can go back after CLUSTER VOTERS FORCE.
	Version uint64
	// State is the newest committed state that this node has. At a start it comes from the file.
	State        *sharedstate.State
	StateVersion uint64
	// Current reports whether State is that of Version.
	Current bool
	// Confirmed reports whether State includes every change that was committed before this node started or joined.
	Confirmed bool
	// Surveys grows when the server must call SetInventory.
	Surveys uint64
	// WaitsFor completes "waiting for" while the node is not current or not confirmed.
	WaitsFor string
	// SaveError says why the file cannot be written, or is "".
	SaveError string

	gen generation
}

// Shared describes the shared settings, users and libraries.
func (v *View) Shared() Shared { return v.shared }

// sharedRef returns the document's part. Without fixed voters nothing is shared.
func (m *Machine) sharedRef() sharedRef {
	if !m.doc.active() {
		return sharedRef{}
	}
	return m.doc.shared
}

func (m *Machine) sharedCurrent() bool {
	return m.sharing.store.current.State.Sum() == m.sharedRef().sum
}

func (m *Machine) describeShared() Shared {
	s := &m.sharing
	v := Shared{
		Version: m.sharedRef().version, State: s.store.current.State, StateVersion: s.store.current.Version, Current: m.sharedCurrent(),
		Surveys: s.survey.asked, SaveError: s.store.failure, gen: m.doc.gen,
	}
	if v.Version == 0 {
		v.Confirmed = true
		return v
	}
	if v.Confirmed = s.confirmed || s.serves; s.serves && !s.confirmed { // it goes on as before until it can trust the state
		v.State, v.StateVersion, v.Current = nil, 0, false
	}
	switch {
	case m.startsOver():
		v.Confirmed, v.WaitsFor = false, "this node to join the cluster again"
	case !m.sharedCurrent() && s.openBus:
		v.WaitsFor = "cluster-secret or tls-cluster, because the shared state is not fetched over an unauthenticated bus"
	case !m.sharedCurrent():
		v.WaitsFor = "another node to send the shared state. If no node has it any more, use CLUSTER SHARED RECOVER"
	case !s.confirmed:
		v.WaitsFor = "a majority of the voters to confirm the shared state"
	}
	return v
}

// SetBusOpen tells whether the bus accepts peers without a secret or a certificate. Nothing is shared over such a bus.
func (m *Machine) SetBusOpen(open bool) { m.sharing.openBus = open }

// advanceShared does what must precede Raft's part of Ready.
func (m *Machine) advanceShared() {
	m.takeCommitted()
	m.advanceCandidate()
	m.advanceDelayed()
	m.forgetRecent()
}

// showShared follows it, because the document may have changed.
func (m *Machine) showShared() {
	s := &m.sharing
	m.advanceQuery()
	if shown := m.describeShared(); shown != s.shown {
		s.shown, m.dirtyView = shown, true
	}
}

// awaitsShared reports whether this node must not serve yet, because it lacks settings, users or libraries.
func (m *Machine) awaitsShared() bool {
	s := &m.sharing
	if s.serves || m.doc.exists() && !m.doc.active() {
		return false
	}
	// The records can arrive before the document.
	waits := m.doc.shared.version != 0 || slices.ContainsFunc(m.order, func(n *node) bool { return n.rec.shares && !n.fail })
	s.serves = !waits && m.doc.active()
	return waits
}

func (m *Machine) announceSharing() {
	if shares := m.sharedRef().version != 0; shares != m.self.rec.shares {
		m.self.rec.shares, m.dirtyRecord = shares, true
	}
}

// SharedApplied reports that the server has applied the state of a view, as far as it can.
func (m *Machine) SharedApplied(now time.Duration, applied Shared) {
	m.at(now)
	s := &m.sharing
	m.pilot.suspended = !applied.Confirmed
	if !applied.Confirmed || applied.Version == 0 && m.sharedRef().version != 0 {
		return
	}
	if s.applied = applied; !s.serves && s.confirmed && applied.Version != 0 {
		s.serves, m.dirtyState = true, true
	}
}

func (m *Machine) appliedVersion() uint64 {
	s, ref := &m.sharing, m.sharedRef()
	if s.serves && s.applied.State.Sum() == ref.sum {
		return ref.version
	}
	return s.applied.StateVersion
}

// askAppliedEvery is how often SharedLagging repeats its question.
const askAppliedEvery = 5 * time.Millisecond

// SharedLagging returns the IDs of the other reachable nodes that are not known to have applied a version, and asks them.
func (m *Machine) SharedLagging(now time.Duration, version uint64) (ids []string) {
	m.at(now)
	s := &m.sharing
	asks := m.now-s.askedAt >= askAppliedEvery
	for _, n := range m.order {
		if n == m.self || !m.connected(n) || s.appliedBy[n.id] >= version {
			continue
		}
		if ids = append(ids, n.id); asks {
			s.askedAt = m.now
			m.tellShared(n, sharedMessage{step: sharedAskApplied})
		}
	}
	return ids
}

func (m *Machine) takeApplied(from *node, version uint64) {
	s := &m.sharing
	if s.appliedBy == nil || len(s.appliedBy) > len(m.order) {
		s.appliedBy = map[string]uint64{}
	}
	s.appliedBy[from.id] = version
}

// sharedAdopted is called when the document has changed.
func (m *Machine) sharedAdopted(old *document) {
	s := &m.sharing
	if m.doc.gen != old.gen {
		s.appliedBy, s.candidate, s.delayed = nil, candidate{}, delayedRaft{}
	}
	m.announceSharing()
	m.takeCommitted()
}

func (m *Machine) resetShared() {
	m.self.rec.shares = false
	old := &m.sharing
	store := sharedStore{writing: old.store.writing, busy: old.store.busy, dirty: old.store.dirty || len(old.store.list()) > 0}
	m.sharing = sharing{store: store, openBus: old.openBus, survey: survey{asked: old.survey.asked}, shown: old.shown}
}
