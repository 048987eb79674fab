package server

import (
	"io"

	"clusternode/internal/command/errtext"
	"clusternode/internal/netx"
	"clusternode/internal/netx/reactor"
)

// serveOnLoop moves a connection from package net to an event loop after its handshake.
func (s *Server) serveOnLoop(secure *netx.TLSConn, from *listener) {
	fd, err := reactor.Duplicate(secure)
	if err != nil {
		s.log.Warning("Accepting client connection: %s", errtext.Cause(err))
		secure.Close()
		s.counters.Clients.Add(-1)
		return
	}
	secure.Release()
	s.tuneSocket(fd)
	to := s.leastBusy(from)
	to.count.Add(1)
	to.post(message{kind: messageCall, call: func() { to.adopt(fd, from, secure) }})
}

// readTLS reads once and decrypts every complete record, so that nothing is left for which epoll
// would not report the socket. It reports whether the socket may have more.
func (l *loop) readTLS(k *sock) (more bool) {
	if l.ciphertext == nil {
		l.ciphertext = make([]byte, readChunk-netx.MaxRecord)
	}
	c := &k.conn
	got := l.rawRead(k, l.ciphertext)
	n, err := c.tls.Decrypt(l.buf, l.ciphertext[:got])
	if err != nil && err != io.EOF {
		l.s.log.Verbose("Reading from client %s: %v", c.addr, err)
		l.w.hangUp(c)
		return false
	}
	if err != nil {
		c.ended = true // before feed, which does not return if a script takes over the goroutine
	}
	if n > 0 {
		l.w.feed(c, l.buf[:n])
	}
	if err != nil {
		l.w.inputEnds(c)
	}
	return got == len(l.ciphertext)
}
