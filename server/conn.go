package server

import (
	"sync/atomic"
	"time"

	"clusternode/arena"
	"clusternode/internal/command/core"
	"clusternode/internal/commit"
	"clusternode/internal/netx"
	"clusternode/internal/netx/sendq"
	"clusternode/internal/push/invalidation"
	"clusternode/keyspace"
	"clusternode/migration/transfer"
	"clusternode/replication"
	"clusternode/replication/primary"
	"clusternode/resp"
)

// transport does the I/O of a connection. sock implements it for event loops, and stream for
// goroutines. Tests use a fake.
type transport interface {
	// send writes as much of b as it can without blocking. The connection keeps the rest until drain, and
	// must send it next, because TLS may have encrypted it already. An error means that the connection is
	// lost.
	send(b []byte) (int, error)
	// owner returns the receiver of messages for the connection.
	owner() connOwner
	fd() int
}

// conn is one client connection. It does no I/O itself. Only its owner may use its fields; see
// Ownership in the package comment.
type conn struct {
	core.Client
	s     *Server
	tr    transport
	owner connOwner // tr's owner

	scope  scope
	member atomic.Pointer[subscriptions] // subs, for other goroutines

	tls   *netx.TLSConn // nil without TLS; only tr reads and writes it
	proxy proxyRole

	queries          queryReplies
	certificateWaits bool        // see applyCertificate
	changesUsers     atomic.Bool // its command waits for a change of the shared users, and gets the reply in any case

	addr, laddr string
	created     time.Time
	active      int64 // the time of the last input or delayed write, in ns since the start
	lastCmd     *core.Spec

	parser resp.Parser
	in     []byte       // input not yet executed; nil when there is none
	inBuf  arena.Buffer // the memory of in, unless that is on the Go heap; see input.go
	out    sendq.Queue  // replies not yet taken by the transport
	held   held         // replies that follow out and wait at the reply barrier
	later  []byte       // pushes that wait for the reply of an offloaded command
	weight weight       // its share of the client memory accounting

	parked    parkReason
	closing   bool // no more commands; the transport closes it
	ended     bool // the client has closed its side, but may still read
	closed    bool
	killed    atomic.Bool              // set by CLIENT KILL
	waiter    keyspace.Waiter          // registered while it waits for a slot lock
	block     atomic.Pointer[blocking] // set while it is in a blocking command
	softSince int64                    // when out first exceeded the soft limit, in ns; 0 while it is within the limit

	readPaused    bool
	outputDropped bool        // replies were discarded, so no later one may be sent
	losses        uint32      // commit.Tracker.Losses() when its last commands began
	commitTimer   atomic.Bool // see watchCommit
	aofFailures   uint32      // aof.Failures() when its pending commands began

	multi   []queued
	multiSz int          // bytes of the queued commands
	queueDB int          // the database that is selected after them
	queue   *queueBuffer // holds the first of them; nil while there are none
	watch   watchState
	subs    subscriber
	track   invalidation.State
	wrote   int64            // the replication offset after its last write
	replica *primary.Replica // the replica on this connection, or nil
	imports *transfer.Import // the slot import on this connection, or nil

	netIn, netOut, commands int64
	frozen                  *clientView // what CLIENT LIST shows during parkOffload

	rare *rareState // nil until extra is called
}

// rareState is what few connections need. It is kept apart, so that a conn stays in its size class.
type rareState struct {
	replconf      *replication.Replconf // the options it sent with REPLCONF, or nil
	published     *remoteCount          // nil until a PUBLISH has asked other nodes
	nodePasswords []string              // those that it has sent to a sentinel, see noteNodePassword
}

func (c *conn) extra() *rareState {
	if c.rare == nil {
		c.rare = new(rareState)
	}
	return c.rare
}

// checkQuery closes a client whose unfinished command and queued transaction
// together exceed the query buffer limit, as Redis does.
func (w *worker) checkQuery(c *conn) {
	// A parked connection may belong to a pooled worker.
	if c.parked != notParked && c.parked != parkBlocked || c.closing || c.Has(core.ClientImports) {
		return
	}
	if int64(max(len(c.in)+c.multiSz, c.proxy.usage().Input)) <= w.s.lim.queryBuffer.Load() {
		return
	}
	w.s.log.Warning("Closing client that reached max query buffer length: %s", c.view(w.s).String())
	w.s.counters.QueryDisconnects.Add(1)
	w.hangUp(c)
}

