package resp

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func FuzzPeekArgument(f *testing.F) {
	for _, seed := range []string{"key", "*1\r\n$4\r\nPING\r\n", "*2\r\n$999\r\n", "*2\r\n$-1\r\n$", strings.Repeat("k", 999)} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		require.Contains(t, string(data), string(PeekArgument(data[:len(data):len(data)])))
		request := fmt.Appendf(nil, "*2\r\n$3\r\nGET\r\n$%d\r\n%s", len(data), data)
		if len(data) < 1000 {
			require.Equal(t, string(data), string(PeekArgument(request)))
		}
		for n := range request {
			require.Nil(t, PeekArgument(request[:n]))
		}
	})
}
