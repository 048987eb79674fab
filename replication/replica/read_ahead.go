package replica

import (
	"sync"

	"clusternode/internal/sys/bufpool"
	"clusternode/replication"
)

// maxReadAhead bounds the bytes that are kept during a client pause. Beyond it, the stream waits on the primary.
const maxReadAhead = 1 << 30

// readAhead is the queue between the connection and the applier. Usually it is empty, and the follower reads the
// connection itself. During a client pause or a slow command, another goroutine, the receiver, fills it.
type readAhead struct {
	// Constant.
	wire     *replication.Wire
	received func() // called by the receiver after each read, without mu

	mu        sync.Mutex
	changed   sync.Cond // the receiver has queued bytes or ended
	chunks    [][]byte
	taken     int   // bytes of the first chunk that the follower has
	size      int64 // the queued bytes
	limit     int64 // the receiver stops at this size; 0 once the follower has caught up
	end       int64 // the replication offset of the last byte that has arrived
	err       error // ended the connection after the last chunk
	receiving bool  // the receiver owns the connection
	waiting   bool  // the follower waits for input
}

// start has the receiver queue up to limit bytes, until the follower has caught up. It reports false if the follower
// has done so already.
func (a *readAhead) start(limit int64) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.waiting {
		return false
	}
	a.limit = limit
	if !a.receiving && a.wantsMore() {
		a.receiving = true
		go a.receive() // ends at the latest when the connection is closed
	}
	return true
}

// wantsMore reports whether the receiver should read. The caller holds mu.
func (a *readAhead) wantsMore() bool { return a.err == nil && a.size < a.limit }

// receive is the receiver. A read cannot be interrupted, so its last one may outlast the need for it.
func (a *readAhead) receive() {
	buf := bufpool.Get(applyBuffer)[:applyBuffer]
	defer bufpool.Put(buf)
	for more := true; more; {
		n, err := a.wire.Read(buf)
		more = a.keep(buf[:n], err)
		a.received()
	}
}

// keep queues the result of a read, and reports whether the receiver continues.
func (a *readAhead) keep(b []byte, err error) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.err = err
	a.size += int64(len(b))
	a.end += int64(len(b))
	for len(b) > 0 {
		if last := len(a.chunks) - 1; last < 0 || len(a.chunks[last]) == cap(a.chunks[last]) {
			a.chunks = append(a.chunks, bufpool.Get(applyBuffer))
		}
		last := &a.chunks[len(a.chunks)-1]
		n := min(len(b), cap(*last)-len(*last))
		*last, b = append(*last, b[:n]...), b[n:]
	}
	a.receiving = a.wantsMore()
	a.changed.Signal()
	return a.receiving
}

// read returns the next bytes of the stream: first those that were queued, then new ones.
func (a *readAhead) read(p []byte) (n int, err error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.size == 0 {
		a.limit = 0
		a.waiting = true
		defer func() { a.waiting = false }()
	}
	for a.size == 0 && a.receiving {
		a.changed.Wait()
	}
	switch {
	case a.size > 0:
		return a.take(p), nil
	case a.err != nil:
		return 0, a.err
	}
	a.mu.Unlock()
	n, err = a.wire.Read(p)
	a.mu.Lock()
	a.end += int64(n)
	a.err = err
	return n, err
}

// take moves queued bytes to p. The caller holds mu.
func (a *readAhead) take(p []byte) int {
	n := copy(p, a.chunks[0][a.taken:])
	a.size -= int64(n)
	a.taken += n
	if a.taken == len(a.chunks[0]) {
		bufpool.Put(a.chunks[0])
		a.chunks[0] = nil
		a.chunks = a.chunks[1:]
		a.taken = 0
	}
	return n
}

// queueState describes a readAhead at one moment.
type queueState struct {
	size    int64
	end     int64
	limit   int64
	waiting bool
}

func (a *readAhead) state() queueState {
	a.mu.Lock()
	defer a.mu.Unlock()
	return queueState{size: a.size, end: a.end, limit: a.limit, waiting: a.waiting}
}
