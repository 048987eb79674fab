package server

import (
	"net"
	"sync"

	"clusternode/internal/command/core"
	"clusternode/internal/netx/mux"
	"clusternode/internal/netx/reactor"
)

// incomingLink carries the clients of another node's proxy. Each of its channels is a connection of its own, which
// starts logged out. The link itself executes no command, and needs no login.
type incomingLink struct {
	*mux.Link
	c       *conn
	wake    func() // has the owner call flush
	token   string // a secret of the proxy, with which it can break the link from another connection
	stalled bool   // frames wait until c.out is sent
}

// linkListener is where the connections on a link come from.
var linkListener = &listener{Network: "tcp"}

const errLinkedClients = "-ERR max number of clients on proxy links reached\r\n"

// tokenSize is the least length of a token: 128 bits in base 32.
const tokenSize = 26

// asksForLink reports whether args are "@proxy link TOKEN REPLACES".
func asksForLink(args [][]byte) bool {
	return len(args) == 4 && core.ProxyControl(args[:2]) == "link" && len(args[2]) >= tokenSize && len(args[2]) <= 4*tokenSize
}

// linkSet finds the incoming links by their tokens.
type linkSet struct{ byToken sync.Map }

// end breaks a link, so that no further input of its clients is executed.
func (t *linkSet) end(l *incomingLink) {
	t.byToken.CompareAndDelete(l.token, l)
	l.Break(net.ErrClosed)
}

// acceptLink makes a connection a link. Its owner calls it.
func acceptLink(w *worker, c *conn, token, replaces string) {
	links := &w.s.clients.links
	if found, ok := links.byToken.Load(replaces); ok {
		old := found.(*incomingLink)
		links.end(old)
		w.s.kill(old.c)
	}
	l := &incomingLink{c: c, token: token}
	if k, ok := c.tr.(*stream); ok {
		l.wake = func() { k.post(message{kind: messageFlushLink, c: c}) }
	} else {
		l.wake = w.l.taskOf(c, l.flush)
	}
	l.Link = mux.Accepted(l.wake)
	c.proxy.link = l
	links.byToken.Store(token, l)
	c.Flags |= core.ClientProxied | core.ClientNoEvict
	w.s.logOut(c)
}

// receive takes the link's input.
func (l *incomingLink) receive(w *worker, data []byte) {
	s := w.s
	opened, err := l.Receive(data)
	if err != nil {
		s.log.Warning("Closing the proxy link from %s: %v", l.c.addr, err)
		w.hangUp(l.c)
		return
	}
	for _, channel := range opened {
		p := &pipeEnd{Pipe: channel, from: linkListener, addr: l.c.addr, laddr: l.c.laddr, count: &s.counters.LinkedClients}
		// The proxy of each node may bring all its clients.
		switch limit := s.lim.maxClients.Load() * int64(s.bus.node.View().KnownNodes()); {
		case p.count.Add(1) > limit:
			p.count.Add(-1)
			s.counters.Rejected.Add(1)
			refuseChannel(channel)
		case w.l != nil:
			w.l.adoptPipe(p)
		default:
			p.serveOnGoroutine(s)
		}
	}
}

func refuseChannel(channel reactor.Pipe) {
	_, _ = channel.Write([]byte(errLinkedClients)) // on a full link, the proxy only sees the close
	channel.Close()
}

// flush sends frames. Their replies have passed the barrier and the output limits of their own connections.
func (l *incomingLink) flush(w *worker) {
	c := l.c
	if l.stalled = c.unread() > 0; l.stalled || c.closing {
		return
	}
	err := l.Flush(func(frames []byte) (int, error) {
		n, err := c.tr.send(frames)
		if n < len(frames) {
			c.out.AddCopy(frames[n:])
		}
		return len(frames), err
	})
	if err != nil {
		w.hangUp(c)
	}
}
