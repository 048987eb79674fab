package blockfile

import (
	"encoding/binary"
	"errors"
	"hash/crc32"
	"io"
)

// MaxBlock is the greatest length of a block.
const MaxBlock = 1<<31 - 1

// ErrDamaged means that a file is not what a Writer has written.
var ErrDamaged = errors.New("it is damaged")

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// A Writer writes blocks. After an error it writes nothing.
type Writer struct {
	w   io.Writer
	crc uint32
	err error
}

// NewWriter returns a Writer that does no buffering of its own.
func NewWriter(w io.Writer) *Writer { return &Writer{w: w} }

// Write adds a block.
func (w *Writer) Write(block []byte) {
	if len(block) > MaxBlock && w.err == nil {
		w.err = errors.New("a block is too large")
	}
	w.writeChecked(binary.LittleEndian.AppendUint64(nil, uint64(len(block))))
	w.writeChecked(block)
}

func (w *Writer) writeChecked(b []byte) {
	if w.err == nil {
		_, w.err = w.w.Write(b)
	}
	if w.err == nil {
		w.crc = crc32.Update(w.crc, castagnoli, b)
		w.err = binary.Write(w.w, binary.LittleEndian, w.crc)
	}
}

// Err returns the first error.
func (w *Writer) Err() error { return w.err }

// A Reader reads blocks. After an error it reads nothing.
type Reader struct {
	r   io.Reader
	crc uint32
	err error
}

// NewReader returns a Reader that does no buffering of its own.
func NewReader(r io.Reader) *Reader { return &Reader{r: r} }

// Read passes the length of the next block to allocate, and fills the result.
func (r *Reader) Read(allocate func(size int) ([]byte, error)) {
	var length [8]byte
	r.readChecked(length[:])
	size := binary.LittleEndian.Uint64(length[:])
	if r.err == nil && size > MaxBlock {
		r.err = ErrDamaged
	}
	if r.err != nil {
		return
	}
	var block []byte
	block, r.err = allocate(int(size))
	if r.err == nil && len(block) != int(size) {
		r.err = ErrDamaged
	}
	r.readChecked(block)
}

// Bytes returns the next block, or nil if it is longer than limit or there is an error.
func (r *Reader) Bytes(limit int) (block []byte) {
	r.Read(func(size int) ([]byte, error) {
		block = make([]byte, min(size, limit))
		return block, nil
	})
	if r.err != nil {
		return nil
	}
	return block
}

func (r *Reader) readChecked(b []byte) {
	var sum uint32
	if r.err == nil {
		_, r.err = io.ReadFull(r.r, b)
	}
	if r.err == nil {
		r.crc = crc32.Update(r.crc, castagnoli, b)
		r.err = binary.Read(r.r, binary.LittleEndian, &sum)
	}
	if r.err == io.EOF || r.err == io.ErrUnexpectedEOF || r.err == nil && sum != r.crc {
		r.err = ErrDamaged
	}
}

// Err returns the first error.
func (r *Reader) Err() error { return r.err }
