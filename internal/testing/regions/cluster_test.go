//go:build integration

package regions

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/cli"
	"clusternode/internal/admin/client"
	"clusternode/internal/region"
	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
	"clusternode/internal/testing/testserver"
)

// The tests run one at a time. With the race detector, the nodes of all four would need more than two CPUs.
func TestMain(m *testing.M) { testrun.Main(testserver.RaceDetection{Tests: m}, 2) }

const common = "--repl-diskless-sync-delay 0 --repl-backlog-size 16mb --cluster-voters 3 --cluster-secret 0123456789abcdef0123456789abcdef "

type node struct {
	*testserver.Server
	t  *testing.T
	id string
}

// cluster has the active region east and the standby region west. Node i of each region is in shard i%shards, and the
// first nodes of east are the primaries.
type cluster struct {
	t          *testing.T
	east, west []*node
}

// form starts a cluster. directives are words of each node's command line, in which PORT stands for a free port.
func form(t *testing.T, shards, east, west int, directives string) *cluster {
	bin, err := testserver.Ours()
	require.NoError(t, err)
	start := func(name string, count int) (nodes []*node) {
		for range count {
			port, err := testserver.FreePort()
			require.NoError(t, err)
			args := common + strings.ReplaceAll(directives, "PORT", strconv.Itoa(port)) + " --cluster-region " + name
			n := &node{Server: testserver.StartNodes(t, bin, 1, strings.Fields(args)...)[0], t: t}
			n.id = n.do("CLUSTER MYID").Str
			nodes = append(nodes, n)
		}
		return nodes
	}
	c := &cluster{t: t, east: start("east", east), west: start("west", west)}
	require.NoError(t, testserver.Form(testserver.Shards(shards), c.all()...))
	for _, nodes := range [][]*node{c.east, c.west} {
		for i, n := range nodes {
			if primary := c.east[i%shards]; n != primary {
				require.NoError(t, testserver.StartReplication(n, primary))
			}
		}
	}
	poll.Equal(t, "OK", func() string { return c.east[0].reply("CLUSTER REGION SWITCH east") }, "the regions to start")
	c.awaitActive("east", c.all())
	return c
}

func (c *cluster) all() []*node { return slices.Concat(c.east, c.west) }

// awaitActive waits until the nodes agree on the active region, and know that the replicas among them are synchronized.
func (c *cluster) awaitActive(name string, nodes []*node) {
	c.t.Helper()
	poll.NoError(c.t, func() error {
		var replicas []string
		for _, n := range nodes {
			if n.info("role") == "slave" {
				replicas = append(replicas, n.id)
			}
		}
		for _, n := range nodes {
			v, err := n.Do("CLUSTER", "REGION")
			if err != nil { // LOADING, during a full resynchronization
				return fmt.Errorf("%s: %w", n.Addr, err)
			}
			if client.FieldOf(v, "state") != "on" || client.FieldOf(v, "active") != name || n.info("cluster_state") != "ok" {
				return fmt.Errorf("%s reports %v", n.Addr, v)
			}
			for _, member := range client.Field(v, "nodes").Elems {
				if id := client.FieldOf(member, "id"); slices.Contains(replicas, id) && client.FieldOf(member, "synchronized") != "1" {
					return fmt.Errorf("for %s, node %s is not synchronized", n.Addr, id)
				}
			}
		}
		return nil
	}, "region "+name+" to be active")
}

// change runs a subcommand of CLUSTER REGION until it is complete.
func (n *node) change(args string) {
	n.t.Helper()
	for {
		v, err := n.Do(strings.Fields("CLUSTER REGION " + args)...)
		if !strings.HasPrefix(v.Str, region.PendingPrefix) {
			require.NoError(n.t, err)
			return
		}
	}
}

// password is that of the default user, where a test needs one. A user without a password accepts any.
const password = "admin-password"

// Dial connects, and logs in.
func (n *node) Dial() (*testserver.Conn, error) {
	conn, err := n.Server.Dial()
	if err != nil {
		return nil, err
	}
	if _, err := conn.Do("AUTH", "default", password); err != nil {
		conn.Close()
		return nil, err
	}
	return conn, nil
}

