//go:build clients

package clients

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/require"

	"clusternode/cli"
	"clusternode/internal/netx/certgen"
	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testserver"
)

// securedCluster has only TLS ports, requires client certificates, and has the least-privilege users of docs/security/acl.md.
type securedCluster struct {
	t       *testing.T
	certs   certgen.Files
	aclFile string
	config  string // of each node's file
	nodes   []*testserver.Server
}

// passwordOf returns the password that docs/security/acl.md gives a user.
func passwordOf(user string) string { return user + "-password" }

func documentedUsers(t *testing.T) string {
	page, err := os.ReadFile("../../../docs/security/acl.md")
	require.NoError(t, err)
	block := regexp.MustCompile("(?s)## Least-privilege users.*?```\n(.*?)```").FindSubmatch(page)
	require.NotNil(t, block, "docs/security/acl.md has no least-privilege users")
	return string(block[1])
}

// startSecuredNodes starts nodes that do not know each other yet.
func startSecuredNodes(t *testing.T, n int, nodeTimeout string) *securedCluster {
	dir := t.TempDir()
	certs, err := certgen.WriteFiles(dir)
	require.NoError(t, err)
	c := &securedCluster{t: t, certs: certs, aclFile: filepath.Join(dir, "users.acl")}
	require.NoError(t, os.WriteFile(c.aclFile, []byte(documentedUsers(t)), 0o600))
	for range n {
		c.config = "cluster-node-timeout " + nodeTimeout + "\n"
		c.nodes = append(c.nodes, c.start("--cluster-enabled", "yes", "--aclfile", c.aclFile))
	}
	return c
}

func (c *securedCluster) start(args ...string) *testserver.Server {
	args = slices.Concat(c.certs.Args(), args, []string{
		"--tls-cluster", "yes", "--tls-replication", "yes", "--repl-diskless-sync-delay", "0",
		"--masteruser", "replication", "--masterauth", passwordOf("replication"),
	})
	return testserver.Start(c.t, ours(c.t), testserver.Options{TLS: c.certs.ClientConfig(), Config: c.config, Args: args})
}

func (c *securedCluster) addrs() (addrs []string) {
	for _, n := range c.nodes {
		addrs = append(addrs, n.Addr)
	}
	return addrs
}

// options are the connection options of redis-cli and of `clusternode cluster`.
func (c *securedCluster) options(user string) []string {
	return []string{"--tls", "--cacert", c.certs.CAFile, "--cert", c.certs.CertFile, "--key", c.certs.KeyFile, "--user", user, "-a", passwordOf(user)}
}

// try runs `clusternode cluster` as a user.
func (c *securedCluster) try(user string, args ...string) (status int, output string) {
	return runCLI(append(c.options(user), args...))
}

func runCLI(args []string) (status int, output string) {
	var out bytes.Buffer
	status = cli.Run(context.Background(), args,
		cli.Streams{In: strings.NewReader(""), Out: &out, Err: &out, Getenv: func(string) string { return "" }})
	return status, out.String()
}

// replicaWarning starts the warnings of check about shards whose replica is missing, or has only just joined.
var replicaWarning = regexp.MustCompile(`\[WARNING\] (no replica can|(each of )?[\d.:,\s]+is\s+synchronizing)`)

// admin runs a subcommand that must succeed without skipping anything.
func (c *securedCluster) admin(args ...string) string {
	c.t.Helper()
	status, out := c.try("admin", args...)
	require.Zero(c.t, status, "%q\n%s", args, out)
	require.NotRegexp(c.t, "NOPERM|WARNING|not compared", replicaWarning.ReplaceAllString(out, ""))
	return out
}

// awaitHealthy waits until check finds no problem.
func (c *securedCluster) awaitHealthy() {
	c.t.Helper()
	poll.Passes(c.t, func(t *poll.Attempt) {
		status, out := c.try("admin", "check", c.nodes[0].Addr)
		require.Zero(t, status, out)
	})
}

// node connects to one node as a user.
func (c *securedCluster) node(addr, user string) *redis.Client {
	r := redis.NewClient(&redis.Options{Addr: addr, Username: user, Password: passwordOf(user), TLSConfig: c.certs.ClientConfig(), ReadTimeout: time.Minute})
	c.t.Cleanup(func() { r.Close() })
	return r
}

