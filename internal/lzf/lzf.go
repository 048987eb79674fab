package lzf

import (
	"bytes"
	"encoding/binary"
	"errors"
	"math"
	"math/bits"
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
	start, from := len(dst), 0 // from: the first literal that is not written yet
	end := len(src) - 2        // the last two bytes begin nothing
	// used is the output so far, with the literals and their control byte.
	used := func(i int) int { return len(dst) - start + 1 + i - from }
	i := 0
	for i < end {
		at, back := c.find(src, i, min(from+maxLiteral, end))
		if at > i && used(at-1) >= limit {
			return dst[:start], false
		}
		if i = at; back == 0 {
			if i-from == maxLiteral {
				dst = appendLiterals(dst, src[from:i])
				from = i
			}
			continue
		}
		if room := limit - used(i); room <= 4 && (i > from || room <= 3) {
			return dst[:start], false
		}
		dst = appendLiterals(dst, src[from:i])
		n := repeatLength(src, i, back)
		dst = appendRepeat(dst, n, back)
		i += n
		from = i
		if i >= end {
			break
		}
		for at := i - 2; at < i; at++ {
			c.place[hash(three(src, at))] = c.base + uint32(at+1)
		}
	}
	if used(i)+3 > limit {
		return dst[:start], false
	}
	for len(src)-from > maxLiteral {
		dst = appendLiterals(dst, src[from:from+maxLiteral])
		from += maxLiteral
	}
	dst = appendLiterals(dst, src[from:])
	return dst, true
}

func three(src []byte, i int) uint32 {
	b := src[i : i+3 : i+3]
	return uint32(binary.BigEndian.Uint16(b))<<8 | uint32(b[2])
}

// find enters the positions from i on into the table until one starts a repeat. It
// returns that position and the repeat's distance, or stop and 0.
func (c *Compressor) find(src []byte, i, stop int) (at, back int) {
	base := int(c.base) + 1
	v := uint32(src[i])<<8 | uint32(src[i+1])
	for _, b := range src[i+2 : stop+2] {
		v = v<<8&0xffffff | uint32(b)
		slot := &c.place[hash(v)]
		last := int(*slot) - base
		*slot = uint32(base + i)
		if last > max(0, i-maxBack-1) && three(src, last) == v {
			return i, i - last
		}
		i++
	}
	return stop, 0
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
	if most == maxRepeat && a[15] == b[15] && a[most-1] == b[most-1] && bytes.Equal(a[:most], b[:most]) {
		return most // common in sparse bitmaps and padding
	}
	for ; n+8 <= most; n += 8 {
		if diff := binary.LittleEndian.Uint64(a[n:n+8]) ^ binary.LittleEndian.Uint64(b[n:n+8]); diff != 0 {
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

func appendRepeat(dst []byte, n, back int) []byte {
	o := back - 1
	if n-2 < 7 {
		dst = append(dst, byte((n-2)<<5|o>>8))
	} else {
		dst = append(dst, byte(7<<5|o>>8), byte(n-2-7))
	}
	return append(dst, byte(o))
}

// ErrCorrupt is returned for input that is not in the format, or does not have
// the length that was promised.
var ErrCorrupt = errors.New("lzf: corrupt input")

// Decompress appends the text of src, which has exactly n bytes, to dst.
func Decompress(dst, src []byte, n int) ([]byte, error) {
	start := len(dst)
	for i := 0; i < len(src); {
		control := int(src[i])
		i++
		if control < maxLiteral {
			end := i + control + 1
			if end > len(src) || len(dst)-start+control+1 > n {
				return dst[:start], ErrCorrupt
			}
			dst = append(dst, src[i:end]...)
			i = end
			continue
		}
		length := control >> 5
		if length == 7 {
			if i == len(src) {
				return dst[:start], ErrCorrupt
			}
			length += int(src[i])
			i++
		}
		if i == len(src) {
			return dst[:start], ErrCorrupt
		}
		length += 2
		at := len(dst) - (control&31<<8 | int(src[i])) - 1
		i++
		if at < start || len(dst)-start+length > n {
			return dst[:start], ErrCorrupt
		}
		for length > 0 { // a repeat that overlaps itself doubles what is there
			step := min(length, len(dst)-at)
			dst = append(dst, dst[at:at+step]...)
			length -= step
		}
	}
	if len(dst)-start != n {
		return dst[:start], ErrCorrupt
	}
	return dst, nil
}
