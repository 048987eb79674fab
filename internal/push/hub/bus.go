package hub

import (
	"context"
	"sync/atomic"
	"time"

	"clusternode/gossip"
	"clusternode/internal/netx"
	"clusternode/pubsub"
	"clusternode/slots"
)

// Receive delivers a message from another node. While the hub is congested, it waits, so that TCP slows that node
// down. It drops the message if stopping is closed meanwhile.
func (h *Hub[C, O]) Receive(stopping <-chan struct{}, tenant slots.Tenant, sharded bool, channel, text []byte) {
	for h.Congested() {
		select {
		case <-stopping:
			return
		case <-time.After(time.Millisecond):
		}
	}
	except := exclusion[C, O]{proxied: sharded && h.Replays.Relocated()}
	if h.publish(nil, tenant, sharded, channel, text, except) > 0 && !sharded {
		h.deliveries.note(tenant, channel)
	}
}

// busInterest decides when to tell the other nodes that this node needs no messages.
type busInterest struct {
	subscribing atomic.Int64 // commands between BeginSubscribe and EndSubscribe
	// idleSince is the time since which each kind of message has had no subscriber, or 0. Only MuteIdle uses it.
	idleSince [2]int64
}

// muteAfter is how long the node has no subscribers before it tells the others, in ns. A single client that
// reconnects must not cause announcements.
const muteAfter = int64(10 * time.Second)

// BeginSubscribe keeps MuteIdle from withdrawing the node's interest until EndSubscribe. A command calls it before it
// checks what the other nodes know.
func (h *Hub[C, O]) BeginSubscribe() { h.interest.subscribing.Add(1) }

// EndSubscribe ends the effect of one BeginSubscribe.
func (h *Hub[C, O]) EndSubscribe() { h.interest.subscribing.Add(-1) }

// MuteIdle tells the other nodes to stop sending each kind of message that has had no subscriber for muteAfter. One
// goroutine calls it periodically. now is a monotonic time in ns.
func (h *Hub[C, O]) MuteIdle(bus *gossip.Node, now int64) {
	idleSince := &h.interest.idleSince
	for i, kind := range [...]gossip.Interest{gossip.InChannels, gossip.InShard} {
		needed := func() bool { return h.interest.subscribing.Load() > 0 || h.Listens(kind) }
		switch {
		case bus.Listening()&kind == 0 || needed():
			idleSince[i] = 0
		case idleSince[i] == 0:
			idleSince[i] = max(now, 1)
		case now-idleSince[i] > muteAfter:
			bus.Mute(kind, needed)
		}
	}
}

// Listens reports whether any subscriber needs a kind of message from other nodes.
func (h *Hub[C, O]) Listens(kind gossip.Interest) bool {
	if kind == gossip.InShard {
		return h.NeedsBus(pubsub.Shard)
	}
	return h.NeedsBus(pubsub.Channel) || h.NeedsBus(pubsub.Pattern)
}

const (
	// fenceTimeout is how long AwaitPublished waits for a node.
	fenceTimeout = 5 * time.Second
	fenceRetry   = 20 * time.Millisecond
)

// AwaitPublished implements proxy.BusFence.Round. The reply to a call follows the peer's earlier messages on their
// link. Each working peer must reply, because the bus reports lost messages only with the next link, when the
// subscriber may have left this node.
func (h *Hub[C, O]) AwaitPublished(bus *gossip.Node) bool {
	ctx, cancel := context.WithTimeout(context.Background(), fenceTimeout)
	defer cancel()
	for !bus.CallWorkingPeers(ctx) {
		if !netx.Sleep(ctx.Done(), fenceRetry) {
			return false
		}
	}
	return h.publishes.Await(ctx)
}

// AnswerFences returns a gossip.Config.Answer that handles the calls of AwaitPublished, and passes others on.
func (h *Hub[C, O]) AnswerFences(other func(gossip.Peer, []byte) []byte) func(gossip.Peer, []byte) []byte {
	return func(from gossip.Peer, request []byte) []byte {
		if len(request) > 0 {
			return other(from, request)
		}
		ctx, cancel := context.WithTimeout(context.Background(), fenceTimeout)
		defer cancel()
		h.publishes.Await(ctx) // if this gives up, the caller has too
		return nil
	}
}
