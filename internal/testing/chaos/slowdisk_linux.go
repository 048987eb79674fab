package chaos

import (
	"fmt"
	"os"
	"runtime"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"
)

// notification and response are struct seccomp_notif and struct seccomp_notif_resp of seccomp_unotify(2).
type (
	notification struct {
		id     uint64
		thread uint32
		_      [68]byte
	}
	response struct {
		id    uint64
		value int64
		errno int32
		flags uint32
	}
)

// delaySyncs makes every fsync and fdatasync of this process, and of those that it starts from now on, wait for what
// delay returns. It cannot be undone, and needs Linux 5.7. Other system calls keep their speed, which they would not
// under a tracer.
func delaySyncs(delay func() time.Duration) error {
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	const allThreads = unix.SECCOMP_FILTER_FLAG_TSYNC | unix.SECCOMP_FILTER_FLAG_TSYNC_ESRCH
	return interceptSyncs(allThreads, func(_ int, proceed func()) { time.AfterFunc(delay(), proceed) })
}

// holdSyncs passes every fsync and fdatasync of the processes that the calling goroutine starts from now on to hold,
// with the ID of the thread that waits. The call goes on when proceed is called. Other goroutines are not affected.
func holdSyncs(hold func(thread int, proceed func())) error {
	runtime.LockOSThread() // for good, so that the thread and its filter end with the goroutine
	return interceptSyncs(0, hold)
}

// interceptSyncs installs the filter for both functions. The caller must be locked to its thread.
func interceptSyncs(flags uintptr, hold func(thread int, proceed func())) error {
	const jumpIfEqual, verdict = unix.BPF_JMP | unix.BPF_JEQ | unix.BPF_K, unix.BPF_RET | unix.BPF_K
	filter := []unix.SockFilter{
		{Code: unix.BPF_LD | unix.BPF_W | unix.BPF_ABS}, // the number of the call
		{Code: jumpIfEqual, K: unix.SYS_FSYNC, Jt: 2},
		{Code: jumpIfEqual, K: unix.SYS_FDATASYNC, Jt: 1},
		{Code: verdict, K: unix.SECCOMP_RET_ALLOW},
		{Code: verdict, K: unix.SECCOMP_RET_USER_NOTIF},
	}
	if err := unix.Prctl(unix.PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0); err != nil {
		return fmt.Errorf("cannot delay fsync: %w", err)
	}
	flags |= unix.SECCOMP_FILTER_FLAG_NEW_LISTENER
	program := &unix.SockFprog{Len: uint16(len(filter)), Filter: &filter[0]}
	listener, _, errno := unix.Syscall(unix.SYS_SECCOMP, unix.SECCOMP_SET_MODE_FILTER, flags, uintptr(unsafe.Pointer(program)))
	if errno != 0 {
		return fmt.Errorf("cannot delay fsync: seccomp: %w", errno)
	}
	go serveSyncs(os.NewFile(listener, "seccomp listener"), hold)
	return nil
}

// serveSyncs runs until no thread has the filter. The listener is closed once no call of proceed refers to it.
func serveSyncs(listener *os.File, hold func(thread int, proceed func())) {
	ioctl := func(request uintptr, arg unsafe.Pointer) bool {
		defer runtime.KeepAlive(listener)
		_, _, errno := unix.Syscall(unix.SYS_IOCTL, listener.Fd(), request, uintptr(arg))
		return errno == 0
	}
	for {
		events := []unix.PollFd{{Fd: int32(listener.Fd()), Events: unix.POLLIN}}
		_, _ = unix.Poll(events, -1) // after a signal, no event is set
		if events[0].Revents&unix.POLLHUP != 0 {
			return
		}
		call := new(notification)
		if events[0].Revents&unix.POLLIN == 0 || !ioctl(unix.SECCOMP_IOCTL_NOTIF_RECV, unsafe.Pointer(call)) {
			continue // a signal, or the caller was killed
		}
		hold(int(call.thread), func() {
			goOn := &response{id: call.id, flags: unix.SECCOMP_USER_NOTIF_FLAG_CONTINUE}
			ioctl(unix.SECCOMP_IOCTL_NOTIF_SEND, unsafe.Pointer(goOn)) // it fails if the caller was killed
		})
	}
}
