package cli

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testrun"
	"clusternode/internal/testing/testserver"
)

func TestRestartKeepsUnsavedChanges(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	users := filepath.Join(t.TempDir(), "users.acl")
	write := func(text string) { require.NoError(t, os.WriteFile(users, []byte(text), 0o600)) }
	write("user gone on nopass\nuser kept on nopass\n")
	n := testserver.StartCluster(t, ourBinary(t), 1, "--aclfile", users)[0]
	plan := func(more ...string) ran {
		return run(t, append([]string{"restart", n.Addr, "--exec", "echo {port}", "--force", "--dry-run"}, more...)...)
	}
	write("user gone on nopass\nuser kept off\nuser added on nopass\n")
	require.Zero(t, plan().status, "an edit of the file is applied")

	doAll(t, n, "ACL SETUSER app on >secret; ACL DELUSER gone; CONFIG SET maxmemory 1gb")
	mustDo(t, n, "FUNCTION", "LOAD", "#!lua name=lib\nredis.register_function('f', function() return 1 end)")
	refused, checked := plan(), run(t, "check", n.Addr)
	require.Equal(t, exitProblems, refused.status)
	for _, want := range []string{"ACL users (app gone)", "ACL SAVE", "settings (maxmemory)", "function libraries (lib)"} {
		require.Contains(t, strings.Join(strings.Fields(refused.err), " "), want)
		require.Contains(t, strings.Join(strings.Fields(checked.out), " "), want)
	}
	require.Zero(t, plan("--discard-unsaved").status)

	write("user app on >secret\nuser kept off\n")
	doAll(t, n, "CONFIG SET maxmemory 0; FUNCTION FLUSH")
	got := plan()
	require.Zero(t, got.status, got)
}
