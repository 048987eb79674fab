package appendonly

import (
	"sync/atomic"
	"time"

	"clusternode/config"
	"clusternode/internal/command/errtext"
	"clusternode/internal/commit"
)

// With appendfsync always, a node of a synchronous shard keeps a proof beside its AOF. It says that the AOF has every
// write that this incarnation has acknowledged, to a client or to its primary. After a power failure, the shard then
// need not wait for all its members. docs/internals/durability.md has the rule.
//
// The proof is true for as long as it is on the disk:
//
//  1. First the node is bound: it acknowledges nothing that is not synced.
//  2. The proof is written when all that it acknowledged before is synced too.
//  3. The node stays bound until the removal of the proof is synced.

// aofProof is the part of the proof that other goroutines use.
type aofProof struct {
	promised func() int64  // Options.Promised; constant
	ackDue   chan struct{} // see AckDue; capacity 1; constant

	member atomic.Pointer[string]       // see SetMember
	loaded atomic.Pointer[commit.Proof] // see LoadedProof
	bound  atomic.Bool
}

// writerProof is the part of the proof that Writer.mu guards.
type writerProof struct {
	file    proofFile
	members commit.Proof // those that the AOF is known to cover, including earlier incarnations
	written string       // the member for which this writer has synced the file, or ""
	needs   int64        // the offset that the node may have acknowledged before it was bound
	retryAt time.Time    // after a failed write; zero if none has failed
	checkAt time.Time    // when the identity of the files is compared with the proof again
	closed  bool         // the writer is ending, and leaves the file as it is
}

// proofCheckEvery is how often the writer looks whether the identity of the files has changed.
const proofCheckEvery = time.Second

// SetMember names this incarnation as the in-sync set does. It is "" unless the shard is synchronous. It does not wait.
func (a *AOF) SetMember(name string) {
	if name == a.member() {
		return
	}
	a.proof.member.Store(&name)
	a.wakeWriters()
}

func (a *AOF) member() string {
	if name := a.node.proof.member.Load(); name != nil {
		return *name
	}
	return ""
}

// LoadedProof lists the earlier incarnations whose acknowledged writes were all in the AOF that this process loaded.
func (a *AOF) LoadedProof() commit.Proof {
	if p := a.proof.loaded.Load(); p != nil {
		return *p
	}
	return ""
}

// Acknowledgeable returns the offset that a replica may acknowledge to its primary, or -1 if there is none. The caller
// has read applied before the call. a may be nil.
func (a *AOF) Acknowledgeable(applied int64) int64 {
	if a == nil {
		return applied
	}
	applied = a.standIn.Load().Acknowledgeable(applied)
	switch {
	case a.proof.bound.Load():
		return min(applied, a.OnDisk())
	case a.boot.isFalse():
		return -1
	case a.boot.binds(a) && a.outdated.Load(): // the writer is about to withdraw the proof
		return -1
	case a.boot.binds(a), a.node != a:
		return a.writtenUpTo(applied)
	}
	return applied
}

// AckDue receives when Acknowledgeable may have grown for the same argument. a may be nil.
func (a *AOF) AckDue() <-chan struct{} {
	if a == nil {
		return nil
	}
	return a.proof.ackDue
}

func (p *aofProof) signalAck() {
	select {
	case p.ackDue <- struct{}{}:
	default:
	}
}

// readProof checks the proof against what Read has loaded.
func (l *Load) readProof() {
	l.a.boot.loadedAOF(l)
	file := findProofFile(l.log, l.a.cfg.String("appendfilename"))
	if !file.exists {
		return
	}
	var err error
	if l.proof, err = file.verify(l.place, l.edited); err == nil {
		return
	}
	l.a.log.Warning("The AOF may lack acknowledged writes: %v. Restart recovery does not rely on it",
		config.Reason(err))
	if err := file.remove(); err != nil {
		l.a.log.Warning("Cannot remove %s: %v", file.path, config.Reason(err))
	}
}

// updateProof writes or withdraws the proof if that is due.
func (w *Writer) updateProof() {
	a, p, member := w.a, &w.proof, w.a.member()
	w.updateBootProof()
	if member == "" || !a.strict.Load() || a.configuredPolicy() != syncAlways || a.node != a {
		if a.proof.bound.Load() {
			_ = w.withdrawProof() // the node stays bound, and the next call tries again
		}
		return
	}
	p.checkIdentity()
	if p.closed || p.written == member || time.Now().Before(p.retryAt) {
		return
	}
	if !a.proof.bound.Swap(true) {
		promised := a.proof.promised() // first, because it is 0 once the stream has those writes
		p.needs = max(promised, a.repl.Stream.Offset())
	}
	synced := a.OnDisk()
	if synced < p.needs {
		return // proofSynced wakes the writer
	}
	p.members = p.members.With(member)
	if err := p.file.write(p.members, synced); err != nil {
		if p.retryAt.IsZero() {
			a.log.Warning("Cannot write %s: %v. After a power failure, the shard may wait for all its in-sync replicas",
				p.file.path, config.Reason(err))
		}
		p.retryAt = time.Now().Add(aofRetry)
		return
	}
	p.written, p.retryAt = member, time.Time{}
}

// checkIdentity has the proof written again if a backup with hard links, or a chown, has changed the identity of the
// files. They are still those that this writer syncs. If they were overwritten, they end before the proof's offset.
func (p *writerProof) checkIdentity() {
	if p.written == "" || time.Now().Before(p.checkAt) {
		return
	}
	p.checkAt = time.Now().Add(proofCheckEvery)
	if identity, err := p.file.identity(); err == nil && identity != p.file.record.identity {
		p.written = ""
	}
}

// proofSynced is called when an fsync has advanced AOF.synced.
func (w *Writer) proofSynced() {
	if !w.a.proof.bound.Load() {
		return
	}
	w.a.proof.signalAck()
	if w.proof.written == "" {
		w.ring() // a worker may be syncing in place of the writer
	}
}

// withdrawProof removes the proof. It returns an error if the node is still bound.
func (w *Writer) withdrawProof() error {
	p := &w.proof
	if p.closed {
		return nil
	}
	p.members, p.written = "", ""
	err := p.file.remove()
	switch {
	case !w.a.proof.bound.Load(): // the file is that of earlier incarnations, and remains true for them
	case err != nil:
		return errtext.Phrase("Can't remove %s: %v", p.file.path, config.Reason(err))
	default:
		w.a.proof.bound.Store(false)
		w.a.proof.signalAck()
	}
	return nil
}

// closeProof is called when the writer ends.
func (w *Writer) closeProof() {
	w.proof.closed = true
	w.proof.file.close()
}

// switchOff is stopAOF for a node that goes on acknowledging writes. After an error, the AOF is still on.
func (a *AOF) switchOff() (err error) {
	if w := a.Current(); w != nil {
		w.do(func() {
			if err = w.withdrawProof(); err == nil {
				a.boot.withdraw(a)
				w.closeProof()
			}
		})
	}
	if err == nil {
		a.stopAOF()
	}
	return err
}
