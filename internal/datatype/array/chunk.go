package array

import (
	"encoding/binary"
	"math/bits"
	"slices"
)

// chunk holds at least one element, in the order of their indexes. Its first byte has the number of
// elements minus 1, and uniformFlag.
//
//	mixed:    first byte | entry | entry | ...
//	uniform:  first byte | entry | payload | payload | ...
//	entry:    tag | gap, if the tag has gapFlag | width, if the tag is longTag | payload
//
// The gap is the number of empty indexes before the entry, counted from 0 for the first. Gap and
// width are varints. A payload is a string, or a signed little-endian integer. The elements of a
// uniform chunk have consecutive indexes, and the type and width of the first.
type chunk []byte

const (
	uniformFlag = 0x80
	gapFlag     = 0x80
	stringTag   = 8    // plus the width; a lower tag is the width of an integer minus 1
	longTag     = 0x7f // a string whose width follows

	// maxChunk lets four chunks fill a leaf. Only a chunk with one element can be longer.
	maxChunk = 496
	// maxMixed bounds the linear search in a mixed chunk.
	maxMixed   = 40
	maxUniform = 128
)

func (c chunk) len() int      { return int(c[0]&^uniformFlag) + 1 }
func (c chunk) uniform() bool { return c[0]&uniformFlag != 0 }

// entry describes an entry of a chunk.
type entry struct {
	index       uint64
	payload, to int // the offsets of its payload and of its end
	integer     bool
}

func (n *entry) width() int { return n.to - n.payload }

// varint decodes the varint at an offset, and returns the offset of its end. It is short enough to be inlined.
func (c chunk) varint(at int) (n uint64, end int) {
	for shift := 0; ; shift += 7 {
		b := c[at]
		at++
		if n |= uint64(b&0x7f) << (shift & 63); b < 0x80 {
			return n, at
		}
	}
}

// read decodes the entry at an offset. Without a gap, its index is base.
func (c chunk) read(at int, base uint64) entry {
	tag := c[at]
	at++
	if tag&gapFlag != 0 {
		var gap uint64
		gap, at = c.varint(at)
		base, tag = base+gap, tag&^gapFlag
	}
	switch {
	case tag < stringTag:
		return entry{base, at, at + int(tag) + 1, true}
	case tag < longTag:
		return entry{base, at, at + int(tag) - stringTag, false}
	}
	width, at := c.varint(at)
	return entry{base, at, at + int(width), false}
}

// load sets e to the element of an entry. Its text lies in c.
func (c chunk) load(e *element, n entry) {
	switch e.index, e.integer = n.index, n.integer; {
	case !n.integer:
		e.text, e.number = c[n.payload:n.to], 0
	case n.to >= 8:
		e.text, e.number = nil, c.integerAt(n.to, n.width())
	default:
		e.text, e.number = nil, c.earlyInteger(n.to, n.width())
	}
}

// nth is the entry of element i of a uniform chunk whose first entry is n.
func (n entry) nth(i int) entry {
	by := i * n.width()
	return entry{n.index + uint64(i), n.payload + by, n.to + by, n.integer}
}

// seek finds the first entry of a mixed chunk whose index is at least index. It returns the entry's
// offset, or len(c) if there is none, and the index that follows the entry before it.
func (c chunk) seek(index uint64) (n entry, at int, base uint64) {
	for at = 1; at < len(c); {
		// This is read, which the compiler does not inline.
		tag, from, found := c[at], at+1, base
		if tag&gapFlag != 0 {
			var gap uint64
			gap, from = c.varint(from)
			found, tag = base+gap, tag&^gapFlag
		}
		if found >= index {
			return c.read(at, base), at, base
		}
		if tag < longTag {
			at = from - 1 + int(entrySizes[tag])
		} else {
			at = c.read(at, base).to
		}
		base = found + 1
	}
	return n, at, base
}

// entrySizes are the lengths of the entries that have no varints, by tag.
var entrySizes = func() (sizes [longTag]uint8) {
	for tag := range sizes {
		sizes[tag] = uint8(chunk{byte(tag)}.read(0, 0).to)
	}
	return sizes
}()

