package server

import (
	"fmt"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
	"clusternode/keyspace"
	"clusternode/slots"
)

// inDB connects to a node as an administrator, and selects a database by its real number.
func (tc *tenantCluster) inDB(node, db int) *testClient {
	c := tc.admin(node)
	require.Equal(tc.t, "+OK", c.do("SELECT", strconv.Itoa(db)))
	return c
}

func (tc *tenantCluster) nodeID(node int) string { return tc.nodes[node].s.bus.node.View().MyID() }

// replicate makes the last node a replica, and waits until it has the data.
func (tc *tenantCluster) replicate(primary int) {
	require.Equal(tc.t, "+OK", tc.do(primary, "CONFIG", "SET", "repl-diskless-sync-delay", "0"))
	poll.Equal(tc.t, "+OK", func() string { return tc.do(2, "CLUSTER", "REPLICATE", tc.nodeID(primary)) }, "it replicates")
	poll.Contains(tc.t, "master_link_status:up", func() string { return tc.do(2, "INFO", "replication") }, "the replica is online")
	tc.await("all nodes serve", func(*testNode) bool { return true })
	tc.awaitCopy(primary)
}

// awaitCopy waits until the last node has the data of its primary.
func (tc *tenantCluster) awaitCopy(primary int) {
	poll.Until(tc.t, func() bool { return tc.do(2, "DEBUG", "DIGEST") == tc.do(primary, "DEBUG", "DIGEST") }, "the replica has the same data")
}

// says sends each command, and expects the text after it in the reply.
func (c *testClient) says(pairs ...string) {
	c.t.Helper()
	for i := 0; i < len(pairs); i += 2 {
		require.Contains(c.t, c.doLine(pairs[i]), pairs[i+1], pairs[i])
	}
}

// store writes values of 10,000 bytes in a pipeline, and returns how many were refused for lack of memory.
func (c *testClient) store(prefix string, keys int) (refused int) {
	var pipeline strings.Builder
	for i := range keys {
		pipeline.WriteString(encode("SET", prefix+strconv.Itoa(i), strings.Repeat("v", 10_000)))
	}
	c.raw(pipeline.String())
	for range keys {
		if reply := c.read(); reply != "+OK" {
			require.Contains(c.t, reply, "-OOM")
			refused++
		}
	}
	return refused
}

func TestPinnedTenantFlushesWithoutTheGlobalLock(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	tc := startTenantCluster(t, 1)
	number, neighbor := tc.add("a", "SLOT", "5"), tc.add("b")
	a, watcher, reader := tc.login(0, "a"), tc.login(0, "a"), tc.login(0, "a")
	tc.login(0, "b").says("SET k b", "+OK")
	a.says("SET k a", "+OK", "XGROUP CREATE s g $ MKSTREAM", "+OK", "SELECT 7", "+OK", "SET k a EX 1000", "+OK")
	tc.inDB(0, number.DB(0)).says("FLUSHALL", "+OK", "DBSIZE", ":2", "SELECT 0", "+OK", "SET k admin", "+OK")
	tc.inDB(1, number.DB(0)).says("FLUSHDB", "-MOVED 5 ")
	tc.replicate(0)
	require.Equal(t, "+OK", tc.do(0, "CONFIG", "SET", "save", "9999 9999"))
	primary, replica := tc.nodes[0].s, tc.nodes[2].s
	watcher.says("WATCH k", "+OK")
	reader.send(strings.Fields("XREADGROUP GROUP g c BLOCK 0 STREAMS s >")...)
	poll.Until(t, func() bool { return primary.ks.WaitedKeys() == 1 }, "the reader blocks")

	func() {
		for _, s := range []*Server{primary, replica} { // as during another tenant's script
			x := s.ks.NewExecutor("script")
			x.Enter()
			x.Pin()
			x.Leave()
			defer x.Close()
			defer x.Unpin()
		}
		a.says("FLUSHALL", "+OK", "DBSIZE", ":0")
		require.Regexp(t, "^-(NOGROUP|UNBLOCKED)", reader.read())
		watcher.says("MULTI", "+OK", "SET k watcher", "+QUEUED", "EXEC", "", "EXISTS k", ":0")
		poll.Until(t, func() bool { return replica.ks.TenantSize(number) == 0 }, "the replica flushes")
		a.says("MULTI", "+OK", "SET x 1", "+QUEUED", "FLUSHALL", "+QUEUED", "SET y 1", "+QUEUED", "EXEC", "+OK", "EXISTS x y y", ":2")
	}()
	require.Equal(t, ":0", a.do("EVAL", "redis.call('FLUSHALL') return redis.call('DBSIZE')", "0"))
	a.says("FLUSHDB SLOTS 0 1", "-ERR syntax")
	tc.awaitCopy(0)
	require.Equal(t, []int{1, 1}, []int{replica.ks.DBSize(0), replica.ks.TenantSize(neighbor)})
	require.Zero(t, primary.snaps.GateSaves())
}

