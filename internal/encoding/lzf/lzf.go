package lzf

import (
	"bytes"
	"encoding/binary"
	"math"
	"math/bits"
	"slices"
)

const (
	hashBits   = 16
	maxLiteral = 32
	maxBack    = 1 << 13
	maxRepeat  = 264
	minInput   = 3 // shorter texts have no repeat
)

// Compressor holds the table of places. The zero value is ready; it serves one
// goroutine at a time.
type Compressor struct {
	place [1 << hashBits]uint32 // base of its text + index of the three bytes + 1
	// base is where the texts before this one end: their places are not above
	// it, so that the table need not be cleared for each text.
	base, end uint32
}

// begin makes the places of the texts before stale.
func (c *Compressor) begin(n int) {
	if uint64(c.end)+uint64(n)+1 > math.MaxUint32 {
		clear(c.place[:])
		c.end = 0
	}
	c.base = c.end
	c.end += uint32(n)
}

// hash mixes the three bytes in the low 24 bits of v.
func hash(v uint32) uint32 { return (v>>(24-hashBits) - v*5) & (1<<hashBits - 1) }

// Compress appends src in compressed form to dst. It reports false, with dst as
// it was, if that takes more than limit bytes or comes within a few bytes of
// it: where exactly it gives up is liblzf's choice, too. src is shorter than
// 4 GiB.
func (c *Compressor) Compress(dst, src []byte, limit int) ([]byte, bool) {
	if len(src) < minInput || len(src) > math.MaxUint32-1 {
		return dst, false
	}
	c.begin(len(src))
	start := len(dst)
	from, i := 0, 0 // from: the first literal that is not written yet
	for end := len(src) - 2; i < end; {
		// The output grows in steps, so that a long text that compresses well needs little memory.
		stop := min(i+stepSize, end)
		dst = slices.Grow(dst, stop-from+(stop-from)/maxLiteral+2*maxLiteral)
		o := len(dst)
		if far := min(stop, len(src)-farMargin); i < far && limit > farMargin {
			o, from, i = c.stepFar(dst[:min(cap(dst), start+limit)], o, src, from, i, far)
		}
		if o, from, i = c.step(dst[:cap(dst)], o, start+limit, src, from, i, stop); o < 0 {
			return dst[:start], false
		}
		dst = dst[:o]
	}
	if len(dst)-start+1+i-from+3 > limit {
		return dst[:start], false
	}
	for len(src)-from > maxLiteral {
		dst = appendLiterals(dst, src[from:from+maxLiteral])
		from += maxLiteral
	}
	dst = appendLiterals(dst, src[from:])
	return dst, true
}

// stepSize is how many positions one call of step examines at most.
const stepSize = 16 << 10

// step examines the positions of src from i up to stop, and writes to out at o. It returns
// the new o, from and i; o is -1 if the output comes too close to limit.
func (c *Compressor) step(out []byte, o, limit int, src []byte, from, i, stop int) (int, int, int) {
	base := int(c.base) + 1
	for i < stop {
		v := three(src, i)
		slot := &c.place[hash(v)]
		last := int(*slot) - base
		*slot = uint32(base + i)
		literals := i - from
		room := limit - o - 1 - literals
		if last <= max(0, i-maxBack-1) || three(src, last) != v {
			if room <= 0 {
				return -1, from, i
			}
			if i++; literals == maxLiteral-1 {
				out[o] = maxLiteral - 1
				copyRun(out[o+1:], src[from:])
				o, from = o+1+maxLiteral, i
			}
			continue
		}
		if room <= 4 && (literals > 0 || room <= 3) {
			return -1, from, i
		}
		if literals > 0 {
			out[o] = byte(literals - 1)
			if from+maxLiteral <= len(src) {
				copyRun(out[o+1:], src[from:])
			} else {
				for j, b := range src[from:i] {
					out[o+1+j] = b
				}
			}
			o += 1 + literals
		}
		n := 0
		if i+shortRepeat+2 <= len(src) {
			if diff := word(src, i+3) ^ word(src, last+3); diff != 0 {
				n = 3 + bits.TrailingZeros64(diff)/8
			} else if diff := word(src, i+11) ^ word(src, last+11); diff != 0 {
				n = 11 + bits.TrailingZeros64(diff)/8
			}
		}
		if n == 0 {
			n = repeatLength(src, i, i-last)
		}
		o += putRepeat(out[o:o+3:o+3], n, i-last-1)
		i += n
		from = i
		if i+2 < len(src) {
			four := binary.BigEndian.Uint32(src[i-2 : i+2 : i+2])
			c.place[hash(four>>8)] = uint32(base + i - 2)
			c.place[hash(four&0xffffff)] = uint32(base + i - 1)
		}
	}
	return o, from, i
}

