package replica

import (
	"context"
	"errors"
	"net"
	"strconv"
	"sync/atomic"
	"time"

	"clusternode/internal/command/errtext"
	"clusternode/internal/commit"
	"clusternode/internal/datasafety/discard"
	"clusternode/internal/netx/reserve"
	"clusternode/internal/storage/compression"
	"clusternode/internal/sys/chans"
	"clusternode/internal/sys/osproc"
	"clusternode/replication"
	"clusternode/replication/replstate"
)

// follower follows one primary until it is told to stop: it connects, gets what
// it lacks, applies the stream, and begins again when the connection is lost.
type follower struct {
	// Constant.
	link *Link
	host string
	port int
	ctx  context.Context // ends when it is told to stop
	halt context.CancelFunc
	prev <-chan struct{} // done of the one before it; nil: there was none
	done chan struct{}

	// over: it changes nothing any more. Set under the gate, so that whoever has
	// entered the keyspace and finds it unset may go on until it leaves.
	over atomic.Bool
	// leaving means that it will soon be over, and sends no more receipts.
	leaving atomic.Bool

	directed atomic.Bool // see lost_writes.go
	// lastWrite is the offset after which the stream has changed no data, or -1 before the first connection.
	lastWrite atomic.Int64

	retryFactor int    // see backoff.go; only run uses it
	failures    int    // attempts since the stream last flowed; likewise
	lastLine    string // of the handshake, which says why it failed; likewise

	verdict discard.Verdict // on the current full resynchronization; likewise
	origin  origin          // of the current connection's commands; likewise
	member  string          // the name under which it has connected; likewise
	room    room            // for the next full resynchronization; likewise

	compresses bool // what it has told the primary in the handshake; likewise
}

func newFollower(link *Link, host string, port int) *follower {
	f := &follower{link: link, host: host, port: port, done: make(chan struct{}), retryFactor: 1}
	f.lastWrite.Store(-1)
	f.ctx, f.halt = context.WithCancel(context.Background())
	return f
}

// run follows until the end.
func (f *follower) run() {
	defer close(f.done)
	defer f.halt()
	if f.prev != nil {
		<-f.prev
	}
	how := "Connecting to"
	for f.ctx.Err() == nil {
		f.link.log.Notice("%s MASTER %s:%d", how, f.host, f.port)
		how = "Connecting to"
		began := time.Now()
		flowed := !f.refuses() && f.session()
		if f.failures++; flowed && time.Since(began) >= f.link.RetryEvery {
			f.failures = 0
			how = "Reconnecting to" // at once: the backlog over there moves on
			continue
		}
		f.during(func() { f.link.down(Connect) })
		select {
		case <-f.ctx.Done():
		case <-time.After(f.retryDelay()):
		}
	}
}

// during runs f with the world stopped, if the follower is not over, and reports
// whether it did.
func (f *follower) during(do func()) (done bool) {
	f.link.ks.Gate(func() {
		if done = !f.over.Load(); done {
			do()
		}
	})
	return done
}

// enter notes a state that changes nothing but what INFO shows.
func (f *follower) enter(t State) {
	if !f.over.Load() {
		f.link.set(t)
	}
}

