package safetext

import (
	"encoding/json"
	"strings"
	"testing"
	"unicode"
	"unicode/utf8"

	"github.com/stretchr/testify/require"
)

func TestEscape(t *testing.T) {
	const text = "é\\\ufffd,=\r\n\t\x1b[2J\xff\x7f\u009b\u2028\u202e"
	const head, tail = "é\\\ufffd", `\x1b[2J\xff\u007f\u009b\u2028\u202e`
	require.Equal(t, head+`,=\r\n\x09`+tail, Line(text))
	require.Equal(t, head+`,=\r`+"\n\t"+tail, Lines(text))
	require.Equal(t, head+`\x2c\x3d\r\n\x09`+tail, Field(text))
}

func FuzzEscape(f *testing.F) {
	f.Add("a\r\n\x1b\xff\\\x7f\u009b\u202e")
	f.Fuzz(func(t *testing.T, text string) {
		line := Line(text)
		require.True(t, utf8.ValidString(line))
		require.False(t, strings.ContainsFunc(line, unicode.IsControl))
		require.Equal(t, line, Line(line))
		encoded, err := json.Marshal(text)
		require.NoError(t, err)
		require.JSONEq(t, string(encoded), Lines(string(encoded)))
	})
}

func TestHideCredentials(t *testing.T) {
	for message, want := range map[string]string{
		"ERR unknown command 'AUTH', with args beginning with: 'u' 'pw' ":           "ERR unknown command 'AUTH', with args beginning with: (redacted)",
		"ERR unknown command `migrate`, with args beginning with: `AUTH`, `pw`, ":   "ERR unknown command `migrate`, with args beginning with: (redacted)",
		"ERR unknown command 'GTE', with args beginning with: 'k' ":                 "ERR unknown command 'GTE', with args beginning with: 'k' ",
		`"redis://u:p@w@host:1" is not HOST:PORT`:                                   `"redis://(redacted)@host:1" is not HOST:PORT`,
		"ERR unknown command 'ACL', with args beginning with: 'SETUSER' 'u' '>pw' ": "ERR unknown command 'ACL', with args beginning with: (redacted)",
		"127.0.0.1:7000@17000": "127.0.0.1:7000@17000",
	} {
		require.Equal(t, want, HideCredentials(message))
	}
}
