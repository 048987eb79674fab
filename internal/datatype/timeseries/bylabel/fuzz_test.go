package bylabel

import (
	"bytes"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/datatype/timeseries/aggregator"
	"clusternode/resp"
)

func groupAnswer(t testing.TB, key string, timestamps []int64, values ...float64) []byte {
	gs := newGroups(aggregator.Avg, budget{limit: 1 << 20})
	g, err := gs.join([]byte("b"), key)
	require.NoError(t, err)
	require.NoError(t, g.Rows(timestamps, values))
	return gs.appendAnswer(nil)
}

func TestMergeOfAveragesThatOverflow(t *testing.T) {
	gs := newGroups(aggregator.Avg, budget{limit: 1 << 20})
	require.NoError(t, gs.merge(t.Context(), groupAnswer(t, "k", []int64{1, 3}, 1e308, 2)))
	require.NoError(t, gs.merge(t.Context(), groupAnswer(t, "l", []int64{1, 2, 3}, 1e308, 5, 4)))
	require.Equal(t, []aggregator.Point{{Time: 1, Value: 1e308}, {Time: 2, Value: 5}, {Time: 3, Value: 3}}, gs.byValue["b"].samples())
}

// FuzzMessages covers the parsers of commands, and the decoders of both messages.
func FuzzMessages(f *testing.F) {
	f.Add([]byte("1 + ALIGN - AGGREGATION count 5 EMPTY COUNT 1 WITHLABELS FILTER a=(b,c) d!= GROUPBY a REDUCE avg"), groupAnswer(f, "k", []int64{1, 2}, 3, 4))
	f.Add([]byte("- 5 FILTER_BY_TS 1 2 FILTER_BY_VALUE 1 2 SELECTED_LABELS a FILTER a=b"), appendField(appendField(nil, "k"), "*0\r\n"))
	f.Fuzz(func(t *testing.T, line, message []byte) {
		for _, name := range []string{queryIndex, mget, mrange, mrevrange} {
			_, _, _ = decodeQuestion(name, message)
			if q, proto, err := decodeQuestion(name, encodeQuestion(2+len(line)%2, bytes.Split(line, []byte(" ")))); err == nil {
				_ = q.merge(t.Context(), &resp.Writer{Proto: proto}, [][]byte{message, message}, budget{limit: 1 << 20})
			}
		}
	})
}
