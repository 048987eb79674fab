package hub

import (
	"context"
	"encoding/binary"
	"hash/maphash"
	"sync"
	"sync/atomic"
	"time"

	"clusternode/gossip"
	"clusternode/slots"
)

// A client of the proxy sees one server, so it takes a PUBLISH that replies 0 for a message that nobody has got. If the
// message had no receiver on its own node, that node therefore asks the others. Its call follows the message on their
// link.
//
//	request: 'r' | tenant 8 | channel
//	reply:   subscribers 8 | nanoseconds since the channel's last delivery 8
//
// The time covers a subscriber that has left since it got the message.

const (
	receiversCall   = 'r'
	receiversHeader = 1 + 8
	receiversReply  = 8 + 8
	maxAskedChannel = 32 << 10 // a call is limited to 60 KiB

	// receiversWait is how long a PUBLISH waits for a node. Later ones skip that node until it answers, or for
	// overdueFor.
	receiversWait = time.Second
	overdueFor    = 30 * time.Second
)

// Peer is another node. It must be comparable.
type Peer interface {
	Call(ctx context.Context, request []byte) ([]byte, error)
}

// RemoteReceivers counts the receivers that a message has had on other nodes. The zero value is ready for use.
type RemoteReceivers struct {
	overdue sync.Map // of Peer
}

// Count asks the peers about a message that this node has sent them at or after the time published. The result is 0
// only if all say that they have not delivered it, which release 0.6.0 cannot.
func (r *RemoteReceivers) Count(peers []Peer, tenant slots.Tenant, channel []byte, published time.Time) int {
	if len(channel) > maxAskedChannel {
		return 1
	}
	request := append(binary.BigEndian.AppendUint64([]byte{receiversCall}, uint64(tenant)), channel...)
	replies := make(chan []byte, len(peers))
	for _, p := range peers {
		go r.ask(p, request, replies)
	}
	sum, atLeast := 0, 0
	for range peers {
		reply := <-replies
		if len(reply) != receiversReply {
			atLeast = 1
			continue
		}
		subscribers := int(binary.BigEndian.Uint32(reply[4:]))
		if quiet := time.Duration(binary.BigEndian.Uint64(reply[8:])); quiet <= time.Since(published) {
			subscribers = max(subscribers, 1)
		}
		sum += subscribers
	}
	return max(sum, atLeast)
}

// ask sends one reply, which is nil if the peer gives none in time.
func (r *RemoteReceivers) ask(p Peer, request []byte, replies chan<- []byte) {
	if _, overdue := r.overdue.Load(p); overdue {
		replies <- nil
		return
	}
	reply, timedOut := call(p, request, receiversWait)
	if !timedOut {
		replies <- reply
		return
	}
	r.overdue.Store(p, true)
	replies <- nil
	call(p, request, overdueFor)
	r.overdue.Delete(p)
}

func call(p Peer, request []byte, limit time.Duration) (reply []byte, timedOut bool) {
	ctx, cancel := context.WithTimeout(context.Background(), limit)
	defer cancel()
	reply, err := p.Call(ctx, request)
	return reply, err != nil && ctx.Err() != nil
}

// AnswerReceivers returns a gossip.Config.Answer that handles the calls of RemoteReceivers, and passes others on.
func (h *Hub[C, O]) AnswerReceivers(other func(gossip.Peer, []byte) []byte) func(gossip.Peer, []byte) []byte {
	return func(from gossip.Peer, request []byte) []byte {
		if len(request) < receiversHeader || request[0] != receiversCall {
			return other(from, request)
		}
		tenant, channel := slots.Tenant(binary.BigEndian.Uint64(request[1:])), request[receiversHeader:]
		_, subscribers := h.Of(tenant).Receivers(channel, nil)
		reply := binary.BigEndian.AppendUint64(nil, uint64(subscribers))
		return binary.BigEndian.AppendUint64(reply, uint64(h.deliveries.quiet(tenant, channel)))
	}
}

// deliveries records when channels last delivered a message of another node. Channels share its entries, and the
// latest one wins. The zero value is ready for use.
type deliveries [1024]struct {
	channel atomic.Uint64 // a hash
	at      atomic.Int64  // since processStart
}

var (
	deliverySeed = maphash.MakeSeed()
	processStart = time.Now()
)

// never is the result of quiet for a channel without a known delivery.
const never = time.Duration(1<<63 - 1)

func deliveryKey(tenant slots.Tenant, channel []byte) uint64 {
	return maphash.Bytes(deliverySeed, channel) + uint64(tenant)
}

func (d *deliveries) note(tenant slots.Tenant, channel []byte) {
	key := deliveryKey(tenant, channel)
	entry := &d[key%uint64(len(d))]
	entry.at.Store(int64(time.Since(processStart)))
	entry.channel.Store(key)
}

// quiet returns the time since the channel's last delivery.
func (d *deliveries) quiet(tenant slots.Tenant, channel []byte) time.Duration {
	key := deliveryKey(tenant, channel)
	entry := &d[key%uint64(len(d))]
	if entry.channel.Load() != key {
		return never
	}
	return time.Since(processStart) - time.Duration(entry.at.Load())
}
