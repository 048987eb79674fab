package valkey

import (
	"errors"
	"fmt"
	"strconv"

	"google.golang.org/protobuf/encoding/protowire"
)

var errFormat = errors.New("its definition is damaged, or from a newer release of valkey-search")

// maxValues bounds the fields of one message. It is above the limits of package schema.
const maxValues = 1 << 15

// message is a protocol buffer, with the values of each field number. It shares its first error with the messages
// in it. A field that is missing has the zero value.
type message struct {
	values map[protowire.Number][]value
	err    *error
}

type value struct {
	isBytes bool
	bytes   []byte
	number  uint64 // a varint, or the bits of a fixed-size value
}

func parse(b []byte, err *error) message {
	m := message{values: map[protowire.Number][]value{}, err: err}
	for count := 0; len(b) > 0; count++ {
		id, v, size := consumeField(b)
		if size < 0 || count == maxValues {
			m.fail(errFormat)
			break
		}
		m.values[id] = append(m.values[id], v)
		b = b[size:]
	}
	return m
}

// consumeField returns a negative size for invalid input.
func consumeField(b []byte) (id protowire.Number, v value, size int) {
	id, wireType, tagSize := protowire.ConsumeTag(b)
	if tagSize < 0 {
		return 0, v, tagSize
	}
	b = b[tagSize:]
	size = -1
	switch wireType {
	case protowire.VarintType:
		v.number, size = protowire.ConsumeVarint(b)
	case protowire.Fixed64Type:
		v.number, size = protowire.ConsumeFixed64(b)
	case protowire.Fixed32Type:
		var bits uint32
		bits, size = protowire.ConsumeFixed32(b)
		v.number = uint64(bits)
	case protowire.BytesType:
		v.isBytes = true
		v.bytes, size = protowire.ConsumeBytes(b)
	}
	if size < 0 {
		return 0, v, size
	}
	return id, v, tagSize + size
}

func (m message) fail(err error) {
	if *m.err == nil {
		*m.err = err
	}
}

// refuseAbove fails if the message has a field after the last one that is known.
func (m message) refuseAbove(last protowire.Number, what string) {
	for id := range m.values {
		if id > last {
			m.fail(fmt.Errorf("%s of a newer release of valkey-search is not supported", what))
		}
	}
}

func (m message) has(id protowire.Number) bool { return len(m.values[id]) > 0 }

func (m message) all(id protowire.Number, isBytes bool) []value {
	for _, v := range m.values[id] {
		if v.isBytes != isBytes {
			m.fail(errFormat)
		}
	}
	return m.values[id]
}

func (m message) last(id protowire.Number, isBytes bool) value {
	all := m.all(id, isBytes)
	if len(all) == 0 {
		return value{}
	}
	return all[len(all)-1]
}

func (m message) number(id protowire.Number) uint64  { return m.last(id, false).number }
func (m message) flag(id protowire.Number) bool      { return m.number(id) != 0 }
func (m message) decimal(id protowire.Number) string { return strconv.FormatUint(m.number(id), 10) }
func (m message) text(id protowire.Number) string    { return string(m.last(id, true).bytes) }
func (m message) child(id protowire.Number) message  { return parse(m.last(id, true).bytes, m.err) }

func (m message) texts(id protowire.Number) (list []string) {
	for _, v := range m.all(id, true) {
		list = append(list, string(v.bytes))
	}
	return list
}

// choice returns the keyword for the value of an enumeration.
func (m message) choice(id protowire.Number, what string, keywords ...string) string {
	n := m.number(id)
	if n >= uint64(len(keywords)) || keywords[n] == "" {
		m.fail(fmt.Errorf("%s %d of valkey-search is not supported", what, n))
		return ""
	}
	return keywords[n]
}
