package chaos

import (
	"fmt"
	"os"
	"slices"
	"strconv"
	"time"

	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testserver"
	"clusternode/slots"
)

// Patience is the limit of everything that has to happen in the end. Nothing is late on a busy machine; what never comes fails.
const Patience = time.Minute

// slotCount is the number of hash slots.
const slotCount = 16384

// Plan is what a cluster is made of.
type Plan struct {
	Server      testserver.Binary
	Primaries   int
	Replicas    int           // of each primary
	Timeout     time.Duration // cluster-node-timeout
	Apart       bool          // each node on a host of its own, see InWorld; otherwise all share the loopback
	Args        []string      // more directives
	Eviction    bool          // the first shard has a maxmemory that WideLoad exceeds
	Compression bool          // each shard holds twice its maxmemory, see ballast.go; not with Eviction
	Synchronous bool          // the default mode and, unless Args has an AOF, the write log; otherwise async
	Plain       bool          // clients send no WAIT, and trust every reply
	Settings    bool          // each node includes a file with directives, see Restarts
	Volumes     bool          // each node keeps its files on a small file system of its own, which can be filled
	Inside      []string      // a command that runs the server, see testserver.Options; not with Apart
	Voters      int           // cluster-voters
	Witnesses   int           // nodes with cluster-witness yes, after all others
	Proxy       bool          // each node has a proxy port; database 0 is sharded, and 1 to 15 are pinned
	Tenants     bool          // the nodes have the secret and the Password that AddTenant needs; only with Voters and Proxy
	Zones       bool          // the first nodes of all shards share an availability zone, the second ones another, and so on
	Standbys    int           // further replicas of each primary, in the region west; needs Apart, see regions.go

	AsConfigured bool // Args alone decide the mode, and Start sets Synchronous accordingly

	Releases map[string]testserver.Binary // what some nodes run instead of Server, by their names
	hostArgs func(host) []string          // more directives for the node on a host; may be nil

	piloted      bool // the autopilot forms the cluster, with the first node as its seed; needs Apart
	allowsChains bool // the cluster is whole even if a replica replicates another replica
}

// Cluster is a running cluster and the story that is told of it.
type Cluster struct {
	Plan
	Nodes  []*Node
	Shards []*Shard

	t       testserver.TB
	began   time.Time
	dir     string  // holds the folder of each node
	losses  []loss  // what the router does at the moment
	detour  *detour // and how it delays; nil: not at all
	hosts   []host  // of the nodes, if they are apart
	loads   int     // how many there were: each has keys of its own
	voters  int     // how many fixed voters there should be now
	active  string  // the region that should be active now; "" without Standbys
	tenants []Tenant

	toleratesOpenSlots bool         // for AwaitWhole, while a tool has yet to repair them
	disks              hangingDisks // works only after holdSyncs
	removed            bool         // CLUSTER VOTERS REMOVE has excluded a node
}

// Start starts a cluster, which lives until the end of the test, and returns when it is whole. If the test failed, everything that the
// nodes logged and stored is kept.
func Start(t testserver.TB, p Plan) *Cluster {
	t.Helper()
	c := newCluster(t, p)
	for i, own := range testserver.Shards(p.Primaries) {
		c.Shards = append(c.Shards, &Shard{c: c, index: i, slots: own})
	}
	for i := range p.Primaries * (1 + p.Replicas + p.Standbys) {
		c.Shards[i%p.Primaries].grow()
	}
	for i := range p.Witnesses {
		c.Nodes = append(c.Nodes, c.startNode(nil, fmt.Sprintf("witness%d", i+1)))
	}
	c.form()
	if p.AsConfigured {
		c.Synchronous = c.Nodes[0].info("cluster_durability") != ""
	}
	if p.Standbys > 0 {
		c.startRegions()
	}
	c.AwaitWhole()
	if p.Compression {
		for _, s := range c.Shards {
			s.addBallast()
		}
	}
	return c
}

// newCluster returns a cluster that has a directory and no nodes.
func newCluster(t testserver.TB, p Plan) *Cluster {
	t.Helper()
	c := &Cluster{Plan: p, t: t, began: time.Now(), voters: p.Voters}
	var err error
	c.dir, err = os.MkdirTemp("", "chaos-*")
	c.must(err)
	t.Cleanup(func() {
		if t.Failed() {
			t.Logf("logs and files of all nodes: %s", c.dir)
		} else {
			os.RemoveAll(c.dir)
		}
	})
	return c
}

// grow starts another node for the shard.
func (s *Shard) grow() *Node {
	s.c.t.Helper()
	n := s.c.startNode(s, fmt.Sprintf("%c%d", 'a'+s.index, len(s.Nodes)+1))
	n.Shard = s
	s.Nodes = append(s.Nodes, n)
	s.c.Nodes = append(s.c.Nodes, n)
	return n
}

// hasWriteLog reports whether the nodes get no directive for persistence. Those of other plans get save "".
func (p *Plan) hasWriteLog() bool {
	hasDefaults := p.Synchronous && p.Server.Name == ours && len(p.Releases) == 0
	return hasDefaults && !p.Settings && !p.AsConfigured && !slices.Contains(p.Args, "--appendonly")
}

