package datasync

import (
	"bytes"
	"io"
	"os"
)

// blobMemory is the size up to which a blob stays in memory.
const blobMemory = 512 << 10

// blob holds one value of any size, in memory if it is small and otherwise in a temporary file.
type blob struct {
	memory []byte
	file   *os.File // nil: the value is in memory
	size   int64
}

// reset empties the blob and frees its file.
func (b *blob) reset() {
	if b.file != nil {
		b.file.Close()
	}
	*b = blob{memory: b.memory[:0]}
}

func (b *blob) Write(p []byte) (n int, err error) {
	b.size += int64(len(p))
	if b.size <= blobMemory {
		b.memory = append(b.memory, p...)
		return len(p), nil
	}
	if b.file == nil {
		if b.file, err = tempFile(); err != nil {
			return 0, err
		}
		if _, err := b.file.Write(b.memory); err != nil {
			return 0, tempError(err)
		}
	}
	n, err = b.file.Write(p)
	return n, tempError(err)
}

func (b *blob) ReadAt(p []byte, offset int64) (int, error) {
	if b.file != nil {
		return b.file.ReadAt(p, offset)
	}
	return bytes.NewReader(b.memory).ReadAt(p, offset)
}

func (b *blob) reader() io.Reader { return io.NewSectionReader(b, 0, b.size) }
