package server

import (
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
	"clusternode/internal/testing/testserver"
)

// movedTo is the redirection to a node for the key or channel b.
func movedTo(n *testNode) string { return fmt.Sprintf("-MOVED 3300 127.0.0.1:%d", n.s.cfg.Int("port")) }

// keepAsking plays an application that never reloads its slot map.
func keepAsking(n *testNode) { n.s.life.leaving.drain.departure.noteAsked(int64(time.Hour)) }

func (n *testNode) onlyRedirects() bool { return denial(n.s.denials.Load())&denyExited != 0 }

func TestStoppingNodeOnlyRedirects(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	old, next := startAsyncPair(t, "--save", "3600 1", "--replica-serve-stale-data", "no")
	app, subscriber, moved := old.dial(), old.dial(), movedTo(next.testNode)
	sharded := old.dial()
	subscriber.talk("SUBSCRIBE b", "subscribe")
	sharded.talk("SSUBSCRIBE b", "ssubscribe")
	require.Equal(t, "+OK", old.do("SET", "b", "1"))
	require.Equal(t, "+OK", next.do("CLUSTER", "FAILOVER"))
	poll.Until(t, func() bool { return old.s.repl.link.Up() && old.s.bus.node.View().OK() })
	app.talk("READONLY;GET b", "+OK", "1")
	queued := old.dial()
	queued.talk("READONLY;MULTI;GET b", "+OK", "+OK", "+QUEUED")
	keepAsking(old.testNode)
	old.send("SHUTDOWN")
	poll.Until(t, old.onlyRedirects)

	require.Contains(t, sharded.read(), "sunsubscribe")
	require.True(t, sharded.closed())
	require.True(t, subscriber.closed())
	require.FileExists(t, old.s.cfg.Path("dbfilename"))
	poll.Equal(t, 0, next.s.repl.primary.LocalReplicaCount)
	poll.Contains(t, "disconnected", func() string { return next.do("CLUSTER", "NODES") })
	require.Equal(t, moved, queued.do("EXEC"))
	for _, c := range []*testClient{app, old.dial()} {
		c.talk("GET b;SET b 2;PUBLISH b x;SSUBSCRIBE b;BLPOP b 0", moved, moved, moved, moved, moved)
		c.talk("PING;CLIENT SETNAME a;EVAL return 0", "+PONG", "+OK", "-MOVED 0 ")
		c.talk("CLUSTER RESET;CONFIG SET hz 9;PSYNC ? -1", errExiting, errExiting, errExiting)
		require.Contains(t, c.do("CLUSTER", "SLOTS"), next.s.bus.node.View().MyID())
		require.NotContains(t, c.do("CLUSTER", "NODES"), "disconnected")
		require.Contains(t, c.do("INFO"), "shutdown_in_milliseconds")
	}
	for _, command := range []string{"SUBSCRIBE b", "DBSIZE", "FLUSHALL", "SCRIPT LOAD return", "SCAN 0", "RANDOMKEY"} {
		c := old.dial()
		c.talk("GET b;"+command+";GET b", moved)
		require.True(t, c.closed(), command)
	}
	jedis := old.dial()
	jedis.talk("CLIENT SETINFO LIB-NAME jedis;CLIENT SETINFO LIB-VER 7.5.3;PUBLISH b x", "+OK", "+OK", moved)
	jedis.talk("CLIENT SETINFO LIB-VER 8.0.2;GET b;PUBLISH b x", "+OK", moved)
	require.True(t, jedis.closed(), "Jedis 8 follows no redirection of a command without keys")
	old.dial().send("SHUTDOWN", "NOW")
	old.awaitExit()
}

func TestRedirectingNodeExits(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	for name, c := range map[string]struct {
		directives []string
		flags      ShutdownFlags
		use        string // the commands of an application, which then disconnects
		busy       bool   // the application never learns
		redirects  bool
	}{
		"unused":            {use: "PING"},
		"now":               {use: "GET b", flags: ShutdownFlags{Now: true}},
		"without a timeout": {use: "GET b", directives: []string{"--shutdown-timeout", "0"}},
		"needed for writes": {use: "GET b", directives: []string{"--min-replicas-to-write", "1"}},
		"clients have left": {use: "GET b;PING", redirects: true},
		"publisher":         {use: "PUBLISH b x", redirects: true},
		"clients stay":      {use: "GET b", directives: []string{"--shutdown-timeout", "2"}, busy: true, redirects: true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			primary, replica := startShardPair(t, c.directives...)
			primary.eventually(t, "+OK", "SET", "b", "1") // the replication stream is no application
			require.Equal(t, ":1", primary.do("WAIT", "1", "0"))
			poll.Until(t, func() bool { return replica.s.life.leaving.drain.departure.former.Load() != nil })
			if c.busy {
				keepAsking(replica.testNode)
			}
			app := replica.dial()
			for command := range strings.SplitSeq(c.use+";QUIT", ";") {
				app.doLine(command)
			}
			require.NoError(t, replica.s.Shutdown(c.flags))
			replica.awaitExit()
			require.Equal(t, c.redirects, replica.onlyRedirects())
		})
	}
}