// client connects to the cluster as the application.
func (c *securedCluster) client() *redis.ClusterClient {
	r := redis.NewClusterClient(&redis.ClusterOptions{
		Addrs: c.addrs(), Username: "app", Password: passwordOf("app"), TLSConfig: c.certs.ClientConfig(),
		ReadTimeout: 20 * time.Second, MaxRedirects: 16, DialerRetries: 1, ClusterStateReloadInterval: 200 * time.Millisecond,
	})
	c.t.Cleanup(func() { r.Close() })
	return r
}

// firstSlotTag is a hash tag of slot 0.
const firstSlotTag = "{06S}"

func slotRanges(r *redis.Client) ([]redis.ClusterSlot, error) {
	//lint:ignore SA1019 Unlike CLUSTER SHARDS, it lists the primary first and omits failed replicas.
	return r.ClusterSlots(context.Background()).Result()
}

// shardOf returns the addresses of the primary and the replicas of a slot.
func (c *securedCluster) shardOf(slot int) (addrs []string) {
	ranges, err := slotRanges(c.node(c.nodes[0].Addr, "monitoring"))
	require.NoError(c.t, err)
	for _, r := range ranges {
		for _, n := range r.Nodes {
			if r.Start <= slot && slot <= r.End {
				addrs = append(addrs, n.Addr)
			}
		}
	}
	require.NotEmpty(c.t, addrs, "slot %d has no owner", slot)
	return addrs
}

func (c *securedCluster) idOf(addr string) string {
	id, err := c.node(addr, "admin").Do(context.Background(), "CLUSTER", "MYID").Text()
	require.NoError(c.t, err)
	return id
}

// TestSubcommandsOnSecuredCluster runs every subcommand of `clusternode cluster`.
func TestSubcommandsOnSecuredCluster(t *testing.T) {
	ctx := context.Background()
	c := startSecuredNodes(t, 5, "15000")
	addr := c.addrs()
	c.admin("create", "--yes", addr[0], addr[1], addr[2])
	for _, a := range addr[:3] {
		require.NoError(t, c.node(a, "admin").FunctionLoad(ctx, "#!lua name=lib\nredis.register_function('one', function() return 1 end)").Err())
	}

	const keys = 200
	name := func(i int) string { return fmt.Sprintf("app:%s%d", []string{"", firstSlotTag}[i%2], i) }
	source := c.start("--user", "old", "on", ">"+passwordOf("old"), "~*", "+@all")
	old := c.node(source.Addr, "old")
	for i := range keys {
		require.NoError(t, old.Set(ctx, name(i), i, time.Hour).Err())
	}
	c.admin("import", addr[0], "--from", source.Addr, "--from-user", "old", "--from-pass", passwordOf("old"), "--yes")

	c.admin("add-node", addr[3], addr[0])
	c.admin("add-node", addr[4], addr[0], "--replica", "--primary-id", c.idOf(addr[3]))
	first := c.shardOf(0)[0]
	c.admin("reshard", addr[0], "--from", first, "--to", addr[3], "--slots", "20", "--yes")
	require.Equal(t, addr[3], c.shardOf(0)[0])
	moves, err := c.node(first, "monitoring").Do(ctx, "CLUSTER", "GETSLOTMIGRATIONS").Result()
	require.NoError(t, err)
	require.Contains(t, fmt.Sprint(moves), "success", "the migration was atomic")
	c.admin("reshard", addr[0], "--from", addr[3], "--to", first, "--slots", "10", "--key-by-key", "--yes")
	require.Equal(t, first, c.shardOf(0)[0])
	c.admin("rebalance", addr[0], "--yes")

	owner := c.shardOf(0)[0]
	other := addr[(slices.Index(addr, owner)+1)%3]
	require.NoError(t, c.node(other, "admin").Do(ctx, "CLUSTER", "SETSLOT", 0, "IMPORTING", c.idOf(owner)).Err())
	require.NoError(t, c.node(owner, "admin").Do(ctx, "CLUSTER", "SETSLOT", 0, "MIGRATING", c.idOf(other)).Err())
	c.admin("fix", addr[0], "--yes")

	backup := filepath.Join(t.TempDir(), "backup")
	c.admin("backup", addr[0], "--to", backup)
	app := c.client()
	for i := range keys / 2 {
		require.Equal(t, int64(1), app.Del(ctx, name(i)).Val())
	}
	c.admin("restore", addr[0], "--from", backup, "--replace", "--yes")
	c.admin("failover", addr[4])
	c.admin("del-node", addr[0], addr[3], "--yes")
	c.admin("set-timeout", addr[0], "20000")
	require.Contains(t, c.admin("call", addr[0], "PING"), "PONG")
	c.awaitHealthy()
	c.admin("check", addr[0], "--search-multiple-owners")
	for _, args := range [][]string{{"info", addr[0]}, {"events", addr[0]}, {"watch", addr[0], "--count", "1"}, {"check", addr[0]}} {
		status, out := c.try("monitoring", args...)
		require.Zero(t, status, out)
	}
	app = c.client()
	for i := range keys {
		got, err := app.Get(ctx, name(i)).Int()
		require.NoError(t, err)
		require.Equal(t, i, got)
	}
}

