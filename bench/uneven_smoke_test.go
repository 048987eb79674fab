//go:build linux && integration && !race

package main

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testrun"
)

// Seed 3 has tenants, a replica and an AOF. Seed 19 has a busy CPU, a large key and short TTLs.
func TestWorkloadsSmoke(t *testing.T) {
	testrun.Tier3(t)
	path := filepath.Join(t.TempDir(), "r.json")
	var out strings.Builder
	err := runUneven([]string{"-quick", "-seeds", "3,19", "-parallel", "2", "-against", "clusternode", "-json", path}, &out)
	require.NoError(t, err, out.String())
	r, err := readUnevenReport(path, []uint64{3, 19}, true)
	require.NoError(t, err)
	for _, s := range r.Seeds {
		ours := s.Servers[0]
		require.Empty(t, ours.FirstError)
		require.Positive(t, ours.Peak.Anonymous)
		require.Positive(t, ours.CPU)
		require.Greater(t, ours.HitRate, 50.0)
	}
	require.Equal(t, r.Seeds[0].Servers[0].HitRate, r.Seeds[0].Servers[1].HitRate, "both servers get the same work")
}
