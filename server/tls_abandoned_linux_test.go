package server

import (
	"crypto/tls"
	"io"
	"net"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// cork holds back a connection's output, so that the last data and the FIN arrive in one segment.
func cork(t *testing.T, nc net.Conn) {
	raw, err := nc.(*net.TCPConn).SyscallConn()
	require.NoError(t, err)
	require.NoError(t, raw.Control(func(fd uintptr) {
		require.NoError(t, syscall.SetsockoptInt(int(fd), syscall.IPPROTO_TCP, syscall.TCP_CORK, 1))
	}))
}

// hookedConn calls a function before each read.
type hookedConn struct {
	net.Conn
	beforeRead func() error
}

func (c hookedConn) Read(p []byte) (int, error) {
	if err := c.beforeRead(); err != nil {
		return 0, err
	}
	return c.Conn.Read(p)
}

func TestTLSAbandonedHandshakeGetsNoAnswer(t *testing.T) {
	t.Parallel()
	tc := newTLSCluster(t)
	ports, more := tc.freePorts(), tc.freePorts()
	tc.start(ports, "--tls-cluster", "yes", "--cluster-port", more.plain, "--metrics-tls", "yes", "--metrics-port", more.secure)
	for name, port := range map[string]string{"client": ports.secure, "bus": more.plain, "metrics": more.secure} {
		t.Run(name, func(t *testing.T) {
			nc, err := net.Dial("tcp", "127.0.0.1:"+port)
			require.NoError(t, err)
			defer nc.Close()
			require.NoError(t, nc.SetDeadline(time.Now().Add(time.Minute)))
			cfg := tc.files.ClientConfig()
			cfg.CurvePreferences = []tls.CurveID{tls.X25519} // the ClientHello fits into any segment
			cork(t, nc)
			require.Error(t, tls.Client(hookedConn{nc, func() error { return io.EOF }}, cfg).Handshake())
			require.NoError(t, nc.(*net.TCPConn).CloseWrite())
			answer, err := io.ReadAll(nc)
			if err != nil {
				require.ErrorIs(t, err, syscall.ECONNRESET)
			}
			require.Zero(t, len(answer))
		})
	}
}

// The client's Finished message, its command and its FIN arrive together, while the server is still in the handshake.
func TestTLSHalfClosedClientIsServed(t *testing.T) {
	t.Parallel()
	onBothPaths(t, func(t *testing.T, start func(...string) *testNode) {
		n := startTLS(start, newCertificates(t))
		nc := n.dialTCP()
		c := n.clientOn(tls.Client(hookedConn{nc, func() error { cork(t, nc); return nil }}, n.ClientConfig()))
		c.send("PING")
		require.NoError(t, nc.(*net.TCPConn).CloseWrite())
		reply, err := c.in.ReadString('\n')
		require.NoError(t, err)
		require.Equal(t, "+PONG\r\n", reply)
	})
}
