package gossip

import (
	"context"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/cluster"
	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
)

func TestCallSurvivesBrokenLink(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	var broken atomic.Bool
	nodes := startCluster(t, 2, patient, func(c *Config) {
		c.Answer = func(from Peer, request []byte) []byte {
			if l := from.calls.mesh.bulkNow(from.name.id); l != nil && !broken.Swap(true) {
				l.close(errLinkClosed)
			}
			return append(request, " pong"...)
		}
	})
	var peers []Peer
	poll.Until(t, func() bool {
		peers = nodes[0].Peers(cluster.CapScripts)
		return len(peers) == 1
	}, "the peer")
	require.Empty(t, nodes[0].Peers(1<<60))
	reply, err := peers[0].Call(t.Context(), []byte("ping"))
	require.NoError(t, err)
	require.Equal(t, "ping pong", string(reply))

	nodes[1].Close()
	poll.Until(t, func() bool { return nodes[0].d.mesh.control(nodes[1].id()) == nil }, "the link to close")
	_, err = peers[0].Call(t.Context(), nil)
	require.ErrorIs(t, err, errNoLink)
	require.ErrorIs(t, nodes[0].d.peerCalls.frame(nil, frameCall, []byte("short")), errMalformed)
}

func TestGoldenCall(t *testing.T) {
	for name, typ := range map[string]byte{"call/request": frameCall, "call/reply": frameReply} {
		body := encodeCall(7, []byte("payload"))
		goldenWire.Check(t, name, append(appendFrameHeader(nil, typ, len(body)), body...))
	}
}

func TestCallEndsWhenThePeerLeaves(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	nodes := startCluster(t, 2, patient)
	m := nodes[0].d.mesh
	poll.Until(t, func() bool { return m.control(nodes[1].id()) != nil }, "the link")
	control := m.control(nodes[1].id())
	nodes[1].Close()
	poll.Until(t, func() bool { return m.bulkNow(nodes[1].id()) == nil }, "the bulk link to close")
	_, err := m.bulkWhile(t.Context(), control.peer, control)
	require.ErrorIs(t, err, errControlEnded)
}

func TestCallWorkingPeers(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	var stalls atomic.Bool
	release := make(chan struct{})
	nodes := startCluster(t, 3, patient, func(c *Config) {
		c.Missed = func(Interest) {}
		c.Answer = func(Peer, []byte) []byte {
			if stalls.Load() {
				<-release
			}
			return nil
		}
	})
	allReply := func() bool { return nodes[0].CallWorkingPeers(t.Context()) }
	poll.Until(t, func() bool { return len(nodes[0].Peers(cluster.CapScripts)) == 2 && allReply() }, "the replies")

	stalls.Store(true)
	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Millisecond)
	defer cancel()
	require.False(t, nodes[0].CallWorkingPeers(ctx))
	close(release)

	nodes[2].Close()
	poll.Until(t, allReply, "a node that has stopped is left out")
}
