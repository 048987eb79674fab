package dumpconv

import "encoding/binary"

const payloadFooter = 2 + 8 // the version and the checksum

// IsEmptyHash reports whether a payload is that of a hash without fields, which RESTORE refuses. Valkey creates one when
// it copies a hash whose fields have all expired.
func IsEmptyHash(payload []byte) bool {
	const hashKind = 4
	return len(payload) == 2+payloadFooter && payload[0] == hashKind && payload[1] == 0
}

// PlainString returns the value in the payload of a string that is neither compressed nor encoded as an integer. SET
// costs a node much less than RESTORE. It does not verify the checksum.
func PlainString(payload []byte) (value []byte, ok bool) {
	if len(payload) < 2+payloadFooter || payload[0] != 0 {
		return nil, false
	}
	var start, size int
	switch first := payload[1]; {
	case first < 0x40:
		start, size = 2, int(first)
	case first < 0x80:
		start, size = 3, int(binary.BigEndian.Uint16(payload[1:])&0x3fff)
	case first == 0x80:
		start, size = 6, int(binary.BigEndian.Uint32(payload[2:]))
	default:
		return nil, false
	}
	if size < 0 || size != len(payload)-payloadFooter-start {
		return nil, false
	}
	return payload[start : start+size], true
}
