package gossip

import (
	"encoding/binary"
	"slices"
	"sync"
	"sync/atomic"

	"clusternode/cluster"
	"clusternode/slots"
)

// pubsubState is the part of pub/sub that crosses nodes. A publisher hands every message to the bulk links of all reachable nodes,
// but for those that said on the same link that they have no subscribers. A link is used once the peer's hello has come on
// it: then both sides have settled which of two crossing links stays, and nothing is lost with the other one. Until then
// messages wait, bounded, the oldest go first.
//
// Lock order: pubsubState.mu or pubsubPeer.mu, then the mesh's and the links'.
type pubsubState struct {
	// Constant.
	mesh    *mesh
	deliver func(sharded bool, channel, message []byte) // nil: nobody listens here
	direct  func(subject, message []byte)               // Config.Direct
	missed  func(Interest)                              // Config.Missed

	deliverTenant func(t slots.Tenant, sharded bool, channel, message []byte) // Config.TenantMessage

	targets atomic.Pointer[targets]
	settled atomic.Uint32 // the interest that all peers know of, an Interest
	filter  atomic.Uint32 // a cluster.PacketFilter
	sent    [2]atomic.Int64
	got     [2]atomic.Int64

	mu     sync.Mutex
	peers  map[string]*pubsubPeer // by id
	links  map[*link]struct{}     // that said hello to the peer
	own    Interest               // what the peers were told, or are being told
	number uint64                 // of the last question
	asks   []*asking
}

// targets are the nodes that messages go to.
type targets struct{ all, shard []*pubsubPeer }

// pubsubPeer is another node as publishers see it.
type pubsubPeer struct {
	id string
	// link said hello; nil: none. It is replaced with mu held.
	link atomic.Pointer[link]
	// skipped is the kinds that were not sent because the peer did not want them, an Interest.
	skipped  atomic.Uint32
	received receipts

	mu      sync.Mutex
	waiting []waitingMessage // for the next link
	size    int              // bytes in waiting
	full    bool             // waiting has exceeded its limit since it was last empty
	sent    sentCount
}

type waitingMessage struct {
	kind   Interest
	bodies [][]byte
}

// pubsubLink is the pub/sub state of a bulk link.
type pubsubLink struct {
	wants atomic.Uint32 // an Interest, what the peer said last
	hello atomic.Bool   // the peer said hello
	in    assembler     // the reader's
	from  *pubsubPeer   // the reader's; nil until a member's first message
	told  Interest      // guarded by pubsubState.mu
}

func newPubsubState(m *mesh, deliver func(sharded bool, channel, message []byte)) *pubsubState {
	t := &pubsubState{mesh: m, deliver: deliver, peers: make(map[string]*pubsubPeer), links: make(map[*link]struct{})}
	t.targets.Store(&targets{})
	return t
}

// setTargets follows the membership; the driver calls it.
func (t *pubsubState) setTargets(peers []cluster.Peer, v *cluster.View) {
	defer t.auditMembers(t.targets.Load().all, v)
	var all []*pubsubPeer
	t.mu.Lock()
	defer t.mu.Unlock()
	members := make(map[string]*pubsubPeer, len(peers))
	for _, p := range peers {
		o := t.peers[p.ID]
		if o == nil {
			o = &pubsubPeer{id: p.ID}
		}
		members[p.ID] = o
		all = append(all, o)
	}
	t.peers = members
	t.targets.Store(newTargets(all, v))
}

// setShard follows the shard of a view. The driver calls it before clients can see that view.
func (t *pubsubState) setShard(v *cluster.View) { t.targets.Store(newTargets(t.targets.Load().all, v)) }

func newTargets(all []*pubsubPeer, v *cluster.View) *targets {
	next, mates := &targets{all: all}, v.ShardMates()
	for _, p := range all {
		if slices.Contains(mates, p.id) {
			next.shard = append(next.shard, p)
		}
	}
	return next
}

