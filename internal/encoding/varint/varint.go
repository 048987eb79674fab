package varint

import "encoding/binary"

// AppendBytes appends the length of s, and then s.
func AppendBytes[T string | []byte](dst []byte, s T) []byte {
	return append(binary.AppendUvarint(dst, uint64(len(s))), s...)
}

// Reader reads untrusted input. After a failure it has no input left, and returns zero values.
type Reader struct {
	Rest   []byte
	Failed bool
}

// Fail marks the input as malformed.
func (r *Reader) Fail() { r.Rest, r.Failed = nil, true }

// Err returns malformed if the reader has failed, and otherwise nil.
func (r *Reader) Err(malformed error) error {
	if r.Failed {
		return malformed
	}
	return nil
}

// Uint reads a number from 0 to limit.
func (r *Reader) Uint(limit uint64) uint64 {
	n, size := binary.Uvarint(r.Rest)
	if size <= 0 || n > limit {
		r.Fail()
		return 0
	}
	r.Rest = r.Rest[size:]
	return n
}

// Len reads the number of items that follow, each of at least one byte.
func (r *Reader) Len() int {
	n := int(r.Uint(uint64(len(r.Rest))))
	if n > len(r.Rest) {
		r.Fail()
		return 0
	}
	return n
}

// Bytes reads what AppendBytes wrote. The result refers to the input.
func (r *Reader) Bytes() []byte {
	n := r.Len()
	b := r.Rest[:n:n]
	r.Rest = r.Rest[n:]
	return b
}

// Text is Bytes as a string.
func (r *Reader) Text() string { return string(r.Bytes()) }

// Fixed64 reads eight bytes in little-endian order.
func (r *Reader) Fixed64() uint64 {
	if len(r.Rest) < 8 {
		r.Fail()
		return 0
	}
	n := binary.LittleEndian.Uint64(r.Rest)
	r.Rest = r.Rest[8:]
	return n
}
