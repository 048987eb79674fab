package proxy

import (
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/resp"
)

func TestStatRows(t *testing.T) {
	rows := statRows{}
	rows.add("cmdstat_get", "calls=1,usec=9,usec_per_call=9.00")
	rows.add("cmdstat_get", "calls=3,usec=1,usec_per_call=0.33")
	rows.add("latency_percentiles_usec_get", "p50=1.500,p99=9.000")
	rows.add("latency_percentiles_usec_get", "p50=2.000,p99=3.000")
	require.Equal(t, "cmdstat_get:calls=4,usec=10,usec_per_call=2.50\r\n", string(rows.appendSection(nil, "Commandstats")))
	require.Equal(t, "latency_percentiles_usec_get:p50=2.000,p99=9.000\r\n", string(rows.appendSection(nil, "Latencystats")))
}

func FuzzMergeStatistics(f *testing.F) {
	f.Add([]byte("$46\r\n# Commandstats\r\ncmdstat_get:calls=1,usec=2,x\r\n\r\n"))
	f.Add([]byte("*2\r\n+get\r\n*4\r\n+calls\r\n:1\r\n+histogram_usec\r\n*2\r\n:1\r\n:1\r\n"))
	f.Fuzz(func(t *testing.T, reply []byte) {
		w := resp.Writer{Proto: 2}
		w.Array(2)
		mergeInfo(&w, [][]byte{reply, reply})
		mergeHistograms(&w, [][]byte{reply, reply})
		require.Len(t, elementsOf(w.Buf), 2)
	})
}
