package reactor

import (
	"errors"
	"net"
	"os"
	"sync/atomic"
	"time"

	"golang.org/x/sys/unix"

	"clusternode/internal/netx"
)

const (
	// lingerQuiet is how long a peer must send nothing before its socket is closed.
	lingerQuiet = 50 * time.Millisecond
	// These limits apply unless the node drains. Lingering sockets do not count toward maxclients.
	maxLingering   = 16
	maxLingerTime  = 5 * time.Second
	maxLingerInput = 32 << 20
)

// Linger closes sockets without losing their last output. The kernel resets a closed socket that has or gets unread
// input, which discards the output that the peer has not received. So Linger only ends the output at first, and
// discards input until the peer closes too, or has received everything and is quiet. The zero value is ready for use.
type Linger struct {
	// Draining counts the drains in progress. During a drain, every socket lingers, without limits.
	Draining atomic.Int32

	open    atomic.Int64
	stopped atomic.Bool
}

// Lingerer is a Pipe with a socket.
type Lingerer interface {
	// LingerOnClose makes Close use l. Call it at most once, directly before Close.
	LingerOnClose(l *Linger)
}

// Done reports whether all sockets are closed.
func (l *Linger) Done() bool { return l.open.Load() == 0 }

// Hold keeps Done false until Release, for a socket that is about to be closed.
func (l *Linger) Hold() { l.open.Add(1) }

// Release undoes Hold.
func (l *Linger) Release() { l.open.Add(-1) }

// Stop ends all lingering within lingerQuiet.
func (l *Linger) Stop() { l.stopped.Store(true) }

// CloseConn closes a connection, which may use TLS or be closed already. It does not block.
func (l *Linger) CloseConn(nc net.Conn) {
	if netx.TCP(nc) == nil {
		nc.Close()
		return
	}
	fd, err := Duplicate(nc)
	nc.Close()
	if err == nil {
		l.Close(fd)
	}
}

// Close takes over a non-blocking socket that is in no epoll set. It does not block.
func (l *Linger) Close(fd int) {
	if !l.needed(fd) {
		unix.Close(fd)
		return
	}
	l.open.Add(1)
	_ = unix.Shutdown(fd, unix.SHUT_WR) // if that fails, so does the read
	go func() {
		l.discardAndClose(fd)
		l.open.Add(-1)
	}()
}

func (l *Linger) needed(fd int) bool {
	switch {
	case l.stopped.Load():
		return false
	case l.Draining.Load() > 0:
		return true
	}
	return l.open.Load() < maxLingering && (hasInput(fd) || unacknowledged(fd) > 0)
}

func hasInput(fd int) bool {
	var first [1]byte
	n, _, _ := unix.Recvfrom(fd, first[:], unix.MSG_PEEK|unix.MSG_DONTWAIT)
	return n > 0
}

func (l *Linger) discardAndClose(fd int) {
	socket := os.NewFile(uintptr(fd), "client")
	defer socket.Close()
	buf := make([]byte, 4<<10)
	for began, total := time.Now(), 0; !l.stopped.Load(); {
		exceeded := total > maxLingerInput || time.Since(began) > maxLingerTime
		if exceeded && l.Draining.Load() == 0 {
			return
		}
		_ = socket.SetReadDeadline(time.Now().Add(lingerQuiet)) // if that fails, so does the read
		n, err := socket.Read(buf)
		total += n
		switch {
		case err == nil:
		case !errors.Is(err, os.ErrDeadlineExceeded):
			return
		case !hasInput(fd) && unacknowledged(fd) <= 1: // Linux counts the FIN, which a dead peer never acknowledges
			return
		}
	}
}

// Duplicate returns another descriptor for a TCP connection, which may use TLS.
func Duplicate(nc net.Conn) (fd int, err error) {
	raw, err := netx.TCP(nc).SyscallConn()
	if err != nil {
		return -1, err
	}
	if closed := raw.Control(func(old uintptr) { fd, err = unix.FcntlInt(old, unix.F_DUPFD_CLOEXEC, 0) }); closed != nil {
		return -1, closed
	}
	return fd, err
}
