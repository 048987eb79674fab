package transfer

import (
	"bufio"
	"context"
	"errors"
	"math"
	"net"
	"strconv"
	"strings"
	"sync"
	"time"

	"clusternode/cluster"
	"clusternode/gossip/member"
	"clusternode/internal/command/errtext"
	"clusternode/internal/encoding/safetext"
	"clusternode/internal/netx"
	"clusternode/internal/netx/reserve"
	"clusternode/internal/snapshot"
	"clusternode/internal/sys/chans"
	"clusternode/resp"
	"clusternode/slots"
)

// sendMoves sends the moves that go away, one after the other, until there are none.
func (s *Slots) sendMoves() {
	t := &s.slotMoves
	for {
		t.mu.Lock()
		var next *SlotMigration
		for _, m := range t.list {
			if m.out && !m.Over() {
				next = m
				break
			}
		}
		t.sending = next != nil && !chans.IsClosed(s.stopping)
		sends := t.sending
		t.mu.Unlock()
		if !sends {
			return
		}
		began := time.Now()
		err := s.sendMove(next)
		if err == nil {
			next.enter(moveDone, "")
			s.log.Notice("Slots %s migrated to node %s in %d ms", rangesText(&next.slots), next.target, time.Since(began).Milliseconds())
		} else if next.enter(moveFailed, strings.TrimPrefix(err.Error(), "ERR ")) {
			s.log.Warning("Migration of slots %s failed: %v", rangesText(&next.slots), err)
		}
	}
}

// slotSender sends the slots of one move. One goroutine sends, another reads replies.
type slotSender struct {
	s       *Slots
	m       *SlotMigration
	nc      *netx.Conn
	changes changes     // since the snapshot
	synced  chan string // what the target has confirmed
	marks   int         // how often it was asked to
	flow    flow

	mu  sync.Mutex
	err error // guarded by mu: why the connection has ended
}

var (
	errMoveFlushed = errtext.Wording("The data was flushed")
	errMoveSlow    = errtext.Wording("The target cannot keep up with the write load")
	errMoveRole    = errtext.Wording("This node is no longer a master")
	errMoveRefused = errtext.Wording("Slot ownership was not transferred")
)

// dial connects to the client port of a node. side is its part in the migration, for errors.
func (s *Slots) dial(ctx context.Context, id, side string) (*netx.Conn, error) {
	tlsSwitch := netx.TLSSwitch(s.cfg)
	host, port := s.node.View().ClientAddress(id, s.cfg.Bool(tlsSwitch))
	if host == "" {
		return nil, errtext.Phrase("The address of the %s is not known", side)
	}
	if port == 0 {
		return nil, errtext.Phrase("The %s %s", side, member.MissingPort(s.cfg, tlsSwitch))
	}
	nc, err := s.timeout.Dial(ctx, s.host.Dialer(0, tlsSwitch), net.JoinHostPort(host, strconv.Itoa(port)))
	if err != nil {
		return nil, errtext.Phrase("Can't connect to the %s: %s", side, errtext.Cause(err))
	}
	reserve.Request(nc)
	return netx.NewConn(nc), nil
}

// sendMove moves the slots; without an error they are the target's.
func (s *Slots) sendMove(m *SlotMigration) error {
	nc, err := s.dial(context.Background(), m.target, "target")
	if err != nil {
		return err
	}
	defer nc.Close()
	ended := make(chan struct{})
	defer close(ended)
	s.tasks.Go(func() { // the node's end waits for nobody
		select {
		case <-s.stopping:
			nc.Close()
		case <-ended:
		}
	})
	m.mu.Lock()
	m.nc = nc.Conn
	m.mu.Unlock()
	if m.Over() { // cancelled meanwhile
		return snapshot.ErrCanceled
	}
	nc.In = bufio.NewReaderSize(nc, 64<<10)
	x := &slotSender{s: s, m: m, nc: nc, synced: make(chan string, maxUnconfirmed)}
	x.changes.stream, x.changes.filter = s.repl.Stream, slotFilter{table: s.commands, slots: &m.slots, pinned: s.ks.Pinning()}
	err = x.run()
	if why := x.reason(); why != nil && err != nil {
		err = why
	}
	return err
}