// Do runs a command on a connection of its own. An error reply is also an error.
func (n *node) Do(args ...string) (testserver.Value, error) {
	conn, err := n.Dial()
	if err != nil {
		return testserver.Value{}, err
	}
	defer conn.Close()
	v, err := conn.Do(args...)
	if err == nil && v.IsError() {
		err = errors.New(v.Str)
	}
	return v, err
}

// do runs a command that must succeed. Its arguments are the words of command, and then more.
func (n *node) do(command string, more ...string) testserver.Value {
	n.t.Helper()
	v, err := n.Do(append(strings.Fields(command), more...)...)
	require.NoError(n.t, err, command)
	return v
}

// reply is the text of a reply, which may be an error reply.
func (n *node) reply(command string) string {
	v, _ := n.Do(strings.Fields(command)...) // empty if the node is down
	return v.Str
}

// session runs commands on one connection, and returns the last reply.
func (n *node) session(commands ...string) testserver.Value {
	n.t.Helper()
	return n.converse(n.Dial, commands)
}

// proxySession is session on the proxy port.
func (n *node) proxySession(commands ...string) testserver.Value {
	n.t.Helper()
	addr := "127.0.0.1:" + n.do("CONFIG GET proxy-port").Elems[1].Str
	return n.converse(func() (*testserver.Conn, error) { return testserver.Dial(addr) }, commands)
}

func (n *node) converse(dial func() (*testserver.Conn, error), commands []string) (last testserver.Value) {
	n.t.Helper()
	conn, err := dial()
	require.NoError(n.t, err)
	defer conn.Close()
	for _, command := range commands {
		require.False(n.t, last.IsError(), last.Str)
		last, err = conn.Do(strings.Fields(command)...)
		require.NoError(n.t, err, command)
	}
	return last
}

// info returns a field of INFO or CLUSTER INFO. Those of the latter are empty while the node is loading.
func (n *node) info(field string) string {
	return client.InfoField(n.do("INFO everything").Str+n.reply("CLUSTER INFO"), field)
}

// signal sends a signal to the processes. With SIGSTOP, their sockets stay open and fill up, as when a link is cut.
func signal(t *testing.T, nodes []*node, sig syscall.Signal) {
	for _, n := range nodes {
		require.NoError(t, n.Signal(sig))
		t.Cleanup(n.Crash) // the report of a failure would wait for a stopped node
	}
}

// admin runs `clusternode cluster`.
func admin(t *testing.T, args ...string) (status int, output string) {
	var out bytes.Buffer
	status = cli.Run(t.Context(), args, cli.Streams{In: strings.NewReader(""), Out: &out, Err: &out, Getenv: func(string) string { return "" }})
	return status, out.String()
}

func (c *cluster) fullSyncs() (sum int) {
	for _, n := range c.all() {
		count, err := strconv.Atoi(n.info("sync_full"))
		require.NoError(c.t, err)
		sum += count
	}
	return sum
}

// routed runs a command on the owner of its key. It follows redirections, and fails on any other error.
func (n *node) routed(args ...string) (v testserver.Value, err error) {
	addr := n.Addr
	waitErr := poll.Wait(func() error {
		v, err = testserver.Do(addr, args...)
		if words := strings.Fields(v.Str); v.IsError() && words[0] == "MOVED" {
			addr = words[2]
			return err
		}
		return nil
	})
	if waitErr != nil {
		return v, waitErr
	}
	return v, err
}

// write increments counters in all shards until stop is called. stop checks that no write has failed or is lost.
func (c *cluster) write() (stop func()) {
	var counts [8]int
	var stopped atomic.Bool
	var failure error
	var writer sync.WaitGroup
	writer.Go(func() {
		for i := 0; failure == nil && (i < len(counts) || !stopped.Load()); i++ {
			_, failure = c.east[0].routed("INCR", "counter"+strconv.Itoa(i%len(counts)))
			counts[i%len(counts)]++
		}
	})
	end := func() {
		stopped.Store(true)
		writer.Wait()
	}
	c.t.Cleanup(end)
	return func() {
		end()
		require.NoError(c.t, failure)
		for i, count := range counts {
			v, err := c.east[0].routed("GET", "counter"+strconv.Itoa(i))
			require.NoError(c.t, err)
			require.Equal(c.t, strconv.Itoa(count), v.Str)
		}
	}
}