func TestTenantFlushDuringImport(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	tc := startTenantCluster(t, 2)
	number := tc.add("a", "SHARDED", "maxmemory", "2mb", "maxmemory-policy", "allkeys-lru")
	tc.replicate(1)
	own, source, ks := tc.inDB(1, number.DB(0)), tc.inDB(1, number.DB(0)), tc.nodes[1].s.ks
	require.Zero(t, own.store("{a}", 80))
	source.says("ACL SETUSER mover on >pw ~* +@all -flushdb +flushdb|slots", "+OK", "AUTH mover pw", "+OK", "FLUSHDB", "-NOPERM")
	source.says("CLUSTER SYNCSLOTS ESTABLISH "+tc.nodeID(0)+" job 3300 3300", "+OK")
	require.Zero(t, source.store("{b}", 80))
	own.says("SET {a}more 1", "+OK")
	require.Equal(t, 161, ks.TenantSize(number), "the import evicts nothing")

	own.says("FLUSHDB", "+OK", "SET {a}later 1", "+OK")
	require.Equal(t, 81, ks.TenantSize(number))
	tc.awaitCopy(1)
	source.says("FLUSHDB SLOTS 3300 x", "-ERR", "FLUSHDB SLOTS 0 16383", "being imported", "FLUSHDB SLOTS 3300 3300", "+OK", "SET {b}later 1", "+OK")
	require.Equal(t, 2, ks.TenantSize(number))
	tc.awaitCopy(1)
}

func TestTenantDataThroughMigrationFailoverAndRemoval(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	tc := startTenantCluster(t, 2, "--appendonly", "yes", "--appendfsync", "no")
	pinned, sharded := tc.add("p", "SLOT", "3301"), tc.add("s", "SHARDED")
	tc.replicate(1)
	tc.admin(0).says("MULTI", "+OK", "CLUSTER SETSLOT 3301 MIGRATING "+tc.nodeID(1), "+QUEUED", "EXEC", "holds a tenant")
	tc.admin(1).says("CLUSTER SETSLOT 3301 IMPORTING "+tc.nodeID(0), "+OK")
	tc.admin(1).says("REPLCONF listening-port 1", "+OK", "PSYNC ? -1", "has tenants")
	tc.inDB(0, pinned.DB(15)).says("SETRANGE large 3000000 x", ":3000001", "HSET h f v", ":1", "EXPIREAT h 99999999999", ":1")
	tc.inDB(1, sharded.DB(2)).says("SET {a}stays 1", "+OK")
	flushed := []*testClient{tc.inDB(0, pinned.DB(2)), tc.inDB(0, sharded.DB(2))}
	for _, c := range flushed {
		c.says("SET {b}old 1", "+OK")
	}

	// The snapshot cannot pass a locked slot, so that the flushes fall into the migration.
	admin, source := tc.admin(0), tc.nodes[0].s
	admin.says("SET f 1", "+OK")
	held := slots.Of([]byte("f"))
	func() {
		poll.Until(t, func() bool { return source.ks.TryLock(held) }, "the lock")
		defer source.ks.Unlock(held)
		admin.says(fmt.Sprintf("CLUSTER MIGRATESLOTS SLOTSRANGE %d %[1]d 3300 3301 NODE %s", held, tc.nodeID(1)), "+OK")
		poll.Until(t, func() bool { p, _ := source.snaps.Progress(); return p.Total > 0 }, "the snapshot begins")
		admin.says("SET {b}ordinary 1", "+OK")
		for _, c := range flushed {
			c.says("FLUSHDB", "+OK", "SET {b}new 1", "+OK")
		}
	}()
	tc.await("the slots have moved", func(n *testNode) bool {
		table := n.s.table.Load()
		return table.Owner(3301) != slots.NoNode && table.Node(table.Owner(3301)).ID == tc.nodeID(1) && n.s.bus.node.View().Hidden == nil
	})
	poll.Until(t, source.ks.Empty, "the source is empty")
	check := func(node int) {
		tc.admin(node).says("EXISTS {b}ordinary", ":1")
		tc.inDB(node, pinned.DB(15)).says("STRLEN large", ":3000001", "EXPIRETIME h", ":99999999999")
		tc.inDB(node, pinned.DB(2)).says("EXISTS {b}old", ":0", "EXISTS {b}new", ":1")
		tc.inDB(node, sharded.DB(2)).says("EXISTS {b}old", ":0", "EXISTS {b}new", ":1", "EXISTS {a}stays", ":1")
	}
	check(1)
	tc.awaitCopy(1)

	for i := range tc.nodes { // a voter must know the replica before it can vote for it
		poll.Contains(t, tc.nodeID(2), func() string { return tc.do(i, "CLUSTER", "REPLICAS", tc.nodeID(1)) }, "the replica is known")
	}
	poll.Until(t, func() bool { return strings.HasPrefix(tc.do(2, "CLUSTER", "FAILOVER"), "+OK") }, "the failover")
	tc.await("the roles have changed", func(n *testNode) bool {
		table := n.s.table.Load()
		return table.Owner(3301) != slots.NoNode && table.Node(table.Owner(3301)).ID == tc.nodeID(2) && n.s.Replica() == (n == tc.nodes[1])
	})
	check(2)
	tc.change("REMOVE", "p", "DELETE-KEYS")
	tc.await("the keys are deleted", func(n *testNode) bool { return n.s.ks.TenantSize(pinned) == 0 && n.s.ks.TenantMemory(pinned) == 0 })
	require.Equal(t, 2, tc.nodes[2].s.ks.TenantSize(sharded))
}

