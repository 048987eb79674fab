package bylabel

import (
	"encoding/binary"

	"clusternode/internal/datatype/timeseries/ranges"
)

// Messages are sequences of fields, each with a length of 4 bytes. All numbers are little-endian.
//
// A question has the client's RESP version as one byte, and then the arguments. An answer has two
// fields for each series: its key and its part of the reply. With GROUPBY it has three for each group:
// the label's value, the keys as fields, and the rows. A row is a timestamp and the reducer's words,
// with 8 bytes for each.
//
// Another format needs another name for the service.
const serviceName = "timeseries"

const lengthSize = 4

const errMalformed = ranges.Error("another node has sent a malformed message")

func appendLength(b []byte, n int) []byte { return binary.LittleEndian.AppendUint32(b, uint32(n)) }

func appendField[T string | []byte](b []byte, field T) []byte {
	return append(appendLength(b, len(field)), field...)
}

// endField sets the length of a field that began empty, and has everything from start on.
func endField(b []byte, start int) {
	binary.LittleEndian.PutUint32(b[start-lengthSize:], uint32(len(b)-start))
}

// cutFields reads the first fields of a message, and returns the rest.
func cutFields(b []byte, fields ...*[]byte) (rest []byte, err error) {
	for _, field := range fields {
		if len(b) < lengthSize {
			return nil, errMalformed
		}
		n := binary.LittleEndian.Uint32(b)
		if b = b[lengthSize:]; uint64(n) > uint64(len(b)) {
			return nil, errMalformed
		}
		*field, b = b[:n], b[n:]
	}
	return b, nil
}

func splitFields(b []byte) (fields [][]byte, err error) {
	for len(b) > 0 {
		var field []byte
		if b, err = cutFields(b, &field); err != nil {
			return nil, err
		}
		fields = append(fields, field)
	}
	return fields, nil
}

func encodeQuestion(proto int, args [][]byte) []byte {
	b := appendField(make([]byte, 0, 128), []byte{byte(proto)})
	for _, arg := range args {
		b = appendField(b, arg)
	}
	return b
}

func decodeQuestion(command string, b []byte) (q *request, proto int, err error) {
	fields, err := splitFields(b)
	if err != nil || len(fields) == 0 || len(fields[0]) != 1 {
		return nil, 0, errMalformed
	}
	q, err = parse(command, fields[1:])
	return q, int(fields[0][0]), err
}
