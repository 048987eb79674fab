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

// FunctionsExceed reports whether ReadFunctions would return more than limit bytes of code. It decompresses nothing.
// It stops at the first damaged part of a payload, as ReadFunctions does.
func FunctionsExceed(payload []byte, limit uint64) bool {
	r, err := OpenPayload(payload, true)
	for err == nil && r.Len() > 0 {
		var size uint64
		size, err = r.skipFunction()
		if size > limit {
			return true
		}
		limit -= size
	}
	return false
}

// skipFunction returns the size of the next library of a payload.
func (r *Reader) skipFunction() (size uint64, err error) {
	op, err := r.byte()
	if err != nil || op != opFunction {
		return 0, ErrNotFunction
	}
	stored, isForm, err := r.lengthOrForm()
	switch {
	case err != nil:
	case !isForm:
		size = stored
	case stored == formLZF:
		stored, err = r.number()
		if err == nil {
			size, err = r.number()
		}
	default: // an integer
		stored = 1 << stored
	}
	if err == nil {
		_, err = r.bytes(stored)
	}
	return size, err
}
