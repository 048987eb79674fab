package scratch

import (
	"bytes"
	"io"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/iotest"

	"github.com/stretchr/testify/require"
)

func TestReadAheadKeepsTheContent(t *testing.T) {
	content := make([]byte, 2*bufferStep+7)
	rand.NewChaCha8([32]byte{}).Read(content)
	for name, c := range map[string]struct{ mode, room, unread int }{
		"fits":        {os.O_RDWR, 9, 0},
		"partly fits": {os.O_RDWR, 2, 7},
		"no room":     {os.O_RDWR, 0, len(content)},
		"write fails": {os.O_RDONLY, 9, bufferStep + 7},
	} {
		t.Run(name, func(t *testing.T) {
			file, err := os.OpenFile(filepath.Join(t.TempDir(), "buffer"), os.O_CREATE|c.mode, 0o600)
			require.NoError(t, err)
			defer file.Close()
			from := bytes.NewReader(content)
			buffered, err := readAhead(from, file, func() bool {
				c.room--
				return c.room >= 0
			})
			require.NoError(t, err)
			require.Equal(t, c.unread, from.Len())
			got, err := io.ReadAll(buffered)
			require.NoError(t, err)
			require.True(t, bytes.Equal(content, got))
		})
	}
}

func TestBufferReportsTruncation(t *testing.T) {
	for _, dir := range []string{t.TempDir(), filepath.Join(t.TempDir(), "missing")} {
		t.Setenv("TMPDIR", dir)
		truncated := io.MultiReader(strings.NewReader("REDIS"), iotest.ErrReader(io.ErrUnexpectedEOF))
		err := Buffer(truncated, func(r io.Reader) error {
			_, err := io.ReadAll(r)
			return err
		})
		require.ErrorIs(t, err, io.ErrUnexpectedEOF)
	}
}