// inputEnds handles a client that has closed its side. The commands it has sent are still executed and
// answered, but a paused or blocked client is disconnected.
func (w *worker) inputEnds(c *conn) {
	c.ended = true
	if c.offloaded() {
		w.s.net.fanout.Disconnected(c.ID)
	}
	if c.pausedOrBlocked() {
		w.hangUp(c)
	}
}

// over reports whether the connection is ready to be closed.
func (c *conn) over() bool {
	return c.unread() == 0 && !c.offloaded() && (c.closing || c.ended && c.parked == notParked)
}

// unread returns the number of reply bytes that have not been sent yet.
func (c *conn) unread() int { return c.out.Len() + c.held.size }

// deliver handles a message for one connection. The connection's owner calls it.
func (w *worker) deliver(m message) {
	c := m.c
	switch m.kind {
	case messageResume:
		if c.parked == m.reason {
			w.resume(c)
		}
	case messageReadBusy:
		c.held.reads = readFence{} // if the script has ended, the read waits again
		w.resume(c)
	case messageReplies:
		w.replied(c, m.data, m.needs)
	case messageBlocked:
		if c.block.Load() == m.wait { // otherwise it has been served already
			c.frozen = nil
			c.park(parkBlocked)
			w.takeLater(c)
			w.flush(c)
			if c.ended {
				w.hangUp(c)
			}
		}
	case messageServed:
		w.served(c, m)
	case messageSynced:
		w.synced(c)
	case messageHangUp:
		w.hangUp(c)
	case messageClose:
		w.closeAfterReplies(c)
	case messageDrain:
		if w.s.life.leaving.drain.step(w, c) {
			m.call()
		}
	case messageFlushLink:
		c.proxy.link.flush(w)
	case messageEvict:
		w.evictClient(c)
	}
}

// replied queues the reply of an offloaded command and resumes the connection.
func (w *worker) replied(c *conn, reply []byte, needs knownOffset) {
	c.frozen = nil
	c.scope.quota.Charge(1, w.tick())
	c.closing = c.closing || c.Has(core.ClientCloseAfterReply)
	if len(w.w.Buf) == 0 && len(reply) > cap(w.w.Buf) {
		w.w.Buf = reply
	} else {
		w.w.Buf = append(w.w.Buf, reply...)
	}
	if c.lastCmd != nil && !w.s.specs.concernsData(c.lastCmd) {
		needs = knownOffset{commit.Unknown, true}
	}
	if len(c.later) == 0 && needs.known {
		w.repl.needs.exactFor, w.repl.needs.offset = c, needs.offset
	}
	w.takeLater(c)
	w.flush(c)
	w.repl.needs.exactFor = nil
	w.resume(c)
}

// hangUp closes the connection and discards its pending output.
func (w *worker) hangUp(c *conn) {
	c.closing = true
	c.out, c.held, c.later = sendq.Queue{}, held{}, nil
	c.outputDropped = true
}

// review periodically applies the output limit and the timeouts to a connection, and shrinks its idle
// input buffer. It reports whether the connection must be closed.
func (w *worker) review(c *conn) bool {
	if c.softSince > 0 {
		if w.checkOutput(c); c.outputDropped {
			return true
		}
	}
	if w.closeIfUncommitted(c) {
		return true
	}
	if c.inBuf.Len() > 2*len(c.in) && w.last-c.active > idleInput { // frees the unused part of an idle query buffer
		w.moveInput(c, c.in, len(c.in))
	}
	if c.parked != notParked || c.held.n > 0 {
		return false
	}
	if c.scope.forwarded && c.proxy.outlastsTimeout(c.Has(core.ClientAuthenticated)) {
		return false
	}
	if limit := w.s.lim.idle.Load(); limit > 0 && !w.s.life.cronPaused.Load() && !c.Has(core.ClientPubSub|core.ClientMonitor|core.ClientReplica|core.ClientImports) && w.last-c.active > limit*int64(time.Second) {
		w.s.log.Verbose("Closing idle client")
		w.hangUp(c)
		return true
	}
	return false
}

// limits returns the parser's limits. They are tight before authentication, and lifted for writes that
// a primary has accepted.
func (c *conn) limits() *resp.Limits {
	if c.Has(core.ClientPrimary | core.ClientImports) {
		return &primaryLimits
	}
	if c.Has(core.ClientAuthenticated) {
		return c.s.lim.authenticated.Load()
	}
	return &c.s.lim.anonymous
}
