package listpack

import (
	"encoding/binary"
	"math"
)

// Canonical checks bytes from outside as Valid does in depth, and counts the
// elements. Same reports that all is as AppendEntry and FixHeader would have it:
// every element has its shortest form, numbers are numbers, and the elements are
// counted in the header if that can be.
//
// The entries before pos, of which there are checked, are known to be canonical. If none is, pos is HeaderSize.
func Canonical(lp []byte, pos, checked int) (n int, same, ok bool) {
	if !Valid(lp, false, nil) {
		return 0, false, false
	}
	if pos, left := SkipCanonical(lp, pos, len(lp)); Complete(lp, pos, checked+len(lp)-left) {
		return checked + len(lp) - left, true, true
	}
	ok = Valid(lp, true, func(Value) bool { n++; return true })
	return n, false, ok
}

// The next functions validate entries while they read them. lp is untrusted, but has passed Valid without deep.
// An entry is canonical if it is valid and is what AppendEntry writes for its element. The end mark is no
// valid backlen of one byte, so an entry with such a backlen cannot include it.

// Complete reports whether pos is the end mark, and the header is that of FixHeader for n elements.
func Complete(lp []byte, pos, n int) bool {
	return pos == len(lp)-1 && int(binary.LittleEndian.Uint16(lp[4:])) == min(n, math.MaxUint16)
}

// SkipCanonical skips up to count canonical entries. It returns the next position, and how many are missing.
func SkipCanonical(lp []byte, pos, count int) (next, missing int) {
	for {
		if pos, count = SkipCommon(lp, pos, count); count == 0 {
			return pos, 0
		}
		size := wideIntSize(lp, pos)
		if size == 0 {
			size = canonicalSize(lp, pos)
		}
		if size == 0 {
			return pos, count
		}
		pos, count = pos+size, count-1
	}
}

// wideIntSize is canonicalSize for the integers of 16 to 32 bits, where eight more bytes follow. It is 0 for all else.
func wideIntSize(lp []byte, pos int) int {
	if pos+9 > len(lp) || lp[pos]-int16b > int32b-int16b {
		return 0
	}
	width := 2 + int(lp[pos]-int16b)
	unused := uint(64-8*width) % 64
	if n := int64(binary.LittleEndian.Uint64(lp[pos+1:])) << unused >> unused; intSize(n) != 1+width {
		return 0
	}
	if int(lp[pos+1+width]) != 1+width {
		return 0
	}
	return width + 2
}

// SkipCommon is SkipCanonical for short strings and integers of up to 13 bits only. It makes no calls,
// which keeps its variables in registers.
func SkipCommon(lp []byte, pos, count int) (next, missing int) {
	lp = lp[:len(lp):len(lp)]
	for ; count > 0 && pos+2 < len(lp); count-- {
		entry := lp[pos : pos+3 : pos+3]
		switch first := int(entry[0]); {
		case first&0xC0 == str6:
			next := pos + (2 - str6) + first
			if next > len(lp) || int(lp[next-1]) != first+(1-str6) || !PlainText(first-str6, entry[1]) && !notNumber(lp[pos+1:next-1]) {
				return pos, count
			}
			pos = next
		case first < str6 && entry[1] == 1:
			pos += 2
		case isInt13(entry):
			pos += 3
		default:
			return pos, count
		}
	}
	return pos, count
}

// notNumber reports whether text is empty or has a byte that no integer has at its position.
func notNumber(text []byte) bool {
	for i := len(text) - 1; i >= 0; i-- {
		if text[i]-'0' > 9 {
			return i > 0 || text[0] != '-'
		}
	}
	return len(text) == 0
}

// isInt13 reports whether three bytes are a canonical entry in the 13-bit encoding.
func isInt13(entry []byte) bool {
	return entry[0]&0xE0 == int13 && entry[2] == 2 && (entry[0] != int13 || entry[1] > math.MaxInt8)
}

// CanonicalInt reads a canonical integer and returns the next position. If there is none, ok is false.
func CanonicalInt(lp []byte, pos int) (n int64, next int, ok bool) {
	if pos+2 < len(lp) {
		switch entry := lp[pos : pos+3 : pos+3]; {
		case entry[0] < str6:
			return int64(entry[0]), pos + 2, entry[1] == 1
		case isInt13(entry):
			return int64(int16(binary.BigEndian.Uint16(entry)<<3) >> 3), pos + 3, true
		}
	}
	size := canonicalSize(lp, pos)
	if size == 0 {
		return 0, pos, false
	}
	v := Get(lp, pos)
	return v.N, pos + size, v.IsInt
}

// SmallInt is CanonicalInt for 0 to 127 only, whose entries have SmallIntSize bytes. It is inlined.
func SmallInt(lp []byte, pos int) (n int64, ok bool) {
	if pos+SmallIntSize > len(lp) {
		return 0, false
	}
	n = int64(binary.LittleEndian.Uint16(lp[pos:pos+SmallIntSize:pos+SmallIntSize])) - 1<<8
	return n, uint64(n) < str6
}

// SmallIntSize is the length of an entry that SmallInt reads.
const SmallIntSize = 2

// canonicalSize is the length of the entry at pos, or 0 if there is no canonical one.
func canonicalSize(lp []byte, pos int) int {
	if pos >= len(lp)-1 {
		return 0
	}
	size, ok := validEntry(lp[pos : len(lp)-1])
	if !ok {
		return 0
	}
	v := Get(lp, pos)
	if v.IsInt {
		ok = size == IntEntrySize(v.N)
	} else if _, number := ParseInt(v.S); number {
		ok = false
	} else {
		ok = size == strSize(len(v.S))+backlenSize(strSize(len(v.S)))
	}
	if !ok {
		return 0
	}
	return size
}
