package proxy

import (
	"context"
	"iter"
	"sync"
	"sync/atomic"

	"clusternode/internal/netx/reactor"
)

// Client is an accepted connection.
type Client struct {
	Pipe  reactor.Pipe
	Addr  string
	TLS   bool
	Local Local
	Ended func() // is called when the session has ended; may be nil
}

// Group is the sessions of one reactor. They share their links.
type Group struct {
	p       *Proxy
	reactor reactor.Reactor
	ctx     context.Context // ends with Close
	cancel  context.CancelFunc
	busy    atomic.Int64 // sessions and links
	alarms  alarms
	bulk    bulkQueue

	mu     sync.Mutex
	links  map[linkKey]*link
	tokens map[linkKey]string // of the last link that was open
}

// NewGroup returns a group whose sessions and links run on r.
func (p *Proxy) NewGroup(r reactor.Reactor) *Group {
	g := &Group{p: p, reactor: r, links: map[linkKey]*link{}, tokens: map[linkKey]string{}}
	g.ctx, g.cancel = context.WithCancel(context.Background())
	g.bulk.wake = r.Task(g.bulk.next)
	return g
}

// Serve starts the session of a client. It ends with the client or its local connection, and closes both.
func (g *Group) Serve(c Client) {
	g.p.Stats.Accepted.Add(1)
	g.p.Stats.Clients.Add(1)
	g.busy.Add(1)
	s := newSession(g, c)
	resume, _ := iter.Pull(func(yield func(struct{}) bool) { // it always runs to its end
		s.yield = yield
		c.Pipe.Notify(s.wake)
		s.local.link.Notify(s.wake)
		g.p.draining.sessions.Store(c.Pipe, s.wake)
		s.serve()
		g.p.draining.sessions.Delete(c.Pipe)
		s.close()
		g.p.Stats.Clients.Add(-1)
		g.busy.Add(-1)
		if c.Ended != nil {
			c.Ended()
		}
	})
	s.wake = g.reactor.Task(func() { resume() })
	s.alarm.wake = s.wake
	s.wake()
}

// Close breaks the links. The caller closes the local connections, and runs the reactor until Ended.
func (g *Group) Close() { g.cancel() }

// Ended reports whether the group has neither sessions nor links.
func (g *Group) Ended() bool { return g.busy.Load() == 0 }
