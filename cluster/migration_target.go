package cluster

import (
	"slices"
	"time"

	"clusternode/slots"
)

// take is the target's part in a move, from the moment in which it has all keys. The zero
// value is none.
type incomingMigration struct {
	from  string
	slots slots.Set
	token uint64
	began time.Duration // when it asked for the slots first
	again time.Duration // when it asks once more

	// Since the slots are claimed on trial.
	seq    uint64        // of the record that says so; 0: they are not
	epoch  uint64        // the configEpoch that this node gets at the end
	at     time.Duration // when it was written
	voters []string      // the primaries with slots, of whom a majority has to know if they vote
	back   bool          // they were this node's before: see takeBack
}

// Import lets keys of slots of another primary come in. Clients do not see them before the
// slots are this node's. The caller deletes what is there of an earlier time.
func (m *Machine) Import(now time.Duration, from string, set *slots.Set) error {
	m.at(now)
	n := m.nodes[from]
	switch {
	case !m.self.primary():
		return errMoveReplica
	case m.self.rolledBack():
		return errRolledBack
	case n == nil:
		return unknownNode(from)
	case m.self.rec.witness:
		return errWitness
	}
	if err := m.checkSyncTarget(n, m.self); err != nil {
		return err
	}
	if err := m.checkPinning(n, m.self); err != nil {
		return err
	}
	for s := range set.All() {
		if m.bound[s] != n || n == m.self {
			return slotError(int(s), "is not served by the source node")
		}
		if m.importing[s] != nil || m.self.rec.Incoming.Has(s) {
			return slotError(int(s), "is being imported already")
		}
	}
	m.self.rec.Incoming.Union(set)
	m.doomed.Subtract(set)
	m.dirtyRecord, m.dirtyView = true, true
	m.shout = true // a replica that takes over must know what the keys in its stream are
	m.save(true)   // keys that are found after a restart are known for what they are
	return nil
}

// EndImport gives up slots that come in: their keys are deleted. Too late for those that
// are claimed already: what becomes of them the machine says by itself.
func (m *Machine) EndImport(now time.Duration, set *slots.Set) {
	m.at(now)
	if m.incoming.seq == 0 && overlap(&m.incoming.slots, set) {
		m.incoming = incomingMigration{}
	}
	var gone slots.Set
	for s := range set.All() {
		if m.self.rec.Incoming.Has(s) && !(m.incoming.seq != 0 && m.incoming.slots.Has(s)) {
			gone.Add(s)
		}
	}
	m.dropIncoming(&gone)
}

func (m *Machine) dropIncoming(set *slots.Set) {
	if set.Empty() {
		return
	}
	m.self.rec.Incoming.Subtract(set)
	m.dirtyRecord, m.dirtyView = true, true
	m.loseKeys(set)
	m.save(true)
}

// Take asks the source for slots whose keys are all here.
func (m *Machine) Take(now time.Duration, from string, set *slots.Set) error {
	m.at(now)
	m.endOutgoing()
	if m.incoming.from != "" || m.outgoing.given() { // the epoch that comes would lift the claim to slots that are given away
		return ErrMoveBusy
	}
	if n := m.nodes[from]; n != nil && m.checkSyncTarget(n, m.self) != nil {
		return errTargetAsync
	}
	for s := range set.All() {
		if !m.self.rec.Incoming.Has(s) {
			return slotError(int(s), "is not being imported")
		}
	}
	m.incoming = incomingMigration{from: from, slots: *set, token: m.rand.Uint64() | 1, began: m.now}
	m.askForSlots()
	return nil
}

func (m *Machine) askForSlots() {
	t := &m.incoming
	t.again = m.now + m.cfg.NodeTimeout/askEvery
	m.tellMove(t.from, moveMessage{step: moveWant, token: t.token, epoch: m.currentEpoch, slots: t.slots})
}

func (m *Machine) tickIncoming() {
	t := &m.incoming
	switch {
	case t.from == "":
	case t.seq != 0 && m.settled():
		m.finishIncoming()
	case !t.back && m.now-t.began >= m.cfg.movePatience():
		m.abortIncoming("timed out waiting for confirmation from a majority of the " + m.votersNoun())
	case t.seq == 0 && m.now >= t.again:
		m.askForSlots()
	}
}

// stepGiven claims the slots on trial.
func (m *Machine) stepGiven(from *node, o *moveMessage) {
	t := &m.incoming
	if t.from != from.id || t.token != o.token || t.seq != 0 || m.now-t.began >= m.cfg.movePatience() {
		return // the source finds out
	}
	if m.endOutgoing(); m.outgoing.given() {
		return // it says so again
	}
	if o.epoch <= m.self.epoch() || m.leaps(o.epoch) {
		m.abortIncoming("the epoch of the request is stale")
		return
	}
	m.makeProvisionalClaim(o.over, o.epoch)
}

