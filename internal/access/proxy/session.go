package proxy

import (
	"context"
	"errors"
	"time"

	"clusternode/internal/command/core"
	"clusternode/internal/netx/reactor"
	"clusternode/internal/netx/sendq"
	"clusternode/resp"
)

// session is one client.
type session struct {
	p      *Proxy
	g      *Group
	client reactor.Pipe
	addr   string
	tls    bool
	login  Local
	limits Limits

	// See await.go. Other goroutines may use only wake and ctx.
	wake      func()
	yield     func(struct{}) bool
	ctx       context.Context // ends with the session, or when the node closes the client during offload
	cancel    context.CancelFunc
	now       time.Time // when it was last resumed
	turn      int       // bytes of work in its current turn; see spend
	alarm     alarm
	viewWatch viewWatch

	// See Usage.
	doing       State
	active      bool
	lastCommand *core.Spec

	in       input
	unparsed []byte
	parser   resp.Parser
	args     [][]byte
	pending  sendq.Queue // replies that precede out
	gone     bool        // a write has failed
	output

	router
	failed failedDial
	batch  batch

	authenticated bool
	state         state
	sentScript    bool // an EVAL may be in flight in a sharded database

	// The components; see doc.go.
	tx      transaction
	subs    subscriptions
	tracker tracker
	monitor monitor
	writes  writeLog
}

var (
	// errEnd ends a session for a reason that needs no log line.
	errEnd = errors.New("the client has ended")

	anonymousLimits = resp.AnonymousLimits()
)

// brokenError ends a session whose commands or subscriptions can no longer be accounted for.
type brokenError struct{ why string }

func (e *brokenError) Error() string { return e.why }

func newSession(g *Group, c Client) *session {
	s := &session{p: g.p, g: g, client: c.Pipe, addr: c.Addr, tls: c.TLS, login: c.Local, now: time.Now()}
	s.router = router{env: g.p.o.Env, local: &backend{link: c.Local.Pipe(), local: true}}
	s.local.tracing.reports = true
	s.ctx, s.cancel = context.WithCancel(context.Background())
	s.out.Proto, s.muted.Proto, s.w = 2, 2, &s.out
	s.writes = writeLog{host: s, router: &s.router, output: &s.output}
	s.resetComponents()
	return s
}

// resetComponents leaves the client without a transaction, subscriptions, tracking or MONITOR. The backends are not told.
func (s *session) resetComponents() {
	s.tx = transaction{host: s, router: &s.router, output: &s.output, log: &s.writes, login: s.login}
	s.subs = subscriptions{host: s, router: &s.router, output: &s.output}
	s.monitor = monitor{host: s, router: &s.router, output: &s.output}
	s.tracker = tracker{host: s, router: &s.router, output: &s.output}
}

func (s *session) close() {
	s.dropRemotes()
	s.local.abandon()
	s.finishOutput()
	s.cancel()
	s.viewWatch.end()
	s.alarm.due.Store(0)
	socket, canLinger := s.client.(reactor.Lingerer)
	if canLinger && (!s.killed() || s.in.cut) {
		socket.LingerOnClose(s.p.o.Linger)
	}
	s.local.link.Close()
	s.client.Close()
}

// disconnect returns the error that closes the client after its replies, and counts the client as closed by the proxy.
func (s *session) disconnect() error {
	s.p.Stats.Closed.Add(1)
	return errEnd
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
	if text := s.evictionReply(); text != "" && s.pending.Len() == 0 {
		_, _ = s.writeSocket([]byte("-" + text + "\r\n"))
	}
	if _, broken := errors.AsType[*brokenError](err); broken && !s.killed() && !s.p.draining.on() {
		s.pending = sendq.Queue{} // as on the ordinary port, a client that is cut off need not read first
		s.p.Stats.Closed.Add(1)
		s.p.o.Log.Verbose("Closing proxy client %s: %v", s.addr, err)
	}
}

// process executes the complete commands in unparsed.
func (s *session) process() error {
	s.useRoutes()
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
		rest, s.captured = rest[n:], 0
	}
	if err := s.drain(); err != nil {
		return err
	}
	s.keepInput(rest)
	s.captured = 0
	return nil
}

// useRoutes switches to the latest view. Nothing may be in flight.
func (s *session) useRoutes() {
	if r := s.p.latestRoutes(); r != s.routes {
		s.writes.follow(s.routes, r)
		s.routes, s.moved = r, redirect{}
		clear(s.byNode)
	}
}
