package cli

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
)

func TestKilledRestoreLeavesNoFiles(t *testing.T) {
	testrun.Tier2(t)
	sources := map[string]func(r *restoreTarget) string{
		"archive": func(r *restoreTarget) string {
			w := newBranch(r.t, r.archive, "0-16383")
			w.base("a=1", "b=1")
			w.segment("INCR a")
			return "file://" + r.archive
		},
		"backup": func(r *restoreTarget) string {
			r.do("CONFIG SET repl-diskless-sync-delay 0; SET a 1")
			r.expect(exitOK, "backup "+r.Addr+" --to file://"+r.archive)
			return "file://" + r.archive
		},
		"AOF": func(r *restoreTarget) string {
			name := filepath.Join(r.archive, "data.aof")
			require.NoError(r.t, os.WriteFile(name, []byte("*2\r\n$4\r\nINCR\r\n$1\r\na\r\n"), 0o600))
			return name
		},
	}
	for name, source := range sources {
		t.Run(name, func(t *testing.T) {
			r := newRestoreTarget(t)
			temporary := t.TempDir()
			tool := exec.CommandContext(t.Context(), r.Binary.Path, "cluster", "restore", r.Addr, "--yes", "--replace", "--from", source(r))
			tool.Env = []string{"TMPDIR=" + temporary}
			r.do("CLIENT PAUSE 60000 WRITE") // The tool has all its data when it begins to write.
			require.NoError(t, tool.Start())
			poll.Contains(t, "cmd=restore", func() string { return r.do("CLIENT LIST").Str })
			require.NoError(t, tool.Process.Kill())
			require.ErrorContains(t, tool.Wait(), "killed")
			left, err := os.ReadDir(temporary)
			require.NoError(t, err)
			require.Empty(t, left)
		})
	}
}
