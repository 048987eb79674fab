package meminfo

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/keyspace"
	"clusternode/metrics"
)

const mib = 1 << 20

func healthy() *Usage {
	m := &Usage{Total: 100 * mib, Peak: 100 * mib, RSS: 110 * mib, Startup: 20 * mib, Connections: 2, House: new(keyspace.HouseStats)}
	m.EntryBytes, m.TableBytes, m.HeldBytes = 60*mib, 20*mib, 100*mib
	return m
}

func TestDoctor(t *testing.T) {
	require.Equal(t, doctorHealthy, healthy().Doctor())
	require.Equal(t, doctorTooSmall, new(Usage).Doctor())
	for issue, cause := range map[string]func(*Usage){
		"Peak memory":           func(m *Usage) { m.Peak *= 2 },
		"High fragmentation":    func(m *Usage) { m.HeldBytes *= 2 },
		"Spare pages":           func(m *Usage) { m.SpareBytes = 50 * mib },
		"High process overhead": func(m *Usage) { m.RSS *= 2 },
		"Big client buffers":    func(m *Usage) { m.Clients = mib },
	} {
		m := healthy()
		cause(m)
		require.Contains(t, m.Doctor(), " * "+issue)
		require.Equal(t, 1, strings.Count(m.Doctor(), " * "), issue)
	}
}

func TestInfo(t *testing.T) {
	table := metrics.New("redis", metrics.Section[*Usage]{Title: "Memory", Items: Metrics})
	info := string(table.Info(nil, healthy()))
	for _, line := range []string{"used_memory_human:100.00M", "used_memory_dataset_perc:75.00%", "allocator_frag_ratio:1.25", "mem_fragmentation_ratio:1.10"} {
		require.Contains(t, info, "\n"+line+"\r\n")
	}
}
