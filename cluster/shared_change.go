package cluster

import (
	"slices"
	"time"

	"clusternode/internal/sharedstate"
	"clusternode/internal/sharedstate/raftdoc"
)

// Any node computes the next state and asks the leader to commit it as the successor of the version that it has read.
// The leader proposes, and a voter acknowledges, only what it has synced. So a majority has every committed state.

const (
	// ErrSharedConflict means that another change came first. This one will never take effect.
	ErrSharedConflict = Error("ERR The shared state was changed at the same time. Try again")

	errSharedNoVoters = Error("ERR Sharing needs fixed voters. Turn them on with CLUSTER VOTERS SET 3")
	errSharedOpenBus  = Error("ERR Sharing needs an authenticated cluster bus. Set cluster-secret (without cluster-secret-optional) or tls-cluster on all nodes")
	errSharedUnknown  = Error("ERR It is not known whether the change has taken effect. Check it, and repeat it if necessary")
	errSharedInUse    = Error("ERR Shared settings, users and functions need fixed voters. Remove them with CLUSTER CONFIG UNSET first")
	errSharedPresent  = Error("ERR This node has the committed shared state, so there is nothing to recover")

	repeatShared = 20 * time.Millisecond
	// recoverAfter is how long RecoverShared lets the other nodes supply the committed state.
	recoverAfter = 2 * time.Second
)

// SharedPending is the error of a call that is under way. The call asks for what is missing, so repeat it.
type SharedPending struct {
	// WaitsFor completes "waiting for".
	WaitsFor string
}

func (p *SharedPending) Error() string { return "ERR Timed out waiting for " + p.WaitsFor }

// SharedChange replaces the state that ReadShared has returned.
type SharedChange struct {
	ID    uint64 // random
	Base  Shared
	State *sharedstate.State
}

// offer is a node's latest request.
type offer struct {
	id           uint64
	again        time.Duration
	recoverUntil time.Duration // while RecoverShared is being repeated
}

// candidate is a request that the leader has accepted.
type candidate struct {
	id, version uint64 // version 0: there is none
	sum         sharedstate.Sum
	from        string
	until       time.Duration
	synced      bool
}

// delayedRaft is a Raft message whose entry names a state that this voter has not synced yet.
type delayedRaft struct {
	from  string
	body  []byte // nil: there is none
	doc   document
	until time.Duration
}

// checkSharing returns an error if nothing can be shared.
func (m *Machine) checkSharing() error {
	switch {
	case m.members[m.self.id].Forgotten:
		return errVotersLeft
	case !m.doc.active() || m.doc.wanted == 0:
		return errSharedNoVoters
	case m.sharing.openBus:
		return errSharedOpenBus
	}
	return nil
}

// ChangeShared commits a change, and returns its version.
func (m *Machine) ChangeShared(now time.Duration, c SharedChange) (version uint64, err error) {
	m.at(now)
	ref, version := m.sharedRef(), c.Base.StateVersion+1
	switch {
	case c.Base.gen != m.doc.gen || !m.doc.active():
		return 0, errSharedUnknown
	case c.State.Sum() == c.Base.State.Sum():
		return c.Base.StateVersion, nil
	case ref.version < version:
		return 0, m.requestShared(c.ID, c.State)
	case ref.version-version >= uint64(len(ref.requests)):
		return 0, errSharedUnknown
	case ref.requests[uint64(len(ref.requests))-1-(ref.version-version)] != c.ID:
		return 0, ErrSharedConflict
	}
	return version, nil
}

// requestShared asks the leader to make a state the next version.
func (m *Machine) requestShared(id uint64, state *sharedstate.State) error {
	if own := &m.sharing.offer; own.id != id || m.now >= own.again {
		own.id, own.again = id, m.now+repeatShared
		m.remember(state)
		o := sharedMessage{step: sharedRequest, id: id, version: m.doc.shared.version + 1, sum: state.Sum()}
		for _, s := range m.doc.group() {
			m.tellShared(m.nodes[s.node], o)
		}
		m.takeSharedRequest(m.self, &o)
	}
	if !m.listsAgree((*node).reachable) {
		return &SharedPending{"a majority of the voters to respond"}
	}
	return &SharedPending{"a majority of the voters to save the change"}
}

