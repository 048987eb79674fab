//go:build oracle

package cli

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/admin/backup"
	"clusternode/internal/admin/client"
	"clusternode/internal/admin/topology"
	"clusternode/internal/tenant"
	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testserver"
	"clusternode/slots"
)

// tenantSite is a cluster of three primaries that can have tenants.
type tenantSite struct {
	*votingNodes
	access topology.Access
}

func startTenantSite(t *testing.T, directives ...string) *tenantSite {
	directives = slices.Concat(directives, busSecret, []string{"--requirepass", "pw", "--masterauth", "pw"})
	c := &tenantSite{(&votingNodes{t: t}).start(3, directives...), topology.Access{Ctx: t.Context(), Who: client.Credentials{Password: "pw"}}}
	c.tool("create $0 $1 $2")
	return c
}

func (c *tenantSite) tool(line string) string {
	c.t.Helper()
	return c.must("-a pw " + line)
}

func (c *tenantSite) fails(line, reason string) {
	c.t.Helper()
	got := run(c.t, c.words(line+" --yes -a pw")...)
	require.NotZero(c.t, got.status, "%s: %v", line, got)
	require.Contains(c.t, strings.Join(strings.Fields(got.out+got.err), " "), reason, line)
}

// look returns a view in which all nodes have applied the same shared state.
func (c *tenantSite) look() (v *topology.View) {
	require.NoError(c.t, c.access.Await(time.Minute, func() (err error) {
		if v, err = c.access.Look(c.nodes[0].Addr); err != nil {
			return err
		}
		c.t.Cleanup(v.Close)
		if slices.ContainsFunc(v.Nodes, func(n *topology.Node) bool { return n.Shared.Applied != v.Shared().Version }) {
			return fmt.Errorf("a node lacks version %d", v.Shared().Version)
		}
		return nil
	}))
	return v
}

// change runs subcommands of CLUSTER TENANT.
func (c *tenantSite) change(commands ...string) {
	for _, command := range commands {
		_, err := c.look().SharingNode().Conn.Do(strings.Fields("CLUSTER TENANT " + command)...)
		require.NoError(c.t, err, command)
	}
	c.look().Close()
}

func (c *tenantSite) definitions() []tenant.Definition {
	all, err := c.look().SharingNode().Tenants()
	require.NoError(c.t, err)
	for i := range all {
		all[i].Number = 0
	}
	return all
}

// in runs commands in a tenant's database, each on the owner of its first argument, and returns the replies.
func (c *tenantSite) in(name string, db int, commands string) string {
	c.t.Helper()
	v := c.look()
	defer v.Close()
	refs, err := v.TenantRefs()
	require.NoError(c.t, err)
	ref, ok := refs.Named(name)
	require.True(c.t, ok, name)
	var replies []string
	for command := range strings.SplitSeq(commands, ";") {
		args := strings.Fields(command)
		slot := v.Nodes[0].Pinning.Of(ref.Number.DB(db), []byte(args[min(1, len(args)-1)]))
		owner := v.Filter(func(n *topology.Node) bool { return n.Slots.Has(slot) })[0]
		got, err := owner.Conn.All([]string{"SELECT", fmt.Sprint(ref.Number.DB(db))}, args)
		require.NoError(c.t, err, command)
		replies = append(replies, got[1].Str)
	}
	return strings.Join(replies, ",")
}

// fill gives a pinned tenant, a sharded one and database 0 a key for each shard.
func (c *tenantSite) fill() {
	c.change("ADD jobs SLOT 7 maxmemory 50mb rate-limit 900", "ADD cache SHARDED maxmemory-policy allkeys-lru", "ADD idle SLOT 9000")
	for _, name := range []string{"jobs", "cache", "default"} {
		c.in(name, 0, strings.ReplaceAll("SET a of-@; SET b of-@ EX 9000; RPUSH c of-@", "@", name))
	}
	c.in("jobs", 15, "HSET h f 1; XADD s 1-1 f v")
	c.setLibrary("jobs", "'of-jobs'")
	c.setLibrary("cache", "'of-cache'")
}

// setLibrary gives a tenant only the library "lib", whose function "f" returns a Lua expression.
func (c *tenantSite) setLibrary(name, result string) {
	code := strings.Replace(syncTestLibrary, "return 1", "return "+result, 1)
	require.NoError(c.t, c.look().SharingNode().SetLibrariesOf(topology.TenantRef{Name: name}, topology.LibrarySet{"lib": code}))
	c.look().Close()
}

