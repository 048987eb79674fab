package varint

import (
	"encoding/binary"
	"testing"

	"github.com/stretchr/testify/require"
)

// FuzzReader checks that a message is read back, that every prefix of it fails, and that no input causes a panic.
func FuzzReader(f *testing.F) {
	f.Add(uint64(0), "", uint(1))
	f.Add(uint64(300), "\x05text", uint(5))
	f.Add(uint64(1<<64-1), "\xff\xff\xff\xff\xff\xff\xff\xff\xff\x01", uint(25))
	f.Fuzz(func(t *testing.T, n uint64, text string, cut uint) {
		read := func(data []byte, limit uint64) []any {
			r := Reader{Rest: data}
			values := []any{r.Text(), r.Uint(limit), r.Fixed64()}
			if r.Failed {
				require.Empty(t, r.Rest)
				return nil
			}
			return values
		}
		message := binary.LittleEndian.AppendUint64(binary.AppendUvarint(AppendBytes(nil, text), n), n)
		require.Equal(t, []any{text, n, n}, read(message, n))
		require.Nil(t, read(message[:cut%uint(len(message))], n))
		if n > 0 {
			require.Nil(t, read(message, n-1))
		}
		read([]byte(text), n)
	})
}
