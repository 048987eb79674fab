package cluster

import (
	"cmp"
	"strconv"
	"time"

	"clusternode/internal/region"
	"clusternode/slots"
)

func (m *Machine) known(id string) (*node, error) {
	if n := m.nodes[id]; n != nil {
		return n, nil
	}
	return nil, unknownNode(id)
}

// SetConfigEpoch gives a new node its first configEpoch.
func (m *Machine) SetConfigEpoch(now time.Duration, epoch uint64) error {
	m.at(now)
	switch {
	case len(m.nodes)+len(m.meets) > 1:
		return errEpochOthers
	case m.self.epoch() != 0:
		return errEpochSet
	case epoch > maxLeap: // no other node would believe it
		return Error("ERR Invalid config epoch specified: " + strconv.FormatUint(epoch, 10))
	}
	m.sawEpoch(epoch)
	m.setConfigEpoch(epoch)
	m.logf(LogNotice, "configEpoch set to %d via CLUSTER SET-CONFIG-EPOCH", epoch)
	return nil
}

// BumpEpoch is CLUSTER BUMPEPOCH; the string is its reply.
func (m *Machine) BumpEpoch(now time.Duration) (string, error) {
	m.at(now)
	if err := m.canBump(); err != nil {
		return "", err
	}
	word := "STILL "
	if m.bumpEpoch() {
		word = "BUMPED "
	}
	return word + strconv.FormatUint(m.self.epoch(), 10), nil
}

// Replicate makes this node a replica of a primary. empty: it holds no keys.
func (m *Machine) Replicate(now time.Duration, id string, empty bool) error {
	m.at(now)
	n, err := m.known(id)
	switch {
	case err != nil:
		return err
	case n == m.self:
		return errReplicateSelf
	case !n.primary():
		return errReplicateChain
	case m.self.primary() && (m.self.owned != 0 || !empty):
		return errReplicateData
	}
	if err := cmp.Or(checkNoWitness(n, m.self), m.checkDatabases(n, m.self)); err != nil {
		return err
	}
	if id != m.self.rec.Primary && !m.sync.mayLeave() {
		return ErrInSync
	}
	if !m.self.primary() {
		m.emitFollow(n, causeReplicate)
	}
	m.becomeReplica(n)
	m.setRefusal(false)
	m.files.directory.ordered = true
	return nil
}

// Detach makes this replica an empty primary in a shard of its own: CLUSTER REPLICATE NO ONE. A primary is unchanged.
func (m *Machine) Detach(now time.Duration) error {
	m.at(now)
	switch {
	case m.self.primary():
		return nil
	case m.self.rolledBack(): // it does not know whether its shard depends on it
		return errRolledBack
	case !m.sync.mayLeave():
		return ErrInSync
	}
	m.logf(LogNotice, "Stop replication and turning myself into empty primary (CLUSTER REPLICATE NO ONE)")
	m.release()
	return nil
}

// Forget takes a node out of the cluster, everywhere: the others learn of it.
func (m *Machine) Forget(now time.Duration, id string) error {
	m.at(now)
	e, known := m.members[id]
	switch {
	case id == m.self.id:
		return errForgetSelf
	case known && e.Forgotten:
		return nil
	case !known:
		return unknownNode(id)
	case m.self.rec.Primary == id:
		return errForgetPrimary
	case m.doc.votes(id) && !m.blocksStart(id):
		return errForgetVoter
	}
	m.setMember(id, Membership{Version: min(e.Version+1, maxMemberVersion), Forgotten: true})
	m.tell(id)
	return nil
}

// ResetRequest describes a CLUSTER RESET.
type ResetRequest struct {
	Hard   bool // the node also forgets its ID and epochs
	Empty  bool // it holds no keys
	AtOnce bool // the command is in a transaction, so it cannot wait for a reply from the primary
}

// Reset makes the node forget the others, its role and its slots.
func (m *Machine) Reset(now time.Duration, r ResetRequest) error {
	m.at(now)
	if m.self.primary() && !r.Empty {
		return errResetData
	}
	if m.doc.group().has(m.self.id) && !m.members[m.self.id].Forgotten {
		return errResetVoter
	}
	redundant, err := m.sync.leaveSet(r)
	if err != nil {
		return err
	}
	belonged := m.assigned > 0 || m.pilot.isDismissed()
	m.reset(r.Hard, redundant)
	if belonged {
		m.pilot.dismiss()
	}
	return nil
}

