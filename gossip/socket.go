package gossip

import (
	"io"
	"net"
	"os"
	"syscall"

	"clusternode/internal/sys/osproc"
)

// socket is a TCP connection whose system calls bypass the Go scheduler. The calls cannot block. An ordinary one wakes
// the runtime's monitor thread in an idle process, which costs more than the heartbeat that it carries.
// One goroutine at a time may read, and one may write.
type socket struct {
	net.Conn
	raw syscall.RawConn

	// The state of the read and the write in progress. Closures would allocate for each frame.
	tryRead func(fd uintptr) (done bool)
	into    []byte
	got     int
	failure error

	tryWrite func(fd uintptr)
	offered  []byte
	taken    int
}

// asSocket returns a socket for a TCP connection, and any other connection unchanged.
func asSocket(conn net.Conn) net.Conn {
	inner := conn
	if replay, ok := conn.(*replayConn); ok && len(replay.head) == 0 {
		inner = replay.Conn
	}
	tcp, ok := inner.(*net.TCPConn)
	if !ok {
		return conn
	}
	raw, err := tcp.SyscallConn()
	if err != nil {
		return conn // its first read fails too
	}
	s := &socket{Conn: tcp, raw: raw}
	s.tryRead = func(fd uintptr) bool {
		s.got, s.failure = osproc.ReadSocket(fd, s.into)
		return s.failure != syscall.EAGAIN
	}
	s.tryWrite = func(fd uintptr) { s.taken = osproc.WriteSocket(fd, s.offered) }
	return s
}

// Read implements net.Conn.
func (s *socket) Read(p []byte) (int, error) {
	if len(p) == 0 {
		return 0, nil
	}
	s.into = p
	err := s.raw.Read(s.tryRead)
	s.into = nil
	switch {
	case err != nil:
		return 0, err
	case s.failure != nil:
		return 0, &net.OpError{Op: "read", Net: "tcp", Source: s.LocalAddr(), Addr: s.RemoteAddr(), Err: os.NewSyscallError("read", s.failure)}
	case s.got == 0:
		return 0, io.EOF
	}
	return s.got, nil
}

// Write implements net.Conn. The deadline applies only if it has to wait.
func (s *socket) Write(p []byte) (int, error) {
	n := s.offer(p)
	if n == len(p) {
		return n, nil
	}
	more, err := s.Conn.Write(p[n:])
	return n + more, err
}

// offer writes as much of p as the kernel takes at once, and returns that number of bytes. It returns 0 after an error,
// which the next read or write reports too.
func (s *socket) offer(p []byte) int {
	s.offered, s.taken = p, 0
	_ = s.raw.Control(s.tryWrite)
	s.offered = nil
	return s.taken
}
