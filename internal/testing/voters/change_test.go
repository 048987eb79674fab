//go:build integration

package voters

import (
	"slices"
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/observe/health"
	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
)

// write increments a counter until the result is called, which checks that no command failed.
func write(t *testing.T, n *node) (stop func()) {
	c, err := n.Dial()
	require.NoError(t, err)
	end, done := make(chan struct{}), make(chan string, 1)
	count := 0
	go func() {
		defer c.Close()
		for {
			v, err := c.Do("INCR", "counter")
			if count++; err != nil || v.Str != strconv.Itoa(count) {
				done <- "INCR number " + strconv.Itoa(count) + " got the reply " + strconv.Quote(v.Str)
				return
			}
			select {
			case <-end:
				done <- ""
				return
			default:
			}
		}
	}()
	return func() {
		close(end)
		require.Empty(t, <-done)
	}
}

func TestChangesDoNotInterruptWrites(t *testing.T) {
	testrun.Tier3(t)
	t.Parallel()
	for _, durability := range []string{"async", "sync"} {
		t.Run(durability, func(t *testing.T) {
			t.Parallel()
			nodes := shard(t, slices.Repeat([]string{"--cluster-node-timeout 15000 --cluster-voters 3 --cluster-durability " + durability}, 5)...)
			awaitVoters(t, nodes, "on", 3)
			poll.Equal(t, "OK", func() string { return nodes[0].reply("SET counter 0") }, "the first write")
			stop := write(t, nodes[0])

			removed := nodes[0].list("voters")[0]
			nodes[4].do("CLUSTER VOTERS REMOVE " + removed)
			require.NotContains(t, nodes[4].list("voters"), removed)
			awaitVoters(t, nodes, "on", 3)
			nodes[0].do("CLUSTER VOTERS REMOVE " + removed)
			for i, count := range []int{5, 3} {
				nodes[i].do("CLUSTER VOTERS SET " + strconv.Itoa(count))
				require.Len(t, nodes[i].list("voters"), count)
				awaitVoters(t, nodes, "on", count)
			}
			nodes[2].do("CLUSTER VOTERS SET 0")
			awaitVoters(t, nodes, "off", 1)
			require.Equal(t, "0", nodes[0].info("cluster_voters_wanted"), "the directive starts the mode only once")
			require.Contains(t, nodes[1].info("warning_no_automatic_failover"), "cluster-voters 3")
			nodes[3].do("CLUSTER VOTERS SET 3")
			awaitVoters(t, nodes, "on", 3)
			stop()
		})
	}
}

func TestRefusals(t *testing.T) {
	t.Parallel()
	nodes := shard(t, "", "", "--cluster-witness yes")
	primary, replica, witness := nodes[0], nodes[1], nodes[2]
	refused := func(n *node, command, want string) {
		t.Helper()
		require.Contains(t, n.reply(command), want, command)
	}
	require.Contains(t, primary.check().kinds(), health.IdleWitness)
	refused(primary, "CLUSTER VOTERS FORCE", "Fixed voters are off")
	refused(primary, "CLUSTER VOTERS SET 5", "5 voters need 5 nodes")
	primary.do("CLUSTER VOTERS SET 3")
	awaitVoters(t, nodes, "on", 3)

	for _, count := range []string{"4", "-1", "three", "4294967299"} {
		refused(primary, "CLUSTER VOTERS SET "+count, "must be 0, 3 or 5")
	}
	for _, words := range []string{"SET", "LIST 1", "REMOVE", "FORCE NOW", "ADD"} {
		refused(primary, "CLUSTER VOTERS "+words, "Try CLUSTER HELP")
	}
	refused(primary, "CONFIG SET cluster-voters 5", "use CLUSTER VOTERS SET")
	refused(primary, "CLUSTER VOTERS REMOVE nobody", "Unknown node nobody")
	refused(primary, "CLUSTER VOTERS REMOVE "+replica.id, "No other node is available")
	refused(primary, "CLUSTER VOTERS FORCE", "A majority of the voters is reachable")
	refused(primary, "CLUSTER FORGET "+replica.id, "Can't forget a voter")
	refused(replica, "CLUSTER RESET", "Can't reset a voter")
	refused(replica, "CLUSTER REPLICATE "+witness.id, "cluster-witness")
	refused(witness, "CLUSTER REPLICATE "+primary.id, "cluster-witness")
	refused(witness, "CLUSTER SETSLOT 0 IMPORTING "+primary.id, "cluster-witness")
	refused(primary, "CLUSTER SETSLOT 0 NODE "+witness.id, "cluster-witness")
	refused(primary, "CLUSTER MIGRATESLOTS SLOTSRANGE 0 0 NODE "+witness.id, "cluster-witness")

	primary.do("ACL SETUSER app on nopass +@all -@dangerous")
	refused(primary, "ACL DRYRUN app CLUSTER VOTERS FORCE", "no permissions")
}

func TestForceRestoresALostMajority(t *testing.T) {
	t.Parallel()
	const directives = "--cluster-voters 3 --cluster-node-timeout 1000"
	nodes := shard(t, directives, directives, directives)
	awaitVoters(t, nodes, "on", 3)
	left := nodes[2]
	poll.Equal(t, "OK", func() string { return nodes[0].reply("SET key value") }, "the first write")
	poll.Equal(t, "1", func() string { return left.reply("DBSIZE") }, "its replication")
	nodes[1].Crash()
	nodes[0].Crash()
	poll.Equal(t, "1", func() string { return left.info("cluster_voters_reachable") }, "the loss of the majority")
	require.Contains(t, left.info("problem_voter_unreachable"), "No majority is left")
	_, advice := left.admin("check")
	require.Contains(t, advice, "clusternode cluster voters "+left.Addr+" force")

	left.do("CLUSTER VOTERS FORCE")
	require.Equal(t, []string{left.id}, left.list("voters"))
	left.do("CLUSTER FAILOVER TAKEOVER")
	poll.Equal(t, "value", func() string { return left.reply("GET key") }, "the key")
	require.NotEmpty(t, left.info("warning_too_few_voters"))

	nodes = []*node{left, start(t, directives), start(t, directives)}
	for _, n := range nodes[1:] {
		n.join(left)
	}
	awaitVoters(t, nodes, "on", 3)
}
