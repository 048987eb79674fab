package netx

import (
	"io"
	"net"
	"os"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"clusternode/internal/sys/osproc"
	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
)

// eachUnpolled calls f with a TCP and a TLS connection from Unpoll, the socket beneath it, and its peer.
func eachUnpolled(t *testing.T, f func(t *testing.T, nc net.Conn, socket *unpolled, peer net.Conn)) {
	t.Run("TCP", func(t *testing.T) {
		ln, err := net.Listen("tcp", "127.0.0.1:0")
		require.NoError(t, err)
		defer ln.Close()
		dialed, err := net.Dial("tcp", ln.Addr().String())
		require.NoError(t, err)
		peer, err := ln.Accept()
		require.NoError(t, err)
		defer peer.Close()
		nc := Unpoll(dialed)
		defer nc.Close()
		f(t, nc, nc.(*unpolled), peer)
	})
	t.Run("TLS", func(t *testing.T) {
		peer, dialed := connectedPair(t)
		nc := Unpoll(dialed)
		defer nc.Close()
		f(t, nc, dialed.NetConn().(*unpolled), peer)
	})
}

func awaitWaiting(t *testing.T, r *readiness) {
	poll.Until(t, func() bool {
		r.mu.Lock()
		defer r.mu.Unlock()
		return r.waiting
	}, "the call waits")
}

func TestUnpolledTransfersInBothDirections(t *testing.T) {
	testrun.Tier2(t)
	eachUnpolled(t, func(t *testing.T, nc net.Conn, socket *unpolled, peer net.Conn) {
		sent := randomBytes(16 << 20)
		go func() {
			_, err := nc.Write(sent)
			assert.NoError(t, err)
		}()
		awaitWaiting(t, &socket.out)
		go func() {
			_, err := io.CopyN(peer, peer, int64(len(sent)))
			assert.NoError(t, err)
			peer.Close()
		}()
		got, err := io.ReadAll(nc)
		require.NoError(t, err)
		require.True(t, string(sent) == string(got))
	})
}

func TestUnpolledReadsOnAfterTimeouts(t *testing.T) {
	testrun.Tier2(t)
	eachUnpolled(t, func(t *testing.T, nc net.Conn, socket *unpolled, peer net.Conn) {
		buf := make([]byte, 100)
		for i := range 20 {
			require.NoError(t, nc.SetReadDeadline(time.Now().Add(2*time.Millisecond)))
			_, err := nc.Read(buf)
			require.ErrorIs(t, err, os.ErrDeadlineExceeded)
			require.NoError(t, nc.SetReadDeadline(time.Time{}))
			write := func() {
				_, err := peer.Write([]byte{byte(i)})
				assert.NoError(t, err)
			}
			if i%2 == 0 {
				write() // for the wait that has timed out
			} else {
				go func() { awaitWaiting(t, &socket.in); write() }()
			}
			n, err := nc.Read(buf)
			require.NoError(t, err)
			require.Equal(t, []byte{byte(i)}, buf[:n])
		}
	})
}

func TestUnpolledWaitIsInterrupted(t *testing.T) {
	eachUnpolled(t, func(t *testing.T, nc net.Conn, socket *unpolled, peer net.Conn) {
		go func() { awaitWaiting(t, &socket.in); assert.NoError(t, nc.SetDeadline(time.Now())) }()
		_, err := nc.Read(make([]byte, 1))
		require.ErrorIs(t, err, os.ErrDeadlineExceeded)

		require.NoError(t, nc.SetDeadline(time.Time{}))
		go func() { awaitWaiting(t, &socket.in); assert.NoError(t, nc.Close()) }()
		_, err = nc.Read(make([]byte, 1))
		require.ErrorIs(t, err, net.ErrClosed)
		_, err = peer.Read(make([]byte, 1))
		require.Equal(t, io.EOF, err)
	})
}

func TestUnpolledReturnsSeveralRecordsAndThenTheEnd(t *testing.T) {
	peer, dialed := connectedPair(t)
	nc := Unpoll(dialed)
	defer nc.Close()
	for _, record := range []string{"a", "b", "c"} {
		_, err := peer.Write([]byte(record))
		require.NoError(t, err)
	}
	require.NoError(t, peer.Close())
	poll.Until(t, func() bool { return osproc.PeerClosed(uintptr(dialed.NetConn().(*unpolled).fd)) }, "everything has arrived")
	buf := make([]byte, 100)
	n, err := nc.Read(buf)
	require.NoError(t, err)
	require.Equal(t, "abc", string(buf[:n]))
	_, err = nc.Read(buf)
	require.Equal(t, io.EOF, err)
}
