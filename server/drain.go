package server

import (
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"clusternode/cluster"
	"clusternode/internal/access/proxy"
	"clusternode/internal/command/core"
	"clusternode/internal/netx"
	"clusternode/internal/netx/reactor"
	"clusternode/internal/redislog"
)

// A node that stops on purpose drains in two steps. The clients of its proxy go first, while their writes can still
// run. All other connections follow after the final save, when writes are paused and the shutdown can no longer fail.
// Cluster clients that still use the node stay until they have learned where its slots are; see departure.go.

const (
	drainPoll = 5 * time.Millisecond
	// minDrain is the shortest time limit of a step.
	minDrain = time.Second
	// resetDrain is the time limit for CLUSTER RESET, whose reply the tools must get in time.
	resetDrain = 3 * time.Second
	// readGrace bounds the wait for reads and messages, and moveGrace that for subscriptions that move to a new owner.
	readGrace = 500 * time.Millisecond
	moveGrace = 3 * time.Second
	// redirectLimit is how long a node redirects before it exits, from the end of its failover. Lettuce and Redisson
	// reload their slot maps every 5 seconds, and `docker stop` waits for 10.
	redirectLimit = 7500 * time.Millisecond
	// redirectQuiet is how long after the last request of an application the node counts as unused.
	redirectQuiet = 2 * time.Second
	// errStopping makes another node's proxy repeat a command.
	errStopping = "CLUSTERDOWN The owner of the slot is shutting down"
)

// drainer closes connections without losing replies.
type drainer struct {
	// These fields are constant after New.
	log          *redislog.Logger
	stopping     <-chan struct{}
	clients      *clientIDs
	proxy        *proxy.Proxy // nil without a proxy port
	setProxyOpen func(open bool) error

	linger    reactor.Linger
	departure departure

	mu      sync.Mutex
	closers int // the calls of closeProxy that are in effect; guarded by mu

	finalSince  atomic.Pointer[time.Time] // when closeConnections began, or nil
	closesLinks atomic.Bool
	redirects   atomic.Bool // closeConnections spares those that a redirection can serve
}

// avoidResets makes all sockets linger when they are closed, until end is called. A client may still be sending, such
// as a subscriber that renews its subscription, and a reset would fail that command.
func (d *drainer) avoidResets() (end func()) {
	d.linger.Draining.Add(1)
	return func() { d.linger.Draining.Add(-1) }
}

// await waits until done reports true, the deadline passes or the node closes. It returns false if abort comes first.
func (d *drainer) await(deadline time.Time, abort <-chan struct{}, what string, done func() bool) bool {
	for !done() {
		if time.Now().After(deadline) {
			d.log.Warning("Timed out draining %s. Some replies may be lost, because a client is slow to read, "+
				"in WAIT or paused. Raise shutdown-timeout to wait longer.", what)
			break
		}
		select {
		case <-abort:
			return false
		case <-d.stopping:
			return true
		case <-time.After(drainPoll):
		}
	}
	return true
}

// closeProxy closes the proxy ports until reopenProxy, and waits for their clients. It returns false if abort comes first.
func (d *drainer) closeProxy(limit time.Duration, abort <-chan struct{}) bool {
	if d.proxy == nil {
		return true
	}
	d.mu.Lock()
	d.closers++
	// A load balancer can repeat a refused connection on another node, unlike one that is accepted and then closed.
	if err := d.setProxyOpen(false); err != nil {
		d.log.Warning("Cannot close the proxy ports, because the event loop is busy.")
	}
	defer d.avoidResets()()
	d.proxy.Drain()
	d.mu.Unlock()
	return d.await(time.Now().Add(limit), abort, "the clients of the proxy", func() bool {
		return d.proxy.Stats.Clients.Load() == 0 && d.linger.Done()
	})
}

