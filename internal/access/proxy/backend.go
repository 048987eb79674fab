package proxy

import (
	"io"
	"slices"
	"time"

	"clusternode/internal/command/errtext"
	"clusternode/internal/netx/reactor"
	"clusternode/internal/sys/bufpool"
)

// backend is a session's connection to one node.
type backend struct {
	node   string // its ID; "" for the local one
	link   reactor.Pipe
	local  bool
	legacy bool // the node's release has no links, so this is a socket

	unsent  []byte
	replies replyReader
	listener

	boot     uint64 // identifies the node's process
	opening  bool   // only the proxy's own commands are in flight
	serial   int    // of the client's state that it has
	inBatch  bool
	skipping bool // it has refused a request
	ended    bool // it was told that the client has gone

	wrote       bool // WAIT must ask it
	unconfirmed bool // see wait.go
	tracing     tracing
}

// abandon tells the node that the client has gone. A legacy backend takes no request afterwards.
func (b *backend) abandon() {
	if !b.ended {
		b.ended = true
		b.link.Abandon()
	}
}

func (b *backend) shrink() {
	if b.unsent = nil; b.replies.buffered() == 0 {
		b.replies = replyReader{}
	}
}

// poll takes some of the output that has arrived, and reports whether there was any. There may be more without another
// wake-up.
func (b *backend) poll() (got bool, err error) {
	n, err := b.replies.readFrom(b.link)
	if err != nil {
		return false, b.broke(err)
	}
	return n > 0, nil
}

func (b *backend) broke(cause error) error {
	return &brokenError{"the connection to node " + b.node + " broke: " + errtext.Cause(cause)}
}

// usable reports whether an idle backend is still open, as far as is known.
func (b *backend) usable() bool {
	return b.link.Err() == nil && !(b.legacy && (b.ended || b.link.Abandoned()))
}

// dismissed reports whether the node has closed this client, and not the link. A legacy backend cannot tell.
func (b *backend) dismissed() bool { return b.link.Err() == io.EOF && !b.legacy }

// reviewBackends ends an idle session if a node has closed its client, as after CLIENT KILL or a change of the user.
func (s *session) reviewBackends() error {
	if s.killed() {
		return errEnd
	}
	for _, b := range s.remotes {
		if b.dismissed() {
			return &brokenError{"node " + b.node + " has closed the connection"}
		}
	}
	return nil
}

// send adds a request to what transmit writes. A long one is not copied.
func (s *session) send(b *backend, raw []byte) error {
	if s.tracker.caching || b.caching {
		s.tracker.sendCaching(b)
	}
	if b.legacy {
		raw = s.forLegacy(raw)
	}
	if len(raw) < largeBuffer {
		b.unsent = append(bufpool.Reserve(b.unsent, len(raw)), raw...)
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
	err := s.write(b, unsent)
	release(&b.unsent) // a pipe keeps no reference to what is written
	return err
}

func (s *session) write(b *backend, bytes []byte) error {
	for silence := (silence{}); len(bytes) > 0; {
		if s.killed() {
			return errEnd
		}
		n, err := b.link.Write(bytes)
		if err != nil {
			return b.broke(err)
		}
		if bytes = bytes[n:]; len(bytes) > 0 {
			if err := s.endure(b, &silence); err != nil {
				return err
			}
		}
	}
	return nil
}

// fill waits for more of a backend's output.
func (s *session) fill(b *backend) error {
	for silence := (silence{}); ; {
		if got, err := b.poll(); got || err != nil {
			return err
		}
		if b.legacy && !b.opening && (s.doing == Blocked || silence.timeouts > 0) {
			if s.readAhead(); s.in.ended { // not earlier, because the client may have only closed its side
				b.abandon()
			}
		}
		if err := s.endure(b, &silence); err != nil {
			return err
		}
	}
}

// silence is the state of one wait for a backend.
type silence struct {
	due                        time.Time // of the next timeout
	timeouts                   int
	deposedAt, unreachableFrom time.Time
}

// wait is the time until the session next looks at the cluster.
func (q *silence) wait() time.Duration { return 100 * time.Millisecond << min(q.timeouts/8, 3) }

// deposedGrace is how long a node that has no slots any more may take to answer.
const deposedGrace = time.Second

// endure waits once for a backend, and returns nil if the session should try it again.
func (s *session) endure(b *backend, q *silence) error {
	if !s.now.Before(q.due) {
		if !q.due.IsZero() {
			q.timeouts++
			if err := s.judgeSilence(b, q); err != nil {
				return err
			}
		}
		q.due = s.now.Add(q.wait())
	}
	if q.timeouts > 0 {
		s.readAhead()
	}
	if err := s.relayDuring(b, q.timeouts > 0 || s.doing == Blocked); err != nil {
		return err
	}
	return s.await(max(q.due.Sub(s.now), alarmTick))
}

// judgeSilence returns nil as long as the node is reachable and keeps its slots, because commands may block or be slow.
func (s *session) judgeSilence(b *backend, q *silence) error {
	lasts := func(since *time.Time, holds bool, limit time.Duration) bool {
		if !holds || since.IsZero() {
			*since = s.now
		}
		return s.now.Sub(*since) > limit
	}
	r := s.p.routes.Load().survey()
	deposed := !slices.Contains(r.primaries, b.node) && r.view.Failed(b.node)
	switch {
	case b.local:
	case b.opening && r.view.Failed(b.node):
		return &brokenError{"node " + b.node + " is unreachable"}
	case lasts(&q.deposedAt, deposed, min(deposedGrace, s.limits.NodeTimeout)):
		return &brokenError{"node " + b.node + " has been replaced, and has not answered"}
	case lasts(&q.unreachableFrom, r.view.Failed(b.node), 2*s.limits.NodeTimeout):
		return &brokenError{"node " + b.node + " is unreachable"}
	}
	return s.flush() // earlier replies need not wait
}
