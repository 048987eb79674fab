package tracking

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testrun"
)

func TestRetiredClientsDoNotGrowTheTable(t *testing.T) {
	testrun.Tier2(t)
	testrun.SkipRace(t)
	for name, key := range map[string]func(c Client, i int) string{
		"shared keys": func(_ Client, i int) string { return fmt.Sprint(i) },
		"own keys":    func(c Client, i int) string { return fmt.Sprint(c, ":", i) },
		"long keys":   func(c Client, i int) string { return fmt.Sprintf("%d:%500d", c, i) },
	} {
		var table Table
		table.Add(hashOf("steady"), []byte("steady"), 1)
		for c := Client(2); c < 500; c++ {
			var usage Usage
			for i := range 200 {
				k := key(c, i)
				table.Add(hashOf(k), []byte(k), c)
				usage.Add([]byte(k))
			}
			if table.Retire(usage) {
				table.Sweep(func(c Client) bool { return c == 1 })
			}
			require.Less(t, table.Bytes(), int64(1<<20), name)
			require.Less(t, table.Items(), int64(minSweep/keyOverhead), name)
		}
		require.Equal(t, []Client{1}, table.Take(hashOf("steady"), []byte("steady")), name)
	}
}

func TestSweepRepeatsForAClientThatRetiresMeanwhile(t *testing.T) {
	var table Table
	table.Add(0, []byte("k"), 1)
	require.False(t, table.Retire(minSweep-1))
	require.True(t, table.Retire(1))
	tracks := true
	table.Sweep(func(Client) bool {
		was := tracks
		if was {
			tracks = false
			require.False(t, table.Retire(minSweep), "a sweep is running")
		}
		return was
	})
	require.Zero(t, table.Keys())
}