// reopenProxy undoes one call of closeProxy.
func (d *drainer) reopenProxy() {
	if d.proxy == nil {
		return
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.closers == 1 {
		d.proxy.Resume()
		if err := d.setProxyOpen(true); err != nil {
			d.log.Warning("Cannot open the proxy ports again, retrying: %v", err)
			d.proxy.Drain()
			go func() {
				if netx.Sleep(d.stopping, time.Second) {
					d.reopenProxy()
				}
			}()
			return
		}
	}
	d.closers--
}

// aroundReset makes CLUSTER RESET drain the proxy of a node that leaves its cluster, as for del-node. The proxy stays
// closed until the node has slots or peers again.
func (d *drainer) aroundReset(reset core.Handler, breakLinks func()) core.Handler {
	return func(x *core.Ctx) {
		node := x.Env.Cluster
		v := node.View()
		leaves := v.KnownNodes() > 1 && !ownsSlots(v) && !slices.Contains(v.Voters().IDs, v.MyID())
		mode := strings.ToLower(string(x.Args[len(x.Args)-1]))
		valid := len(x.Args) == 2 || len(x.Args) == 3 && (mode == "hard" || mode == "soft")
		if !valid || !leaves || x.C.Has(core.ClientInExec) { // a transaction stops the sessions
			reset(x)
			return
		}
		deadline := time.Now().Add(resetDrain)
		d.closeProxy(resetDrain, nil)
		d.await(deadline, nil, "subscribers", func() bool {
			return !slices.ContainsFunc(d.clients.all(), func(c *conn) bool {
				return c.proxy.subscriber.Load() && c.member.Load().Total() > 0
			})
		})
		// The reset removes the tenants and shared users. That would close the clients of other proxies that still
		// have a backend here.
		breakLinks()
		reset(x)
		go d.reopenProxyInCluster(node.View)
	}
}

// reopenProxyInCluster calls reopenProxy once the node is in a cluster again.
func (d *drainer) reopenProxyInCluster(view func() *cluster.View) {
	for isOutside(view()) {
		if !netx.Sleep(d.stopping, tickEvery) {
			return
		}
	}
	d.reopenProxy()
}

// leaveCluster disconnects the clients that would wait in vain on a node that has just been removed: subscribers,
// blocked clients and, if the node has been forgotten instead of reset, those of the proxy. It does not wait.
func (d *drainer) leaveCluster(view func() *cluster.View, endShardChannels func(), kill func(*conn)) {
	if d.proxy != nil && view().Autopilot().Forgotten {
		go func() {
			d.closeProxy(resetDrain, nil)
			d.reopenProxyInCluster(view)
		}()
	}
	if d.departure.former.Load() == nil {
		return
	}
	time.AfterFunc(minDrain, d.avoidResets())
	var subscribers []*conn
	for _, c := range d.clients.all() {
		if member := c.member.Load(); member != nil && member.Total() > 0 && !c.proxy.subscriber.Load() {
			subscribers = append(subscribers, c)
		} else if c.block.Load() != nil {
			kill(c)
		}
	}
	endShardChannels()
	for _, c := range subscribers {
		c.owner.post(message{kind: messageClose, c: c})
	}
}

// closeConnections delivers the outstanding replies, and closes the connections of clients and then the proxy links.
// Writes must be paused. A connection that opens later therefore has nothing to lose. With redirects, the
// connections that only send commands stay open for a second call, which has the rest of the limit.
func (d *drainer) closeConnections(limit time.Duration, redirects bool) {
	d.redirects.Store(redirects)
	d.finalSince.CompareAndSwap(nil, new(time.Now()))
	deadline := time.Now().Add(max(time.Until(d.finalSince.Load().Add(limit)), minDrain))
	for _, links := range []bool{false, true} {
		d.closesLinks.Store(links)
		left := d.clients.all()
		var drained sync.Map // by client ID
		d.await(deadline, nil, "connections", func() bool {
			left = slices.DeleteFunc(left, func(c *conn) bool {
				_, done := drained.Load(c.ID)
				return done || d.clients.find(c.ID) == nil
			})
			for _, c := range left {
				c.owner.post(message{kind: messageDrain, c: c, call: func() { drained.Store(c.ID, true) }})
			}
			return len(left) == 0
		})
	}
	if !redirects {
		d.await(deadline, nil, "sockets", d.linger.Done)
	}
}

// step advances one connection for closeConnections, and reports whether it needs no further wait. Its owner calls it.
func (d *drainer) step(w *worker, c *conn) (done bool) {
	waited := time.Since(*d.finalSince.Load())
	late := waited > readGrace
	const receivesPushes = core.ClientPubSub | core.ClientMonitor | core.ClientTracks
	waits := c.block.Load() != nil || c.paused()
	switch {
	case c.offloaded(): // no write is running, so a command that takes long is a read or is paused
		running := c.frozen != nil && c.frozen.LastCommand != nil
		shutsDown := running && c.frozen.LastCommand.Name == "shutdown"
		return (late || shutsDown) && c.unread() == 0
	case c.replica != nil || c.imports != nil:
		return true
	case c.proxy.link != nil:
		if !d.closesLinks.Load() {
			return true
		}
		if c.unread() == 0 {
			c.proxy.link.flush(w)
			c.closing = true
		}
		return false
	case d.redirects.Load() && !c.scope.forwarded && !c.Has(receivesPushes) && !waits:
		return true
	case c.proxy.pipe == nil:
		w.closeAfterReplies(c)
		return late && c.parked == notParked && c.Has(core.ClientPubSub|core.ClientMonitor)
	}
	// The channels of a link stay open, because their clients survive the end of the link, but not that of their channel.
	switch b := c.block.Load(); {
	case b != nil:
		w.s.endWait(b, errorReply(errStopping))
		return false
	case c.paused():
		c.leavePause()
		w.resume(c) // worker.route refuses the command now
	case c.Has(core.ClientPubSub) && !w.s.bus.OwnsSlots(): // its proxy is moving the subscriptions
		return waited > moveGrace
	}
	return c.unread() == 0 && (c.parked == notParked || late)
}

// closeAfterReplies runs no further command of a connection, and closes it after the replies that it has. A blocked
// command takes no element. If that command has just been served, nothing changes, because its reply is on its way.
func (w *worker) closeAfterReplies(c *conn) {
	if b := c.block.Load(); b != nil {
		if !b.claim() {
			return
		}
		w.s.waitEnds(b)
	}
	c.closing = true
}
