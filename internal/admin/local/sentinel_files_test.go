package local

import (
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"
)

func primaryLines(p localPrimary) string {
	return fmt.Sprintf("sentinel monitor mymaster 127.0.0.1 %d 2\nsentinel config-epoch mymaster %d\n", p.port, p.epoch)
}

// TestLastPrimary: sentinels that were stopped before a failover have an outdated primary.
func TestLastPrimary(t *testing.T) {
	o := localOptions{dir: t.TempDir(), port: 7000, primaries: 1, replicas: 2}
	for i, p := range []localPrimary{{7000, 0}, {7002, 10}, {7001, 9}} {
		dir := filepath.Join(o.dir, strconv.Itoa(26379+i))
		require.NoError(t, os.Mkdir(dir, 0o700))
		require.NoError(t, os.WriteFile(filepath.Join(dir, sentinelFile), []byte(primaryLines(p)+"sentinel config-epoch other 99\n"), 0o600))
	}
	p, err := lastPrimary(o)
	require.NoError(t, err)
	require.Equal(t, localPrimary{7002, 10}, p)
}

func FuzzParsePrimary(f *testing.F) {
	f.Add(primaryLines(localPrimary{7000, 3}))
	f.Fuzz(func(t *testing.T, text string) {
		if p, err := parsePrimary(text); err == nil {
			again, err := parsePrimary(primaryLines(p))
			require.NoError(t, err)
			require.Equal(t, p, again)
		}
	})
}