func (x *slotSender) run() error {
	if err := x.introduce(); err != nil {
		return err
	}
	if err := x.announceSizes(); err != nil {
		return err
	}
	x.s.tasks.Go(x.readReplies)
	defer x.changes.close()
	stopRegulating := x.regulate()
	defer stopRegulating()
	x.m.enter("snapshotting", "")
	if err := x.snapshot(); err != nil {
		return err
	}
	for range maxPauses {
		x.m.enter("replicating", "")
		if err := x.catchUp(); err != nil {
			return err
		}
		if err := x.catchUpStandbys(); err != nil {
			return err
		}
		endTurn := x.s.awaitTurn()
		release, err := x.pauseWrites()
		if release != nil {
			defer endTurn()
			defer release()
			stopRegulating()
			return x.handOver()
		}
		endTurn()
		if err != nil {
			return err
		}
	}
	return errMoveSlow
}

// introduce tells the target what comes.
func (x *slotSender) introduce() error {
	commands := netx.NodeLogin(x.s.cfg).Commands()
	if n := x.s.cfg.Int("cluster-databases"); n > 1 { // the target must have every database
		commands = append(commands, []string{"SELECT", strconv.FormatInt(n-1, 10)})
	}
	x.changes.filter.targetDB = -1 // the snapshot selects databases, too
	establish := []string{"CLUSTER", "SYNCSLOTS", "ESTABLISH", x.m.source, x.m.name}
	for r := range x.m.slots.Ranges() {
		establish = append(establish, strconv.Itoa(int(r.First)), strconv.Itoa(int(r.Last)))
	}
	for _, words := range append(commands, establish) {
		v, err := x.askPatiently(words)
		if err != nil {
			return err
		}
		if v.IsError() {
			return errtext.Phrase("The target refused the migration: %s", safetext.HideArguments(v.Str))
		}
	}
	return nil
}

// maxAsks limits the wait for a target that is writing its data to disk. It waits for half of repl-timeout each time.
const maxAsks = 20

// askPatiently is ask that repeats the command after TRYAGAIN.
func (x *slotSender) askPatiently(words []string) (resp.Value, error) {
	for asks := 1; ; asks++ {
		v, err := x.ask(words)
		if err != nil || !v.IsError() || !strings.HasPrefix(v.Str, "TRYAGAIN ") || asks == maxAsks {
			return v, err
		}
		x.s.log.Notice("The migration of slots %s waits for the disk of node %s", rangesText(&x.m.slots), x.m.target)
	}
}

func (x *slotSender) say(words ...string) error {
	_, err := x.Write(netx.AppendCommand(nil, words...))
	return err
}

// Write sends bytes. A target that takes nothing for repl-timeout is given up.
func (x *slotSender) Write(b []byte) (int, error) {
	if err := x.changes.failure(); err != nil {
		return 0, err
	}
	defer x.s.timeout.Limit(x.nc)()
	x.flow.unmarked += len(b)
	return x.nc.Write(b)
}

// readReplies looks for errors, and for confirmations, until the connection ends.
func (x *slotSender) readReplies() {
	for {
		v, err := x.nc.ReadReply()
		switch {
		case err != nil:
			x.fail(errtext.Phrase("The connection to the target was lost: %s", errtext.Cause(err)))
			return
		case failedReply(&v) != "":
			x.fail(errtext.Phrase("%s%s", targetError, failedReply(&v)))
			return
		case v.Type == '+' && strings.HasPrefix(v.Str, syncedReply):
			x.m.heard.Store(time.Now().Unix())
			mark, busy := strings.CutSuffix(v.Str[len(syncedReply):], busySuffix)
			x.flow.targetBusy.Store(busy)
			x.synced <- mark
		}
	}
}

