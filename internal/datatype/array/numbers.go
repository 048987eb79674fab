package array

import (
	"encoding/binary"
	"slices"
)

// AROP reads numbers straight from the bytes of a chunk, because making elements of them costs more than adding them.

const (
	beginsNumber = 1 << iota
	endsNumber
)

// numberEnds says which bytes can be the first or the last of what core.ParseNumber reads.
var numberEnds = func() (ends [256]uint8) {
	for _, c := range []byte("0123456789.+-iI") {
		ends[c] |= beginsNumber
	}
	for _, c := range []byte("0123456789.abcdefyABCDEFY") {
		ends[c] |= endsNumber
	}
	return ends
}()

// mayBeNumber quickly rules out most strings.
func mayBeNumber(text []byte) bool {
	return len(text) > 0 && numberEnds[text[0]]&beginsNumber != 0 && numberEnds[text[len(text)-1]]&endsNumber != 0
}

// numbers returns element.number of those elements from lo to hi that have one. It reports false if another one may
// be a number too.
func (c chunk) numbers(out *[maxUniform]int64, lo, hi uint64) (_ []int64, ok bool) {
	if !c.uniform() {
		return c.mixedNumbers(out, lo, hi)
	}
	first := c.read(1, 0)
	lo, hi = max(lo, first.index), min(hi, first.index+uint64(c.len()-1))
	if lo > hi {
		return nil, true
	}
	numbers, width, to := out[:hi-lo+1], first.width(), first.nth(int(lo-first.index)).to
	if !first.integer {
		for range numbers {
			if mayBeNumber(c[to-width : to]) {
				return nil, false
			}
			to += width
		}
		return nil, true
	}
	i := 0
	for ; i < len(numbers) && to < 8; i, to = i+1, to+width {
		numbers[i] = c.earlyInteger(to, width)
	}
	for shift := (64 - 8*width) & 63; i < len(numbers); i, to = i+1, to+width {
		numbers[i] = int64(binary.LittleEndian.Uint64(c[to-8:to:to])) >> shift
	}
	return numbers, true
}

func (c chunk) mixedNumbers(out *[maxUniform]int64, lo, hi uint64) (_ []int64, ok bool) {
	n := 0
	for at, index := 1, uint64(0); at < len(c); index++ {
		tag, from := c[at], at+1
		if tag&gapFlag != 0 {
			var gap uint64
			gap, from = c.varint(from)
			index, tag = index+gap, tag&^gapFlag
		}
		if index > hi {
			break
		}
		if tag < stringTag {
			switch at = from + int(tag) + 1; {
			case index < lo:
				continue
			case at >= 8:
				out[n] = c.integerAt(at, int(tag)+1)
			default:
				out[n] = c.earlyInteger(at, int(tag)+1)
			}
			n++
			continue
		}
		width := uint64(tag - stringTag)
		if tag == longTag {
			width, from = c.varint(from)
		}
		if at = from + int(width); index >= lo && mayBeNumber(c[from:at]) {
			return nil, false
		}
	}
	return out[:n], true
}

// eachNumber passes the elements in s that are kept as numbers to one function, and the strings that may be numbers
// to the other, in the direction of s.
func (a *view) eachNumber(s span, numbers func([]int64), text func([]byte)) {
	buf := batches.Get().(*batch)
	defer batches.Put(buf)
	a.eachChunk(s, func(c chunk) bool {
		if all, ok := c.numbers(&buf.numbers, s.lo, s.hi); ok {
			if s.reverse {
				slices.Reverse(all)
			}
			numbers(all)
			return true
		}
		elements := c.elements(buf.elements[:0], s.lo, s.hi)
		if s.reverse {
			slices.Reverse(elements)
		}
		for i := range elements {
			if e := &elements[i]; e.integer {
				numbers(append(buf.numbers[:0], e.number))
			} else if mayBeNumber(e.text) {
				text(e.text)
			}
		}
		return true
	})
}
