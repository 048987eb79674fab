package gossip

import (
	"errors"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"clusternode/internal/sys/chans"
)

const (
	// droppableRoom is how much may be queued before frames that are worthless when late (memberlist packets) are
	// dropped instead of queued.
	droppableRoom = 64 << 10
	// defaultSendLimit closes a link whose peer does not take what is sent, when cluster-link-sendbuf-limit is 0. A peer
	// this far behind gains nothing from the backlog: the machine repeats what still matters on the next link.
	defaultSendLimit = 8 << 20
	// defaultBulkLimit is the same for bulk links: a burst of published messages is not repeated, so it has room.
	defaultBulkLimit = 64 << 20
	// sealChunk is how much is encrypted ahead of a write(2).
	sealChunk = 64 << 10
	// keepSendBuffer: a larger send buffer goes back to the heap once it is empty.
	keepSendBuffer = 4 << 10
	// writeTimeout bounds one write(2) to a peer that takes nothing. It is long, because a stopped process should find
	// its links where it left them; memory is bounded by the send limit meanwhile.
	writeTimeout = 30 * time.Second
)

var (
	errLinkClosed   = errors.New("gossip: link closed")
	errLinkOverflow = errors.New("gossip: send buffer limit exceeded")
	errReplaced     = errors.New("gossip: replaced by a newer link")
	errNotMember    = errors.New("gossip: node is not a member any more")
)

// link is one established connection to one life of one node. Frames go out in the order in which send accepted them.
//
// Two goroutines serve it: the reader (run) and the writer (flush). Both end when the connection closes. While the writer
// is idle, push can do its work.
type link struct {
	// Constant.
	conn     net.Conn
	self     peerName // who we were when it was made
	peer     peerName
	proved   credentials // by the peer
	kind     linkKind
	outbound bool
	created  time.Time
	stats    *linkStats
	streams  *streamTable // of bulk links, as is pubsub
	pubsub   *pubsubLink
	before   []<-chan struct{} // what must have ended before the first frame, see mesh.install
	ended    chan struct{}     // closed after the last frame

	frames *frameReader // the reader's
	keys   keyState

	tallies atomic.Bool // the peer has sent a frameTally

	wake chan struct{} // one token: there is something in pending, or closed was set

	writing sync.Mutex // held by the writer during a write, and tried by push
	seal    *sealer    // nil on a plain link
	spare   []byte     // the other send buffer
	sealed  []byte     // memory for encrypted frames
	unsent  []byte     // what push has taken and the socket has not, ready for the wire

	mu       sync.Mutex
	limit    int64          // of the send buffer, in bytes
	pending  []byte         // plain frames that the writer did not take yet
	changes  []sealerChange // within pending
	inFlight int            // bytes that the writer took and did not finish
	spareCap int            // capacity of the buffer that the writer holds
	err      error          // why it was closed; nil while open
}

func newLink(conn net.Conn, s *session, outbound bool, limit int64, stats *linkStats) *link {
	l := &link{
		conn: conn, self: s.self, peer: s.peer, proved: s.proved, kind: s.kind, outbound: outbound, created: time.Now(),
		limit: sendLimit(limit, s.kind), stats: stats, seal: s.write, wake: make(chan struct{}, 1),
		ended: make(chan struct{}), keys: keyState{read: s.secret, write: s.secret},
	}
	if l.kind == bulkLink {
		l.streams, l.pubsub = newStreamTable(l), new(pubsubLink)
	} else {
		l.conn = asSocket(conn)
	}
	return l
}

// sendLimit is what cluster-link-sendbuf-limit stands for: never less than what one frame of each kind needs.
func sendLimit(directive int64, kind linkKind) int64 {
	switch {
	case directive > 0:
		return max(directive, 2*maxFrame)
	case kind == bulkLink:
		return defaultBulkLimit
	}
	return defaultSendLimit
}

func (l *link) setLimit(directive int64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.limit = sendLimit(directive, l.kind)
}

// send queues one frame; it never blocks. A frame that is not droppable and finds no room closes the link: the peer would
// otherwise see a stream with a hole.
func (l *link) send(typ byte, body []byte, droppable bool) error {
	err := l.queue(typ, body, droppable)
	if err == nil {
		chans.Notify(l.wake)
	}
	return err
}

// queue is send without waking the writer: see poke and push.
func (l *link) queue(typ byte, body []byte, droppable bool) error {
	l.mu.Lock()
	if l.err != nil {
		l.mu.Unlock()
		return errLinkClosed
	}
	queued := int64(len(l.pending) + l.inFlight)
	if droppable && queued > droppableRoom {
		l.mu.Unlock()
		l.stats.droppedLate.Add(1)
		return nil
	}
	if queued+frameHeader+int64(len(body)) > l.limit {
		l.mu.Unlock()
		l.stats.overflows.Add(1)
		l.close(errLinkOverflow)
		return errLinkOverflow
	}
	l.pending = appendFrameHeader(l.pending, typ, len(body))
	l.pending = append(l.pending, body...)
	l.mu.Unlock()
	return nil
}

