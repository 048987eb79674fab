package server

import (
	"bytes"
	"errors"
	"math"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"clusternode/command"
	"clusternode/internal/errtext"
	"clusternode/replication"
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
	s    *Server
	f    *follower         // nil: a file is read
	wire *replication.Wire // nil: a file is read
	over *atomic.Bool      // nothing may be changed any more; see follower.over
	k    *stream           // the connection, as CLIENT LIST and KILL know it

	// buf[done:] came and is not in the node's stream yet: of that, the commands
	// up to parsed were read, and those up to ran may enter the stream, or will
	// when the one under way has run.
	buf               []byte
	done, ran, parsed int

	worker *worker // while commands run
	block  block
	ackDue bool // the primary wants to know how far the node is

	toldOfDisk time.Time // when the log heard last that saving fails
	unknown    string    // the error of a command in a file that does not exist here
}

const (
	applyBuffer = 128 << 10 // bytes read at once
	// applyKept is the room that is kept after a long command.
	applyKept = 1 << 20
)

// primaryLimits are the parser's limits for the primary.
var primaryLimits = resp.AuthenticatedLimits(math.MaxInt)

var errMasterGarbage = errors.New("the primary sent data that is not a command")

// newApplier makes the connection to the primary one that clients can see.
func (f *follower) newApplier(wire *replication.Wire) *applier {
	s, nc := f.s, wire.Conn()
	k := &stream{nc: nc, bell: make(chan struct{}, 1), done: make(chan struct{})}
	k.room = sync.NewCond(&k.mu)
	k.box.ring = func() { s.tasks.Go(k.readLetters) }
	s.initConn(&k.conn, k, &listener{Network: "tcp"}, nc.RemoteAddr().String(), nc.LocalAddr().String())
	k.Flags |= command.ClientAuthenticated | command.ClientPrimary
	k.User = "(superuser)"
	k.account.Store(&superuser)
	k.DB = max(s.repl.Stream.DB(), 0)
	k.show()
	s.counters.clients.Add(1)
	if !s.streams.add(k) {
		nc.Close()
	}
	return &applier{s: s, f: f, wire: wire, over: &f.over, k: k, buf: make([]byte, 0, applyBuffer)}
}

// close ends the connection.
func (a *applier) close() {
	a.s.streams.remove(a.k)
	a.k.box.close()
	a.k.mu.Lock()
	a.k.finish()
	a.k.mu.Unlock()
	a.s.counters.clients.Add(-1)
	a.s.link.unapplied.Store(0)
}

// run reads and applies until the connection ends, and returns why.
func (a *applier) run() error {
	for {
		a.makeRoom()
		n, err := a.wire.ReadStream(a.buf[len(a.buf):cap(a.buf)])
		if err != nil {
			return err
		}
		a.buf = a.buf[:len(a.buf)+n]
		for again := true; again; {
			if err := a.awaitPause(); err != nil {
				return err
			}
			if again, err = a.apply(n); err != nil {
				return err
			}
			n = 0
		}
		if a.ackDue {
			a.ackDue = false
			// A dead primary's last writes may still be in the socket. Reading on applies
			// them, and then reports the broken connection.
			if err := a.ack(); timedOut(err) {
				return err
			}
		}
	}
}

// makeRoom moves what is not done to the front, and makes room for a read.
func (a *applier) makeRoom() {
	rest := len(a.buf) - a.done
	room := max(rest+applyBuffer/2, rest+min(a.k.parser.Need(), applyKept))
	if rest == 0 && cap(a.buf) > applyKept {
		a.buf = make([]byte, 0, applyBuffer)
	} else if room > cap(a.buf) {
		grown := make([]byte, rest, max(room, 2*rest))
		copy(grown, a.buf[a.done:])
		a.buf = grown
	} else {
		a.buf = a.buf[:copy(a.buf, a.buf[a.done:])]
	}
	a.parsed -= a.done
	a.done, a.ran = 0, 0
}

// awaitPause waits while clients are paused: the data stands still then.
func (a *applier) awaitPause() error {
	if a.s.pause.until.Load() == 0 {
		return nil
	}
	select {
	case <-a.s.pause.ends():
		return nil
	case <-a.f.ctx.Done():
		return errHalted
	}
}

// ends returns a channel that is closed when there is no pause any more.
func (p *pause) ends() <-chan struct{} {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.over != nil {
		return p.over
	}
	none := make(chan struct{})
	close(none)
	return none
}

// apply runs the commands that are complete; n bytes are new. again: clients are
// paused now.
func (a *applier) apply(n int) (again bool, err error) {
	k := a.k
	k.mu.Lock() // before the keyspace is entered, as in stream.drive
	defer k.mu.Unlock()
	w := a.s.pool.get()
	a.worker, w.primary, w.applies, w.current = w, a, true, &k.conn
	k.active = w.last
	if n > 0 {
		w.countInput(&k.conn, n)
	}
	for a.parsed < len(a.buf) && !again && !k.closed {
		more := false
		if more, err = a.step(); !more {
			break
		}
		w.w.Buf = w.w.Buf[:0]
		w.x.Yield()
		again = a.f != nil && a.s.pause.until.Load() != 0 && !k.Has(command.ClientMulti)
	}
	if k.closed && err == nil {
		err = errHalted
	}
	a.s.link.unapplied.Store(int64(len(a.buf) - a.done))
	k.show()
	a.worker, w.primary, w.applies, w.current = nil, nil, false, nil
	a.s.pool.put(w)
	return again && err == nil, err
}

