package cli

import (
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
	"clusternode/internal/testing/testserver"
)

func TestTablesShowNamesAndSpares(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	g := &votingNodes{t: t}
	for range 3 {
		g.startPiloted(append([]string{"--cluster-replicas", "0"}, steadyTimeout...)...)
	}
	g.awaitAutopilot("idle", g.nodes...)
	require.NoError(t, testserver.AwaitCluster(g.nodes, 3))
	primary := awaitWrite(t, g.nodes...)
	awaitCheck(t, primary.Addr, func(r checkResult) bool { return len(r.Problems) == 0 && r.Voters != nil && len(r.Voters.IDs) == 3 })
	label := func(i int) string { return fmt.Sprintf("%s (n-%d)", g.nodes[i].Addr, i) }

	voters, spare := g.must("voters $0"), 0
	for i, n := range g.nodes {
		role := "primary"
		if n == primary {
			require.Contains(t, g.must("info $0"), label(i))
			require.Contains(t, g.must("backup $0 --to "+t.TempDir()), label(i))
		} else {
			role, spare = "spare", i
		}
		require.Regexp(t, regexp.QuoteMeta(label(i))+` +\w{8} +`+role+" ", voters)
	}
	poll.Until(t, func() bool { // The plan needs the news that the spares are empty.
		return strings.Contains(g.must("scale $0 --shards 3 --dry-run"), fmt.Sprintf(" n-%d ", spare))
	})

	g.nodes[spare].Crash()
	result := g.voters(primary.Addr)
	down := result.Nodes[indexOfAddress(result, g.nodes[spare].Addr)]
	require.False(t, down.Answers)
	require.Equal(t, label(spare), down.Label())
}

func TestWatchShowsNames(t *testing.T) {
	now := time.Now()
	members := subjects(t, now)
	members["b"].Info += "cluster_node_names:a \x1b[2J,c down,d copy\r\n"
	text := stateOf(members, now).text()
	for _, row := range []string{"\nb:1  ", "\nc:1 (down) ", "\n  d:1 (copy) "} {
		require.Contains(t, text, row)
	}
	require.NotContains(t, text, "\x1b")
}
