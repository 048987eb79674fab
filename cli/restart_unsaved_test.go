package cli

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/admin/client"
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

// A change of a user is saved only if a restart would keep it.
func TestUnsavedUsers(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	start := func(args ...string) (unsavedAfter func(commands string) string) {
		n := testserver.Start(t, ourBinary(t), testserver.Options{Config: "timeout 0\n", Args: args})
		c, err := n.Dial()
		require.NoError(t, err)
		t.Cleanup(func() { c.Close() })
		return func(commands string) string {
			var reply testserver.Value
			for command := range strings.SplitSeq(commands+"; INFO unsaved", ";") {
				reply, err = c.Do(strings.Fields(command)...)
				require.NoError(t, err, command)
			}
			return client.InfoField(reply.Str, "unsaved_users")
		}
	}
	users := filepath.Join(t.TempDir(), "users.acl")
	require.NoError(t, os.WriteFile(users, nil, 0o600))
	unsavedAfter := start("--aclfile", users)
	require.Empty(t, unsavedAfter("CONFIG SET requirepass first"), "it is listed as a directive")
	require.Empty(t, unsavedAfter("ACL SAVE"))
	require.Equal(t, "default", unsavedAfter("CONFIG SET requirepass second; CONFIG REWRITE"), "the aclfile wins")
	require.Empty(t, unsavedAfter("ACL SAVE"))
	require.Equal(t, "app", unsavedAfter("ACL SETUSER app on >a >b +get +set"))
	const reordered = "user default on >second ~* &* +@all\nuser app on >b >a +set +get\n"
	require.NoError(t, os.WriteFile(users, []byte(reordered), 0o600))
	require.Empty(t, unsavedAfter("PING"))

	unsavedAfter = start("--user", "app", "on", ">leaked")
	require.Equal(t, "app", unsavedAfter("ACL DELUSER app; ACL SETUSER other on; CONFIG REWRITE"))
}
