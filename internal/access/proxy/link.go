package proxy

import (
	"bufio"
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"net"
	"strings"
	"sync/atomic"
	"time"

	"clusternode/internal/command/errtext"
	"clusternode/internal/netx"
	"clusternode/internal/netx/mux"
	"clusternode/internal/netx/reactor"
	"clusternode/internal/sys/bufpool"
)

// linkKey identifies the node at the end of a link.
type linkKey struct {
	node, addr string
	tls        bool
}

// link is a group's connection to another node. Each backend there is one of its channels.
type link struct {
	g               *Group
	key             linkKey
	token, replaces string // see handshake

	opened chan struct{} // closed when the dial has set one of the next two fields
	mux    *mux.Link
	err    error

	legacyBoot atomic.Uint64 // with errNoLinks: the process that has given that answer

	heard  atomic.Bool
	broken context.Context
	end    context.CancelCauseFunc
}

var (
	errNoLinks = errors.New("the node's release has no links")
	errSilent  = errors.New("nothing arrives on the link")
)

// linkTo returns the link to a node, which may still be dialing.
func (g *Group) linkTo(key linkKey) *link {
	g.mu.Lock()
	defer g.mu.Unlock()
	l := g.links[key]
	if l == nil {
		l = &link{g: g, key: key, token: rand.Text(), replaces: cmp.Or(g.tokens[key], noToken), opened: make(chan struct{})}
		l.broken, l.end = context.WithCancelCause(g.ctx)
		g.links[key] = l
		g.busy.Add(1)
		go l.run()
	}
	return l
}

// forget makes the next session dial again.
func (l *link) forget() {
	l.g.mu.Lock()
	defer l.g.mu.Unlock()
	if l.g.links[l.key] == l {
		delete(l.g.links, l.key)
	}
}

// inTask runs f on the reactor, and waits for it.
func (g *Group) inTask(f func()) {
	done := make(chan struct{})
	g.reactor.Task(func() {
		f()
		close(done)
	})()
	<-done
}

// run opens the link, watches it, and closes it. Tasks do its I/O.
func (l *link) run() {
	g, p := l.g, l.g.p
	defer g.busy.Add(-1)
	defer l.end(nil)
	nc, err := g.handshake(l.key, l.token, l.replaces)
	var socket reactor.Pipe
	if err == nil {
		g.mu.Lock()
		g.tokens[l.key] = l.token
		g.mu.Unlock()
		_ = netx.TCP(nc).SetLinger(0) // the kernel must not go on sending the requests of clients that have been closed
		g.inTask(func() {
			if socket, err = g.reactor.Attach(nc); err == nil {
				l.start(socket)
			}
		})
	}
	if l.err = err; err != nil && !errors.Is(err, errNoLinks) {
		l.forget()
		defer g.probe(l.key)
	}
	if close(l.opened); err != nil {
		return
	}
	p.Stats.Links.Add(1)
	l.fail(l.watch())
	g.inTask(socket.Close)
	p.Stats.Links.Add(-1)
	if g.ctx.Err() == nil {
		p.Stats.BrokenLinks.Add(1)
		p.o.Log.Verbose("The proxy link to node %s has ended: %s", l.key.node, errtext.Cause(context.Cause(l.broken)))
	}
}

func (l *link) fail(cause error) {
	l.forget()
	l.mux.Break(cause)
	l.end(cause)
}

// linkReads bounds what a link reads before other tasks run.
const linkReads = 16

// start makes the link's tasks. The writer is woken behind the sessions that are ready, and so sends all their requests
// with one system call.
func (l *link) start(socket reactor.Pipe) {
	send := socket.Write
	write := l.g.reactor.Task(func() {
		if err := l.mux.Flush(send); err != nil {
			l.fail(err)
		}
	})
	l.mux = mux.Dialed(write)
	var read func()
	read = l.g.reactor.Task(func() {
		buf := bufpool.Get(largeBuffer)[:largeBuffer]
		defer bufpool.Put(buf)
		defer write() // the event may be that the socket has room again
		for range linkReads {
			n, err := socket.Read(buf)
			if n > 0 {
				l.heard.Store(true)
				_, err = l.mux.Receive(buf[:n])
			}
			if err != nil {
				l.fail(err)
			}
			if err != nil || n == 0 {
				return
			}
		}
		read()
	})
	socket.Notify(read)
	read()
}

// pingsPerTimeout is how often a silent link is pinged within cluster-node-timeout.
const pingsPerTimeout = 4

// watch returns when the link must end. Silence is not enough, because a command such as SAVE stops the whole node.
// The cluster must also have marked the node as failed, or a new connection must get an answer.
func (l *link) watch() error {
	g := l.g
	for silent, doomed := 0, false; ; {
		if !netx.Sleep(l.broken.Done(), max(g.p.o.Host.Limits().NodeTimeout/pingsPerTimeout, alarmTick)) {
			return context.Cause(l.broken)
		}
		if silent > 0 {
			g.inTask(func() {}) // this node may be the one that is stopped
		}
		switch silent++; {
		case l.heard.Swap(false):
			silent, doomed = 0, false
		case doomed:
			_ = g.tryLink(l.key, l.token) // if that fails, the next link replaces this one
			return errSilent
		case silent <= pingsPerTimeout:
			l.mux.Ping()
		default:
			doomed = g.p.routes.Load().view.Failed(l.key.node) && silent > 3*pingsPerTimeout || g.answers(l.key)
		}
	}
}

func (g *Group) answers(key linkKey) bool {
	err := g.tryLink(key, noToken)
	_, refused := errors.AsType[*unusableError](err)
	return err == nil || refused
}

const noToken = "-"

// handshake returns a connection that the node has accepted as a link. The node first breaks the link whose token is
// replaces. It may not have seen that one end, and would still execute late requests and serve blocked clients there.
func (g *Group) handshake(key linkKey, token, replaces string) (net.Conn, error) {
	ctx, cancel := g.p.dialContext(g.ctx, key.node)
	defer cancel()
	nc, err := g.p.o.Host.Dial(ctx, key.addr, key.tls)
	if err != nil {
		return nil, err
	}
	keep := context.AfterFunc(ctx, func() { nc.Close() })
	_, _ = nc.Write([]byte("@proxy link " + token + " " + replaces + "\r\n")) // if that fails, the node may have said why
	reply, err := bufio.NewReader(nc).ReadSlice('\n')
	switch text := errorText(reply); {
	case !keep():
		err = errors.New("it has not answered in time")
	case err != nil:
	case strings.HasPrefix(string(reply), "@="):
		return nc, nil
	case strings.HasPrefix(text, "ERR unknown command"):
		err = errNoLinks
	default:
		err = refusedBy(key.node, text)
	}
	nc.Close()
	return nil, err
}

// failedGrace is how long a dial may take if its node is marked as failed, which may be outdated.
const failedGrace = 100 * time.Millisecond

// dialContext limits a dial. A failover need not wait for its timeout.
func (p *Proxy) dialContext(parent context.Context, node string) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithTimeout(parent, max(p.o.Host.Limits().NodeTimeout/2, time.Second))
	go func() {
		for r := p.routes.Load(); !r.view.Failed(node); r = p.routes.Load() {
			select {
			case <-r.current.Done():
			case <-ctx.Done():
				return
			}
		}
		time.AfterFunc(failedGrace, cancel)
	}()
	return ctx, cancel
}