// startNode starts a node that knows nobody yet. Without a shard, it is a witness.
func (c *Cluster) startNode(s *Shard, name string) *Node {
	c.t.Helper()
	opts := testserver.Options{Inside: c.Inside, Dir: c.dir + "/" + name, Args: append([]string{
		"--cluster-enabled", "yes", "--cluster-node-timeout", strconv.FormatInt(c.Timeout.Milliseconds(), 10),
		"--repl-diskless-sync-delay", "0", "--enable-debug-command", "yes", "--protected-mode", "no",
	}, c.Args...)}
	opts.DefaultSave = c.hasWriteLog()
	switch {
	case c.AsConfigured || c.Server.Name != ours && !c.Synchronous:
	case !c.Synchronous:
		opts.Args = append(opts.Args, "--cluster-durability", "async")
	case c.Server.Name != ours || len(c.Releases) > 0: // it is not the default of 0.6.0
		opts.Args = append(opts.Args, "--cluster-durability", "sync")
	}
	if password := c.directive("--requirepass"); password != "" { // Args can override it
		opts.Args = append([]string{"--masterauth", password}, opts.Args...)
	}
	if c.Voters != 0 {
		opts.Args = append(opts.Args, "--cluster-voters", strconv.Itoa(c.Voters))
	}
	if c.Compression {
		opts.Args = append(opts.Args, compressionArgs...)
	}
	if c.Tenants {
		opts.Args = append(opts.Args, tenantArgs...)
	}
	if s == nil {
		opts.Args = append(opts.Args, "--cluster-witness", "yes")
	} else if s.evicts() {
		opts.Args = append(opts.Args, evictionArgs...)
	}
	if s != nil && c.Zones {
		opts.Args = append(opts.Args, "--availability-zone", fmt.Sprintf("zone%d", len(s.Nodes)+1))
	}
	n := &Node{Name: name, c: c, region: c.nextRegion(s)}
	if n.region != "" && c.Server.Name == ours {
		opts.Args = append(opts.Args, "--cluster-region", n.region)
	}
	c.must(os.Mkdir(opts.Dir, 0o755))
	if file := opts.Dir + "/" + settingsFile; c.Settings {
		c.must(os.WriteFile(file, nil, 0o644))
		opts.Args = append(opts.Args, "--include", file)
	}
	if c.Volumes {
		c.mountVolume(volumeIn(opts.Dir))
		opts.Args = append(opts.Args, "--dir", volumeIn(opts.Dir))
	}
	if c.Apart {
		h, err := newHost()
		c.must(err)
		opts.Host, opts.Inside = h.addr, h.inside()
		n.host = h
		if n.region != "" {
			c.must(h.useCubic())
		}
		c.hosts = append(c.hosts, h)
		if c.piloted {
			opts.Port = nodePort
			opts.Args = append(opts.Args, "--cluster-autopilot", "yes", "--cluster-shards", strconv.Itoa(c.Primaries),
				"--cluster-replicas", strconv.Itoa(c.Replicas),
				"--cluster-seeds", fmt.Sprintf("%s:%d", c.hosts[0].addr, nodePort))
		}
		if c.hostArgs != nil {
			opts.Args = append(opts.Args, c.hostArgs(h)...)
		}
	}
	if c.Proxy {
		var err error
		n.proxyPort, err = testserver.FreePort()
		c.must(err)
		proxyArgs := []string{"--proxy-port", strconv.Itoa(n.proxyPort), "--cluster-databases", "16", "--cluster-pinned-from", "1"}
		opts.Args = append(proxyArgs, opts.Args...) // Plan.Args can override them
	}
	server, ok := c.Releases[name]
	if !ok {
		server = c.Server
	}
	n.Server = testserver.Start(c.t, server, opts)
	return n
}

// form introduces the nodes to each other and gives out slots and roles.
func (c *Cluster) form() {
	c.t.Helper()
	var nodes []testserver.Endpoint
	var ranges []slots.Range
	for _, s := range c.Shards { // Form gives the slots to the first nodes
		ranges = append(ranges, s.slots)
		nodes = append(nodes, s.Nodes[0].asEndpoint())
	}
	for _, n := range c.Nodes {
		if n.Shard == nil || n != n.Shard.Nodes[0] {
			nodes = append(nodes, n.asEndpoint())
		}
	}
	c.must(testserver.Form(ranges, nodes...))
	for _, s := range c.Shards {
		for _, n := range s.Nodes[1:] {
			c.must(testserver.StartReplication(n.asEndpoint(), s.Nodes[0].asEndpoint()))
		}
	}
}

// asEndpoint adapts the node to the functions of testserver that form a cluster.
func (n *Node) asEndpoint() testserver.Endpoint {
	host, _ := n.endpoint()
	return testserver.Endpoint{Host: host, Send: func(args ...string) (reply, error) { return n.ask(Patience, args...) }}
}

// until waits for a condition, which says what is missing, "" when nothing is.
func (c *Cluster) until(what string, missing func() string) {
	c.t.Helper()
	poll.Equal(c.t, "", missing, what)
}

// must ends the test on an error of the harness or of a command that has to work.
func (c *Cluster) must(err error) {
	c.t.Helper()
	if err != nil {
		c.t.Fatalf("%v", err)
	}
}

// tell logs a step of the story with its time.
func (c *Cluster) tell(format string, args ...any) {
	c.t.Helper()
	c.t.Logf("%7.3f s  %s", time.Since(c.began).Seconds(), fmt.Sprintf(format, args...))
}
