package cli

import (
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"

	"clusternode/internal/testing/testrun"
	"clusternode/internal/testing/testserver"
)

func TestFailoverFromAPrimaryWithAFullDisk(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	g := (&votingNodes{t: t}).startSteady(6, "--cluster-voters", "0")
	g.must("create $0 $1 $2 $3 $4 $5 --replicas 1")
	at := slices.IndexFunc(g.nodes, func(n *testserver.Server) bool {
		return strings.Contains(mustDo(t, n, "INFO", "replication").Str, "role:master")
	})
	full := g.nodes[at]
	t.Cleanup(full.Kill)
	require.NoError(t, unix.Prlimit(full.PID(), unix.RLIMIT_FSIZE, &unix.Rlimit{Cur: 1, Max: unix.RLIM_INFINITY}, nil))

	got := run(t, "failover", full.Addr)
	require.Zero(t, got.status, "%v", got)
	require.Contains(t, strings.Join(strings.Fields(got.out+got.err), " "), full.Addr+" is a replica, but cannot save that role")
	g.refused("failover "+full.Addr, "cannot be elected")
	got = run(t, "check", full.Addr)
	require.Contains(t, got.out, "SAVECONFIG")
	require.NotContains(t, got.out, "disagree")
}