// find returns the entry with an index.
func (c chunk) find(index uint64) (n entry, found bool) {
	if c.uniform() {
		n = c.read(1, 0)
		i := index - n.index
		return n.nth(int(i)), i < uint64(c.len())
	}
	n, at, _ := c.seek(index)
	return n, at < len(c) && n.index == index
}

// elements appends the elements with indexes from lo to hi.
func (c chunk) elements(out []element, lo, hi uint64) []element {
	have := len(out)
	out = slices.Grow(out, c.len())[:have+c.len()]
	if c.uniform() {
		return out[:have+c.decodeUniform(out[have:], lo, hi)]
	}
	return out[:have+c.decodeMixed(out[have:], lo, hi)]
}

// integerAt reads the payload that ends at an offset of at least 8.
func (c chunk) integerAt(to, width int) int64 {
	return int64(binary.LittleEndian.Uint64(c[to-8:to])) >> ((64 - 8*width) & 63)
}

// earlyInteger is integerAt for a lower offset.
func (c chunk) earlyInteger(to, width int) int64 {
	var u uint64
	for _, b := range c[to-width : to] {
		u = u>>8 | uint64(b)<<56
	}
	return int64(u) >> ((64 - 8*width) & 63)
}

func (c chunk) decodeUniform(out []element, lo, hi uint64) int {
	first := c.read(1, 0)
	lo, hi = max(lo, first.index), min(hi, first.index+uint64(c.len()-1))
	if lo > hi {
		return 0
	}
	out = out[:hi-lo+1]
	width, to := first.width(), first.nth(int(lo-first.index)).to
	for i := range out {
		switch e := &out[i]; {
		case !first.integer:
			e.index, e.text, e.number, e.integer = lo, c[to-width:to], 0, false
		case to >= 8:
			e.index, e.text, e.number, e.integer = lo, nil, c.integerAt(to, width), true
		default:
			c.load(e, entry{lo, to - width, to, true})
		}
		lo, to = lo+1, to+width
	}
	return len(out)
}

func (c chunk) decodeMixed(out []element, lo, hi uint64) (n int) {
	for at, index := 1, uint64(0); at < len(c); index++ {
		// This is read, which the compiler does not inline, with short gaps decoded here.
		tag, from := c[at], at+1
		switch {
		case tag < longTag:
			at += int(entrySizes[tag])
		case tag&^gapFlag == longTag || c[from] >= 0x80 && c[from+1] >= 0x80:
			long := c.read(at, index)
			tag, index, from, at = tag&^gapFlag, long.index, long.payload, long.to
		default:
			if index += uint64(c[from] & 0x7f); c[from] >= 0x80 {
				from++
				index += uint64(c[from]) << 7
			}
			tag &^= gapFlag
			from, at = from+1, from+int(entrySizes[tag])
		}
		if index < lo {
			continue
		}
		if index > hi {
			break
		}
		switch e := &out[n]; {
		case tag >= stringTag:
			e.index, e.text, e.number, e.integer = index, c[from:at], 0, false
		case at >= 8:
			e.index, e.text, e.number, e.integer = index, nil, c.integerAt(at, at-from), true
		default:
			c.load(e, entry{index, from, at, true})
		}
		n++
	}
	return n
}

// first is the lowest index.
func (c chunk) first() uint64 { return c.read(1, 0).index }

// last is the highest index.
func (c chunk) last() uint64 {
	if c.uniform() {
		return c.read(1, 0).index + uint64(c.len()-1)
	}
	_, _, base := c.seek(maxIndex + 1)
	return base - 1
}

// appendHead appends an entry without its payload.
func appendHead(b []byte, gap uint64, integer bool, width int) []byte {
	tag := byte(min(stringTag+width, longTag))
	if integer {
		tag = byte(width - 1)
	}
	if gap == 0 {
		b = append(b, tag)
	} else {
		b = binary.AppendUvarint(append(b, tag|gapFlag), gap)
	}
	if tag == longTag {
		b = binary.AppendUvarint(b, uint64(width))
	}
	return b
}

