package rdb

import (
	"encoding/binary"
	"errors"
	"io"

	"clusternode/internal/encoding/crc64"
	"clusternode/object"
)

// A payload is what DUMP replies and RESTORE takes:
//
//	kind 1 | value | version 2 | CRC 8
//
// the version and the CRC of all before it with the lowest byte first.
const payloadTail = 2 + 8

// ErrPayload is returned for a payload whose version cannot be read or whose
// CRC does not fit.
var ErrPayload = errors.New("rdb: wrong payload version or checksum")

// AppendPayload appends the payload of a value. It has the version of Redis 7.2,
// or 7.0 if that is asked for, unless only a later one has its form. A value of an
// unknown type gives a payload that every reader refuses, see IsNoValue.
func AppendPayload(dst []byte, sp *object.Space, v Value, o Options) []byte {
	start := len(dst)
	o.Old = o.Old && (o.PlainStreams || !object.IsExtendedStream(v.Type, v.Bytes))
	w := Writer{Buf: dst, Options: o}
	k := w.Value(sp, v)
	if w.lost > 0 { // the old form has no times to live of fields
		o.Old = false
		return AppendPayload(dst[:start], sp, v, o)
	}
	w.Buf = binary.LittleEndian.AppendUint16(w.Buf, payloadVersion(k, o))
	return binary.LittleEndian.AppendUint64(w.Buf, crc64.Update(0, w.Buf[start:]))
}

// IsNoValue reports whether a payload that AppendPayload or NoValue made holds no value.
func IsNoValue(payload []byte) bool { return kind(payload[0]) == kindNone }

// payloadVersion is that of a payload with a value of a kind.
func payloadVersion(k kind, o Options) uint16 {
	switch {
	case k == kindHashTTLOld: // only written for Valkey
		return versionValkey
	case k == kindStream5:
		return versionExtendedStreams
	case k > kindStream3:
		return uint16(max(codeVersion(k), versionHashTTL))
	case o.Old:
		return version70
	}
	return Version
}

// WritePayload writes the payload of a long value to out, about flushSize bytes at a
// time. Its strings are not compressed, so that PayloadSize need not do that either.
// After each piece it calls rest, during which others may use the value's space; an error
// says that the value is not what it was, and nothing of it is read any more.
func WritePayload(out io.Writer, sp *object.Space, v Value, o Options, rest func() error) error {
	return writePayload(&sink{out: out, rest: rest}, sp, v, o)
}

// PayloadSize is how many bytes WritePayload will write.
func PayloadSize(sp *object.Space, v Value, o Options, rest func() error) (int, error) {
	s := sink{out: io.Discard, noSum: true, rest: rest}
	err := writePayload(&s, sp, v, o)
	return int(s.written), err
}

func writePayload(s *sink, sp *object.Space, v Value, o Options) error {
	o.Compress = false
	o.Old = o.Old && (o.PlainStreams || !object.IsExtendedStream(v.Type, v.Bytes))
	o.Old = o.Old && !object.HasFieldTTLs(v.Type, v.Enc, v.Bytes) // as in AppendPayload
	w := Writer{Buf: make([]byte, 0, flushSize+flushSize/4), Options: o, sink: s}
	k := w.Value(sp, v)
	w.Buf = binary.LittleEndian.AppendUint16(w.Buf, payloadVersion(k, o))
	w.flush()
	w.Buf = binary.LittleEndian.AppendUint64(w.Buf, s.sum)
	w.flush()
	return s.err
}

// OpenPayload checks the end of a payload and returns a reader of the value in
// it. With anySum the CRC may be any. What follows the value is not looked at.
func OpenPayload(payload []byte, anySum bool) (*Reader, error) {
	n := len(payload) - payloadTail
	if n < 0 {
		return nil, ErrPayload
	}
	sum := uint64(0)
	if !anySum {
		sum = crc64.Update(0, payload[:n])
	}
	version, ok := readTail(payload[n:], sum, anySum)
	if !ok {
		return nil, ErrPayload
	}
	return NewReader(payload[:n], version), nil
}

// readTail reads what is behind a value whose CRC is sum, and reports whether it fits.
func readTail(tail []byte, sum uint64, anySum bool) (version int, ok bool) {
	version = int(binary.LittleEndian.Uint16(tail))
	return version, Readable(version) && (anySum || binary.LittleEndian.Uint64(tail[2:]) == crc64.Update(sum, tail[:2]))
}
