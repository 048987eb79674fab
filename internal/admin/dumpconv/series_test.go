package dumpconv

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/admin/client"
	_ "clusternode/internal/datatype/all"
	"clusternode/internal/testing/testrun"
	"clusternode/internal/testing/testserver"
	"clusternode/resp"
)

// A copy has no rules, like a payload from Redis.
func TestLinkSeriesRestoresOpenBuckets(t *testing.T) {
	testrun.Tier2(t)
	bin, err := testserver.Ours()
	require.NoError(t, err)
	s := testserver.Start(t, bin, testserver.Options{})
	do := func(commands string, more ...string) (reply resp.Value) {
		for command := range strings.SplitSeq(commands, ";") {
			reply, err = s.Do(append(strings.Fields(command), more...)...)
			require.NoError(t, err)
			require.False(t, reply.IsError(), "%s: %s", command, reply.Str)
		}
		return reply
	}
	f := NewConverter()
	defer f.Close()
	for _, kind := range []string{"avg", "twa", "countnan", "first"} {
		do("FLUSHALL; TS.CREATE a; TS.CREATE b; TS.CREATERULE a b AGGREGATION " + kind + " 10 1; TS.MADD a 5 1 a 13 2 a 14 nan a 17 8")
		payloads := map[string][]byte{}
		for _, key := range []string{"a", "b"} {
			unlinked := do("COPY " + key + " copy REPLACE; DUMP copy").Str
			payloads[key], err = f.LinkSeries([]byte(unlinked), client.ParseSeriesLinks(do("TS.INFO "+key)))
			require.NoError(t, err)
		}
		const closeBucket = "TS.ADD a 25 3; TS.RANGE b - +"
		want := do(closeBucket)
		require.NotEmpty(t, want.Elems)
		for key, payload := range payloads {
			do("RESTORE "+key+" 0", string(payload), "REPLACE")
		}
		require.Equal(t, want, do(closeBucket), kind)
	}
}
