package gossip

import (
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
)

func TestReceivedCount(t *testing.T) {
	first, second, third := bootID{counter: 1}, bootID{counter: 2}, bootID{counter: 3}
	var c receivedCount
	require.Zero(t, c.linked(first))
	c.tally.add(InChannels)
	require.Zero(t, c.compare(tally{1, 0, 0}))
	require.Equal(t, InChannels|Direct, c.compare(tally{3, 0, 1}))
	require.Zero(t, c.compare(tally{3, 0, 1}), "a loss is reported once")

	require.Equal(t, allKinds, c.setFailed(true), "a partition")
	require.Zero(t, c.setFailed(true)|c.setFailed(false))
	c.unlinked = true
	require.Equal(t, allKinds, c.linked(first), "an old release is reachable again")
	require.Equal(t, allKinds, c.linked(second), "a restart")

	require.Equal(t, allKinds, c.end(), "a crash")
	require.Zero(t, c.end()|c.setFailed(true)|c.linked(third)|c.setFailed(false), "a crash is reported once")

	c.final = &tally{0, 1, 0}
	require.Equal(t, InShard, c.unconfirmed())
	c.tally.add(InShard)
	require.Zero(t, c.setFailed(true)|c.end(), "a shutdown")
}

func TestLostMessagesAreReported(t *testing.T) {
	t.Parallel()
	var missed []*atomic.Uint32
	nodes, boxes := pubCluster(t, 2, func(c *Config) {
		kinds := new(atomic.Uint32)
		missed = append(missed, kinds)
		c.Missed = func(lost Interest) { kinds.Or(uint32(lost)) }
		c.Direct = func(subject, message []byte) { c.Message(false, subject, message) }
	})
	from, to := nodes[0], nodes[1]
	to.Listen(InChannels)
	roundTrip := func() {
		want := len(boxes[1].all()) + 2
		from.Publish(false, []byte("channel"), []byte("published"))
		from.Send(to.id(), []byte("subject"), []byte("direct"))
		poll.Until(t, func() bool { return len(boxes[1].all()) == want }, "the messages")
	}
	roundTrip()
	require.Equal(t, []string{"false channel published", "false subject direct"}, boxes[1].all())
	p := from.d.pubsub.peer(to.id())
	p.link.Load().close(errKilled)
	roundTrip()
	require.Zero(t, missed[1].Load(), "nothing was in flight")

	p.mu.Lock()
	p.sent.tally.add(InChannels) // as for a message in the send buffer
	p.mu.Unlock()
	p.link.Load().close(errLinkOverflow)
	poll.Until(t, func() bool { return Interest(missed[1].Load()) == InChannels }, "the report")
}
