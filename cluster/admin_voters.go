package cluster

import (
	"clusternode/internal/autopilot"
	"fmt"
	"slices"
	"time"
)

const (
	errVotersCount = Error("ERR The number of voters must be 0, 3 or 5")
	errVotersOff   = Error("ERR Fixed voters are off: the primaries vote. Use CLUSTER VOTERS SET 3 to turn them on")
	errVotersSpare = Error("ERR No other node is available to take this vote. Add a node, or reduce the number of voters with CLUSTER VOTERS SET")
	errVotersAlive = Error("ERR A majority of the voters is reachable. Use CLUSTER VOTERS REMOVE to replace one")
	errVotersLeft  = Error("ERR This node was removed from the cluster. Use CLUSTER MEET to rejoin, or CLUSTER RESET to reset it")
	errForgetVoter = Error("ERR Can't forget a voter. Move its vote to another node with CLUSTER VOTERS REMOVE first")
	errResetVoter  = Error("ERR Can't reset a voter. Move its vote to another node with CLUSTER VOTERS REMOVE first, or use CLUSTER VOTERS SET 0")
)

// VotersPending is the error of a change of the voters that is under way. The call asks for the change, so repeat it.
type VotersPending struct{ waitsFor string }

func (p *VotersPending) Error() string {
	return "ERR The change of the voters is not complete, and may still take effect. It is waiting for " + p.waitsFor
}

func (m *Machine) pending() error {
	if m.describeVoting(); m.voting.waitsFor != "" {
		return &VotersPending{m.voting.waitsFor}
	}
	return &VotersPending{"the voters to commit it"}
}

// requestLapse is how long a request to start or to force the voters outlasts its last call.
const requestLapse = time.Second

// SetVoters is CLUSTER VOTERS SET. It returns nil when the cluster has that many fixed voters.
func (m *Machine) SetVoters(now time.Duration, n int) error {
	m.at(now)
	d := &m.doc
	switch {
	case n != 0 && n != 3 && n != 5:
		return errVotersCount
	case n == 0 && (d.pilot.on || m.pilotWantsVoters()):
		return errPilotVoters
	case n == 0 && !d.shared.empty():
		return errSharedInUse
	case n == 0 && !d.active():
		return m.cancelStart()
	case d.phase == phaseOn && d.wanted == n && len(d.voters) == n:
		return nil
	case n > len(m.order) && (n != d.wanted || !d.active()):
		return Error(fmt.Sprintf("ERR %d voters need %d nodes, but the cluster has %d", n, n, len(m.order)))
	case !d.active():
		if at := slices.IndexFunc(m.order, m.olderRelease); at >= 0 {
			return Error("ERR Node " + m.describe(m.order[at].id) + " runs a release without fixed voters. Upgrade it first")
		}
		m.voting.start.requested, m.voting.start.until = n, m.now+requestLapse
		m.tickActivation()
	case d.wanted != n && d.phase != phaseStopping:
		m.request(votersMessage{step: votersSet, number: uint64(n)})
	}
	return m.pending()
}

// olderRelease reports whether a node is known to lack fixed voters.
func (m *Machine) olderRelease(n *node) bool {
	return n.raw != nil && !n.rec.Recalled && !n.rec.Capabilities.Has(CapVoters)
}

// cancelStart is CLUSTER VOTERS SET 0 while the mode is off.
func (m *Machine) cancelStart() error {
	m.voting.start.until = 0
	if wanted, proposer := m.wantedStart(); wanted > 0 {
		return Error("ERR Fixed voters have not started yet, but node " + m.describe(proposer.id) + " has cluster-voters in its configuration. Restart it without that directive")
	}
	if m.voting.start.accepted.by != "" {
		return m.pending()
	}
	return nil
}

// RemoveVoter is CLUSTER VOTERS REMOVE. It returns nil when the node has no vote.
func (m *Machine) RemoveVoter(now time.Duration, id string) error {
	m.at(now)
	d := &m.doc
	_, member := m.members[id]
	switch {
	case !member && !d.votes(id):
		return unknownNode(id)
	case !d.active():
		return errVotersOff
	case !d.group().has(id):
		return nil
	case d.phase == phaseOn && d.wanted > 0 && slices.Contains(m.chooseVoters(d.wanted, m.excluding(id)), id) && d.votes(id):
		return errVotersSpare
	case d.phase == phaseOn && !slices.Contains(d.excluded, id):
		m.request(votersMessage{step: votersRemove, node: id})
	}
	return m.pending()
}