func TestTenantDataInFiles(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	tc := startTenantCluster(t, 1, "--appendonly", "yes", "--appendfsync", "no", "--aof-use-rdb-preamble", "no", "--lfu-decay-time", "0")
	pinned, sharded := tc.add("p", "maxmemory-policy", "allkeys-lfu"), tc.add("s", "SHARDED")
	admin, p, ks := tc.admin(0), tc.inDB(0, pinned.DB(3)), tc.nodes[0].s.ks
	p.says("SET old 1", "+OK", "FLUSHDB", "+OK", "SET k 1 EX 10000", "+OK")
	tc.inDB(0, sharded.DB(0)).says("RPUSH l a b", ":2", "FLUSHALL", "+OK")
	digest := admin.do("DEBUG", "DIGEST")
	admin.says("DEBUG LOADAOF", "+OK", "DEBUG DIGEST", digest, "BGREWRITEAOF", "+Background")
	admin.awaitRewrite()
	admin.says("DEBUG LOADAOF", "+OK", "DEBUG DIGEST", digest)
	p.says("GET k", "1")
	admin.says("INFO keyspace", fmt.Sprintf("db%d:keys=1,expires=1", pinned.DB(3)))
	frequency := p.do("OBJECT", "FREQ", "k")
	require.Regexp(t, "^:[67]$", frequency)
	admin.says("DEBUG RELOAD", "+OK", "DEBUG DIGEST", digest)
	p.says("OBJECT FREQ k", frequency)

	standalone := startNode(t, false, "--dir", tc.nodes[0].dir())
	<-standalone.s.Done()
	require.Error(t, standalone.s.Err())
	require.ErrorContains(t, standalone.s.snaps.CheckDB(pinned.DB(3)), "keys of tenants")

	tc.change("REMOVE", "s", "DELETE-KEYS")
	poll.Until(t, func() bool { return ks.TenantSize(sharded) == 0 }, "the keys are deleted")
	admin.says("DEBUG RELOAD NOSAVE", "+OK")
	poll.Until(t, func() bool { return ks.TenantSize(sharded) == 0 }, "the keys from the file are deleted")
	require.Equal(t, 1, ks.TenantSize(pinned))
}

