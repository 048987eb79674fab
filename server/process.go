package server

import (
	"bytes"

	"clusternode/internal/command/core"
	"clusternode/internal/sys/bufpool"
	"clusternode/internal/tenant"
)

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

// process runs the commands in data until none is left, or the connection is parked or closed. It
// returns the number of bytes consumed. That excludes a command that could not start, which is parsed
// again when the connection resumes.
func (w *worker) process(c *conn, data []byte) (consumed int) {
	pass := w.beginPass(c, len(data))
	for stop := false; !stop && consumed < len(data) && !c.closing && !c.killed.Load(); {
		if w.throttleClient(c, &pass) {
			break
		}
		args, n := w.parse(c, data[consumed:])
		end := consumed + n
		if len(args) == 0 {
			consumed = end
			stop = n == 0 // the next command is incomplete
			continue
		}
		w.w.Proto = c.Proto
		switch outcome := w.throttleCommand(c, &pass, args, end); {
		case outcome == throttled:
			stop = true
		case outcome == refusedBusy:
			consumed = end
		case outcome == unthrottled && end < len(data) && !w.isLarge(c, n) && w.collect(c, data, args, end):
			consumed, stop = w.runBatch(c, consumed)
			stop = stop || w.stopsAfterReply(c)
		case w.runSingle(c, args, n, data[end:]) == setAside:
			stop = true
		default:
			consumed = end
			stop = c.parked != notParked || w.stopsAfterReply(c)
		}
	}
	w.endPass(c, &pass, consumed)
	return consumed
}

// inputPass is the state of one call of process.
type inputPass struct {
	length  int            // of the input, in bytes
	tenant  *tenant.Tenant // the client's tenant, or nil
	began   int64          // the worker's clock at the start
	turnEnd int64          // the time at which the tenant's turn on this event loop ends
	fence   readFence
}

// beginPass makes c the worker's current connection.
func (w *worker) beginPass(c *conn, length int) inputPass {
	w.current = c
	w.cx.Backlog = nil
	w.beginReplies(c)
	if c.held.n == 0 {
		c.aofFailures = w.s.aof.Failures()
	}
	t := c.scope.quota.Tenant()
	return inputPass{
		length: length, tenant: t, began: w.last,
		turnEnd: w.l.tenantTurns().Deadline(t, w.last),
		fence:   c.held.reads.begin(&w.s.repl),
	}
}

// endPass sends the replies of a pass, and charges its time to the tenant.
func (w *worker) endPass(c *conn, p *inputPass, consumed int) {
	c.held.reads.end(p.fence, consumed)
	w.ownPushes() // a command without a reply may have left pushes, which the next client must not get
	w.current = nil
	w.announce()
	w.flush(c)
	w.repl.needs.exactFor = nil
	if p.tenant != nil {
		w.l.tenantTurns().Spend(p.tenant, p.began, w.last)
	}
	if cap(w.args) > keptArgs {
		longArgs.Put(w.args)
		w.args = nil
	}
	if cap(w.batch.args) > keptArgs {
		w.batch.args = nil
	}
}

// parse reads the first command of data, which has n bytes. It returns no arguments for an empty line, for an
// incomplete command (n is 0), and for a protocol error, which consumes all data and closes the connection.
func (w *worker) parse(c *conn, data []byte) (args [][]byte, n int) {
	if count := c.parser.Arguments() + c.parser.Missing(); count > keptArgs && count < len(data)/len("$0\r\n\r\n") {
		w.args = longArgs.Spare(w.args[:0], count)
	}
	args, n, err := c.parser.Next(data, w.args[:0], c.limits())
	w.args = args[:0]
	switch {
	case err != nil:
		w.protocolError(c, err)
		return nil, len(data)
	case n == 0:
		return nil, 0
	case len(args) == 0 && c.replica != nil: // a replica sends empty lines while it loads
		w.s.repl.primary.Heard(c.replica)
	}
	return args, n
}

// isLarge reports whether a request of n bytes is logged or accounted for by itself, and so cannot start a batch.
func (w *worker) isLarge(c *conn, n int) bool {
	return w.s.obs.latency.IsLargeRequest(n) || c.sendsLargeTenantRequest(n)
}

func (c *conn) sendsLargeTenantRequest(n int) bool {
	return n >= largeRequest && c.scope.quota.Joined()
}

// runSingle runs one command of n bytes outside a batch. unparsed is the input after it.
func (w *worker) runSingle(c *conn, args [][]byte, n int, unparsed []byte) (v verdict) {
	var logRequest func()
	if w.s.obs.latency.IsLargeRequest(n) {
		logRequest = w.s.obs.latency.LargeRequest(w.s.lookUp(args), args, n, c.addr, c.Name)
	}
	w.mark = len(w.w.Buf) // eviction may advance it
	w.handOff.unparsed = unparsed
	if c.sendsLargeTenantRequest(n) {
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
		return v
	}
	if logRequest != nil {
		logRequest()
	}
	// An offloaded command is charged with its reply. The proxy's control commands are free.
	if !c.offloaded() && c.scope.quota.Joined() && !bytes.HasPrefix(args[0], []byte("@")) {
		c.scope.quota.Charge(1, w.last)
	}
	if c.parked != notParked { // the command is offloaded or blocked, and replies later
		return v
	}
	if c.Has(oneCommandFlags) {
		w.afterReply(c, w.mark)
		c.closing = c.closing || c.Has(core.ClientCloseAfterReply)
	}
	w.ownPushes()
	return v
}

// oneCommandFlags are the client flags that need attention after each command.
const oneCommandFlags = core.ClientReplyOff | core.ClientReplySkip | core.ClientReplySkipNext | core.ClientAsking |
	core.ClientCaching | core.ClientCloseAfterReply

// stopsAfterReply reports whether the client's commands must stop after a command or a batch. Otherwise it lets a
// waiting global lock through before the next one.
func (w *worker) stopsAfterReply(c *conn) bool {
	if w.applyBackpressure(c) || w.flushIfLong(c) {
		return true
	}
	w.x.Yield()
	return false
}

// keptArgs is the largest capacity for arguments that a worker keeps between reads.
const keptArgs = 4096

// longArgs has the longer lists of arguments.
var longArgs bufpool.Slices[[]byte]

// afterReply applies CLIENT REPLY to the reply that begins at mark, and ends the effect of ASKING and CLIENT CACHING.
func (w *worker) afterReply(c *conn, mark int) {
	if c.Flags&(core.ClientReplyOff|core.ClientReplySkip) != 0 {
		w.w.Buf = w.w.Buf[:mark]
	}
	c.Flags &^= core.ClientReplySkip
	if c.Flags&core.ClientReplySkipNext != 0 {
		c.Flags = c.Flags&^core.ClientReplySkipNext | core.ClientReplySkip
	}
	if c.Flags&core.ClientMulti == 0 && (c.lastCmd == nil || c.lastCmd.Name != "asking") {
		c.Flags &^= core.ClientAsking
	} else if c.Has(core.ClientRelayed) {
		return // the proxy may put both before one command
	}
	if c.Flags&core.ClientMulti == 0 && (c.lastCmd == nil || rootName(c.lastCmd) != "client") {
		c.Flags &^= core.ClientCaching
	}
}

// protocolError sends an error and closes the connection, because the input that follows cannot be parsed.
func (w *worker) protocolError(c *conn, err error) {
	w.s.log.Verbose("%v from client: %s", err, c.view(w.s).String())
	if !c.Has(core.ClientReplyOff | core.ClientReplySkip) {
		w.w.Error("ERR " + err.Error())
	}
	w.countError("ERR")
	c.closing = true
}
