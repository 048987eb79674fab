package scratch

import (
	"os"
	"sync"
)

// blockSize keeps the block lists at 8 MiB for a TiB of data. The unwritten rest of a block is a hole.
const blockSize = 1 << 20

// blocks divides the unnamed file. It reuses freed blocks, so the file grows only to the peak of the data.
type blocks struct {
	file *os.File

	mu   sync.Mutex
	end  int64
	free []int64
}

// allocate returns the offset of an unused block.
func (b *blocks) allocate() int64 {
	b.mu.Lock()
	defer b.mu.Unlock()
	if last := len(b.free) - 1; last >= 0 {
		offset := b.free[last]
		b.free = b.free[:last]
		return offset
	}
	b.end += blockSize
	return b.end - blockSize
}

func (b *blocks) release(offsets []int64) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.free = append(b.free, offsets...)
}
