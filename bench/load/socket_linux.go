package load

import (
	"fmt"
	"io"
	"net/netip"
	"strings"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"
)

// connect opens the connections, blocking, and then makes them non-blocking members of the epoll set, where ev.Fd is the
// index of the connection.
func (r *runner) connect() (err error) {
	if r.epoll, err = unix.EpollCreate1(unix.EPOLL_CLOEXEC); err != nil {
		return err
	}
	for i := range r.plan.Conns {
		shard := r.plan.shardOf(i)
		addr, err := netip.ParseAddrPort(shard.Addr)
		if err != nil {
			return err
		}
		to := &unix.SockaddrInet4{Port: int(addr.Port()), Addr: addr.Addr().As4()}
		fd, err := unix.Socket(unix.AF_INET, unix.SOCK_STREAM|unix.SOCK_CLOEXEC, 0)
		if err != nil {
			return err
		}
		r.conns = append(r.conns, &conn{fd: fd, fill: shard.Fill})
		if err := unix.Connect(fd, to); err != nil {
			return fmt.Errorf("connect to %s: %w", shard.Addr, err)
		}
		if err := unix.SetsockoptInt(fd, unix.IPPROTO_TCP, unix.TCP_NODELAY, 1); err != nil {
			return err
		}
		if r.plan.TLS != nil {
			if err := r.secure(r.conns[i]); err != nil {
				return fmt.Errorf("connect to %s: %w", shard.Addr, err)
			}
		}
		if r.plan.TLS == nil {
			if err := setUp(blockingSocket(fd), r.plan.Setup); err != nil {
				return err
			}
		}
		if err := unix.SetNonblock(fd, true); err != nil {
			return err
		}
		ev := unix.EpollEvent{Events: unix.EPOLLIN, Fd: int32(i)}
		if err := unix.EpollCtl(r.epoll, unix.EPOLL_CTL_ADD, fd, &ev); err != nil {
			return err
		}
	}
	return nil
}

type blockingSocket int

func (fd blockingSocket) Read(b []byte) (int, error)  { return unix.Read(int(fd), b) }
func (fd blockingSocket) Write(b []byte) (int, error) { return unix.Write(int(fd), b) }

// setUp sends Plan.Setup.
func setUp(c io.ReadWriter, commands string) error {
	for line := range strings.Lines(commands) {
		if _, err := c.Write([]byte(strings.TrimSpace(line) + "\r\n")); err != nil {
			return err
		}
		var scan scanner
		reply := make([]byte, 256)
		for replies := 0; replies == 0; {
			n, err := c.Read(reply)
			if err == nil {
				replies, err = scan.feed(reply[:n])
			}
			if err != nil || n == 0 || scan.errors > 0 {
				return fmt.Errorf("setting up a connection: %q %v", reply[:max(n, 0)], err)
			}
		}
	}
	return nil
}

func (r *runner) close() {
	for _, c := range r.conns {
		unix.Close(c.fd)
	}
	if r.epoll > 0 {
		unix.Close(r.epoll)
	}
}

// watchWrite turns EPOLLOUT on or off.
func (r *runner) watchWrite(c *conn, on bool) error {
	if c.watching == on {
		return nil
	}
	c.watching = on
	ev := unix.EpollEvent{Events: unix.EPOLLIN}
	if on {
		ev.Events |= unix.EPOLLOUT
	}
	for i := range r.conns {
		if r.conns[i] == c {
			ev.Fd = int32(i)
		}
	}
	return unix.EpollCtl(r.epoll, unix.EPOLL_CTL_MOD, c.fd, &ev)
}

// wait is epoll_wait with a timeout in nanoseconds: an open loop of 20,000 requests a second sleeps 50 microseconds.
func wait(epoll int, events []unix.EpollEvent, timeout time.Duration) (int, error) {
	ts := unix.NsecToTimespec(int64(timeout))
	n, _, e := unix.Syscall6(unix.SYS_EPOLL_PWAIT2, uintptr(epoll), uintptr(unsafe.Pointer(&events[0])), uintptr(len(events)), uintptr(unsafe.Pointer(&ts)), 0, 0)
	switch e {
	case 0:
		return int(n), nil
	case unix.EINTR:
		return 0, nil
	case unix.ENOSYS:
		// Before Linux 5.11: turn without sleeping, which costs CPU and no accuracy.
		n, err := unix.EpollWait(epoll, events, min(int(timeout/time.Millisecond), 1))
		if err == unix.EINTR {
			return 0, nil
		}
		return n, err
	}
	return 0, e
}

// rawRead and rawWrite do not tell the scheduler of a call that never blocks. The socket calls skip the file layer.
func rawRead(fd int, b []byte) (int, error) {
	n, _, e := unix.RawSyscall6(unix.SYS_RECVFROM, uintptr(fd), uintptr(unsafe.Pointer(&b[0])), uintptr(len(b)), 0, 0, 0)
	if e != 0 {
		return 0, e
	}
	return int(n), nil
}

func rawWrite(fd int, b []byte) (int, error) {
	n, _, e := unix.RawSyscall6(unix.SYS_SENDTO, uintptr(fd), uintptr(unsafe.Pointer(&b[0])), uintptr(len(b)), unix.MSG_NOSIGNAL, 0, 0)
	if e != 0 {
		return 0, e
	}
	return int(n), nil
}

// threadCPU is what the calling thread has used.
func threadCPU() time.Duration {
	var ts unix.Timespec
	if unix.ClockGettime(unix.CLOCK_THREAD_CPUTIME_ID, &ts) != nil {
		return 0
	}
	return time.Duration(ts.Nano())
}