func startRedis72(t *testing.T, dir string, args ...string) *syncSide {
	bin, err := testserver.Oracle("redis72")
	require.NoError(t, err)
	o := testserver.Options{Dir: dir, Args: append(args, "--repl-diskless-sync-delay", "0")}
	d := &syncSide{t: t, servers: []*testserver.Server{testserver.Start(t, bin, o)}}
	d.awaitInfo(d.servers[0], "loading", "0")
	return d
}

func TestTenantsInBackups(t *testing.T) {
	t.Parallel()
	a, b, dir := startTenantSite(t), startTenantSite(t), t.TempDir()
	a.fill()
	a.change("SET jobs managed-by helm", "LOCK jobs")
	a.tool("call $0 CLUSTER CONFIG SET hz 23")
	index := decoded[backup.Index](t, a.tool("backup $0 --json --to "+dir))
	require.Equal(t, 3, index.Version)
	restore, compare := "restore $0 --from "+dir, "compare --from-pass pw "+a.nodes[0].Addr+" $0"

	b.fails(restore+" --no-shared", "tenant cache, which the target lacks")
	b.change("ADD jobs")
	b.fails(restore, "To restore them too, use --shared")
	b.fails(restore+" --shared", "only has the same name")
	b.fails(restore+" --tenant jobs", "only has the same name")
	b.fails(restore+" --from-tenant jobs", "name its tenant with --tenant")
	b.fails(restore+" --tenant=", "the name is empty")
	require.Len(t, b.definitions(), 1)
	b.change("REMOVE jobs DELETE-KEYS", "ADD squatter SLOT 7")
	require.Contains(t, b.tool(restore+" --shared"), "The shared state is restored")
	require.Equal(t, a.definitions(), b.definitions()[:3])
	require.Contains(t, b.tool(compare), "11 keys")
	b.change("SETFUNCTIONS jobs")
	require.NotContains(t, b.tool(restore+" --no-shared --replace"), "The shared state is restored")
	b.tool(compare)
	require.Contains(t, a.tool("backup $0 --no-shared --to "+t.TempDir()), "function libraries of tenants are not backed up")
	b.in("squatter", 3, "SET mine 1")
	b.in("jobs", 4, "SET extra 1")
	require.Contains(t, b.tool(restore+" --replace --delete-extra"), "Deleted 1 extra key")
	b.fails(compare, `tenant squatter db 3 key "mine"`)

	b.change("REMOVE jobs DELETE-KEYS")
	b.fails(restore+" --missing-only", "--skip-tenant jobs")
	b.tool(restore + " --missing-only --skip-tenant jobs")
	b.tool(restore + " --tenant jobs")
	require.Equal(t, a.definitions(), b.definitions()[:3])
	b.tool(compare + " --tenant jobs")
	for _, scope := range []string{" --from-tenant jobs --tenant cache", " --from-tenant cache --tenant jobs", " --from-tenant default --tenant idle --map-db 0=5"} {
		b.tool(restore + " --replace --delete-extra" + scope)
		b.tool(compare + scope)
	}
	require.Equal(t, "of-default", b.in("idle", 5, "GET a"))

	a.in("idle", 0, "HSETEX h EX 9000 FIELDS 1 f of-idle") // Redis 7.2 cannot read this shard's snapshot.
	for _, name := range []string{"jobs", "cache"} {
		export := t.TempDir()
		a.tool("backup $0 --tenant " + name + " --to " + export)
		for _, file := range []string{"dump.rdb", "shared.state", backup.IndexName} {
			content, err := os.ReadFile(filepath.Join(export, file))
			require.NoError(t, err)
			require.NotRegexp(t, "jobs|cache|idle|default", strings.ReplaceAll(string(content), name, ""), file)
		}
		a.tool("compare " + startRedis72(t, export).addr() + " $0 --tenant " + name)
		b.change("REMOVE " + name + " DELETE-KEYS")
		b.tool("restore $0 --tenant " + name + " --from " + export)
		b.tool(compare + " --tenant " + name)
	}

	// This is what backup records if a snapshot precedes the deletion of a removed tenant's keys.
	index.RemovedTenants, index.Tenants = []slots.Tenant{index.Tenants[0].Number}, index.Tenants[1:]
	text, err := json.Marshal(index)
	require.NoError(t, err)
	require.NoError(t, os.WriteFile(filepath.Join(dir, backup.IndexName), text, 0o600))
	require.Equal(t, 3, decoded[backup.RestoreResult](t, a.tool(restore+" --replace --json")).OfRemoved)

	// A node's directory says whose its keys are, and a bare file does not.
	a.tool("call $0 SAVE")
	a.in("jobs", 15, "FLUSHDB")
	for _, n := range a.nodes {
		a.tool("restore $0 --missing-only --from " + n.Dir)
	}
	b.tool(compare + " --tenant jobs")
	require.NoError(t, os.Remove(filepath.Join(dir, backup.IndexName)))
	a.fails(restore+" --missing-only", "does not say which tenant")
	a.fails(restore+" --no-shared --tenant idle", "does not say which tenant")

	v := a.look()
	owners := v.Filter(func(n *topology.Node) bool { return n.Slots.Has(7) })
	others := v.Filter(func(n *topology.Node) bool { return n.Slots.Has(slots.Count - 1) })
	a.tool("reshard $0 --slots 10 --key-by-key --from " + owners[0].Addr + " --to " + others[0].Addr)
	b.tool(compare + " --tenant jobs")
}

