package textfile

import (
	"bytes"
	"encoding/binary"
	"strings"
	"testing"
	"unicode/utf16"
	"unicode/utf8"

	"github.com/stretchr/testify/require"
)

func toUTF16(text string, order binary.AppendByteOrder) string {
	var b []byte
	for _, unit := range utf16.Encode([]rune(text)) {
		b = order.AppendUint16(b, unit)
	}
	return string(b)
}

func TestDecode(t *testing.T) {
	const text = "# café 🔑\r\nport 1\r\n"
	for name, c := range map[string]struct{ file, want string }{
		"empty":                  {"", ""},
		"UTF-8":                  {text, text},
		"UTF-8 with a mark":      {bom + text, text},
		"only a mark":            {bom, ""},
		"concatenated files":     {bom + text + bom + bom + text, text + text},
		"mark inside a value":    {"a b" + bom, "a b" + bom},
		"UTF-16LE":               {toUTF16(bom+text, binary.LittleEndian), text},
		"UTF-16BE":               {toUTF16(bom+text, binary.BigEndian), text},
		"Latin-1":                {"a caf\xe9\n", "a caf\xe9\n"},
		"carriage returns":       {"# a\rport 1\r", "# a\nport 1\n"},
		"carriage return inside": {"a \"b\rc\"\n", "a \"b\rc\"\n"},
		"trailing NULs":          {"a b\n\x00\x00\x00\x00\x00\x00\x00\x00", "a b\n\x00\x00\x00\x00\x00\x00\x00\x00"},
	} {
		got, err := Decode([]byte(c.file))
		require.NoError(t, err, name)
		require.Equal(t, c.want, string(got), name)
	}
}

func TestDecodeRefuses(t *testing.T) {
	for name, c := range map[string]struct {
		file string
		want error
	}{
		"UTF-32LE":             {"\xff\xfe\x00\x00a\x00\x00\x00", errUTF32},
		"UTF-32BE":             {"\x00\x00\xfe\xff\x00\x00\x00a", errUTF32},
		"odd length":           {"\xff\xfea\x00b", errBadUTF16},
		"surrogate at the end": {"\xff\xfe\x3d\xd8", errBadUTF16},
		"unpaired surrogate":   {"\xff\xfe\x3d\xd8a\x00", errBadUTF16},
		"unmarked UTF-16LE":    {toUTF16("hz 1", binary.LittleEndian), errUnmarked},
		"unmarked UTF-16BE":    {toUTF16("hz 1", binary.BigEndian), errUnmarked},
		"unmarked UTF-32":      {"h\x00\x00\x00z\x00\x00\x00 \x00\x00\x001\x00\x00\x00", errUnmarked},
		"appended UTF-16":      {"port 1\n" + toUTF16("# a\r\nhz 1\r\n", binary.LittleEndian), errUnmarked},
	} {
		_, err := Decode([]byte(c.file))
		require.ErrorIs(t, err, c.want, name)
	}
}

func FuzzDecode(f *testing.F) {
	for _, seed := range []string{"port 1\n", bom + "é🔑\r", "\xff\xfe\x3d\xd8", "a\x00b\x00c\x00d\x00"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		file := []byte(text)
		want, err := Decode(file)
		require.Equal(t, text, string(file))
		if err != nil || !utf8.ValidString(text) || strings.HasPrefix(text, "\x00") {
			return // A leading NUL turns the mark of UTF-16LE into that of UTF-32LE.
		}
		for _, other := range []string{bom + text, toUTF16(bom+text, binary.LittleEndian), toUTF16(bom+text, binary.BigEndian)} {
			got, err := Decode([]byte(other))
			if err != nil {
				require.Contains(t, text, "\x00")
				continue
			}
			require.True(t, bytes.Equal(want, got), "%q", other)
		}
	})
}
