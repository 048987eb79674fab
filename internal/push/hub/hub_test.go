package hub

import (
	"iter"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/access/proxy"
	"clusternode/internal/command/core"
	"clusternode/internal/testing/testrun"
	"clusternode/pubsub"
	"clusternode/resp"
	"clusternode/slots"
)

type fakeConn struct {
	client  core.Client
	subs    Subscriber[*fakeConn, *fakeLoop]
	output  []byte
	resumed bool
}

func (c *fakeConn) write(data []byte) bool {
	c.output = append(c.output, data...)
	return true
}

// fakeLoop keeps what is posted to it until the test calls run.
type fakeLoop struct {
	mailbox []iter.Seq2[*fakeConn, []byte]
}

func (l *fakeLoop) run() {
	for _, pushes := range l.mailbox {
		pushes((*fakeConn).write)
	}
	l.mailbox = l.mailbox[:0]
}

type fakeHost struct{}

func (fakeHost) Resume(c *fakeConn)               { c.resumed = true }
func (fakeHost) Fits(*fakeConn, int) bool         { return true }
func (fakeHost) Overflowed(*fakeConn) bool        { return false }
func (fakeHost) Proxied(*fakeConn) bool           { return false }
func (fakeHost) Replica() bool                    { return false }
func (fakeHost) Go(f func())                      { f() }
func (fakeHost) Protocol(c *fakeConn) (int, bool) { return c.client.Proto, false }
func (fakeHost) SendNow(c *fakeConn, data []byte) { c.write(data) }
func (fakeHost) Client(c *fakeConn) *core.Client  { return &c.client }
func (fakeHost) Mover(*fakeConn) *proxy.Mover     { return nil }

func (fakeHost) Post(l *fakeLoop, pushes iter.Seq2[*fakeConn, []byte]) {
	l.mailbox = append(l.mailbox, pushes)
}

// fixture is a hub with one event loop.
type fixture struct {
	*Hub[*fakeConn, *fakeLoop]
	loop fakeLoop
}

func newFixture() *fixture { return &fixture{Hub: New(fakeHost{}, new(core.Env))} }

// subscribe returns a new connection that has subscribed to the channel "c".
func (f *fixture) subscribe(version int, k pubsub.Kind) *fakeConn {
	c := new(fakeConn)
	c.client.Proto = version
	f.Join(&c.subs, c, 0, &f.loop, true)
	x := core.Ctx{C: &c.client, W: &resp.Writer{Proto: version}, Args: [][]byte{nil, []byte("c")}}
	f.Subscribe(&c.subs, &x, k, "subscribe")
	return c
}

// A publisher keeps its list of crowds while another loop closes their clients and drains the queue.
func TestLargeMessagesForClosedClientsAreNotQueued(t *testing.T) {
	f := newFixture()
	c := f.subscribe(2, pubsub.Channel)
	crowds, _ := f.Receivers([]byte("c"), nil)
	require.Len(t, crowds, 1)
	f.Leave(&c.subs, &c.client)

	queue := crowds[0].Outlet
	require.False(t, queue.put(crowds[0], []byte("c"), make([]byte, 1<<20), exclusion[*fakeConn, *fakeLoop]{}))
	require.True(t, queue.empty())
}

func TestOtherPushesKeepTheirPlaceAmongMessages(t *testing.T) {
	f := newFixture()
	resp2, resp3 := f.subscribe(2, pubsub.Channel), f.subscribe(3, pubsub.Channel)
	f.Announce([]byte("c"), []byte("1"))
	f.Announce([]byte("c"), []byte("2"))
	f.PostBehindMessages(nil, &f.loop, func(yield func(*fakeConn, []byte) bool) {
		yield(resp2, []byte("other"))
		yield(resp3, []byte("other"))
	})
	f.Announce([]byte("c"), []byte("3"))
	f.loop.run()

	const head = "*3\r\n$7\r\nmessage\r\n$1\r\nc\r\n$1\r\n"
	const want = head + "1\r\n" + head + "2\r\nother" + head + "3\r\n"
	require.Equal(t, want, string(resp2.output))
	require.Equal(t, strings.ReplaceAll(want, "*", ">"), string(resp3.output))
}

func TestShardSubscriptionEndsBehindItsMessages(t *testing.T) {
	f := newFixture()
	c := f.subscribe(2, pubsub.Shard)
	f.Receive(nil, 0, true, []byte("c"), []byte("m"))
	require.Equal(t, []*fakeConn{c}, f.DropShardChannels(func(slots.Slot) bool { return true }))
	f.loop.run()

	require.Regexp(t, `(?s)smessage.*sunsubscribe`, string(c.output))
	require.False(t, c.client.Has(core.ClientPubSub))
	require.Zero(t, f.Clients())
}

func TestHeldPublisherResumesAfterDelivery(t *testing.T) {
	f := newFixture()
	f.subscribe(2, pubsub.Channel)
	f.Announce([]byte("c"), make([]byte, MaxBacklog))
	require.True(t, f.Congested())
	var early, late fakeConn
	f.Hold(&early)
	require.False(t, early.resumed)

	f.loop.run()
	require.True(t, early.resumed)
	f.Hold(&late)
	require.True(t, late.resumed, "no delivery is left to resume it")
}

func TestFanOutDoesNotAllocate(t *testing.T) {
	testrun.SkipRace(t)
	f := newFixture()
	var conns []*fakeConn
	for i := range 100 {
		conns = append(conns, f.subscribe(2+i%2, pubsub.Channel))
	}
	channel, text := []byte("c"), []byte("m")
	require.Zero(t, testing.AllocsPerRun(100, func() {
		for _, c := range conns {
			c.output = c.output[:0]
		}
		f.Announce(channel, text)
		f.loop.run()
	}))
	require.NotEmpty(t, conns[99].output)
}
