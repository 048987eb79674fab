package configure

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/config"
)

func TestParse(t *testing.T) {
	values, err := Parse([]string{"MaxMemory 1kb", "save 900 1", "save 60 5", `notify-keyspace-events ""`, "min-slaves-to-write 1", "cluster-shared-users yes"})
	require.NoError(t, err)
	require.Equal(t, map[string]string{
		"maxmemory": "1024", "save": "900 1 60 5", "notify-keyspace-events": "", "min-replicas-to-write": "1", "cluster-shared-users": "yes",
	}, values)

	for line, want := range map[string]string{
		"maxmemory":                          "a name and a value",
		"maxmemory 1\nrequirepass swordfish": "one line",
		"maxmemory much":                     `invalid directive "maxmemory much"`,
		"requirepass swordfish":              `"requirepass" is not a directive that can be shared`,
		"include other.conf":                 `"include" is not`,
		"maxmemory 35%":                      "must be a size",
		"dir /":                              `"dir" is not`,
	} {
		_, err := Parse([]string{line})
		require.ErrorContains(t, err, want)
		require.NotContains(t, err.Error(), "swordfish")
	}
}

func FuzzParse(f *testing.F) {
	f.Add("maxmemory 1gb|save 1 1")
	f.Add(`notify-keyspace-events "KE\x41"`)
	f.Fuzz(func(t *testing.T, text string) {
		values, _ := Parse(strings.Split(text, "|"))
		for name := range values {
			require.True(t, config.Lookup(name).Shareable())
		}
	})
}
