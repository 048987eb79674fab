package osproc

import (
	"runtime"

	"golang.org/x/sys/unix"
)

// StepAside gives the goroutine, which has to end with its work, a thread of its own for which Yield costs little.
// The thread keeps its priority. An unprivileged process cannot raise a priority again, so work that has fallen behind
// could not speed up.
func StepAside() {
	runtime.LockOSThread() // never unlocked, so that the thread ends with the goroutine
	shortSlice()
}

// Yield lets whoever waits for the processor have it. Linux looks only when a thread wakes up and at its ticks, up to 10 ms apart, whether
// another should run: a loop that was interrupted waits as long as the thread aside has work. That calls it every 0.1 ms or so. Where nobody
// waits it takes less than 1 us.
func Yield() { _, _, _ = unix.RawSyscall(unix.SYS_SCHED_YIELD, 0, 0, 0) }

// StepForward has the thread of the calling goroutine, which is locked to it, run soon when it has work. It gets no more of a processor.
func StepForward() { shortSlice() }

// briefly is a slice in ns, the shortest that there is.
const briefly = 100_000

// shortSlice gives the thread the shortest slice. Linux (since 6.12) lets a thread that wakes up have the processor at once if its slice is
// shorter than that of who is running, who may be of another program; and one that yields gives up no more than that.
func shortSlice() {
	if a, err := unix.SchedGetAttr(0, 0); err == nil {
		a.Runtime = briefly
		_ = unix.SchedSetAttr(0, a, 0) // without it clients wait longer
	}
}
