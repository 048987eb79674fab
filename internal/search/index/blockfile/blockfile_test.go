package blockfile

import (
	"bytes"
	"testing"

	"github.com/stretchr/testify/require"
)

// FuzzChanges checks that a reader returns the written blocks until it fails.
func FuzzChanges(f *testing.F) {
	f.Add([]byte("one,,three"), uint(0), []byte{})
	f.Add([]byte("one,,three"), uint(20), []byte{0xff})
	f.Fuzz(func(t *testing.T, text []byte, at uint, change []byte) {
		var file bytes.Buffer
		blocks, w := bytes.Split(text, []byte(",")), NewWriter(&file)
		for _, block := range blocks {
			w.Write(block)
		}
		require.NoError(t, w.Err())
		changed := bytes.Clone(file.Bytes())
		copy(changed[at%uint(len(changed)):], change)
		r := NewReader(bytes.NewReader(changed))
		for _, block := range blocks {
			if got := r.Bytes(len(text)); r.Err() == nil {
				require.Equal(t, string(block), string(got))
			}
		}
		require.Equal(t, bytes.Equal(changed, file.Bytes()), r.Err() == nil)
	})
}
