package server

import (
	"context"
	"errors"
	"net"
	"strconv"
	"sync/atomic"
	"time"

	"clusternode/internal/netx"
	"clusternode/replication"
)

// follower follows one primary until it is told to stop: it connects, gets what
// it lacks, applies the stream, and begins again when the connection is lost.
type follower struct {
	// Constant.
	s    *Server
	host string
	port int
	ctx  context.Context // ends when it is told to stop
	halt context.CancelFunc
	prev <-chan struct{} // done of the one before it; nil: there was none
	done chan struct{}

	// over: it changes nothing any more. Set under the gate, so that whoever has
	// entered the keyspace and finds it unset may go on until it leaves.
	over atomic.Bool
}

func newFollower(s *Server, host string, port int) *follower {
	f := &follower{s: s, host: host, port: port, done: make(chan struct{})}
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
		f.s.log.Notice("%s MASTER %s:%d", how, f.host, f.port)
		how = "Connecting to"
		began := time.Now()
		if f.session() && time.Since(began) >= f.s.link.retryEvery {
			how = "Reconnecting to" // at once: the backlog over there moves on
			continue
		}
		f.during(func() { f.s.linkDown(linkConnect) })
		select {
		case <-f.ctx.Done():
		case <-time.After(f.s.link.retryEvery):
		}
	}
}

// during runs f with the world stopped, if the follower is not over, and reports
// whether it did.
func (f *follower) during(do func()) (done bool) {
	f.s.ks.Gate(func() {
		if done = !f.over.Load(); done {
			do()
		}
	})
	return done
}

// enter notes a state that changes nothing but what INFO shows.
func (f *follower) enter(t linkState) {
	if !f.over.Load() {
		f.s.link.set(t)
	}
}

// session is one connection from its beginning to its end. It reports whether the
// stream has flowed.
func (f *follower) session() (flowed bool) {
	s := f.s
	f.enter(linkConnecting)
	s.log.Notice("MASTER <-> REPLICA sync started")
	nc, err := f.dial()
	if err != nil {
		var handshake *netx.HandshakeError
		switch {
		case f.ctx.Err() != nil:
		case errors.As(err, &handshake) && !handshake.Closed():
			s.tls.LogHandshakeFailure("Error connecting to the MASTER", err)
		case timedOut(err):
			s.log.Warning("Timeout connecting to the MASTER...")
		default:
			s.log.Warning("Error condition on socket for SYNC: %s", cause(err))
		}
		return false
	}
	defer nc.Close()
	defer context.AfterFunc(f.ctx, func() { nc.Close() })()
	s.link.reached(nc)
	s.log.Notice("Non blocking connect for SYNC fired the event.")
	f.enter(linkHandshake)
	wire := replication.NewWire(nc, s.repl.Timeout.Duration, f.heard)
	answer, err := wire.Handshake(f.introduction(), f.log)
	s.failover.Answered(f.host, f.port, answer, err, f.during)
	switch {
	case timedOut(err) && f.ctx.Err() == nil:
		s.log.Warning("Timeout connecting to the MASTER...")
		return false
	case err != nil || answer.Kind == replication.AnswerLater:
		return false
	case answer.Kind == replication.AnswerContinue:
		if !f.goOn(answer) {
			return false
		}
	default:
		if err := f.sync(wire, answer); err != nil {
			if f.ctx.Err() == nil {
				s.log.Warning("%s", cause(err))
			}
			return false
		}
	}
	f.apply(wire, answer.Kind != replication.AnswerSync)
	return true
}

// reached notes the address of the primary.
func (l *primaryLink) reached(nc net.Conn) {
	ip, _, _ := net.SplitHostPort(nc.RemoteAddr().String())
	l.mu.Lock()
	l.peer = ip
	l.mu.Unlock()
}

