package memusage

import (
	"bufio"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/resp"
)

func TestPartsAddUp(t *testing.T) {
	const mib = 1 << 20
	info := "used_memory:104857600\nused_memory_dataset:83886080\nmem_clients_normal:1048576\nmem_replication_backlog:2097152\nmem_aof_buffer:1048576\n"
	for name, c := range map[string]struct {
		allocator string
		keys      float64
		want      parts
	}{
		"measured":          {"arena", 80 * mib, parts{PartKeys: 80 * mib, PartOverhead: 12 * mib}},
		"Redis":             {"jemalloc", 80 * mib, parts{PartKeys: 80 * mib, PartAOF: mib, PartOverhead: 11 * mib}},
		"missed large keys": {"arena", 30 * mib, parts{PartKeys: 30 * mib, PartUnattributed: 50 * mib, PartOverhead: 12 * mib}},
		"too high":          {"arena", 200 * mib, parts{PartKeys: 92 * mib}},
	} {
		s := survey{info: info + "mem_allocator:" + c.allocator, indexBytes: 5 * mib, totals: map[class]amount{{}: {10, c.keys}}}
		c.want[PartIndexes] = 5 * mib
		c.want[PartClients] = mib
		c.want[PartBacklog] = 2 * mib
		got := s.divide("")
		require.Equal(t, c.want.list(), got.list(), name)
		require.EqualValues(t, 100*mib, got.sum(), name)
		require.InDelta(t, got[PartKeys], s.keyBytes(), 1, name)
	}
}

func TestCalibrationKeepsLargeKeys(t *testing.T) {
	samples := []sample{{standsFor: amount{1, 5000}}, {standsFor: amount{10, 100}}, {standsFor: amount{30, 300}}}
	calibrate(samples, map[class]amount{{}: {81, 5800}})
	require.Equal(t, []sample{{standsFor: amount{1, 5000}}, {standsFor: amount{20, 200}}, {standsFor: amount{60, 600}}}, samples)
}

func FuzzAddStep(f *testing.F) {
	f.Add("*6\r\n+cursor\r\n+0\r\n+totals\r\n*1\r\n*4\r\n+hash\r\n:0\r\n:9\r\n:1\r\n+sample\r\n*1\r\n*6\r\n+hash\r\n:0\r\n:9\r\n+k\r\n:1\r\n+0.5\r\n")
	f.Fuzz(func(t *testing.T, wire string) {
		reply, err := resp.ReadValue(bufio.NewReader(strings.NewReader(wire)), resp.ReplyLimits{MaxBulk: 1 << 10, MaxElems: 1 << 10, MaxDepth: 8})
		if err != nil {
			return
		}
		s := survey{maxLargest: 2, totals: map[class]amount{}}
		s.addStep(0, reply)
		require.LessOrEqual(t, len(s.largest), 2)
		for _, key := range s.samples {
			require.GreaterOrEqual(t, key.standsFor.keys, 1.0)
		}
	})
}
