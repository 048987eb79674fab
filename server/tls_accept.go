package server

import (
	"net"
	"runtime"
	"time"

	"clusternode/internal/access/acl"
	"clusternode/internal/netx"
	"clusternode/internal/netx/openfiles"
)

// Limits of the TLS handshakes of clients, which do not count towards maxclients.
const (
	maxHandshakes    = 1024
	handshakeFiles   = openfiles.HandshakeFiles
	handshakeTimeout = 10 * time.Second
	handshakeGrace   = time.Second
)

// sessionBytes is roughly what a TLS session costs: its ciphers, certificates and input record.
const sessionBytes = 24 << 10

// openTLS prepares for handshakes and loads the certificates.
func (s *Server) openTLS() error {
	s.net.handshakes = netx.NewHandshakes(netx.HandshakeLimits{
		Count: s.handshakeLimit, Timeout: handshakeTimeout, Grace: handshakeGrace,
		Processors: runtime.GOMAXPROCS(0) - s.cfg.EventLoops() - 1, // the event loops and the bus keep theirs
	})
	return s.net.tls.Open()
}

// handshakeLimit is how many handshakes may be in progress: they can use the descriptors that clients leave free.
func (s *Server) handshakeLimit() int {
	free := s.lim.connectionFiles.Load() - s.counters.Clients.Load() - int64(s.busStats().Links)
	return handshakeFiles + int(min(max(free, 0), maxHandshakes-handshakeFiles))
}

// acceptTLS starts the handshake of a new connection, and serves the client afterwards.
func (s *Server) acceptTLS(nc net.Conn, from *listener) {
	cfg, peer := s.net.tls.ServerConfig(), nc.RemoteAddr()
	if cfg == nil { // a CONFIG SET of several directives has opened the port first
		nc.Close()
		return
	}
	s.net.handshakes.Start(nc, cfg, func(secure *netx.TLSConn, err error) {
		if err != nil {
			s.net.tls.LogHandshakeFailure("Error accepting a client connection from "+peer.String(), err)
			return
		}
		if !s.admit(secure, from) {
			return
		}
		if s.net.goroutines {
			s.tasks.Go(func() { s.serveStream(secure, from) })
		} else {
			s.serveOnLoop(secure, from)
		}
	})
}

// applyCertificate applies tls-auth-clients-user. A client whose certificate names no enabled user stays the default
// user, as in Redis.
//
// It reports false if the certificate may name a shared user, and those are not confirmed yet. The client is
// then nobody, and its next command tries again. An unknown name does not keep it from a default user without a password.
func (s *Server) applyCertificate(c *conn) bool {
	s.logOut(c)
	names := s.net.tls.CertificateUsers(c.tls.State())
	for _, name := range names {
		if s.access.Users.Unconfirmed(name) && (s.PasswordRequired() || s.access.Users.Find(name) != nil) {
			c.setUser(s.access.Users.Default(), false)
			c.certificateWaits = true
			return false
		}
		if s.authenticateAs(c, name) {
			return true
		}
	}
	if len(names) > 0 {
		s.logDenial(c, acl.Event{Reason: acl.DeniedCertificate, Context: acl.TopLevel, User: names[len(names)-1]}, nil)
	}
	return true
}

// tlsMemory is the bytes of the connection's TLS session and of its unsent ciphertext.
func (c *conn) tlsMemory() int {
	if c.tls == nil {
		return 0
	}
	return sessionBytes + min(c.out.Len(), netx.MaxSealed)
}

// dialer returns a dialer for connections to other nodes. It uses TLS if the directive tlsSwitch is on.
func (s *Server) dialer(timeout time.Duration, tlsSwitch string) netx.Dialer {
	return s.net.tls.Dialer(timeout, s.cfg.Bool(tlsSwitch), s.net.dialControl)
}