func TestRedirectingNodeNoticesThatItIsNeeded(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	primary, replica := startShardPair(t)
	poll.Until(t, func() bool { return replica.s.life.leaving.drain.departure.former.Load() != nil })
	view := replica.s.bus.node.View()
	replica.s.bus.Close()
	needed := make(chan struct{})
	go func() {
		replica.s.awaitNeed(t.Context(), view)
		close(needed)
	}()
	accepted := func() float64 { return infoNumber(t, primary.infoText("stats"), "total_connections_received") }
	before := accepted()
	poll.Until(t, func() bool { return accepted() >= before+3 })
	require.False(t, ended(needed))
	primary.s.Close()
	poll.Until(t, func() bool { return ended(needed) })
}

// Lettuce repeats a command after the end of a connection, but not after a reset.
func TestDepartingNodeResetsNoSubscriber(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	for _, departure := range []string{"SHUTDOWN", "CLUSTER RESET"} {
		primary, replica := startAsyncPair(t)
		poll.Until(t, func() bool { return replica.s.life.leaving.drain.departure.former.Load() != nil })
		const subscribers = 100
		ends := make(chan error, subscribers)
		for range subscribers {
			c, err := net.Dial("tcp", fmt.Sprint("127.0.0.1:", replica.s.cfg.Int("port")))
			require.NoError(t, err)
			_, err = c.Write([]byte("SSUBSCRIBE b\r\n"))
			require.NoError(t, err)
			_, err = c.Read(make([]byte, 1))
			require.NoError(t, err)
			go func() {
				for err := error(nil); err == nil; time.Sleep(time.Millisecond) {
					_, err = c.Write([]byte("\r\n"))
				}
			}()
			go func() {
				_, err := io.Copy(io.Discard, c)
				ends <- errors.Join(err, c.Close())
			}()
		}
		replica.send(strings.Fields(departure)...)
		for range subscribers {
			require.NoError(t, <-ends, departure)
		}
		primary.s.Close()
	}
}

func TestFailedShutdownEndsRedirections(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	primary, replica := startShardPair(t, "--cluster-durability", "sync", "--cluster-node-timeout", "600000")
	members := func() int { return len(primary.s.bus.node.View().Durability().Replicas) }
	poll.Equal(t, 1, members)
	require.NoError(t, os.RemoveAll(replica.s.cfg.Path("dbfilename")))
	require.NoError(t, os.Mkdir(replica.s.cfg.Path("dbfilename"), 0o700))
	require.ErrorIs(t, replica.s.Shutdown(ShutdownFlags{Save: true}), errShutdownFailed)
	replica.talk("READONLY;EXISTS b;PUBLISH b x", "+OK", ":0", ":0")
	poll.Equal(t, 1, members)
}

func TestReplicaLeavesTheInSyncSetBeforeItPauses(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	primary, replica := startShardPair(t, "--cluster-durability", "sync", "--cluster-node-timeout", "600000")
	members := func() int { return len(primary.s.bus.node.View().Durability().Replicas) }
	poll.Equal(t, 1, members)

	release := replica.wedge("gate")
	go func() { _ = replica.s.Shutdown(ShutdownFlags{}) }() // awaitExit checks the result
	poll.Equal(t, 0, members)
	require.Equal(t, "+OK", primary.do("SET", "b", "1"))
	release()
	replica.awaitExit()
}

func TestRemovedNodeLeadsClientsToItsCluster(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	for _, how := range []string{"reset", "forget", "forget and reset"} {
		t.Run(how, func(t *testing.T) {
			t.Parallel()
			start := func(directives ...string) *testNode { return startNode(t, false, directives...) }
			owner, removed := startWithProxy(t, start), startWithProxy(t, start)
			form(t, testserver.Shards(1), owner, removed)
			ownerID, moved := owner.s.bus.node.View().MyID(), movedTo(owner)
			app, subscriber, proxied := removed.dialOwn(), removed.dialOwn(), removed.dialProxy()
			subscriber.talk("SUBSCRIBE b", "subscribe")
			forget := []string{"CLUSTER", "FORGET", removed.s.bus.node.View().MyID()}
			if strings.Contains(how, "forget") {
				require.Equal(t, "+OK", owner.admin(forget...))
				poll.Until(t, func() bool { return removed.s.bus.latest.Load().Autopilot().Forgotten })
			}
			if strings.Contains(how, "reset") {
				require.Equal(t, "+OK", removed.admin("CLUSTER", "RESET", "HARD"))
				require.NotContains(t, app.do("CLUSTER", "NODES"), ownerID, "tools see an empty node")
				require.NotContains(t, app.do("CLUSTER", "SHARDS"), ownerID)
			}
			require.True(t, subscriber.closed())
			require.True(t, proxied.closed())
			app.talk("GET b;PUBLISH b x;FCALL f 0;DBSIZE;FLUSHALL", moved, moved, "-MOVED 0 ", ":0", "+OK")
			app.talk("CLIENT SETINFO LIB-NAME Lettuce", "+OK")
			for _, subcommand := range []string{"SLOTS", "SHARDS", "NODES"} {
				require.Contains(t, app.do("CLUSTER", subcommand), ownerID)
			}

			removed.s.life.leaving.drain.departure.mapExpires.Store(new(time.Now()))
			require.Equal(t, moved, app.do("GET", "b"))
			require.Contains(t, app.do("CLUSTER", "SLOTS"), "Connect to a member, such as "+strings.Fields(moved)[2])
			require.True(t, app.closed())

			require.Equal(t, "+OK", removed.admin("CLUSTER", "RESET", "HARD"))
			require.Equal(t, "+OK", owner.admin(forget...))
			require.NoError(t, testserver.Join([]*testNode{owner}, removed))
			poll.Contains(t, ownerID, func() string { return removed.admin("CLUSTER", "SLOTS") })
			removed.dialOwn().talk("SUBSCRIBE b", "subscribe")
			poll.NoError(t, func() error {
				_, err := testserver.Do(removed.proxy, "PING")
				return err
			})
		})
	}
}

