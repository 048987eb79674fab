package rdb

import (
	"cmp"
	"iter"
	"strconv"

	"clusternode/internal/encoding/intset"
	"clusternode/object"
)

// set reads a set. A packed form stays one while it has few enough members;
// single members become what adding them one by one makes of them.
func (d *decoder) set(k kind) (Value, error) {
	if k == kindIntset {
		return d.intset()
	}
	v, n, members, err := Value{}, 0, iter.Seq[[]byte](nil), error(nil)
	if k == kindSetPack {
		v, n, members, err = d.packedAsIs(object.TypeSet, 1, d.lim.SetEntries)
	} else {
		n, members = d.elements(k, false, &err)
	}
	switch {
	case err != nil || v.Bytes != nil:
		return v, err
	case k == kindSetPack && n <= d.lim.SetEntries:
		return d.packedValue(object.TypeSet, members, 1)
	case k == kindSetPack || n > d.lim.IntsetLen:
		return d.bigSet(members, &err)
	}
	return d.addMembers(members, &err)
}

// bigSet makes a set with a tree. Reading the members puts an error into err.
func (d *decoder) bigSet(members iter.Seq[[]byte], err *error) (Value, error) {
	l := object.NewLoader(d.space(), object.TypeSet)
	for m := range members {
		if addErr := l.AddMember(m); addErr != nil {
			*err = addErr
			break
		}
	}
	return d.loaded(object.TypeSet, l, *err)
}

// addMembers makes a set that begins as an intset. Reading the members puts an error into err.
func (d *decoder) addMembers(members iter.Seq[[]byte], err *error) (Value, error) {
	s := object.NewSetBuilder(d.space(), object.SetLimits{Intset: d.lim.IntsetLen, Listpack: d.lim.SetEntries, Value: d.lim.SetValue}, object.EncIntset, nil)
	var big *object.Loader // from the first member that needs a tree
	for m := range members {
		if big == nil && s.Set().Encoding() == object.EncHashtable {
			big = object.NewLoader(d.space(), object.TypeSet)
			s.Set().Each(func(m []byte) bool { *err = big.AddMember(m); return *err == nil })
		}
		if big != nil {
			if *err = cmp.Or(*err, big.AddMember(m)); *err != nil {
				break
			}
			continue
		}
		added, addErr := s.Add(m)
		if addErr == nil && !added {
			addErr = d.corrupt("duplicate member %q", cut(m))
		}
		if addErr != nil {
			*err = addErr
			break
		}
	}
	if big != nil {
		s.Discard()
		return d.loaded(object.TypeSet, big, *err)
	}
	if *err != nil {
		s.Discard()
		return Value{}, *err
	}
	enc, b := s.Value()
	return Value{Type: object.TypeSet, Enc: enc, Bytes: b}, nil
}

// packedValue packs the elements of a small collection whose first element of
// every step is its name and may occur once.
func (d *decoder) packedValue(t object.Type, elements iter.Seq[[]byte], step int) (Value, error) {
	d.newPack()
	for e := range elements {
		d.pack.add(e)
	}
	b := d.pack.finish()
	if !distinct(b, d.pack.n, step) {
		return Value{}, d.corrupt("duplicate element")
	}
	return Value{Type: t, Enc: object.EncListpack, Bytes: b}, nil
}

// cut shortens an element for an error.
func cut(b []byte) []byte { return b[:min(len(b), 40)] }

// intset reads an intset.
func (d *decoder) intset() (Value, error) {
	b, err := d.result()
	if err != nil {
		return Value{}, err
	}
	if !intset.Valid(b, true) || intset.Len(b) == 0 {
		return Value{}, d.corrupt("invalid intset of %d bytes", len(b))
	}
	if intset.Len(b) > d.lim.IntsetLen {
		return d.bigSet(intsetElements(b), &err)
	}
	return Value{Type: object.TypeSet, Enc: object.EncIntset, Bytes: b}, nil
}

// intsetElements are the members of an intset as text.
func intsetElements(b []byte) iter.Seq[[]byte] {
	return func(yield func([]byte) bool) {
		var digits [20]byte
		for i := range intset.Len(b) {
			if !yield(strconv.AppendInt(digits[:0], intset.At(b, i), 10)) {
				return
			}
		}
	}
}
