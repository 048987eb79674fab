package keyspace

import (
	"encoding/binary"

	"clusternode/object"
)

// A small hash table is compressed as a listpack of its fields, and is read as one. It becomes a table again when it is
// made plain. In front of its compressed bytes lies the size that its trees had, in treeSizeBytes bytes.
const treeSizeBytes = 4

// PackedTable reports whether the entry is a compressed hash table, or a decoded copy of one. Encoding and Value then
// describe a listpack, but clients and files must see a hash table.
func (e Entry) PackedTable() bool {
	return e.header()>>valueShift == valueExt && *e.lengthField()&tableBit != 0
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
