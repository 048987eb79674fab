package valuecodec

import (
	"bytes"
	"fmt"
	"runtime"
)

// tableBytes is the size of the entropy tables that the decoder keeps for each dictionary, as measured.
const tableBytes = 40 << 10

// A Dictionary holds byte strings and statistics that are common in some set of values. It is immutable and safe for
// concurrent use. A nil *Dictionary is valid, and stands for no dictionary. Its memory is freed by the garbage
// collector.
type Dictionary struct {
	id uint32 // names the dictionary to the decoder and the encoders

	// An encoder needs the dictionary in zstd's format, which is size bytes long. The decoder already has a copy, so
	// packed holds it compressed with itself, which takes a few hundred bytes.
	packed []byte
	size   int
}

// newDictionary takes a dictionary in zstd's format, whose ID came from newID.
func newDictionary(id uint32, formatted []byte) (*Dictionary, error) {
	if err := register(formatted); err != nil {
		return nil, err
	}
	d := &Dictionary{id: id, size: len(formatted)}
	runtime.AddCleanup(d, unregister, id)

	e := encoders.take(id)
	defer encoders.put(e)
	if err := e.load(id, formatted); err != nil {
		return nil, err
	}
	d.packed = e.compress(nil, formatted)
	return d, nil
}

// Size returns the number of bytes of Go heap that d holds.
func (d *Dictionary) Size() int {
	if d == nil {
		return 0
	}
	return d.size + cap(d.packed) + tableBytes
}

// Compress appends the compressed form of src to dst, and returns the result. It appends at most len(src) bytes:
// a value that does not shrink is appended unchanged. So is one whose compressed form would not decompress to it, so
// that a fault of the encoder loses no data.
func (d *Dictionary) Compress(dst, src []byte) []byte {
	e := encoders.take(d.zstdID())
	defer encoders.put(e)
	if err := d.loadInto(e); err != nil {
		return append(dst, src...)
	}
	return d.verified(e, e.compress(dst, src), len(dst), src)
}

// verified returns dst if the bytes from start on decompress to plain. Otherwise it replaces them with plain.
func (d *Dictionary) verified(e *encoder, dst []byte, start int, plain []byte) []byte {
	if len(dst)-start == len(plain) {
		return dst
	}
	if trial := e.scratch(len(plain)); d.Decompress(trial, dst[start:]) == nil && bytes.Equal(trial, plain) {
		return dst
	}
	return append(dst[:start], plain...)
}

// Decompress fills dst with the value that d compressed to src. The length of dst must be that of the value, and the
// two must not overlap. It writes nothing beyond len(dst). There is no checksum, so it does not notice every damaged
// input or wrong dictionary.
func (d *Dictionary) Decompress(dst, src []byte) error {
	if len(src) == len(dst) {
		copy(dst, src)
		return nil
	}
	err := decode(dst, src, d.zstdID())
	runtime.KeepAlive(d) // its cleanup removes it from the decoder
	if err != nil {
		return fmt.Errorf("decompressing %d bytes to %d: %w", len(src), len(dst), err)
	}
	return nil
}

// zstdID returns the dictionary ID for a zstd frame, where 0 means none.
func (d *Dictionary) zstdID() uint32 {
	if d == nil {
		return 0
	}
	return d.id
}

// loadInto makes e compress with d.
func (d *Dictionary) loadInto(e *encoder) error {
	if e.has(d.zstdID()) {
		return nil
	}
	if d == nil {
		return e.load(0, nil)
	}
	formatted := e.scratch(d.size)
	if err := d.Decompress(formatted, d.packed); err != nil {
		return err
	}
	return e.load(d.id, formatted)
}
