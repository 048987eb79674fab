//go:build oracle

package cli

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testserver"
)

// TestFollowingAdviceRecoversCluster crashes primaries and runs what check recommends until it finds no problem.
func TestFollowingAdviceRecoversCluster(t *testing.T) {
	t.Parallel()
	for first, crashed := range map[string]int{"--force": 1, "--takeover": 2} {
		t.Run(first, func(t *testing.T) {
			t.Parallel()
			forServers(t, func(t *testing.T, bin testserver.Binary) {
				servers := createSynced(t, bin, "--cluster-replica-no-failover", "yes", "--cluster-allow-replica-migration", "no")
				for _, s := range servers[:crashed] {
					s.Crash()
				}
				var followed []string
				poll.NoError(t, func() error {
					got := run(t, "check", servers[2].Addr)
					if got.status == exitOK {
						return nil
					}
					_, problems, _ := strings.Cut(got.out, "[ERR]") // the warnings come first
					if commands := recommended(problems); len(commands) > 0 {
						got = runWith(t, "yes\n", nil, strings.Fields(commands[0])...)
						require.Zero(t, got.status, "%s: %v", commands[0], got)
						followed = append(followed, commands[0])
					}
					return fmt.Errorf("%v", got)
				})
				require.Len(t, followed, 2*crashed) // a failover and a del-node for each
				require.Regexp(t, "^failover .* "+first+"$", followed[0])
			})
		})
	}
}

func TestMixedClustersAreRefused(t *testing.T) {
	t.Parallel()
	ours, err := testserver.Ours()
	require.NoError(t, err)
	forServers(t, func(t *testing.T, bin testserver.Binary) {
		if bin.Name == ours.Name {
			return
		}
		a, b := testserver.StartNodes(t, ours, 2), testserver.StartNodes(t, bin, 1)
		for _, args := range [][]string{
			{"add-node", a[0].Addr, b[0].Addr}, {"add-node", b[0].Addr, a[0].Addr}, {"create", "--yes", a[0].Addr, a[1].Addr, b[0].Addr},
		} {
			got := run(t, args...)
			require.Equal(t, exitProblems, got.status)
			require.Contains(t, got.err, a[0].Addr+" runs clusternode and "+b[0].Addr+" runs Redis or Valkey")
		}
	})
}