func TestRedisFilesIntoATenant(t *testing.T) {
	t.Parallel()
	c, redis := startTenantSite(t), startRedis72(t, "", "--appendonly", "yes", "--appendfsync", "always", "--databases", "32")
	from := redis.servers[0]
	c.change("ADD app", "ADD wide SHARDED", "ADD small maxmemory 1mb maxmemory-policy allkeys-lru")
	redis.do(from, "FUNCTION", "LOAD", syncTestLibrary)
	redis.do(from, "EVAL", "for i = 1, 300 do redis.call('set', i, string.rep('v', 10000)) end", "0")
	redis.on(from, "SELECT 20; SET high 1 EX 9000; SAVE")
	const mapped = " --map-db 0=0,20=1"
	for name, file := range map[string]string{"app": "dump.rdb", "wide": "appendonlydir"} {
		restore := "restore $0 --tenant " + name + " --from " + filepath.Join(from.Dir, file)
		c.fails(restore+" --no-functions", "uses database 20")
		c.fails(restore+" --no-functions --map-db 20=16", "only the databases 0 to 15")
		c.tool(restore + " --no-functions" + mapped)
		compare := "compare " + from.Addr + " $0 --tenant " + name + mapped
		c.tool(compare + " --no-functions")
		c.fails(compare, "tenant "+name+` function library "lib": only the source has it`)
		c.tool(restore + " --replace" + mapped)
		require.Contains(t, c.tool(compare), "301 keys")
		c.setLibrary(name, "2")
		c.fails(restore+mapped, "already exists with different code")
	}
	small := " $0 --tenant small --replace --no-functions" + mapped + " --from "
	for policy, reason := range map[string]string{"allkeys-lru": "has evicted", "noeviction": "OOM"} {
		c.change("SET small maxmemory-policy " + policy)
		c.fails("restore"+small+filepath.Join(from.Dir, "dump.rdb"), reason)
		c.fails("sync --cutover"+small+from.Addr, reason)
	}
}

func TestOneTenantFromTheArchive(t *testing.T) {
	t.Parallel()
	url := "file://" + t.TempDir()
	c, then := startTenantSite(t, "--enable-protected-configs", "yes", "--archive-max-delay", "100ms"), startTenantSite(t)
	archived := func() (at int64) {
		at = time.Now().UnixMilli() + 1
		for _, n := range c.look().Nodes {
			poll.Until(t, func() bool {
				info, err := n.Conn.Text("INFO", "archive")
				return err == nil && client.InfoNumber(info, "archive_restore_point_ms") > at
			})
		}
		return at
	}
	c.fill()
	c.tool("call $0 CONFIG SET archive-url " + url)
	archived()
	c.change("ADD later")
	c.in("later", 1, "SET a 1")
	c.tool("call $0 FLUSHALL")
	c.in("jobs", 0, "RENAME a moved")
	archived()
	restore := "restore $0 --from " + url + " --at " + time.UnixMilli(archived()).UTC().Format(time.RFC3339Nano)
	compare := "compare --from-pass pw " + then.nodes[0].Addr + " $0"
	then.tool(restore)
	require.Equal(t, c.definitions(), then.definitions())
	require.Contains(t, c.tool(compare), "9 keys")

	c.in("jobs", 0, "FLUSHDB; SET late 1")
	c.in("jobs", 9, "SET late 1")
	c.in("cache", 0, "SET a newer; SET late 1")
	c.in("default", 0, "SET late 1")
	archived()
	flushes := decoded[map[string][]backup.Flush](t, c.must("archive "+url+" flushes --json --tenant jobs"))["flushes"]
	require.Len(t, flushes, 1)
	require.Contains(t, c.must("archive "+url+" list --tenant jobs"), "restorable")
	c.tool("restore $0 --tenant jobs --replace --delete-extra --from " + url + " --at " + flushes[0].Before)
	c.tool(compare + " --tenant jobs")
	require.Equal(t, "newer,1", c.in("cache", 0, "GET a; GET late"))
	require.Equal(t, "1", c.in("default", 0, "GET late"))

	c.change("REMOVE cache DELETE-KEYS")
	c.tool(restore + " --tenant cache")
	c.tool(compare + " --tenant cache")
	require.Equal(t, c.definitions(), then.definitions())
	archived()
	c.must("archive " + url + " verify")
}

