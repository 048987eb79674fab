package reactor

import (
	"io"
	"net"
	"syscall"
	"unsafe"

	"golang.org/x/sys/unix"

	"clusternode/internal/netx"
	"clusternode/internal/sys/osproc"
)

const (
	maxRawIO = 256 << 10 // bounds a raw system call, which cannot be preempted
	tlsRead  = 64 << 10
)

// socket is a Pipe of a Poller. Its events are edge-triggered, so it remembers what the kernel has reported, and makes
// no system call that is known to fail.
type socket struct {
	p    *Poller
	fd   int           // -1 once it is closed
	tls  *netx.TLSConn // nil without TLS
	wake func()

	linger *Linger // nil unless Close uses it

	readable  bool
	stalled   bool   // a write did not fit
	hungUp    bool   // the end of the input has arrived, but may not have been read
	decrypted Buffer // not read yet
	err       error
}

// Attach implements Reactor.
func (p *Poller) Attach(nc net.Conn) (Pipe, error) {
	fd, err := Duplicate(nc)
	secure, isTLS := nc.(*netx.TLSConn)
	if isTLS {
		secure.Release()
	} else {
		nc.Close()
	}
	if err != nil {
		return nil, err
	}
	return p.Adopt(fd, secure)
}

// Adopt is Attach for a non-blocking descriptor. secure is its released TLS session, or nil.
func (p *Poller) Adopt(fd int, secure *netx.TLSConn) (Pipe, error) {
	ev := unix.EpollEvent{Events: unix.EPOLLIN | unix.EPOLLOUT | unix.EPOLLRDHUP | unix.EPOLLET, Fd: p.tag, Pad: int32(fd)}
	if err := unix.EpollCtl(p.epoll, unix.EPOLL_CTL_ADD, fd, &ev); err != nil {
		unix.Close(fd)
		return nil, err
	}
	s := &socket{p: p, fd: fd, tls: secure, wake: func() {}}
	p.sockets[int32(fd)] = s
	return s, nil
}

// Awake begins a round, and takes the events that have the poller's tag. The kernel does not repeat them.
func (p *Poller) Awake(events []unix.EpollEvent) {
	p.awake.Store(true)
	for i := 0; i < len(events) && len(p.sockets) > 0; i++ {
		if ev := &events[i]; ev.Fd == p.tag {
			if s := p.sockets[ev.Pad]; s != nil {
				s.ready(ev.Events)
			}
		}
	}
}

func (s *socket) ready(events uint32) {
	s.hungUp = s.hungUp || events&(unix.EPOLLRDHUP|unix.EPOLLHUP|unix.EPOLLERR) != 0
	s.readable = s.readable || s.hungUp || events&unix.EPOLLIN != 0
	s.stalled = s.stalled && events&(unix.EPOLLOUT|unix.EPOLLHUP|unix.EPOLLERR) == 0
	s.wake()
}

func (s *socket) Notify(wake func()) { s.wake = wake }
func (s *socket) Err() error         { return s.err }
func (s *socket) Abandoned() bool    { return s.hungUp || s.err != nil }

func (s *socket) Read(b []byte) (n int, err error) {
	if s.tls == nil {
		n = s.read(b)
	} else {
		if s.decrypted.Len() == 0 {
			s.decrypt()
		}
		n = s.decrypted.Take(b)
	}
	if n == 0 && s.err != nil {
		return 0, s.err
	}
	if n < len(b) && (s.readable || s.err != nil) { // no event will announce the rest
		s.wake()
	}
	return n, nil
}

func (s *socket) read(b []byte) int {
	if !s.readable || s.err != nil {
		return 0
	}
	b = b[:min(len(b), maxRawIO)]
	n, _, errno := syscall.RawSyscall6(unix.SYS_RECVFROM, uintptr(s.fd), uintptr(unsafe.Pointer(&b[0])), uintptr(len(b)), 0, 0, 0)
	switch {
	case errno == unix.EINTR:
	case errno == unix.EAGAIN:
		s.readable = false
	case errno != 0:
		s.err = errno
	case n == 0:
		s.err = io.EOF
	default:
		s.readable = int(n) == len(b) || s.hungUp
		return int(n)
	}
	return 0
}

func (s *socket) decrypt() {
	p := s.p
	if p.ciphertext == nil {
		p.ciphertext, p.plaintext = make([]byte, tlsRead), make([]byte, tlsRead+netx.MaxRecord)
	}
	if n := s.read(p.ciphertext); n > 0 {
		n, s.err = s.tls.Decrypt(p.plaintext, p.ciphertext[:n])
		s.decrypted.Add(p.plaintext[:n])
	}
}

func (s *socket) Write(b []byte) (int, error) {
	if s.tls != nil {
		return s.tls.Send(s.write, b)
	}
	return s.write(b)
}

func (s *socket) write(b []byte) (sent int, err error) {
	for sent < len(b) && !s.stalled {
		part := b[sent:min(len(b), sent+maxRawIO)]
		n, _, errno := syscall.RawSyscall6(unix.SYS_SENDTO, uintptr(s.fd), uintptr(unsafe.Pointer(&part[0])), uintptr(len(part)), unix.MSG_NOSIGNAL, 0, 0)
		switch errno {
		case 0:
			sent += int(n)
		case unix.EAGAIN:
			s.stalled = true
		case unix.EINTR:
		default:
			return sent, errno
		}
	}
	return sent, nil
}

func (s *socket) Abandon() { _ = unix.Shutdown(s.fd, unix.SHUT_WR) } // if that fails, so does the read

func (s *socket) LingerOnClose(l *Linger) { s.linger = l }

func (s *socket) Close() {
	if s.fd < 0 {
		return
	}
	if s.tls != nil {
		s.tls.End(s.write)
	}
	delete(s.p.sockets, int32(s.fd))
	if s.linger != nil && s.err == nil {
		_ = unix.EpollCtl(s.p.epoll, unix.EPOLL_CTL_DEL, s.fd, nil) // Adopt has added it
		s.linger.Close(s.fd)
	} else {
		osproc.CloseSocket(s.fd)
	}
	s.fd, s.err = -1, net.ErrClosed
}
