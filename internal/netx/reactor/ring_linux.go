package reactor

import (
	"errors"
	"fmt"
	"sync/atomic"
	"syscall"
	"unsafe"

	"golang.org/x/sys/unix"
)

// ring is an io_uring instance that only serves to make many non-blocking calls at once. No operation
// outlives run, so the kernel keeps no buffer or socket and starts no thread.
type ring struct {
	fd             int
	queues, memory []byte // the mappings of the fields below

	submitTail   *atomic.Uint32
	submissions  *[MaxBatch]submission
	completeHead *atomic.Uint32
	completeTail *atomic.Uint32
	completions  *[2 * MaxBatch]completion

	// inUse moves the buffers to the heap and keeps them alive, because the kernel gets them as integers.
	inUse []Transfer
}

// The constants and layouts below are those of io_uring_setup(2) and io_uring_enter(2).

type ringOp uint8

const (
	opSend ringOp = 26
	opRecv ringOp = 27
)

const (
	enterGetEvents    = 1
	submissionsOffset = 0x10000000
	// featureLinkedFile (Linux 5.17) implies one mapping for both queues, and that MSG_DONTWAIT is honored.
	featureLinkedFile = 1 << 12
)

type ringParams struct {
	_        [5]uint32
	features uint32
	_        [4]uint32
	submit   struct{ _, tail, _, _, _, _, array, _, _, _ uint32 }
	complete struct{ head, tail, _, _, _, entries, _, _, _, _ uint32 }
}

type submission struct {
	op     ringOp
	_      [3]byte
	fd     int32
	_      uint64
	buffer uint64
	length uint32
	flags  uint32
	index  uint64
	_      [3]uint64
}

type completion struct {
	index  uint64
	result int32
	_      uint32
}

func openRing() (*ring, error) {
	var p ringParams
	fd, _, errno := unix.Syscall(unix.SYS_IO_URING_SETUP, MaxBatch, uintptr(unsafe.Pointer(&p)), 0)
	if errno != 0 {
		return nil, fmt.Errorf("io_uring_setup: %w", errno)
	}
	r := &ring{fd: int(fd)}
	if err := r.mapQueues(&p); err != nil {
		r.close()
		return nil, err
	}
	return r, nil
}

func (r *ring) mapQueues(p *ringParams) (err error) {
	if p.features&featureLinkedFile == 0 {
		return errors.New("the kernel is older than Linux 5.17")
	}
	if _, _, errno := unix.Syscall6(unix.SYS_IO_URING_ENTER, uintptr(r.fd), 0, 0, 0, 0, 0); errno != 0 {
		return fmt.Errorf("io_uring_enter: %w", errno)
	}
	const access = unix.PROT_READ | unix.PROT_WRITE
	size := max(int(p.submit.array)+4*MaxBatch, int(p.complete.entries)+int(unsafe.Sizeof(*r.completions)))
	if r.queues, err = unix.Mmap(r.fd, 0, size, access, unix.MAP_SHARED); err != nil {
		return fmt.Errorf("mmap: %w", err)
	}
	if r.memory, err = unix.Mmap(r.fd, submissionsOffset, int(unsafe.Sizeof(*r.submissions)), access, unix.MAP_SHARED); err != nil {
		return fmt.Errorf("mmap: %w", err)
	}
	at := func(offset uint32) unsafe.Pointer { return unsafe.Pointer(&r.queues[offset]) }
	r.submitTail = (*atomic.Uint32)(at(p.submit.tail))
	r.submissions = (*[MaxBatch]submission)(unsafe.Pointer(&r.memory[0]))
	r.completeHead = (*atomic.Uint32)(at(p.complete.head))
	r.completeTail = (*atomic.Uint32)(at(p.complete.tail))
	r.completions = (*[2 * MaxBatch]completion)(at(p.complete.entries))
	order := (*[MaxBatch]uint32)(at(p.submit.array))
	for i := range order {
		order[i] = uint32(i)
	}
	return nil
}

func (r *ring) close() {
	_ = unix.Munmap(r.queues) // fails only if it was not mapped
	_ = unix.Munmap(r.memory)
	unix.Close(r.fd)
}

// run performs the first transfers and returns their number. That is all of them, unless the kernel
// lacks memory or refuses one.
func (r *ring) run(ts []Transfer, op ringOp, flags uint32) int {
	r.inUse = ts[:min(len(ts), MaxBatch)]
	tail := r.submitTail.Load()
	for i, t := range r.inUse {
		s := &r.submissions[(tail+uint32(i))%MaxBatch]
		s.op, s.fd, s.flags, s.index = op, int32(t.FD), flags, uint64(i)
		s.buffer, s.length = uint64(uintptr(unsafe.Pointer(&t.Buf[0]))), uint32(len(t.Buf))
	}
	r.submitTail.Store(tail + uint32(len(r.inUse)))
	taken, _, errno := syscall.RawSyscall6(unix.SYS_IO_URING_ENTER, uintptr(r.fd), uintptr(len(r.inUse)), 0, 0, 0, 0)
	if errno != 0 {
		taken = 0
	}
	if int(taken) < len(r.inUse) { // the kernel reads the queue only during the call, so the rest can be withdrawn
		r.submitTail.Store(tail + uint32(taken))
	}
	head := r.completeHead.Load()
	for r.completeTail.Load()-head < uint32(taken) { // the kernel may report a failure later
		_, _, _ = unix.Syscall6(unix.SYS_IO_URING_ENTER, uintptr(r.fd), 0, taken, enterGetEvents, 0, 0)
	}
	for i := range uint32(taken) {
		c := &r.completions[(head+i)%(2*MaxBatch)]
		ts[c.index].N = max(int(c.result), 0)
	}
	r.completeHead.Store(head + uint32(taken))
	r.inUse = nil
	return int(taken)
}
