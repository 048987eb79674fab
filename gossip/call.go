package gossip

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"clusternode/cluster"
)

// A call is a request to a member and its reply, on their bulk link. The body of a frameCall or frameReply is
//
//	call number 8 | payload

const (
	callHeader = 8
	// maxAnswering limits the requests that a node answers at the same time. It drops further ones.
	maxAnswering = 4096
)

// callTable has the calls in progress.
type callTable struct {
	// Constant.
	mesh      *mesh
	answer    func(from Peer, request []byte) []byte
	answering chan struct{} // a semaphore

	mu      sync.Mutex
	last    uint64
	waiting map[callID]chan []byte
}

type callID struct {
	link   *link
	number uint64
}

func newCallTable(m *mesh, answer func(Peer, []byte) []byte) *callTable {
	return &callTable{mesh: m, answer: answer, answering: make(chan struct{}, maxAnswering), waiting: map[callID]chan []byte{}}
}

// Peer is one incarnation of a member. It is comparable.
type Peer struct {
	calls *callTable
	name  peerName
}

// ID returns the peer's node ID.
func (p Peer) ID() string { return p.name.id }

// Peers returns the connected members that have some capabilities and are not marked as failing.
func (n *Node) Peers(with cluster.Capabilities) (peers []Peer) {
	for _, id := range n.View().WorkingPeers(with) {
		if l := n.d.mesh.control(id); l != nil {
			peers = append(peers, Peer{n.d.peerCalls, l.peer})
		}
	}
	return peers
}

// Call returns what the peer's Config.Answer replies to a request. Each must be shorter than 60 KiB. The request is
// repeated if its link is replaced, so it must be idempotent. It may also be dropped, so ctx needs a deadline.
func (p Peer) Call(ctx context.Context, request []byte) ([]byte, error) {
	for ctx.Err() == nil {
		control := p.calls.mesh.control(p.name.id)
		if control == nil || control.peer != p.name {
			return nil, errNoLink
		}
		l, err := p.calls.mesh.bulkWhile(ctx, p.name, control)
		if errors.Is(err, errControlEnded) { // another link may replace it
			time.Sleep(time.Millisecond)
			continue
		}
		if err != nil {
			return nil, err
		}
		if reply, ok := p.calls.exchange(ctx, l, request); ok {
			return reply, nil
		}
	}
	return nil, ctx.Err()
}

var errControlEnded = errors.New("the control link has ended")

// bulkWhile is bulk that also ends with a control link, because a peer that has left will not connect again.
func (m *mesh) bulkWhile(ctx context.Context, to peerName, control *link) (*link, error) {
	if l := m.bulkNow(to.id); l != nil && l.peer == to {
		return l, nil
	}
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	go func() {
		select {
		case <-control.ended:
			cancel(errControlEnded)
		case <-ctx.Done():
		}
	}()
	l, err := m.bulk(ctx, to)
	if err != nil && errors.Is(context.Cause(ctx), errControlEnded) {
		return nil, errControlEnded
	}
	return l, err
}

// CallWorkingPeers sends an empty request to each member that is neither failing nor known to have stopped, and reports
// whether all have replied. Each reply follows the messages that the member has published before.
func (n *Node) CallWorkingPeers(ctx context.Context) bool {
	var missing atomic.Bool
	var calls sync.WaitGroup
	for _, id := range n.View().WorkingPeers(cluster.CapScripts) {
		if n.d.pubsub.hasEnded(id) {
			continue
		}
		l := n.d.mesh.control(id)
		if l == nil {
			missing.Store(true)
			continue
		}
		calls.Go(func() {
			if _, err := (Peer{n.d.peerCalls, l.peer}).Call(ctx, nil); err != nil {
				missing.Store(true)
			}
		})
	}
	calls.Wait()
	return !missing.Load()
}

func encodeCall(number uint64, payload []byte) []byte {
	return append(binary.BigEndian.AppendUint64(nil, number), payload...)
}

func (t *callTable) exchange(ctx context.Context, l *link, request []byte) (reply []byte, ok bool) {
	replied := make(chan []byte, 1)
	t.mu.Lock()
	t.last++
	id := callID{l, t.last}
	t.waiting[id] = replied
	t.mu.Unlock()
	defer t.take(id)
	_ = l.send(frameCall, encodeCall(id.number, request), false) // an error ends the link
	select {
	case reply, ok = <-replied:
	case <-l.ended:
	case <-ctx.Done():
	}
	return reply, ok
}

// take removes a call. It returns nil if the call has ended already.
func (t *callTable) take(id callID) chan<- []byte {
	t.mu.Lock()
	defer t.mu.Unlock()
	replied := t.waiting[id]
	delete(t.waiting, id)
	return replied
}

// frame handles a frameCall or a frameReply. The link's reader calls it.
func (t *callTable) frame(l *link, typ byte, body []byte) error {
	if len(body) < callHeader {
		return errMalformed
	}
	number, payload := binary.BigEndian.Uint64(body), bytes.Clone(body[callHeader:])
	if typ == frameReply {
		if replied := t.take(callID{l, number}); replied != nil {
			replied <- payload
		}
		return nil
	}
	select {
	case t.answering <- struct{}{}:
		go func() {
			var reply []byte
			if t.answer != nil {
				reply = t.answer(Peer{t, l.peer}, payload)
			}
			_ = l.send(frameReply, encodeCall(number, reply), false) // the caller repeats the request on the next link
			<-t.answering
		}()
	default:
		l.stats.droppedLate.Add(1)
	}
	return nil
}
