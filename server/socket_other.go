//go:build !linux

package server

import "syscall"

// writeSocket writes to a non-blocking socket and returns the number of bytes that it
// took, 0 after an error.
func writeSocket(fd uintptr, b []byte) int {
	n, err := syscall.Write(int(fd), b)
	if err != nil {
		return 0
	}
	return n
}
