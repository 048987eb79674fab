package timeseries

import (
	"bytes"
	"encoding/json"
	"math"
	"strconv"
	"testing"

	"clusternode/internal/command/core"
	"clusternode/internal/datatype/timeseries/series"

	"github.com/stretchr/testify/require"
)

func FuzzValue(f *testing.F) {
	for _, seed := range []string{"1", "-0", "1.5e-3", "01", "1.", ".5", "1e999", "0x1p2", "1e1_0", "nan"} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, arg []byte) {
		got, ok := parseValue(arg)
		if ok && math.IsNaN(got) || len(arg) > 1000 {
			return
		}
		want, err := strconv.ParseFloat(string(arg), 64)
		require.Equal(t, err == nil && json.Valid(arg), ok)
		require.True(t, !ok || math.Float64bits(want) == math.Float64bits(got))
	})
}

// A replica must get the same options from the replicated TS.CREATE, whatever its defaults are.
func FuzzOptions(f *testing.F) {
	f.Add([]byte("RETENTION 5 CHUNK_SIZE 48 ENCODING compressed DUPLICATE_POLICY sum IGNORE 1 inf LABELS uncompressed labels retention 7 x"))
	f.Fuzz(func(t *testing.T, line []byte) {
		c := &core.Ctx{Spec: &core.Spec{}}
		want, err := parseOptions(c, bytes.Split(line, []byte(" ")), series.Settings{ChunkSize: 64, Policy: series.PolicyMin, Retention: 3})
		if err != nil {
			return
		}
		got, err := parseOptions(c, want.createCommand(nil)[2:], series.Settings{IgnoreTime: 9})
		require.NoError(t, err)
		require.Equal(t, want.Settings, got.Settings)
		require.Equal(t, want.labels, got.labels)
	})
}