func headSize(gap uint64, width int) int {
	size := 1 + (bits.Len64(gap)+6)/7
	if stringTag+width >= longTag {
		size += (bits.Len(uint(width)) + 6) / 7
	}
	return size
}

func appendPayload(b []byte, e *element, width int) []byte {
	if e.integer {
		return binary.LittleEndian.AppendUint64(b, uint64(e.number))[:len(b)+width]
	}
	return append(b, e.text...)
}

func appendEntry(b []byte, e *element, base uint64) []byte {
	width := e.width()
	return appendPayload(appendHead(b, e.index-base, e.integer, width), e, width)
}

// holds reports whether the payload of n could be that of e.
func (n *entry) holds(e *element) bool {
	return n.integer == e.integer && (e.width() == n.width() || e.integer && e.width() < n.width())
}

// appendChunk appends a chunk with as many of the elements as fit, and returns their number.
func appendChunk(b []byte, elements []element) (_ []byte, n int) {
	uniform, width := fitUniform(elements)
	if uniform < len(elements) {
		n = fitMixed(elements)
	}
	if n > uniform {
		b = append(b, byte(n-1))
		base := uint64(0)
		for i := range elements[:n] {
			b, base = appendEntry(b, &elements[i], base), elements[i].index+1
		}
		return b, n
	}
	b = appendHead(append(b, byte(uniform-1)|uniformFlag), elements[0].index, elements[0].integer, width)
	for i := range elements[:uniform] {
		b = appendPayload(b, &elements[i], width)
	}
	return b, uniform
}

// fitUniform returns how many of the elements fit into a uniform chunk, at least 1, and their width.
func fitUniform(elements []element) (n, width int) {
	first := &elements[0]
	width = first.width()
	room := maxChunk - 1 - headSize(first.index, width)
	for n = 1; n < min(len(elements), maxUniform); n++ {
		e := &elements[n]
		w := e.width()
		if e.index != first.index+uint64(n) || e.integer != first.integer || !e.integer && w != width || (n+1)*max(w, width) > room {
			break
		}
		width = max(w, width)
	}
	return n, width
}

func fitMixed(elements []element) (n int) {
	size, base := 1, uint64(0)
	for ; n < min(len(elements), maxMixed); n++ {
		e := &elements[n]
		width := e.width()
		if size += headSize(e.index-base, width) + width; size > maxChunk {
			break
		}
		base = e.index + 1
	}
	return n
}

// store replaces the payload of an entry that holds e.
func (c chunk) store(n entry, e *element) {
	copy(c[n.payload:n.to], e.text)
	if e.integer {
		for i := range n.width() {
			c[n.payload+i] = byte(e.number >> (8 * i))
		}
	}
}

// appendWith appends a copy of a mixed chunk in which e is set. It reports false if that needs a second chunk.
// n, at and base are the results of seek.
func (c chunk) appendWith(b []byte, e *element, n entry, at int, base uint64) (_ []byte, added, ok bool) {
	if e.width() > maxChunk {
		return b, false, false
	}
	out := appendEntry(append(b, c[:at]...), e, base)
	if added = at == len(c) || n.index != e.index; added {
		out[len(b)]++
		out = c.appendRest(out, at, base, e.index+1)
	} else {
		out = append(out, c[n.to:]...)
	}
	return out, added, len(out)-len(b) <= maxChunk && chunk(out[len(b):]).len() <= maxMixed
}

// appendWithout appends a copy of a mixed chunk without one of its elements, which is not the only one.
func (c chunk) appendWithout(b []byte, index uint64) []byte {
	n, at, base := c.seek(index)
	return c.appendRest(append(append(b, c[0]-1), c[1:at]...), n.to, index+1, base)
}

// appendRest appends the entries from an offset on, and makes the first gap count from newBase.
func (c chunk) appendRest(b []byte, at int, base, newBase uint64) []byte {
	if at == len(c) {
		return b
	}
	n := c.read(at, base)
	return append(appendHead(b, n.index-newBase, n.integer, n.width()), c[n.payload:]...)
}
