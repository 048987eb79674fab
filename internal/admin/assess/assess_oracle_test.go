//go:build oracle

package assess

import (
	"cmp"
	"os"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testserver"
)

// TestEstimateOfReferenceServers gives the results in bench/measurements.md with KEYS=2000000. Without KEYS, each data
// set is small, and is tried on one server.
func TestEstimateOfReferenceServers(t *testing.T) {
	keys, err := strconv.Atoi(cmp.Or(os.Getenv("KEYS"), "20000"))
	require.NoError(t, err)
	full := os.Getenv("KEYS") != ""
	oracles := []string{"redis88", "redis72", "valkey91"}
	for i, set := range dataSets {
		names := oracles
		switch {
		case set.ours && !full:
			continue
		case set.ours:
			names = []string{"clusternode"}
		case !full:
			names = []string{oracles[i%len(oracles)]}
		}
		for _, name := range names {
			t.Run(name+"/"+set.name, func(t *testing.T) {
				t.Parallel()
				if set.ours {
					checkEstimates(t, startOurs(t), set, keys)
					return
				}
				bin, err := testserver.Oracle(name)
				require.NoError(t, err)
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

// TestHugeElement has values of which MEMORY USAGE and a partial read see either too much or too little.
func TestHugeElement(t *testing.T) {
	bin, err := testserver.Oracle("redis72")
	require.NoError(t, err)
	for _, position := range []int{0, 10_000} {
		source := testserver.Start(t, bin, testserver.Options{})
		load(t, source.Addr, func(l *loader) {
			l.collection(3, "list", position, 500)
			l.do("RPUSH list %s", strings.Repeat("x", 30<<20))
			l.collection(3, "list", 20_000-position, 500)
		})
		want := realMemory(t, source)
		if m := assessAs(t, source, "", Options{}).Memory; m.Reliable {
			require.InEpsilon(t, want, m.Bytes, 0.15, position)
		}
	}
}