// publish sends a message to all nodes, or to those of this shard. It never waits. some: there are any that want it.
func (t *pubsubState) publish(tenant slots.Tenant, kind Interest, channel, message []byte) (some bool) {
	to := t.targets.Load()
	list, counter := to.all, &t.sent[0]
	if kind == InShard {
		list, counter = to.shard, &t.sent[1]
	}
	var bodies [][]byte
	for _, p := range list {
		if l := p.link.Load(); l != nil && Interest(l.pubsub.wants.Load())&kind == 0 {
			if Interest(p.skipped.Load())&kind == 0 {
				p.skipped.Or(uint32(kind))
			}
			continue
		}
		if bodies == nil {
			bodies = encodeFor(tenant, kind, channel, message)
		}
		if p.send(t.mesh, waitingMessage{kind, bodies}) {
			counter.Add(1)
			some = true
		}
	}
	return some
}

// send gives the message to the link, or keeps it for the next one. A node without a control link is not reachable.
func (p *pubsubPeer) send(m *mesh, msg waitingMessage) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	if l := p.link.Load(); l != nil {
		if p.writeLocked(l, msg) {
			return true
		}
		p.link.Store(nil) // it is over
	}
	if l := m.bulkNow(p.id); l != nil && l.pubsub.hello.Load() && l.reason() == nil {
		// Its hello came while the link before was in use.
		if p.useLocked(l); p.writeLocked(l, msg) {
			return true
		}
	}
	if !p.reachableLocked(m) {
		p.sent.dropped |= msg.kind
		return false
	}
	if len(p.waiting) == 0 {
		p.full = false
	}
	for _, b := range msg.bodies {
		p.size += len(b)
	}
	p.waiting = append(p.waiting, msg)
	// The last one waits whatever its length is, as a link takes it.
	limit := int(sendLimit(m.sendLimit.Load(), bulkLink) / 2)
	for p.size > limit && len(p.waiting) > 1 {
		p.dropLocked(1)
		m.stats.droppedLate.Add(1)
		if !p.full {
			p.full = true
			m.noteOverflow(p.id)
		}
	}
	m.wantBulk(p.id)
	return true
}

// writeLocked gives a message to a link, and reports whether that took it.
func (p *pubsubPeer) writeLocked(l *link, msg waitingMessage) bool {
	typ := framePubSub
	if msg.kind == Direct {
		typ = frameDirect
	}
	if l.sendAll(typ, msg.bodies) != nil {
		return false
	}
	p.sent.tally.add(msg.kind)
	return true
}

// dropLocked drops the n oldest waiting messages.
func (p *pubsubPeer) dropLocked(n int) {
	for _, msg := range p.waiting[:n] {
		p.sent.dropped |= msg.kind
		for _, b := range msg.bodies {
			p.size -= len(b)
		}
	}
	clear(p.waiting[:n])
	p.waiting = p.waiting[n:]
}

// reachableLocked reports whether there is a control link. If not, nothing waits any more.
func (p *pubsubPeer) reachableLocked(m *mesh) bool {
	if m.control(p.id) != nil {
		return true
	}
	p.dropLocked(len(p.waiting))
	return false
}

// lost has another link dialled if messages wait for it.
func (p *pubsubPeer) lost(m *mesh, l *link) {
	p.link.CompareAndSwap(l, nil)
	p.mu.Lock()
	defer p.mu.Unlock()
	if len(p.waiting) > 0 && p.reachableLocked(m) {
		m.wantBulk(p.id)
	}
}

// use makes the link the one that messages go to, those that waited first.
func (p *pubsubPeer) use(l *link) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.useLocked(l)
}

func (p *pubsubPeer) useLocked(l *link) {
	wants := Interest(l.pubsub.wants.Load()) | Direct
	p.sent.dropped |= Interest(p.skipped.Swap(0))                               // the last link may have lost a change of interest
	_ = l.send(frameTally, p.sent.tallyFor(l.peer.boot, wants).encode(), false) // the next link repeats it
	for _, msg := range p.waiting {
		if wants&msg.kind != 0 && !p.writeLocked(l, msg) {
			p.sent.dropped |= msg.kind
		}
	}
	p.waiting, p.size = nil, 0
	p.link.Store(l)
	l.poke()
}

// linkUp greets the peer. It is called before the first frame of the link.
func (t *pubsubState) linkUp(l *link) {
	t.mu.Lock()
	defer t.mu.Unlock()
	l.pubsub.told = t.own
	t.links[l] = struct{}{}
	_ = l.send(framePubSub, encodeWant(pubHello, t.own, 0), false) // linkDown follows an error
}

