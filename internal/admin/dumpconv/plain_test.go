package dumpconv

import (
	"bytes"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/rdb"
)

func FuzzPlainString(f *testing.F) {
	const footer = "\x0b\x00checksum"
	for _, head := range []string{"\x00\x00", "\x00\x02ab", "\x00\x40\x02ab", "\x00\x80\x00\x00\x00\x02ab"} {
		_, ok := PlainString([]byte(head + footer))
		require.True(f, ok, head)
		f.Add([]byte(head))
	}
	f.Add([]byte("\x00\xc0\x05"))
	f.Fuzz(func(t *testing.T, head []byte) {
		payload := append(bytes.Clone(head), footer...)
		value, ok := PlainString(payload)
		if !ok {
			return
		}
		file := rdb.NewFileReader(bytes.NewReader(bytes.Join([][]byte{[]byte("REDIS0011\x00\x01k"), head[1:], []byte("\xff\x00\x00\x00\x00\x00\x00\x00\x00")}, nil)))
		_, err := file.Next()
		require.NoError(t, err)
		if want, buffered := file.PlainString(); buffered {
			require.Equal(t, want, value)
		}
	})
}
