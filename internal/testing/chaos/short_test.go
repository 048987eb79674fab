//go:build oracle

package chaos

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"fmt"
	"net"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/testserver"
)

// The measurements of a short cluster-node-timeout. They run only if $NODETIMEOUT gives one, in milliseconds.
// $PRIMARIES and $REPLICAS are the shape, $DURABILITY is async or sync, $DIRECTIVES are more arguments of each node,
// and $FSYNC is what each fsync takes longer.

// syncDelay is what an fsync of a node takes longer now, and delayedSyncs counts them.
var (
	syncDelay, delayedSyncs atomic.Int64
	slowDisks               = sync.OnceValue(func() error {
		return delaySyncs(func() time.Duration {
			delayedSyncs.Add(1)
			return time.Duration(syncDelay.Load())
		})
	})
)

// startShort starts the cluster that the environment describes, and slows its disks down once it is whole.
func startShort(t *testing.T, fsync string) (c *Cluster, description string) {
	timeout := time.Duration(fromEnv(t, "NODETIMEOUT", 0)) * time.Millisecond
	if timeout == 0 {
		t.Skip("a measurement: set NODETIMEOUT")
	}
	mode := cmp.Or(os.Getenv("DURABILITY"), "async")
	require.Contains(t, []string{"sync", "async"}, mode, "DURABILITY")
	delay, err := time.ParseDuration(cmp.Or(os.Getenv("FSYNC"), fsync))
	require.NoError(t, err, "FSYNC")
	p := Plan{
		Server: server(t), Primaries: int(fromEnv(t, "PRIMARIES", 3)), Replicas: int(fromEnv(t, "REPLICAS", 1)), Timeout: timeout,
		Synchronous: mode == "sync", Plain: true, Args: strings.Fields(os.Getenv("DIRECTIVES")),
	}
	require.True(t, p.Primaries > 0 && p.Replicas > 0, "PRIMARIES and REPLICAS must be at least 1")
	if delay > 0 {
		require.NoError(t, slowDisks())
	}
	c = Start(t, p)
	c.awaitFixedVoters()
	syncDelay.Store(int64(delay))
	delayedSyncs.Store(0)
	t.Cleanup(func() { syncDelay.Store(0) })
	return c, fmt.Sprintf("%d x (1+%d) nodes, %s, timeout %s, fsync +%s %s", p.Primaries, p.Replicas, mode, timeout, delay, p.Args)
}

// awaitFixedVoters waits until the voters have started and every node reaches them, if the directives ask for fixed ones.
func (c *Cluster) awaitFixedVoters() {
	at := slices.Index(c.Args, "--cluster-voters")
	if at < 0 || c.Args[at+1] == "0" {
		return
	}
	c.until("fixed voters", func() string {
		for _, n := range c.Nodes {
			info := n.Do("INFO", "cluster").Str
			if state, got := infoField(info, "cluster_voters_state"), infoField(info, "cluster_voters_reachable"); state != "on" || got != c.Args[at+1] {
				return fmt.Sprintf("%s reaches %q voters in state %q", n, got, state)
			}
		}
		return ""
	})
}

// TestShortFailover kills a primary $TRIALS times, and prints the time until its shard has acknowledged the next write.
func TestShortFailover(t *testing.T) {
	c, description := startShort(t, "0")
	var took []time.Duration
	for i := range int(max(fromEnv(t, "TRIALS", 10), 1)) {
		s := c.Shards[i%len(c.Shards)]
		old := s.Primary()
		took = append(took, s.timeKill(old))
		old.Restart()
		c.AwaitWhole()
		c.awaitFixedVoters()
	}
	slices.Sort(took)
	c.tell("sorted: %v", took)
	fmt.Printf("\n%s: %d kills, median %s, worst %s\n", description, len(took), took[len(took)/2].Round(time.Millisecond), took[len(took)-1].Round(time.Millisecond))
}

// timeKill kills the primary under a client that writes one key at a time, follows redirects and tries the next node
// after an error. It returns the time until another node has acknowledged a write.
func (s *Shard) timeKill(old *Node) time.Duration {
	client, key := s.newClient(), s.key("timed")
	defer client.giveUp()
	writes := func() bool {
		_, outcome := client.do([]string{"INCR", key})
		return outcome == done
	}
	for end := time.Now().Add(time.Second); time.Now().Before(end); time.Sleep(time.Millisecond) { // the last restart is forgotten
		writes()
	}
	killed := time.Now()
	old.Kill()
	for !writes() {
		if time.Since(killed) > Patience {
			s.c.t.Fatalf("%s takes no writes", s)
		}
	}
	return time.Since(killed)
}

