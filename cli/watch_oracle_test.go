//go:build oracle

package cli

import (
	"context"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testserver"
)

// watchUntil runs watch until it prints a line that shows accepts. A node that is slow for a moment appears as silent,
// so no particular line can be expected to have all of them.
func watchUntil(t *testing.T, shows func(line string) bool, args ...string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), poll.Limit)
	defer cancel()
	var last string
	shown := false
	out := outputHook(func(line string) {
		last, shown = line, shown || shows(line)
		if shown {
			cancel()
		}
	})
	status := Run(ctx, append([]string{"watch"}, args...), Streams{Out: out, Err: t.Output(), Getenv: stateIn(t.TempDir())})
	require.True(t, shown, "the last line was: %s", last)
	require.Zero(t, status)
}

// TestWatch sees all nodes at once, and goes on when one of them hangs.
func TestWatch(t *testing.T) {
	t.Parallel()
	forServers(t, func(t *testing.T, bin testserver.Binary) {
		servers := createSynced(t, bin)
		var st watchState
		allAnswerExcept := func(addr string) func(string) bool {
			return func(line string) bool {
				st = watchState{}
				decode(t, line, &st)
				return !slices.ContainsFunc(st.Nodes, func(n watchNode) bool { return n.Answers == (n.Address == addr) })
			}
		}
		watchUntil(t, allAnswerExcept(""), servers[0].Addr, "--json")
		require.Equal(t, 16384, st.Served)
		require.Len(t, st.Nodes, 6)
		for i, n := range st.Nodes {
			require.Equal(t, "ok", n.State)
			require.Equal(t, i%2 == 1, n.Role == "replica", "a replica stands behind its primary")
			require.Equal(t, i%2 == 1, n.Lag != nil)
			require.Positive(t, n.Memory)
		}

		require.NoError(t, servers[5].Signal(syscall.SIGSTOP))
		watchUntil(t, allAnswerExcept(servers[5].Addr), servers[0].Addr, "--json")
		require.Len(t, st.Nodes, 6)
		got := run(t, "watch", servers[0].Addr, "--json", "--count", "2")
		require.NoError(t, servers[5].Signal(syscall.SIGCONT))
		require.Zero(t, got.status, got)
		require.Equal(t, 2, strings.Count(got.out, "\n"))
		watchUntil(t, func(line string) bool { return strings.Contains(line, "16384 of 16384 slots, 0 keys") }, servers[1].Addr)
	})
}
