package replica

import (
	"sync"
	"sync/atomic"
	"time"

	"clusternode/replication"
)

// While its applier is slow, an in-sync replica queues the stream and sends receipts, so that its primary can commit
// other writes. A receipt is a promise to apply every complete command and transaction up to its offset, even if the
// connection ends. See docs/internals/durability.md.

const (
	// receiptPeriod is how often a busy applier is checked. Receipts begin when it has been behind for a whole period.
	receiptPeriod = 10 * time.Millisecond
	// shortRead is the size below which a read is assumed to have emptied the socket. A TLS record is larger.
	shortRead = 8 << 10
)

// receipts is the state of the receipts of one connection.
type receipts struct {
	watching atomic.Bool  // watchApplier is running
	caughtUp atomic.Bool  // the applier has emptied its input since the last check
	applied  atomic.Int64 // all complete commands and transactions up to this offset have run

	// mu is held from the decision to send a receipt until it is recorded. Whoever forbids receipts and then takes mu
	// therefore sees the last one.
	mu       sync.Mutex
	promised int64 // the offset of the last receipt
	stopped  bool  // the connection is ending
}

// watch makes sure that watchApplier runs.
func (in *Input) watch() {
	if !in.receipts.watching.Swap(true) {
		go in.watchApplier()
	}
}

// watchApplier starts the receiver and the receipts whenever the applier is behind. It ends when the applier is idle.
func (in *Input) watchApplier() {
	r := &in.receipts
	for {
		r.caughtUp.Store(false)
		time.Sleep(receiptPeriod)
		switch {
		case in.link.input.Load() != in, in.f.ctx.Err() != nil:
			return
		case r.caughtUp.Load():
		case in.ahead.state().waiting:
			r.watching.Store(false)
			// Input may have arrived just before that, and its call of watch had no effect.
			if in.ahead.state().waiting || r.watching.Swap(true) {
				return
			}
		case in.mayPromise() && in.ahead.start(in.link.queueLimit()):
			in.sendReceipt()
		}
	}
}

func (l *Link) allowsReceipts() bool { return l.queueLimit != nil && l.queueLimit() > 0 }

// mayPromise reports whether the state of the node allows receipts.
func (in *Input) mayPromise() bool {
	l := in.link
	leaving := in.f.leaving.Load() || in.Over()
	return !leaving && l.allowsReceipts() && l.Diverged() == "" && l.node.PauseEnds() == nil
}

// sendReceipt acknowledges everything that has arrived, if the applier is behind and receipts are allowed.
func (in *Input) sendReceipt() {
	applied := in.link.repl.Stream.Offset() // before the checks of mayPromise, as in ack
	r, queue := &in.receipts, in.ahead.state()
	r.mu.Lock()
	due := !r.stopped && queue.limit > 0 && queue.end > r.promised && in.mayPromise()
	if due {
		r.promised = queue.end
	}
	r.mu.Unlock()
	if due && in.link.aof.Promise(queue.end) {
		_, _ = in.wire.Write(replication.AppendReceipt(nil, applied, queue.end)) // the reader reports a broken connection
	}
}

// stopReceipts prevents further receipts on this connection.
func (in *Input) stopReceipts() {
	in.receipts.mu.Lock()
	defer in.receipts.mu.Unlock()
	in.receipts.stopped = true
}

// retire forgets the receipts of a connection that has ended. A node that is closing may have left them unapplied, and
// keeps reporting them so that it is not elected.
func (in *Input) retire() {
	if in.f.ctx.Err() == nil || in.Over() {
		in.link.input.CompareAndSwap(in, nil)
	}
}

// hasApplied reports whether a receipt for the offset has been honored.
func (in *Input) hasApplied(offset int64) bool {
	return max(in.receipts.applied.Load(), in.link.repl.Stream.Offset()) >= offset
}

// promised implements Link.Promised. in may be nil.
func (in *Input) promised() int64 {
	if in == nil {
		return 0
	}
	in.receipts.mu.Lock()
	defer in.receipts.mu.Unlock()
	if in.hasApplied(in.receipts.promised) {
		return 0
	}
	return in.receipts.promised
}

// overridesPause reports whether promised commands must run despite a client pause, because a read, a save, a role
// change or an election waits for them.
func (in *Input) overridesPause() bool {
	return in.promised() != 0 && (in.link.awaited.Load() > 0 || !in.link.allowsReceipts())
}

// Promised returns the offset of the last receipt, or 0 if the replica has applied everything that it has acknowledged.
func (l *Link) Promised() int64 { return l.input.Load().promised() }

// AwaitApplied waits until the replica has applied what it has acknowledged so far, or never will. It reports false if
// it has received from cancel first. The caller holds no lock and has not entered the keyspace.
func (l *Link) AwaitApplied(cancel <-chan struct{}) bool {
	in := l.input.Load()
	return l.awaitReceipt(in, in.promised(), cancel)
}

// AfterApplied is AfterAppliedUnless for a wait that cannot be canceled.
func (l *Link) AfterApplied(f func()) { l.AfterAppliedUnless(nil, func(bool) { f() }) }

// AfterAppliedUnless is AwaitApplied for a caller that must not wait. It calls f with the result on another goroutine.
func (l *Link) AfterAppliedUnless(cancel <-chan struct{}, f func(applied bool)) {
	in := l.input.Load()
	offset := in.promised() // now, so that later receipts do not prolong the wait
	go func() { f(l.awaitReceipt(in, offset, cancel)) }()
}

// awaitReceipt waits for a result of promised. It polls less often as the wait grows, because many clients may wait.
func (l *Link) awaitReceipt(in *Input, offset int64, cancel <-chan struct{}) bool {
	const maxPoll = 100 * time.Millisecond
	if offset == 0 {
		return true
	}
	l.awaited.Add(1)
	defer l.awaited.Add(-1)
	began := time.Now()
	for l.input.Load() == in && in.f.ctx.Err() == nil && !in.hasApplied(offset) {
		select {
		case <-time.After(min(time.Millisecond+time.Since(began)/8, maxPoll)):
		case <-cancel:
			return false
		}
	}
	return true
}

// PrepareLeave ends the receipts to the current primary, and then acts like AwaitApplied. It also waits for the load of
// a snapshot that has replaced the data on disk. A node that keeps its data must call it before Leave.
func (l *Link) PrepareLeave() {
	l.mu.Lock()
	if l.follower != nil {
		l.follower.leaving.Store(true)
	}
	l.mu.Unlock()
	l.sync.replacing.Lock()
	defer l.sync.replacing.Unlock()
	l.AwaitApplied(nil)
}
