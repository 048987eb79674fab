package osproc

import (
	"syscall"
	"unsafe"
)

// WriteSocket writes to a non-blocking socket and returns the number of bytes that it
// took, 0 after an error. The call cannot block, so it bypasses the Go scheduler.
func WriteSocket(fd uintptr, b []byte) int {
	n, _, errno := syscall.RawSyscall(syscall.SYS_WRITE, fd, uintptr(unsafe.Pointer(unsafe.SliceData(b))), uintptr(len(b)))
	if errno != 0 {
		return 0
	}
	return int(n)
}
