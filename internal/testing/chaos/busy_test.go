//go:build oracle

package chaos

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// bigList is how many elements the lists have that are deleted at once.
const bigList = 1 << 20

// TestBusy: nodes that have more to do than their processors can bear are slow, not dead. For $CHAOSTIME all of them are asked for
// as much as they can give, and nobody may even stand for election.
func TestBusy(t *testing.T) {
	measurement(t, "CHAOSTIME")
	length := chaosTime(t, 0)
	c := small(t, server(t))
	before := c.epochs()
	ctx, cancel := context.WithTimeout(context.Background(), length)
	defer cancel()
	var chores sync.WaitGroup
	for _, n := range c.Nodes {
		chores.Go(func() { n.benchmark(ctx, t, "--cluster") })
		chores.Go(func() { n.repeat(ctx, 2*time.Second, "BGSAVE") })
		chores.Go(func() { n.repeat(ctx, time.Second, "KEYS", "*") })
	}
	for _, s := range c.Shards {
		chores.Go(func() { s.Nodes[0].deleteBig(ctx, s.key("big")) })
	}
	chores.Wait()
	require.Equal(t, before, c.epochs(), "somebody stood for election")
	c.AwaitWhole()
	for _, s := range c.Shards {
		require.Equal(t, s.Nodes[0], s.Primary())
	}
}

// TestBusySentinel overloads a primary for $CHAOSTIME. No sentinel may start a failover until the primary is killed.
func TestBusySentinel(t *testing.T) {
	measurement(t, "CHAOSTIME")
	length := chaosTime(t, 0)
	d := Deploy(t, SentinelPlan{Server: server(t), DownAfter: time.Second})
	primary := d.Hosts[0]
	ctx, cancel := context.WithTimeout(context.Background(), length)
	defer cancel()
	var chores sync.WaitGroup
	for _, h := range d.Hosts {
		chores.Go(func() { primary.Node.benchmark(ctx, t) })
		chores.Go(func() { h.Node.repeat(ctx, 2*time.Second, "BGSAVE") })
		chores.Go(func() { h.Node.repeat(ctx, time.Second, "KEYS", "*") })
	}
	chores.Go(func() { primary.Node.deleteBig(ctx, "big") })
	chores.Wait()
	t.Logf("%s commands in %s; load average %s", primary.Node.stat("total_commands_processed"), length, loadAverage(t))
	for _, h := range d.Hosts {
		s := h.Sentinel
		t.Logf("%s: %d +sdown, %d +odown, %d +tilt", s, s.Logged("+sdown"), s.Logged("+odown"), s.Logged("+tilt"))
		require.Zero(t, s.Logged("+try-failover"), "%s started a failover", s)
	}
	require.Equal(t, primary, d.AwaitStable(d.Hosts...))
	d.FailoverTime(primary)
}

// epochs are the current epoch of each node. An election takes one, whoever wins.
func (c *Cluster) epochs() (epochs []string) {
	for _, n := range c.Nodes {
		epochs = append(epochs, infoField(n.Do("CLUSTER", "INFO").Str, "cluster_current_epoch"))
	}
	return epochs
}

// benchmark runs redis-benchmark with more options and the niceness $NICE. It ends by itself when it gets an error.
func (n *Node) benchmark(ctx context.Context, t *testing.T, options ...string) {
	host, port := n.endpoint()
	args := []string{"-n", cmp.Or(os.Getenv("NICE"), "0"), "redis-benchmark", "-h", host, "-p", port, "-l", "-q", "-c", "20", "-P", "16", "-n", "100000", "-r", "100000", "-d", "100",
		"-t", "set,get,incr,lpush,rpop,sadd,hset,spop,zadd,zpopmin"}
	out, err := exec.CommandContext(ctx, "nice", append(args, options...)...).CombinedOutput()
	if ctx.Err() == nil {
		lines := strings.FieldsFunc(string(out), func(r rune) bool { return r == '\r' || r == '\n' })
		t.Errorf("redis-benchmark at %s: %v: %q", n, err, lines[max(len(lines)-5, 0):])
	}
}

// repeat sends a command again and again; what it answers does not matter.
func (n *Node) repeat(ctx context.Context, pause time.Duration, command ...string) {
	for ctx.Err() == nil {
		_, _ = n.ask(Patience, command...)
		time.Sleep(pause)
	}
}

// deleteBig makes long lists and deletes each at once.
func (n *Node) deleteBig(ctx context.Context, key string) {
	push := []string{"RPUSH", key}
	for i := range 1 << 12 {
		push = append(push, fmt.Sprintf("element %d", i))
	}
	for ctx.Err() == nil {
		for range bigList / (len(push) - 2) {
			_, _ = n.ask(Patience, push...)
		}
		_, _ = n.ask(Patience, "DEL", key)
	}
}