// introduction is what the node tells its primary. The directives are read at
// every connect.
func (f *follower) introduction() replication.HandshakeOptions {
	s, c := f.s, f.s.cfg
	o := replication.HandshakeOptions{
		User: c.String("masteruser"), Password: c.String("masterauth"),
		Port: int(c.Int("replica-announce-port")), IP: c.String("replica-announce-ip"),
		Ask: replication.AskAll, Failover: s.failover.HandsOver(f.host, f.port),
	}
	if s.bus != nil {
		o.NodeID = s.bus.node.View().MyPrimaryID()
	}
	if o.Port == 0 && c.Bool("tls-replication") {
		o.Port = int(c.Int("tls-port"))
	}
	if o.Port == 0 {
		o.Port = s.listeners.Port()
	}
	if s.link.resumes.Load() {
		o.Ask = replication.Request{ID: s.repl.Identity().ID, Offset: s.repl.Stream.Offset() + 1}
	}
	return o
}

// dial connects to the primary.
func (f *follower) dial() (net.Conn, error) {
	return f.s.repl.Timeout.Dial(f.ctx, f.s.dialer(0, "tls-replication"), net.JoinHostPort(f.host, strconv.Itoa(f.port)))
}

// timedOut reports whether the error is that somebody did not answer in time.
func timedOut(err error) bool {
	var timeout net.Error
	return errors.As(err, &timeout) && timeout.Timeout()
}

// heard is told of what comes from the primary.
func (f *follower) heard(int) {
	if f.s.linkUp() { // see data_age.go
		f.s.link.heard.Store(f.s.sinceStart())
	}
}

// log writes a line of package replication, unless the follower was told to stop:
// then all errors come from that.
func (f *follower) log(l replication.Line) {
	switch {
	case f.ctx.Err() != nil:
	case l.Warning:
		f.s.log.Warning("%s", l.Text)
	default:
		f.s.log.Notice("%s", l.Text)
	}
}

// goOn takes the history up where the node stands. It reports false if the
// follower is over.
func (f *follower) goOn(a replication.Answer) bool {
	s := f.s
	return f.during(func() {
		before := s.repl.Identity()
		now := before.Continued(a.ID, s.repl.Stream.Offset())
		s.setIdentity(now)
		if now.ID != before.ID {
			// They have to learn the new name, and can go on at once.
			s.primary.DisconnectReplicas("the primary's replication id changed")
		}
		s.keepBacklog()
		f.connected()
	})
}

// connected notes that the stream flows; the world is stopped.
func (f *follower) connected() {
	s := f.s
	s.link.unapplied.Store(0)
	s.link.heard.Store(s.sinceStart())
	s.link.set(linkConnected)
	s.judgeData()
}

// apply runs the stream until the connection ends.
func (f *follower) apply(wire *replication.Wire, acks bool) {
	a := f.newApplier(wire)
	if acks {
		ended := make(chan struct{})
		defer close(ended)
		f.s.tasks.Go(func() { a.acknowledge(ended) })
	}
	err := a.run()
	a.close()
	s := f.s
	f.during(func() {
		switch {
		case timedOut(err):
			s.log.Notice("MASTER timeout: no data nor PING received...")
			s.logLost()
		case errors.Is(err, errMasterGarbage):
			s.log.Notice("Connection with master lost.")
			s.link.resumes.Store(false)
		default:
			s.logLost()
		}
		s.linkDown(linkConnect)
	})
}

// acknowledge tells the primary each second how far the node is, and at once when
// it begins.
func (a *applier) acknowledge(ended <-chan struct{}) {
	every := time.NewTicker(time.Second)
	defer every.Stop()
	for {
		if a.ack() != nil {
			return
		}
		select {
		case <-every.C:
		case <-ended:
			return
		}
	}
}

// ack sends the offset up to which all is applied.
func (a *applier) ack() error {
	_, err := a.wire.Write(replication.AppendAck(nil, a.s.repl.Stream.Offset(), a.s.aof.onDisk()))
	return err
}