// session is one connection from its beginning to its end. It reports whether the
// stream has flowed.
func (f *follower) session() (flowed bool) {
	l := f.link
	f.enter(Connecting)
	l.log.Notice("MASTER <-> REPLICA sync started")
	nc, err := l.node.Dial(f.ctx, net.JoinHostPort(f.host, strconv.Itoa(f.port)))
	if err != nil {
		f.fail(errtext.Cause(err), Handshake)
		var handshake interface{ Closed() bool } // an error of the TLS handshake
		switch {
		case f.ctx.Err() != nil:
		case errors.As(err, &handshake) && !handshake.Closed():
			l.node.LogHandshakeFailure("Error connecting to the MASTER", err)
		case timedOut(err):
			l.log.Warning("Timeout connecting to the MASTER...")
		default:
			l.log.Warning("Error condition on socket for SYNC: %s", errtext.Cause(err))
		}
		return false
	}
	defer nc.Close()
	defer context.AfterFunc(f.ctx, func() { nc.Close() })()
	l.reached(nc)
	l.log.Notice("Non blocking connect for SYNC fired the event.")
	f.enter(Handshake)
	if reserve.IsRefusal(f.lastLine) {
		reserve.Request(nc)
	}
	wire := replication.NewWire(nc, replstate.NewTimeout(l.cfg).Duration, f.heard)
	answer, err := wire.Handshake(f.introduction(), f.log)
	l.failover.Answered(f.host, f.port, answer, err, f.during)
	switch {
	case timedOut(err) && f.ctx.Err() == nil:
		f.fail("the primary does not reply", Sync)
		l.log.Warning("Timeout connecting to the MASTER...")
		return false
	case answer.Text == "-"+errtext.ReplicaIsAhead:
		f.keepLostWrites()
		return false
	case err != nil || answer.Kind == replication.AnswerLater:
		f.fail(f.lastLine, Sync)
		return false
	case answer.Kind == replication.AnswerContinue:
		f.origin.guessed = l.node.PrimaryID() == ""
		if !f.goOn(answer) {
			return false
		}
	default:
		if err := f.sync(wire, answer); err != nil {
			f.failSync(err)
			f.backOff(err)
			return false
		}
		f.room = room{}
		f.lastWrite.Store(l.repl.Stream.Offset())
	}
	f.backOff(nil)
	// A primary that knows only SYNC would answer REPLCONF ACK with an error. One that sends a payload without a
	// length is newer, and starts the stream only after an acknowledgement.
	f.apply(wire, answer.Kind != replication.AnswerSync || l.sync.size.Load() < 0)
	return true
}

// reached notes the address of the primary.
func (l *Link) reached(nc net.Conn) {
	ip, _, _ := net.SplitHostPort(nc.RemoteAddr().String())
	l.mu.Lock()
	l.peer = ip
	l.mu.Unlock()
}

// introduction is what the node tells its primary. The directives are read at
// every connect.
func (f *follower) introduction() replication.HandshakeOptions {
	l, c := f.link, f.link.cfg
	o := replication.HandshakeOptions{
		User: c.String("masteruser"), Password: c.String("masterauth"),
		Port: int(c.Int("replica-announce-port")), IP: c.String("replica-announce-ip"),
		Ask: replication.AskAll, Failover: l.failover.HandsOver(f.host, f.port),
	}
	o.NodeID, o.Member = l.node.PrimaryID(), l.node.MemberName()
	o.Compresses = l.compresses != nil && l.compresses()
	f.member, f.compresses = o.Member, o.Compresses
	if c.Bool("cluster-enabled") {
		o.ClusterDatabases, o.PinnedFrom = int(c.Int("cluster-databases")), int(c.Int("cluster-pinned-from"))
	} else {
		f.describeWrites(&o)
	}
	if o.Port == 0 && c.Bool("tls-replication") {
		o.Port = int(c.Int("tls-port"))
	}
	if o.Port == 0 {
		o.Port = l.node.Port()
	}
	if l.resumes.Load() && l.Diverged() == "" {
		o.Ask = replication.Request{ID: l.repl.Identity().ID, Offset: l.repl.Stream.Offset() + 1}
	}
	return o
}

// timedOut reports whether the error is that somebody did not answer in time.
func timedOut(err error) bool {
	var timeout net.Error
	return errors.As(err, &timeout) && timeout.Timeout()
}

// heard is told of what comes from the primary.
func (f *follower) heard(int) {
	if f.link.Up() { // see data_age.go
		f.link.heard.Store(f.link.sinceStart())
	}
}

// log writes a line of package replication, unless the follower was told to stop:
// then all errors come from that.
func (f *follower) log(l replication.Line) {
	f.lastLine = l.Text
	switch {
	case f.ctx.Err() != nil:
	case l.Warning:
		f.link.log.Warning("%s", l.Text)
	default:
		f.link.log.Notice("%s", l.Text)
	}
}

// goOn takes the history up where the node stands. It reports false if the
// follower is over.
func (f *follower) goOn(a replication.Answer) bool {
	l := f.link
	return f.during(func() {
		before := l.repl.Identity()
		now := before.Continued(a.ID, l.repl.Stream.Offset())
		l.node.SetIdentity(now)
		if now.ID != before.ID {
			// They have to learn the new name, and can go on at once.
			l.node.DisconnectReplicas("the primary's replication id changed")
		}
		// A former primary may not have written yet. Without a database, its files would have no replication offset.
		l.repl.Stream.SetDB(max(l.repl.Stream.DB(), 0))
		l.keepBacklog()
		f.connected()
	})
}

