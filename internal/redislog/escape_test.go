package redislog

import (
	"bytes"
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