// excluding is document.excluded with one more node, and without those that have left the cluster.
func (m *Machine) excluding(id string) []string {
	list := slices.DeleteFunc(slices.Clone(m.doc.excluded), func(o string) bool { return o == id || m.members[o].Forgotten })
	return lastOf(append(list, id), maxExcluded)
}

// request sends a change to all voters, of which the leader proposes it.
func (m *Machine) request(o votersMessage) {
	o.gen, o.version = m.doc.gen, m.doc.version
	for _, s := range m.doc.group() {
		m.tellVoters(m.nodes[s.node], o)
	}
	m.stepRequest(&o)
}

// stepRequest ignores a request for another version, so that a late one cannot undo its successor.
func (m *Machine) stepRequest(o *votersMessage) {
	if o.gen != m.doc.gen || o.version != m.doc.version || m.doc.phase == phaseStopping || !m.mayPropose() {
		return
	}
	next := m.doc.next()
	switch {
	case o.step == votersRemove && o.node != "":
		next.excluded = m.excluding(o.node)
	case o.step == votersSet && (o.number == 0 && !m.doc.pilot.on && m.doc.shared.empty() || o.number == 3 || o.number == 5):
		next.wanted = int(o.number)
	default:
		return
	}
	m.proposeDocument(next)
}

// forcing is a CLUSTER VOTERS FORCE that collects the newest document.
type forcing struct {
	gen       generation // that it replaces
	at, until time.Duration
}

// forceWait is how long the reachable nodes have to send a newer document.
const forceWait = 500 * time.Millisecond

// ForceVoters is CLUSTER VOTERS FORCE. It makes this node the only voter of a new generation, which then grows to the
// wanted size. Like CLUSTER FAILOVER TAKEOVER, it gives up the guarantees of the leases and of synchronous replication.
func (m *Machine) ForceVoters(now time.Duration) error {
	m.at(now)
	return m.forceVoters("CLUSTER VOTERS FORCE may have lost changes of the goal. Check it, then resume.")
}

// forceVoters is ForceVoters. pause is why the autopilot is paused afterwards, or "".
func (m *Machine) forceVoters(pause string) error {
	f, d := &m.voting.forcing, &m.doc
	switch {
	case !d.active():
		return errVotersOff
	case m.members[m.self.id].Forgotten:
		return errVotersLeft
	case m.self.rolledBack():
		return errRolledBack
	case m.now < f.until && f.gen != d.gen: // another node was first
		return nil
	case m.listsAgree((*node).reachable):
		return errVotersAlive
	case m.now >= f.until:
		*f = forcing{gen: d.gen, at: m.now + forceWait}
		m.spreadDocument() // a node with a newer one answers with it
	}
	if f.until = m.now + requestLapse; m.now < f.at {
		return &VotersPending{"the documents of the reachable nodes"}
	}
	*f = forcing{}
	m.logf(LogWarning, "CLUSTER VOTERS FORCE gives up the guarantees of the lost voters: if they are still running, two primaries may serve a slot. "+
		"Acknowledged writes and recent changes of the cluster document may be lost.")
	next := document{gen: generation{min(d.gen.counter+1, maxCount), m.rand.Uint64()}, phase: phaseOn, wanted: d.wanted, pilot: d.pilot, shared: d.shared, unknown: d.unknown}
	if p := &next.pilot; p.on {
		p.step, p.paused = autopilot.Step{}, pause
	}
	m.voting.start.accepted = proposal{next.gen, m.self.id}
	m.honours = m.leaseGiven(m.now)
	m.found(next, []string{m.self.id})
	return nil
}

// resetVoting is the part of CLUSTER RESET about the voters.
func (m *Machine) resetVoting() {
	if m.voting.raft != nil {
		m.dropRaft()
	}
	m.resetShared()
	file := m.voting.file
	file.synced.voteEpoch = 0
	m.pilot = pilotState{usage: m.pilot.usage}
	m.doc, m.voting, m.self.rec.abstains = document{}, votingState{file: file}, false
}
