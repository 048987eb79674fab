//go:build clients

package clients

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
	"clusternode/internal/testing/testserver"
)

const balancedPassword = "password-behind-haproxy"

// balancedCluster is three shards with a replica each, under the autopilot and behind HAProxy.
type balancedCluster struct {
	t       *testing.T
	nodes   []*testserver.Server // each has its proxy on the next port, and its probes on the one after that
	address string               // of HAProxy
}

func startBalancedCluster(t *testing.T) *balancedCluster {
	bin, err := testserver.Ours()
	require.NoError(t, err)
	c, seed := &balancedCluster{t: t}, 0
	for i := range 6 {
		port, err := testserver.FreePorts(3)
		require.NoError(t, err)
		if i == 0 {
			seed = port
		}
		args := fmt.Sprintf(`--cluster-enabled yes --cluster-autopilot yes --cluster-shards 3 --cluster-replicas 1
			--cluster-durability sync --repl-diskless-sync-delay 0 --io-threads 1 --cluster-seeds 127.0.0.1:%d --proxy-port %d
			--metrics-port %d --cluster-announce-human-nodename node-%d --requirepass %s --masterauth %[5]s --cluster-secret %[5]s`,
			seed, port+1, port+2, i, balancedPassword)
		c.nodes = append(c.nodes, testserver.Start(t, bin, testserver.Options{Port: port, Args: strings.Fields(args)}))
	}
	c.startHAProxy()
	poll.Every(200*time.Millisecond, poll.Limit).Until(t, func() bool { return c.tool("check") == nil }, "the cluster")
	require.NoError(t, c.tool("scale"))
	return c
}

// startHAProxy uses the configuration of the manual, with other addresses.
func (c *balancedCluster) startHAProxy() {
	t := c.t
	page, err := os.ReadFile("../../../docs/operate/restart.md")
	require.NoError(t, err)
	_, block, _ := strings.Cut(string(page), "```haproxy\n")
	block, _, _ = strings.Cut(block, "```")
	port, err := testserver.FreePort()
	require.NoError(t, err)
	c.address = "127.0.0.1:" + strconv.Itoa(port)
	config := []byte("global\n    maxconn 200\n")
	for line := range strings.Lines(block) {
		keyword, _, _ := strings.Cut(strings.TrimSpace(line), " ")
		if keyword != "bind" && keyword != "server" {
			config = append(config, line...)
		}
	}
	config = fmt.Appendf(config, "    bind %s\n", c.address)
	for i, n := range c.nodes {
		config = fmt.Appendf(config, "    server node%d 127.0.0.1:%d port %d\n", i, n.Port+1, n.Port+2)
	}
	path := filepath.Join(t.TempDir(), "haproxy.cfg")
	require.NoError(t, os.WriteFile(path, config, 0o600))
	haproxy := exec.CommandContext(t.Context(), "haproxy", "-db", "-f", path)
	haproxy.Stderr = t.Output()
	require.NoError(t, haproxy.Start())
	t.Cleanup(func() { _ = haproxy.Wait() }) // the context has killed it
}

// tool runs a subcommand of `clusternode cluster` against the first node.
func (c *balancedCluster) tool(subcommand string, args ...string) error {
	words := append(strings.Fields("cluster "+subcommand), c.nodes[0].Addr)
	tool := exec.CommandContext(c.t.Context(), c.nodes[0].Binary.Path, append(words, args...)...)
	tool.Env = append(os.Environ(), "REDISCLI_AUTH="+balancedPassword)
	if out, err := tool.CombinedOutput(); err != nil {
		return fmt.Errorf("%s: %w\n%s", subcommand, err, out)
	}
	return nil
}

// restartAll runs `cluster restart` with a command that asks the test to restart a node.
func (c *balancedCluster) restartAll() {
	dir, done := c.t.TempDir(), make(chan error, 1)
	go func() { done <- c.tool("restart", "--yes", "--exec", "touch "+dir+"/{port}") }()
	poll.Until(c.t, func() bool {
		for _, n := range c.nodes {
			if os.Remove(filepath.Join(dir, strconv.Itoa(n.Port))) == nil {
				require.NoError(c.t, n.Stop(poll.Limit))
				require.NoError(c.t, n.Restart())
			}
		}
		return len(done) > 0
	}, "the rolling restart")
	require.NoError(c.t, <-done)
}

// dialWithPassword returns nil if the connection or its login fails.
func dialWithPassword(address, password string) *testserver.Conn {
	conn, err := testserver.Dial(address)
	if err != nil {
		return nil
	}
	v, err := conn.Do("AUTH", password)
	if err != nil || v.Str != "OK" {
		conn.Close()
		return nil
	}
	return conn
}