// linkDown forgets the link, and whatever it was asked.
func (t *pubsubState) linkDown(l *link) {
	t.mu.Lock()
	delete(t.links, l)
	for _, a := range t.asks {
		a.answeredLocked(l)
	}
	p := t.peers[l.peer.id]
	t.mu.Unlock()
	if p != nil {
		p.lost(t.mesh, l)
	}
}

// frame handles a framePubSub body; the link's reader calls it.
func (t *pubsubState) frame(l *link, body []byte) error {
	s := l.pubsub
	switch {
	case len(body) == 2 && body[0] == pubHello && !s.hello.Load() && Interest(body[1]).valid():
		s.wants.Store(uint32(body[1]))
		s.hello.Store(true)
		if p := t.peer(l.peer.id); p != nil && t.mesh.bulkNow(p.id) == l {
			p.use(l)
		}
		return nil
	case !s.hello.Load():
		return errMalformed
	case len(body) == 10 && body[0] == pubWant && Interest(body[1]).valid():
		s.wants.Store(uint32(body[1]))
		if p := t.peer(l.peer.id); p != nil {
			p.skipped.And(^uint32(body[1]))
		}
		if number := binary.BigEndian.Uint64(body[2:]); number != 0 {
			return l.send(framePubSub, encodeAck(number), false)
		}
		return nil
	case len(body) == 9 && body[0] == pubAck:
		t.acked(l, binary.BigEndian.Uint64(body[1:]))
		return nil
	}
	m, done, err := s.in.add(body)
	if !done || err != nil {
		return err
	}
	tenant, err := m.cutTenant()
	if err != nil {
		return err
	}
	dropped := cluster.PacketFilter(t.filter.Load()).DropsPublish(m.kind == InShard)
	t.got[m.kind-1].Add(1)
	t.countMessage(l, m.kind, dropped)
	switch {
	case dropped:
	case tenant != 0 && t.deliverTenant != nil:
		t.deliverTenant(tenant, m.kind == InShard, m.channel, m.message)
	case tenant == 0 && t.deliver != nil:
		t.deliver(m.kind == InShard, m.channel, m.message)
	}
	return nil
}

// flush has the writers of all links send what was published.
func (t *pubsubState) flush() {
	for _, p := range t.targets.Load().all {
		if l := p.link.Load(); l != nil {
			l.poke()
		}
	}
}

// Flush sends on what was published: one call for many messages saves the writers of the links wake-ups.
func (n *Node) Flush() { n.d.pubsub.flush() }

// Publish sends a message to the subscribers of all other nodes, or, if it is for a shard channel, to those of this shard's
// other nodes. Messages of one caller arrive in their order. It never waits; the message goes out at the next Flush. It
// reports false if no other node wants it.
func (n *Node) Publish(sharded bool, channel, message []byte) bool {
	return n.PublishFor(0, sharded, channel, message)
}

// PublishFor is Publish in the namespace of a tenant. Unless that is 0, the message goes to Config.TenantMessage.
func (n *Node) PublishFor(tenant slots.Tenant, sharded bool, channel, message []byte) bool {
	kind := InChannels
	if sharded {
		kind = InShard
	}
	return n.d.pubsub.publish(tenant, kind, channel, message)
}

// Wanted reports whether Publish would now send a message to any node.
func (n *Node) Wanted(sharded bool) bool {
	to := n.d.pubsub.targets.Load()
	list, kind := to.all, InChannels
	if sharded {
		list, kind = to.shard, InShard
	}
	return slices.ContainsFunc(list, func(p *pubsubPeer) bool {
		l := p.link.Load()
		return l == nil || Interest(l.pubsub.wants.Load())&kind != 0
	})
}

// PublishBacklog returns the largest share of its send buffer that a link for messages has used. Links to the standbys
// of other regions do not count, because publishers must not be refused for them.
func (n *Node) PublishBacklog() (share float64) {
	regions := n.View().Regions()
	for _, p := range n.d.pubsub.targets.Load().all {
		if l := p.link.Load(); l != nil && !regions.Distant(p.id) {
			l.mu.Lock()
			share = max(share, float64(len(l.pending)+l.inFlight)/float64(l.limit))
			l.mu.Unlock()
		}
	}
	return share
}
