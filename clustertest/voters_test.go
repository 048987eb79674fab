package clustertest_test

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/clustertest"
	"clusternode/internal/testing/testrun"
)

func TestOneShardWithAWitnessFailsOver(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	c := clustertest.Start(t, clustertest.Options{Primaries: 1, Replicas: 1, Voters: 3, Witnesses: 1, Synchronous: true})
	require.Contains(t, say(c.Nodes()[2], "INFO", "cluster"), "cluster_witness:1")
	old := c.Owner("key")
	require.Equal(t, "OK", say(old, "SET", "key", "value"))
	c.Partition(old)
	successor := c.AwaitFailover(old)
	require.Equal(t, c.Nodes()[1], successor)
	c.Heal()
	c.AwaitWhole()
	require.Equal(t, "value", say(successor, "GET", "key"))
}

// fatal is a test that panics with the message of Fatalf.
type fatal struct{ *testing.T }

func (fatal) Fatalf(format string, args ...any) { panic(fmt.Errorf(format, args...)) }

func TestInvalidVoters(t *testing.T) {
	for want, o := range map[string]clustertest.Options{
		"Options.Voters must be 0, 3 or 5, not 2":                                       {Voters: 2},
		"Options.Witnesses must be between 0 and Options.Voters, which is 0":            {Witnesses: 1},
		"3 voters need as many nodes, but the cluster has 2: add Replicas or Witnesses": {Primaries: 1, Replicas: 1, Voters: 3},
	} {
		require.PanicsWithError(t, "clustertest: "+want, func() { clustertest.Start(fatal{t}, o) })
	}
}