// balancedQueue is a tenant's list of numbered jobs. As in Sidekiq, only the reply of BRPOP has a job that has left the list.
type balancedQueue struct {
	password                 string
	pushed, worked, repeated atomic.Int64
	seen                     sync.Map
}

// run repeats a step until ctx ends, and reconnects after each error.
func (q *balancedQueue) run(ctx context.Context, address string, step func(*testserver.Conn) error) {
	for retry := time.Tick(10 * time.Millisecond); ctx.Err() == nil; <-retry {
		conn := dialWithPassword(address, q.password)
		if conn == nil {
			continue
		}
		var err error
		for err == nil && ctx.Err() == nil {
			err = step(conn)
		}
		conn.Close()
	}
}

// push repeats jobs whose LPUSH got no reply, so they run twice if a node has executed it nevertheless.
func (q *balancedQueue) push(conn *testserver.Conn) error {
	next := int(q.pushed.Load())
	v, err := conn.Do("LPUSH", "queue:default", strconv.Itoa(next), strconv.Itoa(next+1), strconv.Itoa(next+2))
	if err == nil && strings.HasPrefix(v.String(), ":") {
		q.pushed.Add(3)
	}
	return err
}

func (q *balancedQueue) work(conn *testserver.Conn) error {
	v, err := conn.Do("BRPOP", "queue:critical", "queue:default", "2")
	if err != nil || len(v.Elems) != 2 {
		return err
	}
	if _, again := q.seen.LoadOrStore(v.Elems[1].Str, true); again {
		q.repeated.Add(1)
	} else {
		q.worked.Add(1)
	}
	return nil
}

func TestNoJobIsLostBehindHAProxy(t *testing.T) {
	testrun.Tier3(t)
	t.Parallel()
	c := startBalancedCluster(t)
	admin := dialWithPassword(c.nodes[0].Addr, balancedPassword)
	require.NotNil(t, admin)
	defer admin.Close()
	var producers, workers sync.WaitGroup
	t.Cleanup(workers.Wait)
	producing, stopProducing := context.WithCancel(t.Context())
	defer stopProducing()
	var queues []*balancedQueue
	for _, slot := range []string{"100", "8000", "16000"} { // one on each shard
		q := &balancedQueue{password: balancedPassword + slot}
		v, err := admin.Do("CLUSTER", "TENANT", "ADD", "app"+slot, "PASSWORD", q.password, "SLOT", slot)
		require.NoError(t, err)
		require.False(t, strings.HasPrefix(v.String(), "-"), v)
		pace := time.Tick(2 * time.Millisecond)
		producers.Go(func() {
			q.run(producing, c.address, func(conn *testserver.Conn) error {
				<-pace
				return q.push(conn)
			})
		})
		for range 6 {
			workers.Go(func() { q.run(t.Context(), c.address, q.work) })
		}
		queues = append(queues, q)
	}
	awaitWork := func() {
		for _, q := range queues {
			want := q.worked.Load() + 100
			poll.Until(t, func() bool { return q.worked.Load() > want }, "more jobs")
		}
	}
	awaitWork()
	c.restartAll()
	awaitWork()

	var subscribers []*testserver.Conn // on a node that stays
	for _, password := range []string{balancedPassword, queues[0].password, queues[1].password, queues[2].password} {
		conn := dialWithPassword("127.0.0.1:"+strconv.Itoa(c.nodes[0].Port+1), password)
		require.NotNil(t, conn)
		defer conn.Close()
		_, err := conn.Do("SUBSCRIBE", "news")
		require.NoError(t, err)
		subscribers = append(subscribers, conn)
	}
	require.NoError(t, c.tool("scale", "--shards", "2", "--yes"))
	require.NoError(t, c.tool("autopilot pause"))
	require.NoError(t, c.tool("del-node", c.nodes[4].Addr, "--yes"))
	require.NoError(t, c.nodes[5].Stop(poll.Limit))
	awaitWork()

	stopProducing()
	producers.Wait()
	for _, q := range queues {
		poll.Equal(t, q.pushed.Load(), q.worked.Load, "all jobs")
		require.Zero(t, q.repeated.Load())
		t.Log("jobs:", q.worked.Load())
	}
	for i, conn := range subscribers {
		_, err := conn.Do("PING")
		require.NoError(t, err, "subscriber %d", i)
	}
	for _, n := range c.nodes {
		require.NotContains(t, n.Log(), "Timed out draining")
	}
}
