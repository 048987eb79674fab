package aof

import (
	"fmt"
	"io"
	"strconv"
	"strings"
)

// The manifest has two kinds of checksums, as pairs of words that Redis and earlier releases skip and do not write back:
//
//	file appendonly.aof.1.base.rdb seq 1 type b prefix 89:5d1c07aa checksum 000000d3c1f0e2b4
//	file appendonly.aof.1.incr.aof seq 1 type i prefix 4096:9a3e11f0
//
// "checksum" covers the manifest. "prefix" covers the first bytes of a file: all of a base, and what an increment had
// when the node last started. Seals cover the rest. The prefix includes what has no valid seals: the last writes before
// a crash, the writes of another server, and edits that the node has loaded.

const (
	checksumLabel = " checksum "
	prefixWord    = "prefix"
	editedWord    = "edited"

	// rdbTrailer is the length of the checksum at the end of an RDB file.
	rdbTrailer = 8
)

// prefix is the length and the CRC-32C of the beginning of a file.
type prefix struct {
	size int64
	sum  uint32
}

// acceptedEdit replaces the prefix of a file that is loaded whatever its seals say.
var acceptedEdit = prefix{size: -1}

func (p prefix) String() string {
	if p == acceptedEdit {
		return editedWord
	}
	return fmt.Sprintf("%d:%08x", p.size, p.sum)
}

func parsePrefix(text string) (p prefix, ok bool) {
	if text == editedWord {
		return acceptedEdit, true
	}
	before, after, _ := strings.Cut(text, ":")
	size, sizeErr := strconv.ParseUint(before, 10, 63)
	sum, sumErr := strconv.ParseUint(after, 16, 32)
	return prefix{int64(size), uint32(sum)}, sizeErr == nil && sumErr == nil
}

func (f File) isRDB() bool { return strings.HasSuffix(f.Name, baseRDBSuffix) }

// readPrefix computes the prefix of size bytes. An RDB file has its own checksum, which is enough to identify it.
func readPrefix(file File, f io.ReaderAt, size int64) (prefix, error) {
	from := int64(0)
	if file.isRDB() {
		from = max(size-rdbTrailer, 0)
	}
	sum, err := checksum(f, from, size)
	return prefix{size, sum}, err
}

// recordPrefixes makes the next manifest cover all of the loaded files.
func (l *Log) recordPrefixes() error {
	for _, file := range l.m.Files() {
		size, err := l.fs.Size(l.Path(file))
		if err != nil {
			return err
		}
		if p, ok := l.prefixes[file.Name]; ok && p.size == size {
			continue
		}
		f, err := l.fs.Open(l.Path(file))
		if err != nil {
			return err
		}
		p, err := readPrefix(file, f, size)
		f.Close()
		if err != nil {
			return err
		}
		l.prefixes[file.Name] = p
	}
	return nil
}

// AcceptEdit makes Verify report a file as edited instead of damaged. It returns the new text of the manifest, whose
// file name is name.
func (m *Manifest) AcceptEdit(file File, name string) []byte {
	m.setPrefix(file, acceptedEdit)
	return m.text(strings.TrimSuffix(name, manifestSuffix) + ".")
}

func (m *Manifest) setPrefix(file File, p prefix) {
	if m.prefixes == nil {
		m.prefixes = map[string]prefix{}
	}
	m.prefixes[file.Name] = p
}