// sendAll queues frames that belong together, without waking the writer: see poke. It never blocks. Like send it closes a
// link that has no room, unless next to nothing is queued.
func (l *link) sendAll(typ byte, bodies [][]byte) error {
	size := int64(0)
	for _, b := range bodies {
		size += int64(frameHeader + len(b))
	}
	l.mu.Lock()
	if l.err != nil {
		l.mu.Unlock()
		return errLinkClosed
	}
	if queued := int64(len(l.pending) + l.inFlight); queued > droppableRoom && queued+size > l.limit {
		l.mu.Unlock()
		l.stats.overflows.Add(1)
		l.close(errLinkOverflow)
		return errLinkOverflow
	}
	for _, b := range bodies {
		l.pending = appendFrameHeader(l.pending, typ, len(b))
		l.pending = append(l.pending, b...)
	}
	l.mu.Unlock()
	return nil
}

// poke wakes the writer if there is something to write.
func (l *link) poke() {
	l.mu.Lock()
	some := len(l.pending) > 0
	l.mu.Unlock()
	if some {
		chans.Notify(l.wake)
	}
}

// push is like poke, but writes a few frames itself if that needs no waiting. That saves waking the writer for each
// heartbeat. A write through TLS could block, so it is left to the writer.
func (l *link) push() {
	s, ok := l.conn.(*socket)
	if !ok || !l.writing.TryLock() {
		l.poke()
		return
	}
	defer l.writing.Unlock()
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(l.pending) == 0 {
		return
	}
	if len(l.pending) > keepSendBuffer || len(l.changes) > 0 || len(l.unsent) > 0 {
		chans.Notify(l.wake)
		return
	}
	wire := l.pending
	if l.seal != nil {
		l.sealed, _ = l.sealSome(l.sealed[:0], wire)
		wire = l.sealed
	}
	n := s.offer(wire)
	l.stats.bytesSent.Add(uint64(n))
	if n < len(wire) {
		l.unsent, l.inFlight = slices.Clone(wire[n:]), len(wire)-n
		chans.Notify(l.wake)
	}
	l.pending = l.pending[:0]
}

// flush is the writer.
func (l *link) flush() {
	for range l.wake {
		if err := l.writePending(); err != nil {
			l.close(err)
			return
		}
	}
}

// writePending takes everything that is pending and writes it with as few system calls as possible.
func (l *link) writePending() (err error) {
	l.writing.Lock()
	defer l.writing.Unlock()
	l.mu.Lock()
	if l.err != nil {
		l.mu.Unlock()
		return errLinkClosed
	}
	buf, changes := l.pending, l.changes
	l.pending, l.changes = l.spare[:0], nil
	l.inFlight, l.spareCap = len(l.unsent)+len(buf), cap(buf)
	l.mu.Unlock()
	if len(l.unsent) > 0 {
		err = l.write(l.unsent)
		l.unsent = nil
	}
	if err == nil && len(buf) > 0 {
		l.sealed, err = l.writeChanging(buf, changes, l.sealed)
	}
	if cap(buf) > keepSendBuffer {
		buf, l.sealed = nil, nil
	}
	l.spare = buf
	l.mu.Lock()
	l.inFlight, l.spareCap = 0, cap(buf)
	l.mu.Unlock()
	return err
}

// sealSome appends frames to sealed in their encrypted form until that holds a chunk, and returns the remaining ones.
func (l *link) sealSome(sealed, frames []byte) (_, rest []byte) {
	for len(frames) > 0 && len(sealed) < sealChunk {
		n := frameHeader + frameLength(frames)
		sealed = l.seal.seal(sealed, frames[frameHeader-1], frames[frameHeader:n])
		frames = frames[n:]
	}
	return sealed, frames
}

// writeAll writes plain frames, sealed in chunks when there is a secret. It returns the chunk's memory for the next time.
func (l *link) writeAll(frames, sealed []byte) ([]byte, error) {
	if l.seal == nil {
		return sealed, l.write(frames)
	}
	for len(frames) > 0 {
		sealed, frames = l.sealSome(sealed[:0], frames)
		if err := l.write(sealed); err != nil {
			return sealed, err
		}
	}
	return sealed, nil
}

func (l *link) write(b []byte) error {
	if err := l.conn.SetWriteDeadline(time.Now().Add(writeTimeout)); err != nil {
		return err
	}
	_, err := l.conn.Write(b)
	l.stats.bytesSent.Add(uint64(len(b)))
	return err
}

// run is the reader; it returns when the link is over. deliver owns the body only until it returns.
func (l *link) run(read *sealer, deliver func(l *link, typ byte, body []byte) error) {
	l.frames = newFrameReader(l.conn, read)
	for {
		typ, body, err := l.frames.next()
		if err == nil {
			l.stats.bytesReceived.Add(uint64(frameHeader + len(body)))
			err = deliver(l, typ, body)
		}
		if err != nil {
			if errors.Is(err, errForged) || errors.Is(err, errFrameTooLong) || errors.Is(err, errMalformed) {
				l.stats.droppedHostile.Add(1)
			}
			l.close(err)
			return
		}
	}
}

// close ends the link; the first reason stays. It is safe from any goroutine and never waits.
func (l *link) close(err error) {
	l.mu.Lock()
	if l.err != nil {
		l.mu.Unlock()
		return
	}
	l.err = err
	l.pending = nil
	l.mu.Unlock()
	_ = l.conn.Close() // the other end is told either way, and there is nobody left to tell about an error
	chans.Notify(l.wake)
	if l.streams != nil {
		l.streams.closeAll(err)
	}
}

// reason is why the link was closed, nil while it is open.
func (l *link) reason() error {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.err
}

// buffered reports the send buffer as CLUSTER LINKS shows it.
func (l *link) buffered() (allocated, used int64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return int64(cap(l.pending) + l.spareCap), int64(len(l.pending) + l.inFlight)
}
