package dumpconv

import "encoding/binary"

// PlainString returns the value in the payload of a string that is neither compressed nor encoded as an integer. SET
// costs a node much less than RESTORE. It does not verify the checksum.
func PlainString(payload []byte) (value []byte, ok bool) {
	const footer = 2 + 8 // the version and the checksum
	if len(payload) < 2+footer || payload[0] != 0 {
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
	if size < 0 || size != len(payload)-footer-start {
		return nil, false
	}
	return payload[start : start+size], true
}
