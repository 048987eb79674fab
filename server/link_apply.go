package server

import (
	"errors"
	"math"
	"net"
	"sync"

	"clusternode/command"
	"clusternode/replication/replica"
	"clusternode/resp"
)

// The primary's commands are run by a worker of the pool, as those of a client
// that is obeyed without question, and the bytes that they came in go into the
// node's own stream before the slots are given back: whoever stops the world finds
// data and offset that fit. The offset stands behind complete commands only, and
// behind a whole MULTI block: what a lost link leaves of one is asked for again.
// The commands of an append-only file are run in the same way (aof_load.go).

// applier runs what comes over one connection to the primary, or out of a file. Its
// goroutine owns all fields.
type applier struct {
	*replica.Input
	s *Server
	k *stream // the connection, as CLIENT LIST and KILL know it

	worker *worker // while commands run
	block  block

	unknown   string // the error of a command in a file that does not exist here
	noDB      bool   // a command in a file needs a database that the cluster node does not have
	otherSlot bool   // or moves a key to a database that was not pinned then
	refused   string // the error of a JSON command in another server's file
}

// primaryLimits are the parser's limits for the primary, the AOF and the source of a slot migration.
var primaryLimits = resp.AuthenticatedLimits(math.MaxInt / 2) // an offset plus a length must not overflow

// newApplier makes the connection to the primary one that clients can see.
func (s *Server) newApplier(in *replica.Input, nc net.Conn) *applier {
	k := &stream{nc: nc, bell: make(chan struct{}, 1), done: make(chan struct{})}
	k.room = sync.NewCond(&k.mu)
	k.box.Ring = func() { s.tasks.Go(k.readMessages) }
	k.mu.Lock() // messages can reach it as soon as it is registered
	s.initConn(&k.conn, k, &listener{Network: "tcp"}, nc.RemoteAddr().String(), nc.LocalAddr().String())
	k.Flags |= command.ClientAuthenticated | command.ClientPrimary
	k.User = "(superuser)"
	k.account.Store(&superuser)
	k.DB = max(s.repl.Stream.DB(), 0)
	k.show()
	k.mu.Unlock()
	s.counters.clients.Add(1)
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
	a.s.counters.clients.Add(-1)
	a.ClearUnapplied()
}

// Need is how many more bytes the incomplete command needs.
func (a *applier) Need() int { return a.k.parser.Need() }

// Apply runs the commands that are complete; n bytes are new. again: clients are
// paused now.
func (a *applier) Apply(n int) (again bool, err error) {
	k := a.k
	k.mu.Lock() // before the keyspace is entered, as in stream.drive
	defer k.mu.Unlock()
	a.s.pool.use(func(w *worker) {
		a.worker, w.repl.primary, w.repl.applies, w.current = w, a, true, &k.conn
		k.active = w.last
		if n > 0 {
			w.meter.countInput(&k.conn, n)
		}
		for a.Parsed < len(a.Buf) && !again && !k.closed {
			more := false
			if more, err = a.step(); !more {
				break
			}
			w.w.Buf = w.w.Buf[:0]
			w.x.Yield()
			again = a.FromPrimary() && a.s.pause.Until.Load() != 0 && !k.Has(command.ClientMulti)
		}
		if k.closed && err == nil {
			err = replica.ErrHalted
		}
		a.PublishUnapplied()
		k.show()
		a.worker, w.repl.primary, w.repl.applies, w.current = nil, nil, false, nil
	})
	return again && err == nil, err
}

// step runs the next command, or a batch of them. more is false if what is left is
// no whole command.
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
	return true, a.runOne(args, end)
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

