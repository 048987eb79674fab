package redislog

import (
	"bytes"
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestOutsideText(t *testing.T) {
	for text, want := range map[string]string{
		"a\r\n1:M * forged\x1b[2J\xff":                                 `a\r\n1:M * forged\x1b[2J\xff`,
		"-ERR unknown command 'AUTH', with args beginning with: 'pw' ": "-ERR unknown command 'AUTH', with args beginning with: (redacted)",
		strings.Repeat("k", 1<<20):                                     strings.Repeat("k", maxMessage) + "...",
	} {
		var b bytes.Buffer
		fixed(Options{Out: &b}).Notice("%s", text)
		require.Equal(t, "7121:C 04 Nov 2026 07:08:09.012 * "+want+"\n", b.String())
	}
}

func TestHideUserData(t *testing.T) {
	line := func(hide bool) string {
		var b bytes.Buffer
		l := fixed(Options{Out: &b})
		l.HideUserData(hide)
		l.Notice("'%s' in DB %d: %v from id=1 name=n lib-name=l user=u resp=2", UserData("k"), 3, fmt.Errorf("key %q: bad field %q", `a" \`, "f"))
		_, text, _ := strings.Cut(b.String(), " * ")
		return text
	}
	require.Equal(t, `'k' in DB 3: key "a\" \\": bad field "f" from id=1 name=n lib-name=l user=u resp=2`+"\n", line(false))
	require.Equal(t, "'(redacted)' in DB 3: key (redacted): bad field (redacted) from id=1 name=(redacted) lib-name=l user=(redacted) resp=2\n", line(true))
}