// TestShortStability saturates the primaries with writes for $CHAOSTIME, while every node runs BGSAVE again and again
// and saves nodes.conf every second. Nothing may fail over or be refused.
func TestShortStability(t *testing.T) {
	c, description := startShort(t, "250ms")
	length, before := chaosTime(t, 20*time.Second), c.epochs()
	logged := func(text string) (times int) {
		for _, n := range c.Nodes {
			log, err := os.ReadFile(n.Dir + "/server.log")
			require.NoError(t, err)
			times += bytes.Count(log, []byte(text))
		}
		return times
	}
	const won, down, saved, newSet = "Failover election won", "Cluster state changed: fail", "Background saving terminated with success", "has no replica: acknowledged"
	wonBefore, downBefore, setsBefore := logged(won), logged(down), logged(newSet)
	ctx, cancel := context.WithTimeout(context.Background(), length)
	defer cancel()
	var chores sync.WaitGroup
	var count tally
	for _, s := range c.Shards {
		for i := range floodConnections / len(c.Shards) {
			chores.Go(func() { s.flood(ctx, i, &count) })
		}
	}
	for _, n := range c.Nodes {
		chores.Go(func() { n.repeat(ctx, time.Second, "BGSAVE") })
		chores.Go(func() { n.repeat(ctx, time.Second, "CLUSTER", "SAVECONFIG") })
	}
	chores.Wait()
	failovers := logged(won) - wonBefore
	fmt.Printf("\n%s, for %s: %d failovers, %d CLUSTERDOWN replies, %d other errors, %d lost connections\n"+
		"%d writes, %d BGSAVEs, %d delayed fsyncs, load average %s; a node logged cluster_state fail %d times, an in-sync set without replicas %d times\n",
		description, length, failovers, count.down.Load(), count.errors.Load(), count.lost.Load(),
		count.writes.Load(), logged(saved), delayedSyncs.Load(), loadAverage(t), logged(down)-downBefore, logged(newSet)-setsBefore)
	require.Positive(t, count.writes.Load())
	require.Positive(t, logged(saved), "no BGSAVE has ended")
	require.Zero(t, int64(failovers)+count.down.Load()+count.errors.Load()+count.lost.Load())
	require.Equal(t, before, c.epochs(), "somebody stood for election")
}

// The load of TestShortStability: about 120 MB of values in all.
const floodConnections, floodPipeline, floodKeys, floodValue = 48, 64, 1 << 14, 150

// tally counts what the clients of flood get.
type tally struct{ writes, down, errors, lost atomic.Int64 }

// flood sends pipelines of SET to the shard's primary over one connection, until the context ends.
func (s *Shard) flood(ctx context.Context, id int, count *tally) {
	batches := make([][]byte, floodKeys/floodPipeline)
	for i := range batches {
		tag := s.key(fmt.Sprintf("%d:%d", id, i))
		for k := range floodPipeline {
			batches[i] = testserver.AppendCommand(batches[i], "SET", "{"+tag+"}"+strconv.Itoa(k), strings.Repeat("v", floodValue))
		}
	}
	for n := s.Nodes[0]; ctx.Err() == nil; n = cmp.Or(s.primary(), n) {
		if err := floodNode(ctx, n.Addr, batches, count); err != nil {
			count.lost.Add(1)
			time.Sleep(10 * time.Millisecond)
		}
	}
}

// floodNode returns nil when the context ends or the node redirects.
func floodNode(ctx context.Context, addr string, batches [][]byte, count *tally) error {
	conn, err := net.DialTimeout("tcp", addr, Patience)
	if err != nil {
		return err
	}
	defer conn.Close()
	replies := bufio.NewReader(conn)
	for i := 0; ctx.Err() == nil; i++ {
		_ = conn.SetDeadline(time.Now().Add(Patience)) // the write reports a closed connection
		if _, err := conn.Write(batches[i%len(batches)]); err != nil {
			return err
		}
		for range floodPipeline {
			switch line, err := replies.ReadSlice('\n'); {
			case err != nil:
				return err
			case line[0] == '+':
				count.writes.Add(1)
			case bytes.HasPrefix(line, []byte("-CLUSTERDOWN")):
				count.down.Add(1)
			case bytes.HasPrefix(line, []byte("-MOVED")):
				return nil
			default:
				count.errors.Add(1)
			}
		}
	}
	return nil
}
