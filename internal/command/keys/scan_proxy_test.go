package keys

import (
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"
)

func FuzzProxyCursor(f *testing.F) {
	for _, seed := range []string{"0", "", "-1", "x", "9007199254740991", "9007199254740992", "1814194185830403"} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, text []byte) {
		p, ok := parseProxyCursor(text)
		if !ok {
			return
		}
		require.NotZero(t, p.number())
		require.Less(t, p.number(), uint64(1)<<53)
		again, _ := parseProxyCursor(strconv.AppendUint(nil, p.number(), 10))
		require.Equal(t, p, again)
	})
}
