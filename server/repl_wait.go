package server

import (
	"math"

	"clusternode/internal/command/core"
	servercmd "clusternode/internal/command/server"
	"clusternode/replication/primary"
	"clusternode/resp"
)

// WAIT and WAITAOF. A client whose last write not enough replicas have waits like
// one that waits for keys: its connection is set aside, and whoever takes the
// acknowledgement that was missing ends the wait. Replicas are asked to acknowledge
// when the batch ends (REPLCONF GETACK in the stream), once for all who wait for
// what was written until then.

// ackReply is the reply to a client whose wait is over, whatever came of it.
func (s *Server) ackReply(b *blocking) []byte {
	w := resp.Writer{Proto: b.proto}
	s.repl.primary.WriteAcks(&w, b.want.For.(*primary.AckWait))
	return w.Buf
}

// endAckWaits ends the waits of all clients for acknowledgements, and closes their
// connections behind the reply. A proxy instead repeats the wait on the new primary. The world is stopped.
func (s *Server) endAckWaits(reply []byte) {
	for _, w := range s.repl.primary.Waits() {
		if b := w.Owner.(*blocking); b.kind.forwarded {
			s.endWait(b, errorReply(errBecameReplica))
		} else {
			s.endWaitAndClose(b, reply)
		}
	}
}

// failLocalAOFWaits ends each WAITAOF that needs the local AOF, which is being turned off.
func (s *Server) failLocalAOFWaits() {
	for _, w := range s.repl.primary.Waits() {
		if w.Local {
			s.endWait(w.Owner.(*blocking), errorReply(primary.ErrWaitAOFDisabled))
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
func (s *Server) handleWait(x *core.Ctx) {
	if s.repl.Replica.Load() {
		x.W.Error("ERR WAIT cannot be used with replica instances. Please also note that since Redis 4.0 if a replica is configured to be writable (which is not the default) writes to replicas are just local and are not propagated.")
		return
	}
	call, problem := servercmd.ParseWait(x.Args, x.Now)
	if problem != "" {
		x.W.Error(problem)
		return
	}
	s.waitForAcks(x, &call, &primary.AckWait{})
}

// handleWaitAOF is WAITAOF numlocal numreplicas timeout.
func (s *Server) handleWaitAOF(x *core.Ctx) {
	call, problem := servercmd.ParseWaitAOF(x.Args, x.Now)
	switch {
	case problem != "":
		x.W.Error(problem)
	case s.repl.Replica.Load():
		x.W.Error("ERR WAITAOF cannot be used with replica instances. Please also note that writes to replicas are just local and are not propagated.")
	case call.Local > 0 && s.aof.Current() == nil:
		x.W.Error(primary.ErrWaitAOFDisabled)
	default:
		s.waitForAcks(x, &call, &primary.AckWait{AOF: true, Local: call.Local > 0})
	}
}

// waitForAcks replies at once if enough replicas have what the client wrote, or it
// may not wait.
func (s *Server) waitForAcks(x *core.Ctx, call *servercmd.WaitFor, w *primary.AckWait) {
	w.Offset = connOf(x).wrote
	w.Want = int(min(call.Replicas, math.MaxInt32))
	if !s.repl.primary.Satisfied(w) && s.isSpare() {
		w.Want = 0
	}
	if s.repl.primary.Satisfied(w) || !x.CanWait() {
		s.repl.primary.WriteAcks(x.W, w)
		return
	}
	x.Block(core.Wait{Until: call.Until, For: w})
	wk := workerOf(x)
	wk.repl.asksFrom = max(wk.repl.asksFrom, w.Offset+1)
}

// isSpare reports whether this is a cluster primary without slots, keys and replicas, such as a witness. Some clients
// send WAIT to every primary, and no replica would ever acknowledge it here.
func (s *Server) isSpare() bool {
	return s.bus != nil && !s.bus.OwnsSlots() && len(s.repl.primary.Senders()) == 0 && s.ks.Empty()
}

// askAcks asks all replicas to acknowledge what they have, unless that was done
// since what the worker's clients wait for was written.
func (w *worker) askAcks() {
	from := w.repl.asksFrom
	if from == 0 {
		return
	}
	w.repl.asksFrom = 0
	if w.s.pause.Until.Load() == 0 && w.s.repl.primary.AskAcks(from) {
		w.repl.wakes = true
	}
}

// askFinalAcks asks replicas that have not acknowledged the whole stream to do so now. Call it under the gate when a
// failover or a shutdown has paused writes, and before it reads the offset: nothing may enter the stream after that.
// Otherwise the pause, and each WAIT in it, would last until the acknowledgement that replicas send every second.
func (r *replicationState) askFinalAcks() {
	if behind, _ := r.primary.ReplicasBehind(); behind > 0 && r.primary.AskAcks(r.Stream.Offset()) {
		r.Stream.Wake()
	}
}

// askAfterPause asks for the acknowledgements that askAcks has left out during a pause. It waits for the gate.
func (r *replicationState) askAfterPause() {
	if len(r.primary.Waits()) > 0 {
		r.primary.RequestAcks(r.Stream.Offset())
	}
}
