//go:build clients

package clients

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/require"

	"clusternode/internal/admin/profile"
	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testserver"
)

// The set-ups. Each has three shards with one replica.
const (
	defaultSetup = "default" // only cluster-enabled
	initSetup    = "init"    // the files of `clusternode init`
	valkeySetup  = "Valkey"  // Valkey 9.1, which fails over on SIGTERM only with a directive
)

// maintained is a cluster, with the steps that its operator takes.
type maintained struct {
	testing.TB
	setup    string
	bin      testserver.Binary
	dir      string
	nextPort int
	nodes    []*testserver.Server // The first is the clients' seed.

	// Only with initSetup.
	password string
	tls      *tls.Config
}

func startMaintained(t testing.TB, setup, dir string) *maintained {
	c := &maintained{TB: t, setup: setup, bin: ours(t), dir: dir}
	var err error
	c.nextPort, err = testserver.FreePorts(15)
	require.NoError(t, err)
	if setup == valkeySetup {
		c.bin, err = testserver.Oracle("valkey91")
		require.NoError(t, err)
	}
	addrs := addrsOf(c.startNodes(6, ""))
	switch setup {
	case defaultSetup:
		c.admin(append([]string{"create", "--replicas", "1", "--yes"}, addrs...)...)
	case valkeySetup:
		c.admin(slices.Concat([]string{"create"}, addrs, []string{"--cluster-replicas", "1", "--cluster-yes"})...)
	}
	c.awaitHealthy()
	return c
}

func addrsOf(nodes []*testserver.Server) (addrs []string) {
	for _, n := range nodes {
		addrs = append(addrs, n.Addr)
	}
	return addrs
}

// startNodes starts empty nodes. With a region, they are outside that of the running nodes, which is east.
func (c *maintained) startNodes(count int, region string) []*testserver.Server {
	var addrs []string
	for i := range count {
		addrs = append(addrs, fmt.Sprint("127.0.0.1:", c.nextPort+i))
	}
	if c.setup == initSetup {
		c.runInit(addrs, region)
	}
	for range count {
		folder := filepath.Join(c.dir, "prod", fmt.Sprint("127.0.0.1-", c.nextPort))
		file := filepath.Join(folder, "clusternode.conf")
		options := testserver.Options{Verb: file, Port: c.nextPort, Dir: filepath.Join(folder, "data"), TLS: c.tls}
		c.nextPort++
		if c.setup == initSetup {
			// The ports that init derives from the client port are not reserved for this test.
			proxyPort, err := testserver.FreePort()
			require.NoError(c, err)
			options.Args = []string{
				"--proxy-tls-port", strconv.Itoa(proxyPort), "--metrics-port", "0", "--dashboard-port", "0",
			}
		} else {
			text := "bind 127.0.0.1\ncluster-enabled yes\n"
			if c.setup == valkeySetup {
				text += "shutdown-on-sigterm failover\n"
			}
			if region != "" {
				text += "cluster-region " + region + "\n"
			}
			require.NoError(c, os.MkdirAll(options.Dir, 0o755))
			require.NoError(c, os.WriteFile(file, []byte(text), 0o644))
		}
		c.nodes = append(c.nodes, testserver.Start(c, c.bin, options))
	}
	return slices.Clone(c.nodes[len(c.nodes)-count:])
}

func (c *maintained) runInit(addrs []string, region string) {
	args := []string{"init", "--out", filepath.Join(c.dir, "prod")}
	if region != "" {
		args = slices.Concat(args, []string{"--region", "east"}, addrsOf(c.nodes), []string{"--region", region})
	}
	must(c, c.bin.Path, append(args, addrs...)...)
	p, err := profile.Read(c.profile())
	require.NoError(c, err)
	ca, err := os.ReadFile(c.caFile())
	require.NoError(c, err)
	c.password, c.tls = p.Password, &tls.Config{RootCAs: x509.NewCertPool(), ServerName: "127.0.0.1"}
	require.True(c, c.tls.RootCAs.AppendCertsFromPEM(ca))
}

