package safetext

import (
	"fmt"
	"io"
	"strings"
	"unicode"
	"unicode/utf8"
)

// Line escapes control characters, including line breaks, and invalid UTF-8.
func Line(text string) string { return escape(text, isControl) }

// Lines is like Line but keeps newlines and tabs. The output of encoding/json stays valid and keeps its value.
func Lines(text string) string {
	return escape(text, func(r rune) bool { return r != '\n' && r != '\t' && isControl(r) })
}

// Field is like Line but also escapes the separators of a "name=value,name=value" list.
func Field(text string) string {
	return escape(text, func(r rune) bool { return r == ',' || r == '=' || isControl(r) })
}

// isControl includes the Unicode line and paragraph separators, at which some clients split INFO.
func isControl(r rune) bool {
	return unicode.IsControl(r) || r > unicode.MaxLatin1 && unicode.In(r, unicode.Zl, unicode.Zp, unicode.Bidi_Control)
}

// plain reports whether text is printable ASCII without separators, which nothing escapes.
func plain(text string) bool {
	for i := range len(text) {
		if c := text[i]; c < ' ' || c > '~' || c == ',' || c == '=' {
			return false
		}
	}
	return true
}

func escape(text string, unsafe func(rune) bool) string {
	if plain(text) || utf8.ValidString(text) && !strings.ContainsFunc(text, unsafe) {
		return text
	}
	var b strings.Builder
	for text != "" {
		r, size := utf8.DecodeRuneInString(text)
		invalid := r == utf8.RuneError && size == 1
		switch {
		case !invalid && !unsafe(r):
			b.WriteString(text[:size])
		case r == '\n':
			b.WriteString(`\n`)
		case r == '\r':
			b.WriteString(`\r`)
		case invalid || r < unicode.MaxASCII:
			fmt.Fprintf(&b, `\x%02x`, text[0])
		default: // These may appear unescaped in JSON, which has no \x.
			fmt.Fprintf(&b, `\u%04x`, r)
		}
		text = text[size:]
	}
	return b.String()
}

// NewWriter returns a writer that applies Lines. A character that is split across two writes is escaped as invalid.
func NewWriter(w io.Writer) io.Writer { return writer{w} }

type writer struct{ out io.Writer }

func (w writer) Write(b []byte) (int, error) {
	if _, err := io.WriteString(w.out, Lines(string(b))); err != nil {
		return 0, err
	}
	return len(b), nil
}
