package gossip

import (
	"time"
	"unsafe"

	"golang.org/x/sys/unix"
)

// clock is the machine's time: it never jumps and, unlike Go's monotonic clock, goes on while the computer is suspended, so
// that a node that wakes up knows how long it was away.
func clock() time.Duration {
	var t unix.Timespec
	// unix.ClockGettime would tell the Go scheduler of the call, and wake its monitor thread.
	_, _, errno := unix.RawSyscall(unix.SYS_CLOCK_GETTIME, unix.CLOCK_BOOTTIME, uintptr(unsafe.Pointer(&t)), 0)
	if errno != 0 {
		panic("gossip: no boot time clock: " + errno.Error()) // Linux has it since 2.6.39
	}
	return time.Duration(t.Nano())
}