func (c *maintained) profile() string { return filepath.Join(c.dir, "prod", "profile") }
func (c *maintained) caFile() string  { return filepath.Join(c.dir, "prod", "ca.crt") }
func (c *maintained) seed() string    { return c.nodes[0].Addr }

func (c *maintained) url() string {
	if c.setup == initSetup {
		return "rediss://default:" + c.password + "@" + c.seed()
	}
	return "redis://" + c.seed()
}

// trust returns the environment in which Python, Go, Node.js and Java trust the cluster's CA.
func (c *maintained) trust() []string {
	if c.setup != initSetup {
		return nil
	}
	store := filepath.Join(c.dir, "ca.p12")
	must(c, "keytool", "-importcert", "-noprompt", "-file", c.caFile(), "-keystore", store, "-storepass", "public")
	return []string{
		"SSL_CERT_FILE=" + c.caFile(), "NODE_EXTRA_CA_CERTS=" + c.caFile(),
		"JAVA_TOOL_OPTIONS=-Djavax.net.ssl.trustStore=" + store + " -Djavax.net.ssl.trustStorePassword=public",
	}
}

// tool runs a subcommand of `clusternode cluster` or of `valkey-cli --cluster`.
func (c *maintained) tool(args ...string) error {
	program, first := c.bin.Path, []string{"cluster"}
	switch c.setup {
	case initSetup:
		first = append(first, "--profile", c.profile())
	case valkeySetup:
		program, first = strings.TrimSuffix(program, "server")+"cli", []string{"--cluster"}
	}
	out, err := exec.CommandContext(c.Context(), program, append(first, args...)...).CombinedOutput()
	if err != nil {
		return fmt.Errorf("%q: %w\n%s", args, err, out)
	}
	return nil
}

func (c *maintained) admin(args ...string) { require.NoError(c, c.tool(args...)) }

// do returns a node's reply or error as text.
func (c *maintained) do(n *testserver.Server, args ...any) string {
	r := redis.NewClient(&redis.Options{Addr: n.Addr, Password: c.password, TLSConfig: c.tls, ReadTimeout: poll.Limit})
	defer r.Close()
	reply, err := r.Do(c.Context(), args...).Result()
	if err != nil {
		return err.Error()
	}
	return fmt.Sprint(reply)
}

func (c *maintained) id(n *testserver.Server) string { return c.do(n, "CLUSTER", "MYID") }

func (c *maintained) isPrimary(n *testserver.Server) bool {
	return strings.Contains(c.do(n, "INFO", "replication"), "role:master")
}

// owner returns the primary of a hash tag.
func (c *maintained) owner(tag string) *testserver.Server {
	i := slices.IndexFunc(c.nodes, func(n *testserver.Server) bool { return c.do(n, "EXISTS", tag) == "0" })
	require.NotEqual(c, -1, i, "no node serves %s", tag)
	return c.nodes[i]
}

func (c *maintained) replicaOf(primary *testserver.Server) *testserver.Server {
	i := slices.IndexFunc(c.nodes, func(n *testserver.Server) bool {
		return strings.Contains(c.do(n, "INFO", "replication"), fmt.Sprintf("master_port:%d\r", primary.Port))
	})
	require.NotEqual(c, -1, i, "%s has no replica", primary.Addr)
	return c.nodes[i]
}

