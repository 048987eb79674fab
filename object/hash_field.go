package object

import (
	"math"
	"unsafe"

	"clusternode/internal/listpack"
)

// HashField is the result of a search for a field, with which the field can be read and changed without another one.
// It dies when the hash is changed.
type HashField struct {
	Found    bool
	ExpireAt int64 // 0: none

	name []byte
	at   int // in a listpack
	k    key // in a tree
	p    position
}

// Find searches for a field, whose name does not lie in the arena.
func (h *Hash) Find(name []byte, f *HashField) {
	f.name, f.ExpireAt = name, 0
	if h.big() {
		t := h.tree()
		f.k = key{hi: uint64(h.sp.Hash(name))}
		if f.p, f.Found = t.find(f.k, name); f.Found {
			f.ExpireAt = splitCell(t.cell(&f.p)).expireAt
		}
		return
	}
	f.at = h.packedFind(name)
	if f.Found = f.at >= 0; f.Found && h.enc == EncListpackEx {
		f.ExpireAt = h.expireOf(f.at)
	}
}

// Value is the value of a field that was found, in place or in the buffer.
func (h *Hash) Value(f *HashField, buf *NumBuf) []byte {
	if h.big() {
		t := h.tree()
		return splitCell(t.cell(&f.p)).value
	}
	return text(listpack.Get(h.v, listpack.Next(h.v, f.at)), buf)
}

// Put is Set of a field that was searched for.
func (h *Hash) Put(f *HashField, value []byte, expireAt int64, lim HashLimits) error {
	if h.big() {
		return h.putBig(f, value, expireAt)
	}
	// As in Redis, a change of a value unpacks a hash that lowered limits find too long.
	hasRoom := h.Len() < lim.Entries || f.Found && h.Len() == lim.Entries
	if hasRoom && lim.FitsPacked(f.name, value) && len(h.v)+len(f.name)+len(value)+64 <= maxPackedBytes {
		return h.setPacked(f.at, f.name, value, expireAt)
	}
	if err := h.ToTree(); err != nil {
		return err
	}
	h.Find(f.name, f)
	return h.putBig(f, value, expireAt)
}

// PutExpire is SetExpire of a field that was found.
func (h *Hash) PutExpire(f *HashField, expireAt int64) error {
	if f.ExpireAt == expireAt {
		return nil
	}
	var num NumBuf
	value := h.Value(f, &num)
	if !h.big() {
		var short [64]byte
		value = append(short[:0], value...) // it lies where the change happens
	}
	return h.Put(f, value, expireAt, HashLimits{math.MaxInt, math.MaxInt})
}

// Remove is Delete of a field that was found.
func (h *Hash) Remove(f *HashField) error {
	if !h.big() {
		return h.removePacked(f.at)
	}
	t := h.tree()
	if err := t.removeAt(&f.p); err != nil {
		return err
	}
	h.forgetExpiry(f.k, f.ExpireAt)
	return nil
}

func (h *Hash) putBig(f *HashField, value []byte, expireAt int64) error {
	t, c := h.tree(), fieldCell{f.name, value, expireAt}
	if f.ExpireAt == expireAt {
		return putField(&t, &f.p, f.Found, f.k, c)
	}
	if err := h.noteExpiry(f.k, expireAt); err != nil {
		return err
	}
	if err := putField(&t, &f.p, f.Found, f.k, c); err != nil {
		h.forgetExpiry(f.k, expireAt)
		return err
	}
	h.forgetExpiry(f.k, f.ExpireAt)
	return nil
}

// putField inserts or replaces the cell at a position. A long one is written directly into its blob. The value may be
// that of the old cell.
func putField(t *tree, p *position, replace bool, k key, c fieldCell) error {
	size := c.size()
	if size > MaxElement || !replace && t.len() >= MaxLen {
		return ErrTooBig
	}
	if size <= maxInline {
		var buf [maxInline]byte
		cell := appendCell(buf[:0], c.field, c.value, c.expireAt)
		if replace {
			return t.replaceAt(p, cell)
		}
		return t.insertAt(p, k, cell)
	}
	if !replace {
		return putFieldBlob(t, p, 0, k, c)
	}
	blob := t.reuseBlob(p, size)
	if blob == nil {
		return putFieldBlob(t, p, 1, k, c)
	}
	if value := blob[size-len(c.value):]; unsafe.SliceData(value) != unsafe.SliceData(c.value) {
		copy(value, c.value)
	}
	appendCell(blob[:0], c.field, nil, c.expireAt)
	return nil
}

func putFieldBlob(t *tree, p *position, del int, k key, c fieldCell) error {
	r, blob, err := t.newBlob(c.size())
	if err != nil {
		return err
	}
	appendCell(blob[:0], c.field, c.value, c.expireAt)
	return t.putBlob(p, del, k, r, len(blob))
}
