package object

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"math"
)

// Loader makes a big set, hash or sorted set from elements in any order. It collects a batch of them and
// builds the trees from the leaves upwards. From the first element that does not fit the batch, it inserts.
// After an error it can only be discarded.
type Loader struct {
	t     Type
	host  buffer
	batch *batch // nil once the trees are built
}

// DuplicateError is the error of a Loader that got a member or field twice.
type DuplicateError struct{ Name []byte }

func (e *DuplicateError) Error() string {
	return fmt.Sprintf("object: duplicate element %.40q", e.Name)
}

func duplicate(name []byte) error { return &DuplicateError{bytes.Clone(name)} }

// loadFrom is the number of elements from which a Loader is faster than inserting each.
const loadFrom = 8

// NewLoader begins a value of TypeSet, TypeHash or TypeZSet in the space of its future key.
func NewLoader(sp *Space, t Type) *Loader {
	enc, size := EncHashtable, rootSize
	switch t {
	case TypeSet:
	case TypeHash:
		size = HashTreeSize
	case TypeZSet:
		enc, size = EncSkiplist, ZSetTreesSize
	default:
		panic("object: a Loader cannot make this type")
	}
	return &Loader{t, buffer{sp, enc, make([]byte, size)}, newBatch()}
}

// AddMember adds a member to a set.
func (l *Loader) AddMember(m []byte) error {
	if l.batch.hasRoom() {
		cell, err := l.batch.add(l.byHash(), l.host.sp.Hash(m), len(m))
		copy(cell, m)
		return err
	}
	if err := l.build(); err != nil {
		return err
	}
	s := OpenSet(&l.host)
	added, err := s.Add(m, &SetLimits{})
	if err == nil && !added {
		return duplicate(m)
	}
	return err
}

// AddField adds a field without a TTL to a hash.
func (l *Loader) AddField(field, value []byte) error { return l.addExpiringField(field, value, 0) }

// addExpiringField adds a field with an expiry, 0 for none, to a hash.
func (l *Loader) addExpiringField(field, value []byte, expireAt int64) error {
	if l.batch.hasRoom() {
		cell, err := l.batch.add(l.byHash(), l.host.sp.Hash(field), fieldCell{field, value, expireAt}.size())
		if err == nil {
			appendCell(cell[:0], field, value, expireAt)
			l.batch.expires = l.batch.expires || expireAt != 0
		}
		return err
	}
	if err := l.build(); err != nil {
		return err
	}
	h := OpenHash(&l.host)
	created, err := h.Set(field, value, expireAt, HashLimits{})
	if err == nil && !created {
		return duplicate(field)
	}
	return err
}

// AddScored adds a member to a sorted set.
func (l *Loader) AddScored(m []byte, score float64) error {
	if size := scoreSize + len(m); l.batch.hasRoom() && size <= maxInline {
		cell := l.batch.addInline(l.host.sp.memberHash(m), size)
		binary.LittleEndian.PutUint64(cell, math.Float64bits(score))
		copy(cell[scoreSize:], m)
		return nil
	}
	if err := l.build(); err != nil {
		return err
	}
	z := OpenZSet(&l.host)
	if _, found := z.Score(m); found {
		return duplicate(m)
	}
	return z.Insert(m, score, ZSetLimits{})
}

// Value ends the value. The entry that gets it owns its blocks.
func (l *Loader) Value() (Encoding, []byte, error) { return l.host.enc, l.host.v, l.build() }

// Discard frees what was made.
func (l *Loader) Discard() {
	if l.batch != nil {
		l.batch.release(l.byHash())
		l.batch = nil
	}
	Detach(l.host.sp, l.t, l.host.enc, l.host.v).Free(maxInt)
}

// store ends the value, and puts it in the place of a host's value that has no blocks. err is the result of adding the
// elements. After an error the loader is discarded, and the host is unchanged.
func (l *Loader) store(h Host, err error) (v []byte, _ error) {
	if err == nil {
		err = l.build()
	}
	if err == nil {
		v, err = h.Resize(len(l.host.v))
	}
	if err != nil {
		l.Discard()
		return nil, err
	}
	copy(v, l.host.v)
	h.SetEncoding(l.host.enc)
	return v, nil
}

// byHash is the tree whose cells the batch collects.
func (l *Loader) byHash() tree {
	switch l.t {
	case TypeSet:
		return openTree(l.host.sp, &setShape, l.host.v)
	case TypeHash:
		return openTree(l.host.sp, &fieldShape, l.host.v)
	}
	return openTree(l.host.sp, &memberShape, l.host.v[rootSize:])
}

// build moves the batch into the trees, once.
func (l *Loader) build() error {
	b, t := l.batch, l.byHash()
	if b == nil {
		return nil
	}
	l.batch = nil
	defer b.release(t)
	if err := b.sortByHash(t); err != nil {
		return err
	}
	if l.t == TypeZSet {
		z := OpenZSet(&l.host)
		return b.loadZSet(&z)
	}
	if b.expires {
		h := OpenHash(&l.host)
		if err := b.loadExpiries(&h); err != nil {
			return err
		}
	}
	return b.loadByHash(t)
}
