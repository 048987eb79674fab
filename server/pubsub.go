package server

import (
	"sync"
	"sync/atomic"

	"clusternode/command"
	"clusternode/internal/access/proxy"
	"clusternode/internal/netx/outlimit"
	"clusternode/internal/netx/sendq"
	"clusternode/pubsub"
	"clusternode/resp"
)

// A message goes from the publisher to the delivery queue of each connOwner that has
// subscribers for it; the connOwner hands it to its own clients. A delivery queue is served
// in the order in which messages came, so that what one client publishes
// arrives in order. Messages lie in the delivery queue's buffer as clients of RESP2 read
// them, one behind the other: those that a connOwner finds together for one
// channel are one piece, and most clients get it straight from there.

// crowd are the subscribers of a channel or pattern on one connOwner.
type crowd = pubsub.Crowd[*conn, *deliveryQueue]

// leaving is a subscription that ends because its slot has left.
type leaving = pubsub.Leaving[*conn, *deliveryQueue]

// namespace has the subscriptions of one tenant, or of the clients that are no tenant.
type namespace = pubsub.Registry[*conn, *deliveryQueue]

// hub is the pub/sub of a node.
type hub struct {
	*pubsub.Namespaces[*conn, *deliveryQueue]
	interest  interest
	replays   proxy.ReplayLog
	moves     proxy.MoveClock
	fence     proxy.BusFence
	publishes proxy.Publishes
	backlog   atomic.Int64 // bytes in all delivery queues
	crowded   atomic.Int64 // publishers in held
	mu        sync.Mutex
	queues    map[connOwner]*deliveryQueue // of the loops; guarded by mu
	held      []*conn                      // publishers that wait until less does; guarded by mu
}

// posting is a message for a crowd, the end of a subscription, or messages of
// another kind that came in between.
type posting struct {
	leave  *leaving
	fan    fan
	to     *crowd
	except exclusion
	from   int // where it begins in the buffer; it ends where the next begins
}

// deliveryQueue is where messages for the subscribers on one connOwner wait.
type deliveryQueue struct {
	h    *hub
	out  connOwner
	l    *loop // that the connOwner is, nil for another
	solo bool  // of one connection, and gone with it
	fan  fan   // serve, ready to be sent

	open sync.Mutex
	// guarded by open
	queue  []posting
	buf    []byte                 // what the messages of queue are
	excess outlimit.Excess[*conn] // of buf
	closed bool

	// Owned by whoever delivers.
	spare    []posting
	spareBuf []byte
	pushes   []byte    // scratch: messages as pushes of RESP3
	runs     []handful // scratch, as are the clients that get them
	clients  []*conn
}

func newHub() *hub {
	return &hub{Namespaces: pubsub.NewNamespaces[*conn, *deliveryQueue](), queues: make(map[connOwner]*deliveryQueue)}
}

func newDeliveryQueue(h *hub, o connOwner) *deliveryQueue {
	d := &deliveryQueue{h: h, out: o}
	d.l, _ = o.(*loop)
	d.fan = d.serve
	return d
}

// join makes the connection able to subscribe. Its owner calls it.
func (h *hub) join(c *conn) *pubsub.Member[*conn, *deliveryQueue] {
	if c.subs != nil {
		if c.subs.Tenant() != c.scope.space() { // it has logged in again since its last subscription ended
			c.subs.Close()
			c.subs = h.Open(c.scope.space()).Join(c, c.deliveries)
		}
		return c.subs
	}
	if _, own := c.tr.(connOwner); own { // a goroutine that serves nobody else
		c.deliveries = newDeliveryQueue(h, c.owner)
		c.deliveries.solo = true
	} else {
		h.mu.Lock()
		if h.queues[c.owner] == nil {
			h.queues[c.owner] = newDeliveryQueue(h, c.owner)
		}
		c.deliveries = h.queues[c.owner]
		h.mu.Unlock()
	}
	c.subs = h.Open(c.scope.space()).Join(c, c.deliveries)
	return c.subs
}

// put adds a message and reports whether the connOwner has to be told.
func (d *deliveryQueue) put(to *crowd, channel, text []byte, except exclusion) (tell bool) {
	costly := len(text) > sendq.MaxChunk || d.h.backlog.Load() > maxBacklog
	if costly && !d.admits(to, except, len(to.Name)+len(channel)+len(text)) {
		return false
	}
	d.open.Lock()
	defer d.open.Unlock()
	if d.closed {
		return false
	}
	from := len(d.buf)
	d.queue = append(d.queue, posting{to: to, from: from, except: except})
	d.buf = appendMessage(d.buf, to, channel, text)
	d.h.backlog.Add(int64(len(d.buf) - from))
	return len(d.queue) == 1
}