// awaitHealthy waits until all nodes know each other and agree, and the replicas are synchronized.
func (c *maintained) awaitHealthy() {
	poll.Every(250*time.Millisecond, poll.Limit).Passes(c, func(t *poll.Attempt) {
		for _, n := range c.nodes {
			info := c.do(n, "CLUSTER", "INFO")
			require.Contains(t, info, "cluster_state:ok")
			require.Contains(t, info, "cluster_slots_ok:16384")
			require.Contains(t, info, fmt.Sprintf("cluster_known_nodes:%d\r", len(c.nodes)))
			require.NotRegexp(t, "handshake|fail[?, ]|disconnected", c.do(n, "CLUSTER", "NODES"))
			require.NotContains(t, c.do(n, "INFO", "replication"), "master_link_status:down")
		}
		require.NoError(t, c.tool("check", c.seed()))
	})
	if c.setup == initSetup {
		c.admin("scale", "--timeout", "2m") // It waits until the autopilot is idle.
	}
}

func (c *maintained) promote(replica *testserver.Server) {
	if c.setup == valkeySetup {
		require.Equal(c, "OK", c.do(replica, "CLUSTER", "FAILOVER"))
		poll.Until(c, func() bool { return c.isPrimary(replica) }, "the failover")
	} else {
		c.admin("failover", replica.Addr)
	}
	c.awaitHealthy()
}

func (c *maintained) restart(n *testserver.Server, absence time.Duration) {
	require.NoError(c, n.Stop(poll.Limit))
	time.Sleep(absence)
	require.NoError(c, n.Restart())
}

// join adds a node without the autopilot, as a primary if it is given none.
func (c *maintained) join(n, primary *testserver.Server) {
	args := []string{"add-node", n.Addr, c.seed()}
	if primary != nil && c.setup == valkeySetup {
		args = append(args, "--cluster-replica", "--cluster-master-id", c.id(primary))
	} else if primary != nil {
		args = append(args, "--replica", "--primary-id", c.id(primary))
	}
	c.admin(args...)
}

// retire stops nodes that have been removed from the cluster, all at once.
func (c *maintained) retire(nodes ...*testserver.Server) {
	stopped := make(chan error, len(nodes))
	for _, n := range nodes {
		go func() { stopped <- n.Stop(poll.Limit) }()
	}
	for range nodes {
		require.NoError(c, <-stopped)
	}
	c.nodes = slices.DeleteFunc(c.nodes, func(n *testserver.Server) bool { return slices.Contains(nodes, n) })
}

func (c *maintained) failOver() { c.promote(c.replicaOf(c.owner(maintenanceTags[0]))) }

func (c *maintained) terminatePrimary() { c.restart(c.owner(maintenanceTags[1]), 15*time.Second) }

func (c *maintained) restartAll() {
	if c.setup == valkeySetup {
		for _, primary := range slices.DeleteFunc(slices.Clone(c.nodes), func(n *testserver.Server) bool {
			return !c.isPrimary(n)
		}) {
			replica := c.replicaOf(primary)
			c.restart(replica, 0)
			c.awaitHealthy()
			c.promote(replica)
			c.restart(primary, 0)
			c.awaitHealthy()
		}
		return
	}
	// The nodes are children of this process, so the command asks for a restart with a file, and waits for its removal.
	requests := c.TempDir()
	command := fmt.Sprintf(`cd '%s' && touch {port} && while [ -e {port} ]; do sleep 0.05; done`, requests)
	done := make(chan error, 1)
	go func() { done <- c.tool("restart", c.seed(), "--exec", command, "--timeout", "2m", "--yes") }()
	for ; len(done) == 0; time.Sleep(20 * time.Millisecond) {
		for _, n := range c.nodes {
			request := filepath.Join(requests, strconv.Itoa(n.Port))
			if _, err := os.Stat(request); err == nil {
				c.restart(n, 0)
				require.NoError(c, os.Remove(request))
			}
		}
	}
	require.NoError(c, <-done)
}

