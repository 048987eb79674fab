package gossip

import (
	"fmt"
	"math/rand/v2"
	"net"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/cluster"
	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
	"clusternode/slots"
)

// tlog sends log lines to the test while it runs.
type tlog struct {
	mu    sync.Mutex
	t     testing.TB
	name  string
	lines []string
}

func (l *tlog) Log(level cluster.LogLevel, text string) {
	if level < cluster.LogNotice {
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.lines = append(l.lines, text)
	if l.t != nil {
		l.t.Logf("%s %s %s", time.Now().Format("05.000"), l.name, text)
	}
}

func (l *tlog) detach() {
	l.mu.Lock()
	l.t = nil
	l.mu.Unlock()
}

func (l *tlog) contains(s string) bool { return l.count(s) > 0 }

func (l *tlog) count(s string) int {
	l.mu.Lock()
	defer l.mu.Unlock()
	return strings.Count(strings.Join(l.lines, "\n"), s)
}

// testNode is a node that can be killed and started again.
type testNode struct {
	*Node
	t   testing.TB
	cfg Config
	log *tlog
}

const testTimeout = 1500 * time.Millisecond

func startNode(t testing.TB, name string, change ...func(*Config)) *testNode {
	t.Helper()
	n := &testNode{t: t, log: &tlog{t: t, name: name}}
	t.Cleanup(n.log.detach)
	n.cfg = Config{
		Cluster: cluster.Config{NodeTimeout: testTimeout, Port: 6379, RequireFullCoverage: true, AllowReplicaMigration: true},
		Dir:     t.TempDir(), File: "nodes.conf", Bind: []string{"127.0.0.1"}, Log: n.log,
	}
	for _, f := range change {
		f(&n.cfg)
	}
	n.start()
	return n
}

func (n *testNode) start() {
	n.t.Helper()
	node, err := Start(n.cfg)
	require.NoError(n.t, err)
	n.Node = node
	n.t.Cleanup(node.Close)
}

func (n *testNode) meet(o *testNode) {
	n.t.Helper()
	require.NoError(n.t, n.Do(func(m *cluster.Machine, now time.Duration) error {
		return m.Meet(now, "127.0.0.1", 6379, o.BusPort())
	}))
}

func (n *testNode) own(first, last int) {
	n.t.Helper()
	require.NoError(n.t, n.Do(func(m *cluster.Machine, now time.Duration) error {
		return m.AddSlots(now, []slots.Range{{First: slots.Slot(first), Last: slots.Slot(last)}})
	}))
}

func (n *testNode) ok(known int) bool {
	v := n.View()
	return v.OK() && v.KnownNodes() == known && len(v.MemberIDs()) == known && v.Table.Assigned() == slots.Count
}

// ownerOf returns "" for an unassigned slot. A node may learn that the old owner has become a replica before it learns of the new one.
func (n *testNode) ownerOf(s slots.Slot) string {
	table := n.View().Table
	if owner := table.Owner(s); owner != slots.NoNode {
		return table.Node(owner).ID
	}
	return ""
}

func (n *testNode) id() string { return n.View().MyID() }

// startCluster starts n primaries that share the slots.
func startCluster(t testing.TB, n int, change ...func(*Config)) []*testNode {
	t.Helper()
	var nodes []*testNode
	for i := range n {
		nodes = append(nodes, startNode(t, fmt.Sprint(i), change...))
	}
	for i, node := range nodes {
		node.own(i*slots.Count/n, (i+1)*slots.Count/n-1)
		require.NoError(t, node.Do(func(m *cluster.Machine, now time.Duration) error {
			return m.SetConfigEpoch(now, uint64(i+1))
		}))
	}
	for _, node := range nodes[1:] {
		node.meet(nodes[0])
	}
	allOK(t, nodes)
	return nodes
}

func allOK(t testing.TB, nodes []*testNode) {
	t.Helper()
	for i, n := range nodes {
		poll.Until(t, func() bool { return n.ok(len(nodes)) }, fmt.Sprintf("node %d to be ok", i))
	}
}

func TestClusterForms(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	for _, n := range []int{1, 3, 6} {
		t.Run(fmt.Sprint(n), func(t *testing.T) {
			start := time.Now()
			nodes := startCluster(t, n, func(c *Config) { c.Secret = "sesame" })
			t.Logf("%d nodes ok %v after the first start", n, time.Since(start))
			for _, a := range nodes {
				require.Zero(t, a.Stats().DroppedHostile)
				// A cluster is ok when the records of all slots are known, which also go by
				// way of others: a link may come a moment later.
				poll.Until(t, func() bool { return len(a.Links()) == 2*(n-1) }, "a link to every node")
				for _, l := range a.Links() {
					require.Contains(t, string(a.View().AppendNodes(nil, cluster.Entrance{})), l.Node)
					require.Positive(t, l.CreateTime)
					require.Contains(t, []string{"r", "rw"}, l.Events)
					require.GreaterOrEqual(t, l.SendBufAllocated, l.SendBufUsed)
				}
				for _, b := range nodes {
					require.Contains(t, string(a.View().AppendNodes(nil, cluster.Entrance{})), b.id())
				}
			}
		})
	}
}

func TestRestartOnAnotherPort(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	nodes := startCluster(t, 3)
	id := nodes[1].id()
	nodes[1].Close()
	for _, n := range []*testNode{nodes[0], nodes[2]} {
		poll.Until(t, func() bool { return !n.View().OK() }, "the failure to be noticed")
	}
	nodes[1].start() // the system chooses another port
	require.Equal(t, id, nodes[1].id())
	allOK(t, nodes)
	awaitAddresses(t, nodes)
}

func TestRestartOfAllNodesOnOtherPorts(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	nodes := startCluster(t, 3, fixedBusPort(t))
	for _, n := range nodes {
		n.Close()
	}
	nodes[1].cfg.Cluster.BusPort, nodes[2].cfg.Cluster.BusPort = 0, 0 // only node 0 can be found where it was
	for _, n := range nodes {
		n.start()
	}
	allOK(t, nodes)
}

func TestForgetHolds(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	nodes := startCluster(t, 3)
	extra := startNode(t, "extra")
	extra.meet(nodes[0])
	for _, n := range append([]*testNode{extra}, nodes...) {
		poll.Until(t, func() bool { return len(n.View().MemberIDs()) == 4 }, "four nodes")
	}
	id := extra.id()
	require.NoError(t, nodes[2].Do(func(m *cluster.Machine, now time.Duration) error { return m.Forget(now, id) }))
	allOK(t, nodes)
	extra.Close()
	extra.start() // it still has all of them in its nodes.conf
	poll.Until(t, func() bool { return !extra.View().OK() }, "the forgotten node to notice")
	allOK(t, nodes)
	for _, n := range nodes {
		require.NotContains(t, string(n.View().AppendNodes(nil, cluster.Entrance{})), id)
	}
	extra.meet(nodes[1])
	for _, n := range append([]*testNode{extra}, nodes...) {
		poll.Until(t, func() bool { return len(n.View().MemberIDs()) == 4 }, "four nodes")
	}
}

func TestResetHardGivesANewName(t *testing.T) {
	testrun.Tier2(t)
	nodes := startCluster(t, 3)
	extra := startNode(t, "extra")
	extra.meet(nodes[0])
	for _, n := range append([]*testNode{extra}, nodes...) {
		poll.Until(t, func() bool { return len(n.View().MemberIDs()) == 4 }, "four nodes")
	}
	old := extra.id()
	require.NoError(t, extra.Do(func(m *cluster.Machine, now time.Duration) error {
		return m.Reset(now, cluster.ResetRequest{Hard: true, Empty: true})
	}))
	require.NotEqual(t, old, extra.id())
	require.Equal(t, 1, extra.View().KnownNodes())
	require.NoError(t, nodes[0].Do(func(m *cluster.Machine, now time.Duration) error { return m.Forget(now, old) }))
	extra.meet(nodes[0])
	allOK(t, nodes[:0])
	for _, n := range append([]*testNode{extra}, nodes...) {
		poll.Until(t, func() bool {
			text := string(n.View().AppendNodes(nil, cluster.Entrance{}))
			return len(n.View().MemberIDs()) == 4 && strings.Contains(text, extra.id()) && !strings.Contains(text, old)
		}, "the new name everywhere")
	}
}

// TestResetHardIsDeaf: what the old cluster says while a node is reset does not bring it back.
func TestResetHardIsDeaf(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	nodes := startCluster(t, 2)
	n := nodes[0]
	var news []byte
	require.NoError(t, nodes[1].Do(func(m *cluster.Machine, _ time.Duration) error {
		news = m.State()
		return nil
	}))
	reset := make(chan error)
	require.True(t, n.d.post(func() { // keeps the driver until both are in its inbox
		old := n.d.self
		go func() {
			reset <- n.Do(func(m *cluster.Machine, now time.Duration) error {
				return m.Reset(now, cluster.ResetRequest{Hard: true, Empty: true})
			})
		}()
		poll.Until(t, func() bool { return len(n.d.inbox) > 0 })
		n.d.gossiped(old, news)
	}))
	require.NoError(t, <-reset)
	require.NoError(t, n.Do(func(*cluster.Machine, time.Duration) error { return nil }))
	require.Equal(t, 1, n.View().KnownNodes())
}

func TestLostSlotsAreReported(t *testing.T) {
	testrun.Tier2(t)
	lost := make(chan slots.Set, 10)
	first := true
	nodes := startCluster(t, 2, func(c *Config) {
		if first {
			first = false
			c.Lost = func(s *slots.Set) { lost <- *s }
		}
	})
	from, to := nodes[0], nodes[1]
	fromID, toID := from.id(), to.id()
	require.NoError(t, to.Do(func(m *cluster.Machine, now time.Duration) error {
		return m.SetSlotImporting(now, 5, fromID, 0)
	}))
	require.NoError(t, to.Do(func(m *cluster.Machine, now time.Duration) error {
		return m.SetSlotNode(now, 5, toID, 0)
	}))
	set := <-lost
	require.True(t, set.Has(5))
	require.Equal(t, 1, set.Len())
	poll.Until(t, func() bool { return from.ownerOf(5) == toID }, "the table")
}

func TestSourceAddress(t *testing.T) {
	testrun.Tier2(t)
	a := startNode(t, "a")
	b := startNode(t, "b", func(c *Config) { c.SourceAddr = "127.0.0.9" })
	b.meet(a)
	poll.Until(t, func() bool { return len(a.View().MemberIDs()) == 2 && len(b.View().MemberIDs()) == 2 }, "both")
	dialsFrom := func(n *testNode, ip string) {
		conn, _, err := n.d.mesh.connect(address(cluster.Address{Host: "127.0.0.1", Port: a.BusPort()}), controlLink, a.id())
		require.NoError(t, err)
		defer conn.Close()
		require.Equal(t, ip, ipOf(conn.LocalAddr()))
		require.Contains(t, string(n.View().AppendNodes(nil, cluster.Entrance{})), n.id()+" 127.0.0.1:", "it announces where it listens")
	}
	dialsFrom(b, "127.0.0.9")

	// It may change before a link is dialled, and one that cannot be is no
	// reason not to.
	c := startNode(t, "c")
	require.ErrorContains(t, c.SetSourceAddr("nowhere"), "bind-source-addr")
	require.NoError(t, c.SetSourceAddr("127.0.0.8"))
	d := startNode(t, "d", func(c *Config) { c.SourceAddr = "203.0.113.9" })
	e := startNode(t, "e", func(c *Config) { c.SourceAddr = "::1" })
	for _, n := range []*testNode{c, d, e} {
		n.meet(a)
	}
	poll.Until(t, func() bool { return len(a.View().MemberIDs()) == 5 }, "all")
	dialsFrom(c, "127.0.0.8")
	_, err := Start(Config{Dir: t.TempDir(), File: "nodes.conf", Bind: []string{"127.0.0.1"}, SourceAddr: "nowhere", Log: discard{}})
	require.ErrorContains(t, err, "bind-source-addr")
}

func TestHostileBytesOnTheBusPort(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	nodes := startCluster(t, 3, func(c *Config) { c.Secret = "sesame" })
	addr := net.JoinHostPort("127.0.0.1", fmt.Sprint(nodes[0].BusPort()))
	for i := range 50 {
		c, err := net.Dial("tcp", addr)
		require.NoError(t, err)
		switch i % 3 {
		case 0:
			_, _ = c.Write([]byte("RCmb\x00\x00\x08\xb8garbage"))
		case 1: // a well-formed hello without the secret
			h := &clientHello{flags: helloSecure | helloAnyID, from: testName(1), key: [32]byte{1}}
			b, err := h.encode()
			require.NoError(t, err)
			_, _ = c.Write(append(b, make([]byte, 32)...))
		}
		defer c.Close()
	}
	poll.Until(t, func() bool { return nodes[0].Stats().DroppedForeign >= 30 }, "the count")
	other := startNode(t, "other secret", func(c *Config) { c.Secret = "guess" })
	other.meet(nodes[0])
	poll.Until(t, func() bool { return other.log.contains("handshake timed out") }, "the meet to fail")
	require.Equal(t, 1, other.View().KnownNodes())
	allOK(t, nodes)
}

func TestStuckNodeIsNoticed(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	var mu sync.Mutex
	stuck := false
	first := true
	nodes := startCluster(t, 3, func(c *Config) {
		if !first {
			return
		}
		first = false
		c.Stuck = func() bool {
			mu.Lock()
			defer mu.Unlock()
			return stuck
		}
	})
	set := func(v bool) {
		mu.Lock()
		stuck = v
		mu.Unlock()
	}
	set(true)
	poll.Until(t, func() bool { return !nodes[1].View().OK() && !nodes[2].View().OK() }, "others to notice")
	poll.Until(t, func() bool { return !nodes[0].View().OK() }, "the node to notice")
	set(false)
	allOK(t, nodes)
}

func TestTwoProcessesOnOneFileAreRefused(t *testing.T) {
	testrun.Tier2(t)
	a := startNode(t, "a")
	cfg := a.cfg
	_, err := Start(cfg)
	require.ErrorContains(t, err, "already used by a different Redis Cluster node")
	id := a.id()
	a.Close()
	a.start()
	require.Equal(t, id, a.id())
}

func TestCorruptNodesConfIsRefused(t *testing.T) {
	dir := t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(dir, "nodes.conf"), []byte("what is this\n"), 0o644))
	_, err := Start(Config{Dir: dir, File: "nodes.conf", Bind: []string{"127.0.0.1"}, Log: discard{}})
	require.ErrorContains(t, err, "corrupted cluster config file")
}

