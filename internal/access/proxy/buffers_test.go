//go:build !race

package proxy

import (
	"bytes"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/netx/reactor"
)

func TestPipelinesBorrowTheirBuffers(t *testing.T) {
	client, fromClient := reactor.Pair()
	node, toNode := reactor.Pair()
	s := &session{p: new(Proxy), client: fromClient, router: router{local: &backend{link: toNode}}}
	const commands = 100
	pipeline := bytes.Repeat(encode(make([]byte, 1000)), commands) // the node echoes it
	got := make([]byte, len(pipeline))
	transferred := func(n int, err error) {
		require.NoError(t, err)
		require.True(t, n == len(pipeline))
	}
	require.Zero(t, testing.AllocsPerRun(20, func() {
		s.turn = 0
		transferred(client.Write(pipeline))
		for s.readClient() > 0 {
			require.NoError(t, s.send(s.local, s.unparsed))
			s.keepInput(nil)
		}
		require.NoError(t, s.transmit(s.local))
		transferred(node.Read(got))
		transferred(node.Write(got))
		for range commands {
			require.NoError(t, s.copyReply(s.local, &s.out.Buf))
		}
		require.NoError(t, s.flush())
		s.releaseBuffers()
		transferred(client.Read(got))
	}))
	require.Equal(t, pipeline, got)
	require.Zero(t, cap(s.unparsed)+cap(s.out.Buf)+cap(s.local.unsent)+cap(s.local.replies.buf))
}
