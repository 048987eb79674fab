package gossip

import (
	"encoding/binary"
	"math/bits"
	"slices"
	"sync"
	"time"

	"clusternode/cluster"
)

// The bus does not repeat messages, but it reports their loss to the node that should have received them. Both nodes
// count them, and the sender begins each bulk link with its count. A peer that fails cannot send its count, so that is
// reported as a loss too.
//
// The body of a frameTally is:
//
//	empty        first on a control link: this node sends tallies, which 0.3.0 does not
//	3 x count 8  on a bulk link: the messages before this frame, including dropped ones
//	3 x count 8  on a control link: the final counts of a node that shuts down

// tally counts messages by kind.
type tally [3]uint64

const allKinds = allInterest | Direct

func (t *tally) add(kind Interest) { t[bits.TrailingZeros8(uint8(kind))]++ }

// plus returns the tally with one more message of each of the kinds.
func (t tally) plus(kinds Interest) tally {
	for i := range t {
		t[i] += uint64(kinds >> i & 1)
	}
	return t
}

// differences returns the kinds whose counts differ.
func (t tally) differences(o tally) (kinds Interest) {
	for i := range t {
		if t[i] != o[i] {
			kinds |= 1 << i
		}
	}
	return kinds
}

func (t tally) encode() (body []byte) {
	for _, n := range t {
		body = binary.BigEndian.AppendUint64(body, n)
	}
	return body
}

// decodeTally ignores further counts, which a later release may add.
func decodeTally(body []byte) (t tally, ok bool) {
	if len(body) < 8*len(t) {
		return t, false
	}
	for i := range t {
		t[i] = binary.BigEndian.Uint64(body[8*i:])
	}
	return t, true
}

// sentCount accounts for the messages to one peer.
type sentCount struct {
	boot    bootID // of the peer
	tally   tally
	dropped Interest // the kinds of messages that were dropped since the last tally
}

// tallyFor returns the tally for an incarnation of the peer that wants some kinds of messages.
func (c *sentCount) tallyFor(boot bootID, wants Interest) tally {
	if boot != c.boot {
		c.boot, c.tally = boot, tally{}
	}
	c.tally, c.dropped = c.tally.plus(c.dropped&wants), 0
	return c.tally
}

// receivedCount accounts for the messages from one incarnation of a peer. Its methods return the kinds that may be lost.
type receivedCount struct {
	boot     bootID // zero before the first link
	tally    tally
	final    *tally // set if the peer has shut down
	counts   bool   // the peer sends tallies
	unlinked bool   // it does not, and has lost its control link
	failed   bool
	ended    bool // its process has ended, and that has been reported
}

// linked takes a new link.
func (c *receivedCount) linked(boot bootID) (lost Interest) {
	if boot != c.boot {
		lost = c.end()
		*c = receivedCount{boot: boot, failed: c.failed}
	}
	if c.unlinked {
		lost = allKinds
	}
	c.unlinked, c.ended = false, false
	return lost
}

// compare takes the tally at the start of a bulk link.
func (c *receivedCount) compare(sent tally) (lost Interest) {
	lost = c.tally.differences(sent)
	c.tally = sent
	return lost
}

// unconfirmed returns what may be lost if nothing more arrives.
func (c *receivedCount) unconfirmed() Interest {
	switch {
	case c.ended || c.boot == bootID{}:
		return 0
	case c.final != nil:
		return c.tally.differences(*c.final)
	}
	return allKinds
}

// end takes the end of the peer's process or membership.
func (c *receivedCount) end() (lost Interest) {
	lost = c.unconfirmed()
	c.ended = true
	return lost
}

func (c *receivedCount) setFailed(failed bool) (lost Interest) {
	if failed && !c.failed {
		lost = c.unconfirmed()
	}
	c.failed = failed
	return lost
}

// receipts is a receivedCount with its lock, under which no other is taken.
type receipts struct {
	mu sync.Mutex
	receivedCount
}

func (t *pubsubState) peer(id string) *pubsubPeer {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.peers[id]
}

// account changes the count of a peer, which is nil for a non-member, and reports the losses that this shows.
func (t *pubsubState) account(p *pubsubPeer, change func(*receivedCount) Interest) {
	if p == nil || t.missed == nil {
		return
	}
	p.received.mu.Lock()
	lost := change(&p.received.receivedCount)
	p.received.mu.Unlock()
	if lost != 0 && !slices.Contains(t.targets.Load().shard, p) {
		lost &^= InShard
	}
	if lost != 0 {
		t.missed(lost)
	}
}

// countMessage accounts for a message that has arrived. The link's reader calls it.
func (t *pubsubState) countMessage(l *link, kind Interest, discarded bool) {
	if l.pubsub.from == nil {
		l.pubsub.from = t.peer(l.peer.id)
	}
	t.account(l.pubsub.from, func(c *receivedCount) Interest {
		if c.tally.add(kind); discarded {
			return kind
		}
		return 0
	})
}

