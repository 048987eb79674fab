package aof

import (
	"bytes"
	"fmt"
	"strconv"
	"strings"

	"clusternode/config"
	"clusternode/internal/datasafety/damage"
	"clusternode/internal/encoding/filesum"
	"clusternode/internal/encoding/textfile"
	"clusternode/resp"
)

// Kind says what a file of the manifest is.
type Kind byte

// The kinds, as they are written.
const (
	KindBase    Kind = 'b'
	KindIncr    Kind = 'i'
	KindHistory Kind = 'h' // not needed any more; removed when there is time
)

// File is one file of the manifest. Its name is relative to the folder.
type File struct {
	Name string
	Seq  int64
	Kind Kind
}

// Seals says what is known of the seals in the last increment. The manifest holds it in
// the entry of the marker (marker.go), which servers that write no seals remove.
type Seals struct {
	// Secret is what all seals of this log have in common, and nobody who can only write
	// values knows; 0: there are none.
	Secret uint64
	// From is where the node began to write. What comes before was on the disk then.
	From int64
}

// Manifest lists the files that make up the data, in the order in which they are
// loaded, and those that can go.
type Manifest struct {
	Seals   Seals
	Base    *File // nil: there is none
	Incrs   []File
	History []File

	prefixes map[string]prefix // by file name; see prefix.go
	edited   bool              // the text had prefixes, but no matching checksum
}

const (
	manifestSuffix = ".manifest"
	baseRDBSuffix  = ".base.rdb"
	baseAOFSuffix  = ".base.aof"
	incrSuffix     = ".incr.aof"

	// maxManifest bounds the file: Redis keeps at most some dozen increments.
	maxManifest = 1 << 20
	// maxManifestLine is Redis' own bound.
	maxManifestLine = 1024
)

// ManifestName is the name of the manifest for appendfilename.
func ManifestName(filename string) string { return filename + manifestSuffix }

// ParseManifest reads a manifest. Errors name the line.
func ParseManifest(text []byte) (*Manifest, error) {
	text, err := textfile.Decode(text)
	if err != nil {
		return nil, &manifestError{err: err}
	}
	verified := filesum.Verify(bytes.ReplaceAll(text, []byte("\r\n"), []byte("\n")), checksumLabel)
	if err := verified.Err(); err != nil {
		err = fmt.Errorf("%w. Restore the manifest, or correct it and delete the word 'checksum' and its value", err)
		return nil, damage.Data.Mark(&manifestError{err: err})
	}
	m := new(Manifest)
	if len(bytes.TrimSpace(text)) == 0 {
		return nil, &manifestError{err: errEmptyManifest}
	}
	lastIncr := int64(0)
	for n, rest := 1, text; len(rest) > 0; n++ {
		line, after, whole := bytes.Cut(rest, []byte{'\n'})
		if !whole {
			return nil, &manifestError{line: n, err: errNoNewline}
		}
		rest = after
		if len(line) > 0 && line[0] == '#' {
			if words, ok := strings.CutPrefix(string(line), legacyComment); ok {
				m.Seals = parseLegacySeals(words)
			}
			continue
		}
		if len(line) >= maxManifestLine {
			return nil, &manifestError{line: n, err: errLongLine}
		}
		f, err := m.parseLine(line)
		if err == nil {
			err = m.add(f, &lastIncr)
		}
		if err != nil {
			return nil, &manifestError{line: n, text: string(line), err: err}
		}
	}
	m.takeMarker()
	m.edited = m.prefixes != nil && verified.State != filesum.Intact
	return m, nil
}

// parseLine reads "file NAME seq N type T", with pairs that are not known passed over. It records the file's prefix.
func (m *Manifest) parseLine(line []byte) (f File, err error) {
	words, ok := resp.SplitWords(line, nil)
	if !ok || len(words) < 6 || len(words)%2 != 0 {
		return f, errFormat
	}
	for i := 0; i < len(words); i += 2 {
		value := string(words[i+1])
		switch strings.ToLower(string(words[i])) {
		case "file":
			if strings.ContainsRune(value, '/') || value == "." || value == ".." {
				return f, errPath
			}
			f.Name = value
		case "seq":
			if f.Seq, err = strconv.ParseInt(value, 10, 64); err != nil {
				return f, fmt.Errorf("invalid sequence number %q", value)
			}
		case prefixWord:
			if p, ok := parsePrefix(value); ok {
				m.setPrefix(f, p)
			}
		case "type":
			if len(value) == 1 {
				f.Kind = Kind(value[0])
			}
		}
	}
	if f.Name == "" || f.Seq <= 0 || f.Kind == 0 {
		return f, errFormat
	}
	return f, nil
}

// add takes a file in, in the order of the lines.
func (m *Manifest) add(f File, lastIncr *int64) error {
	switch f.Kind {
	case KindBase:
		if m.Base != nil {
			return errTwoBases
		}
		m.Base = &f
	case KindIncr:
		if f.Seq <= *lastIncr {
			return errSequence
		}
		*lastIncr = f.Seq
		m.Incrs = append(m.Incrs, f)
	case KindHistory:
		if f.Name == legacyMarker {
			return nil
		}
		m.History = append(m.History, f)
	default:
		return fmt.Errorf("%w %q", errKind, string(f.Kind))
	}
	return nil
}

// Text is the manifest as it is written.
func (m *Manifest) Text() []byte { return m.text("") }

// text is Text with a prefix for the name of the marker.
func (m *Manifest) text(markerPrefix string) []byte {
	var b []byte
	if m.Base != nil {
		b = m.appendLine(b, *m.Base)
	}
	if m.Seals.Secret != 0 {
		b = m.appendLine(b, m.Seals.marker(markerPrefix))
	}
	for _, list := range [][]File{m.History, m.Incrs} {
		for i := range list {
			b = m.appendLine(b, list[i])
		}
	}
	if len(b) == 0 {
		return []byte("# no files\n") // an empty file counts as damaged, for Redis as well
	}
	return filesum.Fill(b, checksumLabel)
}

// appendLine appends the line of a file. The first line with a prefix also gets the space for the manifest's checksum.
func (m *Manifest) appendLine(b []byte, f File) []byte {
	name := f.Name
	if strings.ContainsFunc(name, func(r rune) bool { return r <= ' ' || r > '~' || r == '"' || r == '\\' || r == '\'' }) {
		name = strings.ReplaceAll(config.Quote(name), checksumLabel, `\x20`+checksumLabel[1:]) // not to be taken for the label
	}
	b = fmt.Appendf(b, "file %s seq %d type %c", name, f.Seq, f.Kind)
	if p, ok := m.prefixes[f.Name]; ok && f.Kind != KindHistory {
		b = fmt.Appendf(b, " %s %v", prefixWord, p)
		if !bytes.Contains(b, []byte(checksumLabel+filesum.Blank)) {
			b = append(b, checksumLabel+filesum.Blank...)
		}
	}
	return append(b, '\n')
}

// Files are those that are loaded, in their order.
func (m *Manifest) Files() []File {
	var list []File
	if m.Base != nil {
		list = append(list, *m.Base)
	}
	return append(list, m.Incrs...)
}

// nextIncr and nextBase are the sequence numbers that come next.
func (m *Manifest) nextIncr() int64 {
	n := int64(1)
	if len(m.Incrs) > 0 {
		n = m.Incrs[len(m.Incrs)-1].Seq + 1
	}
	return n
}

func (m *Manifest) nextBase() int64 {
	if m.Base == nil {
		return 1
	}
	return m.Base.Seq + 1
}
