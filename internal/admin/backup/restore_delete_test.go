//go:build integration && !race

package backup

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/admin/topology"
	"clusternode/internal/testing/testserver"
)

func TestDeleteExtraInSeveralPasses(t *testing.T) {
	bin, err := testserver.Ours()
	require.NoError(t, err)
	node := testserver.Start(t, bin, testserver.Options{Args: []string{"--enable-debug-command", "yes"}})
	do := func(command string) string {
		reply, err := node.Do(strings.Fields(command)...)
		require.NoError(t, err)
		return reply.Str
	}
	do("DEBUG POPULATE 2000")
	do("SAVE")
	saved := do("DEBUG DIGEST")
	do("DEBUG POPULATE 3000")

	s := &restoreRun{Access: &topology.Access{Ctx: t.Context(), Note: t.Logf}, dataMemory: 5000}
	s.target = &target{access: s.Access}
	defer s.target.close()
	s.target.first = func() (*topology.View, error) {
		v, _, err := s.LookSide(node.Addr, s.Who)
		return v, err
	}
	deleted, err := s.deleteExtra([]dump{{name: filepath.Join(node.Dir, "dump.rdb")}}, &surveyed{keys: [keyFates]int{keyWanted: 2000}})
	require.NoError(t, err)
	require.Equal(t, 1000, deleted)
	require.Equal(t, saved, do("DEBUG DIGEST"))
}
