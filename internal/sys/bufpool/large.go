package bufpool

import (
	"strings"
	"unsafe"
)

const (
	// largeSize is the length from which resident memory matters more than page faults.
	largeSize = 16 << 20
	// discardStep is how much memory is returned to the system at once.
	discardStep = 2 << 20
)

// Move returns a copy of b with a capacity of at least size. Nothing may read b afterwards: the
// memory of a large slice is returned to the system during the copy, so that its contents are
// never resident twice.
func Move(b []byte, size int) []byte {
	if len(b) < largeSize {
		return append(Get(size), b...)
	}
	return Transfer(b, size)
}

// Transfer is Move that returns the memory of b whatever its length. It is for buffers of which many may grow at once.
func Transfer(b []byte, size int) []byte {
	to := Get(size)
	drainPieces(b, func(piece []byte) { to = append(to, piece...) })
	return to
}

// Append is append for a slice that nothing else refers to. A long one grows with Move.
func Append(b, more []byte) []byte {
	if need := len(b) + len(more); need > cap(b) && need >= LongSize {
		b = Move(b, max(need, 2*len(b)))
	}
	return append(b, more...)
}

// Consumed reports that the n bytes of buf before rest will not be read again. rest is a suffix of
// buf. If buf is too large for the pool, their memory is returned to the system.
func Consumed(buf, rest []byte, n int) {
	if cap(buf) <= maxBytes {
		return
	}
	end := cap(buf) - cap(rest)
	if from, to := (end-n)&^(discardStep-1), end&^(discardStep-1); from < to {
		discard(buf[from:to])
	}
}

// Retained returns how many bytes of buf before rest stay resident despite Consumed.
func Retained(buf, rest []byte) int {
	if cap(buf) > maxBytes {
		return 0
	}
	return cap(buf) - cap(rest)
}

// allocate returns an empty slice with a capacity of at least n. make may clear the whole capacity,
// which makes it resident, and strings.Builder does not.
func allocate(n int) []byte {
	if n <= maxDoubled {
		return make([]byte, 0, n)
	}
	var b strings.Builder
	b.Grow(n)
	b.WriteByte(0) // an empty string has no address
	return unsafe.Slice(unsafe.StringData(b.String()), n)[:0]
}
