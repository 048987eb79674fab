package cli

import (
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testrun"
)

func TestBackupTellsTheDefaultScriptTimeLimitFromASetOne(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	start := func() *votingNodes {
		g := (&votingNodes{t: t}).startSteady(3, busSecret...)
		g.must("create $0 $1 $2")
		g.must("call $0 CONFIG SET masterauth hunter requirepass hunter")
		return g
	}
	source, target, dir := start(), start(), filepath.Join(t.TempDir(), "backup")
	from := writeProfile(t, "password hunter\nnodes "+source.nodes[0].Addr)
	to := writeProfile(t, "password hunter\nnodes "+target.nodes[0].Addr)
	withProfile(t, from, "tenant add plain")
	withProfile(t, from, "tenant add limited --script-time-limit 5s")
	withProfile(t, from, "backup --to "+dir)
	withProfile(t, to, "restore --yes --from "+dir)

	list := func() string { return withProfile(t, to, "call CLUSTER TENANT LIST").out }
	require.Contains(t, list(), "script-time-limit-set")
	withProfile(t, to, "tenant set limited --script-time-limit default")
	require.NotContains(t, list(), "script-time-limit-set")
}
