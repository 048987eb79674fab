package replica

import (
	"bytes"
	"errors"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"clusternode/internal/command/errtext"
	"clusternode/internal/redislog"
	"clusternode/internal/sys/bufpool"
	"clusternode/replication"
)

// Input holds the bytes of the primary's stream, or of an append-only file, while an
// Applier runs the commands in them. One goroutine owns it.
type Input struct {
	// Buf[Done:] came and is not in the node's stream yet: of that, the commands
	// up to Parsed were read, and those up to Ran may enter the stream, or will
	// when the one under way has run.
	Buf               []byte
	Done, Ran, Parsed int

	link *Link
	f    *follower         // nil: a file is read
	wire *replication.Wire // nil: a file is read
	over *atomic.Bool      // nothing may be changed any more; see follower.over

	origin   origin
	ahead    readAhead // shared with the receiver
	receipts receipts  // likewise
	offset   int64     // the replication offset of the end of Buf

	noticeMu       sync.Mutex // the applier and a timer both acknowledge
	indexNotice    string     // guarded by noticeMu: the last one that was sent
	ackBuffer      []byte     // guarded by noticeMu
	toldCompresses bool       // guarded by noticeMu: what the primary knows of value-compression

	modeChanged chan struct{} // see Link.ModeChanged; capacity 1

	ackDue     bool      // the primary wants to know how far the node is
	toldOfDisk time.Time // when the log heard last that saving fails
}

const (
	applyBuffer = 128 << 10 // bytes read at once
	// applyKept is the room that is kept after a long command.
	applyKept = 1 << 20
	// applyAhead is the most room that is made for bytes that have not arrived.
	applyAhead = 16 << 20
)

// ErrProtocol is what an Applier returns if the stream cannot be parsed. The next connection
// asks for a full resynchronization.
var ErrProtocol = errors.New("the primary sent data that is not a command")

func (f *follower) newInput(wire *replication.Wire) *Input {
	in := &Input{link: f.link, f: f, wire: wire, origin: f.origin, over: &f.over, Buf: make([]byte, 0, applyBuffer)}
	in.offset, in.toldCompresses = f.link.repl.Stream.Offset(), f.compresses
	in.ahead = readAhead{wire: wire, received: in.sendReceipt, end: in.offset}
	in.modeChanged = make(chan struct{}, 1)
	in.ahead.changed.L = &in.ahead.mu
	return in
}

// NewFileInput returns an Input that the caller fills from an append-only file.
func (l *Link) NewFileInput() *Input { return &Input{link: l, over: new(atomic.Bool)} }

// FromPrimary reports whether the commands come from a primary, not from a file.
func (in *Input) FromPrimary() bool { return in.f != nil }

// Over reports whether the node has stopped replicating this primary, so that no command may run.
// It changes only under the gate: check it again after every wait for a slot.
func (in *Input) Over() bool { return in.over.Load() }

// RequestAck sends REPLCONF ACK once the commands that have arrived are applied.
func (in *Input) RequestAck() { in.ackDue = in.f != nil }

// PublishUnapplied updates slave_read_repl_offset. Link.Stats adds the queue to it.
func (in *Input) PublishUnapplied() { in.link.unapplied.Store(int64(len(in.Buf) - in.Done)) }

// ClearUnapplied resets it to the applied offset when the input ends.
func (in *Input) ClearUnapplied() { in.link.unapplied.Store(0) }

// runToEnd reads and applies until the connection ends, and returns why. If an applier ends before it has honored all
// receipts, as after CLIENT KILL, another one takes its place.
func (in *Input) runToEnd(a Applier) error {
	for {
		err := in.run(a)
		in.stopReceipts()
		a.Close()
		if in.promised() == 0 || in.f.ctx.Err() != nil || errors.Is(err, ErrProtocol) {
			return err
		}
		_ = in.wire.Conn().Close() // the next run ends with the queue
		in.Ran, in.Parsed = in.Done, in.Done
		a = in.link.node.NewApplier(in, in.wire.Conn())
	}
}

// run reads and applies until the connection or the applier ends, and returns why.
func (in *Input) run(a Applier) error {
	if len(in.Buf) > 0 { // left by the previous applier
		if err := in.applyBuffered(a, 0); err != nil {
			return err
		}
	}
	var batching batching
	pauser, _ := in.wire.Conn().(readPauser)
	for {
		in.makeRoom(a.Need())
		began := time.Duration(in.link.sinceStart())
		n, err := in.ahead.read(in.Buf[len(in.Buf):cap(in.Buf)])
		if err != nil {
			return err
		}
		read := streamRead{size: n, at: time.Duration(in.link.sinceStart()), awaited: true}
		read.waited = read.at - began
		in.Buf = in.Buf[:len(in.Buf)+n]
		in.offset += int64(n)
		in.PublishUnapplied()
		if in.link.node.Synchronous() {
			in.watch()
		}
		if err := in.applyBuffered(a, n); err != nil {
			return err
		}
		if n < shortRead && in.ahead.state().size == 0 {
			in.receipts.caughtUp.Store(true)
		}
		if in.ackDue || in.link.node.Synchronous() {
			in.ackDue = false
			// A dead primary's last writes may still be in the socket. Reading on applies
			// them, and then reports the broken connection.
			if err := in.ack(); timedOut(err) {
				return err
			}
		} else if in.link.activity != nil {
			activity, ok := in.link.activity()
			read.activity = activity
			read.awaited = !ok
		}
		if pauser != nil && batching.pauses(read) {
			pauser.PauseReading(batchingDelay)
		}
	}
}

