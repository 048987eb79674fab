package listpack

import "encoding/binary"

// Sizes of what is around the entries.
const (
	HeaderSize = 6
	EmptySize  = 7

	uncounted = 1<<16 - 1
)

// AppendEmpty appends a listpack without elements.
func AppendEmpty(dst []byte) []byte { return append(dst, EmptySize, 0, 0, 0, 0, 0, end) }

// Len is the number of elements.
func Len(lp []byte) int {
	n := int(binary.LittleEndian.Uint16(lp[4:]))
	if n != uncounted {
		return n
	}
	n = 0
	for pos := First(lp); pos >= 0; pos = Next(lp, pos) {
		n++
	}
	return n
}

// First is the position of the first element, -1 if there is none.
func First(lp []byte) int { return atElement(lp, HeaderSize) }

func atElement(lp []byte, pos int) int {
	if lp[pos] == end {
		return -1
	}
	return pos
}

// Last is the position of the last element, -1 if there is none.
func Last(lp []byte) int { return Prev(lp, len(lp)-1) }

// Size is the length of the entry at pos, with backlen.
func Size(lp []byte, pos int) int {
	if n := fixedSizes[lp[pos]]; n != 0 {
		return int(n)
	}
	return longSize(lp, pos)
}

// fixedSizes has the length of each entry whose first byte tells it, and otherwise 0. Unlike a choice between the
// encodings, a lookup costs the same whether or not the processor can predict it.
var fixedSizes = func() (sizes [256]uint8) {
	for first := range int64b + 1 {
		if first < str12 || first > str32 {
			sizes[first] = uint8(dataSize([]byte{byte(first)}, 0) + 1)
		}
	}
	return sizes
}()

func longSize(lp []byte, pos int) int {
	n := dataSize(lp, pos)
	return n + backlenSize(n)
}

// ShortString reports whether an entry with this first byte is a string of less than 64 bytes, and its length.
// The string follows that byte, and has a backlen of one byte.
func ShortString(first byte) (n int, ok bool) { return int(first - str6), first-str6 < int13-str6 }

// Next is the position behind the element at pos, -1 if it is the last.
func Next(lp []byte, pos int) int { return atElement(lp, pos+Size(lp, pos)) }

// Prev is the position before the one at pos, which may be the end mark's; -1 if
// there is none.
func Prev(lp []byte, pos int) int {
	if pos <= HeaderSize {
		return -1
	}
	return Before(lp, pos)
}

// Before is Prev for a position that is not the first.
func Before(lp []byte, pos int) int {
	n := int(lp[pos-1] & 127)
	for shift := 7; lp[pos-1] > 127; shift += 7 {
		pos--
		n |= int(lp[pos-1]&127) << shift
	}
	return pos - 1 - n
}

// Seek is the position of element number index; negative ones count from the
// end. -1: there is none.
func Seek(lp []byte, index int) int {
	n := int(binary.LittleEndian.Uint16(lp[4:]))
	switch {
	case n == uncounted:
		n = -1
	case index < -n || index >= n:
		return -1
	case index > n/2:
		index -= n
	case index < -n/2:
		index += n
	}
	if index < 0 {
		pos := len(lp) - 1
		for ; index < 0 && pos > HeaderSize; index++ {
			pos = Before(lp, pos)
		}
		if index < 0 {
			return -1
		}
		return pos
	}
	pos := HeaderSize
	for ; index > 0 && pos < len(lp)-1; index-- {
		pos += Size(lp, pos)
	}
	return atElement(lp, pos)
}

// Find is the position of the element s among every stride-th one, or -1. The listpack must be canonical, and have
// s at most once among them. Fields of field and value pairs are found with a stride of 2.
//
// Each step of a walk waits for the one before it, so Find walks from both ends at once.
func Find(lp, s []byte, stride int) int {
	var buf [128]byte
	entry := AppendEntry(buf[:0], s)
	tail := binary.LittleEndian.Uint16(entry[len(entry)-2:]) // usually the last byte of s, and the length
	for front, back := HeaderSize, len(lp)-1; front < back; {
		first, last := front, back
		front += Size(lp, front)
		if binary.LittleEndian.Uint16(lp[front-2:]) == tail && string(lp[first:front]) == string(entry) {
			return first
		}
		for range stride - 1 {
			front += Size(lp, front)
			last = Before(lp, last)
		}
		back = Before(lp, last)
		if binary.LittleEndian.Uint16(lp[last-2:]) == tail && string(lp[back:last]) == string(entry) {
			return back
		}
	}
	return -1
}

// FixHeader writes the header of a listpack that fills lp after delta elements
// were added or, negative, removed.
func FixHeader(lp []byte, delta int) {
	binary.LittleEndian.PutUint32(lp, uint32(len(lp)))
	n := int(binary.LittleEndian.Uint16(lp[4:]))
	if n == uncounted {
		return // only a recount could tell
	}
	binary.LittleEndian.PutUint16(lp[4:], uint16(min(n+delta, uncounted)))
}

// Splice replaces the del bytes at pos by whole entries, delta more than are
// replaced, and returns the listpack, which may have moved.
func Splice(lp []byte, pos, del int, entries []byte, delta int) []byte {
	n := len(lp)
	grow := len(entries) - del
	switch {
	case grow > 0:
		lp = append(lp, entries[:grow]...) // any bytes
		copy(lp[pos+len(entries):], lp[pos+del:n])
	case grow < 0:
		copy(lp[pos+len(entries):], lp[pos+del:])
		lp = lp[:n+grow]
	}
	copy(lp[pos:], entries)
	FixHeader(lp, delta)
	return lp
}
