//go:build oracle

package assess

import (
	"cmp"
	"os"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/admin/client"
	"clusternode/internal/testing/testrun"
	"clusternode/internal/testing/testserver"
)

// TestEstimateOfReferenceServers gives the results in bench/measurements.md with KEYS=2000000. Without KEYS, each data
// set is small, and is tried on one server.
func TestEstimateOfReferenceServers(t *testing.T) {
	testrun.Tier3(t)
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
	testrun.Tier3(t)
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

func startRedis(t *testing.T) *testserver.Server {
	bin, err := testserver.Oracle("redis72")
	require.NoError(t, err)
	return testserver.Start(t, bin, testserver.Options{})
}

func TestSourceDoesNotEvict(t *testing.T) {
	source := startRedis(t)
	load(t, source.Addr, func(l *loader) {
		for i := range 60 {
			l.do("HSET h%d body %s n 1", i, strings.Repeat("x", 300_000))
		}
	})
	used := client.InfoNumber(do(t, source, "INFO memory"), "used_memory")
	do(t, source, "CONFIG SET maxmemory-policy allkeys-lru maxmemory "+formatInt(used+2<<20))
	for _, rules := range []string{"", "-memory"} {
		assessAs(t, source, rules, Options{})
		require.Zero(t, client.InfoNumber(do(t, source, "INFO stats"), "evicted_keys"), rules)
	}
}

func TestUnevenCollections(t *testing.T) {
	testrun.Tier3(t)
	for name, c := range map[string]struct {
		command        string
		keys, elements int
		size           func(i int) int
		needsMemory    bool
	}{
		"halves of lists":    {"RPUSH k%d %[3]s", 500, 100, func(i int) int { return 1500 - i/50*1400 }, false},
		"middle of a stream": {"XADD k%d %d-1 f %s", 1, 30_000, func(i int) int { return 300 + i/10_000%2*600 }, false},
		"bursts in a stream": {"XADD k%d * f %[3]s", 1, 30_000, func(i int) int { return 300 + i/10_000%2*600 }, true},
		"one huge element":   {"RPUSH k%d %[3]s", 1, 50_000, func(i int) int { return map[bool]int{true: 8 << 20, false: 500}[i == 25_000] }, true},
		"one huge field":     {"HSET k%d %d %s", 1, 50_000, func(i int) int { return map[bool]int{true: 8 << 20, false: 500}[i == 25_000] }, true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			source := startRedis(t)
			load(t, source.Addr, func(l *loader) {
				for i := range c.keys * c.elements {
					l.do(c.command, i/c.elements, i, strings.Repeat("x", c.size(i%c.elements)))
				}
			})
			want := realMemory(t, source)
			for _, rules := range []string{"", "-memory"} {
				m := assessAs(t, source, rules, Options{}).Memory
				t.Logf("%q: error %+.1f%%, reliable %v", rules, 100*(float64(m.Bytes)/want-1), m.Reliable)
				if !m.Reliable && (c.needsMemory && rules != "" || strings.Contains(c.command, "*")) {
					continue
				}
				require.InEpsilon(t, want, m.Bytes, 0.15)
			}
		})
	}
}

// TestPendingEntries has a stream whose size the source overstates, which must not count as missed elements.
func TestPendingEntries(t *testing.T) {
	source := startRedis(t)
	load(t, source.Addr, func(l *loader) {
		l.collection(4, "jobs", 80_000, 10)
		l.do("XGROUP CREATE jobs workers 0")
		l.do("XREADGROUP GROUP workers one COUNT 30000 STREAMS jobs >")
	})
	require.InEpsilon(t, realMemory(t, source), assessAs(t, source, "", Options{}).Memory.Bytes, 0.15)
}

func TestCompressedLists(t *testing.T) {
	for _, random := range []int{0, 100_000} {
		source := startRedis(t)
		do(t, source, "CONFIG SET list-compress-depth 1")
		load(t, source.Addr, func(l *loader) {
			for i := range 120 {
				l.do("RPUSH k%d %s", i%4, l.text(random)+strings.Repeat("x", 300_000))
			}
		})
		require.InEpsilon(t, realMemory(t, source), float64(assessAs(t, source, "", Options{}).Memory.Bytes), tolerance, random)
	}
}
