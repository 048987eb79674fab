package server

import (
	"bytes"
	"context"
	"errors"
	"math"
	"net"
	"sync"
	"time"

	"clusternode/internal/command/core"
	"clusternode/internal/sys/bufpool"
	"clusternode/keyspace"
	"clusternode/replication/replica"
	"clusternode/resp"
)

// This file applies a replication stream: that of the node's primary, or an AOF (aof_load.go). It parses and locks by
// itself, and shares the stages resolve, run and record with clients. Its scope turns off routing and permissions for
// the commands that it passes to execute.
//
// A replica appends the received bytes to its own stream before it unlocks their slots, so the data and the offset
// always match under the global lock. The offset is never inside a command or a transaction. After a lost connection,
// the replica asks for an incomplete one again.

// applier applies the commands of one connection to the primary, or of one file. Its goroutine owns all fields.
type applier struct {
	*replica.Input
	s *Server
	k *stream // the connection, as CLIENT LIST and KILL know it

	worker *worker // while commands run
	block  block

	unknown   string // the error of a command in a file that does not exist here
	noDB      bool   // a command in a file needs a database that the cluster node does not have
	otherSlot bool   // or moves a key to a database that was not pinned then
	newer     bool   // a newer Redis or Valkey has written the file, so it may have unknown options
	refused   string // says which command in another server's file has failed
}

// primaryLimits are the parser's limits for the primary, the AOF and the source of a slot migration.
var primaryLimits = resp.AuthenticatedLimits(math.MaxInt / 2) // an offset plus a length must not overflow

// newApplierConn registers the connection under which an applier runs its commands. They begin in database db.
func (s *Server) newApplierConn(nc net.Conn, addr, laddr string, db int) *stream {
	k := &stream{nc: nc, bell: make(chan struct{}, 1), done: make(chan struct{})}
	k.room = sync.NewCond(&k.mu)
	k.box.Ring = func() { s.tasks.Go(k.readMessages) }
	k.mu.Lock() // messages can reach it as soon as it is registered
	defer k.mu.Unlock()
	s.initConn(&k.conn, k, &listener{Network: "tcp"}, addr, laddr)
	k.Flags |= core.ClientAuthenticated | core.ClientPrimary
	k.setScope(&superuser)
	k.User, k.DB = "(superuser)", db
	k.show()
	s.counters.Clients.Add(1)
	return k
}

// newApplier returns an applier for a connection to the primary, which CLIENT LIST shows.
func (s *Server) newApplier(in *replica.Input, nc net.Conn) *applier {
	k := s.newApplierConn(nc, nc.RemoteAddr().String(), nc.LocalAddr().String(), max(s.repl.Stream.DB(), 0))
	if !s.net.streams.add(k) {
		nc.Close()
	}
	return &applier{Input: in, s: s, k: k}
}

// Close ends the connection.
func (a *applier) Close() {
	a.s.net.streams.remove(a.k)
	a.k.box.Close()
	a.k.mu.Lock()
	a.k.finish()
	a.k.mu.Unlock()
	a.s.counters.Clients.Add(-1)
	a.ClearUnapplied()
}

// Need is the length that the incomplete command or block is known to have.
func (a *applier) Need() int { return a.k.parser.Need() + a.block.size + a.block.parse.Need() }

// replay runs complete commands from a file. It keeps a copy of an incomplete block for the next call.
func (a *applier) replay(commands []byte) error {
	borrowed := len(a.Buf) == 0
	if borrowed {
		a.Buf = commands
	} else {
		a.Buf = bufpool.Append(a.Buf, commands)
	}
	_, err := a.Apply(0)
	if used := a.Buf; borrowed || a.Parsed > 0 {
		a.Buf = bytes.Clone(used[a.Parsed:])
		if !borrowed {
			bufpool.Drain(used, func([]byte) {}) // the next block may come before a garbage collection
		}
	}
	a.Done, a.Ran, a.Parsed = 0, 0, 0
	return err
}

