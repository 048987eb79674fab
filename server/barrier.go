package server

import (
	"slices"
	"sync"
	"sync/atomic"

	"clusternode/internal/appendonly"
)

// The reply barrier keeps output from leaving the process before the writes that it may reveal. Output
// produced at stream offset n is held (held.go) until the stream up to n is written to the AOF
// (internal/appendonly) and to the socket of every replica that keeps up
// (replication/primary/sender.go), except for standbys. The kernel then has the data, so it survives kill -9.
//
// The AOF and each replica have a writer goroutine, which guarantees progress. A worker does their
// work itself when it can, which saves two thread switches per round.

// noBarrier is the offset reported by a destination that replies do not wait for.
const noBarrier = appendonly.NoBarrier

// barrier tracks the owners of held replies.
type barrier struct {
	awaited atomic.Bool // waiting is not empty

	mu      sync.Mutex
	waiting []barrierWaiter
}

// barrierWaiter is a message to post when the barrier advances.
type barrierWaiter struct {
	to connOwner
	m  message
}

// advanced tells all waiters to check their held replies again.
func (b *barrier) advanced() {
	if !b.awaited.Load() {
		return
	}
	b.mu.Lock()
	list := b.waiting
	b.waiting = nil
	b.awaited.Store(false)
	b.mu.Unlock()
	for _, w := range list {
		w.to.post(w.m)
	}
}

// clearedOffset returns the stream offset up to which replies may be sent, or noBarrier if all may.
// noBarrier also releases replies that were held before a full resynchronization lowered the offset.
func (s *Server) clearedOffset() int64 {
	if !s.aof.HoldsReplies() && len(s.repl.primary.Senders()) == 0 {
		return noBarrier // reading the offset would take its cache line from the writers
	}
	end := s.repl.Stream.Offset()
	cleared := s.aof.ClearedOffset()
	for _, r := range s.repl.primary.Senders() {
		cleared = min(cleared, r.ClearedOffset())
	}
	if cleared >= end {
		return noBarrier
	}
	return cleared
}

// barrierMark is a pair of stream offsets. written covers the AOF and the replicas' sockets. committed
// is for synchronous replication (commit.go).
type barrierMark struct{ written, committed int64 }

func (m barrierMark) covers(o barrierMark) bool {
	return m.written >= o.written && m.committed >= o.committed
}

// cleared returns the mark up to which replies may be sent.
func (s *Server) cleared() barrierMark {
	return barrierMark{s.clearedOffset(), s.repl.Commits.Offset()}
}

// await posts m once, when the barrier next advances. The caller must then check whether it has already advanced.
func (b *barrier) await(to connOwner, m message) {
	b.mu.Lock()
	b.waiting = append(b.waiting, barrierWaiter{to, m})
	b.awaited.Store(true)
	b.mu.Unlock()
}

// cancel withdraws the requests of a loop.
func (b *barrier) cancel(of connOwner) {
	b.mu.Lock()
	b.waiting = slices.DeleteFunc(b.waiting, func(w barrierWaiter) bool { return w.to == of })
	b.awaited.Store(len(b.waiting) > 0)
	b.mu.Unlock()
}

// forwardStream writes the new part of the stream to the replicas and the AOF, and wakes
// their writers for whatever is left. The worker holds no slot lock.
func (w *worker) forwardStream() {
	if !w.repl.wakes {
		return
	}
	w.repl.wakes = false
	s := w.s
	end := s.repl.Stream.Offset() // other workers forward what they append meanwhile
	for _, r := range s.repl.primary.Senders() {
		r.TrySend()
	}
	// Only a loop syncs the file itself, because all clients of its round share that fsync.
	if s.aof.HoldsReplies() && (w.l != nil || !s.aof.Strict()) {
		s.aof.WriteHere()
	}
	s.repl.Stream.WakeBehind(end)
}