// failedReply is the error in a reply, also to one command of a transaction.
func failedReply(v *resp.Value) string {
	if v.IsError() {
		return v.Str
	}
	for i := range v.Elems {
		if text := failedReply(&v.Elems[i]); text != "" {
			return text
		}
	}
	return ""
}

// fail ends the connection; the first reason counts.
func (x *slotSender) fail(why error) {
	x.mu.Lock()
	if x.err == nil {
		x.err = why
	}
	x.mu.Unlock()
	x.nc.Close()
	close(x.synced)
}

func (x *slotSender) reason() error {
	x.mu.Lock()
	defer x.mu.Unlock()
	return x.err
}

// snapshot sends the keys, as they are at the moment from which on the changes are collected.
func (x *slotSender) snapshot() error {
	done := make(chan error, 1)
	r := &snapshot.Request{Form: snapshot.Form{Base: snapshot.SlotCommands, Slots: &x.m.slots}, Sink: x, Done: func(err error) { done <- err }}
	r.PieceEnds = x.pieceEnds
	r.Buffered = x.changes.size.Load
	r.Begin = func(at snapshot.Start) { x.changes.begin(at.Offset, at.DB) }
	x.s.snaps.Request(r)
	look := time.NewTicker(100 * time.Millisecond)
	defer look.Stop()
	for {
		select {
		case err := <-done:
			return err
		case <-look.C:
			if x.reason() != nil { // it may wait for its turn still
				x.s.snaps.Cancel(r)
			}
		}
	}
}

// sendChanges sends what has been changed in the slots so far, and returns its length.
func (x *slotSender) sendChanges() (sent int64, err error) {
	if err := x.changes.collect(x.s.host.MaxLag()); err != nil {
		return 0, err
	}
	queued := x.changes.size.Load()
	current := stretch{began: time.Now(), queued: queued}
	for sent < queued {
		n, err := x.Write(x.changes.pop())
		if err != nil {
			return 0, err
		}
		sent += int64(n)
		x.adaptThrottle(&current, int64(n))
	}
	return sent, nil
}

// confirm waits until the target has run everything that was sent, with a last command.
func (x *slotSender) confirm(ctx context.Context, command string) error {
	if err := x.mark(command); err != nil {
		return err
	}
	return x.awaitMark(ctx, x.marks)
}

// mark sends a command that the target confirms when it has run everything before it.
func (x *slotSender) mark(command string) error {
	x.marks++
	x.flow.unmarked = 0
	return x.say("CLUSTER", "SYNCSLOTS", command, strconv.Itoa(x.marks))
}

// awaitMark waits until the target has confirmed the nth mark.
func (x *slotSender) awaitMark(ctx context.Context, n int) error {
	for mark := strconv.Itoa(n); x.flow.confirmed < n; {
		select {
		case got, ok := <-x.synced:
			if !ok {
				return x.reason()
			}
			if got == mark {
				x.flow.confirmed = n
			}
		case <-ctx.Done():
			return errMoveSlow
		}
	}
	return nil
}

// awaitAck waits, for at most repl-timeout, until the target has run everything that was sent.
func (x *slotSender) awaitAck() error {
	ctx, cancel := x.s.timeout.Context(context.Background())
	defer cancel()
	return x.confirm(ctx, "ACK")
}

// nearEnough is how long the target may need for what was sent last when writes begin to wait.
// If it needs longer each time, writes wait longer.
const nearEnough = 5 * time.Millisecond

// slowRound is the duration from which a round of catchUp has to be clearly shorter than the one before.
const slowRound = 100 * time.Millisecond

