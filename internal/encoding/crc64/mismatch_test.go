package crc64

import (
	"bytes"
	"encoding/binary"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestRDBMismatch(t *testing.T) {
	mismatch := func(file []byte) bool {
		got, err := RDBMismatch(bytes.NewReader(file), int64(len(file)))
		require.NoError(t, err)
		return got
	}
	newer := []byte("REDIS0099 a type of the future \xff")
	newer = binary.LittleEndian.AppendUint64(newer, Update(0, newer))
	require.False(t, mismatch(newer))
	require.False(t, mismatch([]byte(unsummedRDB)))
	require.False(t, mismatch([]byte("age-encryption.org/v1 and so on")))
	for offset := range newer {
		damaged := bytes.Clone(newer)
		damaged[offset] ^= 0x55
		require.True(t, mismatch(damaged), offset)
		require.True(t, mismatch(newer[:offset]), offset)
	}
}
