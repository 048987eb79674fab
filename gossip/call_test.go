package gossip

import (
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/cluster"
	"clusternode/internal/testing/poll"
)

func TestCallSurvivesBrokenLink(t *testing.T) {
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
