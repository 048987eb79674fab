package config

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestBuiltInModules(t *testing.T) {
	c := New()
	warnings, err := c.Load([]string{"-"}, strings.NewReader(
		"loadmodule /m/rejson.so\nloadmodule /m/redisbloom.so ERROR_RATE 0.001 CF_MAX_EXPANSIONS 3 OTHER 1 INITIAL_SIZE 400\nbf.bloom-expansion 4\n"))
	require.NoError(t, err)
	require.Equal(t, []string{
		"The module '/m/rejson.so' is not needed: JSON is built in",
		"The module '/m/redisbloom.so' is not needed: Bloom filters and the other sketches are built in",
		"The argument 'OTHER' of the module '/m/redisbloom.so' has no effect",
	}, warnings)
	require.ElementsMatch(t, []Pair{{"bf-error-rate", "0.001"}, {"bf-expansion-factor", "4"}, {"bf-initial-size", "400"}}, c.Get("bf-*"))
	require.EqualValues(t, 3, c.Int("cf-max-expansions"))

	for _, line := range []string{"loadmodule redisbloom.so ERROR_RATE", "loadmodule redisbloom.so ERROR_RATE 2", "bf-error-rate nan"} {
		_, err = New().Load([]string{"-"}, strings.NewReader(line))
		require.Error(t, err, line)
	}
}

func TestSearchModuleIsBuiltIn(t *testing.T) {
	c := New()
	warnings, err := c.Load([]string{"-"}, strings.NewReader("loadmodule /m/redisearch.so NOGC TIMEOUT 7 ON_TIMEOUT RETURN\nsearch-workers 4\n"))
	require.NoError(t, err)
	require.Len(t, warnings, 3)
	require.Contains(t, warnings[0], "search is built in")
	require.ElementsMatch(t, []Pair{{"search-timeout", "7"}, {"search-on-timeout", "return"}}, c.Get("search-*timeout"))
}

func TestTimeSeriesModuleArguments(t *testing.T) {
	c := New()
	_, err := c.Load([]string{"-"}, strings.NewReader("loadmodule redistimeseries.so COMPACTION_POLICY max:1M:2h;std.p:5s:1d:3m DUPLICATE_POLICY LAST\nts-num-threads 2\n"))
	require.NoError(t, err)
	require.Equal(t, "last", c.String("ts-duplicate-policy"))
	require.Equal(t, &CompactionPolicy{{"MAX", 60_000, 7_200_000, 0}, {"STD.P", 5000, 86_400_000, 3}}, c.CompactionPolicy())
	for _, text := range []string{"max:1s", "max:1:1", "max:0s:1s", "most:1s:1s", "max:1s:-1s", "max:1s:", "max:1s:1s:1s:1s", "max:999999999999999d:1s"} {
		require.Error(t, c.Set([]Pair{{"ts-compaction-policy", text}}, true), text)
	}
}
