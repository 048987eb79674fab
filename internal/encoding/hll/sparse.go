package hll

import (
	"encoding/binary"
	"strconv"
)

// Limits of the runs.
const (
	maxSparse  = 32 // value of a register
	maxValues  = 4  // registers in a run with a value
	maxZeros   = 64 // in a short run without
	joinWithin = 5  // runs that are looked at for neighbours to join
)

// run is one run of registers.
type run struct {
	n    int  // registers
	v    byte // their value
	size int  // bytes
}

// runAt reads a run; size is 0 if the list ends within it.
func runAt(list []byte) run {
	switch b := list[0]; {
	case b&0x80 != 0:
		return run{int(b&3) + 1, b>>2&31 + 1, 1}
	case b&0x40 == 0:
		return run{int(b&63) + 1, 0, 1}
	case len(list) > 1:
		return run{int(b&63)<<8 + int(list[1]) + 1, 0, 2}
	}
	return run{}
}

// eachRun calls f with the first register, length and value of all runs, and
// reports whether they cover just the registers.
func eachRun(list []byte, f func(i, n int, v byte)) bool {
	i := 0
	for len(list) > 0 {
		r := runAt(list)
		if r.size == 0 || i+r.n > Registers {
			return false
		}
		f(i, r.n, r.v)
		i += r.n
		list = list[r.size:]
	}
	return i == Registers
}

func appendZeros(dst []byte, n int) []byte {
	switch {
	case n == 0:
		return dst
	case n > maxZeros:
		return append(dst, 0x40|byte((n-1)>>8), byte(n-1))
	}
	return append(dst, byte(n-1))
}

func appendValues(dst []byte, n int, v byte) []byte {
	if n == 0 {
		return dst
	}
	return append(dst, 0x80|(v-1)<<2|byte(n-1))
}

// cursor is the start of a run: its offset in the bytes and its first register.
type cursor struct{ at, first int }

// firstRun is the cursor of the first run.
var firstRun = cursor{at: HeaderSize}

// seek finds the run of register i and the run before it, starting at from. If the run is
// the one at from, so is prev. r.size is 0 if the bytes are corrupt.
func seek(b []byte, from cursor, i int) (found, prev cursor, r run) {
	found, prev = from, from
	for found.at < len(b) {
		for i-found.first > 8 && found.at+8 <= len(b) {
			n, last := shortRuns(binary.LittleEndian.Uint64(b[found.at:]))
			if n == 0 || i < found.first+n {
				break
			}
			found = cursor{found.at + 8, found.first + n}
			prev = cursor{found.at - 1, found.first - last}
		}
		// Between few elements, long runs of zeros alternate with values.
		for found.at+3 <= len(b) && b[found.at]&0xc0 == 0x40 && b[found.at+2] >= 0x80 {
			value := found.first + int(b[found.at]&63)<<8 + int(b[found.at+1]) + 1
			next := value + int(b[found.at+2]&3) + 1
			if i < next {
				break
			}
			prev, found = cursor{found.at + 2, value}, cursor{found.at + 3, next}
		}
		for n := 0; n < 8 && found.at < len(b); n++ {
			if r = runAt(b[found.at:]); r.size == 0 || i < found.first+r.n {
				return found, prev, r
			}
			prev, found = found, cursor{found.at + r.size, found.first + r.n}
			if r.v > 0 && found.at < len(b) && b[found.at]&0xc0 == 0x40 {
				break
			}
		}
	}
	return found, prev, run{}
}

// shortRuns returns the number of registers in the eight one-byte runs of w, and in
// the last of them. n is 0 if w has a two-byte run.
func shortRuns(w uint64) (n, last int) {
	if w&^(w>>1)&(0x40*eachByte) != 0 {
		return 0, 0
	}
	w &= 0x3f*eachByte ^ (w>>7&eachByte)*0x3c
	pairs := w&0x00ff00ff00ff00ff + w>>8&0x00ff00ff00ff00ff
	return int(pairs*0x0001000100010001>>48) + 8, int(w>>56) + 1
}

// raiseSparse is Raise of sparse bytes. It searches from the cursor, which is not after
// register i, and leaves it at a run that is not after register i either.
func raiseSparse(b []byte, from *cursor, i int, v byte, limit int) (out []byte, changed, ok bool) {
	if v > maxSparse {
		return promote(b, i, v)
	}
	found, prev, r := seek(b, *from, i)
	if found == prev && found != firstRun && r.v < v { // join needs the run before
		found, prev, r = seek(b, firstRun, i)
	}
	if r.size == 0 {
		return b, false, false
	}
	*from = prev // join leaves the start of this run in place
	if r.v >= v {
		return b, false, true
	}
	var buf [5]byte
	seq := buf[:0]
	before, after := i-found.first, found.first+r.n-1-i
	if r.v == 0 {
		seq = appendZeros(appendValues(appendZeros(seq, before), 1, v), after)
	} else {
		seq = appendValues(appendValues(appendValues(seq, before, r.v), 1, v), after, r.v)
	}
	grow := len(seq) - r.size
	if grow > 0 && len(b)+grow > limit {
		return promote(b, i, v)
	}
	b = splice(b, found.at, r.size, seq)
	b = join(b, prev.at)
	Stale(b)
	return b, true, true
}

// promote makes the bytes dense and raises the register then.
func promote(b []byte, i int, v byte) (out []byte, changed, ok bool) {
	if out, ok = ToDense(b); !ok {
		return b, false, false
	}
	if changed = raiseDense(out[HeaderSize:], i, v); changed {
		Stale(out)
	}
	return out, changed, true
}

func splice(b []byte, at, del int, seq []byte) []byte {
	n, grow := len(b), len(seq)-del
	if grow > 0 {
		b = append(b, seq[:grow]...)
	}
	copy(b[at+len(seq):], b[at+del:n])
	b = b[:n+grow]
	copy(b[at:], seq)
	return b
}

// join makes neighbours with the same value one run, among a few from at on.
func join(b []byte, at int) []byte {
	for range joinWithin {
		if at >= len(b) {
			break
		}
		r := runAt(b[at:])
		if r.v == 0 {
			at += r.size
			continue
		}
		if at+1 < len(b) && b[at+1]&0x80 != 0 {
			if next := runAt(b[at+1:]); next.v == r.v && r.n+next.n <= maxValues {
				b[at+1] = appendValues(nil, r.n+next.n, r.v)[0]
				b = splice(b, at, 1, nil)
				continue
			}
		}
		at++
	}
	return b
}

// AppendDecoded appends the runs as text, as PFDEBUG DECODE prints them: z and Z
// for short and long runs of zeros, v for values, whether they cover the registers
// or not. To Redis, a last run that is cut off ends with the NUL behind its string.
func AppendDecoded(dst, b []byte) []byte {
	list := b[HeaderSize:]
	for i := 0; len(list) > 0; i++ {
		r := runAt(list)
		if r.size == 0 {
			r = runAt([]byte{list[0], 0})
		}
		if i > 0 {
			dst = append(dst, ' ')
		}
		switch {
		case r.v > 0:
			dst = strconv.AppendInt(append(dst, "v:"...), int64(r.v), 10)
			dst = append(dst, ',')
		case r.size == 2:
			dst = append(dst, "Z:"...)
		default:
			dst = append(dst, "z:"...)
		}
		dst = strconv.AppendInt(dst, int64(r.n), 10)
		list = list[min(r.size, len(list)):]
	}
	return dst
}
