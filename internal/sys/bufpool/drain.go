package bufpool

// drainSize is the length from which Drain returns memory.
const drainSize = 2 * discardStep

// Drain passes the bytes of b to use, in one or more pieces. Nothing may read b afterwards: each piece of a large slice
// is returned to the system after its call, so that b and a copy of it are never both resident.
func Drain(b []byte, use func(piece []byte)) {
	if len(b) < drainSize {
		use(b)
		return
	}
	drainPieces(b, use)
}

// drainPieces is Drain that returns the memory of b whatever its length.
func drainPieces(b []byte, use func(piece []byte)) {
	for len(b) > 0 {
		piece := b[:min(len(b), discardStep)]
		use(piece)
		discard(piece)
		b = b[len(piece):]
	}
}
