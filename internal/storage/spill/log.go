package spill

import (
	"fmt"
	"io"
	"os"
	"sort"
	"sync"

	"clusternode/internal/sys/osproc"
)

// File stores a Log.
type File interface {
	io.ReaderAt
	io.WriterAt
	io.Closer
}

// cachedBytes is how much a Log writes before it has the system flush and drop its page cache. Many dirty pages would
// delay the fsync of the AOF, and count toward a container's memory.
const cachedBytes = 8 << 20

// Log stores chunks of a byte stream by their offsets, and reuses the space of discarded chunks. Only one goroutine at
// a time may call Append. The other methods are safe for concurrent use, and do not wait for another call's I/O.
type Log struct {
	file      File
	chunkSize int64
	cached    int // owned by Append

	mu     sync.Mutex
	chunks []chunk // by offset
	free   []int64 // unused positions in the file
	size   int64
}

type chunk struct {
	offset   int64 // in the stream
	position int64 // in the file
	length   uint32
	sum      uint32
}

// NewLog returns a Log for chunks of up to chunkSize bytes. It owns the file, which must be empty.
func NewLog(file File, chunkSize int) *Log { return &Log{file: file, chunkSize: int64(chunkSize)} }

// Append stores a chunk, which must not begin before the end of the previous one. After an error it can be repeated.
func (l *Log) Append(offset int64, b []byte) error {
	c := chunk{offset: offset, position: l.allocate(), length: uint32(len(b)), sum: Checksum(0, b)}
	_, err := l.file.WriteAt(b, c.position)
	l.cached += len(b)
	if f, ok := l.file.(*os.File); ok && l.cached >= cachedBytes {
		l.cached = 0
		osproc.DropCache(f)
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if err != nil {
		l.free = append(l.free, c.position)
		return err
	}
	l.chunks = append(l.chunks, c)
	return nil
}

func (l *Log) allocate() (position int64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(l.free) == 0 {
		l.size += l.chunkSize
		return l.size - l.chunkSize
	}
	position = l.free[0] // the oldest, which keeps the I/O sequential
	l.free = l.free[1:]
	return position
}

// Full reports whether the next Append would extend the file.
func (l *Log) Full() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return len(l.free) == 0
}

// Read returns the verified bytes from offset to the end of their chunk. They are in buf, which must fit a chunk.
func (l *Log) Read(offset int64, buf []byte) ([]byte, error) {
	c, ok := l.find(offset)
	if !ok {
		return nil, fmt.Errorf("offset %d is not in the temporary file", offset)
	}
	buf = buf[:c.length]
	if _, err := l.file.ReadAt(buf, c.position); err != nil {
		return nil, err
	}
	if Checksum(0, buf) != c.sum {
		return nil, ErrDamaged
	}
	return buf[offset-c.offset:], nil
}

func (l *Log) find(offset int64) (chunk, bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if i := l.countBefore(offset); i < len(l.chunks) && l.chunks[i].offset <= offset {
		return l.chunks[i], true
	}
	return chunk{}, false
}

// countBefore returns how many chunks end at or before offset. The caller holds mu.
func (l *Log) countBefore(offset int64) int {
	return sort.Search(len(l.chunks), func(i int) bool { return l.chunks[i].offset+int64(l.chunks[i].length) > offset })
}

// Discard forgets the chunks that end at or before offset.
func (l *Log) Discard(offset int64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	n := l.countBefore(offset)
	for _, c := range l.chunks[:n] {
		l.free = append(l.free, c.position)
	}
	l.chunks = l.chunks[n:]
}

// Close frees the file.
func (l *Log) Close() { _ = l.file.Close() } // nobody needs its contents
