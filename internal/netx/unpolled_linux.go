package netx

import (
	"errors"
	"io"
	"net"
	"os"
	"sync"
	"sync/atomic"
	"syscall"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"
)

// Unpoll takes over a TCP or TLS connection that one goroutine will read many times per millisecond. It returns nc itself
// if that fails. No other goroutine may use nc during the call.
//
// Go's poller watches a socket all the time, so each packet wakes an idle thread even if nobody waits for it. The result
// is watched only while a call has waited for more than a millisecond. It needs two more descriptors.
func Unpoll(nc net.Conn) net.Conn {
	tcp := TCP(nc)
	if tcp == nil {
		return nc
	}
	c, err := newUnpolled(tcp)
	if err != nil {
		return nc
	}
	secure, ok := nc.(*TLSConn)
	if !ok {
		nc.Close()
		return c
	}
	secure.Release()
	secure.Attach(c)
	return secure
}

// unpolled is a non-blocking socket that is not in Go's poller.
type unpolled struct {
	local, remote net.Addr
	in, out       readiness

	mu sync.RWMutex // held for reading while fd is in use
	fd int          // -1 after Close

	emptied atomic.Bool // the last read has probably left nothing in the socket
}

func newUnpolled(tcp *net.TCPConn) (*unpolled, error) {
	raw, err := tcp.SyscallConn()
	if err != nil {
		return nil, err
	}
	c := &unpolled{local: tcp.LocalAddr(), remote: tcp.RemoteAddr()}
	closed := raw.Control(func(fd uintptr) { c.fd, err = unix.FcntlInt(fd, unix.F_DUPFD_CLOEXEC, 0) })
	if closed != nil || err != nil {
		return nil, errors.Join(closed, err)
	}
	if err := errors.Join(c.in.open(c.fd, unix.EPOLLIN), c.out.open(c.fd, unix.EPOLLOUT)); err != nil {
		c.Close()
		return nil, err
	}
	return c, nil
}

// Read implements net.Conn, but a deadline only ends a wait.
func (c *unpolled) Read(p []byte) (int, error) {
	for waited := false; ; waited = true {
		if !waited && c.emptied.Load() {
			c.awaitBriefly()
		}
		n, err := c.read(p)
		if err != errNoInput {
			return n, err
		}
		if err := c.await(&c.in, "read"); err != nil {
			return 0, err
		}
	}
}

// readNow implements immediate.
func (c *unpolled) readNow(p []byte) (int, error) {
	if c.emptied.Load() {
		return 0, errNoInput
	}
	return c.read(p)
}

func (c *unpolled) read(p []byte) (int, error) {
	if len(p) == 0 {
		return 0, nil
	}
	n, err := c.transfer(unix.SYS_RECVFROM, p, 0)
	c.emptied.Store(n < min(len(p), maxTransfer))
	switch {
	case err == unix.EAGAIN:
		return 0, errNoInput
	case err != nil:
		return 0, c.failure("read", err)
	case n == 0:
		return 0, io.EOF
	}
	return n, nil
}

// Write implements net.Conn, but a deadline only ends a wait.
func (c *unpolled) Write(p []byte) (sent int, err error) {
	for {
		n, err := c.writeNow(p[sent:])
		sent += n
		if err != nil || sent == len(p) {
			return sent, err
		}
		if err := c.await(&c.out, "write"); err != nil {
			return sent, err
		}
	}
}

// writeNow implements immediate.
func (c *unpolled) writeNow(p []byte) (int, error) {
	n, err := c.transfer(unix.SYS_SENDTO, p, unix.MSG_NOSIGNAL)
	if err != nil && err != unix.EAGAIN {
		return 0, c.failure("write", err)
	}
	return n, nil
}

// maxTransfer bounds the bytes of a system call, which cannot be preempted.
const maxTransfer = 256 << 10

// transfer calls recvfrom or sendto. They do not block, so they bypass the Go scheduler.
func (c *unpolled) transfer(trap uintptr, p []byte, flags uintptr) (int, error) {
	c.mu.RLock()
	defer c.mu.RUnlock()
	if c.fd < 0 {
		return 0, net.ErrClosed
	}
	n, _, errno := syscall.RawSyscall6(trap, uintptr(c.fd), uintptr(unsafe.Pointer(unsafe.SliceData(p))), uintptr(min(len(p), maxTransfer)), flags, 0, 0)
	if errno != 0 {
		return 0, errno
	}
	return int(n), nil
}

// keepsProcessor is set while a goroutine waits without releasing its Go processor. That is cheaper than handing the
// processor over and taking it back. Only one may do so, so that the other goroutines find a processor.
var keepsProcessor atomic.Bool

// PauseReading lets input accumulate for d, which is at most a millisecond. It returns at once if the pause would cost
// more than it saves.
func (c *unpolled) PauseReading(d time.Duration) {
	if !keepsProcessor.CompareAndSwap(false, true) {
		return
	}
	defer keepsProcessor.Store(false)
	limit := unix.NsecToTimespec(int64(d))
	_, _, _ = syscall.RawSyscall(unix.SYS_NANOSLEEP, uintptr(unsafe.Pointer(&limit)), 0, 0)
}

