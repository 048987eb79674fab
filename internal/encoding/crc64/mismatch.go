package crc64

import (
	"bytes"
	"encoding/binary"
	"io"
)

// RDBMismatch reports whether an RDB file differs from its checksum, without decoding it. It is false for an intact
// file of any version, for one without a checksum, and for one that is no RDB file at all.
func RDBMismatch(f io.ReaderAt, size int64) (bool, error) {
	var head [5]byte
	var last [9]byte
	if size < int64(len(head)+len(last)) {
		return true, nil
	}
	if _, err := f.ReadAt(head[:], 0); err != nil {
		return false, err
	}
	if n, err := f.ReadAt(last[:], size-int64(len(last))); n < len(last) {
		return false, err
	}
	stored := binary.LittleEndian.Uint64(last[1:])
	if !resemblesRDB(head) || last[0] == 0xff && stored == 0 {
		return false, nil
	}
	var actual sum
	_, err := io.Copy(&actual, io.NewSectionReader(f, 0, size-8))
	return err == nil && uint64(actual) != stored, err
}

// resemblesRDB allows for a damaged byte and for a block of zeros.
func resemblesRDB(head [5]byte) bool {
	return head == [5]byte{} || bytes.HasPrefix(head[:], []byte("RE")) || bytes.HasSuffix(head[:], []byte("DIS")) ||
		string(head[:]) == "VALKE"
}

type sum uint64

func (s *sum) Write(p []byte) (int, error) {
	*s = sum(Update(uint64(*s), p))
	return len(p), nil
}
