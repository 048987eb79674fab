package textfile

import (
	"bytes"
	"encoding/binary"
	"errors"
	"unicode/utf16"
	"unicode/utf8"
)

const bom = "\ufeff"

var (
	errUTF32    = errors.New("the file is encoded in UTF-32: save it as UTF-8")
	errBadUTF16 = errors.New("the file starts with a UTF-16 byte order mark, but is not valid UTF-16: save it as UTF-8")
	errUnmarked = errors.New("the file contains UTF-16 or UTF-32 text without a byte order mark: save it as UTF-8")
)

// Decode returns the content of a text file without byte order marks. It
// converts UTF-16 that has a byte order mark to UTF-8, and the line endings of
// a file that has only carriage returns to line feeds. It does not modify file.
func Decode(file []byte) (text []byte, err error) {
	switch {
	case hasPrefix(file, "\xff\xfe\x00\x00"), hasPrefix(file, "\x00\x00\xfe\xff"):
		err = errUTF32
	case hasPrefix(file, "\xff\xfe"):
		text, err = fromUTF16(file, binary.LittleEndian)
	case hasPrefix(file, "\xfe\xff"):
		text, err = fromUTF16(file, binary.BigEndian)
	default:
		text = file
	}
	if err != nil {
		return nil, err
	}
	if hasWideText(text) {
		return nil, errUnmarked
	}
	if bytes.IndexByte(text, '\n') < 0 {
		text = bytes.ReplaceAll(text, []byte("\r"), []byte("\n"))
	}
	// Concatenated files have a mark at the start of each part.
	out := make([]byte, 0, len(text))
	for line := range bytes.Lines(text) {
		for hasPrefix(line, bom) {
			line = line[len(bom):]
		}
		out = append(out, line...)
	}
	return out, nil
}

func hasPrefix(text []byte, prefix string) bool { return bytes.HasPrefix(text, []byte(prefix)) }

// fromUTF16 converts UTF-16 to UTF-8. Unlike utf16.Decode, it does not replace
// invalid code units, which would silently change a password or a path.
func fromUTF16(file []byte, order binary.ByteOrder) ([]byte, error) {
	if len(file)%2 != 0 {
		return nil, errBadUTF16
	}
	text := make([]byte, 0, len(file)/2)
	for i := 0; i < len(file); i += 2 {
		r := rune(order.Uint16(file[i:]))
		if utf16.IsSurrogate(r) {
			if i += 2; i == len(file) {
				return nil, errBadUTF16
			}
			if r = utf16.DecodeRune(r, rune(order.Uint16(file[i:]))); r == utf8.RuneError {
				return nil, errBadUTF16
			}
		}
		text = utf8.AppendRune(text, r)
	}
	return text, nil
}

// hasWideText reports whether text has four ASCII characters in a row that are
// each padded to two or four bytes. It searches the whole text because
// PowerShell's >> appends UTF-16 to a file of any encoding. A NUL ends a line of
// redis.conf, so such lines would otherwise be skipped without an error.
func hasWideText(text []byte) bool {
	const enough = 4
	run, last := 0, 0
	for i, c := range text {
		if c == 0 {
			continue
		}
		if gap := i - last; c < utf8.RuneSelf && (gap == 2 || gap == 4) {
			run++
		} else {
			run = 1
		}
		if run == enough {
			return true
		}
		last = i
	}
	return false
}
