package rdb

import (
	"encoding/binary"
	"errors"

	"clusternode/internal/encoding/crc64"
)

// The payload of FUNCTION DUMP has the function records of an RDB file, followed by the
// version and checksum that end every payload.

// Errors of ReadFunctions.
var (
	ErrNotFunction        = errors.New("rdb: the payload has a record that is not a function library")
	ErrPreReleaseFunction = errors.New("rdb: the payload has the function format of a Redis 7.0 release candidate")
)

// AppendFunctions appends the FUNCTION DUMP payload for the source code of some libraries.
func AppendFunctions(dst []byte, libraries [][]byte, o Options) []byte {
	w := Writer{Buf: dst, Options: o}
	for _, code := range libraries {
		w.byte(opFunction)
		w.string(code)
	}
	w.Buf = binary.LittleEndian.AppendUint16(w.Buf, payloadVersion(kindString, o))
	return binary.LittleEndian.AppendUint64(w.Buf, crc64.Update(0, w.Buf[len(dst):]))
}

// ReadFunctions returns a copy of the source code of each library in a FUNCTION DUMP payload.
// A wrong version or checksum is ErrPayload. With anySum the checksum is not verified.
func ReadFunctions(payload []byte, anySum bool) ([][]byte, error) {
	r, err := OpenPayload(payload, anySum)
	if err != nil {
		return nil, err
	}
	var libraries [][]byte
	for r.Len() > 0 {
		switch op, err := r.byte(); {
		case err != nil:
			return nil, err
		case op == opFunctionRC:
			return nil, ErrPreReleaseFunction
		case op != opFunction:
			return nil, ErrNotFunction
		}
		code, err := r.copied()
		if err != nil {
			return nil, err
		}
		libraries = append(libraries, code)
	}
	return libraries, nil
}
