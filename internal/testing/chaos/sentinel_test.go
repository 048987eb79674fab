//go:build oracle

package chaos

import (
	"fmt"
	"net"
	"strconv"
	"testing"

	"clusternode/internal/testing/testserver"

	"github.com/stretchr/testify/require"
)

// deploy starts a deployment with short timers for a parallel test. Its sentinels detect no failure until arm is called, so that a slow
// start causes no failover.
func deploy(t *testing.T, p SentinelPlan) *Deployment {
	t.Parallel()
	p.Server, p.DownAfter, p.Quick = server(t), Patience, true
	d := Deploy(t, p)
	d.Hosts[0].Node.writeReplicated("before", 2)
	return d
}

// arm makes the sentinels of the hosts detect a failure after one second.
func arm(hosts ...*Host) {
	for _, h := range hosts {
		h.Sentinel.Set("down-after-milliseconds", "1000")
	}
}

// disarm undoes arm. Only the failure that a test causes leads to a failover, even on a busy machine.
func disarm(hosts ...*Host) {
	for _, h := range hosts {
		h.Sentinel.Set("down-after-milliseconds", strconv.FormatInt(Patience.Milliseconds(), 10))
	}
}

// writeReplicated sets a key to its own name and waits until that many replicas have it.
func (n *Node) writeReplicated(key string, replicas int) {
	n.c.t.Helper()
	conn, err := testserver.DialWithin(n.Addr, Patience)
	n.c.must(err)
	defer conn.Close()
	for _, command := range [][]string{{"SET", key, key}, {"WAIT", strconv.Itoa(replicas), "0"}} {
		v, err := conn.Do(command...)
		if err != nil || v.IsError() {
			n.c.t.Fatalf("%s: %q: %s %v", n, command, v.Str, err)
		}
	}
}

// stat returns a field of INFO stats.
func (n *Node) stat(field string) string { return infoField(n.Do("INFO", "stats").Str, field) }

// switchEvent is the event of a completed failover.
func switchEvent(from, to *Host) string {
	return fmt.Sprintf("+switch-master %s %s %d %s %d", primaryName, from.announced, nodePort, to.announced, nodePort)
}

// requireData checks that a write to the primary reaches all hosts, and that they have the key from before the fault and no others.
func requireData(t *testing.T, primary *Host, hosts []*Host) {
	t.Helper()
	primary.Node.writeReplicated("after", len(hosts)-1)
	for _, h := range hosts {
		var keys []string
		for _, key := range h.Node.Do("KEYS", "*").Elems {
			keys = append(keys, key.Str)
		}
		require.ElementsMatch(t, []string{"before", "after"}, keys, h.Node)
	}
}

// TestSentinelMovesVirtualIP stops the primary. Clients find its successor at the same address, and it returns as a replica.
func TestSentinelMovesVirtualIP(t *testing.T) {
	d := deploy(t, SentinelPlan{VirtualIP: true})
	old, survivors := d.Hosts[0], d.Hosts[1:]
	virtual := net.JoinHostPort(d.virtualIP(), strconv.Itoa(nodePort))
	requireVirtualIP := func(h *Host) {
		t.Helper()
		v, err := testserver.Do(virtual, "INFO", "server")
		require.NoError(t, err)
		require.Equal(t, infoField(h.Node.Do("INFO", "server").Str, "run_id"), infoField(v.Str, "run_id"), "the virtual IP is not on %s", h)
	}
	requireVirtualIP(old)

	require.NoError(t, old.Node.Stop(Patience))
	arm(d.Hosts...)
	next := d.AwaitStable(survivors...)
	disarm(d.Hosts...)
	require.Equal(t, "1", next.Node.stat("sync_partial_ok"))
	require.Equal(t, "0", next.Node.stat("sync_full"))
	for _, h := range d.Hosts {
		h.Sentinel.AwaitLogged(switchEvent(old, next))
		role := "observer"
		if h.Sentinel.Logged("+promoted-slave") > 0 {
			role = "leader"
		}
		want := fmt.Sprintf("%s %s start %s %d %s %d\n", primaryName, role, old.addr, nodePort, next.addr, nodePort)
		d.c.until("client-reconfig-script on "+h.name, func() string {
			if got := h.Sentinel.scriptArguments(); got != want {
				return fmt.Sprintf("the arguments are %q, want %q", got, want)
			}
			return ""
		})
	}
	requireVirtualIP(next)
	_, err := testserver.Do(virtual, "SET", "after", "after")
	require.NoError(t, err)

	old.Node.Restart()
	require.Equal(t, next, d.AwaitStable(d.Hosts...))
	requireData(t, next, d.Hosts)
	requireVirtualIP(next)
}

