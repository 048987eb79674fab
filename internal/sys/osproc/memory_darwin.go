package osproc

import "golang.org/x/sys/unix"

// SystemMemory is the size of the machine's memory in bytes. It is 0 if unknown.
func SystemMemory() int64 {
	size, _ := unix.SysctlUint64("hw.memsize") // 0 after an error
	return int64(size)
}
