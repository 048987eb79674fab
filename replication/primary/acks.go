package primary

import (
	"slices"
	"sync"
	"time"

	"clusternode/internal/sys/chans"
	"clusternode/replication"
	"clusternode/resp"
)

// ackBook is what the replicas have acknowledged, and who waits for more.
type ackBook struct {
	mu       sync.Mutex
	replicas *replication.Acks[*Replica] // guarded by mu: what they have
	onDisk   *replication.Acks[*Replica] // guarded by mu: what their append-only files have
	waits    map[*AckWait]struct{}       // guarded by mu
	forDisk  map[*AckWait]struct{}       // guarded by mu: those of them that lack only the own file
}

// AckWait is what a client waits for.
type AckWait struct {
	replication.Waiter
	AOF   bool // WAITAOF
	Local bool // the node's own append-only file shall have it, too
	Owner any  // set by AddWait
}

func newAckBook() ackBook {
	return ackBook{replicas: replication.NewAcks[*Replica](), onDisk: replication.NewAcks[*Replica](), waits: make(map[*AckWait]struct{}), forDisk: make(map[*AckWait]struct{})}
}

// review lets a replica count, with what it has acknowledged before, while it is online and is not a standby.
func (a *ackBook) review(p *Primary, r *Replica) {
	heard := r.ackedAt.Load()
	a.mu.Lock()
	counts := r.is(replicaOnline) && !r.released.Load() && !r.standby.Load()
	joins := counts && !r.counted
	r.counted = counts
	if joins {
		a.replicas.Join(r, time.Duration(heard))
		a.onDisk.Join(r, time.Duration(heard))
	} else if !counts {
		a.replicas.Leave(r)
		a.onDisk.Leave(r)
	}
	a.mu.Unlock()
	if joins {
		a.ack(p, r, heard)
	}
}

// ack notes what a replica has now, and answers who waited for that.
func (a *ackBook) ack(p *Primary, r *Replica, now int64) {
	a.mu.Lock()
	done := a.replicas.Ack(r, r.acked.Load(), time.Duration(now))
	done = append(done, a.onDisk.Ack(r, r.fsynced.Load(), time.Duration(now))...)
	done = slices.DeleteFunc(done, func(w *replication.Waiter) bool {
		want := w.Client.(*AckWait)
		if p.hasOnDisk(want) {
			return false
		}
		a.forDisk[want] = struct{}{}
		return true
	})
	a.mu.Unlock()
	for _, w := range done {
		p.host.EndWait(w.Client.(*AckWait))
	}
}

// hasOnDisk reports whether the own file has what a wait wants it to have.
func (p *Primary) hasOnDisk(w *AckWait) bool { return !w.Local || p.host.AOFSynced() >= w.Offset }

// AOFAdvanced is told when the own file has more.
func (p *Primary) AOFAdvanced() {
	a := &p.acks
	a.mu.Lock()
	var done []*AckWait
	for w := range a.forDisk {
		if p.hasOnDisk(w) {
			delete(a.forDisk, w)
			done = append(done, w)
		}
	}
	a.mu.Unlock()
	for _, w := range done {
		p.host.EndWait(w)
	}
}

// of is the part that counts for a wait. The caller holds mu.
func (a *ackBook) of(w *AckWait) *replication.Acks[*Replica] {
	if w.AOF {
		return a.onDisk
	}
	return a.replicas
}

// count is how many replicas have what the wait is for.
func (a *ackBook) count(w *AckWait) int {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.of(w).Count(w.Offset)
}

// joined is how many replicas there are that get the stream.
func (a *ackBook) joined() int {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.replicas.Len()
}

// AddWait lets a wait be ended. It reports false if it is over already.
func (p *Primary) AddWait(w *AckWait, owner any) bool {
	w.Client, w.Owner = w, owner
	a := &p.acks
	a.mu.Lock()
	defer a.mu.Unlock()
	if p.lacksAOF(w) {
		return false
	}
	if !a.of(w).Wait(&w.Waiter) {
		if p.hasOnDisk(w) {
			return false
		}
		a.forDisk[w] = struct{}{}
	}
	a.waits[w] = struct{}{}
	return true
}

// Waits returns the waits of this moment.
func (p *Primary) Waits() (out []*AckWait) {
	a := &p.acks
	a.mu.Lock()
	defer a.mu.Unlock()
	for w := range a.waits {
		out = append(out, w)
	}
	return out
}

// CancelWait forgets a wait that has ended, for whatever reason.
func (p *Primary) CancelWait(w *AckWait) {
	a := &p.acks
	a.mu.Lock()
	defer a.mu.Unlock()
	a.of(w).Cancel(&w.Waiter)
	delete(a.waits, w)
	delete(a.forDisk, w)
}

// good is how many replicas have acknowledged something in the last seconds, as
// whole ones.
func (a *ackBook) good(now, maxLag int64) int {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.replicas.Good(time.Duration(now), time.Duration(maxLag+1)*time.Second-1)
}

