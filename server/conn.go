package server

import (
	"sync/atomic"
	"time"

	"clusternode/arena"
	"clusternode/command"
	"clusternode/internal/acl"
	"clusternode/internal/commit"
	"clusternode/internal/netx"
	"clusternode/internal/netx/sendq"
	"clusternode/keyspace"
	"clusternode/migration/transfer"
	"clusternode/pubsub"
	"clusternode/replication"
	"clusternode/replication/primary"
	"clusternode/resp"
)

// transport is what a connection needs from whatever carries its bytes. The
// loop and the goroutine path implement it; tests drive a conn with a fake.
type transport interface {
	// send takes what it can of b now; what is left the connection keeps
	// until drain. It must be the next to be sent: with TLS it may be encrypted
	// already. An error means that the connection is gone.
	send(b []byte) (int, error)
	// owner is where messages for the connection go.
	owner() connOwner
	fd() int
}

// parking says why a connection's input waits.
type parking uint8

const (
	notParked   parking = iota
	parkSlot            // it waits for a slot lock or the global lock
	parkPause           // CLIENT PAUSE
	parkOffload         // its command runs on a pooled worker
	parkBlocked         // its command waits for keys
	parkCrowded         // subscribers have to get what it published first
	parkDetach          // it is a replica's now and leaves its loop
)

// conn is one client connection. It does no I/O itself. See the package
// comment for who owns its fields.
type conn struct {
	command.Client
	s     *Server
	tr    transport
	owner connOwner // tr's owner

	// Other goroutines read these when users change.
	account atomic.Pointer[acl.Account]
	member  atomic.Pointer[pubsub.Member[*conn, *deliveryQueue]] // subs

	tls *netx.TLSConn // nil without TLS; only tr reads and writes it

	certificateWaits bool        // see applyCertificate
	pinsChannels     atomic.Bool // its shard channels belong to a pinned database, not to their own slots
	changesUsers     atomic.Bool // its command waits for a change of the shared users, and gets the reply in any case

	addr, laddr string
	created     time.Time
	active      int64 // last input, or output taken late, ns since s.start
	lastCmd     *command.Spec

	parser resp.Parser
	in     []byte       // input not yet executed; nil when there is none
	inBuf  arena.Buffer // the memory of in, unless that is on the Go heap; see input.go
	out    sendq.Queue  // replies not yet taken by the transport
	held   held         // behind those: replies that wait at the barrier
	later  []byte       // messages that wait for the reply of an offloaded command
	weight weight       // what it counts for in the memory accounting

	parked     parking
	waiter     keyspace.Waiter          // while it waits for a slot lock
	block      atomic.Pointer[blocking] // while its command waits for keys
	closing    bool                     // no more commands; the transport closes it
	ended      bool                     // the client sends no more; it may still read
	closed     bool
	killed     atomic.Bool // CLIENT KILL hung up
	readPaused bool
	softSince  int64 // when out first exceeded the soft limit, ns; 0: it does not

	outputDropped bool        // replies were discarded, so no later one may be sent
	losses        uint32      // commit.Tracker.Losses() when its last commands began
	commitTimer   atomic.Bool // see watchCommit
	aofFailures   uint32      // aof.Failures() when its pending commands began

	multi      []queued
	multiSz    int          // bytes of the queued commands
	queueDB    int          // the database that is selected after them
	queue      *queueBuffer // holds the first of them; nil while there are none
	watch      watchState
	subs       *pubsub.Member[*conn, *deliveryQueue] // nil until it subscribes first, as is deliveries
	deliveries *deliveryQueue                        // where messages for it wait
	pieces     int32                                 // scratch of the delivery queue: what it gets still
	track      trackState
	wrote      int64                 // the stream's offset behind its last write
	replconf   *replication.Replconf // what it said by REPLCONF; nil: nothing
	replica    *primary.Replica      // who follows the node on it; nil: nobody
	imports    *transfer.Import      // which slots come over it; nil: none

	netIn, netOut, commands int64
	frozen                  *clientView // while parkOffload: what CLIENT LIST shows
}

