package rdb

import (
	"encoding/binary"
	"fmt"
	"io"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/encoding/crc64"
)

func TestPlainString(t *testing.T) {
	const keys = 300
	file := []byte("REDIS0011\x00\x03int\xc0\x07")
	for i := range keys {
		file = fmt.Appendf(file, "\x00\x01k%s%s", []byte{0x40 | byte(i>>8), byte(i)}, strings.Repeat("x", i))
	}
	file = append(file, opEnd)
	r := newFileReader(strings.NewReader(string(binary.LittleEndian.AppendUint64(file, crc64.Update(0, file)))), 1024)
	plain := 0
	for i := -1; i < keys; i++ {
		_, err := r.Next()
		require.NoError(t, err)
		if value, ok := r.PlainString(); ok {
			require.NotEqual(t, -1, i, "an integer is not plain")
			require.Equal(t, strings.Repeat("x", i), string(value))
			plain++
		}
	}
	require.Greater(t, plain, keys/2)
	require.Less(t, plain, keys, "some values cross the end of the buffer")
	_, err := r.Next()
	require.Equal(t, io.EOF, err)
	require.True(t, r.Summed())
}
