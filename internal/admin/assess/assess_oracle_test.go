//go:build oracle

package assess

import (
	"cmp"
	"os"
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testserver"
)

// TestEstimateOfReferenceServers gives the results in bench/measurements.md with KEYS=1000000.
func TestEstimateOfReferenceServers(t *testing.T) {
	keys, err := strconv.Atoi(cmp.Or(os.Getenv("KEYS"), "20000"))
	require.NoError(t, err)
	for _, name := range []string{"redis72", "redis88", "valkey91"} {
		bin, err := testserver.Oracle(name)
		require.NoError(t, err)
		for _, set := range dataSets {
			if set.ours && name != "redis88" {
				continue
			}
			t.Run(name+"/"+set.name, func(t *testing.T) {
				t.Parallel()
				if set.ours {
					checkEstimates(t, startOurs(t), set, keys)
					return
				}
				checkEstimates(t, testserver.Start(t, bin, testserver.Options{}), set, keys)
			})
		}
	}
}

func TestReferenceServers(t *testing.T) {
	for _, name := range []string{"redis72", "redis88", "valkey91"} {
		t.Run(name, func(t *testing.T) {
			bin, err := testserver.Oracle(name)
			require.NoError(t, err)
			source := testserver.Start(t, bin, testserver.Options{Args: []string{"--enable-debug-command", "yes"}})
			checkManagedServices(t, source)
			checkMonitor(t, source)
		})
	}
}
