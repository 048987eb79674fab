package testrun

import (
	"flag"
	"testing"

	"github.com/stretchr/testify/require"
)

// skipper notes a skip instead of ending the test.
type skipper struct {
	testing.TB
	skipped bool
}

func (s *skipper) Skipf(string, ...any) { s.skipped = true }

func TestTiers(t *testing.T) {
	run := flag.Lookup("test.run").Value
	defer run.Set(run.String())
	for _, c := range []struct {
		tier, soak, run string
		skips2, skips3  bool
	}{
		{skips2: true, skips3: true},
		{run: "TestNamed"},
		{soak: "1"},
		{tier: "1", run: "TestNamed", soak: "1", skips2: true, skips3: true},
		{tier: "2", run: "TestNamed", skips3: true},
		{tier: "3"},
	} {
		t.Setenv("TIER", c.tier)
		t.Setenv("SOAK", c.soak)
		require.NoError(t, run.Set(c.run))
		var second, third skipper
		Tier2(&second)
		Tier3(&third)
		require.Equal(t, c.skips2, second.skipped, "%+v", c)
		require.Equal(t, c.skips3, third.skipped, "%+v", c)
	}
	t.Setenv("TIER", "all")
	require.PanicsWithValue(t, `TIER is "all", but must be 1, 2 or 3`, func() { Tier2(t) })
}