// runOne runs the command that ends at end of buf.
func (a *applier) runOne(args [][]byte, end int) error {
	w, c := a.worker, &a.k.conn
	a.Parsed = end
	if replica.IsGetAck(args) {
		a.RequestAck()
		a.endCommand()
		return nil
	}
	if replica.IsPingWithText(args) && !c.Has(command.ClientMulti) {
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
	spec := w.s.env.Table.Lookup(args[0])
	if spec == nil {
		spec = w.s.env.Table.LookupReplicated(&c.Client, args)
	}
	if a.diskFailed(spec) {
		return replica.ErrHalted
	}
	isMulti := spec != nil && spec.Name == "multi" && len(args) == 1
	if isMulti && !c.Has(command.ClientMulti) && !w.s.obs.monitors.any() && w.s.env.Usage.Load() == nil && !w.s.obs.hotkeys.Active() {
		if exec := a.readBlock(end); exec > 0 {
			return a.runBlock(spec, exec)
		}
	}
	if spec == w.s.specs.exec {
		a.Ran = end // with the whole block it enters the stream while its slots are locked
	} else if !c.Has(command.ClientMulti) && !isMulti {
		a.Ran = end
	}
	w.mark, w.w.LastError = 0, ""
	if w.execute(c, args) == setAside {
		return replica.ErrHalted
	}
	a.endCommand()
	return nil
}

// endCommand passes on what ends with a command that was read, unless that is
// within MULTI.
func (a *applier) endCommand() {
	if !a.k.Has(command.ClientMulti) {
		a.Ran = a.Parsed
	}
	a.passOn()
}

// passOn appends the commands that have run to the node's own stream, as they came.
// Their slots are still locked, or the world is stopped; if they have none, the
// worker has not left the keyspace since.
func (a *applier) passOn() {
	if a.PassOn(a.k.DB) {
		a.worker.repl.wakes = true
	}
}

// runBatch runs the commands that the worker has collected, as far as it gets their
// slots without waiting.
func (a *applier) runBatch() error {
	w, c := a.worker, &a.k.conn
	b := &w.batch
	if a.diskFailed(b.steps[0].spec) {
		return replica.ErrHalted
	}
	w.makeRoom(growthUnder(w.s.lim.maxMemory.Load(), b.steps[:b.n]))
	b.n = a.lockSteps(b.steps[:b.n])
	steps := b.steps[:b.n]
	if a.Over() { // since it slept for a slot
		a.Ran = a.Done
		w.unlockSteps(steps)
		return replica.ErrHalted
	}
	readAhead(steps)
	each := w.s.obs.latency.TimeEach() || w.s.env.Usage.Load() != nil
	w.beginRun(0)
	for i := range steps {
		st := &steps[i]
		w.bindStep(&c.Client, st)
		if st.spec != steps[b.run.from].spec || each {
			w.endRun(c, i)
			w.beginRun(i)
		}
		w.w.Buf, w.mark = w.w.Buf[:0], 0
		c.lastCmd = st.spec
		w.invoke(c, st.spec, st.args)
		if len(w.cx.Ready) > 0 {
			w.serveReady()
		}
		a.Parsed, a.Ran = st.end, st.end
	}
	w.endRun(c, len(steps))
	w.unlockSteps(steps)
	if len(w.blocked.deferred) > 0 {
		w.serveDeferred(c)
	}
	return nil
}

// lockSteps locks the slots of the first steps, at least of one, and tells how many
// it got.
func (a *applier) lockSteps(steps []step) (n int) {
	ks := a.s.ks
	for i := range steps {
		st := &steps[i]
		st.owner = ks.TryLock(st.key.Slot)
		st.locked = st.owner
		for j := 0; j < i && !st.locked; j++ {
			st.locked = steps[j].owner && steps[j].key.Slot == st.key.Slot
		}
		if !st.locked && i == 0 {
			a.worker.x.LockSlot(st.key.Slot) // nothing is held yet
			st.owner, st.locked = true, true
		}
		if !st.locked {
			return i
		}
		st.key.Part = ks.Part(st.key.DB, st.key.Slot)
	}
	return len(steps)
}

// diskFailed looks whether the node may apply a command though it could not save
// its data. It reports false if the node ends for that.
func (a *applier) diskFailed(spec *command.Spec) (end bool) {
	if denial(a.s.denials.Load())&denyDisk == 0 || spec == nil || !spec.Is(command.Write) && spec != a.s.specs.exec {
		return false
	}
	err := a.DiskFailed()
	if err != nil {
		a.s.fail(err)
	}
	return err != nil
}

// garbage logs that the stream is broken. Nothing after it can be understood, and
// what was before it is not trusted.
func (a *applier) garbage(err error) error {
	// Unlike Redis, leave out the query buffer: a password cannot be recognized in bytes that do not parse.
	a.s.log.Warning("Protocol error (%v) from client: %s", err, a.k.view(a.s).String())
	return replica.ErrProtocol
}

// failed is told of every error that a command of the primary had: the copy may
// differ from the original then.
func (a *applier) failed(text string) {
	name := "<unknown>"
	spec := a.k.lastCmd
	if a.k.Has(command.ClientInExec) {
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
	a.s.counters.unexpectedErrors.Add(1)
	if err != nil {
		a.s.fail(err)
	}
}
