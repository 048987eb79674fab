//go:build integration

package piloted

import (
	"fmt"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testserver"
	"clusternode/slots"
)

const (
	adminPassword = "admin-password-0123456789"
	tenantSecret  = "tenant-password-0123456789"
	loadScript    = "SCRIPT LOAD return(7);"
	scriptSHA     = "bc70ae583496ef68242126e5f723b4224435af02"
)

// partialCluster has three shards without replicas, of which the last one is going to be lost. It has the key a,
// and the others have b and c.
type partialCluster struct {
	t             *testing.T
	healthy, lost *node
	nodes         []*node
	proxy         string
}

func startPartialCluster(t *testing.T) *partialCluster {
	g := newGroup(t, "--cluster-shards 3 --cluster-replicas 0 --cluster-require-full-coverage no "+
		"--cluster-databases 16 --cluster-pinned-from 1 --cluster-secret a-secret-of-some-length "+
		"--proxy-split-writes yes --masterauth "+adminPassword)
	common, proxies := g.args, map[*node]string{}
	for i := range 3 {
		port := strconv.Itoa(freePort(t))
		g.args = slices.Concat(common, []string{"--proxy-port", port})
		proxies[g.add(1).nodes[i]] = "127.0.0.1:" + port
	}
	settle(t, 3, g.nodes...)
	owner := func(key string) *node {
		serves := func(n *node) bool { return !strings.HasPrefix(n.reply("GET "+key), "MOVED") }
		return g.nodes[slices.IndexFunc(g.nodes, serves)]
	}
	c := &partialCluster{t: t, healthy: owner("b"), lost: owner("a"), nodes: g.nodes}
	c.proxy = proxies[c.healthy]
	out, err := c.healthy.tryTool("check")
	require.NoError(t, err)
	require.NotContains(t, string(out), "coverage")
	return c
}

// databaseOn returns a pinned database of the first, second or third shard.
func databaseOn(shard int) string {
	for db := 1; ; db++ {
		if int(slots.OfDatabase(db))*3/slots.Count == shard {
			return strconv.Itoa(db)
		}
	}
}

// lastReply sends commands, which are separated by semicolons, on a new connection. SCANALL iterates to the end.
func lastReply(addr, commands string) string {
	c, err := testserver.Dial(addr)
	if err != nil {
		return err.Error()
	}
	defer c.Close()
	var v testserver.Value
	for command := range strings.SplitSeq("AUTH "+adminPassword+";"+commands, ";") {
		if command != "SCANALL" {
			v, _ = c.Do(strings.Fields(command)...) // the caller compares the reply
			continue
		}
		for v, _ = c.Do("SCAN", "0", "COUNT", "1000"); len(v.Elems) == 2 && v.Elems[0].Str != "0"; {
			v, _ = c.Do("SCAN", v.Elems[0].Str, "COUNT", "1000")
		}
	}
	return v.String()
}

func (c *partialCluster) fill() {
	for _, n := range c.nodes {
		n.do("CONFIG SET requirepass " + adminPassword)
	}
	for _, db := range []string{"0", databaseOn(1), databaseOn(2)} {
		write := "SELECT " + db + ";MSET a 1 b 1 c 1;FT.CREATE i SCHEMA n NUMERIC tag TAG"
		poll.Equal(c.t, "+OK", func() string { return lastReply(c.proxy, write) }, write)
		for _, key := range []string{"{a}", "{b}", "{c}"} {
			require.Equal(c.t, ":1", lastReply(c.proxy,
				"SELECT "+db+";TS.CREATE "+key+"s LABELS l v;HSET "+key+"h n 1"))
		}
	}
	for _, name := range []string{"t0", "t1", "t2", "wide"} {
		add := "CLUSTER TENANT ADD " + name + " PASSWORD " + name + tenantSecret
		if name == "wide" {
			add += " SHARDED"
		}
		require.NotRegexp(c.t, "^-", lastReply(c.healthy.Addr, add))
		poll.Equal(c.t, "+OK", func() string { return lastReply(c.proxy, login(name)+"MSET a 1 b 1 c 1") }, name)
	}
}

func login(tenant string) string { return "AUTH " + tenant + " " + tenant + tenantSecret + ";" }