// step runs the next command, or a batch of them. more is false if what is left is
// no whole command.
func (a *applier) step() (more bool, err error) {
	if a.over.Load() {
		return false, errHalted
	}
	w, c := a.worker, &a.k.conn
	args, n, err := c.parser.Next(a.buf[a.parsed:], w.args[:0], &primaryLimits)
	w.args = args[:0]
	if err == nil && len(args) > 0 && a.buf[a.parsed] != '*' {
		err = errors.New("an inline command")
	}
	end := a.parsed + n
	switch {
	case err != nil:
		return false, a.garbage(err)
	case n == 0:
		return false, nil
	case len(args) == 0: // a newline: the primary is alive
		a.parsed = end
		a.endCommand()
		return true, nil
	}
	w.w.Proto = c.Proto
	if end < len(a.buf) && w.collect(c, a.buf, args, end) {
		return true, a.runBatch()
	}
	return true, a.runOne(args, end)
}

// runOne runs the command that ends at end of buf.
func (a *applier) runOne(args [][]byte, end int) error {
	w, c := a.worker, &a.k.conn
	a.parsed = end
	if isGetAck(args) {
		a.ackDue = a.f != nil
		a.endCommand()
		return nil
	}
	spec := w.s.env.Table.Lookup(args[0])
	if a.diskFailed(spec) {
		return errHalted
	}
	isMulti := spec != nil && spec.Name == "multi" && len(args) == 1
	if isMulti && !c.Has(command.ClientMulti) && !w.s.obs.monitors.any() && w.s.env.Usage.Load() == nil {
		if exec := a.readBlock(end); exec > 0 {
			return a.runBlock(spec, exec)
		}
	}
	if spec == w.s.execSpec {
		a.ran = end // with the whole block it enters the stream while its slots are locked
	} else if !c.Has(command.ClientMulti) && !isMulti {
		a.ran = end
	}
	w.mark, w.w.LastError = 0, ""
	if w.execute(c, args) == setAside {
		return errHalted
	}
	a.endCommand()
	return nil
}

// endCommand passes on what ends with a command that was read, unless that is
// within MULTI.
func (a *applier) endCommand() {
	if !a.k.Has(command.ClientMulti) {
		a.ran = a.parsed
	}
	a.passOn()
}

// passOn appends the commands that have run to the node's own stream, as they came.
// Their slots are still locked, or the world is stopped; if they have none, the
// worker has not left the keyspace since.
func (a *applier) passOn() {
	if a.ran == a.done {
		return
	}
	if a.f == nil { // the stream begins when the file is read
		a.done = a.ran
		return
	}
	stream := a.s.repl.Stream
	stream.AppendRaw(a.buf[a.done:a.ran])
	stream.SetDB(a.k.DB)
	a.done = a.ran
	a.worker.wakes = true
}

// runBatch runs the commands that the worker has collected, as far as it gets their
// slots without waiting.
func (a *applier) runBatch() error {
	w, c := a.worker, &a.k.conn
	b := &w.batch
	if a.diskFailed(b.steps[0].spec) {
		return errHalted
	}
	w.makeRoom(w.growth(b.steps[:b.n]))
	b.n = a.lockSteps(b.steps[:b.n])
	steps := b.steps[:b.n]
	if a.over.Load() { // since it slept for a slot
		a.ran = a.done
		w.unlockSteps(steps)
		return errHalted
	}
	readAhead(steps)
	each := w.s.obs.latency.TimeEach() || w.s.env.Usage.Load() != nil
	w.beginRun(0)
	for i := range steps {
		st := &steps[i]
		w.bindStep(c, st)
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
		a.parsed, a.ran = st.end, st.end
	}
	w.endRun(c, len(steps))
	w.unlockSteps(steps)
	if len(w.deferred) > 0 {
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
	if denial(a.s.denials.Load())&denyDisk == 0 || spec == nil || !spec.Is(command.Write) && spec != a.s.execSpec {
		return false
	}
	if !a.s.link.ignoresDisk.True() {
		a.s.fail(errtext.Wording("Replica was unable to write command to disk."))
		return true
	}
	if now := time.Now(); now.Sub(a.toldOfDisk) > 10*time.Second {
		a.toldOfDisk = now
		a.s.log.Warning("Replica is applying a command even though it is unable to write to disk.")
	}
	return false
}

// isGetAck reports whether the primary wants to know how far the node is.
func isGetAck(args [][]byte) bool {
	return len(args) == 3 && bytes.EqualFold(args[0], []byte("replconf")) && bytes.EqualFold(args[1], []byte("getack"))
}

// garbage logs that the stream is broken. Nothing after it can be understood, and
// what was before it is not trusted.
func (a *applier) garbage(err error) error {
	// Unlike Redis, leave out the query buffer: a password cannot be recognized in bytes that do not parse.
	a.s.log.Warning("Protocol error (%v) from client: %s", err, a.k.view(a.s).String())
	return errMasterGarbage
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
	if a.f == nil {
		a.failedInFile(name, text)
		return
	}
	if plain, ok := strings.CutPrefix(text, "ERR "); ok {
		text = plain
	} else {
		text = "-" + text
	}
	a.s.log.Warning("== CRITICAL == This replica is sending an error to its master: '%s' after processing the command '%s'", text[:min(len(text), 4096)], name)
	a.s.counters.unexpectedErrors.Add(1)
	if a.s.link.minds.Load() != mindsNothing && a.s.cfg.Bool("replica-read-only") {
		a.s.fail(errtext.Phrase("This replica panicked sending an error to its master after processing the command '%s'", name))
	}
}