// parkedInput is the input, in bytes, with which a set-aside connection is not read any
// more; waitingInput while it is paused. A blocked client is always read: its disconnect
// shows only behind all that it has sent, and it must not be served after that.
const (
	parkedInput  = 64 << 10
	waitingInput = 1 << 20
)

// reads reports whether the connection may get more input.
func (c *conn) reads() bool {
	switch c.parked {
	case notParked, parkBlocked:
		return true
	case parkPause:
		return len(c.in) < waitingInput
	}
	return len(c.in) < parkedInput
}

// feed hands newly read bytes to the connection and runs what is complete.
// data may be the loop's read buffer: what cannot run yet is copied.
func (w *worker) feed(c *conn, data []byte) {
	c.active = w.tick() // reading is not the next command's time
	w.meter.countInput(c, len(data))
	if c.closing { // the client may not read its last replies before it has written everything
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

// fed is feed for n bytes that were read straight into c.in.
func (w *worker) fed(c *conn, n int) {
	c.active = w.tick()
	w.meter.countInput(c, n)
	w.pump(c)
	w.checkQuery(c)
}

// checkQuery closes a client whose unfinished command and queued transaction
// together exceed the query buffer limit, as Redis does.
func (w *worker) checkQuery(c *conn) {
	// A connection that is set aside may belong to a pooled worker.
	if c.parked != notParked && c.parked != parkBlocked || c.closing || c.Has(command.ClientImports) || int64(len(c.in)+c.multiSz) <= w.s.lim.queryBuffer.Load() {
		return
	}
	w.s.log.Warning("Closing client that reached max query buffer length: %s", c.view(w.s).String())
	w.s.counters.queryDisconnects.Add(1)
	w.hangUp(c)
}

// inputEnds is for a client that closed its side: what it has sent is still
// executed and answered. One that CLIENT PAUSE holds back, or that waits for
// keys, is let go.
func (w *worker) inputEnds(c *conn) {
	c.ended = true
	if c.parked == parkPause || c.parked == parkBlocked {
		w.hangUp(c)
	}
}

// over reports that nothing is left to do but to close.
func (c *conn) over() bool {
	return c.unread() == 0 && c.parked != parkOffload && (c.closing || c.ended && c.parked == notParked)
}

// unread is how many bytes of replies the client has not got yet.
func (c *conn) unread() int { return c.out.Len() + c.held.size }

// pump runs what c.in holds and moves the rest to its front.
func (w *worker) pump(c *conn) {
	for {
		had := len(c.in)
		n := w.process(c, c.in)
		more := len(c.in) > had // it came during a command that callOutside ran
		switch {
		case n >= len(c.in):
			w.moveInput(c, nil, 0)
		case c.parked != notParked && len(c.in)-n > parkedInput:
			c.in = c.in[n:] // copying it after each blocking command would take quadratic time
		case n > 0 && c.oversized(len(c.in)-n):
			w.moveInput(c, c.in[n:], len(c.in)-n)
		case n > 0:
			c.in = c.in[:copy(c.in, c.in[n:])]
		}
		if !more || c.parked != notParked || c.closing {
			return
		}
	}
}

// resume continues a connection whose reason to wait has gone.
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

// process runs the commands in data until it is used up, the connection is
// set aside, or it closes. It returns how many bytes were consumed; a command
// that was set aside is not: it is parsed again when the connection resumes.
func (w *worker) process(c *conn, data []byte) (consumed int) {
	w.current = c
	w.beginReplies(c)
	if c.held.n == 0 {
		c.aofFailures = w.s.aof.Failures()
	}
	for consumed < len(data) && !c.closing && !c.killed.Load() {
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
		w.w.Proto = c.Proto
		var logRequest func()
		if w.s.obs.latency.IsLargeRequest(n) {
			logRequest = w.s.obs.latency.LargeRequest(w.s.resolve(args), args, n, c.addr, c.Name)
		} else if consumed+n < len(data) && w.collect(c, data, args, consumed+n) {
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
		v := w.execute(c, args)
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
		if c.parked != notParked { // offloaded, or waiting for keys: the reply comes later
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
	w.ownPushes() // of a command that has no reply yet; the worker's next client must not get them
	w.current = nil
	w.announce()
	w.flush(c)
	w.repl.needs.exactFor = nil
	if cap(w.args)+cap(w.batch.args) > keptArgs {
		w.args, w.batch.args = nil, nil
	}
	return consumed
}

// keptArgs is how many arguments of one command a worker keeps room for.
const keptArgs = 4096

// afterReply applies CLIENT REPLY to what the last command wrote from mark on,
// and lets ASKING and CLIENT CACHING lapse.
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
	}
	if c.Flags&command.ClientMulti == 0 && (c.lastCmd == nil || rootName(c.lastCmd) != "client") {
		c.Flags &^= command.ClientCaching
	}
}

// protocolError replies and closes: nothing after garbage can be understood.
func (w *worker) protocolError(c *conn, err error) {
	w.s.log.Verbose("%v from client: %s", err, c.view(w.s).String())
	if !c.Has(command.ClientReplyOff | command.ClientReplySkip) {
		w.w.Error("ERR " + err.Error())
	}
	w.countError("ERR")
	c.closing = true
}

// deliver hands a message for one connection to it; its owner calls it.
func (w *worker) deliver(m message) {
	c := m.c
	switch m.kind {
	case messageResume:
		if c.parked == parkSlot || c.parked == parkPause || c.parked == parkCrowded {
			w.resume(c)
		}
	case messageReplies:
		w.replied(c, m.data)
	case messageBlocked:
		if c.block.Load() == m.wait { // else it was served already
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
	case messageEvict:
		w.evictClient(c)
	}
}

// replied takes the replies of an offloaded command and goes on.
func (w *worker) replied(c *conn, reply []byte) {
	c.frozen = nil
	c.closing = c.closing || c.Has(command.ClientCloseAfterReply)
	if len(w.w.Buf) == 0 && len(reply) > cap(w.w.Buf) {
		w.w.Buf = reply
	} else {
		w.w.Buf = append(w.w.Buf, reply...)
	}
	if len(c.later) == 0 && c.lastCmd != nil && !w.s.specs.concernsData(c.lastCmd) {
		w.repl.needs.exactFor, w.repl.needs.offset = c, commit.Unknown
	}
	w.takeLater(c)
	w.flush(c)
	w.repl.needs.exactFor = nil
	w.resume(c)
}

// hangUp closes the connection without sending what is left.
func (w *worker) hangUp(c *conn) {
	c.closing = true
	w.s.clients.dropOut(c)
}

// review looks after a connection that may be idle. It reports whether
// something changed.
func (w *worker) review(c *conn) bool {
	if c.softSince > 0 {
		if w.checkOutput(c); c.outputDropped {
			return true
		}
	}
	if w.closeIfUncommitted(c) {
		return true
	}
	w.shrinkIdleInput(c)
	if c.parked != notParked || c.held.n > 0 {
		return false
	}
	if limit := w.s.lim.idle.Load(); limit > 0 && !w.s.life.cronPaused.Load() && !c.Has(command.ClientPubSub|command.ClientMonitor|command.ClientReplica|command.ClientImports|command.ClientProxied) && w.last-c.active > limit*int64(time.Second) {
		w.s.log.Verbose("Closing idle client")
		w.hangUp(c)
		return true
	}
	return false
}

// limits are the parser's limits: tight ones before authentication, and none for writes that a primary has accepted.
func (c *conn) limits() *resp.Limits {
	if c.Has(command.ClientPrimary | command.ClientImports) {
		return &primaryLimits
	}
	if c.Has(command.ClientAuthenticated) {
		return c.s.lim.authenticated.Load()
	}
	return &c.s.lim.anonymous
}
