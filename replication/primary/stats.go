package primary

import (
	"net"
	"slices"
	"strconv"
	"sync/atomic"
	"time"

	"clusternode/internal/indexstate"
	"clusternode/internal/observe/health"
)

// Stats are the counters of INFO stats.
type Stats struct {
	SyncFull, SyncPartialOK, SyncPartialErr int64
	NetOut                                  int64 // bytes written to replicas
}

// Stats returns the counters.
func (p *Primary) Stats() Stats {
	return Stats{SyncFull: p.syncFull.Load(), SyncPartialOK: p.syncPartialOK.Load(), SyncPartialErr: p.syncPartialErr.Load(), NetOut: p.netOut.Load()}
}

// ResetStats is CONFIG RESETSTAT.
func (p *Primary) ResetStats() {
	for _, n := range []*atomic.Int64{&p.syncFull, &p.syncPartialOK, &p.syncPartialErr, &p.netOut} {
		n.Store(0)
	}
}

// BufferBytes is the memory of the stream, the backlog and what replicas have still to
// get, and of snapshots that are sent.
func (p *Primary) BufferBytes() int64 { return p.repl.Stream.Bytes() + p.spooled.Load() }

// BacklogSize is repl-backlog-size.
func (p *Primary) BacklogSize() int64 { return p.backlogSize.Load() }

// BacklogBytes is the part of BufferBytes that is the backlog's.
func (p *Primary) BacklogBytes() int64 {
	if !p.repl.Stream.HasBacklog() {
		return 0
	}
	return min(p.repl.Stream.Bytes(), p.backlogSize.Load())
}

// Kind says whether WAIT can count a connection that has asked for synchronization.
type Kind int

const (
	KindReplica Kind = iota // It counts once it is online.
	KindStandby             // It is in another region, and does not count.
	KindReader              // It is a tool that takes a snapshot or the stream, and acknowledges no write.
)

// Kind classifies the replica. Tools announce no port, send SYNC or ask only for a snapshot. One that acknowledges a
// write all the same satisfies WAIT, so it is a replica from then on.
func (r *Replica) Kind() Kind {
	looksLikeTool := r.about.Port == 0 || r.old || r.about.RDBOnly
	switch {
	case r.standby.Load():
		return KindStandby
	case looksLikeTool && r.acked.Load() <= 0:
		return KindReader
	}
	return KindReplica
}

// ReplicaStatus describes a replica for INFO, ROLE and FAILOVER.
type ReplicaStatus struct {
	IP      string // as announced, or where it connects from
	Port    int    // as announced; 0 if unknown
	State   string // as INFO calls it
	Online  bool   // it receives the stream
	Acked   int64  // the offset that it has acknowledged
	AckedAt int64  // when it was last heard, in ns since Options.Started
	Lag     int64  // seconds since then; 0 unless it is online
	Indexes indexstate.State
}

// NoteIndexes takes the arguments of a REPLCONF ACK, which may tell of the replica's search indexes.
func (r *Replica) NoteIndexes(args [][]byte) {
	if state, ok := indexstate.ParseNotice(args); ok {
		r.indexes.Store(uint32(state))
	}
}

// Status describes the replica.
func (r *Replica) Status() ReplicaStatus {
	state := replicaState(r.state.Load())
	st := ReplicaStatus{IP: r.ip, Port: r.about.Port, State: state.word(), Online: state == replicaOnline, Acked: r.acked.Load(), AckedAt: r.ackedAt.Load()}
	st.Indexes = indexstate.State(r.indexes.Load()) // after Acked, which the replica sends later
	if st.Online {
		st.Lag = (r.p.sinceStart() - st.AckedAt) / int64(time.Second)
	}
	return st
}

// Followers describes the online replicas for health checks.
func (p *Primary) Followers() (list []health.Follower) {
	for _, r := range p.Replicas() {
		if st := r.Status(); st.Online && st.Acked > 0 { // tools that only read the stream acknowledge nothing
			list = append(list, health.Follower{
				Address: net.JoinHostPort(st.IP, strconv.Itoa(st.Port)), SilentSeconds: st.Lag, BehindBytes: p.repl.Stream.Offset() - st.Acked,
				Standby: r.standby.Load(),
			})
		}
	}
	return list
}

// Sent is the number of bytes written to the replica.
func (r *Replica) Sent() int64 { return r.sent.Load() }

// Pending is how much of the stream is kept in memory for the replica, in bytes and in the buffers of CLIENT LIST's oll.
func (r *Replica) Pending() (bytes, buffers int) {
	bytes = int(r.lag())
	return bytes, (bytes + spoolChunk - 1) / spoolChunk
}

// Replicas returns the connected replicas, in the order in which they came.
// It omits those whose connections are being closed, such as after CLIENT KILL.
func (p *Primary) Replicas() []*Replica {
	return slices.DeleteFunc(p.replicas.all(), (*Replica).isDead)
}

// RequiresReplicas reports whether min-replicas-to-write is in effect.
func (p *Primary) RequiresReplicas() bool { return p.minReplicas.Load() > 0 && p.maxLag.Load() > 0 }

// GoodReplicas is how many replicas are as close as min-replicas-max-lag asks.
func (p *Primary) GoodReplicas() int64 { return int64(p.acks.good(p.sinceStart(), p.maxLag.Load())) }

// DiskBufferSize returns the disk space that the buffers of full resynchronizations take, in bytes.
func (p *Primary) DiskBufferSize() int64 { return p.disk.used.Load() }

// DiskBufferPending returns the bytes in those buffers that have not been sent.
func (p *Primary) DiskBufferPending() (bytes int64) {
	for _, r := range p.Replicas() {
		if b := r.catchUp.buffer.Load(); b != nil {
			bytes += b.onDisk.Load()
		}
	}
	return bytes
}

// FullSyncHealth describes the full resynchronizations of replicas for health checks.
func (p *Primary) FullSyncHealth() (h health.FullSync) {
	if f := p.syncFailure.Load(); f != nil && f.recent() != nil {
		h.FailedReplica = f.replica
		h.Failure = f.err.Error()
	}
	for _, r := range p.Replicas() {
		if err := r.catchUp.diskProblem(); err != nil {
			h.DiskProblem = err.Error()
		}
	}
	return h
}
