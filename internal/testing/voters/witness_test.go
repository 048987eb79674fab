//go:build integration

package voters

import (
	"fmt"
	"io"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/admin/topology"
	"clusternode/internal/observe/health"
	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testserver"
)

// serve sets the directive of an HTTP port, and returns a function that gets a page from it.
func (n *node) serve(directive string) (get func(path string) string) {
	port, err := testserver.FreePort()
	require.NoError(n.t, err)
	n.do("CONFIG SET " + directive + " " + strconv.Itoa(port))
	return func(path string) string {
		reply, err := http.Get(fmt.Sprint("http://127.0.0.1:", port, path))
		require.NoError(n.t, err)
		defer reply.Body.Close()
		body, err := io.ReadAll(reply.Body)
		require.NoError(n.t, err)
		return string(body)
	}
}

func TestShardWithAWitness(t *testing.T) {
	t.Parallel()
	const common = "--cluster-voters 3 --cluster-durability sync --availability-zone "
	nodes := shard(t, common+"a", common+"b")
	primary, replica := nodes[0], nodes[1]
	require.Contains(t, primary.info("warning_voters_waiting"), "3 nodes")
	witness := start(t, common+"b --cluster-witness yes --cluster-seeds "+primary.Addr)
	awaitVoters(t, append(nodes, witness), "on", 3)
	poll.Until(t, func() bool { return len(witness.check().kinds()) == 0 && primary.info("cluster_critical_nodes") == "0" }, "a healthy cluster")

	r := witness.check()
	require.Equal(t, []health.Risk{{Zone: "b", Majority: true}}, r.Critical)
	require.Equal(t, []string{witness.id}, r.Voters.Witnesses)
	require.True(t, slices.ContainsFunc(r.Nodes, func(n topology.NodeReport) bool { return n.ID == witness.id && n.Role == "witness" && n.Votes }))
	_, text := primary.admin("check")
	require.Contains(t, strings.Join(strings.Fields(text), " "), "Availability zone b is a single point of failure: without it, no majority of the voters would be left.")
	require.Equal(t, "ok", witness.info("health_status"))
	require.Equal(t, "b", primary.info("cluster_critical_zones"))
	page := witness.serve("metrics-port")("/metrics")
	for _, sample := range []string{"witness 1", "voter 1", "voters 3", "quorum 2", `voters_state{state="on"} 1`, `critical_zone{zone="b"} 1`} {
		require.Contains(t, page, "\nredis_cluster_"+sample+"\n")
	}
	dashboard := replica.serve("dashboard-port")
	poll.Until(t, func() bool {
		state := dashboard("/api/v1/state")
		return strings.Contains(state, "by 1 primary with 1 replica.") && strings.Contains(state, `"role":"witness"`) &&
			strings.Contains(state, `"critical":[{"availability_zone":"b","majority":true}]`)
	}, "the dashboard")

	replica.do("CONFIG SET cluster-replica-no-failover yes")
	poll.Equal(t, "1", func() string { return primary.info("cluster_critical_node") }, "the primary to be critical")
	require.Contains(t, primary.check().Critical, health.Risk{Node: primary.id, NotPromotable: []string{primary.id}})
	replica.do("CONFIG SET cluster-replica-no-failover no")
	poll.Equal(t, "0", func() string { return primary.info("cluster_critical_node") }, "the replica to be promotable")

	primary.do("SET key value")
	require.NoError(t, primary.Stop(time.Minute))
	require.Contains(t, primary.Log(), "Asking replica "+replica.id)
	poll.Equal(t, "value", func() string { return replica.reply("GET key") }, "the key")
	require.Contains(t, replica.check().kinds(), health.VoterUnreachable)
}

func TestAWitnessDoesNotStartWithData(t *testing.T) {
	t.Parallel()
	refused := func(dir, want string, args ...string) {
		t.Helper()
		args = append(args, "--cluster-enabled", "yes", "--cluster-witness", "yes")
		s, err := testserver.Launch(binary(t), testserver.Options{Dir: dir, Args: args})
		if err == nil {
			s.Kill()
		}
		require.ErrorContains(t, err, "cluster-witness is yes, but "+want)
	}
	nodes := shard(t, "", "")
	nodes[1].Crash()
	refused(nodes[1].Dir, "this node is a replica")
	alone := shard(t, "")[0]
	alone.Crash()
	refused(alone.Dir, "this node has slots")

	for _, appendonly := range []string{"no", "yes"} {
		standalone := &node{t: t, Server: testserver.Start(t, binary(t), testserver.Options{Args: []string{"--appendonly", appendonly}})}
		standalone.do("SET key value")
		standalone.do("SAVE")
		require.NoError(t, standalone.Stop(time.Minute))
		refused(standalone.Dir, "the data files have keys", "--appendonly", appendonly)
		refused(standalone.Dir, "the data files have keys", "--appendonly", appendonly, "--cluster-seeds", standalone.Addr)
	}
}
