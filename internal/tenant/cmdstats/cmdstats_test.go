package cmdstats

import (
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestPrecision(t *testing.T) {
	for nanos := int64(0); nanos < 1<<40; nanos += nanos/7 + 1 {
		var c Command
		c.Record(nanos, 3)
		require.EqualValues(t, 3, c.Calls())
		for shown := range c.Durations {
			require.InEpsilon(t, min(max(nanos, 1<<minBits), 1<<maxBits), shown, 0.07)
		}
	}
}

func TestErrorCodesAreBounded(t *testing.T) {
	var table Table
	for i := range 400 {
		table.CountError(strconv.Itoa(i % 200))
	}
	byCode, total := table.Errors()
	require.Len(t, byCode, maxErrorCodes)
	require.EqualValues(t, 2, byCode["0"])
	require.EqualValues(t, 400, total)
}

func BenchmarkRecord(b *testing.B) {
	var table Table
	for b.Loop() {
		table.Command(7).Record(500, 1)
	}
}
