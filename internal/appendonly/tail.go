package appendonly

import (
	"bytes"
	"io"
	"iter"
	"time"

	"clusternode/aof"
	"clusternode/internal/vfs"
)

// Archive is the continuous backup. After a crash, it reads what it has not uploaded from the AOF.
type Archive interface {
	// ScanAOF sees the commands that are loaded at the start, and reports whether one is a mark.
	ScanAOF(Command) bool
	// LoadedAOF follows if there was a mark and the node keeps that data. The archive closes the tail.
	LoadedAOF(*Tail)
	// AwaitUpload waits briefly until the archive no longer needs the AOF up to an offset.
	AwaitUpload(offset int64)
}

// Command is a command of the replication stream.
type Command struct {
	ID     string // the replication ID
	Offset int64  // before its first byte
	Bytes  []byte // valid until the next command
}

// Tail reads the loaded commands again. It keeps their files open, so a rewrite may delete them meanwhile.
type Tail struct {
	files     []tailFile
	bookmarks []bookmark // by offset
	marked    bool       // the archive has found a mark
	end       int64      // the offset of the loaded data
	modified  time.Time
}

type tailFile struct {
	path string
	end  int64
	file vfs.File
}

// bookmark is the position of a command outside any transaction.
type bookmark struct {
	file     int
	position int64
	place    aof.Place
}

// bookmarkEvery is the least distance between two bookmarks.
const bookmarkEvery = 1 << 20

// watch shows the commands of the next file to the archive.
func (t *Tail) watch(r *aof.Reader, archive Archive) {
	r.Commands(func(command []byte, at aof.Place) {
		if at.ID == "" {
			return
		}
		t.marked = archive.ScanAOF(Command{at.ID, at.Offset, command}) || t.marked
		n := len(t.bookmarks)
		if n > 0 && at.Offset < t.bookmarks[n-1].place.Offset { // the offsets have begun again
			n = 0
		}
		if r.Offset() == r.Good() && (n == 0 || t.marked && at.Offset >= t.bookmarks[n-1].place.Offset+bookmarkEvery) {
			t.bookmarks = append(t.bookmarks[:n], bookmark{len(t.files), r.Offset(), at})
		}
	})
}

func (t *Tail) open(fs vfs.FS) (err error) {
	for i := range t.files {
		if t.files[i].file, err = fs.Open(t.files[i].path); err != nil {
			t.files = t.files[:i]
			t.Close()
			return err
		}
	}
	return nil
}

// Modified is when the last command had been written, at the latest.
func (t *Tail) Modified() time.Time { return t.modified }

// Close releases the files.
func (t *Tail) Close() {
	for _, f := range t.files {
		f.file.Close()
	}
}

// From yields the commands from an offset on, as far as the files have them. An error is the last element.
func (t *Tail) From(offset int64) iter.Seq2[Command, error] {
	return func(yield func(Command, error) bool) {
		start := t.bookmarks[0]
		for _, b := range t.bookmarks {
			if b.place.Offset <= offset {
				start = b
			}
		}
		// The writer puts a SELECT of its own before an annotation of the offset. Only the next command tells it apart.
		var selects Command
		more := true
		emit := func(c Command) { more = more && (c.Offset < offset || yield(c, nil)) }
		next := func(c Command) {
			if selects.Bytes != nil && selects.Offset+int64(len(selects.Bytes)) == c.Offset {
				emit(selects)
			}
			selects = Command{}
			if bytes.HasPrefix(c.Bytes, []byte("*2\r\n$6\r\nSELECT\r\n")) {
				selects = Command{c.ID, c.Offset, bytes.Clone(c.Bytes)}
			} else if c.Bytes != nil {
				emit(c)
			}
		}
		for _, f := range t.files[start.file:] {
			err := f.read(start, func(c Command) bool {
				next(c)
				return more
			})
			if err != nil && more {
				yield(Command{}, err)
			}
			if err != nil || !more {
				return
			}
			start = bookmark{}
		}
		next(Command{Offset: t.end})
	}
}

// read calls f for the commands whose offset is known, until it returns false.
func (t tailFile) read(start bookmark, f func(Command) bool) (err error) {
	r := aof.NewReader(io.NewSectionReader(t.file, start.position, t.end-start.position), start.position, aof.Tail{End: t.end, Synced: t.end})
	more := true
	r.Commands(func(command []byte, at aof.Place) {
		if at.ID == "" { // the reader counts from 0 until it finds an annotation
			at = aof.Place{ID: start.place.ID, Offset: start.place.Offset + at.Offset}
		}
		more = more && (at.ID == "" || f(Command{at.ID, at.Offset, command}))
	})
	for buffer := []byte(nil); more && err == nil; {
		buffer, err = r.Next(buffer[:0])
	}
	if err == io.EOF {
		return nil
	}
	return err
}
