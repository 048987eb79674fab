package intset

import (
	"encoding/binary"
	"slices"
)

// HeaderSize is what an intset without members has, in bytes.
const HeaderSize = 8

// AppendEmpty appends an intset without members.
func AppendEmpty(dst []byte) []byte { return append(dst, 2, 0, 0, 0, 0, 0, 0, 0) }

// Len is the number of members.
func Len(is []byte) int { return int(binary.LittleEndian.Uint32(is[4:])) }

// Width is the length of a member, in bytes.
func Width(is []byte) int { return int(binary.LittleEndian.Uint32(is)) }

// WidthOf is the least width that holds n.
func WidthOf(n int64) int {
	switch {
	case n == int64(int16(n)):
		return 2
	case n == int64(int32(n)):
		return 4
	}
	return 8
}

// At is member number i.
func At(is []byte, i int) int64 { return at(is[HeaderSize:], Width(is), i) }

func at(b []byte, width, i int) int64 {
	switch width {
	case 2:
		return int64(int16(binary.LittleEndian.Uint16(b[2*i:])))
	case 4:
		return int64(int32(binary.LittleEndian.Uint32(b[4*i:])))
	}
	return int64(binary.LittleEndian.Uint64(b[8*i:]))
}

func put(b []byte, width, i int, n int64) {
	switch width {
	case 2:
		binary.LittleEndian.PutUint16(b[2*i:], uint16(n))
	case 4:
		binary.LittleEndian.PutUint32(b[4*i:], uint32(n))
	default:
		binary.LittleEndian.PutUint64(b[8*i:], uint64(n))
	}
}

// Find is the number of members below n, and whether n is one.
func Find(is []byte, n int64) (i int, found bool) {
	width, b, count := Width(is), is[HeaderSize:], Len(is)
	if count == 0 || at(b, width, count-1) < n { // members often come in order
		return count, false
	}
	if n < at(b, width, 0) { // so n has the width of the members
		return 0, false
	}
	// The member is at i or after it. For the two usual widths, no branch depends on a comparison.
	left := count
	for ; width == 2 && left > 1; left -= left >> 1 {
		i += (left >> 1) & int((at(b, 2, i+left>>1-1)-n)>>63)
	}
	for ; width == 4 && left > 1; left -= left >> 1 {
		i += (left >> 1) & int((at(b, 4, i+left>>1-1)-n)>>63)
	}
	for ; left > 1; left -= left >> 1 {
		if at(b, 8, i+left>>1-1) < n {
			i += left >> 1
		}
	}
	return i, at(b, width, i) == n
}

// Advance is Find for a number that is above the first i members, and probably not far from there.
func Advance(is []byte, i int, n int64) (_ int, found bool) {
	width, b, count := Width(is), is[HeaderSize:], Len(is)
	for ; i < count; i++ {
		if member := at(b, width, i); member >= n {
			return i, member == n
		}
	}
	return i, false
}

// Room is the length of a set of count members of the given width, in bytes.
func Room(count, width int) int { return HeaderSize + count*width }

// Widen makes the members of a set width bytes wide. The bytes have been made
// long enough, at the end.
func Widen(is []byte, width int) {
	old, b := Width(is), is[HeaderSize:]
	if old == width {
		return
	}
	for i := Len(is) - 1; i >= 0; i-- {
		put(b, width, i, at(b, old, i))
	}
	binary.LittleEndian.PutUint32(is, uint32(width))
}

// Open puts n in front of member i. The set is wide enough and the bytes have
// been made long enough, at the end.
func Open(is []byte, i int, n int64) {
	width, b, count := Width(is), is[HeaderSize:], Len(is)
	copy(b[(i+1)*width:(count+1)*width], b[i*width:count*width])
	put(b, width, i, n)
	binary.LittleEndian.PutUint32(is[4:], uint32(count+1))
}

// Close takes member i out. The last Width bytes are free then.
func Close(is []byte, i int) {
	width, b, count := Width(is), is[HeaderSize:], Len(is)
	copy(b[i*width:], b[(i+1)*width:count*width])
	binary.LittleEndian.PutUint32(is[4:], uint32(count-1))
}

// Insert adds a member and reports whether it was new.
func Insert(is []byte, n int64) ([]byte, bool) {
	i, found := Find(is, n)
	if found {
		return is, false
	}
	width := max(Width(is), WidthOf(n))
	size := Room(Len(is)+1, width)
	is = slices.Grow(is, size-len(is))[:size]
	Widen(is, width)
	Open(is, i, n)
	return is, true
}

// Valid reports whether bytes from outside are an intset: its width and length
// and, with deep, the order of the members.
func Valid(is []byte, deep bool) bool {
	if len(is) < HeaderSize {
		return false
	}
	width, count := uint64(binary.LittleEndian.Uint32(is)), uint64(binary.LittleEndian.Uint32(is[4:]))
	if width != 2 && width != 4 && width != 8 || uint64(len(is)) != HeaderSize+count*width || count == 0 {
		return false
	}
	if !deep {
		return true
	}
	switch members := is[HeaderSize:]; width {
	case 2:
		return ascending16(members)
	case 4:
		return ascending32(members)
	default:
		return ascending64(members)
	}
}

// ascending16 compares four members with their predecessors in each step.
func ascending16(b []byte) bool {
	const signs = 0x8000_8000_8000_8000
	for ; len(b) >= 10; b = b[8:] {
		x, y := binary.LittleEndian.Uint64(b), binary.LittleEndian.Uint64(b[2:])
		low := (x | signs) - y&^signs // has a sign bit where the other 15 bits of x are at least those of y
		if (y&^x|low&^(x^y))&signs != 0 {
			return false
		}
	}
	for ; len(b) >= 4; b = b[2:] {
		if at(b, 2, 0) >= at(b, 2, 1) {
			return false
		}
	}
	return true
}

func ascending32(b []byte) bool {
	for i := 0; i+8 <= len(b); i += 4 {
		if pair := binary.LittleEndian.Uint64(b[i : i+8 : i+8]); int32(pair) >= int32(pair>>32) {
			return false
		}
	}
	return true
}

func ascending64(b []byte) bool {
	for i := 0; i+16 <= len(b); i += 8 {
		if pair := b[i : i+16 : i+16]; at(pair, 8, 0) >= at(pair, 8, 1) {
			return false
		}
	}
	return true
}
