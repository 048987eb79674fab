package server

import (
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/command/core"
	"clusternode/internal/tenant/isolation"
	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
)

// forbidGate makes every request for the global lock wait until the result is called, or the test ends.
func forbidGate(t *testing.T, n *testNode) (allow func()) {
	x := n.s.ks.NewExecutor("test")
	x.Enter()
	x.Pin()
	x.Leave()
	t.Cleanup(x.Close)
	t.Cleanup(x.Unpin)
	return x.Unpin
}

// A command that needed the global lock would get no reply here.
func TestTenantCommandsNeedNoGate(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	tc := startTenantCluster(t, 1)
	tc.add("pinned")
	tc.add("sharded", "SHARDED")
	forbidGate(t, tc.nodes[0])
	for _, spec := range tc.nodes[0].s.env.Table.Specs() {
		mayNeedGate := spec.Lock != core.LockKeys || spec.Blocks || spec.Roams != nil
		if !isolation.Allowed(spec) || !mayNeedGate {
			continue
		}
		args := strings.Split(spec.FullName(), "|")
		for len(args) < max(spec.Arity, -spec.Arity) {
			args = append(args, "1")
		}
		for _, name := range []string{"pinned", "sharded"} {
			c := tc.nodes[0].dialOwn() // unlike a session, a backend filters nothing
			c.raw("@proxy begin\r\n" + encode("AUTH", name+"-password"))
			c.raw(encode("MULTI") + encode("SET", "1", "v") + encode(args...) + encode("EXEC"))
			c.raw(encode("MULTI") + encode("EVAL", "return", "1", "1") + encode(args...) + encode("EXEC"))
			c.raw(encode(slices.Concat([]string{"EVAL", "return redis.pcall(unpack(ARGV))", "1", "1"}, args)...))
			if name == "pinned" || !strings.HasPrefix(spec.FullName(), "flush") { // see TestLargeFlushDuringImportPrecedesTheGate
				c.raw(encode(args...))
			}
			c.raw(encode("ECHO", "the end"))
			for line := ""; line != "the end\r\n"; {
				var err error
				line, err = c.in.ReadString('\n')
				require.NoError(t, err, "%s of the %s tenant", spec.FullName(), name)
			}
			c.nc.Close()
		}
	}
	other := tc.login(1, "pinned")
	other.talk("client setname other;get k", "OK", "")
	tc.login(0, "pinned").talk("multi;set k v;client list;exec;multi;client kill id "+other.id()+";config set maxmemory 0;exec",
		"OK", "QUEUED", "QUEUED", "name=other", "OK", "QUEUED", "QUEUED", ":1")
}

// While the global lock waits for a tenant's transaction, the scripts of others must not wait for the global lock.
func TestScriptsOvertakeTheGateBehindATenantsTransaction(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	tc := startTenantCluster(t, 1)
	slow, s := tc.add("slow"), tc.nodes[0].s
	tc.add("quiet")
	tc.add("sharded", "SHARDED")
	c, quiet, flusher := tc.login(0, "slow"), tc.login(0, "quiet"), tc.login(0, "sharded")

	// CLIENT LIST waits for a loop that does not serve the proxy.
	release := make(chan struct{})
	if len(s.loops) == 0 {
		t.Skip("this system has no event loops")
	}
	s.loops[0].post(message{kind: messageCall, call: func() { <-release }})
	func() {
		defer close(release)
		c.talk("multi;set k v;client list", "OK", "QUEUED", "QUEUED")
		c.send("EXEC")
		poll.Until(t, func() bool { return s.ks.TenantSize(slow) == 1 }, "the transaction runs")
		flusher.send("FLUSHALL")
		poll.Until(t, s.ks.GateWanted, "the flush waits")
		quiet.talk("eval return(7) 0", ":7")
	}()
	c.talk("", "cmd=")
	flusher.talk("", "OK")
}

func TestLargeFlushDuringImportPrecedesTheGate(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	tc := startTenantCluster(t, 2)
	number := tc.add("a", "SHARDED")
	tc.replicate(1)
	own, source, ks := tc.inDB(1, number.DB(0)), tc.inDB(1, number.DB(0)), tc.nodes[1].s.ks
	own.do("EVAL", "for i = 1, 11000 do redis.call('SET', '{a}' .. i, i) end", "1", "{a}")
	source.says("CLUSTER SYNCSLOTS ESTABLISH "+tc.nodeID(0)+" job 3300 3300", "+OK", "SET {b}incoming 1", "+OK")
	own.says("FLUSHDB nonsense", "-ERR")
	require.Equal(t, 11001, ks.TenantSize(number))
	tc.awaitCopy(1)

	allow := forbidGate(t, tc.nodes[1])
	own.send("FLUSHDB")
	poll.Until(t, func() bool { return ks.TenantSize(number) == 1 }, "the keys are deleted")
	allow()
	own.talk("", "OK")
	tc.awaitCopy(1)
}