// checkCommands runs the commands in parallel, because those that fail may first wait for a failover.
func (c *partialCluster) checkCommands() {
	const fails = "^-(CLUSTERDOWN|TRYAGAIN) "
	healthyDB, lostDB := "SELECT "+databaseOn(1)+";", "SELECT "+databaseOn(2)+";"
	var group sync.WaitGroup
	for commands, want := range map[string]string{
		"GET b": `^\$"1"`, "MSET b 1 c 1": `^\+OK`, "MULTI;GET c;EXEC": `^\*\[\$"1"\]`, "EVAL return(1) 1 c": "^:1",
		"PUBLISH news x": "^:0",

		"GET a": fails, "MGET a b c": fails, "EXISTS a b c": fails, "DBSIZE": fails, "KEYS *": fails, "SCANALL": fails,
		"RANDOMKEY": fails, "FLUSHALL": fails, "FLUSHDB": fails, "SCRIPT FLUSH": fails,

		"FT.SEARCH i *": fails, "READONLY;FT.SEARCH i *": fails, "FT.AGGREGATE i * WITHCURSOR COUNT 1": fails,
		"FT.INFO i": fails, "FT.TAGVALS i tag": fails,
		"TS.QUERYINDEX l=v": fails, "TS.MGET FILTER l=v": fails, "TS.MRANGE - + FILTER l=v": fails,

		healthyDB + "DBSIZE": "^:9", healthyDB + "SCANALL": `^\*\[\$"0"`, healthyDB + "FT.SEARCH i *": `^\*\[:3`,
		healthyDB + "TS.QUERYINDEX l=v": "{a}s",
		lostDB + "DBSIZE":               fails, lostDB + "SCANALL": fails, lostDB + "FT.SEARCH i *": fails,

		login("wide") + "SET b 1": `^\+OK`, login("wide") + "DBSIZE": fails,
		login("wide") + "INFO keyspace": fails, login("wide") + "INFO stats": fails, "INFO": "loading:0",
		login("wide") + "INFO":        `maxmemory_policy:.*loading:0.*role:master.*totals_omitted:1\\r\\n"$`,
		login("wide") + "INFO server": `redis_version:.*uptime_in_days:0\\r\\n"$`,

		loadScript + "EVALSHA " + scriptSHA + " 1 c":                 "^:7",
		loadScript + "SCRIPT EXISTS " + scriptSHA + " none":          `^\*\[:1 :0\]`,
		login("wide") + loadScript + "EVALSHA " + scriptSHA + " 1 c": "^:7",
	} {
		group.Go(func() { assert.Regexp(c.t, want, lastReply(c.proxy, commands), commands) })
	}
	group.Go(func() {
		totals := "used_memory|connected_clients|Keyspace|db0|total_commands|stat_|latency_"
		assert.NotRegexp(c.t, totals, lastReply(c.proxy, login("wide")+"INFO all"))
	})
	var tenants [3]string
	for i := range tenants {
		group.Go(func() { tenants[i], _, _ = strings.Cut(lastReply(c.proxy, login(fmt.Sprint("t", i))+"DBSIZE"), " ") })
	}
	group.Wait()
	require.ElementsMatch(c.t, []string{":3", ":3", "-CLUSTERDOWN"}, tenants[:], "each shard has one tenant")

	app := redis.NewClusterClient(&redis.ClusterOptions{Addrs: []string{c.healthy.Addr}, Password: adminPassword})
	defer app.Close()
	for key, works := range map[string]bool{"a": false, "b": true, "c": true} {
		err := app.Set(c.t.Context(), key, 1, 0).Err()
		require.Equal(c.t, works, err == nil, "SET %s: %v", key, err)
	}
}

func (c *partialCluster) awaitFinding() {
	poll.Contains(c.t, "problem_uncovered_slots:", func() string { return lastReply(c.healthy.Addr, "INFO health") })
	require.Contains(c.t, lastReply(c.healthy.Addr, "CLUSTER INFO"), "cluster_state:ok")
	const series = `redis_health_condition{kind="uncovered-slots",level="problem"} 1`
	require.Contains(c.t, c.healthy.probe("/metrics"), series)
	for _, path := range []string{"/healthz", "/readyz"} { // a load balancer must keep the healthy nodes
		require.Equal(c.t, "200 ok", c.healthy.probe(path))
	}
}

func (c *partialCluster) checkTools(commands ...string) {
	for _, command := range commands {
		subcommand, args, _ := strings.Cut(command, " ")
		out, err := c.healthy.tryTool(subcommand, strings.Fields("--pass "+adminPassword+" "+args)...)
		assert.Error(c.t, err, "%s: %s", command, out)
		assert.Regexp(c.t, "unreachable|not covered", string(out), command)
	}
}

