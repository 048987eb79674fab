package families

import (
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/command/core"
	"clusternode/internal/testing/commandtest"
)

// Every command that writes is in the files. TRIMSLOTS needs a cluster, so package server tests it.
func TestEffectsCoverCommands(t *testing.T) {
	n := commandtest.NewNode(t)
	seen := map[*core.Spec]bool{}
	files, err := filepath.Glob("../*/testdata/effects/*.txt")
	require.NoError(t, err)
	for _, path := range files {
		for _, step := range commandtest.ReadEvents(t, path) {
			if step.Args != nil {
				s, _ := n.Ctx.Env.Table.Resolve(commandtest.ByteArgs(step.Args...))
				seen[s] = true
			}
		}
	}
	for _, s := range n.Ctx.Env.Table.Specs() {
		if s.Handler != nil && s.Is(core.Write) && !s.Is(core.Admin) && s.Name != "trimslots" {
			require.True(t, seen[s], "%s is in no file of testdata/effects", s.FullName())
		}
	}
}