// Apply runs the complete commands in the buffer, of which n bytes are new. again means that a pause has stopped it early.
func (a *applier) Apply(n int) (again bool, err error) {
	k := a.k
	k.mu.Lock() // before the keyspace is entered, as in stream.drive
	defer k.mu.Unlock()
	a.s.pool.use(func(w *worker) {
		a.worker, w.repl.applier, w.current = w, a, &k.conn
		k.active = w.last
		changes := w.meter.keys.Dirty
		if n > 0 {
			w.meter.countInput(&k.conn, n)
		}
		for a.Parsed < len(a.Buf) && !again && !k.closed {
			more := false
			more, err = a.step()
			if w.x.Pinned() {
				unpinForGate(w.x)
			}
			if !more || err != nil {
				break
			}
			w.w.Buf = w.w.Buf[:0]
			w.x.Yield()
			again = a.FromPrimary() && a.s.pause.Until.Load() != 0 && !k.Has(core.ClientMulti)
		}
		if k.closed && err == nil {
			err = replica.ErrHalted
		}
		if w.meter.keys.Dirty != changes {
			a.NoteWrite()
		}
		a.PublishUnapplied()
		k.show()
		a.worker, w.repl.applier, w.current = nil, nil, nil
	})
	return again && err == nil, err
}

// step runs the next command or batch. more is false if the buffer has no complete command.
func (a *applier) step() (more bool, err error) {
	if a.Over() {
		return false, replica.ErrHalted
	}
	w, c := a.worker, &a.k.conn
	args, n, err := c.parser.Next(a.Buf[a.Parsed:], w.args[:0], &primaryLimits)
	w.args = args[:0]
	if err == nil && len(args) > 0 && a.Buf[a.Parsed] != '*' {
		err = errors.New("an inline command")
	}
	end := a.Parsed + n
	switch {
	case err != nil:
		return false, a.garbage(err)
	case n == 0:
		return false, nil
	case len(args) == 0: // a newline: the primary is alive
		a.Parsed = end
		a.endCommand()
		return true, nil
	case !a.Mark(args[0]):
		return false, nil
	}
	w.w.Proto = c.Proto
	if end < len(a.Buf) && w.collect(c, a.Buf, args, end) && a.markBatch() {
		return true, a.runBatch()
	}
	before := a.Parsed
	err = a.runOne(args, end)
	return a.Parsed > before, err
}

// pinIfLong pins the worker for the rest of the step if the bound command is slow. A request for the global lock
// would otherwise stop the whole node until the command ends. The command's slots are locked.
func (a *applier) pinIfLong(spec *core.Spec) {
	w, c := a.worker, &a.k.conn
	if w.inGate || w.x.Pinned() || spec.Lock != core.LockKeys || spec.Blocks || queues(&c.Client, spec) {
		return
	}
	if w.isLong(c, spec) {
		w.x.Pin()
	}
}

// gateTurn limits how long the applier waits for requests for the global lock, which a client's script may delay.
const gateTurn = 100 * time.Millisecond

// unpinForGate unpins an executor, and lets waiting requests for the global lock go ahead of its next long command.
func unpinForGate(x *keyspace.Executor) {
	ctx, cancel := context.WithTimeout(context.Background(), gateTurn)
	defer cancel()
	x.Unpin()
	x.PinAfterGate(ctx.Done())
	x.Unpin()
}

// markBatch calls Mark for the collected commands, and reports whether all can run.
func (a *applier) markBatch() bool {
	b := &a.worker.batch
	for i := range b.n {
		if !a.Mark(b.steps[i].args[0]) {
			return false
		}
	}
	return true
}

// runOne runs the command that ends at offset end, or the block that it begins. It leaves an incomplete block in the input.
func (a *applier) runOne(args [][]byte, end int) error {
	w, c := a.worker, &a.k.conn
	spec, _ := resolve(w.s.env.Table, &c.Client, args)
	isMulti := spec != nil && spec.Name == "multi" && len(args) == 1
	if isMulti && !c.Has(core.ClientMulti) {
		switch a.block.scan(a.Input, end, &w.s.env, &c.Client) {
		case blockIncomplete:
			return nil
		case blockComplete:
			return a.runBlock(spec, args, end)
		case blockMustQueue:
			a.block.reset()
		}
	}
	a.Parsed = end
	if replica.IsGetAck(args) {
		a.RequestAck()
		a.endCommand()
		return nil
	}
	if replica.IsPingWithText(args) && !c.Has(core.ClientMulti) {
		if a.FromPrimary() {
			a.s.repl.archive.Pinged(args[1])
			a.s.repl.link.Verifier().Pinged(args[1], w.x.TryExclusive)
			if a.Over() { // since it left the keyspace for the gate
				return replica.ErrHalted
			}
		}
		a.endCommand()
		return nil
	}
	if a.diskFailed(spec) {
		return replica.ErrHalted
	}
	if spec == w.s.specs.exec {
		a.Ran = end // with the whole block it enters the stream while its slots are locked
	} else if !c.Has(core.ClientMulti) && !isMulti {
		a.Ran = end
	}
	w.mark, w.w.LastError = 0, ""
	if w.execute(c, args) == setAside {
		return replica.ErrHalted
	}
	a.endCommand()
	return nil
}