func TestLostShardGivesNoPartialResults(t *testing.T) {
	t.Parallel()
	c := startPartialCluster(t)
	c.fill()
	c.lost.Crash()
	c.awaitFinding()
	c.checkCommands()

	began := time.Now()
	require.Equal(t, `$"1"`, lastReply(c.proxy, strings.Repeat("GET a;TS.QUERYINDEX l=v;GET b;", 10)+"GET b"))
	require.Less(t, time.Since(began), 10*time.Second, "each command has waited for a failover")

	backup := "backup --to " + filepath.Join(t.TempDir(), "backup")
	c.checkTools("check", "info", "memory", "call DBSIZE", backup)
	out, err := c.healthy.tryTool("tenant", "list", "--pass", adminPassword)
	require.NoError(t, err)
	require.Regexp(t, `(?s)leaves out 1 unreachable node.* - +\? +\? `, string(out))
}

func TestUnassignedSlotsGiveNoPartialResults(t *testing.T) {
	t.Parallel()
	c := startPartialCluster(t)
	c.fill()
	const drop = "CLUSTER DELSLOTSRANGE 10922 16383"
	require.Equal(t, "+OK", lastReply(c.lost.Addr, drop))
	// The former owner's old record would bind the slots again. The hostname shows who has the new one.
	require.Equal(t, "+OK", lastReply(c.lost.Addr, "CONFIG SET cluster-announce-hostname localhost"))
	for _, n := range c.nodes {
		if n != c.lost {
			poll.Contains(t, ",localhost", func() string { return lastReply(n.Addr, "CLUSTER NODES") })
			require.Equal(t, "+OK", lastReply(n.Addr, drop))
		}
	}
	c.awaitFinding()
	c.checkCommands()
	c.checkTools("check", "backup --to "+filepath.Join(t.TempDir(), "backup"))
}

func TestSpareSendsKeylessCommandsToWorkingShard(t *testing.T) {
	t.Parallel()
	g := newGroup(t, "--cluster-shards 3 --cluster-replicas 0 --cluster-require-full-coverage no")
	settle(t, 3, g.add(3).nodes...)
	port := strconv.Itoa(freePort(t))
	g.args = slices.Concat(g.args, []string{"--proxy-port", port})
	g.add(1)
	evaluate := func() string { return lastReply("127.0.0.1:"+port, "EVAL return(1) 0") }
	poll.Equal(t, ":1", evaluate)
	ownsFirstSlots := func(n *node) bool { return !strings.HasPrefix(n.reply("GET b"), "MOVED") }
	g.nodes[slices.IndexFunc(g.nodes, ownsFirstSlots)].Crash()
	poll.Contains(t, "problem_uncovered_slots:", func() string { return g.nodes[3].reply("INFO health") })
	require.Equal(t, ":1", evaluate())
}

func TestReplicaOfLostShardSendsKeylessCommandsToWorkingShard(t *testing.T) {
	t.Parallel()
	g := newGroup(t, "--cluster-shards 2 --cluster-replicas 1 --cluster-require-full-coverage no")
	common, proxies := g.args, map[*node]string{}
	for i := range 4 {
		port := strconv.Itoa(freePort(t))
		g.args = slices.Concat(common, []string{"--proxy-port", port})
		proxies[g.add(1).nodes[i]] = "127.0.0.1:" + port
	}
	settle(t, 2, g.nodes...)
	replica := g.nodes[slices.IndexFunc(g.nodes, func(n *node) bool { return n.info("role") == "slave" })]
	replica.do("CONFIG SET cluster-replica-no-failover yes")
	port := replica.info("master_port")
	g.nodes[slices.IndexFunc(g.nodes, func(n *node) bool { return strings.HasSuffix(n.Addr, ":"+port) })].Crash()
	poll.Contains(t, "problem_uncovered_slots:", func() string { return replica.reply("INFO health") })
	assert.Equal(t, ":1", lastReply(proxies[replica], "EVAL return(1) 0"))
	assert.Equal(t, ":0", lastReply(proxies[replica], "PUBLISH news x"))
	assert.Contains(t, lastReply(proxies[replica], strings.TrimSuffix(loadScript, ";")), scriptSHA)
}