// applyBuffered applies all complete commands in the buffer, of which n bytes are new.
func (in *Input) applyBuffered(a Applier, n int) (err error) {
	for again := true; again; n = 0 {
		if err := in.awaitPause(); err != nil {
			return err
		}
		if again, err = a.Apply(n); err != nil {
			return err
		}
		if in.origin.needed {
			in.identify()
			again = true
		}
	}
	in.receipts.applied.Store(in.offset)
	return nil
}

// makeRoom moves what is not done to the front, and makes room for a read.
func (in *Input) makeRoom(need int) {
	rest := len(in.Buf) - in.Done
	room := max(rest+applyBuffer/2, min(in.Parsed-in.Done+need+applyBuffer/2, rest+applyAhead))
	if rest == 0 && cap(in.Buf) > applyKept {
		bufpool.Put(in.Buf)
		in.Buf = bufpool.Get(applyBuffer)
	} else if room > cap(in.Buf) {
		if rest > applyKept { // each smaller step would leave a resident buffer behind
			room = max(room, applyAhead)
		}
		grown := bufpool.Get(max(room, 2*rest))
		bufpool.Drain(in.Buf[in.Done:], func(piece []byte) { grown = append(grown, piece...) })
		bufpool.Put(in.Buf)
		in.Buf = grown
	} else {
		in.Buf = in.Buf[:copy(in.Buf, in.Buf[in.Done:])]
	}
	in.Parsed -= in.Done
	in.Done, in.Ran = 0, 0
}

// awaitPause waits while clients are paused: the data stands still then. It keeps receiving,
// because the primary disconnects a replica that lets the stream pile up.
func (in *Input) awaitPause() error {
	ends := in.link.node.PauseEnds()
	if ends == nil || onlyPings(in.Buf[in.Parsed:]) {
		return nil
	}
	limit := int64(maxReadAhead)
	if maxMemory := in.link.cfg.Int("maxmemory"); maxMemory > 0 {
		limit = min(limit, maxMemory)
	}
	for !in.overridesPause() {
		in.ahead.start(limit)
		select {
		case <-time.After(receiptPeriod):
		case <-ends:
			in.ahead.start(0)
			return nil
		case <-in.f.ctx.Done():
			return ErrHalted
		}
	}
	return nil
}

// onlyPings reports whether the bytes are PINGs or GETACKs, of which the last may be incomplete. They change no data. A
// paused replica applies them, so that it stays in sync with a primary that is paused too, and can take over from it.
func onlyPings(b []byte) bool {
	skip := func(prefix string) bool {
		n := min(len(b), len(prefix))
		if !bytes.EqualFold(b[:n], []byte(prefix[:n])) {
			return false
		}
		b = b[n:]
		return true
	}
	for len(b) > 0 {
		if skip("*1\r\n$4\r\nping\r\n") || skip("*3\r\n$8\r\nreplconf\r\n$6\r\ngetack\r\n$1\r\n*\r\n") {
			continue
		}
		if !skip("*2\r\n$4\r\nping\r\n$") {
			return false
		}
		digits, text, complete := bytes.Cut(b, []byte("\r\n"))
		size, err := strconv.ParseUint(string(digits), 10, 30)
		if complete && err != nil {
			return false
		}
		b = text[min(len(text), int(size)+2):]
	}
	return true
}

// IsPingWithText reports whether a command may be a mark of the archive.
func IsPingWithText(args [][]byte) bool { return len(args) == 2 && string(args[0]) == "PING" }

// PassOn appends the commands that have run to the node's own stream, as they came, and reports
// whether the stream grew. db is the database selected after them. The caller has not left the
// keyspace since they ran, and still holds their slot locks. It must not read their bytes again.
func (in *Input) PassOn(db int) bool {
	if in.Ran == in.Done {
		return false
	}
	if in.f == nil { // the stream begins when the file is read
		in.Done = in.Ran
		return false
	}
	stream := in.link.repl.Stream
	stream.MoveRaw(in.Buf[in.Done:in.Ran])
	stream.SetDB(db)
	in.Done = in.Ran
	return true
}

// IsGetAck reports whether the primary wants to know how far the node is.
func IsGetAck(args [][]byte) bool {
	return len(args) == 3 && bytes.EqualFold(args[0], []byte("replconf")) && bytes.EqualFold(args[1], []byte("getack"))
}

// DiskFailed applies replica-ignore-disk-write-errors to a write that arrives while the node cannot
// save its data. The node must exit with the error, if there is one.
func (in *Input) DiskFailed() error {
	if !in.link.ignoresDisk.True() {
		return errtext.Wording("Replica was unable to write command to disk.")
	}
	if now := time.Now(); now.Sub(in.toldOfDisk) > 10*time.Second {
		in.toldOfDisk = now
		in.link.log.Warning("Replica is applying a command even though it is unable to write to disk.")
	}
	return nil
}

// mindsNothing is propagation-error-behavior ignore.
const mindsNothing = 0

// CommandFailed logs the error reply to a command of the primary, records the divergence, and applies
// propagation-error-behavior. The node must exit with the error, if there is one.
func (in *Input) CommandFailed(name, text string) error {
	l := in.link
	l.noteFailure(name, text)
	if plain, ok := strings.CutPrefix(text, "ERR "); ok {
		text = plain
	} else {
		text = "-" + text
	}
	l.log.Warning("== CRITICAL == This replica is sending an error to its master: '%s' after processing the command '%s'", redislog.UserData(text[:min(len(text), 4096)]), name)
	if l.minds.Load() != mindsNothing && l.cfg.Bool("replica-read-only") {
		return errtext.Phrase("This replica panicked sending an error to its master after processing the command '%s'", name)
	}
	return nil
}
