package compression

import (
	"clusternode/internal/datatype"
	"clusternode/internal/listpack"
	"clusternode/object"
)

// The lengths of the values that are compressed, in bytes.
const (
	MinValue = 64
	MaxValue = 1 << 20
)

// One long field makes even a small hash a hash table. Up to these limits, such a table is compressed as a listpack.
// To read one field, all of them must be decoded.
const (
	maxTableFields = 512
	MaxTableBytes  = 64 << 10
)

// A Kind is a class of values that share a dictionary.
type Kind uint8

// The kinds. There are few, because an encoder takes long to change its dictionary.
const (
	Strings Kind = iota
	Documents
	Collections
	kinds
)

// KindOf returns the kind of a value as an entry stores it, and its size including any trees. The size is 0 if such a
// value is never compressed. That includes hashes with field TTLs, which expiration has to read.
func KindOf(sp *object.Space, typ object.Type, enc object.Encoding, value []byte) (kind Kind, size int) {
	switch {
	case typ == object.TypeString:
		return Strings, len(value)
	case typ == object.TypeRegistered:
		if t := datatype.Of(typ, value); enc == object.EncFlat && t != nil && t.Compressible {
			return Documents, len(value)
		}
	case enc == object.EncListpack || enc == object.EncIntset:
		return Collections, len(value)
	case typ == object.TypeHash && enc == object.EncHashtable:
		h, bytes := object.HashOf(sp, enc, value), object.Bytes(sp, typ, enc, value)
		if h.Len() <= maxTableFields && bytes <= MaxTableBytes && !object.HasFieldTTLs(typ, enc, value) {
			return Collections, bytes
		}
	}
	return 0, 0
}

// PackTable returns the fields of a hash table as a listpack, in the table's order. It uses the memory of buf.
func PackTable(buf []byte, sp *object.Space, value []byte) []byte {
	h := object.HashOf(sp, object.EncHashtable, value)
	lp := listpack.AppendEmpty(buf[:0])
	end := lp[len(lp)-1]
	lp = lp[:len(lp)-1]
	h.Each(func(field, value []byte, _ int64) bool {
		lp = listpack.AppendEntry(listpack.AppendEntry(lp, field), value)
		return true
	})
	lp = append(lp, end)
	listpack.FixHeader(lp, 2*h.Len())
	return lp
}
