package server

import (
	"time"

	"clusternode/internal/netx/pausing"
)

// A connection whose next command cannot run yet is parked. Its event loop serves other connections meanwhile.
//
// To hold a client for a new reason, add a parkReason, call conn.park where the condition is found, and call conn.wake
// when it may have ended. A command that has not started is then parsed again, so its conditions are checked again.
// Such a condition belongs in throttle.go, or in worker.route if it needs the locks. A wait after a command belongs in
// backpressure.go.

// parkReason says why a connection is parked.
type parkReason uint8

const (
	notParked parkReason = iota

	// The next command is throttled (throttle.go).
	parkTenantTurn   // the tenant has used its share of this round of the event loop
	parkRateLimit    // the tenant has exceeded its rate limit
	parkReplicaQueue // a read on a replica waits for the writes that the replica has acknowledged
	parkReplicaLag   // the tenant writes faster than the replicas receive

	// The next command cannot get its locks, or is paused (dispatch.go).
	parkSlotLock   // another command has locked one of its slots
	parkGate       // it needs the global lock, and a long command is running
	parkPause      // CLIENT PAUSE, a failover or a shutdown
	parkSlotHold   // one of its slots is changing its owner
	parkScriptHold // it is a tenant's script, and the node is shutting down

	// The last command has not replied yet.
	parkOffload // it runs on a pooled worker, which owns the connection meanwhile
	parkBlocked // it is a blocking command, such as BLPOP or WAIT

	// The last command has met backpressure (backpressure.go).
	parkSubscribers // too many published messages are undelivered
	parkBacklog     // a search index or an in-sync replica has a full queue
	parkUncommitted // too many replies wait for the in-sync replicas

	parkDetach // the connection now belongs to a replica, and is leaving its event loop
)

// park stops the connection's commands until it is resumed. Only the connection's owner may call it.
func (c *conn) park(reason parkReason) { c.parked = reason }

// unpark only clears the reason. It is for a caller that is already inside the connection's command loop.
func (c *conn) unpark() { c.parked = notParked }

// resume continues a parked connection. Only the connection's owner may call it.
func (w *worker) resume(c *conn) {
	if c.closed {
		return
	}
	c.unpark()
	w.s.ks.Resume(&c.waiter, func() {
		if len(c.in) > 0 && !c.closing {
			w.pump(c)
		}
	})
}

// wake asks the connection's owner to resume it. The owner ignores a late request, which finds the connection running
// or parked for another reason. Any goroutine may call wake.
func (c *conn) wake(reason parkReason) {
	c.owner.post(message{kind: messageResume, c: c, reason: reason})
}

// parkFor parks the connection for a fixed time.
func (c *conn) parkFor(reason parkReason, delay time.Duration) {
	c.park(reason)
	time.AfterFunc(delay, func() { c.wake(reason) })
}

// wakeForSlotLock is the callback of the connection's keyspace.Waiter.
func (c *conn) wakeForSlotLock() { c.wake(parkSlotLock) }

// offloaded reports whether the connection's command runs on a pooled worker.
func (c *conn) offloaded() bool { return c.parked == parkOffload }

// paused reports whether the connection waits for the end of a pause, of the node, a slot or the tenants' scripts.
func (c *conn) paused() bool {
	return c.parked == parkPause || c.parked == parkSlotHold || c.parked == parkScriptHold
}

// pausedOrBlocked reports whether the connection may wait for an unlimited time. Redis calls such a client blocked.
func (c *conn) pausedOrBlocked() bool { return c.paused() || c.parked == parkBlocked }

// pauseFor returns the pause that a connection waits for while it is paused.
func (s *Server) pauseFor(reason parkReason) *pausing.Pause {
	switch reason {
	case parkSlotHold:
		return &s.slotMoves.holds.Lot
	case parkScriptHold:
		return &s.scripting.tenantHold
	}
	return &s.pause.Pause
}

// pausedConn is a connection in the queue of a pause. It implements pausing.Conn.
type pausedConn struct {
	c      *conn
	reason parkReason
}

func (p pausedConn) Resume() { p.c.wake(p.reason) }

// parkUntilUnpaused sets the bound command aside, for one of the reasons of conn.paused. It runs again at once if
// the pause has ended meanwhile. An offloaded command is parked already, and its worker calls awaitUnpaused instead.
func (w *worker) parkUntilUnpaused(c *conn, reason parkReason) verdict {
	w.scripts.held = reason == parkScriptHold
	if !c.offloaded() {
		c.park(reason)
		w.s.pauseFor(reason).Add(pausedConn{c, reason})
	}
	return setAside
}

// awaitUnpaused blocks a pooled worker until the current pauses have ended. It must have left the keyspace.
func (w *worker) awaitUnpaused() {
	if w.scripts.held {
		w.s.pauseFor(parkScriptHold).Await()
		return // the shutdown's pause may never end, and route may refuse the script instead
	}
	w.s.pauseFor(parkPause).Await()
	w.s.pauseFor(parkSlotHold).Await()
}

// leavePause removes a paused connection from the queue of its pause.
func (c *conn) leavePause() { c.s.pauseFor(c.parked).Forget(pausedConn{c, c.parked}) }

// A parked connection is no longer read once it has parkedInput bytes of input, or waitingInput during
// a pause. A blocked client is always read: its disconnect is visible only after all its input, and it
// must not be served after that.
const (
	parkedInput  = 64 << 10
	waitingInput = 1 << 20
)

// reads reports whether more input may be read from the connection.
func (c *conn) reads() bool {
	switch {
	case c.parked == notParked, c.parked == parkBlocked:
		return true
	case c.paused():
		return len(c.in) < waitingInput
	}
	return len(c.in) < parkedInput
}
