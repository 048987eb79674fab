package keyspace

import (
	"encoding/binary"

	"clusternode/internal/listpack"
	"clusternode/internal/storage/compression"
	"clusternode/object"
)

// One long field makes even a small hash a hash table. Such a hash is compressed as a listpack of its fields, in the
// table's order, and is read as one. It becomes a table again when it is made plain. In front of its compressed bytes
// lies the size that its trees had, in treeSizeBytes bytes.
const treeSizeBytes = 4

// PackedTable reports whether the entry is a compressed hash table, or a decoded copy of one. Encoding and Value then
// describe a listpack, but clients and files must see a hash table.
func (e Entry) PackedTable() bool {
	return e.header()>>valueShift == valueExt && *e.lengthField()&tableBit != 0
}

// smallTable returns the bytes of the trees of a hash table that may be compressed, and 0 for any other entry.
func (p *Part) smallTable(e Entry) int {
	if e.Type() != TypeHash || e.Encoding() != EncHashtable {
		return 0
	}
	h, size := object.HashOf(p.space, EncHashtable, e.Value()), p.TreeBytes(e)
	if h.Len() > compression.MaxTableFields || size > compression.MaxTableBytes || e.hasFieldTTLs() {
		return 0
	}
	return size
}

// appendPackedTable appends a hash table as a listpack to an empty buffer.
func (p *Part) appendPackedTable(lp []byte, e Entry) []byte {
	h := object.HashOf(p.space, EncHashtable, e.Value())
	lp = listpack.AppendEmpty(lp)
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

// treeSize returns the bytes that the trees of a compressed hash table had.
func (e Entry) treeSize() int { return int(binary.LittleEndian.Uint32(e.stored())) }

// unpackTable makes the listpack in an entry a hash table. Without the memory for that, it stays a valid listpack.
func (p *Part) unpackTable(e Entry, at place) Entry {
	cell := Cell{p, e, at}
	h := object.OpenHash(&cell)
	_ = h.ToTree()
	return cell.e
}
