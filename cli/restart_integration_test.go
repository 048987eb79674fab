//go:build integration

package cli

import (
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestRestartStops(t *testing.T) {
	t.Parallel()
	g := (&votingNodes{t: t}).start(3, "--cluster-voters", "0")
	g.must("create $0 $1 $2")
	ran := filepath.Join(t.TempDir(), "ran")
	fails := func(want, command string, options ...string) {
		t.Helper()
		got := run(t, append([]string{"restart", g.nodes[0].Addr, "--discard-unsaved", "--exec", command}, options...)...)
		require.Equal(t, exitProblems, got.status, got)
		require.Contains(t, got.err, want)
	}
	record := "echo {port} >>" + ran
	fails("has no replica", record, "--yes")
	fails("the answer was not yes", record, "--force")
	fails("the same command", "echo {host} >>"+ran, "--yes", "--force")
	fails("no value for {name}", "echo {name} >>"+ran, "--yes", "--force")
	for i, n := range g.nodes {
		mustDo(t, n, "CONFIG", "SET", "cluster-announce-human-nodename", "cache-"+strconv.Itoa(i))
	}
	require.Contains(t, run(t, "restart", g.nodes[0].Addr, "--exec", "echo {name} >>"+ran,
		"--force", "--discard-unsaved", "--dry-run").out, "echo cache-2 >>")
	for _, name := range []string{"`true`", "-n", `a\b`, "../a"} {
		require.Equal(t, "OK", mustDo(t, g.nodes[2], "CONFIG", "SET", "cluster-announce-human-nodename", name).Str)
		fails("could interpret", `echo "{name}" >>`+ran, "--yes", "--force")
	}
	require.NoFileExists(t, ran)

	fails("with 0 of 3 nodes restarted: the command failed (exit status 3)", record+"; exit 3", "--yes", "--force")
	fails("still runs the same process", record, "--yes", "--force", "--timeout", "2000")
	g.nodes[2].Crash()
	fails("nothing was restarted, because the cluster is not healthy", record, "--yes", "--force", "--timeout", "1")
	lines, err := os.ReadFile(ran)
	require.NoError(t, err)
	require.Len(t, strings.Fields(string(lines)), 2)
}
