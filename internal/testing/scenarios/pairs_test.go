//go:build oracle

package scenarios

import (
	"os"
	"strings"
	"testing"

	"clusternode/internal/testing/testrun"
	"clusternode/internal/testing/testserver"

	"github.com/stretchr/testify/require"
)

// ours is this project's name among the servers.
const ours = "clusternode"

// pair is who plays the primary and who the replica.
type pair struct{ primary, replica testserver.Binary }

// everyPair is ours in one role or in both, with each real server. Real servers among themselves prove the stories, not ours.
var everyPair = []string{
	"clusternode>clusternode", "redis>clusternode", "clusternode>redis", "redis8>clusternode", "clusternode>redis8", "valkey>clusternode", "clusternode>valkey",
}

// somePairs is for stories that take long: ours twice, and the oldest and the newest server in one role each.
var somePairs = []string{"clusternode>clusternode", "redis>clusternode", "clusternode>redis8"}

// gatePairs is how many pairs of a list run in the second tier. Of everyPair, that is ours, and Redis in each role.
const gatePairs = 3

// forPairs tells a story with each of the pairs, or with those of $PAIRS.
func forPairs(t *testing.T, names []string, story func(t *testing.T, p pair)) {
	if list := os.Getenv("PAIRS"); list != "" {
		names = strings.Split(list, ",")
	}
	for i, name := range names {
		primary, replica, ok := strings.Cut(name, ">")
		require.True(t, ok, "%q is no pair like redis>clusternode", name)
		p := pair{binary(t, primary), binary(t, replica)}
		t.Run(primary+" to "+replica, func(t *testing.T) {
			if i >= gatePairs {
				testrun.Tier3(t)
			}
			t.Parallel()
			story(t, p)
		})
	}
}

// forServers tells a story of one kind of server: ours, or the primaries of $PAIRS.
func forServers(t *testing.T, story func(t *testing.T, bin testserver.Binary)) {
	forPairs(t, []string{"clusternode>clusternode"}, func(t *testing.T, p pair) { story(t, p.primary) })
}

func binary(t *testing.T, name string) testserver.Binary {
	find := func() (testserver.Binary, error) { return testserver.Oracle(name) }
	if name == ours {
		find = testserver.Ours
	}
	bin, err := find()
	require.NoError(t, err)
	return bin
}

// has says whether one of the two is that server.
func (p pair) has(name string) bool { return p.primary.Name == name || p.replica.Name == name }

// startPrimary starts the one that others follow.
func (p pair) startPrimary(t *testing.T, args ...string) *node { return p.start(t, p.primary, args) }

// startReplica starts one that will follow; it does not yet.
func (p pair) startReplica(t *testing.T, args ...string) *node { return p.start(t, p.replica, args) }

// startThird starts one that will follow the replica. Real servers do not read files of later ones, so that it is as the
// replica where both are real.
func (p pair) startThird(t *testing.T, args ...string) *node {
	if !p.has(ours) {
		return p.startReplica(t, args...)
	}
	return p.startPrimary(t, args...)
}

func (p pair) start(t *testing.T, bin testserver.Binary, args []string) *node {
	if bin.Name == ours && p.has("redis") { // redis-server 7.0 reads RDB 10
		args = append([]string{"--rdb-version", "10"}, args...)
	}
	return start(t, bin, args...)
}
