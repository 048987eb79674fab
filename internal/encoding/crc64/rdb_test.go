package crc64

import (
	"bytes"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

const unsummedRDB = "REDIS0011\xff\x00\x00\x00\x00\x00\x00\x00\x00"

func TestCheckRDBEnd(t *testing.T) {
	for rest, want := range map[string]error{
		"":                                nil,
		strings.Repeat("\x00", 20):        nil, // padding
		strings.Repeat("a", 40):           nil, // the end mark of a diskless transfer
		"*1\r\n$7\r\n\xffbinary\r\n":      nil,
		"\x00\x01k\x01v" + "\xffsum....!": ErrEarlyEnd,
	} {
		file := strings.NewReader(unsummedRDB + rest)
		require.Equal(t, want, CheckRDBEnd(file, int64(len(unsummedRDB)), file.Size()), "%q", rest)
	}
}

func FuzzCheckRDBEnd(f *testing.F) {
	f.Add([]byte(unsummedRDB+"\xffsum....!"), uint8(len(unsummedRDB)))
	f.Fuzz(func(t *testing.T, file []byte, end uint8) {
		if err := CheckRDBEnd(bytes.NewReader(file), int64(end), int64(len(file))); err != nil {
			require.Equal(t, ErrEarlyEnd, err)
		}
	})
}
