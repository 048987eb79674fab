package filecheck

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"clusternode/aof"
	"clusternode/internal/encoding/safetext"
	"clusternode/internal/encoding/textfile"
)

// AOFOptions say whether [AOF] may truncate the last file.
type AOFOptions struct {
	Fix     bool        // truncate at the first error
	Confirm func() bool // asked before Fix truncates, at most once
	Until   int64       // remove the writes after this Unix time in seconds, unless it is 0

	AcceptEdits bool // record in the manifest that checksum mismatches are edits
}

// AOF validates an append-only file, or all files of a manifest or of a directory's AOF, and reports whether they are
// valid or were repaired. It passes each line of its report to report.
func AOF(path string, o AOFOptions, report func(line string)) (valid bool) {
	path, ok := locateAOF(path, report)
	return ok && (&logCheck{o, report}).run(path)
}

// logCheck checks an append-only file. Its words are those of redis-check-aof. Its
// methods report whether all is good now; if not, they have said why.
type logCheck struct {
	AOFOptions
	report func(line string)
}

func (c *logCheck) say(format string, args ...any) {
	c.report(safetext.Line(fmt.Sprintf(format, args...)))
}

// fail says why something is not good.
func (c *logCheck) fail(format string, args ...any) (good bool) {
	c.say(format, args...)
	return false
}

// maxManifest is more than a manifest has.
const maxManifest = 1 << 20

// run checks what is at a path.
func (c *logCheck) run(path string) (good bool) {
	f, ok := c.open(path)
	if !ok {
		return false
	}
	text, err := io.ReadAll(io.LimitReader(f, maxManifest))
	f.Close()
	switch {
	case err != nil:
		return c.fail("Cannot read file: %s", path)
	case filepath.Ext(path) == ".manifest" || isManifest(text): // --fix would empty a damaged manifest
		return c.manifest(path, text)
	}
	c.say("Start checking Old-Style AOF")
	listed := findListing(path)
	if c.AcceptEdits && listed.manifest == nil {
		return c.fail("--accept-edits needs the manifest that lists %s", path)
	}
	return c.file(logFile{path: path, name: path, last: true, listing: listed})
}

func (c *logCheck) open(path string) (f *os.File, ok bool) {
	f, err := os.Open(path)
	if err == nil {
		return f, true
	}
	if why := (*fs.PathError)(nil); errors.As(err, &why) {
		err = why.Err
	}
	return nil, c.fail("Cannot open file %s: %v", path, err)
}

// isManifest reports whether the first line that is no remark is about a file.
func isManifest(text []byte) bool {
	if decoded, err := textfile.Decode(text); err == nil {
		text = decoded
	}
	for line := range bytes.Lines(text) {
		if line[0] != '#' {
			return bytes.HasPrefix(line, []byte("file"))
		}
	}
	return false
}

// manifest checks all files of a manifest.
func (c *logCheck) manifest(path string, text []byte) (good bool) {
	c.say("Start checking Multi Part AOF")
	m, err := aof.ParseManifest(text)
	if err != nil {
		c.say("%s: %v", path, err)
		for _, line := range aof.RedisLog(err) {
			c.say("%s", line)
		}
		return false
	}
	dir := filepath.Dir(path)
	if m.Base != nil && !c.file(logFile{filepath.Join(dir, m.Base.Name), m.Base.Name, "BASE ", len(m.Incrs) == 0, listing{m, path, *m.Base}}) {
		return false
	}
	if len(m.Incrs) > 0 {
		c.say("Start to check INCR files.")
	}
	for i, f := range m.Incrs {
		if !c.file(logFile{filepath.Join(dir, f.Name), f.Name, "INCR ", i == len(m.Incrs)-1, listing{m, path, f}}) {
			return false
		}
	}
	c.say("All AOF files and manifest are valid")
	return true
}
