package server

import (
	"math"
	"slices"
	"sync"
	"time"

	"clusternode/command"
	"clusternode/replication"
	"clusternode/resp"
)

// WAIT and WAITAOF. A client whose last write not enough replicas have waits like
// one that waits for keys: its connection is set aside, and whoever takes the
// acknowledgement that was missing ends the wait. Replicas are asked to acknowledge
// when the batch ends (REPLCONF GETACK in the stream), once for all who wait for
// what was written until then.

// ackBook is what the replicas have acknowledged, and who waits for more.
type ackBook struct {
	mu       sync.Mutex
	replicas *replication.Acks[*replica] // guarded by mu: what they have
	onDisk   *replication.Acks[*replica] // guarded by mu: what their append-only files have
	waits    map[*ackWait]struct{}       // guarded by mu
	forDisk  map[*ackWait]struct{}       // guarded by mu: those of them that lack only the own file
}

// ackWait is what a client waits for.
type ackWait struct {
	replication.Waiter
	aof   bool // WAITAOF
	local bool // the node's own append-only file shall have it, too
}

func newAckBook() ackBook {
	return ackBook{replicas: replication.NewAcks[*replica](), onDisk: replication.NewAcks[*replica](), waits: make(map[*ackWait]struct{}), forDisk: make(map[*ackWait]struct{})}
}

// join lets a replica count, with what it has acknowledged before.
func (a *ackBook) join(s *Server, r *replica, now int64) {
	a.mu.Lock()
	if r.released.Load() {
		a.mu.Unlock()
		return
	}
	a.replicas.Join(r, time.Duration(now))
	a.onDisk.Join(r, time.Duration(now))
	a.mu.Unlock()
	a.ack(s, r, now)
}

func (a *ackBook) leave(r *replica) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.replicas.Leave(r)
	a.onDisk.Leave(r)
}

// ack notes what a replica has now, and answers who waited for that.
func (a *ackBook) ack(s *Server, r *replica, now int64) {
	a.mu.Lock()
	done := a.replicas.Ack(r, r.acked.Load(), time.Duration(now))
	done = append(done, a.onDisk.Ack(r, r.fsynced.Load(), time.Duration(now))...)
	done = slices.DeleteFunc(done, func(w *replication.Waiter) bool {
		want := w.Client.(*blocking).want.For.(*ackWait)
		if s.hasOnDisk(want) {
			return false
		}
		a.forDisk[want] = struct{}{}
		return true
	})
	a.mu.Unlock()
	for _, w := range done {
		b := w.Client.(*blocking)
		s.endWait(b, s.ackReply(b))
	}
}

// hasOnDisk reports whether the own file has what a wait wants it to have.
func (s *Server) hasOnDisk(w *ackWait) bool { return !w.local || s.aof.synced.Load() >= w.Offset }

// aofSynced is told when the own file has more.
func (s *Server) aofSynced() {
	a := &s.repl.acks
	a.mu.Lock()
	var done []*blocking
	for w := range a.forDisk {
		if s.hasOnDisk(w) {
			delete(a.forDisk, w)
			done = append(done, w.Client.(*blocking))
		}
	}
	a.mu.Unlock()
	for _, b := range done {
		s.endWait(b, s.ackReply(b))
	}
}

// of is the part that counts for a wait. The caller holds mu.
func (a *ackBook) of(w *ackWait) *replication.Acks[*replica] {
	if w.aof {
		return a.onDisk
	}
	return a.replicas
}

// count is how many replicas have what the wait is for.
func (a *ackBook) count(w *ackWait) int {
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

// add lets a wait be ended. It reports false if it is over already.
func (a *ackBook) add(s *Server, w *ackWait) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	if s.lacksAOF(w) {
		return false
	}
	if !a.of(w).Wait(&w.Waiter) {
		if s.hasOnDisk(w) {
			return false
		}
		a.forDisk[w] = struct{}{}
	}
	a.waits[w] = struct{}{}
	return true
}

// all returns the waits of this moment.
func (a *ackBook) all() (out []*blocking) {
	a.mu.Lock()
	defer a.mu.Unlock()
	for w := range a.waits {
		out = append(out, w.Client.(*blocking))
	}
	return out
}

