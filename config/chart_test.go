package config

import (
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// The Helm chart needs to know which changes its pods take without a restart.
func TestReferenceIsCurrentInChart(t *testing.T) {
	const path = "../packaging/helm/files/shareable-directives.txt"
	var list strings.Builder
	for _, name := range names {
		if d := byName[name]; d.Shareable() {
			list.WriteString(name + "\n")
			_, err := Canonical([]Pair{{name, d.Default()}}, func(string) string { return "" })
			require.NoError(t, err, "the chart resets a removed directive to its default")
		}
	}
	if *update {
		require.NoError(t, os.WriteFile(path, []byte(list.String()), 0o644))
	}
	got, err := os.ReadFile(path)
	require.NoError(t, err)
	require.Equal(t, list.String(), string(got), "%s is out of date; run make docs", path)
}