func TestPortInUseIsNamed(t *testing.T) {
	testrun.Tier2(t)
	a := startNode(t, "a")
	_, err := Start(Config{
		Cluster: cluster.Config{BusPort: a.BusPort(), NodeTimeout: time.Second},
		Dir:     t.TempDir(), File: "nodes.conf", Bind: []string{"127.0.0.1"}, Log: discard{},
	})
	require.ErrorContains(t, err, fmt.Sprint(a.BusPort()))
	b, err := Start(Config{
		Cluster: cluster.Config{NodeTimeout: time.Second},
		Dir:     t.TempDir(), File: "nodes.conf", Bind: []string{"127.0.0.1", "-203.0.113.7"}, Log: discard{},
	})
	require.NoError(t, err)
	b.Close()
	b.Close()
	require.ErrorIs(t, b.Do(func(*cluster.Machine, time.Duration) error { return nil }), ErrClosed)
}

func TestTwinIsLoud(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	nodes := startCluster(t, 3)
	dir := t.TempDir()
	text, err := os.ReadFile(filepath.Join(nodes[0].cfg.Dir, "nodes.conf"))
	require.NoError(t, err)
	require.NoError(t, os.WriteFile(filepath.Join(dir, "nodes.conf"), text, 0o644))
	twin := startNode(t, "twin", func(c *Config) { c.Dir = dir })
	require.Equal(t, nodes[0].id(), twin.id())
	poll.Until(t, func() bool {
		for _, n := range append([]*testNode{twin}, nodes...) {
			if n.Stats().Twins > 0 && n.log.contains("uses this node's ID") {
				return true
			}
		}
		return false
	}, "somebody to say so")
}