// TestSentinelMinorityNeverFailsOver isolates a sentinel with quorum 1, together with a replica that it could promote.
func TestSentinelMinorityNeverFailsOver(t *testing.T) {
	d := deploy(t, SentinelPlan{})
	primary, alone := d.Hosts[0], d.Hosts[2]
	d.Isolate(alone)
	alone.Sentinel.Set("quorum", "1", "failover-timeout", "1000")
	arm(alone)
	alone.Sentinel.AwaitLogged("+odown")
	d.c.until("two lost elections", func() string {
		require.Zero(t, alone.Sentinel.Logged("+elected-leader"))
		if lost := alone.Sentinel.Logged("-failover-abort-not-elected"); lost < 2 {
			return fmt.Sprintf("%d so far", lost)
		}
		return ""
	})
	require.Equal(t, "slave", alone.Node.info("role"))

	// Sentinels vote for any candidate, so an election that is still open when the partition heals could be won.
	disarm(alone)
	d.AwaitStable(d.Others(alone)...)
	d.c.until("end of the last election", func() string {
		if s := alone.Sentinel; s.Logged("-odown") == 0 || s.Logged("+try-failover") > s.Logged("-failover-abort-not-elected") {
			return "the sentinel is still a candidate"
		}
		return ""
	})
	d.Heal()
	require.Equal(t, primary, d.AwaitStable(d.Hosts...))
	requireData(t, primary, d.Hosts)
	for _, h := range d.Hosts {
		require.Zero(t, h.Sentinel.Logged("+elected-leader"), h.Sentinel)
	}
}

// TestSentinelReplacesIsolatedPrimary isolates the primary's host. After the partition, its sentinel adopts the new configuration, and
// its node becomes a replica and discards the writes that it accepted meanwhile.
func TestSentinelReplacesIsolatedPrimary(t *testing.T) {
	d := deploy(t, SentinelPlan{})
	old, majority := d.Hosts[0], d.Hosts[1:]
	d.Isolate(old)
	old.Node.Do("SET", "isolated", "isolated")
	arm(d.Hosts...)
	next := d.AwaitStable(majority...)
	disarm(d.Hosts...)
	require.Equal(t, old, old.Sentinel.primaryAmong(d.Hosts))

	d.Heal()
	old.Sentinel.AwaitLogged(switchEvent(old, next))
	require.Equal(t, next, d.AwaitStable(d.Hosts...))
	requireData(t, next, d.Hosts)
}

// TestSentinelFollowsHostName replaces the primary's host with one that has the same name and another address. The old address drops
// all packets.
func TestSentinelFollowsHostName(t *testing.T) {
	d := deploy(t, SentinelPlan{Hostnames: true})
	old, majority := d.Hosts[0], d.Hosts[1:]
	d.Isolate(old)
	old.Sentinel.Kill()
	old.Node.Kill()
	arm(majority...)
	next := d.AwaitStable(majority...)

	d.Replace(old)
	hosts := d.Others(old)
	d.c.until("replica at the new address", func() string { return replicationPending(next, hosts) })
	disarm(majority...)
	require.Equal(t, next, d.AwaitStable(hosts...))
	requireData(t, next, hosts)
}

// TestSentinelWithSilentResolver kills the primary while the sentinels' DNS queries get no reply. Redis blocks in its lookups and fails
// this test. TestFailoverTimesSentinel measures the same case.
func TestSentinelWithSilentResolver(t *testing.T) {
	d := deploy(t, SentinelPlan{Hostnames: true})
	old, survivors := d.Hosts[0], d.Hosts[1:]
	d.sentinelDNS.silent.Store(true)
	old.Node.Kill()
	d.c.until("DNS query", func() string {
		if d.sentinelDNS.ignored.Load() == 0 {
			return "no sentinel looks up the name of the unreachable primary"
		}
		return ""
	})
	arm(d.Hosts...)
	next := d.AwaitStable(survivors...)
	disarm(d.Hosts...)
	for _, h := range d.Hosts {
		h.Sentinel.AwaitLogged(switchEvent(old, next))
	}

	old.Node.Restart()
	require.Equal(t, next, d.AwaitStable(d.Hosts...))
	requireData(t, next, d.Hosts)
}
