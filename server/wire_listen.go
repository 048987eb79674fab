package server

import (
	"sync/atomic"
	"time"

	"clusternode/internal/errtext"
	"clusternode/internal/netx/listen"
)

type listener = listen.Listener

// applyPort moves the listeners when CONFIG SET changes port, tls-port or bind.
func (s *Server) applyPort() {
	s.cfg.HookNamed(func(changed string) error {
		if len(s.loops) == 0 {
			return s.net.listeners.Move(changed, func(l *listener) { s.tasks.Go(func() { s.acceptStreams(l) }) })
		}
		return s.onAcceptor(func(l *loop) error {
			return s.net.listeners.Move(changed, func(ln *listener) {
				if ln.NeedsGoroutine() {
					s.tasks.Go(func() { s.acceptStreams(ln) })
				} else if err := l.listenOn(ln); err != nil {
					s.log.Warning("Error registering the listening socket: %v", err)
				}
			})
		})
	}, "port", "tls-port", "bind")
}

// relistenTimeout bounds the wait for the loop: an EXEC may have stopped the
// world meanwhile, and wait for this CONFIG SET to end.
const relistenTimeout = time.Second

var errNoRelisten = errtext.Phrase("Unable to listen on this port. Timed out while replacing the listening sockets; try again.")

// onAcceptor runs f on the thread of the loop that accepts; here if a CONFIG SET
// inside EXEC has stopped the world.
func (s *Server) onAcceptor(f func(l *loop) error) error {
	l := s.loops[0]
	if s.net.stoppedSet.Load() {
		return f(l)
	}
	result := make(chan error, 1)
	var claimed atomic.Bool // by the loop, or by the one who gave up waiting
	l.post(message{kind: messageCall, call: func() {
		if claimed.CompareAndSwap(false, true) {
			result <- f(l)
		}
	}})
	select {
	case err := <-result:
		return err
	case <-time.After(relistenTimeout):
		if claimed.CompareAndSwap(false, true) {
			return errNoRelisten
		}
		return <-result
	}
}
