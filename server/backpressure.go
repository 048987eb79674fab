package server

import "clusternode/keyspace"

// Backpressure parks a client after its command, if that command has filled a queue. The command itself has run, so
// no check is needed before commands.

// applyBackpressure parks the connection if its last commands have filled a queue, and reports whether it did.
func (w *worker) applyBackpressure(c *conn) bool {
	published := w.pubsub.backpressure
	w.pubsub.backpressure = false
	switch {
	case c.parked != notParked:
		return false
	case published && w.s.hub.Congested():
		c.park(parkSubscribers)
		w.s.hub.Hold(c) // see hubHost.Resume
	case w.cx.Backlog != nil:
		c.park(parkBacklog)
		go c.wakeAfterBacklog(w.cx.Backlog)
	case c.held.size > maxUncommitted && w.s.repl.Commits.Synchronous():
		c.park(parkUncommitted) // see worker.releaseHeld
	default:
		return false
	}
	return true
}

// Backpressure implements hub.Worker. The publisher is parked only after its reply.
func (h hubWorker) Backpressure() {
	if c := h.w.current; c != nil && c.parked == notParked {
		h.w.pubsub.backpressure = true
	}
}

// Resume implements hub.Host.
func (hubHost) Resume(c *conn) { c.wake(parkSubscribers) }

// wakeAfterBacklog wakes the connection when an index or a replica has caught up, or is closed.
func (c *conn) wakeAfterBacklog(backlog keyspace.Backlog) {
	<-backlog
	c.wake(parkBacklog)
}

// awaitBacklog delays the reply of an offloaded write. The command gives up its place in limit
// meanwhile, unless that is nil.
func awaitBacklog(backlog keyspace.Backlog, limit chan struct{}) {
	if limit != nil {
		<-limit
		defer func() { limit <- struct{}{} }()
	}
	<-backlog
}