func TestSyncWithTenants(t *testing.T) {
	t.Parallel()
	c := startTenantSite(t)
	c.fill()
	c.change("ADD app SLOT 8", "ADD wide SHARDED")
	cluster := &syncSide{t: t, servers: c.nodes}
	const farTTL = "40000000000000" // It looks like one that sync has shifted.
	c.in("jobs", 0, "PEXPIREAT a "+farTTL)
	for _, name := range []string{"app", "wide", "default"} {
		redis := startRedis72(t, "", "--databases", "32")
		from := redis.servers[0]
		redis.on(from, "MSET a 1 b 2 c 3")
		r := startSync(t, cluster, redis, "-a", "pw", "--cutover", "--replace", "--tenant", name)
		r.sayYes()
		r.await("synced", "")
		require.NotContains(t, c.tool("call $0 CONFIG GET import-mode"), "yes")
		if name != "default" {
			redis.on(from, "SWAPDB 0 4")
			r.await("notice", "cannot swap these databases")
			require.NoError(t, c.access.Await(time.Minute, func() error {
				if c.in(name, 4, "GET a") != "1" {
					return os.ErrNotExist
				}
				return nil
			}))
		}
		redis.do(from, "FUNCTION", "LOAD", syncTestLibrary)
		redis.on(from, "FLUSHALL; SET a 1 EX 9000; SET b 2 EX 9000; RPUSH c x")
		if name != "default" {
			redis.on(from, "MOVE a 15; COPY b {b}2 DB 3; COPY c c DB 2; SELECT 2; FLUSHDB; MULTI; INCR n; SELECT 1; INCR m; EXEC")
		}
		r.sayYes()
		r.await("cutover", "")
		require.Zero(t, r.wait())
		c.tool("compare " + from.Addr + " $0 --tenant " + name)
	}
	require.Equal(t, "of-jobs,"+farTTL, c.in("jobs", 0, "GET a; PEXPIRETIME a"))
	require.Equal(t, "of-cache", c.in("cache", 0, "GET a"))

	redis := startRedis72(t, "", "--databases", "32")
	other, into := redis.servers[0], "sync $0 --from "+redis.addr()+" --tenant "
	c.fails(into+"jobs", "not empty")
	c.fails(into+"nobody", "has no tenant")
	r := startSync(t, cluster, redis, "-a", "pw", "--yes", "--tenant", "idle")
	r.await("synced", "")
	redis.on(other, "SET a 1; MOVE a 16")
	r.await("error", "uses database 16")
	c.fails(into+"idle --replace", "uses database 16")
	redis.do(other, "FUNCTION", "LOAD", syncTestLibrary)

	redis.on(other, "FLUSHALL")
	out := "sync " + other.Addr + " --from $0 --from-pass pw"
	c.refused(out, "the source has tenants")
	require.Contains(t, run(t, c.words(out+" --from-tenant app --cutover")...).err, "would pause all tenants")
	for _, name := range []string{"app", "wide"} {
		r = startSync(t, redis, cluster, "--from-pass", "pw", "--yes", "--replace", "--from-tenant", name)
		r.await("synced", "")
		c.tool("call $0 FLUSHALL")
		c.in("jobs", 0, "FLUSHDB; SET private 1")
		c.in(name, 0, "SET last "+name)
		poll.Until(t, func() bool { return redis.do(other, "GET", "last").Str == name })
		c.setLibrary(name, "'"+name+"'")
		poll.Until(t, func() bool {
			return strings.Contains(fmt.Sprint(redis.do(other, "FUNCTION", "LIST", "WITHCODE")), "'"+name+"'")
		})
		r.interrupt()
		require.Zero(t, r.wait(), &r.stderr)
		c.must("compare $0 " + other.Addr + " --from-pass pw --from-tenant " + name)
	}
}
