//go:build integration

package cli

import (
	"cmp"
	"context"
	"crypto/tls"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/admin/client"
	"clusternode/internal/admin/monitor"
	"clusternode/internal/admin/topology"
	"clusternode/internal/overview"
	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testserver"
)

// lastState is an overview.Sink.
type lastState struct{ atomic.Pointer[overview.State] }

func (s *lastState) SetState(state *overview.State) { s.Store(state) }
func (s *lastState) WantsSlots() bool               { return false }
func (s *lastState) SetSlots([]overview.SlotValues) {}

// The addresses for clients often work only outside the nodes' network.
func TestToolsInTheNetworkOfTheNodes(t *testing.T) {
	t.Parallel()
	g := (&votingNodes{t: t}).startSteady(4, "--cluster-voters", "0", "--cluster-announce-client-port", "1")
	g.must("create $0 $1 $2")
	g.must("add-node $3 $0")
	g.must("rebalance $0 --use-empty-primaries")
	require.Contains(t, g.must("check $0"), "could use none of the addresses")

	source := overview.Source{User: "default", Entry: func() (string, *tls.Config) { return g.nodes[0].Addr, nil }}
	ctx, stop := context.WithCancel(t.Context())
	var dashboard lastState
	var running sync.WaitGroup
	defer running.Wait()
	defer stop()
	running.Go(func() { _ = monitor.Run(ctx, source, &dashboard) })
	poll.Until(t, func() bool {
		state := dashboard.Load()
		unanswered := func(n overview.Node) bool { return n.State != overview.NodeOK }
		return state != nil && len(state.Nodes) == 4 && !slices.ContainsFunc(state.Nodes, unanswered)
	}, "the dashboard to reach all nodes")

	for i := range 100 {
		for _, n := range g.nodes {
			_, _ = n.Do("SET", strconv.Itoa(i), "") // Only the owner accepts it.
		}
	}
	sample, err := monitor.Memory(t.Context(), source)
	require.NoError(t, err)
	require.EqualValues(t, 100, sample.Total.Keys)
}

func TestSyncFindsANodeAgainAtItsOwnAddress(t *testing.T) {
	t.Parallel()
	source, target := startSyncSide(t, 0, 0), startSyncSide(t, 3, 1, "--cluster-announce-client-port", "1")
	r := startSync(t, target, source, "--yes")
	r.await("synced", "")
	replica := target.withRole("slave")[0]
	target.on(replica, "ACL SETUSER default -cluster|info")
	poll.Until(t, func() bool { return len(target.do(replica, "ACL", "LOG").Elems) > 0 }, "a probe to fail")
	target.on(replica, "ACL SETUSER default +@all")
	target.failOver()
	source.on(source.servers[0], "SET a 1; SET b 1; SET c 1")
	poll.Until(t, func() bool {
		return !slices.ContainsFunc(target.withRole("master"), func(s *testserver.Server) bool {
			return client.IntegerOf(target.do(s, "DBSIZE")) != 1
		})
	}, "each primary to have its key")
}

func TestProfileKnowsMembersByTheirOwnAddresses(t *testing.T) {
	t.Parallel()
	nodes := testserver.StartNodes(t, ourBinary(t), 3, "--requirepass", oldValue, "--cluster-announce-client-port", "1")
	succeed(t, "create", "--yes", "-a", oldValue, nodes[0].Addr, nodes[1].Addr, nodes[2].Addr)
	path := writeProfile(t, "nodes "+nodes[0].Addr+"\npassword "+oldValue+"\n")
	withProfile(t, path, "call --one-node "+nodes[1].Addr+" PING")
}

// A node that loads its data refuses DBSIZE too.
func TestSlowLogFindsOwnAddressesPastARefusal(t *testing.T) {
	t.Parallel()
	g := (&votingNodes{t: t}).startSteady(3, "--cluster-voters", "0", "--cluster-announce-client-port", "1")
	g.must("create $0 $1 $2")
	mustDo(t, g.nodes[0], "ACL", "SETUSER", "default", "-dbsize")
	got := run(t, "slowlog", g.nodes[0].Addr)
	require.NotContains(t, got.out+got.err, "unreachable")
	require.Zero(t, got.status, got)
}

// A tool outside the nodes' network must not pass on its own addresses: the source of MIGRATE may not reach them.
func TestMigrateUsesTheOwnAddressOfTheTarget(t *testing.T) {
	t.Parallel()
	for _, announced := range []string{"", "localhost"} {
		g := &votingNodes{t: t}
		var outside string
		for range 3 {
			port, err := testserver.FreePort()
			require.NoError(t, err)
			outside = "127.0.0.1:" + strconv.Itoa(port)
			g.nodes = append(g.nodes, testserver.StartNodes(t, ourBinary(t), 1, "--cluster-announce-ip", announced,
				"--cluster-listener", strconv.Itoa(port), "announce", outside)...)
		}
		g.must("create $0 $1 $2")
		v, err := (&topology.Access{Ctx: t.Context()}).Look(outside)
		require.NoError(t, err)
		defer v.Close()
		target, err := v.Find(mustDo(t, g.nodes[0], "CLUSTER", "MYID").Str)
		require.NoError(t, err)
		source, err := v.Find(outside)
		require.NoError(t, err)
		require.NotEqual(t, g.nodes[0].Addr, target.Addr)
		host, port := target.MigrateAddress(source)
		require.Equal(t, cmp.Or(announced, "127.0.0.1")+":"+strconv.Itoa(g.nodes[0].Port), host+":"+port)
	}
}

// A witness needs no address for clients, and other nodes lack theirs while the directives are being rolled out.
func TestToolEntersAtANodeWithoutAnAddressForClients(t *testing.T) {
	t.Parallel()
	g := (&votingNodes{t: t}).startSteady(3, "--cluster-voters", "0", "--cluster-announce-client-port", "1")
	mustDo(t, g.nodes[0], "CONFIG", "SET", "cluster-announce-client-port", "0")
	g.must("create $0 $1 $2")
	g.must("call $0 PING")
}

func TestCreateWarnsIfItMayNotProbe(t *testing.T) {
	t.Parallel()
	g := (&votingNodes{t: t}).startSteady(4, "--cluster-voters", "0")
	for _, n := range g.nodes {
		mustDo(t, n, "ACL", "SETUSER", "default", "-cluster|probe")
	}
	for _, line := range []string{"create $0 $1 $2", "add-node $3 $0"} {
		require.Contains(t, strings.Join(strings.Fields(g.must(line)), " "), "may not run CLUSTER PROBE", line)
	}
}
