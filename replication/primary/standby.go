package primary

import (
	"slices"
	"strings"
	"time"

	"clusternode/replication"
)

// A standby is a replica in another region. It gets the same stream as any replica, but it does not count for WAIT,
// WAITAOF or min-replicas-to-write, and neither workers nor the reply barrier touch its socket.

const (
	// standbyPause is the time between two writes to a standby's socket. Workers do not wake its writer meanwhile.
	standbyPause = 5 * time.Millisecond
	// standbySilence is the time without an acknowledgment after which nothing waits for a standby. Replicas send one
	// every second.
	standbySilence = 2500 * time.Millisecond
)

// SetStandbys takes the function that reports whether a node ID is that of a standby. Call it again whenever the answer
// may have changed. It does not block.
func (p *Primary) SetStandbys(isStandby func(nodeID string) bool) {
	p.standbyMu.Lock()
	p.isStandby = isStandby
	p.standbyMu.Unlock()
	for _, r := range p.replicas.all() {
		p.classify(r)
	}
}

// classify updates Replica.standby, and what depends on it.
func (p *Primary) classify(r *Replica) {
	p.standbyMu.Lock()
	standby := p.isStandby != nil && r.about.Member != "" && p.isStandby(r.nodeID())
	changed := r.standby.Swap(standby) != standby
	p.standbyMu.Unlock()
	if changed {
		p.listSenders()
		p.acks.review(p, r)
		p.CountGoodReplicas()
	}
}

// nodeID is the replica's ID in the cluster, or "". The rest of its member name identifies the run of its process.
func (r *Replica) nodeID() string {
	id, _, _ := strings.Cut(r.about.Member, ".")
	return id
}

// responds reports whether the replica receives the stream and has been heard recently.
func (r *Replica) responds() bool {
	return r.is(replicaOnline) && r.p.sinceStart()-r.ackedAt.Load() <= int64(standbySilence)
}

// StandbyOffsets returns the offsets that the responding standbys have acknowledged, by node ID.
func (p *Primary) StandbyOffsets() map[string]int64 {
	offsets := map[string]int64{}
	for _, r := range p.replicas.all() {
		if r.standby.Load() && r.responds() {
			offsets[r.nodeID()] = r.acked.Load()
		}
	}
	return offsets
}

// RequestAcks asks the replicas to acknowledge the stream up to an offset. It waits for the gate.
func (p *Primary) RequestAcks(offset int64) {
	p.host.InKeyspace(func() {
		if !p.host.Draining() {
			p.AskAcks(offset)
		}
		p.repl.Stream.Wake()
	})
}

// LocalReplicaCount is ReplicaCount without the standbys.
func (p *Primary) LocalReplicaCount() int {
	return len(slices.DeleteFunc(p.replicas.all(), func(r *Replica) bool { return r.standby.Load() }))
}

// StandbyBytes is the part of the stream that is kept only for standbys, beyond the backlog.
func (p *Primary) StandbyBytes() int64 {
	var cursors []*replication.Cursor
	var lag int64
	for _, r := range p.replicas.all() {
		if c := r.cursor.Load(); c != nil && r.standby.Load() {
			cursors = append(cursors, c)
			lag = max(lag, c.Lag())
		}
	}
	if lag == 0 {
		return 0
	}
	return max(lag-max(p.repl.Stream.LagWithout(cursors), p.BacklogBytes()), 0)
}
