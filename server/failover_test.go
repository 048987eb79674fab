package server

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
)

// lagging are a primary and a replica that does not apply what comes.
func lagging(t *testing.T) (a, b *testNode, bPort string) {
	a, aPort := startPort(t, false)
	b, bPort = startPort(t, false)
	b.dial().do("REPLICAOF", "127.0.0.1", aPort)
	poll.Until(t, func() bool { return b.s.repl.link.Up() && a.s.failoverTargets()[0].Online }, "b is up")
	synced(t, a, b)
	b.s.pause.Begin(time.Now().UnixMilli(), time.Now().Add(time.Hour).UnixMilli(), false)
	a.dial().do("SET", "late", "1")
	return a, b, bPort
}

func TestForcedFailover(t *testing.T) {
	a, b, bPort := lagging(t)
	ac := a.dial()
	require.Equal(t, "+OK", ac.do("FAILOVER", "TO", "127.0.0.1", bPort, "FORCE", "TIMEOUT", "50"))
	poll.Until(t, func() bool { return !b.s.repl.Replica.Load() }, "b took over")
	b.s.pause.End()
	poll.Until(t, func() bool { return a.s.repl.link.Up() && a.s.repl.failover.State().String() == "no-failover" }, "a follows")
	synced(t, b, a)
	require.Equal(t, "(null $)", ac.do("GET", "late"), "that was the price")
}

// failOverToLostReplica begins a forced failover to the port of a replica that has already disconnected. A fake replica
// announces that port until FAILOVER has replied, so the real one does not have to leave within the timeout.
func (n *testNode) failOverToLostReplica(port string) {
	poll.Until(n.t, func() bool { return n.s.repl.primary.ReplicaCount() == 0 }, "the replica has disconnected")
	fake, c := n.attach("listening-port", port, "ip-address", "127.0.0.1"), n.dial()
	defer fake.nc.Close()
	n.online(1)
	require.Equal(n.t, "+OK", c.do("SET", "unacknowledged", "1"))
	require.Equal(n.t, "+OK", c.do("FAILOVER", "TO", "127.0.0.1", port, "FORCE", "TIMEOUT", "50"))
}

func TestFailoverIsRefused(t *testing.T) {
	a, b, bPort := lagging(t)
	require.Equal(t, "+OK", b.dial().do("REPLICAOF", "NO", "ONE")) // it does not wait for being asked
	a.failOverToLostReplica(bPort)
	poll.Equal(t, "no-failover", func() string { return a.s.repl.failover.State().String() }, "a is told")
	require.False(t, a.s.repl.Replica.Load())
	require.Equal(t, "+OK", a.dial().do("SET", "a", "1"))
}

// TestFailoverWithoutTarget: whoever has become a replica for a failover tries
// until the other one answers, or somebody gives it up.
func TestFailoverWithoutTarget(t *testing.T) {
	a, b, bPort := lagging(t)
	ac := a.dial()
	b.s.Close()
	a.failOverToLostReplica(bPort)
	poll.Until(t, a.s.repl.Replica.Load, "it is a replica")
	require.Equal(t, "failover-in-progress", a.s.repl.failover.State().String())
	id := a.s.repl.Identity().ID
	require.Equal(t, "+OK", ac.do("FAILOVER", "ABORT"))
	require.False(t, a.s.repl.Replica.Load())
	require.Equal(t, id, a.s.repl.Identity().ID2)
	require.Equal(t, "+OK", ac.do("SET", "a", "1"))
}

func TestLinkIsKilled(t *testing.T) {
	onBothPaths(t, func(t *testing.T, start func(...string) *testNode) {
		n := start()
		p := newFakePrimary(t)
		c := n.follow(p)
		l := p.accept()
		l.handshake()
		l.full(5, dumpOf(t))
		l.ack(5)
		require.Equal(t, ":0", c.do("CLIENT", "KILL", "TYPE", "replica"))
		require.Equal(t, ":1", c.do("CLIENT", "KILL", "TYPE", "master"))
		l = p.accept()
		require.Equal(t, "PSYNC "+fakeID+" 6", l.handshake())
	})
}

func TestErrorsMayEndTheReplica(t *testing.T) {
	n := startNode(t, false, "--propagation-error-behavior", "panic-on-replicas")
	p := newFakePrimary(t)
	n.follow(p)
	l := p.accept()
	l.handshake()
	l.full(0, dumpOf(t, "s", "x"))
	l.ack(0)
	l.send(encode("LPUSH", "s", "1"))
	select {
	case <-n.s.Done():
	case <-time.After(poll.Limit):
		require.Fail(t, "it goes on")
	}
	require.ErrorContains(t, n.s.Err(), "This replica panicked sending an error to its master after processing the command 'lpush'")
}