// makeProvisionalClaim claims the slots of the take on trial.
func (m *Machine) makeProvisionalClaim(over, epoch uint64) {
	t := &m.incoming
	t.voters = t.voters[:0]
	for _, n := range m.order { // as they are without this claim
		if n.owner() {
			t.voters = append(t.voters, n.id)
		}
	}
	r := &m.self.rec
	r.Incoming.Union(&t.slots)
	r.TrialOf, r.TrialOver = t.from, over
	for s := range t.slots.All() {
		m.bind(s, m.self)
	}
	t.epoch = epoch // not before the end, see migration.go
	m.currentEpoch = min(max(m.currentEpoch, epoch+1), maxEpoch)
	t.seq, t.at = m.seq+1, m.now // the record that Ready is about to write
	m.dirtyRecord, m.dirtyClaims, m.dirtyView, m.dirtyState, m.shout = true, true, true, true, true
	m.save(true)
	for _, n := range m.order {
		if n != m.self && (m.votes(n) || m.primariesVote() && slices.Contains(t.voters, n.id)) { // the source may have no slots left
			m.ping(n)
		}
	}
}

// noteClaimAnswer is called when a voter has answered with "clear". The heartbeat may have been
// sent before the trial; then the next one goes at once.
func (m *Machine) noteClaimAnswer(n *node, sent time.Duration) {
	t := &m.incoming
	switch {
	case t.seq == 0 || !m.primariesVote() && !m.votes(n):
	case !t.knownTo(n) && sent <= t.at:
		m.ping(n)
	case m.settled():
		m.finishIncoming()
	case !t.knownTo(n) && !n.owner() && n.id == t.from: // its next heartbeat would be half a node timeout away
		n.nextPing = min(n.nextPing, m.now+m.soon(n))
	}
}

// knownTo reports whether a voter knows of the trial, and votes for later epochs only.
func (t *incomingMigration) knownTo(n *node) bool { return n.knows >= t.seq && n.reached > t.epoch }

// settled reports whether a majority of those who voted before the trial knows of it.
func (m *Machine) settled() bool {
	knows := func(n *node) bool {
		return n == m.self && !m.promised(n) && !(n.rec.sync.on() && m.contested(n.id)) || n != nil && n != m.self && m.incoming.knownTo(n)
	}
	know := 0
	for _, id := range m.incoming.voters {
		if knows(m.nodes[id]) {
			know++
		}
	}
	late := !m.incoming.back && m.now-m.incoming.began >= m.cfg.movePatience()
	return !late && (!m.primariesVote() || know > len(m.incoming.voters)/2) && m.listsAgree(knows)
}

// finishIncoming ends the trial: the slots are this node's.
func (m *Machine) finishIncoming() {
	t := m.incoming
	m.endProvisionalClaim()
	m.setConfigEpoch(t.epoch)
	m.self.rec.Incoming.Subtract(&t.slots)
	if t.back {
		m.outgoing = outgoingMigration{}
	}
	m.logf(LogNotice, "Took ownership of %d slots from node %s", t.slots.Len(), t.from)
}

// beingReplaced reports whether this node has just heard that a replica was elected for its slots. A node names
// the primary that it replaced long after that failover, so the source and the primaries of other shards do not count.
func (m *Machine) beingReplaced() bool {
	return slices.ContainsFunc(m.order, func(n *node) bool {
		successor := n.rec.fence.replaced == m.self.id && n.rec.Shard == m.self.rec.Shard && n.id != m.incoming.from
		return successor && n.claimEpoch() > m.self.claimEpoch() && claimsAny(n, &m.self.slots)
	})
}

// abortIncoming leaves the slots to who gave them.
func (m *Machine) abortIncoming(why string) {
	t := m.incoming
	m.logf(LogWarning, "Failed to take ownership of %d slots from node %s: %s", t.slots.Len(), t.from, why)
	giver := m.nodes[t.from]
	for s := range t.slots.All() {
		if m.bound[s] == m.self {
			m.bind(s, giver)
		}
	}
	m.endProvisionalClaim()
	m.dropIncoming(&t.slots)
}

func (m *Machine) endProvisionalClaim() {
	m.incoming = incomingMigration{}
	m.self.rec.TrialOf, m.self.rec.TrialOver = "", 0
	m.dirtyRecord, m.dirtyClaims, m.dirtyState, m.dirtyView, m.shout = true, true, true, true, true
	m.save(true)
}

// provisionalClaimEnded draws the consequences of the end of another node's trial for the successor of
// who gave the slots.
func (m *Machine) provisionalClaimEnded(n *node, old *Record) {
	heir := old.TrialOf != "" && old.TrialOf == m.deposed && old.TrialOver <= m.deposedBy && m.self.primary()
	if !heir || n.rec.TrialOf == old.TrialOf {
		return
	}
	var theirs, back slots.Set
	for s := range old.Incoming.All() {
		switch {
		case !old.Claims.Has(s) || m.bound[s] != n:
		case n.claims(s):
			theirs.Add(s)
		default:
			back.Add(s)
			m.bind(s, m.self)
		}
	}
	if !theirs.Empty() {
		m.loseKeys(&theirs)
	}
	if !back.Empty() {
		m.bumpEpoch()
	}
}

func overlap(a, b *slots.Set) bool {
	for s := range a.All() {
		if b.Has(s) {
			return true
		}
	}
	return false
}

// forgetMoves is for a node that becomes a replica.
func (m *Machine) forgetMoves() {
	m.incoming, m.outgoing = incomingMigration{}, outgoingMigration{}
	r := &m.self.rec
	r.Incoming, r.TrialOf, r.TrialOver = slots.Set{}, "", 0
	m.doomed, m.loss = slots.Set{}, loss{} // its primary says what goes
}
