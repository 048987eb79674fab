package hub

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/gossip"
	"clusternode/pubsub"
)

// fakePeer answers with a function, and never if that is nil.
type fakePeer struct {
	answer func(gossip.Peer, []byte) []byte
	calls  atomic.Int64
}

func (p *fakePeer) Call(ctx context.Context, request []byte) ([]byte, error) {
	p.calls.Add(1)
	if p.answer == nil {
		<-ctx.Done()
		return nil, ctx.Err()
	}
	return p.answer(gossip.Peer{}, request), nil
}

func unknownCall(gossip.Peer, []byte) []byte { return nil }

func TestRemoteReceivers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var remote RemoteReceivers
		f := newFixture()
		peer := &fakePeer{answer: f.AnswerReceivers(unknownCall)}
		count := func(channel string, published time.Time, peers ...Peer) int {
			return remote.Count(peers, 0, []byte(channel), published)
		}
		subscribers := []*fakeConn{f.subscribe(2, pubsub.Channel), f.subscribe(2, pubsub.Pattern)}
		require.Equal(t, 2, count("c", time.Now(), peer))
		require.Zero(t, count("other", time.Now(), peer))

		published := time.Now()
		f.Receive(nil, 0, false, []byte("c"), []byte("text"))
		for _, c := range subscribers {
			f.Leave(&c.subs, &c.client)
		}
		time.Sleep(time.Millisecond)
		require.Equal(t, 1, count("c", published, peer), "the subscribers have left with the message")
		require.Zero(t, count("c", time.Now(), peer), "a later message")
		require.Equal(t, 1, count("c", time.Now(), peer, &fakePeer{answer: unknownCall}), "release 0.6.0")

		silent := new(fakePeer)
		for range 3 {
			require.Equal(t, 1, count("c", time.Now(), peer, silent))
		}
		synctest.Wait()
		require.EqualValues(t, 2, silent.calls.Load(),
			"only the first message waits, and one call waits for the node's return")
		time.Sleep(overdueFor)
	})
}

func FuzzReceiversCall(f *testing.F) {
	f.Add([]byte("r\x00\x00\x00\x00\x00\x00\x00\x00c"))
	f.Add([]byte("r"))
	answer := newFixture().AnswerReceivers(unknownCall)
	f.Fuzz(func(t *testing.T, request []byte) {
		require.Contains(t, []int{0, receiversReply}, len(answer(gossip.Peer{}, request)))
	})
}
