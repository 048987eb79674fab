package server

import (
	"bytes"
	"cmp"
	"sync/atomic"
	"time"

	"clusternode/arena"
	"clusternode/command"
	"clusternode/internal/commit"
	"clusternode/internal/netx"
	"clusternode/internal/netx/sendq"
	"clusternode/internal/tenant"
	"clusternode/keyspace"
	"clusternode/migration/transfer"
	"clusternode/pubsub"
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

// parking is the reason why a connection's next command cannot run yet.
type parking uint8

const (
	notParked     parking = iota
	parkSlot              // it waits for a slot lock or the global lock
	parkPause             // CLIENT PAUSE
	parkOffload           // its command runs on a pooled worker
	parkBlocked           // it is in a blocking command
	parkCrowded           // subscribers, replicas or an index must first catch up with it
	parkThrottled         // it waits for its scope's rate limit or turn, or for the queue of this replica
	parkDetach            // it has become a replica's connection and is leaving its loop
)

// conn is one client connection. It does no I/O itself. Only its owner may use its fields; see
// Ownership in the package comment.
type conn struct {
	command.Client
	s     *Server
	tr    transport
	owner connOwner // tr's owner

	scope  scope
	member atomic.Pointer[pubsub.Member[*conn, *deliveryQueue]] // a copy of subs for other goroutines

	tls   *netx.TLSConn // nil without TLS; only tr reads and writes it
	proxy proxyRole

	queries          queryReplies
	certificateWaits bool        // see applyCertificate
	changesUsers     atomic.Bool // its command waits for a change of the shared users, and gets the reply in any case

	addr, laddr string
	created     time.Time
	active      int64 // the time of the last input or delayed write, in ns since the start
	lastCmd     *command.Spec

	parser resp.Parser
	in     []byte       // input not yet executed; nil when there is none
	inBuf  arena.Buffer // the memory of in, unless that is on the Go heap; see input.go
	out    sendq.Queue  // replies not yet taken by the transport
	held   held         // replies that follow out and wait at the reply barrier
	later  []byte       // pushes that wait for the reply of an offloaded command
	weight weight       // its share of the client memory accounting

	parked    parking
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

	multi      []queued
	multiSz    int          // bytes of the queued commands
	queueDB    int          // the database that is selected after them
	queue      *queueBuffer // holds the first of them; nil while there are none
	watch      watchState
	subs       *pubsub.Member[*conn, *deliveryQueue] // nil until its first subscription
	deliveries *deliveryQueue                        // where its pub/sub messages wait; set together with subs
	pieces     int32                                 // used by deliveries to count what it has yet to receive
	track      trackState
	wrote      int64                 // the replication offset after its last write
	replconf   *replication.Replconf // the options it sent with REPLCONF, or nil
	replica    *primary.Replica      // the replica on this connection, or nil
	imports    *transfer.Import      // the slot import on this connection, or nil

	netIn, netOut, commands int64
	frozen                  *clientView // what CLIENT LIST shows during parkOffload
}

// A parked connection is no longer read once it has parkedInput bytes of input, or waitingInput during
// a pause. A blocked client is always read: its disconnect is visible only after all its input, and it
// must not be served after that.
const (
	parkedInput  = 64 << 10
	waitingInput = 1 << 20
)

// reads reports whether more input may be read from the connection.
func (c *conn) reads() bool {
	switch c.parked {
	case notParked, parkBlocked:
		return true
	case parkPause:
		return len(c.in) < waitingInput
	}
	return len(c.in) < parkedInput
}

// feed passes newly read bytes to the connection and runs the complete commands. data may be the
// loop's read buffer, so feed copies what cannot run yet.
func (w *worker) feed(c *conn, data []byte) {
	c.active = w.tick() // the read does not count toward the next command's duration
	if c.proxy.link != nil {
		c.proxy.link.receive(w, data)
		return
	}
	w.meter.countInput(c, len(data))
	if c.closing { // discard the input: the client may finish writing before it reads its last replies
		return
	}
	if c.parked != notParked {
		w.keep(c, data)
		w.checkQuery(c)
		return
	}
	if len(c.in) == 0 {
		n := w.process(c, data)
		if n < len(data) && !c.closing {
			w.keep(c, data[n:])
		}
	} else {
		w.keep(c, data)
		w.pump(c)
	}
	w.checkQuery(c)
}

// checkQuery closes a client whose unfinished command and queued transaction
// together exceed the query buffer limit, as Redis does.
func (w *worker) checkQuery(c *conn) {
	// A parked connection may belong to a pooled worker.
	if c.parked != notParked && c.parked != parkBlocked || c.closing || c.Has(command.ClientImports) {
		return
	}
	if int64(max(len(c.in)+c.multiSz, c.proxy.usage().Input)) <= w.s.lim.queryBuffer.Load() {
		return
	}
	w.s.log.Warning("Closing client that reached max query buffer length: %s", c.view(w.s).String())
	w.s.counters.queryDisconnects.Add(1)
	w.hangUp(c)
}

// inputEnds handles a client that has closed its side. The commands it has sent are still executed and
// answered, but a paused or blocked client is disconnected.
func (w *worker) inputEnds(c *conn) {
	c.ended = true
	if c.parked == parkOffload {
		w.s.net.fanout.Disconnected(c.ID)
	}
	if c.parked == parkPause || c.parked == parkBlocked {
		w.hangUp(c)
	}
}

// over reports whether the connection is ready to be closed.
func (c *conn) over() bool {
	return c.unread() == 0 && c.parked != parkOffload && (c.closing || c.ended && c.parked == notParked)
}

// unread returns the number of reply bytes that have not been sent yet.
func (c *conn) unread() int { return c.out.Len() + c.held.size }

// pump runs the commands in c.in and moves the remaining input to its front.
func (w *worker) pump(c *conn) {
	for {
		had := len(c.in)
		n := w.process(c, c.in)
		more := len(c.in) > had // input arrived during callOutside
		switch {
		case n >= len(c.in):
			w.moveInput(c, nil, 0)
		case c.parked != notParked && len(c.in)-n > parkedInput:
			c.in = c.in[n:] // copying it after each blocking command would take quadratic time
		case n > 0 && oversized(max(cap(c.in), c.inBuf.Len()), max(len(c.in)-n, c.parser.Need())):
			w.moveInput(c, c.in[n:], len(c.in)-n)
		case n > 0:
			c.in = c.in[:copy(c.in, c.in[n:])]
		}
		if !more || c.parked != notParked || c.closing {
			return
		}
	}
}

// resume continues a parked connection.
func (w *worker) resume(c *conn) {
	if c.closed {
		return
	}
	c.parked = notParked
	w.s.ks.Resume(&c.waiter, func() {
		if len(c.in) > 0 && !c.closing {
			w.pump(c)
		}
	})
}

// process runs the commands in data until none is left, or the connection is parked or closed. It
// returns the number of bytes consumed. That excludes a command that could not start, which is parsed
// again when the connection resumes.
func (w *worker) process(c *conn, data []byte) (consumed int) {
	w.current, w.cx.Backlog = c, nil
	w.beginReplies(c)
	if c.held.n == 0 {
		c.aofFailures = w.s.aof.Failures()
	}
	owner, began := c.scope.quota.Tenant(), w.last
	turnEnd := w.l.tenantTurns().Deadline(owner, began)
	fence := c.held.reads.begin(&w.s.repl)
	for consumed < len(data) && !c.closing && !c.killed.Load() {
		if w.last >= turnEnd {
			c.parked = parkThrottled
			w.l.tenantTurns().Wait(owner, c)
			break
		}
		if c.scope.quota.Owes(w.last) {
			if delay := c.scope.quota.Delay(w.tick()); delay > 0 {
				c.parked = parkThrottled
				postAfter(delay, c.owner, message{kind: messageUnthrottle, c: c})
				break
			}
		}
		args, n, err := c.parser.Next(data[consumed:], w.args[:0], c.limits())
		w.args = args[:0]
		if err != nil {
			w.protocolError(c, err)
			consumed = len(data)
			break
		}
		if n == 0 {
			break
		}
		if len(args) == 0 {
			consumed += n
			if c.replica != nil {
				w.s.repl.primary.Heard(c.replica)
			}
			continue
		}
		if fence.queued && consumed+n > fence.passed && w.s.specs.readsReplica(&c.Client, w.s.lookUp(args), args) {
			// A busy script may hold up the queue for ever, so the read gets BUSY at once.
			const silenced = command.ClientReplyOff | command.ClientReplySkip
			var busy <-chan struct{}
			spec := w.s.lookUp(args)
			mayReject := spec != nil && c.Flags&silenced == 0
			if mayReject {
				busy = c.scope.busySignal(spec)
			}
			if mayReject && c.scope.getsBusy() {
				w.w.Proto = c.Proto
				w.reject(c, spec, cmp.Or(c.loginRefusal(spec), c.scope.busyReply()))
				consumed += n
				continue
			}
			fence.passed = len(data)
			c.parked = parkThrottled
			w.s.repl.resumeAfterQueue(c.owner, message{kind: messageUnthrottle, c: c}, busy)
			break
		}
		w.w.Proto = c.Proto
		slowed := owner.AwaitsReplicas(w.last)
		if slowed && mayWrite(w.s.lookUp(args), c.multi) {
			if c.proxy.pipe.clientLeft() { // as in a pause: it may have sent newer commands on another connection
				c.closing = true
				break
			}
			c.parked = parkThrottled
			owner.Stats.Throttled.Add(1)
			postAfter(tenant.WriteRetry, c.owner, message{kind: messageUnthrottle, c: c})
			break
		}
		large := n >= largeRequest && c.scope.quota.Joined()
		var logRequest func()
		if w.s.obs.latency.IsLargeRequest(n) {
			logRequest = w.s.obs.latency.LargeRequest(w.s.lookUp(args), args, n, c.addr, c.Name)
		} else if consumed+n < len(data) && !large && !slowed && !fence.queued && w.collect(c, data, args, consumed+n) {
			var stop bool
			consumed, stop = w.runBatch(c, consumed)
			if stop || w.full(c) {
				break
			}
			w.x.Yield()
			continue
		}
		w.mark = len(w.w.Buf) // eviction may advance it
		w.handOff.unparsed = data[consumed+n:]
		var v verdict
		if large {
			v = w.executeLarge(c, args, n, logRequest)
		} else {
			v = w.execute(c, args)
		}
		w.handOff.unparsed = nil
		if w.handOff.done {
			w.finishHandOff(c, args, v)
		}
		if v == setAside {
			w.w.Buf = w.w.Buf[:w.mark]
			break
		}
		if logRequest != nil {
			logRequest()
		}
		consumed += n
		// An offloaded command is charged with its reply. The proxy's control commands are free.
		if c.parked != parkOffload && c.scope.quota.Joined() && !bytes.HasPrefix(args[0], []byte("@")) {
			c.scope.quota.Charge(1, w.last)
		}
		if c.parked != notParked { // offloaded or blocked; the reply comes later
			break
		}
		if c.Flags&(command.ClientReplyOff|command.ClientReplySkip|command.ClientReplySkipNext|command.ClientAsking|command.ClientCaching|command.ClientCloseAfterReply) != 0 {
			w.afterReply(c, w.mark)
			c.closing = c.closing || c.Has(command.ClientCloseAfterReply)
		}
		w.ownPushes()
		if w.full(c) {
			break
		}
		w.x.Yield()
	}
	c.held.reads.end(fence, consumed)
	w.ownPushes() // a command without a reply may have left pushes, which the next client must not get
	w.current = nil
	w.announce()
	w.flush(c)
	w.repl.needs.exactFor = nil
	if owner != nil {
		w.l.tenantTurns().Spend(owner, began, w.last)
	}
	if cap(w.args)+cap(w.batch.args) > keptArgs {
		w.args, w.batch.args = nil, nil
	}
	return consumed
}

// keptArgs is the largest capacity for arguments that a worker keeps between reads.
const keptArgs = 4096

// afterReply applies CLIENT REPLY to the reply that begins at mark, and ends the effect of ASKING and CLIENT CACHING.
func (w *worker) afterReply(c *conn, mark int) {
	if c.Flags&(command.ClientReplyOff|command.ClientReplySkip) != 0 {
		w.w.Buf = w.w.Buf[:mark]
	}
	c.Flags &^= command.ClientReplySkip
	if c.Flags&command.ClientReplySkipNext != 0 {
		c.Flags = c.Flags&^command.ClientReplySkipNext | command.ClientReplySkip
	}
	if c.Flags&command.ClientMulti == 0 && (c.lastCmd == nil || c.lastCmd.Name != "asking") {
		c.Flags &^= command.ClientAsking
	} else if c.Has(command.ClientRelayed) {
		return // the proxy may put both before one command
	}
	if c.Flags&command.ClientMulti == 0 && (c.lastCmd == nil || rootName(c.lastCmd) != "client") {
		c.Flags &^= command.ClientCaching
	}
}

// protocolError sends an error and closes the connection, because the input that follows cannot be parsed.
func (w *worker) protocolError(c *conn, err error) {
	w.s.log.Verbose("%v from client: %s", err, c.view(w.s).String())
	if !c.Has(command.ClientReplyOff | command.ClientReplySkip) {
		w.w.Error("ERR " + err.Error())
	}
	w.countError("ERR")
	c.closing = true
}

// deliver handles a message for one connection. The connection's owner calls it.
func (w *worker) deliver(m message) {
	c := m.c
	switch m.kind {
	case messageResume:
		if c.parked == parkSlot || c.parked == parkPause || c.parked == parkCrowded {
			w.resume(c)
		}
	case messageReadBusy:
		c.held.reads = readFence{} // if the script has ended, the read waits again
		w.resume(c)
	case messageUnthrottle:
		w.resume(c)
	case messageReplies:
		w.replied(c, m.data, m.needs)
	case messageBlocked:
		if c.block.Load() == m.wait { // otherwise it has been served already
			c.frozen, c.parked = nil, parkBlocked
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
	c.closing = c.closing || c.Has(command.ClientCloseAfterReply)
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
	if c.scope.forwarded && c.proxy.outlastsTimeout(c.Has(command.ClientAuthenticated)) {
		return false
	}
	if limit := w.s.lim.idle.Load(); limit > 0 && !w.s.life.cronPaused.Load() && !c.Has(command.ClientPubSub|command.ClientMonitor|command.ClientReplica|command.ClientImports) && w.last-c.active > limit*int64(time.Second) {
		w.s.log.Verbose("Closing idle client")
		w.hangUp(c)
		return true
	}
	return false
}

// limits returns the parser's limits. They are tight before authentication, and lifted for writes that
// a primary has accepted.
func (c *conn) limits() *resp.Limits {
	if c.Has(command.ClientPrimary | command.ClientImports) {
		return &primaryLimits
	}
	if c.Has(command.ClientAuthenticated) {
		return c.s.lim.authenticated.Load()
	}
	return &c.s.lim.anonymous
}