// catchUp sends changes in rounds until the target is close behind. If it does not gain on the
// clients, they are throttled more with each round.
func (x *slotSender) catchUp() error {
	defer x.flow.throttle.Store(0)
	previous := int64(math.MaxInt64)
	for near := nearEnough; ; near = min(near*5/4, handOverMost/4) {
		began := time.Now()
		sent, err := x.sendChanges()
		if err != nil {
			return err
		}
		if err := x.awaitAck(); err != nil {
			return err
		}
		took, throttle := time.Since(began), time.Duration(x.flow.throttle.Load())
		switch {
		case took < near || sent == 0 && x.changes.size.Load() == 0:
			return nil
		case took < slowRound || sent < previous/4*3:
		case throttle == maxThrottle: // it will get no closer
			return nil
		default:
			x.flow.throttle.Store(int64(longerPause(throttle)))
		}
		previous = sent
	}
}

const (
	// handOverMost bounds the time for which writes wait until the target has the last of them.
	handOverMost = 2 * time.Second
	// maxPauses is how often that may not be enough before the migration fails.
	maxPauses = 10
)

// pauseWrites lets writes to the slots wait, and returns when the target has applied the last ones.
// If that takes too long, writes continue meanwhile and release is nil. Nothing is lost then, because
// the slots have not been offered yet.
func (x *slotSender) pauseWrites() (release func(), err error) {
	if !x.m.enter("failover-paused", "") {
		return nil, snapshot.ErrCanceled
	}
	release = x.s.host.HoldWrites(&x.m.slots)
	deadline := time.AfterFunc(handOverMost, release)
	x.s.ks.Gate(func() {}) // what was under way is in the stream afterwards
	sent, err := x.sendChanges()
	if err == nil && sent > 0 {
		err = x.awaitAck()
	}
	switch {
	case !deadline.Stop():
		return nil, err
	case err != nil:
		release()
		return nil, err
	}
	return release, nil
}

// patience is how long the nodes may need to agree on the owner of the slots; see cluster/migration.go.
func (s *Slots) patience() time.Duration {
	return time.Duration(s.cfg.Int("cluster-node-timeout")) * time.Millisecond / 2
}

// onlyUnsaved reports whether a call of the state machine has taken effect, although nodes.conf could not be written.
func onlyUnsaved(err error) bool { return errors.As(err, new(*cluster.SaveError)) }

// handOver lets the target have the slots. It has all changes, and writes wait.
func (x *slotSender) handOver() error {
	s, m := x.s, x.m
	err := s.node.Do(func(mach *cluster.Machine, now time.Duration) error { return mach.Offer(now, m.target, &m.slots) })
	if onlyUnsaved(err) {
		return x.awaitOwner(err) // retracts the offer
	}
	if err != nil {
		return err
	}
	m.mu.Lock()
	m.given = true // or is about to be
	m.mu.Unlock()
	// FINISH is a step of that agreement. It cannot be repeated, and waits for the target's disk and replicas.
	ctx, cancel := context.WithTimeout(context.Background(), max(handOverMost, s.patience()))
	defer cancel()
	if err = x.confirm(ctx, "FINISH"); err == nil {
		m.enter("failover-granted", "")
		err = errMoveRefused
	}
	return x.awaitOwner(err)
}

// awaitOwner waits until the slots are the target's, or this node's for certain: then it
// returns why.
func (x *slotSender) awaitOwner(why error) error {
	s, first, began := x.s, firstSlot(&x.m.slots), time.Now()
	patience := s.patience()
	for {
		t := s.host.SlotTable()
		if owner := t.Owner(first); owner != t.Myself() {
			if owner != slots.NoNode && t.Node(owner).ID != x.m.target && t.Mine(first) { // a replica of this node has taken over
				return errMoveRole
			}
			return nil
		}
		if why != errMoveRefused || time.Since(began) > patience {
			free := false
			if err := s.node.Do(func(m *cluster.Machine, now time.Duration) error { free = m.Retract(now); return nil }); err != nil && !onlyUnsaved(err) {
				return err
			}
			if t := s.host.SlotTable(); free && t.Owner(first) == t.Myself() {
				return why
			}
		}
		if !netx.Sleep(s.stopping, takePoll) {
			return errtext.ErrStopping
		}
	}
}
