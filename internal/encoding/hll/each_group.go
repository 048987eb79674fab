package hll

// EachGroup calls f with each group of eight registers that are not all zero, one in each byte. The calls do not
// depend on the encoding. It reports false if b is corrupt, and overwrites scratch.
func EachGroup(b []byte, scratch *[Registers]byte, f func(index int, registers uint64)) bool {
	if IsDense(b) {
		clear(scratch[:])
		mergeDense(scratch, (*[DenseSize]byte)(b))
		for g := range groups {
			if w := group(scratch, g); w != 0 {
				f(g, w)
			}
		}
		return true
	}
	var i, g int
	var w uint64
	for at := HeaderSize; at < len(b); {
		r := runAt(b[at:])
		if r.size == 0 || i+r.n > Registers {
			return false
		}
		for j := i; r.v > 0 && j < i+r.n; j++ {
			if j/8 != g && w != 0 {
				f(g, w)
				w = 0
			}
			g = j / 8
			w |= uint64(r.v) << (j % 8 * 8)
		}
		i += r.n
		at += r.size
	}
	if w != 0 {
		f(g, w)
	}
	return i == Registers
}
