//go:build clients

package clients

import (
	"context"
	"fmt"
	"io"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/redis/go-redis/v9/logging"
	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testserver"
)

// TestClientsOnSecuredCluster: redis-py, Jedis and go-redis lose no acknowledged write while a primary crashes, a manual failover
// takes place, and both admin tools migrate slots. Each client writes new keys, half of them in slot 0, and reads all of them at the end.
func TestClientsOnSecuredCluster(t *testing.T) {
	c := startSecuredNodes(t, 6, "2000")
	redisCluster := func(args ...string) string {
		return must(t, tools(t, "redis-cli")[0], slices.Concat(c.options("admin"), []string{"--no-auth-warning", "--cluster"}, args)...)
	}
	entry := c.nodes[0].Addr
	redisCluster(slices.Concat([]string{"create"}, c.addrs(), []string{"--cluster-replicas", "1", "--cluster-yes"})...)
	c.awaitReplicas()

	for name, value := range map[string]string{
		"CA_FILE": c.certs.CAFile, "CERT_FILE": c.certs.CertFile, "KEY_FILE": c.certs.KeyFile, "APP_PASSWORD": passwordOf("app"),
		"SSL_CERT_FILE": c.certs.CAFile, // redis-py would parse the system's CAs for each connection.
		"TAG":           firstSlotTag, "PYTHON": python(t), "JARS": jedis(t),
	} {
		t.Setenv(name, value)
	}
	writers := []*appProcess{
		app{name: "redis-py", folder: "secured", run: `"$PYTHON" writer.py`}.start(t, "", c.addrs()...),
		app{name: "Jedis", folder: "secured", run: `java -XX:TieredStopAtLevel=1 -cp "$JARS" Writer.java`}.start(t, "", c.addrs()...),
		startGoRedisWriter(t, c.client()),
	}
	awaitRounds(t, "the start", writers...)

	shard := c.shardOf(0)
	crashed := c.nodes[slices.Index(c.addrs(), shard[0])]
	crashed.Crash()
	awaitRounds(t, "the crash", writers...)
	require.NoError(t, crashed.Restart())
	c.awaitReplicas()
	require.Equal(t, shard[1], c.shardOf(0)[0])
	c.admin("failover", crashed.Addr)
	c.awaitReplicas()
	awaitRounds(t, "the manual failover", writers...)

	from, to := c.shardOf(0)[0], c.shardOf(16383)[0]
	for _, migrate := range []func(){
		func() { c.admin("reshard", entry, "--from", from, "--to", to, "--slots", "20", "--yes") },
		func() {
			redisCluster("reshard", entry, "--cluster-from", c.idOf(from), "--cluster-to", c.idOf(to), "--cluster-slots", "20", "--cluster-yes")
		},
		func() {
			c.admin("reshard", entry, "--from", from, "--to", to, "--slots", "20", "--key-by-key", "--yes")
		},
	} {
		migrate()
		c.awaitHealthy()
		require.Equal(t, to, c.shardOf(0)[0])
		awaitRounds(t, "a slot migration", writers...)
		from, to = to, from
	}

	for _, w := range writers {
		w.finish(t)
	}
	require.Contains(t, redisCluster("check", entry), "[OK] All 16384 slots covered.")
	c.admin("check", entry)
}

// TestExporterAsMonitoringUser: redis_exporter works with the monitoring user of docs/security/acl.md.
func TestExporterAsMonitoringUser(t *testing.T) {
	c := startSecuredNodes(t, 1, "60000")
	port := freePort(t)
	log := daemon(t, "prometheus-redis-exporter", "-redis.addr", "rediss://"+c.nodes[0].Addr, "-web.listen-address", "127.0.0.1:"+port,
		"-redis.user", "monitoring", "-redis.password", passwordOf("monitoring"),
		"-tls-ca-cert-file", c.certs.CAFile, "-tls-client-cert-file", c.certs.CertFile, "-tls-client-key-file", c.certs.KeyFile)
	page := scrapeUntil(t, port, "redis_slowlog_length")
	require.Equal(t, 1.0, page.value(t, "redis_up"))
	require.Equal(t, 1.0, page.value(t, "redis_cluster_known_nodes"))
	require.NotContains(t, log(), "NOPERM")
}

// TestLocalTLSPrintsWorkingCommand gives a shell the redis-cli line that `local --tls` prints.
func TestLocalTLSPrintsWorkingCommand(t *testing.T) {
	port, err := testserver.FreePorts(6)
	require.NoError(t, err)
	output := daemon(t, ours(t).Path, "local", "--tls", "--port", strconv.Itoa(port), "--dir", filepath.Join(t.TempDir(), "it's here"))
	poll.Contains(t, "Ctrl-C stops", func() string { return output() }, "local to start")
	line := regexp.MustCompile(`Try: +redis-cli (.*)`).FindStringSubmatch(output())[1]
	require.Equal(t, "OK", lastLine(must(t, "sh", "-c", `"$0" `+line, tools(t, "redis-cli")[0])))
}

// awaitReplicas waits until each of the three primaries has an online replica, which the entry node knows.
func (c *securedCluster) awaitReplicas() {
	var nodes []*redis.Client
	for _, addr := range c.addrs() {
		nodes = append(nodes, c.node(addr, "monitoring"))
	}
	poll.Until(c.t, func() bool {
		ctx, infos := context.Background(), ""
		for _, n := range nodes {
			infos += n.Info(ctx, "replication").Val()
		}
		ranges, err := slotRanges(nodes[0])
		return strings.Count(infos, "master_link_status:up") == 3 && strings.Count(infos, "state=online") == 3 &&
			err == nil && !slices.ContainsFunc(ranges, func(r redis.ClusterSlot) bool { return len(r.Nodes) != 2 })
	}, "the replicas")
	c.awaitHealthy()
}

// startGoRedisWriter does the work of the programs in testdata/apps/secured on a goroutine.
func startGoRedisWriter(t *testing.T, r redis.Cmdable) *appProcess {
	logging.Disable() // It logs each refused connection.
	t.Cleanup(logging.Enable)
	stop, stdin := io.Pipe()
	stopped, cancel := context.WithCancel(t.Context())
	go func() {
		_, _ = io.Copy(io.Discard, stop)
		cancel()
	}()
	t.Cleanup(func() { stdin.Close() })
	p := &appProcess{name: "go-redis", stdin: stdin}
	go func() {
		p.err = writeAndVerify(stopped, r, func() { p.rounds.Add(1) })
		p.exited.Store(true)
	}()
	return p
}

func writeAndVerify(stopped context.Context, r redis.Cmdable, roundDone func()) error {
	ctx := context.Background()
	name := func(i int) string { return fmt.Sprintf("app:go:%s%d", []string{"", firstSlotTag}[i%2], i) }
	written := 0
	for ; stopped.Err() == nil; time.Sleep(5 * time.Millisecond) {
		switch err := r.Set(ctx, name(written), written, 0).Err(); {
		case err == nil:
			if written++; written%10 == 0 {
				roundDone()
			}
		case redis.IsAuthError(err), redis.IsPermissionError(err):
			return err
		}
	}
	for i := range written {
		if got, err := r.Get(ctx, name(i)).Result(); err != nil || got != strconv.Itoa(i) {
			return fmt.Errorf("%s is %q: %v", name(i), got, err)
		}
	}
	return nil
}
