package osproc

import (
	"syscall"
	"unsafe"

	"golang.org/x/sys/unix"
)

// ReadSocket reads from a non-blocking socket. Its error is a syscall.Errno, which is EAGAIN if there is no input.
// The call cannot block, so it bypasses the Go scheduler.
func ReadSocket(fd uintptr, b []byte) (int, error) {
	for {
		n, _, errno := syscall.RawSyscall(syscall.SYS_READ, fd, uintptr(unsafe.Pointer(unsafe.SliceData(b))), uintptr(len(b)))
		if errno == 0 {
			return int(n), nil
		}
		if errno != syscall.EINTR {
			return 0, errno
		}
	}
}

// WriteSocket writes to a non-blocking socket and returns the number of bytes that it
// took, 0 after an error. The call cannot block, so it bypasses the Go scheduler.
func WriteSocket(fd uintptr, b []byte) int {
	n, _, errno := syscall.RawSyscall(syscall.SYS_WRITE, fd, uintptr(unsafe.Pointer(unsafe.SliceData(b))), uintptr(len(b)))
	if errno != 0 {
		return 0
	}
	return int(n)
}

// WriteSocketParts is WriteSocket for consecutive parts, with one system call. It writes at most
// eight of them.
func WriteSocketParts(fd uintptr, parts [][]byte) int {
	if len(parts) == 1 {
		return WriteSocket(fd, parts[0])
	}
	var vec [8]syscall.Iovec
	count := min(len(parts), len(vec))
	for i, p := range parts[:count] {
		vec[i].Base = unsafe.SliceData(p)
		vec[i].SetLen(len(p))
	}
	n, _, errno := syscall.RawSyscall(syscall.SYS_WRITEV, fd, uintptr(unsafe.Pointer(&vec[0])), uintptr(count))
	if errno != 0 {
		return 0
	}
	return int(n)
}

// PeerClosed reports whether the peer of a socket has ended its output or reset the connection, even if input is unread.
func PeerClosed(fd uintptr) bool {
	n, err := unix.Poll([]unix.PollFd{{Fd: int32(fd), Events: unix.POLLRDHUP}}, 0)
	return err == nil && n > 0
}
