package proxy

import (
	"slices"
	"time"

	"clusternode/internal/errtext"
)

// backend is a session's connection to one node.
type backend struct {
	node  string // its ID; "" for the local one
	link  Link
	local bool

	unsent          []byte
	replies         replyReader
	readBy, writeBy deadline
	usedAt          time.Time

	// A pump reads a backend from the time that it becomes the home.
	chunks chan []byte // closed when the link ends
	done   chan struct{}

	boot     uint64 // identifies the node's process
	opening  bool   // only the proxy's own commands are in flight
	serial   int    // of the client's state that it has
	inBatch  bool
	skipping bool // it has refused a request
	wrote    bool
	ended    bool // it was told that the client has gone
}

func (b *backend) close() {
	if b.link.Close(); b.done != nil {
		close(b.done)
	}
}

func (b *backend) shrink() {
	if b.unsent = nil; b.replies.buffered() == 0 {
		b.replies = replyReader{}
	}
}

// usable reports whether an idle remote backend is still open, as far as can be known.
func (b *backend) usable(now time.Time) bool {
	switch {
	case b.ended:
		return false
	case b.chunks != nil:
		select {
		case chunk, open := <-b.chunks:
			b.replies.add(chunk)
			return open
		default:
			return true
		}
	case now.Sub(b.usedAt) < checkAfter:
		return true
	}
	return b.link.(socket).quiet()
}

func (b *backend) startPump() {
	if b.chunks != nil {
		return
	}
	b.chunks, b.done = make(chan []byte, 1), make(chan struct{})
	_ = b.link.SetReadDeadline(time.Time{}) // fails on a closed link, and so will the read
	go func() {
		defer close(b.chunks)
		for buf := make([]byte, smallBuffer); ; {
			n, err := b.link.Read(buf)
			if err != nil {
				return
			}
			select {
			case b.chunks <- slices.Clone(buf[:n]):
			case <-b.done:
				return
			}
			if n == len(buf) && n < largeBuffer {
				buf = make([]byte, 4*n)
			} else if n < smallBuffer && len(buf) > 16*smallBuffer {
				buf = make([]byte, smallBuffer)
			}
		}
	}()
}

// send adds a request to what transmit writes. A long one is not copied.
func (s *session) send(b *backend, raw []byte) error {
	if len(raw) < largeBuffer {
		b.unsent = append(b.unsent, raw...)
		return nil
	}
	if err := s.transmit(b); err != nil {
		return err
	}
	return s.write(b, raw)
}

func (s *session) transmit(b *backend) error {
	unsent := b.unsent
	b.unsent = unsent[:0]
	return s.write(b, unsent)
}

func (s *session) write(b *backend, bytes []byte) error {
	for silence := (silence{}); len(bytes) > 0; {
		b.usedAt = s.now
		b.writeBy.renew(s.now, silence.wait(), b.link.SetWriteDeadline)
		n, err := b.link.Write(bytes)
		if bytes = bytes[n:]; err != nil {
			if err = s.endure(b, &silence, err); err != nil {
				return err
			}
		}
	}
	return nil
}

// fill waits for more of a backend's output.
func (s *session) fill(b *backend) error {
	for silence := (silence{}); ; {
		err := s.fillWithin(b, silence.wait())
		if err == nil {
			return nil
		}
		if err = s.endure(b, &silence, err); err != nil {
			return err
		}
	}
}

func (s *session) fillWithin(b *backend, wait time.Duration) error {
	if b.chunks == nil {
		b.readBy.renew(s.now, wait, b.link.SetReadDeadline)
		return b.replies.readFrom(b.link)
	}
	select {
	case chunk, open := <-b.chunks:
		return b.takeChunk(chunk, open)
	case <-time.After(wait):
		return errTimeout
	}
}

func (b *backend) takeChunk(chunk []byte, open bool) error {
	if !open {
		return &brokenError{"the node has closed the connection"}
	}
	b.replies.add(chunk)
	return nil
}

// silence is the state of one wait for a backend.
type silence struct {
	timeouts                   int
	deposedAt, unreachableFrom time.Time
}

// wait is the time until the session next looks at the cluster.
func (q *silence) wait() time.Duration { return 100 * time.Millisecond << min(q.timeouts/8, 3) }

// deposedGrace is how long a node that has no slots any more may take to answer.
const deposedGrace = time.Second

// endure takes an error of a backend, and returns nil if the session should go on waiting. That is as long as the node
// is reachable and keeps its slots, because commands may block or be slow.
func (s *session) endure(b *backend, q *silence, err error) error {
	if !timedOut(err) {
		return &brokenError{"the connection to node " + b.node + " broke: " + errtext.Cause(err)}
	}
	q.timeouts++
	s.now = time.Now()
	lasts := func(since *time.Time, holds bool, limit time.Duration) bool {
		if !holds || since.IsZero() {
			*since = s.now
		}
		return s.now.Sub(*since) > limit
	}
	r := s.p.routes.Load().survey()
	deposed := !slices.Contains(r.primaries, b.node) && r.view.Failed(b.node)
	switch {
	case s.ctx.Err() != nil:
		return errEnd
	case b.local:
	case b.opening && r.view.Failed(b.node):
		return &brokenError{"node " + b.node + " is unreachable"}
	case lasts(&q.deposedAt, deposed, min(deposedGrace, s.limits.NodeTimeout)):
		return &brokenError{"node " + b.node + " has been replaced, and has not answered"}
	case lasts(&q.unreachableFrom, r.view.Failed(b.node), 2*s.limits.NodeTimeout):
		return &brokenError{"node " + b.node + " is unreachable"}
	}
	if err := s.flush(); err != nil { // earlier replies need not wait
		return err
	}
	if b != s.home.backend && !b.replies.inReply {
		return s.relayPushes()
	}
	return nil
}
