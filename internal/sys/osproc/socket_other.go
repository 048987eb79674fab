//go:build !linux

package osproc

import "syscall"

// ReadSocket reads from a non-blocking socket. Its error is a syscall.Errno, which is EAGAIN if there is no input.
func ReadSocket(fd uintptr, b []byte) (int, error) {
	for {
		n, err := syscall.Read(int(fd), b)
		if err != syscall.EINTR {
			return max(n, 0), err
		}
	}
}

// WriteSocket writes to a non-blocking socket and returns the number of bytes that it
// took, 0 after an error.
func WriteSocket(fd uintptr, b []byte) int {
	n, err := syscall.Write(int(fd), b)
	if err != nil {
		return 0
	}
	return n
}

// WriteSocketParts is WriteSocket for consecutive parts.
func WriteSocketParts(fd uintptr, parts [][]byte) (sent int) {
	for _, p := range parts {
		n := WriteSocket(fd, p)
		if sent += n; n < len(p) {
			break
		}
	}
	return sent
}

// PeerClosed reports whether the peer of a non-blocking socket has ended its output or reset the connection.
// It reports false while input is unread.
func PeerClosed(fd uintptr) bool {
	n, _, err := syscall.Recvfrom(int(fd), make([]byte, 1), syscall.MSG_PEEK)
	return err == nil && n == 0 || err == syscall.ECONNRESET
}
