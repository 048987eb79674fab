package cluster

import (
	"fmt"
	"slices"
	"time"

	"clusternode/internal/control/successor"
	"clusternode/internal/datasafety/recency"
)

// A restarted primary need not load its data to learn that a replica should take over. It asks for the failover while
// it loads if it has two proofs, and otherwise decides after the load (restart.go).
//
//  1. Its previous process has ended, so nothing serves under that lease. This process holds the exclusive file lock
//     that the previous one held. A copy of the directory has another lock.
//  2. The replica has all that the files have. In a synchronous shard, a member that has not restarted has every
//     committed write. Otherwise Data.File says where the files end.

// directoryLock is the first proof.
type directoryLock struct {
	held  uint64 // Config.Lock
	saved uint64 // what nodes.conf says; 0: nothing
	// inherited means that the last process to serve or replicate as this node held the same lock.
	inherited bool
}

// begin is called at the start, with saved as it was loaded.
func (l *directoryLock) begin(held uint64) {
	*l = directoryLock{held: held, inherited: held != 0 && held == l.saved}
}

// track reports whether nodes.conf has to change. It names the lock only once the process has served or replicated.
// Otherwise a copy of the directory would get the proof by starting twice.
func (l *directoryLock) track(running bool) (changed bool) {
	before := l.saved
	l.saved = 0
	if running {
		l.saved = l.held
	}
	return l.saved != before
}

// noteIncarnation is called for each record of this node that others have. One from a later start than the previous
// process belongs to a copy of the directory, which may be serving.
func (l *directoryLock) noteIncarnation(other, own Boot) {
	if other != own && other.Counter >= own.Counter {
		l.inherited = false
	}
}

func (l *directoryLock) appendConf(b []byte) []byte {
	if l.saved == 0 {
		return b
	}
	return fmt.Appendf(b, " %s %d", varLock, l.saved)
}

// drainState is what a replica tells a primary that is loading. The zero value is not sent.
type drainState byte

const (
	notDrained     drainState = iota // its socket may have more than its offset says, or it runs an older release
	drainedIntact                    // it has read the old stream to its end
	drainedDiffers                   // likewise, but with Data.Differs
)

// successorProof says that a replica had all data of this node's files when it was asked to take over. Then a full
// resynchronization from it need not retain them. The zero value proves nothing.
type successorProof struct {
	id   string
	boot Boot
	file Position
}

// noteWinner is called with the node that has replaced this primary.
func (h *successorProof) noteWinner(id string) {
	if id != h.id {
		*h = successorProof{}
	}
}

// covers reports whether p is that replica, and the load has given no more than the files were known to have.
func (h *successorProof) covers(p *node, d *Data) bool {
	within := d.Synced && d.Next == h.file.History && d.Offset <= h.file.Offset
	return p.id == h.id && p.rec.Version.Boot == h.boot && within && !d.Edited && !d.Differs
}

// proveSuccessor returns the proof about the replica with this ID, if there is one. file describes the data up to end.
// A later replication ID proves nothing, because it may have branched off before end.
func proveSuccessor(id string, replicas []replicaCopy, file recency.Copy, end Position) successorProof {
	for _, r := range replicas {
		if r.id == id && end != (Position{}) && r.history == end.History && r.copy.drained == drainedIntact && r.replaces(file) {
			return successorProof{id, r.dataBoot, end}
		}
	}
	return successorProof{}
}

// replicaCopy is a replica that answers, and its data.
type replicaCopy struct {
	*node
	data     recency.Copy
	mayServe bool // it is no standby, and understands takeWhileLoading
}

// replaces reports whether the replica has all data of the file, and should take over. As after the load, a replica
// that would not stand for election takes over only to keep newer data. So does one whose data differs from the stream.
func (r replicaCopy) replaces(file recency.Copy) bool {
	comparable := file.Seen != 0 && r.data.Seen != 0
	if !comparable || !r.mayServe || !r.data.Running || r.rec.Diverged || r.data.Offset < file.Offset {
		return false
	}
	order := recency.Compare(r.data, file)
	return order == recency.Newer || order == recency.Same && r.stands() && r.copy.drained == drainedIntact
}

// hasAllOf reports whether the replica has all data of the file and of the other replicas.
func (r replicaCopy) hasAllOf(file recency.Copy, replicas []replicaCopy) bool {
	mayHaveMore := func(other replicaCopy) bool {
		order := recency.Compare(other.data, r.data)
		return order == recency.Newer || order == recency.Undecided || other.copy.drained == notDrained
	}
	return r.replaces(file) && !slices.ContainsFunc(replicas, mayHaveMore)
}

// earlyWait is the wait for replicas that say nothing while the primary loads. If no replica takes over, the wait
// after the load begins anew.
type earlyWait struct{ until time.Duration }

// over reports whether the wait has lasted for limit since the first call.
func (w *earlyWait) over(now, limit time.Duration) bool {
	if w.until == 0 {
		w.until = now + limit
	}
	return now >= w.until
}

// tickEarlyFailover is restart recovery while the data is loading.
func (m *Machine) tickEarlyFailover() {
	if asked := m.nodes[m.recovery.successor]; asked != nil && asked.copy.fromFiles {
		m.recovery.successor = "" // it has restarted, and Paused must not vouch for its data any more
	}
	accepted := m.leaseEnds() > m.now // a majority has answered, and would have revealed a rollback or another process
	if !m.files.lock.inherited || !accepted || m.lacksHistories() || m.dataset.foreign {
		m.recovery.early = earlyWait{}
		return
	}
	c, end := m.copies(), m.data.File
	var replicas []replicaCopy
	for _, n := range m.order {
		if n.rec.Primary == m.self.id && c.answers(n) && !m.doc.obsolete(n) {
			replicas = append(replicas, replicaCopy{n, c.of(n), !m.doc.standby(n) && m.Supports(n.id, capEarlyFailover)})
		}
	}
	file := c.copyAt(end.Offset, m.files.origins.describe(end.History, end.Offset), copyFlags{fromFiles: true})
	file.Empty = false // a primary without a replication stream has keys at offset 0
	for _, r := range replicas {
		if end != (Position{}) && r.copy.drained == notDrained && r.since == 0 && m.Supports(r.id, capEarlyFailover) {
			m.ping(r.node) // the next regular heartbeat may be seconds away
		}
	}
	shard := m.restartedShard(file)
	shard.Patient = !m.recovery.early.over(m.now, m.cfg.recoveryWait())
	choice := shard.Choose()
	if choice.Wait.Reason == successor.StartingReplica {
		m.recovery.early = earlyWait{}
	}
	for _, r := range replicas {
		proven := m.self.rec.sync.members.has(r.incarnation())
		if !m.self.rec.sync.on() {
			proven = end != (Position{}) && r.hasAllOf(file, replicas) && m.absentCopy(r.node) == ""
		}
		// An unfit replica may lose to this node's files, which only the load can show.
		if r.id == choice.Successor() && r.impairment() == successor.Fit && proven {
			m.askSuccessor(r.node, choice.Wait)
		}
	}
	m.files.successor = proveSuccessor(m.recovery.successor, replicas, file, end)
}