// TestDocumentedUsersAreRestricted checks a sample of what each user may and may not do.
func TestDocumentedUsersAreRestricted(t *testing.T) {
	c := startSecuredNodes(t, 0, "")
	addr := c.start("--aclfile", c.aclFile).Addr
	for user, commands := range map[string]struct{ allowed, denied string }{
		"app": {
			"SET app:a 1,PUBLISH app:c x,EVAL return 1 app:a,SCRIPT LOAD return,WAIT 0 0",
			"GET other,PUBLISH other x,FLUSHALL,KEYS *,CONFIG GET dir,FUNCTION FLUSH,SCRIPT FLUSH,ACL LIST,CLIENT KILL ID 1",
		},
		"replication": {"PING", "GET app:a,CONFIG GET dir,ACL LIST,SHUTDOWN,FLUSHALL"},
		"admin":       {"ACL LIST", "ACL SETUSER x,FLUSHALL,SHUTDOWN,EVAL return 0"},
		"monitoring":  {"INFO,SLOWLOG GET,SLOWLOG LEN,LATENCY LATEST,LATENCY HISTOGRAM", "GET app:a,CONFIG GET masterauth,SLOWLOG RESET,MONITOR"},
	} {
		r := c.node(addr, user)
		do := func(command string) error {
			var args []any
			for word := range strings.FieldsSeq(command) {
				args = append(args, word)
			}
			return r.Do(context.Background(), args...).Err()
		}
		for command := range strings.SplitSeq(commands.allowed, ",") {
			if err := do(command); err != redis.Nil {
				require.NoError(t, err, "%s: %s", user, command)
			}
		}
		for command := range strings.SplitSeq(commands.denied, ",") {
			require.ErrorContains(t, do(command), "NOPERM", "%s: %s", user, command)
		}
	}
}

// TestSubcommandsOnNodesWithBothPorts: MIGRATE gets the port that the nodes need, which is not the one that the tool uses.
func TestSubcommandsOnNodesWithBothPorts(t *testing.T) {
	certs, err := certgen.WriteFiles(t.TempDir())
	require.NoError(t, err)
	for _, tlsCluster := range []string{"yes", "no"} {
		var addrs, options []string
		var first *testserver.Server
		for range 3 {
			tlsPort, err := testserver.FreePort()
			require.NoError(t, err)
			n := testserver.Start(t, ours(t), testserver.Options{Args: append(certs.Args(),
				"--cluster-enabled", "yes", "--tls-port", fmt.Sprint(tlsPort), "--tls-cluster", tlsCluster)})
			first = cmp.Or(first, n)
			if tlsCluster == "yes" {
				addrs = append(addrs, n.Addr)
			} else {
				addrs = append(addrs, fmt.Sprint("127.0.0.1:", tlsPort))
				options = []string{"--tls", "--cacert", certs.CAFile, "--cert", certs.CertFile, "--key", certs.KeyFile}
			}
		}
		admin := func(args ...string) string {
			status, out := runCLI(append(args, options...))
			require.Zero(t, status, "tls-cluster %s: %s", tlsCluster, out)
			return out
		}
		admin(append([]string{"create", "--yes"}, addrs...)...)
		require.NoError(t, connect(t, first.Addr).Set(context.Background(), firstSlotTag, "v", 0).Err())
		require.Contains(t, admin("reshard", addrs[0], "--from", addrs[0], "--to", addrs[1], "--slots", "1", "--key-by-key", "--yes"), "1 slot with 1 key")
		require.Contains(t, admin("reshard", addrs[0], "--from", addrs[1], "--to", addrs[2], "--slots", "1", "--yes"), "1 slot with 1 key")
	}
}
