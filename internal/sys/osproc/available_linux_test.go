package osproc

import (
	"math"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestAvailableOnMachine(t *testing.T) {
	const meminfo = "MemTotal: 16777216 kB\nMemAvailable:   40960 kB\n"
	require.EqualValues(t, 40<<20, availableOnMachine(meminfo, ""))
	require.EqualValues(t, 40<<20+900, availableOnMachine(meminfo, "c_min 4 100\nhdr_size 4 7\nsize 4 1000\n"))
	require.EqualValues(t, 40<<20, availableOnMachine(meminfo, "c_min 4 100\nsize 4 10\n"))
	require.EqualValues(t, int64(math.MaxInt64), availableOnMachine("", ""))
}
