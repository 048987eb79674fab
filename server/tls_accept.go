package server

import (
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"sync"
	"time"

	"clusternode/command"
	"clusternode/internal/acl"
	"clusternode/internal/netx"
)

// Limits of the TLS handshakes of clients, which do not count towards maxclients.
const (
	maxHandshakes    = 1024
	handshakeFiles   = 16 // descriptors that are reserved for them
	handshakeTimeout = 10 * time.Second
	handshakeGrace   = time.Second
)

// sessionBytes is roughly what a TLS session costs: its ciphers, certificates and input record.
const sessionBytes = 24 << 10

// handshakeLimit is how many handshakes may be in progress: they can use the descriptors that clients leave free.
func (s *Server) handshakeLimit() int {
	free := s.lim.connectionFiles.Load() - s.counters.clients.Load() - int64(s.busStats().Links)
	return handshakeFiles + int(min(max(free, 0), maxHandshakes-handshakeFiles))
}

// acceptTLS starts the handshake of a new connection, and serves the client afterwards.
func (s *Server) acceptTLS(nc net.Conn, from *listener) {
	cfg, peer := s.tlsServerConfig(), nc.RemoteAddr()
	if cfg == nil { // a CONFIG SET of several directives has opened the port first
		nc.Close()
		return
	}
	s.tls.handshakes.Start(nc, cfg, func(secure *netx.TLSConn, err error) {
		if err != nil {
			s.logHandshakeFailure("Error accepting a client connection from "+peer.String(), err)
			return
		}
		if text := s.turnAway(from, remoteIP(secure)); text != "" {
			_ = secure.SetWriteDeadline(time.Now().Add(handshakeGrace))
			_, _ = io.WriteString(secure, text)
			secure.Close()
			return
		}
		if s.goroutines {
			s.tasks.Go(func() { s.serveStream(secure, from) })
		} else {
			s.serveOnLoop(secure, from)
		}
	})
}

// initTLS finishes a new connection that has a TLS session, and applies tls-auth-clients-user.
// A client whose certificate names no enabled user stays the default user, as in Redis.
func (s *Server) initTLS(c *conn) {
	c.Flags |= command.ClientTLS
	names := certificateUsers(c.tls.State(), *s.tls.userField.Load())
	for _, name := range names {
		if s.authenticateAs(c, name) {
			return
		}
	}
	if len(names) > 0 {
		s.logDenial(c, acl.Event{Reason: acl.DeniedCertificate, Context: acl.TopLevel, User: names[len(names)-1]}, nil)
	}
}

// certificateUsers returns the values of a field of the client's verified certificate.
func certificateUsers(state tls.ConnectionState, field string) (names []string) {
	if len(state.VerifiedChains) == 0 {
		return nil
	}
	switch cert := state.VerifiedChains[0][0]; {
	case field == "CN" && cert.Subject.CommonName != "":
		names = append(names, cert.Subject.CommonName)
	case field == "URI":
		for _, uri := range cert.URIs {
			names = append(names, uri.String())
		}
	}
	return names
}

// tlsMemory is the bytes of the connection's TLS session and of its unsent ciphertext.
func (c *conn) tlsMemory() int {
	if c.tls == nil {
		return 0
	}
	return sessionBytes + min(c.out.size, netx.MaxSealed)
}

// handshakeLogEvery is the least time between two warnings with the same reason.
const handshakeLogEvery = time.Minute

// handshakeLog limits the warnings about failed handshakes.
type handshakeLog struct {
	mu      sync.Mutex
	reasons map[string]loggedReason // guarded by mu
}

type loggedReason struct {
	at         time.Time
	suppressed int
}

// admit reports whether a failure is logged, and how many were not since the last one.
func (l *handshakeLog) admit(reason string, now time.Time) (suppressed int, ok bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.reasons == nil {
		l.reasons = map[string]loggedReason{}
	}
	last := l.reasons[reason]
	if now.Sub(last.at) < handshakeLogEvery {
		l.reasons[reason] = loggedReason{last.at, last.suppressed + 1}
		return 0, false
	}
	l.reasons[reason] = loggedReason{at: now}
	return last.suppressed, true
}

// logHandshakeFailure logs err if it is a failed TLS handshake.
func (s *Server) logHandshakeFailure(what string, err error) {
	var failure *netx.HandshakeError
	if !errors.As(err, &failure) {
		return
	}
	if !failure.Closed() {
		if suppressed, ok := s.tls.failures.admit(failure.Reason, time.Now()); ok {
			more := ""
			if suppressed > 0 {
				more = fmt.Sprintf("; %d more since the last such message", suppressed)
			}
			s.log.Warning("%s: %v%s", what, err, more)
			return
		}
	}
	s.log.Verbose("%s: %v", what, err)
}