func (a *ackBook) cancel(w *ackWait) {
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

// ackReply is the reply to a client whose wait is over, whatever came of it.
func (s *Server) ackReply(b *blocking) []byte {
	w := resp.Writer{Proto: b.proto}
	s.writeAcks(&w, b.want.For.(*ackWait))
	return w.Buf
}

func (s *Server) writeAcks(w *resp.Writer, want *ackWait) {
	if s.lacksAOF(want) {
		w.Error(errWaitAOFDisabled)
		return
	}
	if want.aof {
		w.Array(2)
		local := int64(0)
		if s.aof.synced.Load() >= want.Offset {
			local = 1
		}
		w.Int(local)
	}
	w.Int(int64(s.repl.acks.count(want)))
}

// endAckWaits ends the waits of all clients for acknowledgements, and closes their
// connections behind the reply. The world is stopped.
func (s *Server) endAckWaits(reply []byte) {
	for _, b := range s.repl.acks.all() {
		s.endWaitAndClose(b, reply)
	}
}

const errWaitAOFDisabled = "ERR WAITAOF cannot be used when numlocal is set but appendonly is disabled."

// lacksAOF reports whether a wait needs the local AOF, and that is off.
func (s *Server) lacksAOF(w *ackWait) bool { return w.local && s.aof.current() == nil }

// failLocalAOFWaits ends each WAITAOF that needs the local AOF, which is being turned off.
func (s *Server) failLocalAOFWaits() {
	for _, b := range s.repl.acks.all() {
		if b.want.For.(*ackWait).local {
			s.endWait(b, errorReply(errWaitAOFDisabled))
		}
	}
}

// lateReply is what a client gets that has waited in vain.
func (s *Server) lateReply(b *blocking) []byte {
	if b.want.For != nil {
		return s.ackReply(b)
	}
	return nullReply(b.proto)
}

// handleWait is WAIT numreplicas timeout.
func (s *Server) handleWait(x *command.Ctx) {
	if s.repl.Replica.Load() {
		x.W.Error("ERR WAIT cannot be used with replica instances. Please also note that since Redis 4.0 if a replica is configured to be writable (which is not the default) writes to replicas are just local and are not propagated.")
		return
	}
	call, problem := command.ParseWait(x.Args, x.Now)
	if problem != "" {
		x.W.Error(problem)
		return
	}
	s.waitForAcks(x, &call, &ackWait{})
}

// handleWaitAOF is WAITAOF numlocal numreplicas timeout.
func (s *Server) handleWaitAOF(x *command.Ctx) {
	call, problem := command.ParseWaitAOF(x.Args, x.Now)
	switch {
	case problem != "":
		x.W.Error(problem)
	case s.repl.Replica.Load():
		x.W.Error("ERR WAITAOF cannot be used with replica instances. Please also note that writes to replicas are just local and are not propagated.")
	case call.Local > 0 && s.aof.current() == nil:
		x.W.Error(errWaitAOFDisabled)
	default:
		s.waitForAcks(x, &call, &ackWait{aof: true, local: call.Local > 0})
	}
}

// waitForAcks replies at once if enough replicas have what the client wrote, or it
// may not wait.
func (s *Server) waitForAcks(x *command.Ctx, call *command.WaitFor, w *ackWait) {
	w.Offset = connOf(x).wrote
	w.Want = int(min(call.Replicas, math.MaxInt32))
	if s.repl.acks.count(w) >= w.Want && s.hasOnDisk(w) || !x.CanWait() {
		s.writeAcks(x.W, w)
		return
	}
	x.Block(command.Wait{Until: call.Until, For: w})
	wk := workerOf(x)
	wk.asksFrom = max(wk.asksFrom, w.Offset+1)
}

// askAcks asks all replicas to acknowledge what they have, unless that was done
// since what the worker's clients wait for was written.
func (w *worker) askAcks() {
	from := w.asksFrom
	if from == 0 {
		return
	}
	w.asksFrom = 0
	r := &w.s.repl
	if r.replicas.n.Load() == 0 || r.Replica.Load() || w.s.pause.until.Load() != 0 {
		return
	}
	r.askMu.Lock()
	defer r.askMu.Unlock()
	if r.askedAt >= from {
		return
	}
	r.askedAt = r.Stream.Append(-1, -1, getAck)
	w.wakes = true
}

// askAnew forgets that replicas were asked: offsets begin anew.
func (r *replicationState) askAnew() {
	r.askMu.Lock()
	r.askedAt = 0
	r.askMu.Unlock()
}

var (
	getAck = []byte("*3\r\n$8\r\nREPLCONF\r\n$6\r\nGETACK\r\n$1\r\n*\r\n")
	ping   = []byte("*1\r\n$4\r\nPING\r\n")
)

// countGoodReplicas decides whether enough replicas are close enough for writes
// (min-replicas-to-write, min-replicas-max-lag).
func (s *Server) countGoodReplicas() {
	r := &s.repl
	want, maxLag := r.minReplicas.Load(), r.maxLag.Load()
	if want == 0 || maxLag == 0 || r.Replica.Load() {
		s.deny(denyReplicas, false)
		return
	}
	s.deny(denyReplicas, int64(r.acks.good(s.sinceStart(), maxLag)) < want)
}