// auditMembers follows a new view. before has the members of the previous one.
func (t *pubsubState) auditMembers(before []*pubsubPeer, v *cluster.View) {
	for _, p := range before {
		if t.peer(p.id) != p {
			t.account(p, (*receivedCount).end)
		}
	}
	for _, p := range t.targets.Load().all {
		l := t.mesh.control(p.id)
		t.account(p, func(c *receivedCount) Interest {
			if l != nil && c.boot == (bootID{}) { // the link is older than the membership
				c.boot, c.counts, c.ended = l.peer.boot, l.tallies.Load(), false
			}
			return c.setFailed(v.Failed(p.id))
		})
	}
}

// auditLinkUp is called before the first frame of any link.
func (t *pubsubState) auditLinkUp(l *link) {
	p := t.peer(l.peer.id)
	t.account(p, func(c *receivedCount) Interest { return c.linked(l.peer.boot) })
	if l.kind == controlLink && t.missed != nil {
		_ = l.send(frameTally, nil, false) // linkDown follows an error
		t.exchangeTallies(p)
	}
}

// auditLinkDown is called after the last frame of any link.
func (t *pubsubState) auditLinkDown(l *link) {
	wasUsed := time.Since(l.created) > crossingWindow
	if l.kind == bulkLink {
		wasUsed = l.pubsub.hello.Load()
	}
	p := t.peer(l.peer.id)
	t.account(p, func(c *receivedCount) Interest {
		if c.counts || !wasUsed || c.boot != l.peer.boot {
			return 0
		}
		c.unlinked = c.unlinked || l.kind == controlLink
		return c.unconfirmed()
	})
	t.exchangeTallies(p)
}

// exchangeTallies has the bulk link dialed if messages may be lost, so that the report does not wait for the next one.
func (t *pubsubState) exchangeTallies(p *pubsubPeer) {
	if p == nil || t.missed == nil || t.mesh.control(p.id) == nil {
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.sent.tally != (tally{}) || p.sent.dropped != 0 || p.skipped.Load() != 0 || t.settled.Load() != 0 {
		t.mesh.wantBulk(p.id)
	}
}

// refused is called when nothing listens at a member's address.
func (t *pubsubState) refused(id string) {
	if t.mesh.control(id) == nil {
		t.account(t.peer(id), (*receivedCount).end)
	}
}

// tallyFrame handles the body of a frameTally.
func (t *pubsubState) tallyFrame(l *link, body []byte) error {
	sent, ok := decodeTally(body)
	if !ok && len(body) > 0 {
		return errMalformed
	}
	l.tallies.Store(true)
	t.account(t.peer(l.peer.id), func(c *receivedCount) Interest {
		if c.boot != l.peer.boot {
			return 0
		}
		if c.counts = true; ok && l.kind == bulkLink {
			return c.compare(sent)
		}
		if ok {
			c.final = &sent
		}
		return 0
	})
	return nil
}

// HasShutDown reports whether a member has announced the end of its process, and has not connected since. Unlike a
// crash, that is certain before the member is marked as failed.
func (n *Node) HasShutDown(id string) bool {
	p := n.d.pubsub.peer(id)
	if p == nil {
		return false
	}
	p.received.mu.Lock()
	defer p.received.mu.Unlock()
	return p.received.final != nil
}

// hasEnded reports whether a member has shut down or refuses connections. Its lost messages have been reported.
func (t *pubsubState) hasEnded(id string) bool {
	p := t.peer(id)
	if p == nil {
		return false
	}
	p.received.mu.Lock()
	defer p.received.mu.Unlock()
	return p.received.ended || p.received.final != nil && p.received.tally == *p.received.final
}

// finalTallyWait is how long a shutdown waits for the final tallies to be written.
const finalTallyWait = 50 * time.Millisecond

// sendFinalTallies lets the peers see that the shutdown has lost nothing. Nothing may be published afterwards.
func (t *pubsubState) sendFinalTallies() {
	if t.missed == nil {
		return
	}
	t.flush()
	for _, p := range t.targets.Load().all {
		if l := t.mesh.control(p.id); l != nil {
			p.mu.Lock()
			p.dropLocked(len(p.waiting))
			_ = l.send(frameTally, p.sent.tallyFor(l.peer.boot, allKinds).encode(), false) // or else the peer reports a loss
			p.mu.Unlock()
		}
	}
	writing := func(l *link) bool {
		_, used := l.buffered()
		return used > 0 && l.reason() == nil
	}
	for began := time.Now(); time.Since(began) < finalTallyWait && slices.ContainsFunc(t.mesh.allLinks(), writing); {
		time.Sleep(time.Millisecond)
	}
}