// farMargin is more than the bytes that one position reads ahead, long repeats aside, or writes.
const farMargin = 40

// stepFar is step for as long as neither the end of src nor that of out is near, which saves most checks.
func (c *Compressor) stepFar(out []byte, o int, src []byte, from, i, stop int) (int, int, int) {
	out, src = out[:len(out):len(out)], src[:len(src):len(src)]
	base := int(c.base) + 1
	for i < stop && o+farMargin <= len(out) {
		ahead := word(src, i)
		slot := &c.place[hash(bits.ReverseBytes32(uint32(ahead))>>8)]
		last := int(*slot) - base
		*slot = uint32(base + i)
		diff := uint64(1)
		if last > 0 && i-last <= maxBack {
			diff = ahead ^ word(src, last)
		}
		if diff&0xffffff != 0 {
			if i++; i-from == maxLiteral {
				out[o] = maxLiteral - 1
				copyRun(out[o+1:], src[from:])
				o, from = o+1+maxLiteral, i
			}
			continue
		}
		if literals := i - from; literals > 0 {
			to, run := out[o:o+1+maxLiteral:o+1+maxLiteral], src[from:from+maxLiteral:from+maxLiteral]
			to[0] = byte(literals - 1)
			copyRun(to[1:], run)
			o += 1 + literals
		}
		n := bits.TrailingZeros64(diff) >> 3
		if diff == 0 {
			diff = word(src, i+8) ^ word(src, last+8)
			n = 8 + bits.TrailingZeros64(diff)>>3
			if diff == 0 {
				if n = repeatLength(src, i, i-last); i+n+2 >= len(src) {
					return o + putRepeat(out[o:], n, i-last-1), i + n, i + n
				}
			}
		}
		o += putRepeat(out[o:o+3:o+3], n, i-last-1)
		i += n
		from = i
		four := binary.BigEndian.Uint32(src[i-2 : i+2 : i+2])
		c.place[hash(four>>8)] = uint32(base + i - 2)
		c.place[hash(four&0xffffff)] = uint32(base + i - 1)
	}
	return o, from, i
}

// putRepeat writes the code of a repeat of n bytes and returns its length.
func putRepeat(code []byte, n, offset int) int {
	if n < 9 {
		code[0], code[1] = byte((n-2)<<5|offset>>8), byte(offset)
		return 2
	}
	code[0], code[1], code[2] = byte(7<<5|offset>>8), byte(n-9), byte(offset)
	return 3
}

// shortRepeat is the length up to which step measures a repeat itself.
const shortRepeat = 19

func word(p []byte, i int) uint64 { return binary.LittleEndian.Uint64(p[i : i+8 : i+8]) }

// copyRun copies maxLiteral bytes. That is faster than copying only the bytes that are needed.
func copyRun(dst, src []byte) {
	run := [maxLiteral]byte(src)
	*(*[maxLiteral]byte)(dst) = run
}

func three(src []byte, i int) uint32 {
	b := src[i : i+3 : i+3]
	return uint32(binary.BigEndian.Uint16(b))<<8 | uint32(b[2])
}

// repeatLength is the length of the repeat at i. It stops before the last two
// bytes of src, except that liblzf compares up to 19 bytes if the limit is above 16.
func repeatLength(src []byte, i, back int) int {
	most := min(len(src)-i-2, maxRepeat)
	if most > 16 {
		most = max(most, 19)
	}
	a, b := src[i:], src[i-back:]
	n := 3
	if most == maxRepeat && a[most-1] == b[most-1] && bytes.Equal(a[:most], b[:most]) {
		return most // common in sparse bitmaps and padding
	}
	for ; n+8 <= most; n += 8 {
		if diff := word(a, n) ^ word(b, n); diff != 0 {
			return n + bits.TrailingZeros64(diff)/8
		}
	}
	for n < most && a[n] == b[n] {
		n++
	}
	return n
}

// appendLiterals writes one run of at most 32 bytes.
func appendLiterals(dst, run []byte) []byte {
	if len(run) == 0 {
		return dst
	}
	dst = append(dst, byte(len(run)-1))
	return append(dst, run...)
}
