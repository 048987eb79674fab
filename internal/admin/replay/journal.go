package replay

import (
	"bufio"
	"encoding/binary"
	"io"

	"clusternode/internal/admin/scratch"
)

// record describes one command of a journal.
type record struct {
	unit    unit
	db      int
	size    int
	expands bool // it may allocate much more than its own size
}

const (
	recordHeader = 17
	bufferSize   = 64 << 10
)

// journal is a temporary file of commands. It is written once, and then read any number of times.
type journal struct {
	file  *scratch.File
	w     *bufio.Writer // keeps the first error; nil after finish
	size  int64
	large bool // a command may need much memory
}

func newJournal(dir *scratch.FS) *journal {
	file := dir.Unnamed()
	return &journal{file: file, w: bufio.NewWriterSize(file, bufferSize)}
}

// begin writes a header. The caller then writes r.size bytes to j.w.
func (j *journal) begin(r record) error {
	b := binary.LittleEndian.AppendUint32(j.w.AvailableBuffer(), uint32(r.unit))
	b = binary.LittleEndian.AppendUint32(b, uint32(r.db))
	b = binary.LittleEndian.AppendUint64(b, uint64(r.size))
	if b = append(b, 0); r.expands {
		b[recordHeader-1] = 1
	}
	j.large = j.large || r.expands || r.size > bufferSize
	j.size += int64(recordHeader + r.size)
	_, err := j.w.Write(b)
	return err
}

// add writes a command, which is the concatenation of parts.
func (j *journal) add(r record, parts ...[]byte) error {
	for _, p := range parts {
		r.size += len(p)
	}
	err := j.begin(r)
	for _, p := range parts {
		_, err = j.w.Write(p)
	}
	return err
}

// copyFrom writes a command that another journal has.
func (j *journal) copyFrom(r record, in *bufio.Reader) error {
	if err := j.begin(r); err != nil {
		return err
	}
	for left := r.size; left > 0; {
		b, err := in.Peek(min(left, bufferSize))
		if err == nil {
			_, err = j.w.Write(b)
		}
		if err != nil {
			return err
		}
		n, _ := in.Discard(len(b)) // The bytes are buffered.
		left -= n
	}
	return nil
}

// reset discards all commands.
func (j *journal) reset() error {
	j.w.Reset(j.file)
	j.size = 0
	return j.file.Truncate(0)
}

func (j *journal) finish() error {
	w := j.w
	j.w = nil
	return w.Flush()
}

// batch is journals that are executed in order.
type batch []*journal

// newBatch returns n empty journals.
func newBatch(dir *scratch.FS, n int) (b batch) {
	for range n {
		b = append(b, newJournal(dir))
	}
	return b
}

func (b batch) finish() error {
	for _, j := range b {
		if err := j.finish(); err != nil {
			return err
		}
	}
	return nil
}

// remove may be called repeatedly.
func (b batch) remove() {
	for _, j := range b {
		j.file.Clear()
	}
}

func (b batch) size() (n int64) {
	for _, j := range b {
		n += j.size
	}
	return n
}

// each calls f for each record. f must read r.size bytes.
func (b batch) each(f func(r record, in *bufio.Reader) error) error {
	var readers []io.Reader
	for _, j := range b {
		readers = append(readers, io.NewSectionReader(j.file, 0, j.size))
	}
	in := bufio.NewReaderSize(io.MultiReader(readers...), bufferSize)
	var h [recordHeader]byte
	for {
		if _, err := io.ReadFull(in, h[:]); err == io.EOF {
			return nil
		} else if err != nil {
			return err
		}
		r := record{
			unit:    unit(binary.LittleEndian.Uint32(h[:])),
			db:      int(binary.LittleEndian.Uint32(h[4:])),
			size:    int(binary.LittleEndian.Uint64(h[8:])),
			expands: h[recordHeader-1] != 0,
		}
		if err := f(r, in); err != nil {
			return err
		}
	}
}
