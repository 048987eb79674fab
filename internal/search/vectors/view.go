package vectors

import "sync/atomic"

// View is an immutable set of vectors. It is safe for concurrent use.
type View struct {
	store   *Store
	version uint64
	count   int
	limit   Ref
	holders atomic.Int64
}

// Bytes is the memory of the view's vectors and of their links in the lowest layer.
func (v *View) Bytes() int64 {
	rows := &v.store.rows
	return int64(v.count) * int64(rows.vectorSize+rows.recordSize)
}

// Release drops a reference.
func (v *View) Release() {
	if v.holders.Add(-1) == 0 {
		v.store.release()
	}
}

func (v *View) released() bool { return v.holders.Load() == 0 }

// Len returns the number of vectors.
func (v *View) Len() int { return v.count }

// Limit returns a number that all Refs are below.
func (v *View) Limit() int { return int(v.limit) }

// Prepare returns the query for a vector. It fails if Check does.
func (v *View) Prepare(blob []byte) (*Query, error) {
	if err := Check(v.store.VectorOptions, blob); err != nil {
		return nil, err
	}
	q := &Query{view: v, store: v.store, target: v.store.newVector()}
	v.store.encode(q.target, blob)
	return q, nil
}

// Set is a set of Refs.
type Set struct {
	words []uint64
	count int
}

// NewSet returns an empty set for Refs below limit.
func NewSet(limit int) *Set { return &Set{words: make([]uint64, (limit+63)/64)} }

// Add adds a Ref.
func (s *Set) Add(ref Ref) {
	s.count += int(^s.words[ref/64] >> (ref % 64) & 1)
	s.words[ref/64] |= 1 << (ref % 64)
}

// Has reports whether the set has a Ref, which may be above its limit.
func (s *Set) Has(ref Ref) bool {
	return int(ref/64) < len(s.words) && s.words[ref/64]>>(ref%64)&1 != 0
}
