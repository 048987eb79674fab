package cluster

import (
	"errors"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/cluster"
	"clusternode/internal/command/core"
	"clusternode/internal/testing/commandtest"
	"clusternode/keyspace"
)

func newFakeCluster(change func(*cluster.Config)) *commandtest.FakeCluster {
	cfg := cluster.Config{NodeTimeout: time.Second, Port: 7000, BusPort: 17000, RequireFullCoverage: true, AllowReplicaMigration: true}
	if change != nil {
		change(&cfg)
	}
	f := &commandtest.FakeCluster{M: cluster.New(cfg, nil, time.Second, 1), Now: time.Second}
	f.CurrentView = f.M.Ready().View
	return f
}

// newClusterNode is a node with cluster support.
func newClusterNode(t *testing.T, change func(*cluster.Config)) (*commandtest.Node, *commandtest.FakeCluster) {
	n := commandtest.NewNode(t)
	f := newFakeCluster(change)
	n.Ctx.Env.Cluster = f
	return n, f
}

// clusterDialogue is what a node that knows nobody is asked, as testdata/cluster.txt
// has it; {me} is the node's id.
const clusterDialogue = "testdata/cluster.txt"

// disguise replaces what differs between two nodes.
func disguise(reply, id, shard string, port int) string {
	return strings.NewReplacer(id, "{me}", shard, "{shard}", strconv.Itoa(port+10000), "{busport}", strconv.Itoa(port), "{port}").Replace(reply)
}

func TestClusterDialogue(t *testing.T) {
	n, f := newClusterNode(t, func(c *cluster.Config) { c.Port, c.BusPort = 7999, 17999 })
	for _, l := range commandtest.ReadDialogue(t, clusterDialogue) {
		switch {
		case strings.HasPrefix(l.Text, "proto "):
			n.Ctx.C.Proto = int(l.Text[6] - '0')
			n.W.Proto = n.Ctx.C.Proto
		case l.Args != nil:
			for i, a := range l.Args {
				l.Args[i] = strings.ReplaceAll(a, "{me}", f.CurrentView.MyID())
			}
			got := disguise(l.Show(n.Do(l.Args...)), f.CurrentView.MyID(), f.CurrentView.MyShardID(), 7999)
			require.Equal(t, l.Reply, got, "%s:%d %s", clusterDialogue, l.At, l.Text)
		}
	}
}

func TestClusterDisabled(t *testing.T) {
	n := commandtest.NewNode(t)
	for _, s := range n.Ctx.Env.Table.Lookup([]byte("cluster")).Subs {
		if s.Handler == nil {
			continue // the server's
		}
		args := []string{"cluster", s.Name, "1", "1", "1"}
		require.Equal(t, "-ERR This instance has cluster support disabled\r\n", n.Raw(args[:max(s.Arity, -s.Arity)]...), s.Name)
	}
	for _, name := range []string{"asking", "readonly", "readwrite"} {
		require.Equal(t, "-ERR This instance has cluster support disabled\r\n", n.Raw(name))
	}
}

func TestClusterModes(t *testing.T) {
	n, _ := newClusterNode(t, nil)
	for name, flag := range map[string]core.ClientFlags{"asking": core.ClientAsking, "readonly": core.ClientReadOnly} {
		require.Equal(t, "+OK\r\n", n.Raw(name))
		require.True(t, n.Ctx.C.Has(flag))
	}
	require.Equal(t, "+OK\r\n", n.Raw("readwrite"))
	require.False(t, n.Ctx.C.Has(core.ClientReadOnly))
}

func TestClusterOfThree(t *testing.T) {
	n, f := newClusterNode(t, nil)
	peer := f.Add(t, "2", ",two,shard-id="+strings.Repeat("2", cluster.IDLen)+" myself,master -", "100-200")
	replica := f.Add(t, "3", ",,shard-id="+peer+" myself,slave "+peer, "")
	require.Equal(t, "+OK", n.Do("CLUSTER", "ADDSLOTSRANGE", "0", "9").String())
	me := f.CurrentView.MyID()
	require.Equal(t, `*[*[:0 :9 *[$"" :7000 $"`+me+`" *[]]] `+
		`*[:100 :200 *[$"10.0.0.2" :7000 $"`+peer+`" *[$"hostname" $"two"]]]]`,
		n.Do("CLUSTER", "SLOTS").String(), "replicas without data are left out")
	require.Equal(t, `*[$"`+replica+` 10.0.0.3:7000@17000 slave `+peer+` 0 0 0 disconnected"]`, n.Do("CLUSTER", "SLAVES", peer).String())
	require.Equal(t, `*[]`, n.Do("CLUSTER", "REPLICAS", me).String())
	require.Equal(t, `-ERR The specified node is not a master`, n.Do("CLUSTER", "REPLICAS", replica).String())
	require.Contains(t, n.Do("CLUSTER", "SHARDS").String(), `*[$"slots" *[:100 :200] $"nodes" *[`+
		`*[$"id" $"`+peer+`" $"port" :7000 $"ip" $"10.0.0.2" $"endpoint" $"10.0.0.2" $"hostname" $"two" $"role" $"master" $"replication-offset" :0 $"health" $"online"] `+
		`*[$"id" $"`+replica+`" $"port" :7000 $"ip" $"10.0.0.3" $"endpoint" $"10.0.0.3" $"role" $"replica" $"replication-offset" :0 $"health" $"loading"]]]`)
	require.Equal(t, ":0", n.Do("CLUSTER", "COUNT-FAILURE-REPORTS", peer).String())
	require.Equal(t, "-ERR Please use SETSLOT only with masters.", func() string {
		m, g := newClusterNode(t, nil)
		id := g.Add(t, "2", ",,shard-id="+peer+" myself,master -", "")
		require.Equal(t, "+OK", m.Do("CLUSTER", "REPLICATE", id).String())
		require.Equal(t, id, m.Do("CLUSTER", "MYSHARDID").Str)
		return m.Do("CLUSTER", "SETSLOT", "x", "STABLE").String()
	}())
}

