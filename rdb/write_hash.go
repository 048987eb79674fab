package rdb

import (
	"cmp"

	"clusternode/object"
)

// hashKind is the kind of which a hash is written. One whose fields have no
// times to live has a form that every version knows.
func (w *Writer) hashKind(sp *object.Space, v Value) kind {
	expires := v.Enc != object.EncListpack && !w.Old && !w.OmitFieldTTLs
	if expires {
		h := object.HashOf(sp, v.Enc, v.Bytes)
		expires = h.FirstExpire() != 0
	}
	packed := v.Enc == object.EncListpack || v.Enc == object.EncListpackEx
	switch {
	case expires && w.Valkey:
		return kindHashTTLOld
	case expires && packed:
		return kindPackTTL
	case expires:
		return kindHashTTL
	case packed && !v.AsTable:
		return kindHashPack
	}
	return kindHash
}

// hash writes a hash as one of a kind.
func (w *Writer) hash(sp *object.Space, v Value, k kind) {
	switch {
	case v.Enc == object.EncListpack && k == kindHashPack:
		w.string(v.Bytes)
	case k == kindHashTTLOld:
		w.valkeyFields(sp, v)
	case k == kindHashPack:
		w.string(w.fieldPairs(sp, v))
	case k == kindPackTTL:
		h := object.HashOf(sp, v.Enc, v.Bytes)
		w.millis(h.FirstExpire())
		w.string(v.Bytes)
	default:
		w.fields(sp, v, k)
	}
}

// fieldPairs packs the fields and values of a packed hash without times to live.
func (w *Writer) fieldPairs(sp *object.Space, v Value) []byte {
	var p packer
	p.reset(nil)
	h := object.HashOf(sp, v.Enc, v.Bytes)
	h.Each(func(field, value []byte, at int64) bool {
		p.add(field)
		p.add(value)
		w.lose(at)
		return true
	})
	return p.finish()
}

// lose counts a time to live that is not written.
func (w *Writer) lose(at int64) {
	if at != 0 && !w.OmitFieldTTLs {
		w.lost++
	}
}

// fields writes a hash that is not packed.
func (w *Writer) fields(sp *object.Space, v Value, k kind) {
	h := object.HashOf(sp, v.Enc, v.Bytes)
	first := h.FirstExpire()
	if k == kindHashTTL {
		w.millis(first)
	}
	w.length(uint64(h.Len()))
	it := h.At(0)
	for ; it.Valid(); it.Next() {
		at := it.ExpireAt()
		switch {
		case k != kindHashTTL:
			w.lose(at)
		case at != 0:
			w.length(uint64(at - first + 1))
		default:
			w.length(0)
		}
		w.string(it.Field())
		w.string(it.Value())
		if w.full() {
			return
		}
	}
}

// valkeyFields writes a hash with field TTLs in Valkey's form; see hash_ttl.go.
func (w *Writer) valkeyFields(sp *object.Space, v Value) {
	h := object.HashOf(sp, v.Enc, v.Bytes)
	w.length(uint64(h.Len()))
	it := h.At(0)
	for ; it.Valid(); it.Next() {
		w.string(it.Field())
		w.string(it.Value())
		w.millis(cmp.Or(it.ExpireAt(), -1))
		if w.full() {
			return
		}
	}
}