// connected notes that the stream flows; the world is stopped.
func (f *follower) connected() {
	l := f.link
	l.unapplied.Store(0)
	l.failure.Store(nil)
	f.directed.Store(false)
	f.lastWrite.CompareAndSwap(-1, l.repl.Stream.Offset())
	l.heard.Store(l.sinceStart())
	l.set(Connected)
	l.node.LinkChanged()
}

// apply runs the stream until the connection ends.
func (f *follower) apply(wire *replication.Wire, acks bool) {
	in := f.newInput(wire)
	a := f.link.node.NewApplier(in, wire.Conn())
	f.link.input.Store(in)
	defer in.retire() // after a protocol error has been recorded
	if acks {
		connected, end := context.WithCancel(context.Background())
		defer end()
		member := f.member
		f.link.tasks.Go(func() { in.acknowledge(connected, member) })
	}
	err := in.runToEnd(a)
	l := f.link
	f.during(func() {
		switch {
		case timedOut(err):
			l.log.Notice("MASTER timeout: no data nor PING received...")
			l.logLost()
		case errors.Is(err, ErrProtocol):
			l.log.Notice("Connection with master lost.")
			l.resumes.Store(false)
		default:
			l.logLost()
		}
		l.down(Connect)
	})
}

// acknowledge tells the primary how far the node is, at once and then at each ackPeriod.
// It reconnects when the node is no longer the incarnation named by member, whose acknowledgements do not count.
func (in *Input) acknowledge(connected context.Context, member string) {
	every := time.NewTimer(in.ackPeriod())
	defer every.Stop()
	for {
		if in.link.node.MemberName() != member {
			_ = in.wire.Conn().Close() // the reader reports it
		}
		if in.ack() != nil {
			return
		}
		if notices := in.link.verifier.Notices(); notices != nil {
			_, _ = in.wire.Write(notices) // the next acknowledgement fails too
		}
		in.resyncIfDue(connected)
		select {
		case <-every.C:
			every.Reset(in.ackPeriod())
		case <-in.modeChanged:
			every.Reset(in.ackPeriod())
		case <-in.link.aof.AckDue():
		case <-connected.Done():
			return
		}
	}
}

// ModeChanged says that the shard has become synchronous or asynchronous, which changes the period of acknowledgements.
func (l *Link) ModeChanged() {
	if in := l.input.Load(); in != nil {
		chans.Notify(in.modeChanged)
	}
}

func (in *Input) ackPeriod() time.Duration {
	if in.link.node.Synchronous() {
		return osproc.Aligned(commit.KeepAlive)
	}
	return osproc.Aligned(time.Second)
}

// ack sends the offset up to which all is applied and, if the AOF promises that, synced.
func (in *Input) ack() error {
	offset := in.link.repl.Stream.Offset() // first: a divergence is recorded before its command enters the stream
	if in.Over() {                         // the offset may count this node's own writes
		return ErrHalted
	}
	offset = in.link.aof.Acknowledgeable(offset)
	if offset < 0 || in.link.Diverged() != "" && in.link.node.Synchronous() {
		_, err := in.wire.Write([]byte{'\n'}) // alive, but no write may be committed on its word
		return err
	}
	in.noticeMu.Lock()
	defer in.noticeMu.Unlock()
	notices := in.newIndexNotice()
	if compresses := in.link.compresses; compresses != nil && compresses() != in.toldCompresses {
		in.toldCompresses = !in.toldCompresses
		notices = compression.AppendNotice(notices, in.toldCompresses)
	}
	in.ackBuffer = replication.AppendAck(append(in.ackBuffer[:0], notices...), offset, in.link.node.SyncedOffset())
	_, err := in.wire.Write(in.ackBuffer)
	return err
}

// newIndexNotice returns the command that tells the primary of a change in the state of the search indexes, or nil.
func (in *Input) newIndexNotice() []byte {
	if in.link.indexNotice == nil {
		return nil
	}
	notice := in.link.indexNotice(in.indexNotice)
	if notice == in.indexNotice {
		return nil
	}
	in.indexNotice = notice
	return []byte(notice)
}
