package proxy

import (
	"context"
	"errors"
	"net"
	"slices"
	"sync"
	"time"

	"clusternode/command"
	"clusternode/resp"
)

// session is one client.
type session struct {
	p      *Proxy
	client net.Conn
	tls    bool
	login  Local
	limits Limits
	now    time.Time // when the latest input arrived

	// ctx ends when the node closes the client. mu guards the list of remote backends against abort.
	ctx     context.Context
	cancel  context.CancelFunc
	mu      sync.Mutex
	remotes []*backend

	in                input
	unparsed          []byte
	parser            resp.Parser
	args              [][]byte
	keys              []command.KeyPos
	readBy, writeBy   deadline
	out, muted        resp.Writer
	w                 *resp.Writer // out, or muted while CLIENT REPLY suppresses replies
	repliesOff, skips bool

	local  *backend
	routes *routes
	byNode []*backend // by the node's index in routes
	moved  redirect
	failed failedDial
	batch  batch

	authenticated bool
	state         state
	tx            transaction
	home          home
	scripts       scripts
	lostWrites    bool // a backend that has executed writes is gone
}

var (
	// errEnd ends a session for a reason that needs no log line.
	errEnd = errors.New("the client has ended")

	anonymousLimits = resp.AnonymousLimits()
)

// brokenError ends a session whose commands or subscriptions can no longer be accounted for.
type brokenError struct{ why string }

func (e *brokenError) Error() string { return e.why }

func newSession(p *Proxy, client net.Conn, tls bool) *session {
	s := &session{p: p, client: client, tls: tls, in: input{nc: client, ready: make(chan struct{}, 1)}}
	s.ctx, s.cancel = context.WithCancel(context.Background())
	s.out.Proto, s.muted.Proto, s.w = 2, 2, &s.out
	return s
}

// abort makes the session end soon. It can still write the replies that it has.
func (s *session) abort() {
	s.cancel()
	_ = s.client.SetReadDeadline(time.Unix(1, 0)) // fails if the client is closed already
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, b := range s.remotes {
		b.link.Close()
	}
}

func (s *session) close() {
	s.cancel()
	s.client.Close()
	s.dropRemotes()
	s.local.close()
}

func (s *session) serve() {
	var err error
	for err == nil {
		if err = s.read(); err == nil {
			err = s.process()
		}
		if failed := s.flush(); err == nil {
			err = failed
		}
	}
	_, broken := errors.AsType[*brokenError](err)
	switch addr := s.client.RemoteAddr(); {
	case errors.Is(err, errQueryBuffer):
		s.p.o.Log.Warning("Closing proxy client %s: %v", addr, err)
	case broken && s.ctx.Err() == nil:
		s.p.Stats.Closed.Add(1)
		s.p.o.Log.Verbose("Closing proxy client %s: %v", addr, err)
	}
}

// process executes the complete commands in unparsed.
func (s *session) process() error {
	s.useRoutes()
	s.batch.captured = 0
	rest, commands := s.unparsed, int64(0)
	defer func() { s.p.Stats.Commands.Add(commands) }()
	for len(rest) > 0 {
		limits := s.limits.Parser
		if s.authenticated = s.authenticated || s.login.Authenticated(); !s.authenticated {
			limits = &anonymousLimits
		}
		args, n, err := s.parser.Next(rest, s.args[:0], limits)
		if err != nil {
			return errors.Join(s.fail("ERR "+err.Error()), errEnd)
		}
		if n == 0 {
			break
		}
		if s.args = args; len(args) > 0 {
			commands++
			if err := s.execute(args, rest[:n]); err != nil {
				return err
			}
		}
		rest = rest[n:]
	}
	if err := s.drain(); err != nil {
		return err
	}
	if len(rest) < len(s.unparsed) {
		s.unparsed = s.unparsed[:copy(s.unparsed, rest)]
	}
	if len(s.unparsed)+len(s.tx.queued) > s.limits.QueryBuffer {
		return errQueryBuffer
	}
	return nil
}

// deadline avoids resetting a connection's timer for every call.
type deadline struct{ at time.Time }

// renew makes the deadline lie between half of d and d ahead.
func (t *deadline) renew(now time.Time, d time.Duration, set func(time.Time) error) {
	if left := t.at.Sub(now); left < d/2 || left > d {
		t.at = now.Add(d)
		_ = set(t.at) // fails on a closed connection, and so will the call that it is for
	}
}

