package aof

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"regexp"
	"sync"

	"clusternode/internal/command/errtext"
	"clusternode/internal/vfs"
)

// cut truncates a file to size bytes, syncs it and opens it for writing. The truncated bytes are copied first. If
// there is no room for the copy, they are dropped only if they cannot contain a complete command or transaction.
func (l *Log) cut(file File, size int64) (vfs.File, error) {
	path := l.Path(file)
	end, err := l.fs.Size(path)
	if err != nil {
		return nil, err
	}
	outcome := ""
	if end > size {
		if outcome, err = l.releaseTail(file, size, end); err != nil {
			return nil, err
		}
	}
	f, err := l.fs.Append(path)
	if err != nil {
		return nil, err
	}
	if err = f.Truncate(size); err == nil {
		l.report(outcome)
		err = f.Sync()
	}
	if err != nil {
		f.Close()
		return nil, err
	}
	return f, nil
}

// report does not repeat a message, because a postponed Continue is retried every second.
func (l *Log) report(message string) {
	if l.Report != nil && message != "" && message != l.reported {
		l.reported = message
		l.Report(message)
	}
}

// releaseTail returns an error unless the bytes from size to end may be truncated. outcome is the message for when
// they have been.
func (l *Log) releaseTail(file File, size, end int64) (outcome string, err error) {
	f, err := l.fs.Open(l.Path(file))
	if err != nil {
		return "", err
	}
	defer f.Close()
	name, err := l.keepTail(file, f, size, end)
	switch {
	case err == nil:
		return "The truncated bytes are kept in " + filepath.Base(name), nil
	case !vfs.NoRoom(err):
		return "", err
	case onlyIncomplete(f, size, end):
		return fmt.Sprintf("Truncated %d bytes of %s without a copy (%s). They contained no complete command or transaction",
			end-size, file.Name, errtext.Cause(err)), nil
	}
	l.report(fmt.Sprintf("The AOF file %s is not truncated yet: its last %d bytes may contain acknowledged writes, and cannot be copied (%s). "+
		"Make room for the copy. Or stop the node, copy the AOF directory to another disk, and run clusternode check-aof --fix %s",
		file.Name, end-size, errtext.Cause(err), l.path(ManifestName(l.name))))
	return "", err
}

// keepTail copies the bytes from size to end to FILE.cut-OFFSET-CHECKSUM.
// With the checksum in the name, a retry replaces its own copy, but never that of another crash.
func (l *Log) keepTail(file File, f io.ReaderAt, size, end int64) (name string, err error) {
	sum, err := checksum(f, size, end)
	if err != nil {
		return "", err
	}
	name = fmt.Sprintf("%s.cut-%d-%08x", l.Path(file), size, sum)
	return name, vfs.ReplaceBy(l.fs, l.dir, l.path(tempPrefix+l.name+".cut"), name, func(w io.Writer) error {
		_, err := io.Copy(w, io.NewSectionReader(f, size, end-size))
		return err
	})
}

// onlyIncomplete reports whether the bytes between two offsets are certainly no more than the beginning of one command
// or transaction, followed by the zeros that a power failure may leave.
func onlyIncomplete(f io.ReaderAt, from, to int64) bool {
	buf := make([]byte, readAtLeast)
	for to > from {
		b := buf[:min(int64(len(buf)), to-from)]
		if n, _ := f.ReadAt(b, to-int64(len(b))); n < len(b) {
			return false
		}
		zeros := len(b) - len(bytes.TrimRight(b, "\x00"))
		to -= int64(zeros)
		if zeros < len(b) {
			break
		}
	}
	if to == from {
		return true
	}
	d := findIncomplete(f, from, to)
	if d == nil || d.Good != from {
		return false
	}
	// A damaged length makes the commands after it look like a part of one argument.
	for at := d.Offset; at < to; at += readAtLeast - 2*maxNumber {
		b := buf[:min(int64(len(buf)), to-at)]
		if n, _ := f.ReadAt(b, at); n < len(b) || nextCommand().Match(b) {
			return false
		}
	}
	return true
}

var nextCommand = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`\r\n\*[0-9]+\r\n\$`) })

// findIncomplete parses the bytes between two offsets. It returns nil unless they are valid, and end within a command
// or transaction.
func findIncomplete(f io.ReaderAt, from, to int64) *Damage {
	r := NewReader(io.NewSectionReader(f, from, to-from), from, Tail{Synced: to, End: to})
	var commands []byte
	var err error
	for err == nil {
		commands, err = r.Next(commands[:0])
	}
	var d *Damage
	if errors.As(err, &d) && d.Truncated {
		return d
	}
	return nil
}

// retract frees the disk space of a command or transaction that a failed write has left incomplete. Its bytes return
// to the buffer, so the next write puts them at the same offset again. Complete commands stay in the file.
func (l *Log) retract() error {
	if l.f == nil || l.broken || l.syncing != nil {
		return nil
	}
	f, err := l.fs.Open(l.Path(l.incr))
	if err != nil {
		return err
	}
	defer f.Close()
	d := findIncomplete(f, l.synced, l.size)
	if d == nil {
		return nil
	}
	buf := make([]byte, l.size-d.Good, l.end()-d.Good)
	if n, err := f.ReadAt(buf, d.Good); n < len(buf) {
		return err
	}
	if err := l.f.Truncate(d.Good); err != nil {
		return err
	}
	l.size, l.buf = d.Good, append(buf, l.buf...)
	return nil
}
