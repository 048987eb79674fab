package document

import (
	"encoding/binary"
	"slices"
)

// AppendInline appends a copy of a value that refers to no page, so that it can be read after the stored
// document has changed.
func (d *Doc) AppendInline(b []byte, v Value) []byte {
	if !d.hasTree && len(d.changes) == 0 {
		return append(b, v...)
	}
	start := len(b)
	switch v.Kind() {
	case String:
		return Append(b, String, d.Text(v))
	case Array:
		d.EachElement(v, 0, func(element Value) bool {
			b = d.AppendInline(b, element)
			return true
		})
	case Object:
		d.EachMember(v, func(name []byte, member Value) bool {
			b = d.AppendInline(Append(b, String, name), member)
			return true
		})
	default:
		return append(b, v...)
	}
	var header [binary.MaxVarintLen64]byte
	return slices.Insert(b, start, appendHeader(header[:0], v.Kind(), len(b)-start)...)
}
