package replica

import "clusternode/replication"

// maxReadAhead bounds the bytes that are kept during a client pause. Beyond it, the stream waits on the primary.
const maxReadAhead = 1 << 30

// readAhead receives the primary's stream while it cannot be applied. The follower's goroutine owns it.
type readAhead struct {
	chunks [][]byte
	size   int64 // of chunks, in bytes
	err    error // ended the connection after the last chunk

	// A read cannot be interrupted when the pause ends, so it runs on its own goroutine and may outlast the pause.
	pending chan received // nil: no read is in progress
	scratch []byte        // belongs to that read
}

type received struct {
	n   int
	err error
}

// receive returns a channel with the result of the next read, to be passed to keep. It returns nil
// if limit bytes are kept or the connection has ended.
func (a *readAhead) receive(wire *replication.Wire, limit int64) <-chan received {
	if a.pending == nil && a.err == nil && a.size < limit {
		if a.scratch == nil {
			a.scratch = make([]byte, applyBuffer)
		}
		result, buf := make(chan received, 1), a.scratch
		a.pending = result
		go func() { // ends at the latest when the connection is closed
			n, err := wire.Read(buf)
			result <- received{n, err}
		}()
	}
	return a.pending
}

func (a *readAhead) keep(r received) {
	a.pending, a.err = nil, r.err
	a.size += int64(r.n)
	for b := a.scratch[:r.n]; len(b) > 0; {
		if last := len(a.chunks) - 1; last < 0 || len(a.chunks[last]) == cap(a.chunks[last]) {
			a.chunks = append(a.chunks, make([]byte, 0, applyBuffer))
		}
		last := &a.chunks[len(a.chunks)-1]
		n := min(len(b), cap(*last)-len(*last))
		*last, b = append(*last, b[:n]...), b[n:]
	}
}

// read returns the next bytes of the stream: first those that were kept, then new ones.
func (a *readAhead) read(wire *replication.Wire, p []byte) (int, error) {
	if a.size == 0 && a.pending != nil {
		a.keep(<-a.pending)
	}
	switch {
	case a.size == 0 && a.err != nil:
		return 0, a.err
	case a.size == 0:
		return wire.ReadStream(p)
	}
	n := copy(p, a.chunks[0])
	a.size -= int64(n)
	if a.chunks[0] = a.chunks[0][n:]; len(a.chunks[0]) == 0 {
		a.chunks[0], a.chunks = nil, a.chunks[1:]
	}
	return n, nil
}
