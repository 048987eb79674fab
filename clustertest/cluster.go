package clustertest

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"clusternode/cli"
	"clusternode/internal/testing/chaos"
	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testserver"
)

// TB is the part of testing.TB that is used.
type TB = testserver.TB

// Options say what a cluster is made of. The zero value is one of three primaries without replicas.
type Options struct {
	Primaries int // default 3; with fewer, failover needs Voters
	Replicas  int // of each primary
	// NodeTimeout is cluster-node-timeout: a primary that is silent for so long is replaced. Default 1 s.
	NodeTimeout time.Duration
	// Directives are more of redis.conf, as on the command line: "--maxmemory", "10mb". The cluster logs in with the
	// password of "--requirepass", which is also the default of "--masterauth".
	Directives []string
	// Synchronous sets cluster-durability sync, so that no failover loses an acknowledged write. That is also the
	// default, unless Directives make the cluster a cache, or have "--cluster-durability", "async".
	Synchronous bool
	// Voters is cluster-voters: 3 or 5 fixed voters elect new primaries, so that one shard can fail over. Default 0: the primaries vote.
	Voters int
	// Witnesses is the number of additional nodes that vote and hold no data. They need Voters.
	Witnesses int
}

// Cluster is a running cluster. It lives until the end of the test.
type Cluster struct {
	t     TB
	c     *chaos.Cluster
	nodes []*Node
}

// Node is one process of it.
type Node struct {
	n       *chaos.Node
	cluster *Cluster
	from    map[int]bool // ports of the nodes that it is cut from
	stopped bool
	gone    bool
}

// Start starts a cluster and returns when all nodes say that it is ok and every replica has its primary's data. With Voters, it also
// waits until they vote.
func Start(t TB, o Options) *Cluster {
	t.Helper()
	self, err := os.Executable()
	if err == nil {
		err = o.checkVoters()
	}
	if err != nil {
		t.Fatalf("clustertest: %v", err)
	}
	if o.Synchronous {
		o.Directives = append(slices.Clone(o.Directives), "--cluster-durability", "sync")
	}
	c := &Cluster{t: t, c: chaos.Start(t, chaos.Plan{
		Server: testserver.Binary{Name: "clusternode", Path: self}, Inside: []string{"env", nodeMark + "=" + strconv.Itoa(os.Getpid())},
		Primaries: cmp.Or(o.Primaries, 3), Replicas: o.Replicas, Timeout: cmp.Or(o.NodeTimeout, time.Second), Args: o.Directives,
		AsConfigured: true, Voters: o.Voters, Witnesses: o.Witnesses,
	})}
	for _, n := range c.c.Nodes {
		c.nodes = append(c.nodes, &Node{n: n, cluster: c})
	}
	c.awaitHeirs()
	return c
}

func (o *Options) checkVoters() error {
	switch nodes := cmp.Or(o.Primaries, 3)*(1+o.Replicas) + o.Witnesses; {
	case o.Voters != 0 && o.Voters != 3 && o.Voters != 5:
		return fmt.Errorf("Options.Voters must be 0, 3 or 5, not %d", o.Voters)
	case o.Witnesses < 0 || o.Witnesses > o.Voters:
		return fmt.Errorf("Options.Witnesses must be between 0 and Options.Voters, which is %d", o.Voters)
	case nodes < o.Voters:
		return fmt.Errorf("%d voters need as many nodes, but the cluster has %d: add Replicas or Witnesses", o.Voters, nodes)
	}
	return nil
}

// Nodes are all processes: first the original primaries, then their replicas, then the witnesses.
func (c *Cluster) Nodes() []*Node { return slices.Clone(c.nodes) }

// Addrs are the addresses of all nodes, for a client to begin with.
func (c *Cluster) Addrs() []string {
	var addrs []string
	for _, n := range c.nodes {
		addrs = append(addrs, n.Addr())
	}
	return addrs
}

// Owner is the primary that serves the key.
func (c *Cluster) Owner(key string) *Node {
	c.t.Helper()
	return c.node(c.c.Owner(key))
}

// ReplicaOf is a node that runs and has the data of this primary.
func (c *Cluster) ReplicaOf(n *Node) *Node {
	c.t.Helper()
	return c.node(n.shard().Replica())
}

// shard fails the test for a witness, which has none.
func (n *Node) shard() *chaos.Shard {
	n.cluster.t.Helper()
	if n.n.Shard == nil {
		n.cluster.t.Fatalf("clustertest: %s is a witness, which belongs to no shard", n.Addr())
	}
	return n.n.Shard
}

func (c *Cluster) node(n *chaos.Node) *Node { return c.nodes[slices.Index(c.c.Nodes, n)] }

// AwaitWhole waits until all nodes run, agree about each other, and every replica has what its primary has had by now.
func (c *Cluster) AwaitWhole() {
	c.t.Helper()
	c.c.AwaitWhole()
	c.awaitHeirs()
}

// awaitHeirs waits until every replica could take over. One that has just got its first data counts as a stranger until it hears from its
// primary, in the next heartbeat, that the data is the same; nodes.conf says so.
func (c *Cluster) awaitHeirs() {
	c.t.Helper()
	for _, n := range c.nodes {
		poll.NoError(c.t, func() error {
			conf, err := os.ReadFile(filepath.Join(n.n.Dir, "nodes.conf"))
			if bytes.Contains(conf, []byte("node-foreign 1")) {
				return errors.New("the primary has not confirmed its data")
			}
			return err
		}, "clustertest: waiting for %s to synchronize with its primary", n.Addr())
	}
	for _, s := range c.c.Shards {
		end := 0
		for _, n := range s.Nodes {
			end = max(end, offset(n))
		}
		for _, n := range s.Nodes {
			poll.Until(c.t, func() bool { return offset(n) >= end }, "clustertest: waiting for %s to catch up with its primary", n.Addr)
		}
	}
}

// offset is how far the node is in the stream of replication.
func offset(n *chaos.Node) int {
	const name = "\nmaster_repl_offset:"
	_, after, _ := strings.Cut(n.Do("INFO", "replication").Str, name)
	digits, _, _ := strings.Cut(after, "\r")
	number, _ := strconv.Atoi(digits) // the node prints one
	return number
}

// AwaitFailover waits until another node serves the slots of old, and all nodes that can reach that node know it.
func (c *Cluster) AwaitFailover(old *Node) *Node {
	c.t.Helper()
	successor := c.node(old.shard().AwaitFailover(old.n))
	c.awaitAgreement(successor)
	return successor
}

// MoveSlots moves so many slots with their keys from one primary to another, while clients are served. A primary keeps one slot at least.
func (c *Cluster) MoveSlots(from, to *Node, slots int) {
	c.t.Helper()
	var out bytes.Buffer
	environment := map[string]string{"REDISCLI_AUTH": c.c.DefaultPassword()}
	status := cli.Run(context.Background(), []string{"reshard", from.Addr(), "--from", from.Addr(), "--to", to.Addr(), "--slots", strconv.Itoa(slots), "--yes"},
		cli.Streams{In: strings.NewReader(""), Out: &out, Err: &out,
			Getenv: func(name string) string { return environment[name] }})
	if status != 0 {
		c.t.Fatalf("moving %d slots from %s to %s:\n%s", slots, from.Addr(), to.Addr(), out.String())
	}
	c.awaitAgreement(to)
}
