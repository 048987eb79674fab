package sharedstate

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"errors"
)

// A patch is a series of entries in ascending order:
//
//	kind, plus 128 for a deletion | length of the name 4 | length of the value 4 | name | value
//
// The Sum of a state is the SHA-256 of the SHA-256 of each of its entries.

const (
	deletion    = 128
	entryHeader = 9
	// MaxPatch bounds a patch: it deletes at most one whole state and adds another.
	MaxPatch = 2 * MaxSize
)

// ErrCorrupt is returned for bytes that do not lead to the expected state.
var ErrCorrupt = errors.New("the shared state is truncated or corrupt")

func newEntry(c Change) *entry {
	if c.Delete {
		c.Kind, c.Value = c.Kind|deletion, ""
	}
	b := append(make([]byte, 0, entryHeader+len(c.Name)+len(c.Value)), byte(c.Kind))
	b = binary.BigEndian.AppendUint32(binary.BigEndian.AppendUint32(b, uint32(len(c.Name))), uint32(len(c.Value)))
	return entryOf(append(append(b, c.Name...), c.Value...))
}

// entryOf copies one encoded entry whose lengths are valid.
func entryOf(b []byte) *entry {
	text, valueAt := string(b), entryHeader+int(binary.BigEndian.Uint32(b[1:]))
	return &entry{
		key: key{Kind(b[0] &^ deletion), text[entryHeader:valueAt]}, value: text[valueAt:],
		deleted: b[0]&deletion != 0, encoded: text, sum: sha256.Sum256(b),
	}
}

// Patch leads from one state to another. Its encoding depends only on the two.
type Patch struct {
	entries []*entry
	size    int
}

// NewPatch compares two states. It neither copies nor reads their values.
func NewPatch(from, to *State) (p Patch) {
	for old, e := range pairs(from.list(), to.list()) {
		switch {
		case e == nil:
			e = newEntry(Change{Kind: old.kind, Name: old.name, Delete: true})
		case old != nil && old.sum == e.sum:
			continue
		}
		p.entries, p.size = append(p.entries, e), p.size+len(e.encoded)
	}
	return p
}

// Size is the length of the encoding.
func (p Patch) Size() int { return p.size }

// Append appends at most limit bytes of the encoding, from an offset on.
func (p Patch) Append(b []byte, offset, limit int) []byte {
	for _, e := range p.entries {
		skip := min(offset, len(e.encoded))
		take := min(limit, len(e.encoded)-skip)
		b, offset, limit = append(b, e.encoded[skip:skip+take]...), offset-skip, limit-take
	}
	return b
}

// Decoder reads a patch in pieces. It hashes each entry as it arrives, so that no call takes long.
type Decoder struct {
	entries []*entry
	partial []byte
	offset  int
}

// Offset is the number of bytes that were added.
func (d *Decoder) Offset() int { return d.offset }

// Add takes the next piece. The decoder is useless after an error.
func (d *Decoder) Add(piece []byte) error {
	if d.offset += len(piece); d.offset > MaxPatch {
		return ErrCorrupt
	}
	d.partial = append(d.partial, piece...)
	for len(d.partial) >= entryHeader {
		length := int64(binary.BigEndian.Uint32(d.partial[1:])) + int64(binary.BigEndian.Uint32(d.partial[5:]))
		if length > MaxEntry || len(d.entries) == 2*MaxEntries {
			return ErrCorrupt
		}
		end := entryHeader + int(length)
		if len(d.partial) < end {
			break
		}
		e := entryOf(d.partial[:end])
		if n := len(d.entries); e.kind == 0 || n > 0 && d.entries[n-1].compare(e.key) >= 0 {
			return ErrCorrupt
		}
		d.entries, d.partial = append(d.entries, e), d.partial[end:]
	}
	return nil
}

// Apply returns the state that the patch leads to from base, if that has the sum.
func (d *Decoder) Apply(base *State, sum Sum) (*State, error) {
	s, err := base.merge(d.entries)
	if err != nil || len(d.partial) > 0 || s.Sum() != sum {
		return nil, ErrCorrupt
	}
	return s, nil
}

func applyPatch(base *State, patch []byte, sum Sum) (*State, error) {
	var d Decoder
	if err := d.Add(patch); err != nil {
		return nil, err
	}
	return d.Apply(base, sum)
}

const (
	dumpMagic  = "CNSTATE"
	dumpFormat = 1
)

// Encode returns the state for CLUSTER SHARED DUMP:
//
//	"CNSTATE" | format 1 | sum 32 | the patch from the empty state
func (s *State) Encode() []byte {
	sum := s.Sum()
	return NewPatch(nil, s).Append(append(append([]byte(dumpMagic), dumpFormat), sum[:]...), 0, MaxPatch)
}

// Decode reads the result of Encode.
func Decode(b []byte) (*State, error) {
	b, ok := bytes.CutPrefix(b, []byte(dumpMagic))
	switch {
	case !ok || len(b) < 1+len(Sum{}):
		return nil, ErrCorrupt
	case b[0] != dumpFormat:
		return nil, ErrNewer
	}
	return applyPatch(nil, b[1+len(Sum{}):], Sum(b[1:]))
}
