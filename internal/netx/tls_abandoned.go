package netx

import (
	"io"
	"net"
	"syscall"

	"clusternode/internal/sys/osproc"
)

// handshakeRecord is the first byte that a TLS client sends.
const handshakeRecord = 22

// DropAbandoned wraps the transport of a TLS server, so that the handshake fails with io.EOF before any cryptography
// if the client has already left. Otherwise, the clients that time out during a reconnection storm would take the CPU
// from those that still wait. socket is the TCP connection beneath transport.
//
// The check ends when the server first writes. A client that has shut down its output by then cannot finish the
// handshake, whereas one that does so later may be waiting for replies.
func DropAbandoned(transport, socket net.Conn) net.Conn {
	sc, ok := socket.(syscall.Conn)
	if !ok {
		return transport
	}
	raw, err := sc.SyscallConn()
	if err != nil {
		return transport // its first read fails too
	}
	return &helloConn{Conn: transport, socket: raw}
}

// helloConn checks for a closed socket while the ClientHello is read. Its fields change only during the handshake,
// which runs on one goroutine.
type helloConn struct {
	net.Conn
	socket syscall.RawConn // nil when the check has ended
	begun  bool            // the first byte was read
}

func (c *helloConn) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	if c.socket == nil || n == 0 {
		return n, err
	}
	if !c.begun && p[0] != handshakeRecord { // crypto/tls will report that the client does not use TLS
		c.socket = nil
		return n, err
	}
	c.begun = true
	var closed bool
	_ = c.socket.Control(func(fd uintptr) { closed = osproc.PeerClosed(fd) }) // if this fails, so does the next read or write
	if closed {
		return 0, io.EOF
	}
	return n, err
}

func (c *helloConn) Write(p []byte) (int, error) {
	if c.socket != nil {
		c.socket = nil
	}
	return c.Conn.Write(p)
}

// DropAbandonedListener applies DropAbandoned to the connections of a TCP listener.
type DropAbandonedListener struct{ net.Listener }

// Accept implements net.Listener.
func (l DropAbandonedListener) Accept() (net.Conn, error) {
	nc, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	return DropAbandoned(nc, nc), nil
}