func TestTenantMemoryLimit(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	tc := startTenantCluster(t, 2)
	queue := tc.add("queue", "SLOT", "1", "maxmemory", "1mb")
	cache := tc.add("cache", "SLOT", "2", "maxmemory", "2mb", "maxmemory-policy", "allkeys-lfu")
	wide := tc.add("wide", "SHARDED", "maxmemory", "2mb", "maxmemory-policy", "allkeys-random")
	q, c, s := tc.login(0, "queue"), tc.login(0, "cache"), tc.nodes[0].s
	settles := func(n slots.Tenant, limit int64) {
		poll.Until(t, func() bool { return s.ks.TenantMemory(n) <= limit }, "the tenant is within its limit")
		require.Greater(t, s.ks.TenantMemory(n), limit*3/4)
	}

	q.says("BF.RESERVE f 0.01 10000000", "-OOM")
	refused := q.store("k", 150)
	require.InDelta(t, 50, refused, 8)
	q.says("STRLEN k0", ":10000", "OBJECT FREQ k0", "-ERR", "MULTI", "+OK", "SET x 1", "", "EXEC", "-EXECABORT")
	require.Contains(t, q.do("EVAL", "return redis.call('SET', 'x', 1)", "0"), "OOM")
	tc.inDB(0, queue.DB(9)).says("SETRANGE x 999999 1", ":1000000", "SET y 1", "-OOM", "DEL x", ":1", "SELECT 0", "+OK", "SET b 1", "+OK")

	c.says("SET probe 1", "+OK", "OBJECT FREQ probe", ":", "OBJECT IDLETIME probe", "-ERR An LFU", "DEL probe", ":1")
	require.Zero(t, c.store("k", 300))
	c.says("EXISTS none", ":0")
	settles(cache, 2<<20)
	tc.change("SET", "cache", "maxmemory", "1mb")
	settles(cache, 1<<20)
	stats := &s.env.Tenants.Find(cache).Stats
	poll.Until(t, func() bool { return int(stats.Evicted.Load())+s.ks.TenantSize(cache) == 300 }, "the evictions are counted")

	w := tc.inDB(0, wide.DB(0))
	require.Zero(t, w.store("{b}", 200))
	w.says("EXISTS b", ":0")
	settles(wide, 1<<20)

	require.Equal(t, 150-refused, s.ks.TenantSize(queue))
	q.says("FLUSHALL", "+OK", "SET x 1 PX 1", "+OK")
	poll.Until(t, func() bool { return s.env.Tenants.Find(queue).Stats.Expired.Load() == 1 }, "the expiration is counted")
}

func TestTenantsAtTheNodesMaxmemory(t *testing.T) {
	testrun.Tier2(t)
	t.Parallel()
	tc := startTenantCluster(t, 1, "--maxmemory", "6mb", "--maxmemory-policy", "allkeys-lru")
	queue, greedy := tc.add("queue", "maxmemory", "1mb"), tc.add("greedy", "maxmemory", "1mb")
	cache := tc.add("cache", "maxmemory", "1mb", "maxmemory-policy", "allkeys-lru")
	unlimited := tc.add("unlimited", "maxmemory-policy", "allkeys-lru")
	q, c, admin, ks := tc.inDB(0, queue.DB(0)), tc.inDB(0, cache.DB(0)), tc.admin(0), tc.nodes[0].s.ks
	unknown := slots.ShardedTenant(1)
	ks.Gate(func() {
		key := []byte("k")
		_, err := ks.Part(unknown.DB(0), slots.Of(key)).Put(ks.Hash(key), key, keyspace.TypeString, keyspace.EncRaw, key, 0, false, 0)
		require.NoError(t, err)
	})
	require.Zero(t, q.store("a", 20)+c.store("a", 20))

	require.Zero(t, admin.store("k", 600)+tc.inDB(0, unlimited.DB(0)).store("k", 600))
	poll.Until(t, func() bool { return ks.DBSize(0) < 600 && ks.TenantSize(unlimited) < 600 }, "those without a limit pay")

	tc.inDB(0, greedy.DB(0)).says("SETRANGE k 10000000 x", ":10000001", "SET more 1", "-OOM")
	poll.Until(t, func() bool { return strings.HasPrefix(admin.do("SET", "k", "1"), "-OOM") }, "the node is full")
	require.Zero(t, q.store("b", 20)+c.store("b", 20))
	require.Equal(t, []int{40, 40}, []int{ks.TenantSize(queue), ks.TenantSize(cache)})

	admin.says("CONFIG SET maxmemory 2mb", "+OK") // now the limits do not fit
	poll.Until(t, func() bool { return q.do("PING") == "+PONG" && ks.TenantSize(cache) == 0 }, "the cache is evicted")
	poll.Until(t, func() bool { return strings.HasPrefix(q.do("SET", "a0", "1"), "-OOM") }, "writes fail")
	require.Equal(t, []int{40, 1}, []int{ks.TenantSize(queue), ks.TenantSize(unknown)})
}
