package server

import (
	"sync/atomic"
	"time"

	"clusternode/internal/command/errtext"
	"clusternode/internal/netx/listen"
)

type listener = listen.Listener

// applyPort moves the listeners when CONFIG SET changes port, tls-port or bind.
func (s *Server) applyPort() {
	s.cfg.HookNamed(func(changed string) error {
		return s.onAcceptor(func(serve func(*listener)) error { return s.net.listeners.Move(changed, serve) }, s.net.stoppedSet.Load())
	}, "port", "tls-port", "bind")
}

// relistenTimeout bounds the wait for the loop: an EXEC may have stopped the
// world meanwhile, and wait for this CONFIG SET to end.
const relistenTimeout = time.Second

var errNoRelisten = errtext.Phrase("Unable to listen on this port. Timed out while replacing the listening sockets; try again.")

// onAcceptor runs f on the thread of the loop that accepts, or directly if the caller holds the global lock.
// f calls serve for each new listener.
func (s *Server) onAcceptor(f func(serve func(*listener)) error, inGate bool) error {
	serve := func(ln *listener) {
		if len(s.loops) == 0 || ln.NeedsGoroutine() {
			s.tasks.Go(func() { s.acceptStreams(ln) })
		} else if err := s.loops[0].listenOn(ln); err != nil {
			s.log.Warning("Error registering the listening socket: %v", err)
		}
	}
	if len(s.loops) == 0 || inGate {
		return f(serve)
	}
	result := make(chan error, 1)
	var claimed atomic.Bool // by the loop, or by the one who gave up waiting
	s.loops[0].post(message{kind: messageCall, call: func() {
		if claimed.CompareAndSwap(false, true) {
			result <- f(serve)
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
