package rdb

import (
	"clusternode/object"
)

// Value writes a value with its kind, which it returns. sp is where the value's
// trees are. See Err for a value of an unknown type.
func (w *Writer) Value(sp *object.Space, v Value) kind {
	k := w.kind(sp, v)
	w.byte(byte(k))
	w.body(sp, v, k)
	return k
}

// kind is the kind of which a value is written.
func (w *Writer) kind(sp *object.Space, v Value) kind {
	switch v.Type {
	case object.TypeString:
		return kindString
	case object.TypeList:
		return kindQuick
	case object.TypeSet:
		switch {
		case v.Enc == object.EncIntset:
			return kindIntset
		case v.Enc == object.EncListpack && !w.Old:
			return kindSetPack
		}
		return kindSet
	case object.TypeZSet:
		if v.Enc == object.EncListpack {
			return kindZSetPack
		}
		return kindZSet
	case object.TypeHash:
		return w.hashKind(sp, v)
	case object.TypeStream:
		if w.Old {
			return kindStream2
		}
		if !w.PlainStreams && object.IsExtendedStream(v.Type, v.Bytes) {
			return kindStream5
		}
		return kindStream3
	}
	return registeredKind(sp, v)
}

// body writes a value without its kind, which is k.
func (w *Writer) body(sp *object.Space, v Value, k kind) {
	switch v.Type {
	case object.TypeString:
		w.text(v.Bytes)
	case object.TypeList:
		w.list(sp, v)
	case object.TypeSet:
		w.set(sp, v, k)
	case object.TypeZSet:
		w.zset(sp, v)
	case object.TypeHash:
		w.hash(sp, v, k)
	case object.TypeStream:
		w.stream(sp, v, k)
	default:
		w.registered(sp, v, nil)
	}
}

// Length is how many bytes a value takes in a file, without its kind.
func Length(sp *object.Space, v Value, o Options) int {
	w := Writer{Options: o}
	w.Value(sp, v)
	return len(w.Buf) - 1
}

// list writes a list as nodes; a packed one is one.
func (w *Writer) list(sp *object.Space, v Value) {
	if v.Enc == object.EncListpack {
		w.length(1)
		w.length(containerPacked)
		w.string(v.Bytes)
		return
	}
	// The number of nodes comes before them.
	l := object.ListOf(sp, v.Enc, v.Bytes)
	var n uint64
	for range l.Nodes {
		n++
	}
	w.length(n)
	for node := range Nodes(sp, v) {
		if node.Plain {
			w.length(containerPlain)
		} else {
			w.length(containerPacked)
		}
		w.string(node.Bytes)
		if w.full() {
			return
		}
	}
}

func (w *Writer) set(sp *object.Space, v Value, k kind) {
	if k != kindSet {
		w.string(v.Bytes)
		return
	}
	s := object.SetOf(sp, v.Enc, v.Bytes)
	w.length(uint64(s.Len()))
	it := s.Iter() // declared in the for statement, it would be allocated for each member
	for it.Next() {
		w.string(it.Member())
		if w.full() {
			return
		}
	}
}

func (w *Writer) zset(sp *object.Space, v Value) {
	if v.Enc == object.EncListpack {
		w.string(v.Bytes)
		return
	}
	// The highest comes first, as Redis has it: a tree that grows at its front
	// takes them without a search.
	z := object.ZSetOf(sp, v.Enc, v.Bytes)
	w.length(uint64(z.Len()))
	it := z.At(z.Len() - 1)
	for ; it.Valid(); it.Prev() {
		w.string(it.Member())
		w.double(it.Score())
		if w.full() {
			return
		}
	}
}
