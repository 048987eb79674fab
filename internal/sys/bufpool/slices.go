package bufpool

import "sync"

// Slices reuses the long slices that a request with many arguments needs for a moment. The garbage collector takes
// those that stay unused, so they are not cleared. The zero value is ready.
type Slices[T any] struct{ pool sync.Pool }

// maxElements is the capacity up to which Slices reuses a slice.
const maxElements = 1 << 17

// Spare returns a copy of s with room for n more elements if there is such a slice to reuse, and otherwise s.
func (p *Slices[T]) Spare(s []T, n int) []T {
	if len(s)+n <= cap(s) || len(s)+n > maxElements {
		return s
	}
	if spare, ok := p.pool.Get().(*[]T); ok && len(s)+n <= cap(*spare) {
		return append(*spare, s...)
	}
	return s
}

// Put offers a slice for reuse. Nothing may refer to any part of its capacity afterwards.
func (p *Slices[T]) Put(s []T) {
	if cap(s) <= maxElements {
		empty := s[:0]
		p.pool.Put(&empty)
	}
}