func TestTwentyNodesConverge(t *testing.T) {
	testrun.Tier2(t)
	if testing.Short() {
		t.Skip("a larger cluster takes seconds")
	}
	start := time.Now()
	nodes := startCluster(t, 20, func(c *Config) { c.Cluster.NodeTimeout = 5 * time.Second })
	t.Logf("20 nodes ok %v after the first start", time.Since(start))
	owners := func(n *testNode) (ids []string) {
		for r, o := range n.View().Table.Owned() {
			ids = append(ids, r.String()+" "+n.View().Table.Node(o).ID)
		}
		return ids
	}
	for _, n := range nodes {
		require.Equal(t, owners(nodes[0]), owners(n))
	}
}

func TestCloseLeavesNoGoroutines(t *testing.T) {
	testrun.Tier2(t)
	before := runtime.NumGoroutine()
	nodes := startCluster(t, 3, func(c *Config) { c.Secret = "sesame" })
	for _, n := range nodes {
		n.Close()
	}
	poll.Until(t, func() bool { return runtime.NumGoroutine() <= before+1 }, "the goroutines to end") // one runs this condition
}

func TestConfigure(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	nodes := startCluster(t, 3, func(c *Config) { c.Cluster.NodeTimeout = time.Minute })
	for _, n := range nodes {
		c := n.cfg.Cluster
		c.NodeTimeout, c.AnnounceHostname = time.Second, "localhost"
		require.NoError(t, n.Configure(c))
	}
	for _, n := range nodes {
		poll.Until(t, func() bool {
			return strings.Count(string(n.View().AppendNodes(nil, cluster.Entrance{})), ",localhost") == 3
		}, "the names")
	}
	nodes[2].Close()
	poll.Until(t, func() bool { return !nodes[0].View().OK() }, "the failure within the new timeout")
}

