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
	errSharedInUse    = Error("ERR Shared settings, users and functions need fixed voters. Remove them with CLUSTER CONFIG UNSET first, search indexes with FT.DROPINDEX, and tenants with CLUSTER TENANT REMOVE and DISABLE")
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
func (sh *sharing) checkSharing() error {
	switch {
	case sh.members[sh.self.id].Forgotten:
		return errVotersLeft
	case !sh.doc.active() || sh.doc.wanted == 0:
		return errSharedNoVoters
	case sh.openBus:
		return errSharedOpenBus
	}
	return nil
}

// changeShared implements Machine.ChangeShared.
func (sh *sharing) changeShared(c SharedChange) (version uint64, err error) {
	ref, version := sh.sharedRef(), c.Base.StateVersion+1
	switch {
	case c.Base.gen != sh.doc.gen || !sh.doc.active():
		return 0, errSharedUnknown
	case c.State.Sum() == c.Base.State.Sum():
		return c.Base.StateVersion, nil
	case ref.version < version:
		return 0, sh.requestShared(c.ID, c.State)
	case ref.version-version >= uint64(len(ref.requests)):
		return 0, errSharedUnknown
	case ref.requests[uint64(len(ref.requests))-1-(ref.version-version)] != c.ID:
		return 0, ErrSharedConflict
	}
	return version, nil
}

// requestShared asks the leader to make a state the next version.
func (sh *sharing) requestShared(id uint64, state *sharedstate.State) error {
	if own := &sh.offer; own.id != id || sh.now >= own.again {
		own.id, own.again = id, sh.now+repeatShared
		sh.remember(state)
		o := sharedMessage{step: sharedRequest, id: id, version: sh.doc.shared.version + 1, sum: state.Sum()}
		for _, s := range sh.doc.group() {
			sh.tellShared(sh.nodes[s.node], o)
		}
		sh.takeSharedRequest(sh.self, &o)
	}
	if !sh.listsAgree((*node).reachable) {
		return &SharedPending{"a majority of the voters to respond"}
	}
	return &SharedPending{"a majority of the voters to save the change"}
}

// recoverShared implements Machine.RecoverShared.
func (sh *sharing) recoverShared(state *sharedstate.State) error {
	switch err := sh.checkSharing(); {
	case err != nil:
		return err
	case sh.sharedCurrent() && sh.now >= sh.offer.recoverUntil:
		return errSharedPresent
	case sh.sharedCurrent():
		return nil
	}
	sh.takeCommitted()
	if sh.offer.recoverUntil = sh.now + requestLapse; sh.now-sh.fetches[forDocument].progressAt < recoverAfter {
		return &SharedPending{"the other nodes to send the committed state"}
	}
	id := hash64([]byte(sh.self.id)) + sh.doc.shared.version
	if sh.offer.id != id {
		sh.logf(LogWarning, "CLUSTER SHARED RECOVER replaces version %d of the shared state with version %d. Changes in between are lost, "+
			"so deleted users and passwords may return.", sh.doc.shared.version, sh.store.current.Version)
	}
	return sh.requestShared(id, state)
}

// takeSharedRequest accepts one request at a time, and only for the next version, so a late one cannot undo its successor.
func (sh *sharing) takeSharedRequest(from *node, o *sharedMessage) {
	c := &sh.candidate
	if !sh.voters.leads() || sh.checkSharing() != nil || o.version != sh.doc.shared.version+1 {
		return
	}
	if c.version != o.version {
		*c = candidate{id: o.id, version: o.version, sum: o.sum, from: from.id}
	}
	if c.id == o.id {
		c.until = sh.now + requestLapse
	}
}

// advanceCandidate fetches and syncs the state of the accepted request.
func (sh *sharing) advanceCandidate() {
	c := &sh.candidate
	if c.version == 0 {
		return
	}
	if sh.now >= c.until || c.version != sh.doc.shared.version+1 || !sh.voters.leads() {
		*c, sh.fetches[forRaft] = candidate{}, fetch{}
		return
	}
	state, ok := sh.obtain(forRaft, c.sum, c.version, c.from)
	if c.synced = ok && sh.stageState(state, c.version); c.synced {
		sh.voters.planAgain()
	}
}

// nextDocument is the leader's proposal for the accepted request, or nil.
func (sh *sharing) nextDocument() *document {
	c, d := &sh.candidate, &sh.doc
	if !c.synced || c.version != d.shared.version+1 {
		return nil
	}
	next := d.next()
	next.shared = sharedRef{c.version, c.sum, lastOf(append(slices.Clone(d.shared.requests), c.id), maxSharedRequests)}
	return next
}

// lacksState reports whether this voter must sync the state of a document before it adds that to its log. That is so
// for a new state, and for a new round, which is how new voters get it.
func (sh *sharing) lacksState(d *document) bool {
	decides := d.version > sh.doc.version && (d.shared.version != sh.doc.shared.version || d.round != sh.doc.round)
	if !decides || d.shared.empty() || sh.skipSharedSync {
		return false
	}
	state, ok := sh.store.find(d.shared.sum)
	return !ok || !sh.stageState(state, d.shared.version)
}

// delayRaft keeps a Raft message until lacksState no longer holds for its entry, and reports whether it does so.
func (sh *sharing) delayRaft(from *node, body, message []byte) bool {
	for _, data := range raftdoc.Proposals(message) {
		if d, err := parseContent(data, sh.doc.at); err == nil && sh.lacksState(&d) {
			sh.delayed = delayedRaft{from.id, slices.Clone(body), d, sh.now + 2*raftTimeout}
			return true
		}
	}
	return false
}

func (sh *sharing) advanceDelayed() {
	held := &sh.delayed
	if held.body == nil {
		return
	}
	from, body := sh.nodes[held.from], held.body
	wanted := from != nil && sh.now < held.until && !sh.voters.leads()
	if wanted && sh.lacksState(&held.doc) {
		sh.obtain(forRaft, held.doc.shared.sum, held.doc.shared.version, held.from)
		return
	}
	if *held, sh.fetches[forRaft] = (delayedRaft{}), (fetch{}); wanted {
		_ = sh.voters.stepRaft(from, body) // it was parsed before
	}
}
