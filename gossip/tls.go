package gossip

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net"
	"time"

	"clusternode/internal/netx"
)

// TLS says how links use TLS. Both sides of a TLS link always present a certificate.
//
// A node that has certificates but does not require TLS also uses it with peers that require
// it. This lets a running cluster turn tls-cluster on or off one node at a time.
type TLS struct {
	// Required is tls-cluster: plain links are neither dialed nor accepted.
	Required bool
	// Server and Client are called for each new link, so that reloaded certificates apply. They
	// are nil, or return nil, if the node has no certificates. Server must require a
	// client certificate, whatever tls-auth-clients says.
	Server, Client func() *tls.Config
}

// tlsHandshakeRecord is the first byte that a TLS client sends.
const tlsHandshakeRecord = 0x16

var (
	errPlainPeer  = errors.New("gossip: tls-cluster is enabled, but the peer does not use TLS")
	errTLSPeer    = errors.New("gossip: the peer has tls-cluster enabled, but TLS is not configured on this node")
	errTLSExpired = errors.New("gossip: the peer's TLS certificate has expired or is not yet valid")
	errTLSUnknown = errors.New("gossip: the peer's TLS certificate is not signed by a CA in tls-ca-cert-file or tls-ca-cert-dir")
	errTLSRefused = errors.New("gossip: the peer rejected this node's TLS certificate or settings")
	errTLS        = errors.New("gossip: TLS handshake failed")
)

// tlsConn closes without a close_notify alert. Sending one can block, and link.close must not.
type tlsConn struct{ *tls.Conn }

// Close implements net.Conn.
func (c tlsConn) Close() error { return c.NetConn().Close() }

func isTLS(conn net.Conn) bool {
	_, ok := conn.(tlsConn)
	return ok
}

// replayConn returns bytes that were already read from the connection before any others.
type replayConn struct {
	net.Conn
	head []byte
}

// Read implements net.Conn.
func (c *replayConn) Read(p []byte) (int, error) {
	if len(c.head) == 0 {
		return c.Conn.Read(p)
	}
	n := copy(p, c.head)
	c.head = c.head[n:]
	return n, nil
}

func currentConfig(get func() *tls.Config) *tls.Config {
	if get == nil {
		return nil
	}
	return get()
}

// SetTLSRequired changes tls-cluster. Turning it on closes all plain links, which are then dialed with TLS.
func (n *Node) SetTLSRequired(required bool) {
	m := n.d.mesh
	m.tlsRequired.Store(required) // install refuses the plain links that allLinks does not see
	for _, l := range m.allLinks() {
		if required && !isTLS(l.conn) {
			l.close(errReplaced)
		}
	}
}

// startTLS runs the client's TLS handshake.
func (m *mesh) startTLS(raw net.Conn) (net.Conn, error) {
	config := currentConfig(m.clientTLS)
	if config == nil {
		return nil, errTLSPeer
	}
	if err := raw.SetDeadline(time.Now().Add(handshakeTimeout)); err != nil {
		return nil, err
	}
	conn := tls.Client(asSocket(raw), config)
	return tlsConn{conn}, explainTLS(conn.Handshake())
}

// acceptTransport finds out whether an incoming connection uses TLS, and runs the server's TLS handshake if so.
func (m *mesh) acceptTransport(raw net.Conn) (net.Conn, error) {
	if err := raw.SetDeadline(time.Now().Add(handshakeTimeout)); err != nil {
		return nil, err
	}
	head := make([]byte, 2)
	if _, err := io.ReadFull(raw, head); err != nil {
		return nil, err
	}
	conn := &replayConn{raw, head}
	if !bytes.Equal(head, []byte{tlsHandshakeRecord, tls.VersionTLS10 >> 8}) {
		return conn, nil
	}
	config := currentConfig(m.serverTLS)
	if config == nil {
		_, _ = io.WriteString(raw, magic) // tells the peer that this is a plain port, if it still listens
		return nil, errTLSPeer
	}
	conn.Conn = asSocket(raw)
	secured := tls.Server(netx.DropAbandoned(conn, raw), config)
	return tlsConn{secured}, explainTLS(secured.Handshake())
}

// explainTLS gives a failed TLS handshake a cause that complain knows. Network errors stay as they are.
func explainTLS(err error) error {
	var (
		invalid x509.CertificateInvalidError
		network net.Error
	)
	switch {
	case err == nil, errors.Is(err, io.EOF), errors.Is(err, io.ErrUnexpectedEOF):
		return err
	case errors.As(err, new(tls.RecordHeaderError)):
		return errPlainPeer
	case errors.As(err, &invalid) && invalid.Reason == x509.Expired:
		return fmt.Errorf("%w (%s)", errTLSExpired, invalid.Detail)
	case errors.As(err, new(x509.UnknownAuthorityError)):
		return errTLSUnknown
	case errors.As(err, &network):
		return explainAlert(err)
	}
	return fmt.Errorf("%w: %w", errTLS, err)
}

// explainAlert recognizes a TLS alert from the peer. In TLS 1.3, a client learns that its
// certificate was rejected only at its first read after the handshake.
func explainAlert(err error) error {
	var op *net.OpError
	if errors.As(err, &op) && op.Op == "remote error" {
		return fmt.Errorf("%w (%w)", errTLSRefused, op.Err)
	}
	return err
}
