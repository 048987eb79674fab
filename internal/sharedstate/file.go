package sharedstate

import (
	"bytes"
	"encoding/binary"
	"errors"
	"hash/crc32"
	"slices"
)

// A node's file is a header and a series of batches. The last complete batch lists the states that the node holds.
//
//	file:  "CNSHARED" | format 1 | batch...
//	batch: count 1 | count times: (version 8 | committed 1 | sum 32 | sum of the base 32 | length 4 | patch) | CRC-32 4
//
// A base is the empty state, or a state of this batch or the previous one.

const (
	fileMagic  = "CNSHARED"
	fileFormat = 1
	heldHeader = 8 + 1 + 2*len(Sum{}) + 4
	// maxBatches bounds the time to read a file, as each patch costs a pass over its state.
	maxBatches = 256
	// MaxFile is more than a Writer puts into one file.
	MaxFile = 1 << 30
)

// ErrNewer is returned for a format that this release does not know.
var ErrNewer = errors.New("the shared state has a format that only a newer release reads")

// Held is a state that a node keeps.
type Held struct {
	State   *State
	Version uint64
	// Committed is false for a state that was only proposed as that version.
	Committed bool
}

// Find returns the state with a sum. The empty state is always found.
func Find(list []Held, sum Sum) (*State, bool) {
	for _, h := range list {
		if h.State.Sum() == sum {
			return h.State, true
		}
	}
	return nil, sum == Sum{}
}

// Writer encodes the successive contents of a file. The zero value begins a new file; so must the caller after a
// failed write.
type Writer struct {
	last          []Held
	batches, size int
}

// Next returns the bytes that make the file hold at most 255 states. They replace the file, or else are appended to it.
func (w *Writer) Next(list []Held) (b []byte, replace bool) {
	live := 0
	for _, h := range list {
		live = max(live, h.State.Size())
	}
	if replace = w.batches == 0 || w.batches >= maxBatches || w.size > 2*live+1<<20; replace {
		*w, b = Writer{}, append([]byte(fileMagic), fileFormat)
	}
	start := len(b)
	b = append(b, byte(len(list)))
	for i, h := range list {
		patch, base := NewPatch(nil, h.State), Sum{}
		for _, o := range slices.Concat(w.last, list[:i]) {
			if p := NewPatch(o.State, h.State); p.size < patch.size {
				patch, base = p, o.State.Sum()
			}
		}
		sum, committed := h.State.Sum(), byte(0)
		if h.Committed {
			committed = 1
		}
		b = append(append(append(binary.BigEndian.AppendUint64(b, h.Version), committed), sum[:]...), base[:]...)
		b = patch.Append(binary.BigEndian.AppendUint32(b, uint32(patch.size)), 0, MaxPatch)
	}
	b = binary.BigEndian.AppendUint32(b, crc32.ChecksumIEEE(b[start:]))
	w.last, w.batches, w.size = list, w.batches+1, w.size+len(b)
	return b, replace
}

// ParseFile returns the states of the last complete batch. If bytes follow it, it returns them with ErrCorrupt.
func ParseFile(b []byte) (list []Held, err error) {
	b, ok := bytes.CutPrefix(b, []byte(fileMagic))
	switch {
	case !ok || len(b) == 0:
		return nil, ErrCorrupt
	case b[0] != fileFormat:
		return nil, ErrNewer
	}
	for b = b[1:]; len(b) > 0; {
		var next []Held
		if next, b, err = parseBatch(b, list); err != nil {
			return list, err
		}
		list = next
	}
	return list, nil
}

func parseBatch(batch []byte, previous []Held) (list []Held, rest []byte, err error) {
	b := batch[1:]
	for range batch[0] {
		if len(b) < heldHeader {
			return nil, nil, ErrCorrupt
		}
		h := Held{Version: binary.BigEndian.Uint64(b), Committed: b[8] == 1}
		sum, length := Sum(b[9:]), int64(binary.BigEndian.Uint32(b[heldHeader-4:]))
		base, ok := Find(slices.Concat(previous, list), Sum(b[9+len(sum):]))
		if b = b[heldHeader:]; !ok || length > int64(len(b)) {
			return nil, nil, ErrCorrupt
		}
		if h.State, err = applyPatch(base, b[:length], sum); err != nil {
			return nil, nil, err
		}
		list, b = append(list, h), b[length:]
	}
	if len(b) < 4 || binary.BigEndian.Uint32(b) != crc32.ChecksumIEEE(batch[:len(batch)-len(b)]) {
		return nil, nil, ErrCorrupt
	}
	return list, b[4:], nil
}

// DamagedFormat reports whether the ErrNewer of ParseFile or Decode is due to a damaged byte. No checksum covers the
// number of the format, but releases raise it by one at a time.
func DamagedFormat(b []byte) bool {
	const maxAhead = 8
	for magic, format := range map[string]byte{fileMagic: fileFormat, dumpMagic: dumpFormat} {
		if rest, ok := bytes.CutPrefix(b, []byte(magic)); ok && len(rest) > 0 {
			return rest[0] == 0 || rest[0] > format+maxAhead
		}
	}
	return false
}