func TestClusterKeys(t *testing.T) {
	n, f := newClusterNode(t, nil)
	peer := f.Add(t, "2", " myself,master -", "")
	for _, key := range []string{"{a}1", "{a}2", "{a}3"} {
		require.Equal(t, "+OK", n.Do("SET", key, "v").String())
	}
	slot := "15495"
	require.Equal(t, ":3", n.Do("CLUSTER", "COUNTKEYSINSLOT", slot).String())
	require.Len(t, n.Do("CLUSTER", "GETKEYSINSLOT", slot, "2").Elems, 2)
	require.Len(t, n.Do("CLUSTER", "GETKEYSINSLOT", slot, "100").Elems, 3)
	require.Empty(t, n.Do("CLUSTER", "GETKEYSINSLOT", slot, "0").Elems)
	require.Equal(t, "+OK", n.Do("CLUSTER", "ADDSLOTS", slot).String())
	require.Equal(t, "-ERR Can't assign hashslot 15495 to a different node while I still hold keys for this hash slot.",
		n.Do("CLUSTER", "SETSLOT", slot, "NODE", peer).String())
	require.Equal(t, "-ERR DB must be empty to perform CLUSTER FLUSHSLOTS.", n.Do("CLUSTER", "FLUSHSLOTS").String())
	require.Equal(t, "-ERR To set a master the node must be empty and without assigned slots.", n.Do("CLUSTER", "REPLICATE", peer).String())
	require.Equal(t, "-ERR CLUSTER RESET can't be called with master nodes containing keys", n.Do("CLUSTER", "RESET").String())
	n.Executor.Exclusive(func() { n.KS.FlushAll(false) })
	require.Equal(t, "+OK", n.Do("CLUSTER", "SETSLOT", slot, "NODE", peer).String())
	require.Equal(t, peer, f.CurrentView.Table.Node(f.CurrentView.Table.Owner(15495)).ID)
	require.True(t, f.CurrentView.IsReplica(), "the last slot went")
	require.Equal(t, "+OK", n.Do("CLUSTER", "RESET", "HARD").String())
	require.True(t, f.Ready.Renamed)
}

// TestClusterInGate: inside EXEC the world is stopped already.
func TestClusterInGate(t *testing.T) {
	n, _ := newClusterNode(t, nil)
	s, _ := n.Ctx.Env.Table.Resolve([][]byte{[]byte("cluster"), []byte("flushslots")})
	n.Executor.Exclusive(func() {
		n.Ctx.Locker = keyspace.NoLock
		n.Ctx.Bind(s, [][]byte{[]byte("cluster"), []byte("flushslots")}, 0)
		s.Handler(n.Ctx)
	})
	require.Equal(t, "+OK\r\n", string(n.W.Buf))
}

func TestClusterDiskFull(t *testing.T) {
	n, f := newClusterNode(t, nil)
	f.DiskFull = errors.New("no space left on device")
	for _, args := range [][]string{{"SAVECONFIG"}, {"ADDSLOTS", "1"}, {"BUMPEPOCH"}} {
		require.Equal(t, "-ERR error saving the cluster node config: no space left on device", n.Do(append([]string{"CLUSTER"}, args...)...).String())
	}
}

func TestClusterLinks(t *testing.T) {
	n, f := newClusterNode(t, nil)
	f.LinkInfos = []cluster.LinkInfo{{Outbound: true, Node: "a", CreateTime: 5, Events: "rw", SendBufAllocated: 10, SendBufUsed: 4}, {Node: "b"}}
	n.W.Proto = 3
	require.Equal(t, `*[%[$"direction" $"to" $"node" $"a" $"create-time" :5 $"events" $"rw" $"send-buffer-allocated" :10 $"send-buffer-used" :4] `+
		`%[$"direction" $"from" $"node" $"b" $"create-time" :0 $"events" $"" $"send-buffer-allocated" :0 $"send-buffer-used" :0]]`,
		n.Do("CLUSTER", "LINKS").String())
}

// TestClusterEndpoints: cluster-preferred-endpoint-type in SLOTS and SHARDS.
func TestClusterEndpoints(t *testing.T) {
	for kind, want := range map[cluster.EndpointType]string{
		cluster.EndpointIP:       `*[$"1.2.3.4" :7000 $"{me}" *[$"hostname" $"h"]]`,
		cluster.EndpointHostname: `*[$"h" :7000 $"{me}" *[$"ip" $"1.2.3.4"]]`,
		cluster.EndpointUnknown:  `*[(null $) :7000 $"{me}" *[$"ip" $"1.2.3.4" $"hostname" $"h"]]`,
	} {
		n, f := newClusterNode(t, func(c *cluster.Config) {
			c.AnnounceIP, c.AnnounceHostname, c.PreferredEndpoint = "1.2.3.4", "h", kind
		})
		require.Equal(t, "+OK", n.Do("CLUSTER", "ADDSLOTS", "7").String())
		require.Equal(t, "*[*[:7 :7 "+want+"]]", strings.ReplaceAll(n.Do("CLUSTER", "SLOTS").String(), f.CurrentView.MyID(), "{me}"))
	}
	n, _ := newClusterNode(t, func(c *cluster.Config) { c.PreferredEndpoint = cluster.EndpointHostname })
	require.Equal(t, "+OK", n.Do("CLUSTER", "ADDSLOTS", "7").String())
	require.Contains(t, n.Do("CLUSTER", "SLOTS").String(), `*[$"?" :7000`)
}
