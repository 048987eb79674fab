package gossip

import (
	"net"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
)

// A member that accepts a join and never answers does not keep another one from being joined.
func TestFrozenMemberDelaysNoJoin(t *testing.T) {
	t.Parallel()
	a, frozen, healthy := startMesh(t, testName(1), ""), startMesh(t, testName(2), ""), startMesh(t, testName(3), "")
	frozen.carry = newTransport(frozen.mesh) // nothing reads it
	passive, _ := startMembers(t, healthy, a)
	passive.joiner.close()
	list := prepareMembers(a.mesh, a.name, &circle{
		known: map[string]bool{frozen.name.id: true, healthy.name.id: true}, deltas: map[string]bool{}, gone: map[peerName]bool{},
	})
	c := list.config()
	c.TCPTimeout = time.Hour
	require.NoError(t, list.create(c))
	t.Cleanup(list.close)
	a.carry, a.joiner = list.carry, list.joiner
	a.tasks.Go(list.joiner.run)

	introduce(a, frozen)
	poll.Until(t, func() bool { return len(frozen.carry.streams) == 1 }, "the join of the frozen member")
	healthy.setMembers(map[string]string{a.name.id: a.addr})
	a.setMembers(map[string]string{frozen.name.id: frozen.addr, healthy.name.id: healthy.addr})
	poll.Until(t, func() bool { return list.has(healthy.name.String()) }, "the join of the healthy member")
	require.Len(t, frozen.carry.streams, 1, "one join per member at a time")
}

// A frame from a link of the node's previous incarnation does not reach the current memberlist.
func TestFramesOfOldLinksAreDropped(t *testing.T) {
	t.Parallel()
	self, peer := testName(1), testName(2)
	reset := self
	reset.boot.counter++
	d := &driver{mesh: startMesh(t, reset, "").mesh, stats: new(linkStats)}
	d.mesh.setMembers(map[string]string{peer.id: ""})
	list := prepareMembers(d.mesh, reset, nil)
	d.carrier.Store(list)
	conn, other := net.Pipe()
	defer conn.Close()
	defer other.Close()
	for _, c := range []struct {
		self peerName
		want int
	}{{self, 0}, {reset, 1}} {
		control := newLink(conn, &session{kind: controlLink}, false, 0, d.stats)
		bulk := newLink(conn, &session{kind: bulkLink}, false, 0, d.stats)
		control.self, control.peer, bulk.self, bulk.peer = c.self, peer, c.self, peer
		require.NoError(t, d.frame(control, framePacket, []byte{mlUser, 1}))
		require.Len(t, list.carry.packets, c.want)

		far := newLink(nil, &session{kind: bulkLink}, true, 0, d.stats)
		_, err := far.streams.dial()
		require.NoError(t, err)
		require.NoError(t, d.frame(bulk, frameStream, far.pending[4:]))
		require.Len(t, list.carry.streams, c.want)
	}
}
