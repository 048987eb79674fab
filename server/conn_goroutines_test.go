package server

import (
	"io"
	"net"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
)

// A registered connection can get messages before its own goroutine has started. The race detector checks their order.
func TestHangUpBeforeStreamIsServed(t *testing.T) {
	t.Parallel()
	s := startNode(t, false).s
	for range 100 {
		ours, theirs := net.Pipe()
		require.NoError(t, theirs.SetReadDeadline(time.Now().Add(time.Minute)))
		s.counters.Clients.Add(1)
		k := s.openStream(ours, &listener{Network: "tcp"})
		k.post(message{kind: messageHangUp, c: &k.conn})
		s.tasks.Go(k.serve)
		_, err := theirs.Read(make([]byte, 1))
		require.ErrorIs(t, err, io.EOF)
	}
	poll.Until(t, func() bool { return s.counters.Clients.Load() == 0 }, "no client is counted")
}
