package vectors

import (
	"slices"
	"sync/atomic"
	"unsafe"

	"clusternode/internal/search/memory"
	"clusternode/internal/search/schema"
)

// Ref identifies a vector in a Store. Refs are dense. One that is removed is used again only after
// every View that contains it has been released.
type Ref = uint32

// Store holds the vectors of a field. Only one goroutine at a time may call its methods.
type Store struct {
	layout
	graph     *graph // nil for FLAT
	reclaimer reclaimer
	holders   atomic.Int64 // the views that are not released, and the writer

	version uint64 // of the next view
	live    int
	views   []*View // oldest first; some may be released
	removed []Ref   // vectors that a view may still contain, oldest first
}

// New returns an empty store.
func New(o schema.VectorOptions, m memory.Allocator) *Store {
	o.M = max(o.M, 2)
	s := &Store{version: 1}
	s.space = newSpace(o)
	s.reclaimer.layout = &s.layout
	s.holders.Store(1)
	recordSize := int(unsafe.Sizeof(lifetime{}))
	if o.Algorithm == schema.HNSW {
		recordSize = int(unsafe.Sizeof(node{})) + 4*s.capacity(0)
		s.graph = newGraph(&s.layout, s.reclaimer.retire)
	}
	s.rows.init(m, s.size, recordSize)
	s.upper.init(m, 0, int(unsafe.Sizeof(list{}))+4*s.capacity(1))
	return s
}

// Add copies a vector. It fails if Check does, or if there is no memory.
func (s *Store) Add(blob []byte) (Ref, error) {
	if err := Check(s.VectorOptions, blob); err != nil {
		return 0, err
	}
	s.makeRoom()
	ref, err := s.rows.take()
	if err != nil {
		return 0, err
	}
	s.encode(s.rows.vector(ref), blob)
	if s.graph != nil {
		if err := s.graph.add(ref); err != nil {
			s.reclaimer.retire(ref)
			return 0, err
		}
	}
	s.lifetime(ref).begin(s.version)
	s.live++
	return ref, nil
}

// makeRoom keeps the store from growing under updates that leave no time for Maintain.
func (s *Store) makeRoom() {
	s.expire(4)
	if s.graph != nil && s.graph.overrun(s.live) {
		s.graph.startOver()
	}
	s.reclaimer.collect()
}

// Equal reports whether Add would store a blob as the vector that ref has.
func (s *Store) Equal(ref Ref, blob []byte) bool {
	if Check(s.VectorOptions, blob) != nil {
		return false
	}
	v := s.newVector()
	s.encode(v, blob)
	return s.same(v, s.rows.vector(ref))
}

// Remove leaves a vector out of later views.
func (s *Store) Remove(ref Ref) {
	s.lifetime(ref).removed.Store(s.version)
	s.removed = append(s.removed, ref)
	s.live--
}

// Publish returns a view of the current vectors, which the caller must release.
func (s *Store) Publish() *View {
	if s.graph != nil {
		s.graph.publishQueue()
	}
	v := &View{store: s, version: s.version, count: s.live, limit: s.rows.limit.Load()}
	v.holders.Store(1)
	s.holders.Add(1)
	s.views = append(slices.DeleteFunc(s.views, (*View).released), v)
	s.version++
	return v
}

// Maintain links, repairs and frees for about a millisecond, and reports whether it can do more now.
// Existing views benefit from it. Releasing a view can give it new work.
func (s *Store) Maintain() (more bool) {
	more = s.expire(8192)
	if s.graph != nil && !more {
		sweeping := s.graph.sweepSome(s.live)
		linking := s.graph.linkSome()
		more = sweeping || linking
	}
	s.reclaimer.collect()
	if !more && s.live == 0 && !s.Deferred() {
		s.rows.clear()
		s.upper.clear()
	}
	return more
}

// Deferred reports whether Maintain has memory to free once older views and running queries have ended.
func (s *Store) Deferred() bool { return len(s.removed) > 0 || !s.reclaimer.idle() }

// Backlog returns the number of vectors that wait to be linked. Queries scan them.
func (s *Store) Backlog() int {
	if s.graph == nil {
		return 0
	}
	return s.graph.backlog
}

// expire passes on up to limit removed vectors that no view contains any more.
func (s *Store) expire(limit int) (more bool) {
	oldest := s.version
	if i := slices.IndexFunc(s.views, func(v *View) bool { return !v.released() }); i >= 0 {
		oldest = s.views[i].version
	}
	for range limit {
		if len(s.removed) == 0 {
			s.removed = nil
			return false
		}
		ref := s.removed[0]
		if s.lifetime(ref).removed.Load() > oldest {
			return false
		}
		s.removed = s.removed[1:]
		if s.graph != nil {
			s.graph.remove(ref)
		} else {
			s.reclaimer.retire(ref)
		}
	}
	return true
}

// Close ends the writer's use of the store. Its memory is freed when no view is left.
func (s *Store) Close() { s.release() }

func (s *Store) release() {
	if s.holders.Add(-1) == 0 {
		s.reclaimer.collect()
		s.rows.clear()
		s.upper.clear()
	}
}
