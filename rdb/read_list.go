package rdb

import (
	"cmp"

	"clusternode/internal/listpack"
	"clusternode/object"
)

// list reads a list. Nodes stay as they are; elements become what pushing them
// one by one makes of them. A list of one node is packed if that is short enough
// (redis-server leaves a ziplist of old a list of one node).
func (d *decoder) list(k kind) (Value, error) {
	lim := object.ListLimits{Fill: d.lim.ListSize, Plain: d.lim.ListPlain, Depth: d.lim.ListDepth}
	l := listReader{decoder: d, lim: lim}
	var err error
	switch k {
	case kindList:
		err = l.elements(k)
	case kindListZip:
		err = l.ziplist()
	default:
		var n int
		if n, err = d.count(1); err != nil {
			return Value{}, err
		}
		l.single = k == kindQuick && n == 1
		for i := 0; i < n && err == nil; i++ {
			err = l.node(k)
		}
	}
	return l.value(err)
}

// listReader reads one list.
type listReader struct {
	*decoder
	lim    object.ListLimits
	single bool                // there is one node
	packed []byte              // the whole list, if it is packed
	b      *object.ListBuilder // otherwise, once there is something
}

// builder is where elements that are not all go to.
func (l *listReader) builder() *object.ListBuilder {
	if l.b == nil {
		l.b = object.NewListBuilder(l.space(), l.lim, nil)
	}
	return l.b
}

// value ends the list, unless err ends it.
func (l *listReader) value(err error) (Value, error) {
	if l.b != nil {
		err = cmp.Or(err, l.b.EndNodes())
	}
	switch {
	case err == nil && l.packed != nil:
		return Value{Type: object.TypeList, Enc: object.EncListpack, Bytes: l.packed}, nil
	case err == nil && (l.b == nil || l.b.Len() == 0):
		err = l.empty()
	}
	if err != nil {
		if l.b != nil {
			l.b.Discard()
		}
		return Value{}, err
	}
	enc, bytes := l.b.Value()
	return Value{Type: object.TypeList, Enc: enc, Bytes: bytes}, nil
}

// elements reads elements without nodes.
func (l *listReader) elements(k kind) (err error) {
	_, elements := l.decoder.elements(k, false, &err)
	if err != nil {
		return err
	}
	for e := range elements {
		if err := l.builder().Push(e); err != nil {
			return err
		}
	}
	return err
}

// node reads a node. One without elements is nothing.
func (l *listReader) node(k kind) error {
	if k == kindQuickZip {
		return l.ziplist()
	}
	container, err := l.number()
	if err != nil {
		return err
	}
	switch container {
	case containerPlain:
		e, err := l.string()
		if err != nil {
			return err
		}
		if err := l.builder().EndNodes(); err != nil {
			return err
		}
		return l.b.AppendPlain(e)
	case containerPacked:
		return l.listpack()
	}
	return l.corrupt("unknown quicklist container type %d", container)
}

// listpack reads a node. The only one stays packed if it is short.
func (l *listReader) listpack() error {
	lp, err := l.listpackString()
	if err != nil {
		return err
	}
	pos, loaded := listpack.HeaderSize, 0
	if !l.single && len(lp) > listpack.EmptySize && listpack.Valid(lp, false, nil) {
		if pos, loaded, err = l.builder().LoadPrefix(lp); err != nil {
			return err
		}
	}
	n, same, err := l.canonicalFrom(lp, pos, loaded)
	if err != nil || n == 0 {
		return err
	}
	if !same {
		lp = l.pack.again(lp) // the prefix is canonical, so pos stays right
	}
	if l.single && l.lim.Packs(len(lp), n) {
		l.packed = l.kept(lp)
		return nil
	}
	return l.builder().LoadNode(lp, pos)
}

// ziplist reads a node of old.
func (l *listReader) ziplist() error {
	n, elements, err := l.decoder.packed(l.decoder.ziplist)
	if err != nil || n == 0 {
		return err
	}
	l.pack.reset(l.pack.b)
	for e := range elements {
		l.pack.add(e)
	}
	return l.builder().LoadNode(l.pack.finish(), listpack.HeaderSize)
}