// RecoverShared is CLUSTER SHARED RECOVER. If no reachable node has the committed state, it commits another one.
func (m *Machine) RecoverShared(now time.Duration, state *sharedstate.State) error {
	m.at(now)
	s := &m.sharing
	switch err := m.checkSharing(); {
	case err != nil:
		return err
	case m.sharedCurrent() && m.now >= s.offer.recoverUntil:
		return errSharedPresent
	case m.sharedCurrent():
		return nil
	}
	m.takeCommitted()
	if s.offer.recoverUntil = m.now + requestLapse; m.now-s.fetches[forDocument].progressAt < recoverAfter {
		return &SharedPending{"the other nodes to send the committed state"}
	}
	id := hash64([]byte(m.self.id)) + m.doc.shared.version
	if s.offer.id != id {
		m.logf(LogWarning, "CLUSTER SHARED RECOVER replaces version %d of the shared state with version %d. Changes in between are lost, "+
			"so deleted users and passwords may return.", m.doc.shared.version, s.store.current.Version)
	}
	return m.requestShared(id, state)
}

// takeSharedRequest accepts one request at a time, and only for the next version, so a late one cannot undo its successor.
func (m *Machine) takeSharedRequest(from *node, o *sharedMessage) {
	c := &m.sharing.candidate
	if !m.leads() || m.checkSharing() != nil || o.version != m.doc.shared.version+1 {
		return
	}
	if c.version != o.version {
		*c = candidate{id: o.id, version: o.version, sum: o.sum, from: from.id}
	}
	if c.id == o.id {
		c.until = m.now + requestLapse
	}
}

// advanceCandidate fetches and syncs the state of the accepted request.
func (m *Machine) advanceCandidate() {
	c := &m.sharing.candidate
	if c.version == 0 {
		return
	}
	if m.now >= c.until || c.version != m.doc.shared.version+1 || !m.leads() {
		*c, m.sharing.fetches[forRaft] = candidate{}, fetch{}
		return
	}
	state, ok := m.obtain(forRaft, c.sum, c.version, c.from)
	if c.synced = ok && m.stageState(state, c.version); c.synced {
		m.voting.replan = true
	}
}

// nextShared is the leader's proposal for the accepted request, or nil.
func (m *Machine) nextShared() *document {
	c, d := &m.sharing.candidate, &m.doc
	if !c.synced || c.version != d.shared.version+1 {
		return nil
	}
	next := d.next()
	next.shared = sharedRef{c.version, c.sum, lastOf(append(slices.Clone(d.shared.requests), c.id), maxSharedRequests)}
	return next
}

// lacksState reports whether this voter must sync the state of a document before it adds that to its log. That is so
// for a new state, and for a new round, which is how new voters get it.
func (m *Machine) lacksState(d *document) bool {
	decides := d.version > m.doc.version && (d.shared.version != m.doc.shared.version || d.round != m.doc.round)
	if !decides || d.shared.empty() || m.skipSharedSync {
		return false
	}
	state, ok := m.sharing.store.find(d.shared.sum)
	return !ok || !m.stageState(state, d.shared.version)
}

// delayRaft keeps a Raft message until lacksState no longer holds for its entry, and reports whether it does so.
func (m *Machine) delayRaft(from *node, body, message []byte) bool {
	for _, data := range raftdoc.Proposals(message) {
		if d, err := parseContent(data, m.doc.at); err == nil && m.lacksState(&d) {
			m.sharing.delayed = delayedRaft{from.id, slices.Clone(body), d, m.now + 2*raftTimeout}
			return true
		}
	}
	return false
}

func (m *Machine) advanceDelayed() {
	s := &m.sharing
	held := &s.delayed
	if held.body == nil {
		return
	}
	from, body := m.nodes[held.from], held.body
	wanted := from != nil && m.now < held.until && !m.leads()
	if wanted && m.lacksState(&held.doc) {
		m.obtain(forRaft, held.doc.shared.sum, held.doc.shared.version, held.from)
		return
	}
	if *held, s.fetches[forRaft] = (delayedRaft{}), (fetch{}); wanted {
		_ = m.stepRaft(from, body) // it was parsed before
	}
}
