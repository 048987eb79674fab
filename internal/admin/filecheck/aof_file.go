package filecheck

import (
	"bytes"
	"errors"
	"io"
	"os"

	"clusternode/aof"
	"clusternode/rdb"
)

// logFile is a file of an append-only file.
type logFile struct {
	path, name string
	role       string // "BASE " or "INCR "; "": there is no manifest
	last       bool   // nothing is loaded after it
	listing
}

// file checks a file, and cuts it if that is asked for and possible.
func (c *logCheck) file(l logFile) (good bool) {
	f, ok := c.open(l.path)
	if !ok {
		return false
	}
	defer f.Close()
	st, err := f.Stat()
	if err != nil {
		return c.fail("%v", err)
	}
	form, start := "RESP", int64(0)
	if beginsAsRDB(f) {
		form = "RDB"
	}
	if l.role == "BASE " {
		c.say("Start to check BASE AOF (%s format).", form)
	}
	if st.Size() == 0 {
		c.say("%sAOF %s is empty", l.role, l.name)
		return true
	}
	if form == "RDB" {
		preamble := RDB(l.path, f, c.report)
		if !preamble.Valid {
			return c.fail("RDB preamble of AOF file is not sane, aborting.")
		}
		if preamble.Unsupported > 0 {
			return c.fail("RDB preamble of AOF file has keys of unsupported types, aborting.")
		}
		c.say("RDB preamble is OK, proceeding with AOF tail...")
		start = preamble.End
	}
	e, err := c.commands(l, f, start, st.Size())
	if err != nil {
		return c.fail("%v", err)
	}
	return c.judge(l, st.Size(), e)
}

func beginsAsRDB(f io.ReaderAt) bool {
	var head [16]byte
	n, _ := f.ReadAt(head[:], 0) // what cannot be read now fails when the file is checked
	return rdb.HasSignature(head[:n])
}

// extent is how much of a file's commands is as it shall be.
type extent struct {
	good int64 // offset behind it
	line int   // that begins there, counted from the first command's
	late bool  // what follows was written too late

	mismatch bool // the file does not match its checksums
}

// commands takes a file apart from start on.
func (c *logCheck) commands(l logFile, f io.ReaderAt, start, size int64) (e extent, err error) {
	verdict, err := c.verify(l, f, size)
	if err != nil {
		return e, err
	}
	tail := verdict.Tail
	tail.End = max(tail.End, start) // an RDB preamble has passed its own checksum
	in := lineCounter{in: io.NewSectionReader(f, start, size-start)}
	r := aof.NewReader(&in, start, tail)
	if c.Until != 0 {
		r.Times(func(unix int64) bool { e.late = unix > c.Until; return !e.late })
	}
	for buf := []byte(nil); err == nil; {
		buf, err = r.Next(buf[:0])
	}
	var damage *aof.Damage
	switch {
	case verdict.Mismatch != nil && (err == io.EOF || errors.As(err, &damage)): // verify has reported it
	case errors.As(err, &damage):
		c.say("0x%16x: %s", damage.Offset, damage.Reason)
	case err != io.EOF:
		return e, err
	case tail.End < size && !e.late:
		c.say("0x%16x: bytes are missing that did not get to the disk", tail.End)
	}
	e.good = r.Good()
	e.mismatch = verdict.Mismatch != nil
	ahead := lineCounter{in: io.NewSectionReader(f, e.good, start+in.bytes-e.good)} // what was read behind it
	_, err = io.Copy(io.Discard, &ahead)
	e.line = 1 + in.lines - ahead.lines
	return e, err
}

// lineCounter counts what is read.
type lineCounter struct {
	in    io.Reader
	bytes int64
	lines int
}

func (l *lineCounter) Read(b []byte) (int, error) {
	n, err := l.in.Read(b)
	l.bytes += int64(n)
	l.lines += bytes.Count(b[:n], []byte{'\n'})
	return n, err
}

// judge says what a file of size bytes is worth, and has it cut.
func (c *logCheck) judge(l logFile, size int64, e extent) (good bool) {
	switch {
	case e.late:
		return c.cutLate(l, e.good)
	case e.good == size && c.Until != 0:
		c.say("Truncate nothing in AOF %s to timestamp %d", l.name, c.Until)
	default:
		c.say("AOF analyzed: filename=%s, size=%d, ok_up_to=%d, ok_up_to_line=%d, diff=%d", l.name, size, e.good, e.line, size-e.good)
	}
	switch {
	case e.good == size && !e.mismatch:
		c.say("%sAOF %s is valid", l.role, l.name)
		return true
	case !c.Fix && e.mismatch && !l.last:
		return c.fail("AOF %s is not valid. It is not the last file, so it cannot be truncated: use another copy.", l.name)
	case !c.Fix:
		return c.fail("AOF %s is not valid. Use the --fix option to try fixing it.", l.name)
	case !l.last:
		return c.fail("Failed to truncate AOF %s because it is not the last file", l.name)
	}
	c.say("This will shrink the AOF %s from %d bytes, with %d bytes, to %d bytes", l.name, size, size-e.good, e.good)
	if !c.Confirm() {
		return c.fail("Aborting...")
	}
	if err := cut(l.path, e.good); err != nil {
		return c.fail("Failed to truncate AOF %s: %v", l.name, err)
	}
	c.say("Successfully truncated AOF %s", l.name)
	return true
}

// cutLate cuts off what was written after the time that is asked for.
func (c *logCheck) cutLate(l logFile, size int64) (good bool) {
	switch {
	case size == 0:
		return c.fail("AOF %s has nothing before timestamp %d, aborting...", l.path, c.Until)
	case !l.last:
		c.say("Failed to truncate AOF %s to timestamp %d to offset %d because it is not the last file.", l.path, c.Until, size)
		return c.fail("If you insist, please delete all files after this file according to the manifest file and delete the corresponding records in manifest file manually. Then re-run clusternode check-aof.")
	}
	if err := cut(l.path, size); err != nil {
		return c.fail("Failed to truncate AOF %s to timestamp %d: %v", l.name, c.Until, err)
	}
	c.say("Successfully truncated AOF %s to timestamp %d", l.name, c.Until)
	return true
}

// cut makes a file shorter, also on the disk.
func cut(path string, size int64) error {
	f, err := os.OpenFile(path, os.O_WRONLY, 0)
	if err != nil {
		return err
	}
	return errors.Join(f.Truncate(size), f.Sync(), f.Close())
}