// reset is Reset without its checks. A replica retains its keys unless they are redundant.
func (m *Machine) reset(hard, redundant bool) {
	m.setRollback(rollbackNone)
	m.setRefusal(false)
	m.voters.reset()
	m.sharing.reset()
	m.pilot.reset()
	m.regions.regionsState = regionsState{}
	m.self.rec.region = region.Record{Name: m.cfg.Region, First: m.cfg.ActiveRegion}
	m.files.origins.forgetPromotions()
	m.lease.carried, m.lease.carriedAt = 0, 0
	m.resetPinning()
	m.setLegacy(false)
	m.storeMode(modeDecision{})
	if !m.self.primary() {
		if redundant {
			m.noteShardRedundant()
		}
		m.out.Emptied = true
		m.self.rec.Primary = ""
		m.self.rec.Shard = randomID(m.rand)
	}
	for s := range m.bound {
		m.bind(slotOf(s), nil)
	}
	doomed := m.doomed
	m.forgetMoves()
	if !doomed.Empty() { // they did not count as keys of this node
		m.loseKeys(&doomed)
	}
	m.slotRepl, m.self.rec.fence = slotReplication{}, epochFence{}
	m.resetEvents()
	m.files.slots = slots.Set{} // as in Redis, a file may be put here to be restored
	clear(m.importing)
	clear(m.migrating)
	clear(m.meets)
	clear(m.members)
	clear(m.nodes)
	m.order = m.order[:0]
	m.dirty.news, m.ballots.open = m.dirty.news[:0], nil
	m.cluster = ""
	if hard {
		m.resetHard()
	} else {
		m.newLife(m.own.boot)
	}
	m.addNode(m.self)
	m.members[m.self.id] = Membership{Version: 1}
	if m.status.ok {
		m.logf(LogWarning, "Cluster state changed: fail")
	}
	m.status.ok = false
	m.confirm, m.timers.settling = m.now, m.now
	m.dirty.record, m.dirty.state, m.dirty.digest, m.dirty.peers, m.dirty.view = true, true, true, true, true
	m.save(true)
}

// resetHard makes this a new node. Its links and memberlist go with its name.
func (m *Machine) resetHard() {
	m.self.id = randomID(m.rand)
	m.self.rec.ID = m.self.id
	m.self.rec.Shard = randomID(m.rand)
	m.self.rec.ConfigEpoch = 0
	m.epochs.current, m.epochs.first, m.epochs.lastVote = 0, 0, 0
	m.own.boot = Boot{Counter: 1, Nonce: m.rand.Uint64()}
	m.own.seq, m.lease.mustKnow = 0, 1
	m.files.directory = directoryState{}
	m.setVerified()
	clear(m.ends)
	m.out.Renamed = true
	m.logf(LogNotice, "configEpoch set to 0 via CLUSTER RESET HARD")
	m.logf(LogNotice, "Node hard reset, now I'm %s", m.self.id)
}

// RequestSave has nodes.conf written: CLUSTER SAVECONFIG.
func (m *Machine) RequestSave() {
	m.save(true)
	m.out.Rewrite = true
}

// ForgottenConf returns the content of nodes.conf if this node was forgotten and is to start over, and else nil.
// The server first has to stop accepting the shared users, or it would keep them as its own.
func (m *Machine) ForgottenConf() []byte {
	if !m.members[m.self.id].Forgotten || m.pilot.isDismissed() {
		return nil
	}
	if m.sharing.mustSuspend() {
		return nil
	}
	return m.conf()
}

// StartOver makes a forgotten node a new one, which looks for its cluster. The server has set its data aside.
// Nothing depends on a forgotten node, so it needs no release from an in-sync set.
func (m *Machine) StartOver(now time.Duration) {
	m.at(now)
	m.endManualFailover()
	m.self.rec.sync.forgetSet()
	m.election, m.dataset.foreign = election{}, false
	m.sync.reset()
	m.changeShardHistories("")
	m.reset(true, true)
}
