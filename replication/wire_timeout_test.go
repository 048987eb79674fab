package replication

import (
	"io"
	"net"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

// The timeout is raised just after a read and a write have begun. Both outlast the old value.
func TestRaisedTimeoutExtendsWaits(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		conn, peer := net.Pipe()
		defer conn.Close()
		const short = 10 * time.Millisecond
		next := short
		w := NewWire(conn, func() (d time.Duration) { d, next = next, time.Minute; return d }, nil)
		go func() {
			defer peer.Close()
			var echo [4]byte
			_, _ = io.ReadFull(peer, echo[:2]) // an error shows in the echo
			time.Sleep(5 * short)
			_, _ = io.ReadFull(peer, echo[2:])
			time.Sleep(5 * short)
			_, _ = peer.Write(echo[:])
		}()
		n, err := w.Write([]byte("abc\n"))
		require.NoError(t, err)
		require.Equal(t, 4, n)
		next = short
		line, err := w.line()
		require.NoError(t, err)
		require.Equal(t, "abc", line)
	})
}
