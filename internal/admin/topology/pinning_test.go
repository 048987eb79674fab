package topology

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func FuzzDatabaseMap(f *testing.F) {
	for _, seed := range []string{"0=1,2=3", "0=1,0=2", "0=1,2=1", "-1=0", "1", ""} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		var m DatabaseMap
		if m.Add(text) != nil {
			return
		}
		require.NotEmpty(t, m)
		for source, target := range m {
			back, ok := m.Source(target)
			require.True(t, ok && back == source && source >= 0 && target >= 0)
		}
	})
}
