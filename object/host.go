package object

import (
	"errors"
	"hash/maphash"
	"sync"
	"sync/atomic"

	"clusternode/arena"
)

// ErrOOM is returned when there is no memory for a change. Nothing was changed.
var ErrOOM = errors.New("object: out of memory")

// ErrTooBig is returned for what no value can hold: an element above MaxElement
// or more than MaxLen elements.
var ErrTooBig = errors.New("object: value too big")

// MaxElement is the longest element of a collection, in bytes, and MaxLen the
// most elements.
const (
	MaxElement = 1<<31 - 1
	MaxLen     = 1<<32 - 2
)

// Host is the entry that a value lives in; package keyspace implements it. The
// value is in the arena: it may be changed in place, and dies when the host is
// resized or its partition is written.
type Host interface {
	Value() []byte
	// Resize changes the value's length and returns it. The first bytes stay, up
	// to the shorter of both lengths. After an error nothing is changed; a value
	// that gets shorter always succeeds.
	Resize(n int) ([]byte, error)
	Encoding() Encoding
	SetEncoding(Encoding)
	Space() *Space
}

// Splice replaces the del bytes at at of the host's value by ins bytes, whose
// content is the caller's affair, and returns the new value.
func Splice(h Host, at, del, ins int) ([]byte, error) {
	v := h.Value()
	n := len(v)
	switch {
	case ins == del:
		return v, nil
	case ins < del:
		copy(v[at+ins:], v[at+del:])
		return h.Resize(n - del + ins)
	}
	v, err := h.Resize(n + ins - del)
	if err != nil {
		return nil, err
	}
	copy(v[at+ins:], v[at+del:n])
	return v, nil
}

// moveEntries removes the del bytes at from of the host's value, and opens ins bytes before the old offset to, which is
// not inside them. It returns the new value and the offset of those bytes. After an error nothing is changed.
func moveEntries(h Host, from, del, to, ins int) (v []byte, at int, err error) {
	if v, err = Splice(h, from, del, ins); err != nil {
		return nil, 0, err
	}
	if to <= from {
		copy(v[to+ins:], v[to:from])
		return v, to, nil
	}
	copy(v[from:], v[from+ins:to-del+ins])
	return v, to - del, nil
}

// Space is what the values of one shard of the keyspace share: where their
// blocks are, how members are hashed, and which blocks a snapshot still needs.
type Space struct {
	Arena *arena.Arena // constant
	seed  maphash.Seed // constant

	// epoch is stamped on new nodes. Nodes with a stamp below floor belong to a
	// snapshot as well: a writer copies them, and nobody frees them before Thaw.
	// Both change under the gate only, but what frees dead trees in the
	// background does not mind the gate.
	epoch uint32
	floor atomic.Uint32

	readers atomic.Int32 // see Hold

	mu      sync.Mutex
	retired []arena.Ref   // blocks that only a snapshot needs, guarded by mu
	bytes   int64         // of them, as far as kept counts them; guarded by mu
	kept    *atomic.Int64 // counts them together with those of others; may be nil
	keptToo *atomic.Int64 // see AlsoCountKept; may be nil
}

// NewSpace makes the space of an arena. The seed is the same for all spaces of
// a process, so that a value can be copied from one to the other.
func NewSpace(a *arena.Arena, seed maphash.Seed) *Space {
	sp := new(Space)
	sp.Init(a, seed)
	return sp
}

// Init is NewSpace for a zero Space that is part of another struct.
func (sp *Space) Init(a *arena.Arena, seed maphash.Seed) { sp.Arena, sp.seed, sp.epoch = a, seed, 1 }

// CountKept makes the space count in n the bytes of blocks that are only kept
// for a snapshot, before anybody uses it.
func (s *Space) CountKept(n *atomic.Int64) { s.kept = n }

// AlsoCountKept adds a second counter to that of CountKept.
func (s *Space) AlsoCountKept(n *atomic.Int64) { s.keptToo = n }

func (s *Space) addKept(n int64) {
	s.kept.Add(n)
	if s.keptToo != nil {
		s.keptToo.Add(n)
	}
}

// Hash is the hash of a member: the place of it in a big hash or set, and the
// cursor of a scan.
func (s *Space) Hash(b []byte) uint32 { return uint32(maphash.Bytes(s.seed, b) >> 32) }

// ScanGroupBits is the number of low bits that a caller of Scan may clear in a cursor. The members whose hashes
// differ only in these bits form a group, which is visited in one step.
const ScanGroupBits = 8

func sameScanGroup(a, b uint64) bool { return a>>ScanGroupBits == b>>ScanGroupBits }

// Freeze keeps all trees as they are for whoever copies their roots before the
// next change. No other snapshot of the space is open. Under the gate.
func (s *Space) Freeze() {
	s.epoch++
	s.floor.Store(s.epoch)
}

// Thaw ends what Freeze began, and frees the blocks that only the snapshot
// needed. Under the gate.
func (s *Space) Thaw() { s.FreeKept(s.Unfreeze()) }

// Unfreeze is the short part of Thaw: it ends what Freeze began, and returns the
// blocks that only the snapshot needed, for FreeKept. Under the gate.
func (s *Space) Unfreeze() (kept []arena.Ref) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.floor.Store(0)
	kept, s.retired = s.retired, nil
	return kept
}

// FreeKept frees blocks that Unfreeze returned; not all at once if they are many.
func (s *Space) FreeKept(kept []arena.Ref) {
	n := 0
	for _, r := range kept {
		n += s.Arena.Free(r, arena.Entry)
	}
	s.keep(-n)
}

// LeaveKept ends the counting of blocks that are kept: the arena as a whole is on
// its way back, and is out of the other accounting.
func (s *Space) LeaveKept() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.kept != nil {
		s.addKept(-s.bytes)
		s.bytes, s.kept = 0, nil
	}
}

// keep counts n bytes more that are only kept for a snapshot.
func (s *Space) keep(n int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.kept != nil && n != 0 {
		s.addKept(int64(n))
		s.bytes += int64(n)
	}
}

// Frozen reports whether a snapshot is open.
func (s *Space) Frozen() bool { return s.floor.Load() != 0 }

// Hold keeps Evacuate from moving blocks until release: somebody reads a value in steps,
// between which others may use the space.
func (s *Space) Hold() (release func()) {
	s.readers.Add(1)
	return func() { s.readers.Add(-1) }
}

// free gives a block with its stamp back, or leaves it to the snapshot, and
// returns its length.
func (s *Space) free(r arena.Ref, epoch uint32) int {
	if epoch >= s.floor.Load() {
		return s.Arena.Free(r, arena.Entry)
	}
	n := s.Arena.Cap(r)
	s.mu.Lock()
	defer s.mu.Unlock()
	if epoch >= s.floor.Load() { // it is over just now
		return s.Arena.Free(r, arena.Entry)
	}
	s.retired = append(s.retired, r)
	if s.kept != nil {
		s.addKept(int64(n))
		s.bytes += int64(n)
	}
	return n
}
