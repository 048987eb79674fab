package replication

import (
	"sync/atomic"
	"syscall"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"
)

// haveRawWait reports whether a goroutine can wait in the kernel without releasing its processor.
const haveRawWait = true

// Operations of futex(2) within a process.
const (
	futexWait = 128
	futexWake = 129
)

// waitWord sleeps for d at most, while a word has a value and nobody calls wakeWord.
func waitWord(word *atomic.Uint32, value uint32, d time.Duration) {
	most := unix.NsecToTimespec(int64(d))
	_, _, _ = syscall.RawSyscall6(unix.SYS_FUTEX, uintptr(unsafe.Pointer(word)), futexWait, uintptr(value), uintptr(unsafe.Pointer(&most)), 0, 0)
}

// wakeWord wakes who sleeps in waitWord; the word has changed.
func wakeWord(word *atomic.Uint32) {
	_, _, _ = syscall.RawSyscall6(unix.SYS_FUTEX, uintptr(unsafe.Pointer(word)), futexWake, 1, 0, 0, 0)
}
