package reactor

import "golang.org/x/sys/unix"

// unacknowledged returns the number of bytes in a socket's send queue, or 0 if that is unknown.
func unacknowledged(fd int) int {
	n, _ := unix.IoctlGetUint32(fd, unix.SIOCOUTQ)
	return int(n)
}
