package primary

import (
	"math"
	"slices"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"clusternode/internal/sys/osproc"
	"clusternode/replication"
)

// inlineLimit is the most that a worker writes to a replica itself, in bytes.
// More is left to its writer, so that one large value does not stall an event loop.
const inlineLimit = 1 << 20

// Sender writes the stream to an online replica. It is shared by the replica's
// writer, which may block, and by workers at the reply barrier, which never do.
type Sender struct {
	r      *Replica
	socket descriptor
	cursor *replication.Cursor // moved under mu

	// lagging is set from a short write until the replica has caught up. Replies do not
	// wait for it meanwhile, so a slow replica never slows clients down.
	lagging atomic.Bool

	mu     sync.Mutex
	closed bool
	fill   func(fd uintptr) // fillSocket, bound once to avoid an allocation per write
	vec    [replication.GatherBlocks][]byte
}

// descriptor is a syscall.RawConn, or a connection from netx.Unpoll.
type descriptor interface{ Control(func(fd uintptr)) error }

// follow sends the stream until the connection ends.
func (r *Replica) follow(c *replication.Cursor) {
	nc := r.nc
	if r.tls != nil {
		nc = r.tls.NetConn()
	}
	socket, unpolled := nc.(descriptor)
	if !unpolled {
		var err error
		if socket, err = nc.(syscall.Conn).SyscallConn(); err != nil {
			return
		}
	}
	s := &Sender{r: r, socket: socket, cursor: c}
	s.fill = s.fillSocket
	r.p.addSender(s)
	defer s.close()
	for !(r.rang() && r.peer.Gone()) && !r.overLimit() {
		before := c.Offset()
		idle, ok := s.send()
		switch {
		case !ok:
			return
		case r.standby.Load() && c.Offset() != before && !s.lagging.Load():
			time.Sleep(standbyPause)
		case idle && !r.awaitBytes(c):
			return
		}
	}
}

// close stops workers from using the cursor.
func (s *Sender) close() {
	s.mu.Lock()
	s.closed = true
	s.mu.Unlock()
	s.r.p.removeSender(s)
}

// ClearedOffset is the offset up to which replies need not wait for this replica:
// math.MaxInt64 while it lags.
func (s *Sender) ClearedOffset() int64 {
	if s.lagging.Load() {
		return math.MaxInt64
	}
	return s.cursor.Offset()
}

// send is one step of the replica's writer. If idle, everything is sent and the cursor
// will signal new bytes. ok is false when the connection must end.
func (s *Sender) send() (idle, ok bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.sendWithoutBlocking()
	b := s.cursor.Next()
	if b == nil {
		return true, !s.cursor.Lost()
	}
	if s.lagging.Load() {
		if s.r.startBuffer(s.cursor) { // a replica may still be loading its snapshot
			s.closed = !s.r.drainBuffer(true) // after a failure the cursor may be past unsent bytes
			return false, !s.closed
		}
		if !s.r.write(b) {
			return false, false
		}
		s.cursor.Advance(len(b))
	}
	return false, true
}

// TrySend lets a worker write in place of the replica's writer. The caller wakes that
// writer afterwards, in case bytes are left.
func (s *Sender) TrySend() {
	if lag := s.cursor.Lag(); lag == 0 || lag > inlineLimit || s.lagging.Load() || !s.mu.TryLock() {
		return
	}
	defer s.mu.Unlock()
	if !s.closed {
		s.sendWithoutBlocking()
	}
}

func (s *Sender) sendWithoutBlocking() {
	if s.socket.Control(s.fill) != nil {
		s.lagging.Store(true)
	}
	s.r.p.advanced()
}

// fillSocket writes up to the current end of the stream, or until the socket is full. An
// error counts as a full socket: the blocking write that follows reports it.
func (s *Sender) fillSocket(fd uintptr) {
	write := func(parts [][]byte) int {
		n := s.writeNow(fd, parts)
		if n > 0 {
			s.r.took(n)
		}
		return n
	}
	for left := s.cursor.Lag(); left > 0; {
		offered, n := s.cursor.Gather(&s.vec, write)
		if offered == 0 { // the cursor is lost
			return
		}
		if n < offered {
			s.lagging.Store(true)
			return
		}
		left -= int64(n)
	}
	s.lagging.Store(false)
}

// writeNow is writeSocket for plaintext. With TLS, bytes count only once the socket has their whole record.
func (s *Sender) writeNow(fd uintptr, parts [][]byte) (sent int) {
	secure := s.r.tls
	if secure == nil {
		return osproc.WriteSocketParts(fd, parts)
	}
	for _, b := range parts {
		n, _ := secure.Send(func(ciphertext []byte) (int, error) { return osproc.WriteSocket(fd, ciphertext), nil }, b)
		if sent += n; n < len(b) {
			break
		}
	}
	return sent
}

// Senders returns the replicas that replies wait for. The slice must not be changed.
func (p *Primary) Senders() []*Sender {
	if list := p.senders.Load(); list != nil {
		return *list
	}
	return nil
}

func (p *Primary) addSender(s *Sender) {
	p.sendersMu.Lock()
	p.allSenders = append(p.allSenders, s)
	p.sendersMu.Unlock()
	p.listSenders()
}

func (p *Primary) removeSender(s *Sender) {
	p.sendersMu.Lock()
	p.allSenders = slices.DeleteFunc(p.allSenders, func(o *Sender) bool { return o == s })
	p.sendersMu.Unlock()
	p.listSenders()
}

// listSenders updates the result of Senders.
func (p *Primary) listSenders() {
	p.sendersMu.Lock()
	list := slices.DeleteFunc(slices.Clone(p.allSenders), func(s *Sender) bool { return s.r.standby.Load() })
	p.senders.Store(&list)
	p.sendersMu.Unlock()
	p.advanced()
}

// advanced tells the reply barrier to check its held replies again, if it has any.
func (p *Primary) advanced() {
	if p.awaited.Load() {
		p.host.BarrierAdvanced()
	}
}
