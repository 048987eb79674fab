package main_test

import (
	"os/exec"
	"runtime"
	"strconv"
	"testing"
	"unsafe"

	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"
)

// forbidRing applies a seccomp action to io_uring_setup, for the processes that this goroutine starts.
func forbidRing(t *testing.T, action uint32) {
	runtime.LockOSThread() // the thread and its filter end with the test
	filter := []unix.SockFilter{
		{Code: unix.BPF_LD | unix.BPF_W | unix.BPF_ABS},
		{Code: unix.BPF_JMP | unix.BPF_JEQ | unix.BPF_K, K: unix.SYS_IO_URING_SETUP, Jf: 1},
		{Code: unix.BPF_RET | unix.BPF_K, K: action},
		{Code: unix.BPF_RET | unix.BPF_K, K: unix.SECCOMP_RET_ALLOW},
	}
	require.NoError(t, unix.Prctl(unix.PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0))
	program := &unix.SockFprog{Len: uint16(len(filter)), Filter: &filter[0]}
	if _, _, errno := unix.Syscall(unix.SYS_SECCOMP, unix.SECCOMP_SET_MODE_FILTER, 0, uintptr(unsafe.Pointer(program))); errno != 0 {
		t.Skip("seccomp: ", errno)
	}
}

func withArgs(port int, args ...string) func(*exec.Cmd) {
	return func(cmd *exec.Cmd) {
		cmd.Args = append([]string{cmd.Path, "--port", strconv.Itoa(port), "--bind", "127.0.0.1"}, args...)
	}
}

func TestStartsWhereIOUringIsFatal(t *testing.T) {
	forbidRing(t, unix.SECCOMP_RET_KILL_PROCESS)
	port := freePort(t)
	p := launch(t, withArgs(port, "--io-uring", "auto"))
	p.prints("Ready to accept connections tcp")
	require.Contains(t, p.output(), "io_uring is not used")
	require.Equal(t, "+PONG", dial(t, port).do("PING"))
	launch(t, withArgs(freePort(t))).prints("Ready to accept connections tcp")
}

func TestRequiredIOUringIsRefused(t *testing.T) {
	forbidRing(t, unix.SECCOMP_RET_ERRNO|uint32(unix.EPERM))
	p := launch(t, withArgs(freePort(t), "--io-uring", "yes"))
	require.Equal(t, 1, p.wait())
	require.Contains(t, p.output(), "io_uring_setup: operation not permitted; set io-uring to auto or no")
}
