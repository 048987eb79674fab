package listen

import (
	"net"
	"sync/atomic"
	"syscall"
)

// takenSocket is a listening socket that package net does not know.
type takenSocket struct {
	fd     int
	closed atomic.Bool
}

func (s *takenSocket) close() error {
	if s.closed.Swap(true) {
		return net.ErrClosed
	}
	return syscall.Close(s.fd)
}

// TakeFD returns the descriptor for an event loop, and takes it out of the Go runtime's poller,
// which would wake a thread for every connection. Accept fails from then on; Addr and Close
// still work. No other goroutine may use the listener meanwhile.
func (l *Listener) TakeFD() (int, error) {
	fd, err := l.RawFD()
	if err != nil || l.taken != nil {
		return fd, err
	}
	syscall.ForkLock.RLock()
	defer syscall.ForkLock.RUnlock()
	own, err := syscall.Dup(fd)
	if err != nil {
		return fd, nil // no descriptor is left; the shared one works too
	}
	syscall.CloseOnExec(own)
	l.taken = &takenSocket{fd: own}
	_ = l.Listener.Close() // the socket stays open through own
	return own, nil
}
