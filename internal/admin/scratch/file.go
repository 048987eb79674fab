package scratch

import (
	"io"
	"io/fs"
	"path"
	"sync"
	"time"
)

// content is the data of one file.
type content struct {
	blocks *blocks

	mu      sync.RWMutex
	offsets []int64 // of its blocks
	size    int64
}

// transfer calls readOrWrite for each block that p covers.
func (c *content) transfer(p []byte, at int64, readOrWrite func([]byte, int64) (int, error)) (done int, err error) {
	for done < len(p) && err == nil {
		within := at % blockSize
		n := min(len(p)-done, int(blockSize-within))
		n, err = readOrWrite(p[done:done+n], c.offsets[at/blockSize]+within)
		done += n
		at += int64(n)
	}
	return done, err
}

// ReadAt implements io.ReaderAt.
func (c *content) ReadAt(p []byte, at int64) (int, error) {
	if at < 0 {
		return 0, fs.ErrInvalid
	}
	c.mu.RLock()
	defer c.mu.RUnlock()
	left := max(c.size-at, 0)
	n, err := c.transfer(p[:min(int64(len(p)), left)], at, c.blocks.file.ReadAt)
	if err == nil && n < len(p) {
		err = io.EOF
	}
	return n, err
}

// Write appends to the file.
func (c *content) Write(p []byte) (int, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.write(p, c.size)
}

// WriteAt implements io.WriterAt. It refuses to leave a hole, which would show the old data of a block.
func (c *content) WriteAt(p []byte, at int64) (int, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if at < 0 || at > c.size {
		return 0, fs.ErrInvalid
	}
	return c.write(p, at)
}

func (c *content) write(p []byte, at int64) (int, error) {
	for int64(len(c.offsets))*blockSize < at+int64(len(p)) {
		c.offsets = append(c.offsets, c.blocks.allocate())
	}
	n, err := c.transfer(p, at, c.blocks.file.WriteAt)
	c.size = max(c.size, at+int64(n))
	return n, err
}

// Truncate shortens the file.
func (c *content) Truncate(size int64) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if size < 0 || size > c.size {
		return fs.ErrInvalid
	}
	c.shrink(size)
	return nil
}

// Clear empties the file and frees its space.
func (c *content) Clear() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.shrink(0)
}

func (c *content) shrink(size int64) {
	keep := (size + blockSize - 1) / blockSize
	c.blocks.release(c.offsets[keep:])
	c.offsets = c.offsets[:keep]
	c.size = size
}

// Size returns the length of the file.
func (c *content) Size() int64 {
	c.mu.RLock()
	defer c.mu.RUnlock()
	return c.size
}

// File implements vfs.File. It has no descriptor, so it need not be closed.
type File struct {
	*content
	name string
	read int64 // the position of Read
}

func (f *File) Read(p []byte) (int, error) {
	n, err := f.ReadAt(p, f.read)
	f.read += int64(n)
	if n > 0 && err == io.EOF {
		err = nil
	}
	return n, err
}

func (f *File) Name() string               { return f.name }
func (f *File) Close() error               { return nil }
func (f *File) Sync() error                { return nil }
func (f *File) Stat() (fs.FileInfo, error) { return fileInfo{path.Base(f.name), f.Size()}, nil }

type fileInfo struct {
	name string
	size int64
}

func (i fileInfo) Name() string     { return i.name }
func (i fileInfo) Size() int64      { return i.size }
func (fileInfo) Mode() fs.FileMode  { return 0o600 }
func (fileInfo) ModTime() time.Time { return time.Time{} }
func (fileInfo) IsDir() bool        { return false }
func (fileInfo) Sys() any           { return nil }