func TestChurn(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	rounds := 3
	if testing.Short() {
		rounds = 1
	}
	seed := uint64(time.Now().UnixNano())
	t.Log("seed", seed)
	r := rand.New(rand.NewPCG(seed, 0))
	nodes := startCluster(t, 5)
	for range rounds {
		for range 1 + r.IntN(4) {
			n := nodes[r.IntN(len(nodes))]
			n.Close()
			if r.IntN(2) == 0 {
				time.Sleep(time.Duration(r.IntN(400)) * time.Millisecond)
			}
			n.start() // on another port
		}
		allOK(t, nodes)
		// At least one node keeps its port in the next round, and the others find each other through it.
		awaitAddresses(t, nodes)
	}
}

// awaitAddresses waits until every node knows the current bus port of every other node.
// A node can be ok earlier, because a majority is enough for that.
func awaitAddresses(t *testing.T, nodes []*testNode) {
	t.Helper()
	for i, n := range nodes {
		for j, other := range nodes {
			line := fmt.Sprintf("%s 127.0.0.1:6379@%d ", other.id(), other.BusPort())
			poll.Contains(t, line, func() string { return string(n.View().AppendNodes(nil, cluster.Entrance{})) }, fmt.Sprintf("node %d to know the address of node %d", i, j))
		}
	}
}