func (c *maintained) scaleOut() {
	primary := c.startNodes(1, "")[0]
	if c.setup == initSetup {
		c.startNodes(1, "")
		c.admin("scale", "--shards", "4", "--timeout", "2m")
	} else {
		c.join(primary, nil)
		c.awaitHealthy()
		c.join(c.startNodes(1, "")[0], primary)
		c.awaitHealthy()
		if c.setup == valkeySetup {
			for shard := range 3 {
				c.migrateQuarter(shard, c.owner(maintenanceTags[shard]), primary)
			}
		} else {
			c.admin("rebalance", c.seed(), "--use-empty-primaries")
		}
	}
	require.Contains(c, addrsOf(c.nodes[6:]), c.owner(maintenanceTags[3]).Addr, "the clients' keys must migrate")
}

// migrateQuarter uses Valkey's atomic slot migration for the first quarter of an original shard. The rebalance of
// valkey-cli migrates key by key, which takes minutes.
func (c *maintained) migrateQuarter(shard int, from, to *testserver.Server) {
	first := []int{0, 5461, 10923}[shard]
	require.Equal(c, "OK", c.do(from, "CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", first, first+1364, "NODE", c.id(to)))
	tag := tagOf(first)
	poll.Until(c, func() bool { return c.do(to, "EXISTS", tag) == "0" }, "the migration")
	c.awaitHealthy()
}

// scaleIn removes the shard that scaleOut has added.
func (c *maintained) scaleIn() {
	primary := c.owner(maintenanceTags[3])
	replica := c.replicaOf(primary)
	switch c.setup {
	case initSetup:
		c.admin("scale", "--shards", "3", "--remove", primary.Addr, "--remove", replica.Addr,
			"--timeout", "2m", "--yes")
	case defaultSetup:
		c.admin("del-node", c.seed(), c.id(replica), "--yes")
		c.admin("del-node", c.seed(), c.id(primary), "--drain", "--yes")
	case valkeySetup:
		for shard := range 3 {
			c.migrateQuarter(shard, primary, c.owner(maintenanceTags[shard]))
		}
		c.awaitHealthy()
		c.admin("del-node", c.seed(), c.id(replica))
		c.admin("del-node", c.seed(), c.id(primary))
	}
	c.retire(primary, replica)
}

// promoteSeed makes the removal of the seed the harder case.
func (c *maintained) promoteSeed() {
	if !c.isPrimary(c.nodes[0]) {
		c.promote(c.nodes[0])
	}
}

// replaceSeed replaces the clients' seed, which is a primary, with a new node.
func (c *maintained) replaceSeed() {
	seed := c.nodes[0]
	successor := c.replicaOf(seed)
	spare := c.startNodes(1, "")[0]
	if c.setup == initSetup {
		c.awaitHealthy()
		c.admin("scale", "--remove", seed.Addr, "--timeout", "2m", "--yes")
	} else {
		c.join(spare, seed)
		c.awaitHealthy()
		c.promote(successor)
		time.Sleep(afterChange) // as docs/operate/cluster.md says
		c.admin("del-node", successor.Addr, c.id(seed), "--cluster-yes")
	}
	c.retire(seed)
}

// addRegion gives each shard a standby, as docs/operate/regions.md says for a running cluster.
func (c *maintained) addRegion() {
	c.admin("call", c.seed(), "CONFIG", "SET", "cluster-region", "east")
	c.admin("call", c.seed(), "CONFIG", "REWRITE")
	c.admin("region", c.seed(), "switch", "east", "--yes")
	if c.setup == initSetup {
		c.startNodes(6, "west") // The autopilot needs a replica for each shard there too.
	} else {
		for _, n := range c.startNodes(3, "west") {
			c.join(n, nil)
		}
	}
	c.awaitHealthy()
	poll.Every(250*time.Millisecond, poll.Limit).Passes(c, func(t *poll.Attempt) {
		require.NoError(t, c.tool("region", c.seed(), "switch", "west", "--dry-run"))
	})
}

func (c *maintained) switchRegions() {
	c.admin("region", c.seed(), "switch", "west", "--yes")
	require.Contains(c, addrsOf(c.nodes[6:]), c.owner(maintenanceTags[0]).Addr)
}