// admits reports whether any client of a crowd is left to get a message of n bytes. One PUBLISH may have thousands of
// crowds, whose clients are closed while it runs. Beyond maxBacklog, it also counts the message against their limits.
func (d *deliveryQueue) admits(to *crowd, except exclusion, n int) (some bool) {
	if d.h.backlog.Load() <= maxBacklog {
		return !to.All((*conn).overflowed)
	}
	clients := to.Clients(nil)
	d.open.Lock()
	defer d.open.Unlock()
	for _, c := range clients {
		some = !except.has(c) && c.fitsMessages(d.excess.Add(c, n), outlimit.PubSub) || some
	}
	return some
}

// putLeave adds the end of a subscription.
func (d *deliveryQueue) putLeave(l *leaving) (tell bool) {
	d.open.Lock()
	defer d.open.Unlock()
	if d.closed {
		return false
	}
	d.queue = append(d.queue, posting{leave: l, from: len(d.buf)})
	return len(d.queue) == 1
}

// putBehind leaves other messages behind those that wait here, so that the
// order stays. It reports false if none wait: they may go by themselves.
func (d *deliveryQueue) putBehind(f fan) bool {
	d.open.Lock()
	defer d.open.Unlock()
	if d.closed || len(d.queue) == 0 {
		return false
	}
	d.queue = append(d.queue, posting{fan: f, from: len(d.buf)})
	return true
}

// queueOf is the delivery queue of a loop, nil if nobody has listened there.
func (h *hub) queueOf(o connOwner) *deliveryQueue {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.queues[o]
}

// close drops what waits, and what comes later.
func (d *deliveryQueue) close() {
	d.open.Lock()
	defer d.open.Unlock()
	d.h.backlog.Add(-int64(len(d.buf)))
	d.closed, d.queue, d.buf = true, nil, nil
}

func (d *deliveryQueue) empty() bool {
	d.open.Lock()
	defer d.open.Unlock()
	return len(d.queue) == 0
}

// What a delivery queue keeps room for.
const (
	keptPostings = 4096
	keptMessages = 1 << 20 // bytes
)

// serve hands the messages that wait to the clients. It runs where the connOwner's
// messages are read.
func (d *deliveryQueue) serve(yield func(c *conn, data []byte) bool) { d.deliver(yield, d.l != nil) }

// deliver is serve. With now a loop's clients that get one piece only are sent
// it at once; others get theirs through yield, which copies up to sendq.MaxChunk bytes.
func (d *deliveryQueue) deliver(yield func(c *conn, data []byte) bool, now bool) {
	d.open.Lock()
	queue, buf := d.queue, d.buf
	d.queue, d.buf = d.spare[:0], d.spareBuf[:0]
	d.spare, d.spareBuf, d.excess = nil, nil, nil
	d.open.Unlock()
	if left := d.h.backlog.Add(-int64(len(buf))); d.h.crowded.Load() > 0 && left <= maxBacklog/2 {
		defer d.h.relieve()
	}
	d.runs, d.clients = d.runs[:0], d.clients[:0]
	for i := 0; i < len(queue); {
		n := 1
		switch p := &queue[i]; {
		case p.leave != nil:
			d.hand(yield, now)
			d.leave(p.leave, yield)
		case p.fan != nil:
			d.hand(yield, now)
			p.fan(yield)
		default:
			n = alike(queue[i:])
			end := len(buf)
			if i+n < len(queue) {
				end = queue[i+n].from
			}
			first := len(d.clients)
			d.clients = p.to.Clients(d.clients)
			d.runs = append(d.runs, handful{queue[i : i+n], buf[p.from:end], first, len(d.clients)})
		}
		i += n
	}
	d.hand(yield, now)
	clear(queue)
	if cap(queue) <= keptPostings {
		d.spare = queue[:0]
	}
	if cap(buf) <= keptMessages && len(buf) <= sendq.MaxChunk { // else a client may have kept it
		d.spareBuf = buf[:0]
	}
	if cap(d.pushes) > keptMessages {
		d.pushes = nil
	}
}

// alike counts the messages at the front that are for the same clients.
func alike(queue []posting) int {
	n := 1
	for n < len(queue) && queue[n].leave == nil && queue[n].fan == nil && queue[n].to == queue[0].to && queue[n].except == queue[0].except {
		n++
	}
	return n
}

// handful is messages for the same clients: those from first to last in the delivery queue's
// list.
type handful struct {
	postings    []posting
	data        []byte
	first, last int
}

