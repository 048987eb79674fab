package spool

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"clusternode/internal/storage/archive/format"
	"clusternode/internal/vfs"
)

// A file is named NUMBER,STATE,NAME, with "+" for each slash of the object's name. It is not synced, because a
// checksum is verified before the upload.

// saveAfter is how long an object that is due stays in memory only, where a crash would lose it.
const saveAfter = 500 * time.Millisecond

func (e *entry) fileName() string {
	state := "due"
	if e.Held {
		state = "held"
	}
	return fmt.Sprintf("%016d,%s,%s", e.number, state, strings.ReplaceAll(e.Name, "/", "+"))
}

func (e *entry) diskSize() int64 {
	const block = 4096
	return (e.size + block - 1) / block * block
}

func (q *Queue) readDir() {
	files, _ := os.ReadDir(q.Dir) // the first write reports a lasting error
	for _, f := range files {
		path := filepath.Join(q.Dir, f.Name())
		digits, text, _ := strings.Cut(f.Name(), ",due,")
		number, _ := strconv.ParseInt(digits, 10, 60)
		name, valid := format.ParseName(strings.ReplaceAll(text, "+", "/"))
		info, err := f.Info()
		if !valid || err != nil {
			os.Remove(path)
			continue
		}
		e := &entry{Object: Object{Name: name.String(), Part: name.Kind == format.SegmentPart}, number: number, size: info.Size(), added: time.Now(), file: path}
		q.due = append(q.due, e)
		q.last = max(q.last, number)
		q.Counters.Pending.Add(e.size)
		q.Counters.OnDisk.Add(e.diskSize())
	}
}

// Reloaded returns the last segment that an earlier queue has left, and before which no file is damaged. It reads the files.
// It reports false if there is none, or if the uploads have got ahead of it.
func (q *Queue) Reloaded() (last format.Name, ok bool) {
	q.mu.Lock()
	due := slices.Clone(q.due)
	q.mu.Unlock()
	for _, e := range due {
		if _, err := q.read(e); err != nil {
			break
		}
		if name, _ := format.ParseName(e.Name); name.Kind == format.Segment {
			last, ok = name, true
		}
	}
	return last, ok && !q.lostAny.Load()
}

// Saved returns an offset up to which the objects survive a crash of the process. It advances only while uploads are late.
func (q *Queue) Saved() int64 {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.saved
}

// removeDir succeeds only if the directory is empty.
func (q *Queue) removeDir() { os.Remove(q.Dir) }

func (q *Queue) runDisk(ctx context.Context) {
	q.mu.Lock()
	defer q.mu.Unlock()
	for ctx.Err() == nil {
		if q.diskStep(false) {
			continue
		}
		var timeout <-chan time.Time
		if len(q.unsaved) > 0 && len(q.due) > 0 || q.diskErr != nil {
			timeout = time.After(saveAfter / 2)
		}
		q.wait(ctx, timeout)
	}
}

// diskStep removes, renames or writes one file, and reports whether there may be more to do now. With all, it also
// writes objects that could stay in memory. It releases the mutex during I/O.
func (q *Queue) diskStep(all bool) bool {
	if len(q.obsolete) > 0 {
		e := q.obsolete[0]
		q.obsolete = q.obsolete[1:]
		q.mu.Unlock()
		os.Remove(e.file) // after a failure, the next start removes or uploads it
		q.mu.Lock()
		q.Counters.OnDisk.Add(-e.diskSize())
		return true
	}
	if len(q.unsaved) == 0 {
		q.diskErr = nil
		return false
	}
	e := q.unsaved[0]
	overdue := !e.Held && time.Since(e.added) >= saveAfter
	switch {
	case e.removed || e.file != "" && e.fileHeld == e.Held:
		q.unsaved = q.unsaved[1:]
		return true
	case all || overdue || q.memory > q.memoryLimit()*3/4:
		return q.save(e)
	}
	return false
}

func (q *Queue) save(e *entry) bool {
	old, data, held := e.file, e.Data, e.Held
	path := filepath.Join(q.Dir, e.fileName())
	q.mu.Unlock()
	var err error
	if old != "" {
		err = os.Rename(old, path)
	} else {
		err = q.write(path, data, e.diskSize())
	}
	q.mu.Lock()
	if err != nil && old != "" { // the upload finds out whether the file is gone
		e.fileHeld = held
		return true
	}
	if q.diskErr = err; err == nil {
		e.file, e.fileHeld = path, held
	}
	if err == nil && !held && !e.Part {
		q.saved = e.Offset
	}
	switch {
	case err != nil || old != "":
	case e.removed:
		q.obsolete = append(q.obsolete, e)
	default:
		e.Data = nil
		q.memory -= e.size
	}
	q.signal()
	return err == nil
}

// write leaves at least as much of the disk free as the spool takes.
func (q *Queue) write(path string, data []byte, size int64) error {
	used := q.Counters.OnDisk.Load() + size
	if used > q.Limit() {
		return ErrFull
	}
	if err := os.MkdirAll(q.Dir, 0o700); err != nil {
		return err
	}
	if free, total := vfs.DiskSpace(q.Dir); total > 0 && free-size < used {
		return ErrFull
	}
	if err := os.WriteFile(path, data, 0o600); err != nil {
		os.Remove(path)
		return err
	}
	q.Counters.OnDisk.Add(size)
	return nil
}

// read returns the object of an entry that is due. Its file may be renamed meanwhile.
func (q *Queue) read(e *entry) (data []byte, err error) {
	q.mu.Lock()
	data, path, renamed := e.Data, e.file, filepath.Join(q.Dir, e.fileName())
	q.mu.Unlock()
	if data != nil {
		return data, nil
	}
	if data, err = os.ReadFile(path); os.IsNotExist(err) {
		data, err = os.ReadFile(renamed)
	}
	if err != nil {
		return nil, err
	}
	return data, format.Verify(e.Name, data)
}
