package stallfs

import (
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"

	"clusternode/internal/vfs"
)

// FS is the file system.
type FS struct {
	vfs.FS
	Writes, Syncs, Bases Point

	suffix string // of the files that Writes and Syncs control
}

// New returns a file system on which nothing stalls or fails yet.
func New() *FS { return For(".incr.aof") }

// For is New for the files whose names end in suffix, instead of an AOF's incremental files.
func For(suffix string) *FS { return &FS{FS: vfs.OS, suffix: suffix} }

// Point controls one kind of operation.
type Point struct {
	// Fails makes the operation return EIO.
	Fails atomic.Bool

	mu      sync.RWMutex
	waiting atomic.Int32
}

// Stall blocks the operation until resume is called or the test ends.
func (p *Point) Stall(t testing.TB) (resume func()) {
	p.mu.Lock()
	resume = sync.OnceFunc(p.mu.Unlock)
	t.Cleanup(resume)
	return resume
}

// Reached reports whether an operation is waiting.
func (p *Point) Reached() bool { return p.waiting.Load() > 0 }

// Pass waits while the point is stalled, and returns the error of the operation.
func (p *Point) Pass() error {
	p.waiting.Add(1)
	defer p.waiting.Add(-1)
	p.mu.RLock()
	defer p.mu.RUnlock()
	if p.Fails.Load() {
		return syscall.EIO
	}
	return nil
}

// Create implements vfs.FS.
func (s *FS) Create(name string) (vfs.File, error) {
	if strings.HasSuffix(name, ".base") {
		if err := s.Bases.Pass(); err != nil {
			return nil, err
		}
	}
	f, err := s.FS.Create(name)
	if err != nil || !strings.HasSuffix(name, s.suffix) {
		return f, err
	}
	return file{f, s}, nil
}

type file struct {
	vfs.File
	fs *FS
}

func (f file) Write(b []byte) (int, error) {
	if err := f.fs.Writes.Pass(); err != nil {
		return 0, err
	}
	return f.File.Write(b)
}

func (f file) Sync() error {
	if err := f.fs.Syncs.Pass(); err != nil {
		return err
	}
	return f.File.Sync()
}
