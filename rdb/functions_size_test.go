package rdb

import (
	"bytes"
	"testing"

	"github.com/stretchr/testify/require"
)

func FuzzFunctionsExceed(f *testing.F) {
	f.Add(AppendFunctions(nil, [][]byte{[]byte("12"), []byte("plain"), bytes.Repeat([]byte("x"), 500)}, Options{Compress: true}))
	f.Fuzz(func(t *testing.T, payload []byte) {
		FunctionsExceed(payload, 100)
		libraries, err := ReadFunctions(payload, true)
		if err != nil {
			return
		}
		size := len(bytes.Join(libraries, nil))
		require.False(t, FunctionsExceed(payload, uint64(size)))
		if withoutIntegers := size - len("-2147483648")*len(libraries); withoutIntegers > 0 {
			require.True(t, FunctionsExceed(payload, uint64(withoutIntegers-1)))
		}
	})
}
