//go:build oracle

package chaos

import (
	"cmp"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"clusternode/internal/testing/testrun"
	"clusternode/internal/testing/testserver"

	"github.com/stretchr/testify/require"
)

func TestMain(m *testing.M) { InWorld(m.Run) }

// server is the one to break: ours, or that of $SERVER.
func server(t *testing.T) testserver.Binary {
	find := testserver.Ours
	if name := cmp.Or(os.Getenv("SERVER"), ours); name != ours {
		find = func() (testserver.Binary, error) { return testserver.Oracle(name) }
	}
	bin, err := find()
	require.NoError(t, err)
	return bin
}

// small is three primaries with a replica each, on hosts of their own.
func small(t *testing.T, bin testserver.Binary, args ...string) *Cluster {
	return Start(t, smallPlan(bin, args...))
}

// smallPlan has the server's default mode. In ours, clients need no WAIT.
func smallPlan(bin testserver.Binary, args ...string) Plan {
	return Plan{
		Server: bin, Primaries: 3, Replicas: 1, Timeout: time.Second, Apart: true, Args: args,
		Synchronous: bin.Name == ours, Plain: bin.Name == ours,
	}
}

// TestPrimaryCrashes: its replica takes over; it comes back as a replica, with its data or without.
func TestPrimaryCrashes(t *testing.T) {
	c := small(t, server(t))
	load := c.Load()
	for _, comeBack := range []func(*Node){(*Node).Restart, (*Node).RestartEmpty} {
		old := c.Shards[0].Primary()
		old.Kill()
		c.Shards[0].AwaitFailover(old)
		comeBack(old)
		c.AwaitWhole()
	}
	load.End().MustHold()
}

// TestPrimaryForgetsEverything: a primary without a file comes back at once, and empty. Its replica may not copy that.
func TestPrimaryForgetsEverything(t *testing.T) {
	c := small(t, server(t))
	load := c.Load()
	c.Wait(1)
	for _, s := range c.Shards {
		primary := s.Primary()
		primary.Kill()
		primary.RestartEmpty()
		c.AwaitWhole()
	}
	load.End().MustHold()
}

// TestAllNodesCrash: only the default write logs have the data. The second time, one node of each shard stays away.
func TestAllNodesCrash(t *testing.T) {
	if server(t).Name != ours {
		t.Skip("other servers have no write log")
	}
	c := small(t, server(t))
	load := c.Load()
	for _, away := range [][]*Node{nil, c.Nodes[len(c.Shards):]} {
		for _, n := range c.Nodes[:len(c.Shards)] { // they are the voters
			if n.Shard.Primary() != n {
				n.TakeOver("")
				c.AwaitWhole()
			}
		}
		c.Wait(0.5)
		for _, n := range c.Nodes {
			n.Pause() // so that none sees the end of another
		}
		for _, n := range c.Nodes {
			n.Kill()
		}
		for _, n := range c.Nodes {
			if !slices.Contains(away, n) {
				n.Restart()
			}
		}
		for _, n := range away {
			n.Shard.Nodes[0].write(n.Shard.key("probe"), "served without "+n.Name)
			n.Restart()
		}
		c.AwaitWhole()
	}
	load.End().MustHold()
}

// TestPrimaryRestartsFromOldDump: expired keys in the dump must not make it look newer than the replica.
func TestPrimaryRestartsFromOldDump(t *testing.T) {
	testrun.Tier3(t)
	c := small(t, server(t))
	load := c.WideLoad()
	for _, s := range c.Shards {
		restartFromOldFiles(c, s)
		c.AwaitWhole()
	}
	r := load.End()
	r.MustHold()
	require.Positive(t, min(r.Expired, r.Pops, r.LargeValues), "%+v", r.Coverage)
}

// TestPrimaryBlackout: all primaries crash and have no files. The first is back long before there is a majority to elect its replica.
func TestPrimaryBlackout(t *testing.T) {
	testrun.Tier3(t)
	c := small(t, server(t))
	load := c.Load()
	c.Wait(1)
	primaries := c.Nodes[:len(c.Shards)]
	for _, n := range primaries {
		n.Kill()
	}
	primaries[0].RestartEmpty()
	time.Sleep(handoverTime + 2*time.Second)
	for _, n := range primaries[1:] {
		n.RestartEmpty()
	}
	c.AwaitWhole()
	load.End().MustHold()
}

// TestPrimaryWantsItsPlaceBack: it took much that reached nobody, so its offset is greater than its successor's. It is told to take over
// before it has that one's data.
func TestPrimaryWantsItsPlaceBack(t *testing.T) {
	plan := smallPlan(server(t), "--appendonly", "yes", "--appendfsync", "always")
	plan.Synchronous, plan.Plain = false, false
	c := Start(t, plan)
	s := c.Shards[0]
	old, next, key := s.Primary(), s.Replica(), s.key("value")
	next.Do("CONFIG", "SET", "repl-diskless-sync-delay", "3")
	c.weather(between([][]string{hostsOf([]*Node{old}), hostsOf([]*Node{next})})...)
	old.write(key, strings.Repeat("x", 1<<20))
	old.Kill()
	s.AwaitFailover(old).write(key, "new")
	c.Heal()
	old.Restart()
	c.until("handover", func() string { return old.refuses("CLUSTER", "FAILOVER") })
	old.TakeOver("")
	c.AwaitWhole()
	require.Equal(t, "3", old.Do("STRLEN", key).Str)
}

// write sets a key as soon as the node serves it.
func (n *Node) write(key, value string) {
	n.c.until("write to "+n.Name, func() string { return n.refuses("SET", key, value) })
}

// refuses sends a command and returns its error, "" if there is none.
func (n *Node) refuses(command ...string) string {
	if _, err := n.ask(Patience, command...); err != nil {
		return err.Error()
	}
	return ""
}

// TestPrimaryIsCutOff: clients still reach it, but it may not serve them once it has a successor.
func TestPrimaryIsCutOff(t *testing.T) {
	c := small(t, server(t))
	load := c.Load()
	old := c.Shards[1].Primary()
	c.Isolate(old)
	c.Shards[1].AwaitFailover(old)
	c.Heal()
	c.AwaitWhole()
	load.End().MustHold()
}

// TestPrimaryStops: wherever in its work a process is stopped, when it goes on it answers nobody before it has heard of its successor.
func TestPrimaryStops(t *testing.T) {
	testrun.Tier3(t)
	c := small(t, server(t))
	load := c.Load()
	for i := range 6 {
		s := c.Shards[i%3]
		old := s.Primary()
		old.Pause()
		s.AwaitFailover(old)
		c.Wait(0.1)
		old.Resume()
		c.AwaitWhole()
	}
	load.End().MustHold()
}

// TestDelay: a long delay keeps a write from the replica, and through a short one it arrives.
func TestDelay(t *testing.T) {
	c := Start(t, Plan{Server: server(t), Primaries: 1, Replicas: 1, Timeout: Patience, Apart: true})
	defer c.Heal()
	s := c.Shards[0]
	client := s.newClient()
	defer client.giveUp()
	c.Delay(time.Hour)
	replies, what := client.do([]string{"SET", "key", "1"}, []string{"WAIT", "1", "200"})
	require.Equal(t, done, what)
	require.Zero(t, holders(replies, 1))
	c.Delay(10 * time.Millisecond)
	replies, _ = client.do(s.withWait(1, []string{"SET", "key", "2"})...)
	require.Equal(t, 1, holders(replies, 1))
}
