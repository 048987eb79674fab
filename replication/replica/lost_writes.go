package replica

import (
	"clusternode/internal/command/errtext"
	"clusternode/replication"
)

// Outside a cluster, a primary that has lost writes in a crash refuses the replicas that have them (package
// lostwrites). That protects any replica. This one also tells the primary when a refusal is not needed: if it is ahead
// only by PINGs and pub/sub messages, or if REPLICAOF has directed it to that primary.

// NoteWrite is called when commands that have changed data have entered the node's stream.
func (in *Input) NoteWrite() {
	if in.f != nil {
		in.f.lastWrite.Store(in.link.repl.Stream.Offset())
	}
}

func (f *follower) describeWrites(o *replication.HandshakeOptions) {
	o.Directed = f.directed.Load()
	if offset := f.lastWrite.Load(); offset >= 0 {
		o.LastWrite = &offset
	}
}

// keepLostWrites records the primary's refusal.
func (f *follower) keepLostWrites() {
	if f.ctx.Err() != nil {
		return
	}
	refusal := &failure{cause: "its primary has lost writes in a crash", passes: Sync, ahead: true}
	if last := f.link.failure.Swap(refusal); last == nil || !last.ahead {
		f.link.log.Warning("This replica keeps its data, because %s. %s.", refusal.cause, errtext.DecideLostWrites)
	}
}

// GiveUpLostWrites is for a REPLICAOF that names the current primary. If that has refused the replica for being ahead,
// the next attempt resynchronizes, and the result is true.
func (l *Link) GiveUpLostWrites() bool {
	if last := l.failure.Load(); last == nil || !last.ahead {
		return false
	}
	l.mu.Lock()
	l.follower.directed.Store(true)
	l.mu.Unlock()
	l.log.Warning("REPLICAOF has told this replica to give up the writes that its master has lost.")
	return true
}
