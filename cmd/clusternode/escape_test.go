package main

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestCheckersEscapeFileContents(t *testing.T) {
	const text, escaped = "\x1b[2J\n\xff", `\x1b[2J\n\xff`
	path := filepath.Join(t.TempDir(), "file")
	var out bytes.Buffer

	// An auxiliary field, and a key whose value is missing.
	require.NoError(t, os.WriteFile(path, []byte("REDIS0011\xfa\x01a\x06"+text+"\x00\x06"+text), 0o600))
	require.Equal(t, 1, runCheckRDB([]string{path}, &out, &out))
	require.Equal(t, 2, strings.Count(out.String(), escaped), out.String())

	require.NoError(t, os.WriteFile(path, []byte("*1\r\n"+text+"\r\n"), 0o600))
	require.Equal(t, 1, runCheckAOF([]string{path}, strings.NewReader(""), &out, &out))
	require.NotContains(t, out.String(), "\x1b")
}

func TestTitleWithoutPasswords(t *testing.T) {
	for line, want := range map[string]string{
		"cluster watch 7000":                         "",
		"cluster watch 7000 -a pw":                   "cluster watch 7000 -a (redacted)",
		"cluster watch redis://u:secret@db":          "cluster watch redis://(redacted)",
		"cluster sync 7000 --from=rediss://pw@db":    "cluster sync 7000 --from=rediss://(redacted)",
		"local --user app on >pw":                    "local --user app on (redacted)",
		"cluster import --from-pass=pw 7000":         "cluster import --from-pass (redacted)",
		"cluster call 7000 CONFIG SET masterauth pw": "cluster call 7000 CONFIG SET masterauth (redacted)",
	} {
		title, secret := titleWithoutPasswords(strings.Fields(line))
		require.Equal(t, want, title)
		require.Equal(t, want != "", secret)
	}
}