const (
	// shrinkAfter is the time after which an idle client loses its buffers.
	shrinkAfter = time.Second
	// idleCheck is how often a client that stays idle looks at the timeout directive.
	idleCheck = 10 * time.Second
	// slowClient is how long a write may block before the client's input is read ahead.
	slowClient = 40 * time.Millisecond
)

// read waits for more input.
func (s *session) read() error {
	for wait, idleSince := shrinkAfter, time.Now(); ; {
		s.limits = s.p.o.Host.Limits()
		if cap(s.unparsed) == len(s.unparsed) {
			s.unparsed = slices.Grow(s.unparsed, max(smallBuffer, len(s.unparsed)))
		}
		room := s.unparsed[len(s.unparsed):cap(s.unparsed)]
		n, err := s.readWithin(room, wait)
		s.unparsed, s.now = s.unparsed[:len(s.unparsed)+n], time.Now()
		switch idle := s.limits.Idle; {
		case s.ctx.Err() != nil:
			return errEnd
		case n > 0:
			if s.p.Stats.BytesIn.Add(int64(n)); n == len(room) && cap(s.unparsed) < largeBuffer {
				s.unparsed = slices.Grow(s.unparsed, 3*cap(s.unparsed))
			}
			return nil
		case !timedOut(err):
			return err
		case idle > 0 && s.home.subscriptions == 0 && s.now.Sub(idleSince) > idle:
			s.p.o.Log.Verbose("Closing idle client")
			return errEnd
		case idle > 0:
			wait = min(max(idle-s.now.Sub(idleSince), shrinkAfter/4), idleCheck)
		default:
			wait = idleCheck
		}
		s.shrink()
	}
}

func (s *session) readWithin(room []byte, wait time.Duration) (int, error) {
	if s.home.backend != nil {
		s.startPump(nil)
	}
	for {
		n, pumping, err := s.in.take(room, s.home.backend != nil)
		if n > 0 || err != nil {
			return n, err
		}
		if !pumping {
			break
		}
		if err := s.awaitPump(wait); err != nil {
			return 0, err
		}
	}
	if s.readBy.renew(time.Now(), wait, s.client.SetReadDeadline); s.ctx.Err() != nil { // in this order: see abort
		return 0, errEnd
	}
	return s.client.Read(room)
}

// startPump has the client read in the background; see input.startPump.
func (s *session) startPump(onEnd func()) {
	s.readBy = deadline{} // the pump clears it
	s.in.startPump(s.limits.QueryBuffer, onEnd)
}

// shrink drops the buffers of an idle client.
func (s *session) shrink() {
	if cap(s.unparsed) > max(smallBuffer, 2*len(s.unparsed)) {
		s.unparsed = slices.Clone(s.unparsed)
	}
	s.args, s.keys, s.byNode, s.batch, s.out.Buf, s.muted.Buf = nil, nil, nil, batch{}, nil, nil
	s.local.shrink()
	for _, b := range s.remotes {
		b.shrink()
	}
}

// flush writes the replies. A client may send a whole pipeline before it reads any, so a write that blocks starts a pump.
func (s *session) flush() error {
	s.muted.Buf = s.muted.Buf[:0]
	for b := s.out.Buf; len(b) > 0; {
		wait := slowClient
		if len(b) < len(s.out.Buf) {
			wait = time.Second
		}
		s.writeBy.renew(time.Now(), wait, s.client.SetWriteDeadline)
		n, err := s.client.Write(b)
		s.p.Stats.BytesOut.Add(int64(n))
		if b = b[n:]; err != nil && (!timedOut(err) || s.ctx.Err() != nil) {
			s.out.Buf = nil
			return errEnd
		}
		if err != nil {
			s.startPump(s.batch.onEnd)
		}
	}
	s.out.Buf = s.out.Buf[:0]
	return nil
}

// sleep waits, but not beyond a change of the view. As with CLIENT PAUSE, the commands of a client that gives up
// meanwhile are dropped, because it may have sent newer ones on another connection.
func (s *session) sleep(d time.Duration) error {
	if err := s.flush(); err != nil {
		return err
	}
	s.startPump(nil)
	select {
	case <-time.After(d):
	case <-s.routes.replaced:
	case <-s.ctx.Done():
		return errEnd
	}
	if s.in.release() {
		return errEnd
	}
	s.useRoutes()
	return nil
}

// useRoutes switches to the latest view. Nothing may be in flight.
func (s *session) useRoutes() {
	if r := s.p.routes.Load(); r != s.routes {
		s.routes, s.moved = r, redirect{}
		clear(s.byNode)
	}
}
