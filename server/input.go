package server

import (
	"time"

	"clusternode/arena"
	"clusternode/internal/sys/bufpool"
)

// Input that cannot run yet waits in conn.in. On an event loop, a large query buffer comes from the
// keyspace's pool. It is then freed as soon as its commands have run, and it reuses the memory of
// evicted values. A small one may be reused through bufpool. Arguments point into both, so whatever
// outlives a command must copy them, as it must for the loop's read buffer. Connections with
// goroutines never reuse a query buffer, because their input may grow while a command runs.

const (
	// smallInput is the largest query buffer that a loop keeps on the Go heap.
	smallInput = 8 << 10
	// trustFactor bounds a query buffer by the bytes that have arrived, whatever length is announced.
	trustFactor = 256
	// inputSlack is room for options behind a long argument.
	inputSlack = 128
	// inputStep is the size up to which a query buffer doubles.
	inputStep = 1 << 20
	// evictAhead is the growth from which keys are evicted before the buffer is allocated, so that it
	// reuses their memory. Otherwise the next command evicts for it.
	evictAhead = 256 << 10
	// idleInput is the time after which an idle client loses the unused part of its buffer.
	idleInput = int64(2 * time.Second)
)

// keep appends input that has to wait.
func (w *worker) keep(c *conn, data []byte) {
	if n := len(c.in) + len(data); n > cap(c.in) && (n > smallInput || c.inBuf.Len() > 0) {
		w.growInput(c, n)
	} else if n >= bufpool.MinSize && w.l != nil {
		c.in = bufpool.Reserve(c.in, len(data))
	}
	c.in = append(c.in, data...)
}

// inLongRequest reports whether the connection waits for the rest of an argument of a long request.
func (c *conn) inLongRequest() bool {
	return len(c.in) > smallInput && c.parked == notParked && !c.closing && !c.ended && c.parser.Need() > len(c.in)
}

// inputRoom returns the space behind c.in for the next read of a long request.
func (w *worker) inputRoom(c *conn) []byte {
	if len(c.in) == cap(c.in) {
		w.growInput(c, len(c.in)+1)
	}
	return c.in[len(c.in):min(cap(c.in), c.parser.Need()+readChunk)]
}

// inputSize chooses the size of a query buffer that needs room for n bytes. It includes the rest of
// the open argument if its length is credible. Unused room counts toward the memory limits, where it
// can evict keys or the client, so large buffers grow in small steps.
func (w *worker) inputSize(c *conn, n int) int {
	size, need, missing := n+min(n, max(n/4, inputStep)), c.parser.Need(), c.parser.Missing()
	switch before, _, from, _ := c.parser.Open(); {
	case need > 0 && need < n && missing == 1: // the request is complete
		size = n
	case need < n || need/trustFactor > n:
	case from <= smallInput || missing == 1:
		size = need + inputSlack
	case w.s.lim.maxMemory.Load() > 0 || w.s.clients.limit.bytes.Load() > 0:
		size = max(need+inputSlack, n+n/4)
	default: // the missing arguments are likely as long as the others
		expected := need + (need/max(before, 1)+1)*min(missing-1, 8*before)
		size = max(min(expected, trustFactor*n)+inputSlack, need, n+n/4)
	}
	if c.imports != nil { // it has no query buffer limit
		return max(n+readChunk, size)
	}
	return max(n, int(min(int64(size-readChunk), w.s.lim.queryBuffer.Load()))+readChunk)
}

// growInput makes room for at least n bytes.
func (w *worker) growInput(c *conn, n int) {
	size := w.inputSize(c, n)
	if more := int64(size - cap(c.in)); more >= evictAhead && more <= w.s.lim.maxMemory.Load()/4 && w.l != nil && c.scope.space() == 0 {
		w.makeRoom(more)
		w.announce()
	}
	if cap(c.in) == c.inBuf.Len() && w.s.ks.Pool().ExtendBuffer(&c.inBuf, size) {
		c.in = c.inBuf.Bytes()[:len(c.in)]
		w.weigh(c)
		return
	}
	w.moveInput(c, c.in, size)
}

// moveInput replaces the query buffer with one of at least size bytes that holds a copy of rest.
func (w *worker) moveInput(c *conn, rest []byte, size int) {
	old, pool := c.inBuf, w.s.ks.Pool()
	if old.Len() == 0 && w.l != nil && cap(c.in) <= parkedInput { // a larger one may be the end of a huge array
		defer bufpool.Put(c.in) // after rest is copied
	}
	c.in, c.inBuf = nil, arena.Buffer{}
	if size > smallInput && w.l != nil {
		c.inBuf, _ = pool.NewBuffer(size) // after a failure, the Go heap is tried
	}
	if c.inBuf.Len() > 0 {
		c.in = append(c.inBuf.Bytes()[:0], rest...)
	} else if size > 0 {
		c.in = append(make([]byte, 0, size), rest...)
	}
	if old.Len()+c.inBuf.Len() > 0 {
		pool.FreeBuffer(&old)
		w.weigh(c) // maxmemory applies to the next command, which may run before the connection is settled
	}
}

// oversized reports whether a query buffer of a size is far larger than its content or request needs.
func oversized(size, needs int) bool { return size/4 > max(needs, readChunk) }

// takeInput makes rest the connection's input, on the Go heap. It returns the previous buffer,
// which the caller must free.
func (s *Server) takeInput(c *conn, rest []byte) arena.Buffer {
	buf := c.inBuf
	// A long end of the connection's own buffer is not copied, or a pipeline would be copied once for each command.
	isOwnEnd := buf.Len() == 0 && len(rest) > parkedInput && len(c.in) > 0 && &rest[len(rest)-1] == &c.in[len(c.in)-1]
	if !isOwnEnd {
		rest = append([]byte(nil), rest...)
	}
	c.in, c.inBuf = rest, arena.Buffer{}
	return buf
}
