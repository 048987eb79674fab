package config

import (
	"maps"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// The Helm chart needs to know which directives exist, and which changes its pods take without a restart.
func TestReferenceIsCurrentInChart(t *testing.T) {
	var list strings.Builder
	for _, name := range names {
		if d := byName[name]; d.Shareable() {
			list.WriteString(name + "\n")
			_, err := Canonical([]Pair{{name, d.Default()}}, func(string) string { return "" })
			require.NoError(t, err, "the chart resets a removed directive to its default")
		}
	}
	requireChartFile(t, "shareable-directives.txt", list.String())

	all := slices.Concat(names, slices.Sorted(maps.Keys(outdated)), []string{"include", "loadmodule", "rename-command"})
	requireChartFile(t, "directives.txt", strings.Join(all, "\n")+"\n")
}

func requireChartFile(t *testing.T, name, want string) {
	path := "../packaging/helm/files/" + name
	if *update {
		require.NoError(t, os.WriteFile(path, []byte(want), 0o644))
	}
	got, err := os.ReadFile(path)
	require.NoError(t, err)
	require.Equal(t, want, string(got), "%s is out of date; run make docs", path)
}