// TestSoftResetLeavesOldNewsBehind: what a node had to tell about its old cluster must not reach the next one, which would join the two.
func TestSoftResetLeavesOldNewsBehind(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	old := startCluster(t, 3)
	next := startNode(t, "next")
	leaver := old[2]
	// Others have news, which the leaver passes on.
	for _, n := range old {
		require.NoError(t, n.Do(func(m *cluster.Machine, now time.Duration) error {
			_, err := m.BumpEpoch(now)
			return err
		}))
	}
	time.Sleep(50 * time.Millisecond)
	require.NoError(t, leaver.Do(func(m *cluster.Machine, now time.Duration) error {
		return m.Reset(now, cluster.ResetRequest{Empty: true})
	}))
	leaver.meet(next)
	poll.Until(t, func() bool { return len(leaver.View().MemberIDs()) > 1 && len(next.View().MemberIDs()) > 1 }, "the new cluster")
	time.Sleep(2 * time.Second)
	require.Equal(t, 2, leaver.View().KnownNodes())
	require.Equal(t, 2, next.View().KnownNodes())
	require.Equal(t, 3, old[0].View().KnownNodes())
}

// TestHold takes the slots of another node, as `redis-cli --cluster fix` does between MULTI and EXEC, while that one and others still
// say that it has them.
func TestHold(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	nodes := startCluster(t, 3)
	a, b := nodes[0], nodes[1]
	theirs := []slots.Range{{First: slots.Count * 2 / 3, Last: slots.Count - 1}}
	del := func(m *cluster.Machine, now time.Duration) error { return m.DelSlots(now, theirs) }
	assigned := func() bool { return a.View().Table.Assigned() == slots.Count }

	require.NoError(t, a.Do(del))
	poll.Until(t, assigned, "the slots to go back")

	release := a.Hold()
	require.NoError(t, a.Do(del))
	time.Sleep(testTimeout) // far more than it takes without Hold
	require.False(t, assigned())
	require.NoError(t, a.Do(func(m *cluster.Machine, now time.Duration) error {
		if _, err := m.BumpEpoch(now); err != nil {
			return err
		}
		return m.AddSlots(now, theirs)
	}))
	release()
	for _, n := range []*testNode{a, b} {
		poll.Until(t, func() bool { return n.ownerOf(slots.Count-1) == a.id() }, "the new owner everywhere")
	}
}