// hand gives the clients what is in runs, in order.
func (d *deliveryQueue) hand(yield func(c *conn, data []byte) bool, now bool) {
	for _, c := range d.clients {
		c.pieces++
	}
	for i := range d.runs {
		r := &d.runs[i]
		var pushes []byte
		for _, c := range d.clients[r.first:r.last] {
			data, skip := r.data, r.postings[0].except.has(c) || c.overflowed()
			if p := &r.postings[0]; p.except.logged != 0 && c.proxy.pipe != nil {
				skip = skip || c.proxy.pipe.mover.Replays(p.to.Kind, p.to.Name, p.except.logged)
			}
			if c.Proto > 2 && !skip {
				if pushes == nil {
					pushes = d.asPushes(r.postings, r.data)
				}
				data = pushes
			}
			switch c.pieces--; {
			case skip:
			case now && c.pieces == 0:
				d.l.sendNow(c, data)
			default:
				yield(c, data)
			}
		}
	}
	clear(d.clients)
	clear(d.runs)
	d.runs, d.clients = d.runs[:0], d.clients[:0]
}

// asPushes are the messages for RESP3: only the first byte tells a push from an
// array.
func (d *deliveryQueue) asPushes(messages []posting, data []byte) []byte {
	if len(d.pushes) > sendq.MaxChunk { // a client may have kept it
		d.pushes = nil
	}
	d.pushes = append(d.pushes[:0], data...)
	for i := range messages {
		d.pushes[messages[i].from-messages[0].from] = '>'
	}
	return d.pushes
}

// messageKinds are the first words of what subscribers get.
var pushKinds = [...]string{
	pubsub.Channel: "message", pubsub.Pattern: "pmessage", pubsub.Shard: "smessage",
	pubsub.EventChannel: "message", pubsub.EventPattern: "pmessage",
}

// appendMessage appends a message as the subscribers of to read it in RESP2.
func appendMessage(b []byte, to *crowd, channel, text []byte) []byte {
	w := resp.Writer{Proto: 2, Buf: b}
	if to.Kind.IsPattern() {
		w.Array(4)
		w.BulkString(pushKinds[to.Kind])
		w.BulkString(to.Name)
	} else {
		w.Array(3)
		w.BulkString(pushKinds[to.Kind])
	}
	w.Bulk(channel)
	w.Bulk(text)
	return w.Buf
}

// publish brings a message to those who listen to the channel on this node, and
// returns how many they are. w may be nil, and may hold slot locks.
func (s *Server) publish(w *worker, in *namespace, channel, text []byte, except exclusion) (receivers int) {
	var few [8]*crowd
	crowds, n := in.Receivers(channel, few[:0])
	if n > 0 {
		s.post(w, crowds, channel, text, except)
	}
	return n
}

// publishShard is publish for a shard channel.
func (s *Server) publishShard(w *worker, in *namespace, channel, text []byte, except exclusion) (receivers int) {
	var few [8]*crowd
	crowds, n := in.ShardReceivers(channel, few[:0])
	if n > 0 {
		s.chargeMessage(channel, text, n)
		s.post(w, crowds, channel, text, except)
	}
	return n
}

// post leaves the message in the delivery queues of the crowds. One that the running
// command publishes to its own client follows its reply.
func (s *Server) post(w *worker, crowds []*crowd, channel, text []byte, except exclusion) {
	for _, to := range crowds {
		got := except
		if w != nil {
			got.selves = w.selves().selves
		}
		for i, self := range got.selves {
			if self == nil || self.deliveries != to.Outlet || !self.subs.In(to) {
				got.selves[i] = nil
				continue
			}
			if self.overflowed() {
				continue
			}
			own := appendMessage(nil, to, channel, text)
			if self.Proto > 2 {
				own[0] = '>'
			}
			w.push(self, own)
		}
		switch d := to.Outlet; {
		case got != exclusion{} && to.All(got.has): // nobody else is left to get it
		case w.postpones():
			w.postpone(to, channel, text, got)
		case !d.put(to, channel, text, got):
		case w != nil:
			w.outbox.broadcast(d.out, d.fan)
		default:
			d.out.post(message{kind: messageFan, fan: d.fan})
		}
	}
	if w != nil {
		w.watchBacklog()
	}
}

// catchUp delivers what was published before the running command, which is
// about to change what its client listens to. On a pooled worker that runs the
// command for a loop it cannot.
func (w *worker) catchUp(c *conn) {
	w.sendPostponed() // or the client would get what was published before it subscribed
	d := c.deliveries
	if _, own := c.tr.(connOwner); d == nil || w.l == nil && !own || d.empty() {
		return
	}
	d.deliver(func(to *conn, data []byte) bool {
		switch {
		case to != c:
			w.l.mail = true // what it gets is sent at the end of the round
			return w.l.pushed(to, data)
		case c.Has(command.ClientInExec | command.ClientReplyOff | command.ClientReplySkip):
			w.push(c, data)
		default:
			w.w.Buf = append(w.w.Buf, data...)
		}
		return true
	}, false)
}
