package rdb

import (
	"bytes"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
)

// redisFunctionDump was recorded from Redis 7.2. The second library is compressed.
const redisFunctionDump = "\xf5@A#!lua name=a\nredis.register_function('f',function() return 1 end)" +
	"\xf5\xc3@N@v\x1f#!lua name=c\nredis.register_func\x08tion('x',\xe0\x00\x0c\r) return 1 end@\r\xe0\x0e4\x00X\xe0\x0b4\x002 4\x01d)\x0b\x00\xe4{O\xb5L\xe4\xf4x"

func TestReadFunctions(t *testing.T) {
	libraries, err := ReadFunctions([]byte(redisFunctionDump), false)
	require.NoError(t, err)
	require.Equal(t, [][]byte{
		[]byte("#!lua name=a\nredis.register_function('f',function() return 1 end)"),
		[]byte("#!lua name=c\nredis.register_function('x',function() return 1 end) redis.register_function('X',function() return 2 end)"),
	}, libraries)

	const tail = "\x0b\x00checksum"
	_, err = ReadFunctions([]byte(tail), false)
	require.ErrorIs(t, err, ErrPayload)
	_, err = ReadFunctions([]byte("\x00\x01a"+tail), true)
	require.ErrorIs(t, err, ErrNotFunction)
	_, err = ReadFunctions([]byte("\xf6"+tail), true)
	require.ErrorIs(t, err, ErrPreReleaseFunction)
	_, err = ReadFunctions([]byte("\xf5\x05ab"+tail), true)
	require.Error(t, err)
}

func FuzzReadFunctions(f *testing.F) {
	f.Add([]byte(redisFunctionDump))
	f.Add(AppendFunctions(nil, [][]byte{[]byte("12345"), nil}, Options{Old: true}))
	f.Fuzz(func(t *testing.T, payload []byte) {
		libraries, err := ReadFunctions(payload, true)
		if err != nil {
			return
		}
		again, err := ReadFunctions(AppendFunctions(nil, libraries, Options{Compress: true}), false)
		require.NoError(t, err)
		require.True(t, slices.EqualFunc(libraries, again, bytes.Equal))
	})
}
