//go:build oracle

package scenarios

import (
	"math/rand/v2"
	"os/exec"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testrun"
	"clusternode/internal/testing/testserver"
	"clusternode/slots"
)

// admin is a program that administers clusters.
type admin []string

func (a admin) run(args ...string) (string, error) {
	out, err := exec.Command(a[0], append(append([]string{}, a[1:]...), args...)...).CombinedOutput()
	return string(out), err
}

// settle repeats what may be refused as long as nodes still hear of what happened, and finishes moves that were broken off.
func (a admin) settle(c *shards, args ...string) string {
	c.t.Helper()
	var failed time.Time
	for {
		c.agree()
		out, err := a.run(args...)
		if err == nil {
			return out
		}
		if failed.IsZero() { // a try may take long
			failed = time.Now()
		}
		require.Less(c.t, time.Since(failed), patience, "%s\n%s", args, out)
		c.t.Logf("%s\n%s", args, out)
		c.dropCopies()
		out, _ = a.run("fix", c.nodes[0].Addr, "--cluster-yes")
		c.t.Logf("fix\n%s", out)
	}
}

// dropCopies deletes keys at the target of a move whose source has them, too: it died in the middle of MIGRATE, and clients went on writing to it.
// redis-cli leaves such keys to the administrator, and says so only when it has told the source to forget where the slot was going.
func (c *shards) dropCopies() {
	for _, n := range c.nodes {
		for _, open := range regexp.MustCompile(`\[(\d+)-<-`).FindAllStringSubmatch(n.do("CLUSTER", "NODES").Str, -1) {
			slot, err := strconv.Atoi(open[1])
			require.NoError(c.t, err)
			source, target := c.nodes[c.ownerOf(slot)], n.conn()
			for _, key := range n.do("CLUSTER", "GETKEYSINSLOT", open[1], "1000").Elems {
				if source.text("EXISTS", key.Str) != "1" {
					continue
				}
				for _, command := range [][]string{{"ASKING"}, {"DEL", key.Str}} {
					v, err := target.Do(command...)
					require.NoError(c.t, err)
					require.False(c.t, v.IsError(), v.Str)
				}
				c.t.Logf("%s is deleted on %s, which imports slot %d", key.Str, n.Addr, slot)
			}
		}
	}
}

// agree waits until all nodes find the cluster ok.
func (c *shards) agree() {
	c.t.Helper()
	var all []*testserver.Server
	for _, n := range c.nodes {
		all = append(all, n.Server)
	}
	require.NoError(c.t, testserver.AwaitCluster(all, len(all)))
}

// TestGrowAndShrink: a hundred clients write while a cluster gets a fourth primary, the source of a move is killed, and the fourth primary
// goes again; in one step by our program, and key by key by redis-cli.
func TestGrowAndShrink(t *testing.T) {
	testrun.Tier3(t)
	t.Parallel()
	for name, a := range map[string]admin{"clusternode": {binary(t, ours).Path, "cluster"}, "redis-cli": {"redis-cli", "--cluster"}} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := startShards(t, 3, false, "--appendonly", "yes", "--appendfsync", "always")
			w := c.count(true, 100, slots.Count)
			w.goesOn()
			first := c.nodes[0]
			fourth := testserver.StartNodes(t, binary(t, ours), 1, "--appendonly", "yes", "--appendfsync", "always")[0]
			a.settle(c, "add-node", fourth.Addr, first.Addr)
			c.add(fourth)

			grow := []string{"reshard", first.Addr, "--cluster-from", c.ids[0], "--cluster-to", c.ids[3], "--cluster-slots", "200", "--cluster-yes"}
			ended := make(chan string)
			go func() {
				out, _ := a.run(grow...) // what it says of a move whose source dies may be anything
				ended <- out
			}()
			time.Sleep(time.Duration(rand.IntN(500)) * time.Millisecond)
			first.Crash()
			time.Sleep(time.Duration(rand.IntN(1000)) * time.Millisecond)
			require.NoError(t, first.Restart())
			t.Logf("%s", <-ended)
			a.settle(c, grow...)
			require.Contains(t, a.settle(c, "check", first.Addr), "16384 slots")
			w.goesOn()

			a.settle(c, "rebalance", first.Addr, "--cluster-weight", c.ids[3]+"=0", "--cluster-yes") // its slots go back
			a.settle(c, "del-node", first.Addr, c.ids[3], "--cluster-yes")
			c.nodes = c.nodes[:3]
			w.goesOn()
			require.Contains(t, a.settle(c, "check", first.Addr), "16384 slots")
			w.check()
		})
	}
}

// TestMigrateThroughKills kills the source of a slot that goes over key by key, as redis-cli moves it, at any moment. When it is back it still knows
// where the slot goes: it makes no key that the target has, the move can go on, and nothing that was acknowledged is lost.
func TestMigrateThroughKills(t *testing.T) {
	t.Parallel()
	c := startShards(t, 2, false, "--appendonly", "yes", "--appendfsync", "always")
	w := c.count(true, 10, slots.Count)
	w.goesOn()
	for range envNumber(t, "KILLS", 12) {
		slot := int(slots.Of([]byte(strings.Trim(w.keys[rand.IntN(len(w.keys))], "{}"))))
		word, from := strconv.Itoa(slot), c.ownerOf(slot)
		source, target := c.nodes[from], c.nodes[1-from]
		migrate := func() (reply string, err error) {
			keys, err := source.ask("CLUSTER", "GETKEYSINSLOT", word, "100")
			if err != nil || len(keys.Elems) == 0 {
				return "NOKEY", err
			}
			args := []string{"MIGRATE", "127.0.0.1", target.port(), "", "0", "5000", "KEYS"}
			for _, key := range keys.Elems {
				args = append(args, key.Str)
			}
			v, err := source.ask(args...)
			return v.Str, err
		}
		require.Equal(t, "OK", target.text("CLUSTER", "SETSLOT", word, "IMPORTING", c.ids[from]))
		require.Equal(t, "OK", source.text("CLUSTER", "SETSLOT", word, "MIGRATING", c.ids[1-from]))
		ended := make(chan struct{})
		go func() {
			_, _ = migrate() // it may end in any way
			close(ended)
		}()
		time.Sleep(time.Duration(rand.IntN(8000)) * time.Microsecond)
		source.Crash()
		<-ended
		require.NoError(t, source.Restart())
		w.goesOn()
		c.dropCopies()
		source.untilQuietly("end of the move", func() bool {
			reply, err := migrate()
			require.NoError(t, err)
			return reply == "NOKEY"
		})
		for _, n := range []*node{target, source} {
			require.Equal(t, "OK", n.text("CLUSTER", "SETSLOT", word, "NODE", c.ids[1-from]))
		}
	}
	w.check()
}
