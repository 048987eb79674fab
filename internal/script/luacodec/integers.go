package luacodec

type byteOrder uint8

const (
	littleEndian byteOrder = iota
	bigEndian
)

// shift returns the bit position of byte i in an integer of size bytes.
func (o byteOrder) shift(i, size int) int {
	if o == bigEndian {
		return 8 * (size - 1 - i)
	}
	return 8 * i
}

// put appends v, truncated or padded with zeros to size bytes.
func (o byteOrder) put(buf []byte, v uint64, size int) []byte {
	for i := range size {
		buf = append(buf, byte(v>>o.shift(i, size)))
	}
	return buf
}

// unsigned returns the low 64 bits of the integer in s.
func (o byteOrder) unsigned(s string) (v uint64) {
	for i := range len(s) {
		v |= uint64(s[i]) << o.shift(i, len(s))
	}
	return v
}

// signed is like unsigned, but extends the sign.
func (o byteOrder) signed(s string) int64 {
	unused := max(0, 64-8*len(s))
	return int64(o.unsigned(s)) << unused >> unused
}
