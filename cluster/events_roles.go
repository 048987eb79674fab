package cluster

import (
	"fmt"

	"clusternode/internal/overview"
	"clusternode/internal/timeline"
)

// Causes of a failover that was requested.
const (
	causeManual    = "CLUSTER FAILOVER was run on it."
	causeForce     = "CLUSTER FAILOVER FORCE was run on it."
	causeTakeover  = "CLUSTER FAILOVER TAKEOVER was run on it, so there was no vote."
	causeAutopilot = "The autopilot requested it."
	causeShutdown  = "The primary was shutting down and requested a failover."
	causeRestart   = "The primary had restarted and may have lost data, so it requested a failover."
)

// requestCause is why the primary p has sent stepTake.
func requestCause(p *node, h manualFailoverMessage) string {
	switch {
	case h.attempt == takeOnShutdown:
		return causeShutdown
	case p.rec.Capabilities.Has(CapSyncReplication):
		return causeRestart
	}
	return "The primary requested a failover, as it does when it shuts down or restarts." // an older release
}

func (m *Machine) primaryFailed(p *node) string {
	return fmt.Sprintf("Primary %s had failed.", m.eventName(p.id))
}

// emitWin reports that this node has won an election for the slots of p.
func (m *Machine) emitWin(p *node, epoch uint64) {
	switch {
	case p == m.self:
		m.emit(overview.EventElection, p, eventID("election %s %d", p.id, epoch), timeline.Acted,
			fmt.Sprintf("%s was confirmed as primary in epoch %d.", m.eventName(p.id), epoch),
			"Primaries had voted for a replica that did not complete its failover.")
	case m.failover.manual.stage == manualNone:
		m.emitPromotion(m.self, p, epoch, timeline.Acted, m.primaryFailed(p))
	default:
		m.emitPromotion(m.self, p, epoch, timeline.Acted, m.failover.manual.cause)
	}
}

// observePromotion reports that another node has replaced the primary p, which may be this node.
func (m *Machine) observePromotion(n, p *node) {
	epoch := n.epoch()
	if f := &n.rec.fence; f.replaced == p.id { // its configEpoch may have been raised since
		epoch = f.replacedAt
	}
	rank, cause := timeline.Observed, fmt.Sprintf("The cause is not known to %s, which had not marked the primary as failed.", m.eventName(m.self.id))
	switch {
	case n.rec.Forced:
		rank, cause = timeline.Involved, "CLUSTER FAILOVER FORCE or TAKEOVER was run on it."
	case p.fail:
		rank, cause = timeline.Involved, m.primaryFailed(p)
	case p != m.self || m.failover.yielding.to[n.id] == nil:
	case m.recovery.successor == n.id:
		rank, cause = timeline.Involved, causeRestart
	case m.failover.successor == n.id:
		rank, cause = timeline.Involved, "The primary had requested a failover in order to shut down."
	default:
		rank, cause = timeline.Involved, causeManual
	}
	m.emitPromotion(n, p, epoch, rank, cause)
}

func (m *Machine) emitPromotion(n, p *node, epoch uint64, rank timeline.Rank, cause string) {
	n.observed.inSync, n.observed.removed = p.observed.inSync, nil
	m.emit(overview.EventElection, n, eventID("election %s %d", n.id, epoch), rank,
		fmt.Sprintf("%s replaced %s as primary in epoch %d.", m.eventName(n.id), m.eventName(p.id), epoch), cause)
}

// noMajorityYet is the hindrance that Redis logs in these words.
const noMajorityYet = "Waiting for votes, but majority still not reached."

// emitHindrance reports why this replica cannot replace p, once for each reason.
func (m *Machine) emitHindrance(p *node, why string) {
	// Right after a start, the failure may be an outdated flag from nodes.conf.
	certain := m.failover.manual.stage != manualNone || p.observed.failure != "" || m.silent(p)
	if why == m.events.hindrance || !certain || m.data.Loading {
		return
	}
	if m.events.hindrance = why; why == noMajorityYet {
		why = "It cannot reach a majority of the " + m.doc.votersNoun() + "."
	}
	m.emit(overview.EventElection, m.self, m.nextEventID(m.self, "hindrance"), timeline.Acted,
		fmt.Sprintf("Replica %s cannot be elected to replace %s.", m.eventName(m.self.id), m.eventName(p.id)), why)
}

// emitFailoverTimeout reports that this replica gives up a requested failover.
func (m *Machine) emitFailoverTimeout() {
	cause := "A majority of the " + m.doc.votersNoun() + " did not vote for it in time."
	if h := &m.failover.manual; h.stage == manualWaiting && h.paused {
		cause = "It did not catch up with its primary in time."
	} else if h.stage == manualWaiting {
		cause = "Its primary did not confirm in time that it had paused writes."
	}
	m.emit(overview.EventElection, m.self, m.nextEventID(m.self, "timeout"), timeline.Acted,
		fmt.Sprintf("The manual failover to %s timed out.", m.eventName(m.self.id)), cause)
}

// emitFollow reports that this node is about to replicate a primary of another shard. format has a %s for that primary.
func (m *Machine) emitFollow(to *node, format string) {
	r := &m.self.rec
	if to.id == r.Primary || to.rec.Shard == r.Shard {
		return
	}
	if cause := fmt.Sprintf(format, m.eventName(to.id)); !r.IsPrimary() {
		m.emitReplicaMove(m.self, r.Primary, to.id, cause)
	} else {
		m.emit(overview.EventReplicaMigration, m.self, m.nextEventID(m.self, "demotion"), timeline.Acted,
			fmt.Sprintf("Primary %s became a replica of %s.", m.eventName(r.ID), m.eventName(to.id)), cause)
	}
}

// Formats for emitFollow.
const (
	causeOrphan    = "Primary %s had no working replica."
	causeReplicate = "CLUSTER REPLICATE assigned it to %s."
	causeLastSlots = "The last slots of its shard went to %s."
	causeChain     = "Its primary became a replica of %s."
)

func (m *Machine) emitReplicaMove(n *node, from, to, cause string) {
	m.emit(overview.EventReplicaMigration, n, m.nextEventID(n, "replicate "+to), m.rankAbout(n),
		fmt.Sprintf("Replica %s moved from %s to %s.", m.eventName(n.id), m.eventName(from), m.eventName(to)), cause)
}