func TestRemovedNodeFoundsAnotherCluster(t *testing.T) {
	t.Parallel()
	_, removed := startAsyncPair(t)
	subscriber := removed.dial()
	subscriber.talk("SSUBSCRIBE b", "ssubscribe")
	require.Equal(t, "+OK", removed.do("CLUSTER", "RESET"))
	require.Contains(t, subscriber.read(), "sunsubscribe")
	require.True(t, subscriber.closed())
	require.Equal(t, "+OK", removed.do("CLUSTER", "MEET", "127.0.0.1", fmt.Sprint(removed.s.cfg.Int("port"))))
	require.Contains(t, removed.do("GET", "b"), "-MOVED", "a handshake that leads nowhere changes nothing")
	form(t, testserver.Shards(1), removed.testNode)
	removed.eventually(t, "+OK", "SET", "b", "1")
}

// The demotion can reach a blocked client before the search for those whose slot has moved.
func TestDemotionRedirectsBlockedClients(t *testing.T) {
	t.Parallel()
	old, next := startAsyncPair(t)
	worker := old.dial()
	old.blocks(worker, "BLPOP", "b", "0")
	old.s.ks.Gate(func() {
		served := old.s.table.Swap(next.s.table.Load())
		defer old.s.table.Store(served)
		old.s.unblockAll("")
	})
	require.Equal(t, movedTo(old.testNode), worker.read(), "the owner in the table of the other node")
	worker.talk("PING", "+PONG")
}

func TestForgottenReplicaServesTheSlotsThatItTakes(t *testing.T) {
	t.Parallel()
	primary, copied := startAsyncPair(t)
	primaryID := primary.s.bus.node.View().MyID()
	require.Equal(t, "+OK", primary.do("CLUSTER", "FORGET", copied.s.bus.node.View().MyID()))
	poll.Until(t, func() bool { return copied.s.bus.latest.Load().Autopilot().Forgotten })
	copied.talk("CLUSTER FAILOVER TAKEOVER;CLUSTER FORGET "+primaryID, "+OK", "+OK")
	copied.eventually(t, "+OK", "SET", "b", "1")
}

func TestClusterNeedsAStoppingNode(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	for name, c := range map[string]struct {
		directives []string
		stops      int
		needed     bool
	}{
		"nothing is required": {stops: 2},
		"its primary is gone": {stops: 0, needed: true},
		"a majority":          {directives: []string{"--cluster-voters", "3"}, stops: 2, needed: true},
		"a replica":           {directives: []string{"--min-replicas-to-write", "1"}, stops: 2, needed: true},
		"an in-sync replica": {
			directives: []string{"--cluster-durability", "sync", "--cluster-min-in-sync-replicas", "1"},
			stops:      2, needed: true,
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			port, err := testserver.FreePorts(3)
			require.NoError(t, err)
			var nodes []*testNode
			for i := range 3 { // no node is marked as failed within this test
				nodes = append(nodes, startNode(t, false, append([]string{
					"--port", fmt.Sprint(port + i), "--bind", "127.0.0.1", "--cluster-enabled", "yes",
					"--cluster-node-timeout", "600000", "--repl-diskless-sync-delay", "0",
				}, c.directives...)...))
			}
			form(t, testserver.Shards(1), nodes...)
			for _, replica := range nodes[1:] {
				require.NoError(t, testserver.Replicate(replica, nodes[0]))
			}
			s := nodes[1].s
			up := func(string) bool { return true }
			needed := func() bool { return clusterNeedsNode(s.bus.node.View(), s.cfg, up) }
			if name == "a majority" {
				poll.Equal(t, "on", func() string { return s.bus.node.View().Voters().State })
			}
			poll.Equal(t, false, needed)
			nodes[c.stops].s.Close()
			poll.Until(t, func() bool { return !s.bus.node.View().Connected("127.0.0.1", port+c.stops) })
			require.Equal(t, c.needed, needed())
		})
	}
}
