package appendonly

import (
	"fmt"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sys/unix"

	"clusternode/config"
	"clusternode/internal/commit"
	"clusternode/internal/observe/activity"
)

// What a process has written survives it, until the machine restarts. So a member that acknowledges only what it has
// written to its AOF or its default log has a proof without any fsync, for as long as the boot ID stays the same.
//
//  1. First the node is bound: it acknowledges nothing that is not written.
//  2. The proof has the offset that the node may have acknowledged before that, or by a receipt. It is void for files
//     that end earlier.
//  3. The node stays bound until the proof is removed. If that fails, it acknowledges nothing.
//
// The same file holds the proof of a shutdown, see proof_shutdown.go. Both are conclusive, unlike the proof in
// proof.go: docs/internals/durability.md says why.

// bootProof is that proof. The node's AOF and its default log share it. The methods do nothing on nil.
type bootProof struct {
	node     *AOF         // constant
	promised func() int64 // Options.Promised; constant

	bound   atomic.Pointer[AOF] // the files that the proof is about, once the node is bound
	invalid atomic.Bool         // the proof is false, and cannot be removed
	loaded  atomic.Pointer[commit.Proof]

	mu      sync.Mutex // held during I/O; it comes after Writer.mu
	file    proofFile  // guarded by mu
	owner   *AOF       // guarded by mu: the files that the proof on the disk is about, or nil
	written string     // guarded by mu: the member for which this process has written the file, or ""
	dueAt   time.Time  // guarded by mu: of the next check, or of a retry
	warned  bool       // guarded by mu
}

func newBootProof(node *AOF, o Options) *bootProof {
	if o.ProofPath == "" {
		return nil
	}
	boot, _ := os.ReadFile("/proc/sys/kernel/random/boot_id") // only Linux has one
	p := &bootProof{node: node, promised: o.Promised, file: proofFile{path: o.ProofPath, boot: string(boot)}}
	p.loaded.Store(new(commit.Proof))
	return p
}

// attachment changes when the disk of a file is attached again, which may have dropped unsynced writes, or is replaced
// by its snapshot. Without a disk sequence number, only the device number tells.
func attachment(file *unix.Stat_t) string {
	dev := uint64(file.Dev)
	device := fmt.Sprintf("/sys/dev/block/%d:%d", unix.Major(dev), unix.Minor(dev))
	sequence, err := os.ReadFile(device + "/diskseq")
	if err != nil {
		sequence, _ = os.ReadFile(device + "/../diskseq") // of a partition's disk
	}
	return device + " " + string(sequence)
}

// binds reports whether the node may acknowledge only what a has written.
func (p *bootProof) binds(a *AOF) bool { return p != nil && p.bound.Load() == a }

func (p *bootProof) isFalse() bool { return p != nil && p.invalid.Load() }

// allowWrites ends the refusal of writes, unless a false proof still needs it.
func (a *AOF) allowWrites() {
	if !a.boot.isFalse() {
		a.host.RefuseWrites(nil)
	}
}

// ConclusiveProof lists the earlier incarnations whose acknowledged writes are certainly all in the loaded data.
func (a *AOF) ConclusiveProof() commit.Proof {
	if a.boot == nil {
		return ""
	}
	return *a.boot.loaded.Load()
}

// loadedAOF checks the proof against what a load has read.
func (p *bootProof) loadedAOF(l *Load) {
	if p == nil || p.file.boot == "" {
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.file.marker = l.log.MarkerPath()
	// It is usual that there is none, or that the machine has restarted.
	if members, err := p.file.verify(l.place, l.edited); err == nil {
		p.loaded.Store(&members)
		p.owner, p.file.exists = l.a, true
	}
}

// updateBootProof writes or withdraws the proof if that is due.
func (w *Writer) updateBootProof() {
	a, p, member := w.a, w.a.boot, w.a.member()
	switch {
	case p == nil, w.proof.closed:
	case member == "":
		if p.binds(a) {
			p.withdraw(a)
		}
	case a.HoldsReplies() && !a.outdated.Load():
		p.update(w, member)
	}
}

func (p *bootProof) update(w *Writer, member string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	a, now := w.a, time.Now()
	if p.file.boot == "" || p.owner != nil && p.owner != a || p.invalid.Load() || now.Before(p.dueAt) {
		return
	}
	p.dueAt = now.Add(proofCheckEvery)
	p.file.marker = w.l.MarkerPath()
	if identity, err := p.file.identity(); p.written == member && err == nil && identity == p.file.record.identity {
		p.file.raise(w.c.Offset()) // so that a truncated file is noticed
		return
	}
	p.owner = a
	p.bound.Store(a)
	promised := p.promised() // first, because it is 0 once the stream has those writes
	needs := max(promised, a.repl.Stream.Offset())
	p.written = member
	if err := p.file.write(p.loaded.Load().With(member), needs); err != nil {
		if !p.warned {
			a.log.Warning("Cannot write %s: %v. After a crash, the shard may wait for all its in-sync replicas",
				p.file.path, config.Reason(err))
		}
		p.written, p.warned = "", true
	}
}

// Promise is called before a replica sends a receipt, and reports whether it may. a may be nil.
func (a *AOF) Promise(offset int64) bool {
	if a == nil || a.boot == nil {
		return true
	}
	p := a.boot
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.bound.Load() == nil {
		return true
	}
	if p.invalid.Load() || p.file.f == nil {
		return !p.file.exists
	}
	p.file.record.offset = max(p.file.record.offset, offset)
	return activity.FileErr(func() error {
		_, err := p.file.f.WriteAt(p.file.record.encode(), 0)
		return err
	}) == nil
}

// withdraw is called before the node acknowledges writes that a does not have.
func (p *bootProof) withdraw(a *AOF) {
	if p == nil {
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.owner == a {
		p.remove()
	}
}

// remove deletes the file, or else stops all acknowledgements. The caller holds mu.
func (p *bootProof) remove() {
	node, err := p.node, activity.FileErr(p.file.remove)
	p.written, p.dueAt = "", time.Time{}
	switch {
	case err == nil:
		p.owner = nil
		p.bound.Store(nil)
		if p.invalid.Swap(false) && !node.failing.Load() {
			node.host.RefuseWrites(nil)
		}
		node.proof.signalAck()
	case p.bound.Load() != nil: // otherwise the file is that of earlier incarnations, and remains true for them
		node.host.RefuseWrites(config.Reason(err))
		if !p.invalid.Swap(true) {
			node.failures.Add(1)
			node.log.Warning("Cannot remove %s: %v. The node acknowledges no writes until it can",
				p.file.path, config.Reason(err))
		}
	}
}

// RetryProofRemoval lets the node acknowledge writes again once it has removed a false proof. Call it periodically. It
// does not wait.
func (a *AOF) RetryProofRemoval() {
	if p := a.boot; p.isFalse() && p.mu.TryLock() {
		a.tasks.Go(func() {
			defer p.mu.Unlock()
			p.remove()
		})
	}
}

// CloseProof is called when the node has ended. The proof stays.
func (a *AOF) CloseProof() {
	if p := a.boot; p != nil {
		p.mu.Lock()
		defer p.mu.Unlock()
		p.file.close()
	}
}
