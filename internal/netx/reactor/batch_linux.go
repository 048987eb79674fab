package reactor

import (
	"bytes"
	"os"
	"syscall"
	"unsafe"

	"golang.org/x/sys/unix"
)

// MaxBatch is the largest number of transfers that share a system call.
const MaxBatch = 64

// minRingBatch is the number of transfers from which io_uring is cheaper than a system call for each.
const minRingBatch = 3

// Transfer is one read or write of a non-blocking socket.
type Transfer struct {
	FD  int
	Buf []byte // not empty
	// N is the number of bytes that were transferred. 0 stands for every other outcome, so the caller
	// repeats the operation alone to learn of the end of the connection.
	N int
}

// Batcher reads or writes many sockets at once, without waiting for any. The zero value makes a system
// call for each. One goroutine uses it at a time.
type Batcher struct {
	ring *ring
}

// MayHaveSeccompFilter reports whether UseRing is a risk. A filter can kill the process for a system
// call that it does not permit, and there is no way to ask it first.
func MayHaveSeccompFilter() bool {
	status, err := os.ReadFile("/proc/self/status")
	return err != nil || !bytes.Contains(status, []byte("\nSeccomp:\t0\n"))
}

// UseRing makes the Batcher submit each batch with one system call, through io_uring. After an error,
// it works as before.
func (b *Batcher) UseRing() (err error) {
	if b.ring == nil {
		b.ring, err = openRing()
	}
	return err
}

// Close ends the use of io_uring. The Batcher remains usable.
func (b *Batcher) Close() {
	if b.ring != nil {
		b.ring.close()
		b.ring = nil
	}
}

// Read reads each socket once.
func (b *Batcher) Read(ts []Transfer) { b.run(ts, opRecv, unix.SYS_RECVFROM, unix.MSG_DONTWAIT) }

// Write writes to each socket once.
func (b *Batcher) Write(ts []Transfer) {
	b.run(ts, opSend, unix.SYS_SENDTO, unix.MSG_DONTWAIT|unix.MSG_NOSIGNAL)
}

func (b *Batcher) run(ts []Transfer, op ringOp, trap uintptr, flags uint32) {
	if b.ring != nil && len(ts) >= minRingBatch {
		ts = ts[b.ring.run(ts, op, flags):]
	}
	// The loop calls nothing else, because each return after a system call is mispredicted.
	for i := range ts {
		t := &ts[i]
		n, _, errno := syscall.RawSyscall6(trap, uintptr(t.FD), uintptr(unsafe.Pointer(&t.Buf[0])), uintptr(len(t.Buf)), uintptr(flags), 0, 0)
		if t.N = int(n); errno != 0 {
			t.N = 0
		}
	}
}
