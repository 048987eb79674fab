package datasync

import (
	"context"
	"fmt"
	"io"
	"os"
	"sync"

	"clusternode/internal/sys/chans"
)

// segmentSize is the size from which a spool starts a new file, so that it can free what has been read.
const segmentSize = 16 << 20

// tempFile returns a file without a name, which disappears however the process ends.
func tempFile() (*os.File, error) {
	f, err := os.CreateTemp("", "clusternode-sync-")
	if err != nil {
		return nil, tempError(err)
	}
	if err := os.Remove(f.Name()); err != nil {
		f.Close()
		return nil, tempError(err)
	}
	return f, nil
}

func tempError(err error) error {
	if err == nil {
		return nil
	}
	return tempFileError{fmt.Errorf("cannot buffer the source's data: %w; set TMPDIR to a directory with enough free space", err)}
}

type tempFileError struct{ error }

func (e tempFileError) Unwrap() error { return e.error }

type segment struct {
	file *os.File
	size int64
}

// spool is a pipe on disk, for one writer and one reader. The writer never waits for the reader.
type spool struct {
	ctx     context.Context // ends a blocked Read
	written chan struct{}   // signals a write or the end

	mu       sync.Mutex // guards what follows
	segments []*segment
	read     int64 // offset in the first segment
	ended    bool
}

func newSpool(ctx context.Context) *spool { return &spool{ctx: ctx, written: make(chan struct{}, 1)} }

func (s *spool) Write(p []byte) (int, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if n := len(s.segments); n == 0 || s.segments[n-1].size >= segmentSize {
		f, err := tempFile()
		if err != nil {
			return 0, err
		}
		s.segments = append(s.segments, &segment{file: f})
	}
	last := s.segments[len(s.segments)-1]
	n, err := last.file.WriteAt(p, last.size)
	last.size += int64(n)
	s.signal()
	return n, tempError(err)
}

// end makes Read return io.EOF after the data.
func (s *spool) end() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.ended = true
	s.signal()
}

func (s *spool) signal() {
	chans.Notify(s.written)
}

// ready reports whether Read would return without waiting.
func (s *spool) ready() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.ended || s.unread() > 0
}

// unread frees the segments that have been read, and returns the unread bytes of the first remaining one.
func (s *spool) unread() int64 {
	for len(s.segments) > 1 && s.read == s.segments[0].size {
		s.segments[0].file.Close()
		s.segments, s.read = s.segments[1:], 0
	}
	if len(s.segments) == 0 {
		return 0
	}
	return s.segments[0].size - s.read
}

func (s *spool) Read(p []byte) (int, error) {
	for s.ctx.Err() == nil && !s.ready() {
		select {
		case <-s.written:
		case <-s.ctx.Done():
		}
	}
	if s.ctx.Err() != nil {
		return 0, context.Cause(s.ctx)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	unread := s.unread()
	if unread == 0 {
		return 0, io.EOF
	}
	n, err := s.segments[0].file.ReadAt(p[:min(int64(len(p)), unread)], s.read)
	s.read += int64(n)
	return n, tempError(err)
}

// close frees the files. The writer must have finished.
func (s *spool) close() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, seg := range s.segments {
		seg.file.Close()
	}
	s.segments = nil
}