// awaitBriefly waits for input for at most a millisecond.
func (c *unpolled) awaitBriefly() {
	if !keepsProcessor.CompareAndSwap(false, true) {
		return
	}
	defer keepsProcessor.Store(false)
	c.mu.RLock()
	defer c.mu.RUnlock()
	if c.fd < 0 {
		return
	}
	p := unix.PollFd{Fd: int32(c.fd), Events: unix.POLLIN}
	limit := unix.NsecToTimespec(int64(time.Millisecond))
	_, _, _ = syscall.RawSyscall6(unix.SYS_PPOLL, uintptr(unsafe.Pointer(&p)), 1, uintptr(unsafe.Pointer(&limit)), 0, 0, 0)
}

// await waits in Go's poller until the socket is ready, the deadline passes or the connection is closed.
func (c *unpolled) await(r *readiness, op string) error {
	err := r.await(func(epoll int) error {
		c.mu.RLock()
		defer c.mu.RUnlock()
		if c.fd < 0 {
			return net.ErrClosed
		}
		return unix.EpollCtl(epoll, unix.EPOLL_CTL_MOD, c.fd, &unix.EpollEvent{Events: r.events | unix.EPOLLONESHOT})
	})
	if err != nil {
		return c.failure(op, err)
	}
	return nil
}

// failure wraps an error as package net does.
func (c *unpolled) failure(op string, err error) error {
	if errno, ok := err.(syscall.Errno); ok {
		err = os.NewSyscallError(op, errno)
	}
	return &net.OpError{Op: op, Net: "tcp", Source: c.local, Addr: c.remote, Err: err}
}

// Control calls f with the descriptor, as syscall.RawConn does.
func (c *unpolled) Control(f func(fd uintptr)) error {
	c.mu.RLock()
	defer c.mu.RUnlock()
	if c.fd < 0 {
		return net.ErrClosed
	}
	f(uintptr(c.fd))
	return nil
}

// Close implements net.Conn.
func (c *unpolled) Close() error {
	c.mu.Lock()
	fd := c.fd
	c.fd = -1
	c.mu.Unlock()
	if fd < 0 {
		return c.failure("close", net.ErrClosed)
	}
	c.in.close()
	c.out.close()
	return unix.Close(fd)
}

func (c *unpolled) LocalAddr() net.Addr                { return c.local }
func (c *unpolled) RemoteAddr() net.Addr               { return c.remote }
func (c *unpolled) SetReadDeadline(t time.Time) error  { return c.in.setDeadline(t) }
func (c *unpolled) SetWriteDeadline(t time.Time) error { return c.out.setDeadline(t) }

func (c *unpolled) SetDeadline(t time.Time) error {
	return errors.Join(c.in.setDeadline(t), c.out.setDeadline(t))
}

// readiness waits for one direction of a socket. It is an epoll set that Go's poller watches, and in which the socket is
// enabled for one event at a time.
type readiness struct {
	events uint32
	file   *os.File
	raw    syscall.RawConn

	turn sync.Mutex // held during a wait

	mu       sync.Mutex
	deadline time.Time // the file gets it only for a wait, because a timer is costly
	waiting  bool
}

func (r *readiness) open(fd int, events uint32) error {
	epoll, err := unix.EpollCreate1(unix.EPOLL_CLOEXEC)
	if err != nil {
		return err
	}
	err = errors.Join(unix.SetNonblock(epoll, true), unix.EpollCtl(epoll, unix.EPOLL_CTL_ADD, fd, &unix.EpollEvent{Events: unix.EPOLLONESHOT}))
	r.events = events
	r.file = os.NewFile(uintptr(epoll), "epoll")
	if err != nil {
		return err
	}
	if err := r.file.SetReadDeadline(time.Time{}); err != nil { // the poller has refused it
		return err
	}
	r.raw, err = r.file.SyscallConn()
	return err
}

func (r *readiness) close() {
	if r.file != nil {
		r.file.Close()
	}
}

func (r *readiness) setDeadline(t time.Time) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.deadline = t
	if r.waiting {
		r.applyDeadline()
	}
	return nil
}

// applyDeadline fails only after Close, and then so does the wait. The caller holds mu.
func (r *readiness) applyDeadline() { _ = r.file.SetReadDeadline(r.deadline) }

func (r *readiness) setWaiting(waiting bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.waiting = waiting
	if waiting {
		r.applyDeadline()
	}
}

// await calls enable, and waits for the event that it has enabled.
func (r *readiness) await(enable func(epoll int) error) (err error) {
	r.turn.Lock()
	defer r.turn.Unlock()
	r.setWaiting(true)
	defer r.setWaiting(false)
	enabled := false
	waitErr := r.raw.Read(func(epoll uintptr) (done bool) {
		if !enabled {
			enabled = true
			err = enable(int(epoll))
		}
		// Go's poller reports only changes, so the set must be empty before each wait.
		var event unix.EpollEvent
		n, _, _ := syscall.RawSyscall6(unix.SYS_EPOLL_PWAIT, epoll, uintptr(unsafe.Pointer(&event)), 1, 0, 0, 0)
		return err != nil || n != 0
	})
	switch {
	case errors.Is(waitErr, os.ErrDeadlineExceeded):
		return os.ErrDeadlineExceeded
	case waitErr != nil:
		return net.ErrClosed
	}
	return err
}
