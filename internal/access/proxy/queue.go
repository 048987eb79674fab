package proxy

import "sync"

// Queue has the commands of a large transaction, in chunks, so that it is never copied as it grows. A nil Queue is empty.
type Queue struct {
	size int

	mu     sync.Mutex
	chunks [][]byte // nil after Free
}

func (q *Queue) add(chunk []byte) {
	q.chunks = append(q.chunks, chunk)
	q.size += len(chunk)
}

// Len returns the number of bytes that were added.
func (q *Queue) Len() int {
	if q == nil {
		return 0
	}
	return q.size
}

// Free drops the commands, and returns Len. Another goroutine may call it once all have been sent.
func (q *Queue) Free() int {
	if q != nil {
		q.mu.Lock()
		defer q.mu.Unlock()
		q.chunks = nil
	}
	return q.Len()
}

func (q *Queue) contents() [][]byte {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.chunks
}
