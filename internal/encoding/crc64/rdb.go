package crc64

import (
	"encoding/binary"
	"errors"
	"io"
)

// ErrEarlyEnd is the error of an RDB file in which damage has made a value pass for the end marker.
var ErrEarlyEnd = errors.New("the RDB data ends here without a checksum, but the file continues and has one")

// CheckRDBEnd verifies that an RDB file of size bytes really ends at the offset where its reader has stopped.
//
// An RDB ends with 0xff and its checksum, which is zero under rdbchecksum no. After a damaged length, the reader can find
// those nine bytes in a value, such as a bitmap. It then verifies nothing, and omits all later keys.
func CheckRDBEnd(f io.ReaderAt, end, size int64) error {
	const trailer = 9
	if end < trailer || size-end < trailer {
		return nil
	}
	var found [trailer + 1]byte
	var last [trailer]byte
	if _, err := f.ReadAt(found[:], end-trailer); err != nil {
		return err
	}
	if n, err := f.ReadAt(last[:], size-trailer); n < trailer {
		return err
	}
	hasChecksum := func(b []byte) bool { return b[0] == 0xff && binary.LittleEndian.Uint64(b[1:]) != 0 }
	isPreamble := found[trailer] == '*' || found[trailer] == '#' // the commands of an AOF follow
	if !hasChecksum(found[:]) && !isPreamble && hasChecksum(last[:]) {
		return ErrEarlyEnd
	}
	return nil
}