// endCommand appends the parsed input to the node's own stream, unless a transaction is open.
func (a *applier) endCommand() {
	if !a.k.Has(core.ClientMulti) {
		a.Ran = a.Parsed
	}
	a.passOn()
}

// passOn appends the commands that have run to the node's own stream, unchanged. The worker still holds their slot
// locks or the global lock. For commands without keys, it has not left the keyspace since they ran.
func (a *applier) passOn() {
	if a.PassOn(a.k.DB) {
		a.worker.repl.wakes = true
	}
}

// runBatch runs the collected commands up to the first whose slot is busy. If that is the first of all, it waits for the slot.
func (a *applier) runBatch() error {
	w, c := a.worker, &a.k.conn
	steps := w.batch.steps[:w.batch.n]
	if a.diskFailed(steps[0].spec) {
		return replica.ErrHalted
	}
	timeEach := w.beginBatch(c, steps) // this never leaves the keyspace, so replication cannot stop meanwhile
	ran := 0
	for ; ran < len(steps) && steps[ran].locked; ran++ {
		st := &steps[ran]
		w.bindStep(&c.Client, st)
		if st.spec != steps[w.batch.run.from].spec || timeEach {
			w.endRun(c, ran)
			w.beginRun(ran)
		}
		a.runBound(st.spec, st.args)
		if len(w.cx.Ready) > 0 {
			w.serveReady()
		}
		a.Parsed, a.Ran = st.end, st.end
	}
	w.endRun(c, ran)
	w.unlockSteps(steps)
	w.serveDeferred(c)
	if ran == 0 {
		return a.runOne(steps[0].args, steps[0].end)
	}
	return nil
}

// runBound runs the bound command, whose slots are locked. It discards the previous reply.
func (a *applier) runBound(spec *core.Spec, args [][]byte) {
	w, c := a.worker, &a.k.conn
	w.w.Buf, w.mark = w.w.Buf[:0], 0
	c.lastCmd = spec
	a.pinIfLong(spec)
	w.cx.BindParts()
	w.run(c, spec, args)
}

// halted reports whether replication was stopped while the worker waited for a lock. The current command must not run
// then, and does not enter the node's stream.
func (a *applier) halted() bool {
	if !a.Over() {
		return false
	}
	a.Ran = a.Done
	return true
}

// diskFailed applies replica-ignore-disk-write-errors to a command. It reports whether the node exits instead of running it.
func (a *applier) diskFailed(spec *core.Spec) (end bool) {
	if denial(a.s.denials.Load())&denyDisk == 0 || spec == nil || !spec.Is(core.Write) && spec != a.s.specs.exec {
		return false
	}
	err := a.DiskFailed()
	if err != nil {
		a.s.fail(err)
	}
	return err != nil
}

// garbage logs a protocol error. The input after it cannot be parsed, and the input before it is not trusted either.
func (a *applier) garbage(err error) error {
	// Unlike Redis, leave out the query buffer: a password cannot be recognized in bytes that do not parse.
	a.s.log.Warning("Protocol error (%v) from client: %s", err, a.k.view(a.s).String())
	return replica.ErrProtocol
}

// failed handles the error of an applied command, after which the node's data may differ from the source's.
func (a *applier) failed(text string) {
	name := "<unknown>"
	spec := a.k.lastCmd
	if a.k.Has(core.ClientInExec) {
		spec = a.worker.cx.Spec
	}
	if spec != nil {
		name = spec.FullName()
	}
	if !a.FromPrimary() {
		a.failedInFile(name, text)
		return
	}
	err := a.CommandFailed(name, text)
	a.s.counters.UnexpectedErrors.Add(1)
	if err != nil {
		a.s.fail(err)
	}
}
