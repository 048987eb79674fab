//go:build race

package bufpool

// poison overwrites the start of a free slice, so that a use after Put fails a test or is reported as a data race.
func poison(b []byte) {
	b = b[:min(cap(b), maxDoubled)]
	b[0] = 0xdb
	for n := 1; n < len(b); n *= 2 {
		copy(b[n:], b[:n])
	}
}
