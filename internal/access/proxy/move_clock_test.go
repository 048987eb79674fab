package proxy

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/pubsub"
	"clusternode/slots"
)

func TestMoveClock(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var clock MoveClock
		const other = slots.Tenant(slots.FirstTenantDB)
		channels := movedKind{0, pubsub.Channel}
		moved := kindsOf(0, []subscriptionKey{{pubsub.Channel, "a"}, {pubsub.Channel, "b"}})
		require.Equal(t, replayWindow, clock.quiet(channels))

		end := clock.arrive(moved)
		time.Sleep(time.Second)
		require.Zero(t, clock.quiet(channels), "a move is in progress")
		require.Equal(t, replayWindow, clock.quiet(movedKind{0, pubsub.Shard}))
		require.Equal(t, replayWindow, clock.quiet(movedKind{other, pubsub.Channel}))
		end()
		time.Sleep(time.Second)
		require.Equal(t, time.Second, clock.quiet(channels))

		late := clock.arrive(moved)
		time.Sleep(replayWindow + time.Second)
		late()
		require.Equal(t, time.Second, clock.quiet(channels), "a stalled move has ended once")

		time.Sleep(replayWindow)
		clock.note(kindsOf(other, []subscriptionKey{{pubsub.Pattern, "*"}}), 0)
		require.Len(t, clock.recent, 1)
	})
}

func TestPubSubIsRepeatedIfSubscriptionsMoveMeanwhile(t *testing.T) {
	play(t, func(s *scene) {
		const query = "PUBSUB NUMSUB news"
		none, one := aggregate("*", "news", ":0"), aggregate("*", "news", ":1")
		s.client.sends(query)
		b, c := s.accept("b"), s.accept("c")
		attempt := func(onB, markB, onC, markC string) {
			s.local.gets(query, "@proxy mark").sends(none, "@=0")
			c.gets(query, "@proxy mark").sends(onC, markC)
			time.Sleep(time.Millisecond)
			b.gets(query, "@proxy mark").sends(onB, markB)
		}
		attempt(one, "@=0", one, "@=0 1") // the subscriber is on both nodes
		time.Sleep(minPause)
		attempt(none, "@=0 900", none, "@=0") // it has left b after c has replied
		s.client.sees()
		time.Sleep(2 * minPause)
		attempt(none, "@=0 5000", one, "@=0 4000")
		s.client.sees(one)
	})
}
