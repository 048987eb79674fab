package client

import (
	"bufio"
	"bytes"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/resp"
)

func TestLongErrorReplyIsCut(t *testing.T) {
	in := bufio.NewReaderSize(strings.NewReader("-"+strings.Repeat("e", 100)+"\r\n:-7\r\n"), 16)
	e, err := ReadElement(in)
	require.NoError(t, err)
	require.Equal(t, Element{Type: '-', Text: bytes.Repeat([]byte("e"), 15)}, e)
	e, err = ReadElement(in)
	require.NoError(t, err)
	require.EqualValues(t, -7, e.N)
}

// FuzzReadElement compares strings and integers with what resp.ReadValue makes of them.
func FuzzReadElement(f *testing.F) {
	for _, seed := range []string{"+OK\r\n", ":12\r\n", "$3\r\nabc\r\n", "$-1\r\n", "$3\r\nabcd\r\n", "*-2\r\n", "\r\n", "$0\r\n\r\n"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, wire string) {
		in := bufio.NewReaderSize(strings.NewReader(wire), len(wire))
		e, err := ReadElement(in)
		text := bytes.NewBuffer(bytes.Clone(e.Text))
		if e.Type == '$' {
			if text.Reset(); e.N >= 0 {
				err = ReadBulk(in, text, e.N)
			}
		}
		if want, bad := resp.ReadValue(bufio.NewReader(strings.NewReader(wire)), resp.DefaultReplyLimits); err == nil && bad == nil && e.Type != '*' {
			require.Equal(t, want.Str, text.String())
		}
	})
}