// WriteAcks writes the reply to WAIT or WAITAOF.
func (p *Primary) WriteAcks(w *resp.Writer, want *AckWait) {
	if p.lacksAOF(want) {
		w.Error(ErrWaitAOFDisabled)
		return
	}
	if want.AOF {
		w.Array(2)
		local := int64(0)
		if p.host.AOFSynced() >= want.Offset {
			local = 1
		}
		w.Int(local)
	}
	w.Int(int64(p.acks.count(want)))
}

// ErrWaitAOFDisabled is the reply to a WAITAOF that needs the local AOF while that is off.
const ErrWaitAOFDisabled = "ERR WAITAOF cannot be used when numlocal is set but appendonly is disabled."

// lacksAOF reports whether a wait needs the local AOF, and that is off.
func (p *Primary) lacksAOF(w *AckWait) bool { return w.Local && !p.host.AOFEnabled() }

// askAnew forgets that replicas were asked: offsets begin anew.
func (p *Primary) askAnew() {
	p.askMu.Lock()
	p.askedAt = 0
	p.askMu.Unlock()
}

var (
	getAck = []byte("*3\r\n$8\r\nREPLCONF\r\n$6\r\nGETACK\r\n$1\r\n*\r\n")
	ping   = []byte("*1\r\n$4\r\nPING\r\n")
)

// CountGoodReplicas decides whether enough replicas are close enough for writes
// (min-replicas-to-write, min-replicas-max-lag).
func (p *Primary) CountGoodReplicas() {
	want, maxLag := p.minReplicas.Load(), p.maxLag.Load()
	if want == 0 || maxLag == 0 || p.repl.Replica.Load() {
		p.host.RefuseWrites(false)
		return
	}
	p.host.RefuseWrites(int64(p.acks.good(p.sinceStart(), maxLag)) < want)
}

// Heard is for an empty line: a replica that loads its snapshot, which may
// take long, shows with one that it is there.
func (p *Primary) Heard(r *Replica) {
	now := p.sinceStart()
	r.ackedAt.Store(now)
	p.acks.ack(p, r, now)
}

// Acknowledged notes what a replica has, and what its append-only file has.
func (p *Primary) Acknowledged(r *Replica, offset, fsynced int64) {
	now := p.sinceStart()
	offset = max(offset, r.acked.Load())
	r.acked.Store(offset)
	r.fsynced.Store(max(fsynced, r.fsynced.Load()))
	r.noteCaughtUp(offset)
	r.ackedAt.Store(now)
	if r.commits.Acknowledge(offset) {
		p.host.BarrierAdvanced()
	}
	chans.Notify(r.acks) // dropped if nobody waits for the first one any more
	p.acks.ack(p, r, now)
	if p.host.RefusesWrites() {
		p.CountGoodReplicas()
	}
}

// TakeAcks is Acknowledged for the plain acknowledgements at the start of a replica's input. It returns their length.
func (p *Primary) TakeAcks(r *Replica, input []byte) (n int) {
	var applied, fsynced int64
	for {
		offset, fack, rest, ok := replication.CutAck(input[n:])
		if !ok {
			break
		}
		applied, fsynced, n = max(applied, offset), max(fsynced, fack), len(input)-len(rest)
	}
	if n > 0 {
		p.Acknowledged(r, applied, fsynced)
	}
	return n
}

// Received notes a replica's receipt, after Acknowledged. It counts for the commit offset, but not for WAIT.
func (p *Primary) Received(r *Replica, offset int64) {
	if applied := r.acked.Load(); offset > applied && r.commits.Receipt(applied, offset) {
		p.host.BarrierAdvanced()
	}
}

// Resigned notes that a replica has been reset, and can no longer be elected.
func (p *Primary) Resigned(r *Replica) {
	if r.commits.Resign() {
		p.host.BarrierAdvanced()
	}
}

// AskAcks appends REPLCONF GETACK to the stream, unless one was appended at or after offset from. It reports whether it
// did; the caller then wakes the stream's readers. The caller keeps the gate out.
func (p *Primary) AskAcks(from int64) bool {
	if p.replicas.n.Load() == 0 || p.repl.Replica.Load() {
		return false
	}
	p.askMu.Lock()
	defer p.askMu.Unlock()
	if p.askedAt >= from {
		return false
	}
	p.askedAt = p.repl.Stream.Append(-1, -1, getAck)
	return true
}

// Satisfied reports whether a wait need not block.
func (p *Primary) Satisfied(w *AckWait) bool { return p.acks.count(w) >= w.Want && p.hasOnDisk(w) }

// AllAcked reports whether every online replica has acknowledged the offset, not counting standbys.
func (p *Primary) AllAcked(offset int64) bool {
	return p.acks.count(&AckWait{Waiter: replication.Waiter{Offset: offset}}) >= p.acks.joined()
}
