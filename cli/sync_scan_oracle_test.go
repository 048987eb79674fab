//go:build oracle

package cli

import (
	"cmp"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"clusternode/internal/admin/client"
	"clusternode/internal/testing/managed"
	"clusternode/internal/testing/poll"
	"clusternode/internal/testing/testrun"
	"clusternode/internal/testing/testserver"
	"clusternode/resp"
	"clusternode/slots"
)

// Random writes may fail: a key may have another type, or the server may lack the command. $k is one of a few keys,
// $j another with the same hash tag, $x one with any tag, and $n a number below 100.
var (
	plainWrites = []string{
		"SET $k $n", "SET $k $n PX 2$n", "SET $k $n EX 9000", "APPEND $k $n", "INCR $k", "SETRANGE $k 400$n x", "PFADD $k $n", "PFCOUNT $k",
		"RPUSH $k $n a b c", "LPOP $k", "LMOVE $k $x LEFT RIGHT", "LMOVE $k $j LEFT RIGHT",
		"SADD $k $n m$n", "SPOP $k", "SUNIONSTORE $k $j $x", "SMOVE $k $x $n",
		"ZADD $k 0.$n m$n inf top", "ZPOPMIN $k", "ZUNIONSTORE $k 2 $j $x", "GEOADD $k 1.$n 2 m$n", "SORT $k ALPHA STORE $x",
		"HSET $k f$n $n keep 1", "HDEL $k f$n", "HPEXPIRE $k 9000000 FIELDS 1 keep", "HSETEX $k PX 2$n FIELDS 1 brief 1",
		"XADD $k MAXLEN 5 * f $n; XGROUP CREATE $k g 0; XREADGROUP GROUP g c$n COUNT 2 STREAMS $k >",
		"XADD $k * f 1; XADD $k * f 2; XADD $k * f 3; XREADGROUP GROUP g c STREAMS $k >; EVAL $second 1 $k XDEL",
		"EVAL $second 1 $k XACK g", "XGROUP CREATE $k other $ MKSTREAM", "XGROUP CREATECONSUMER $k g idle$n",
		"PEXPIRE $k 1$n", "EXPIRE $k 9000", "PERSIST $k", "DEL $k", "UNLINK $k $j", "RENAME $k $x", "RENAME $k $j",
		"COPY $k $x REPLACE", "COPY $k $j DB 1 REPLACE", "MOVE $k 1", "MOVE $k 0", "MSET $k 1 $x 2", "MULTI; DEL $k; RPUSH $k $n; INCR $j; EXEC",
	}
	documentWrites = []string{`JSON.SET $k $ {"n":$n,"f":0.$n,"a":["é"]}`, "JSON.ARRAPPEND $k $.a $n"}
	moduleWrites   = []string{
		"VADD $k VALUES 2 1 $n e$n", "ARSET $k $n v", "BF.ADD $k $n", "CF.ADD $k $n", "TOPK.RESERVE $k 3; TOPK.ADD $k $n",
		"CMS.INITBYDIM $k 9 2; CMS.INCRBY $k $n 1", "TS.ADD $k * $n",
	}
	// secondEntry runs a command with the ID of a stream's second entry.
	secondEntry = `local e = redis.call('XRANGE', KEYS[1], '-', '+', 'COUNT', 2)[2]
		if e then local args = {ARGV[1], KEYS[1], ARGV[2]} table.insert(args, e[1]) redis.call(unpack(args)) end`
)

// startRandomWrites writes to whichever of the servers takes each command.
func startRandomWrites(t *testing.T, servers []*testserver.Server, writes []string, databases int) *mixedLoad {
	l := &mixedLoad{}
	var stopped atomic.Bool
	var running sync.WaitGroup
	var conns []*testserver.Conn
	for _, s := range servers {
		c, err := testserver.DialWithin(s.Addr, movePatience)
		require.NoError(t, err)
		conns = append(conns, c)
		running.Go(func() {
			for !stopped.Load() {
				tag := rand.IntN(12)
				key := func(tag int) string { return fmt.Sprintf("{%d}%d", tag, rand.IntN(12)) }
				words := strings.NewReplacer("$k", key(tag), "$j", key(tag), "$x", key(rand.IntN(12)), "$n", strconv.Itoa(rand.IntN(100)), "$second", secondEntry)
				for command := range strings.SplitSeq(fmt.Sprintf("SELECT %d;%s", rand.IntN(databases), writes[rand.IntN(len(writes))]), ";") {
					args := strings.Fields(command)
					for i := range args {
						args[i] = words.Replace(args[i])
					}
					v, err := c.Do(args...)
					if err != nil {
						return
					}
					if !v.IsError() && args[0] != "SELECT" {
						l.done.Add(1)
					}
				}
				time.Sleep(500 * time.Microsecond)
			}
		})
	}
	l.stop = func() {
		stopped.Store(true)
		for _, c := range conns {
			c.Close()
		}
		running.Wait()
	}
	t.Cleanup(l.stop)
	return l
}

// readAll describes the keys of some databases without the code of compare or sync. The second map has when each key
// or one of its fields expires.
func readAll(t *testing.T, servers []*testserver.Server, who client.Credentials, tenant slots.Tenant, databases int) (values map[string]string, expiry map[string]int64) {
	values, expiry = map[string]string{}, map[string]int64{}
	for _, s := range servers {
		c, err := client.Dial(t.Context(), s.Addr, who)
		require.NoError(t, err)
		defer c.Close()
		if info, err := c.Text("INFO", "replication"); client.InfoField(info, "role") != "master" {
			require.NoError(t, err)
			continue
		}
		for db := range databases {
			_, err := c.Do("SELECT", strconv.Itoa(tenant.DB(db)))
			require.NoError(t, err)
			keys, err := c.Do("KEYS", "*")
			if strings.HasPrefix(client.ErrorReply(err), "MOVED") { // a pinned database
				continue
			}
			require.NoError(t, err)
			for _, key := range client.ElementTexts(keys) {
				name := fmt.Sprint(db, " ", key)
				values[name], expiry[name] = readValue(t, c, key)
			}
		}
	}
	return values, expiry
}

func readValue(t *testing.T, c *client.Conn, key string) (text string, expiry int64) {
	do := func(command string, more ...string) resp.Value {
		v, err := c.Do(append(commandFor(key, command), more...)...)
		require.False(t, err != nil && client.ErrorReply(err) == "", err) // After an error reply, the key has expired.
		return v
	}
	at := client.IntegerOf(do("PEXPIRETIME $k"))
	expiry = max(at, 0)
	if at == -2 {
		return "", 1
	}
	var parts []string
	switch typ := do("TYPE $k").Str; typ {
	case "string":
		parts = append(parts, do("GET $k").Str)
		if strings.HasPrefix(parts[0], "HYLL") && len(parts[0]) >= 16 {
			parts[0] = parts[0][:8] + parts[0][16:] // without the cached count
		}
	case "set":
		parts = slices.Sorted(slices.Values(client.ElementTexts(do("SMEMBERS $k"))))
	case "zset":
		for member := range slices.Chunk(client.ElementTexts(do("ZRANGE $k 0 -1 WITHSCORES")), 2) {
			score, err := strconv.ParseFloat(member[1], 64)
			require.NoError(t, err)
			parts = append(parts, fmt.Sprint(member[0], " ", score))
		}
	case "hash":
		fields := client.FieldTexts(do("HGETALL $k"))
		if _, brief := fields["brief"]; brief && len(fields) == 1 || len(fields) == 0 {
			return "", 1
		}
		delete(fields, "brief")
		for _, field := range slices.Sorted(maps.Keys(fields)) {
			at := append(do("HPEXPIRETIME $k FIELDS 1", field).Elems, resp.Value{Str: "-1"})[0]
			parts = append(parts, field, fields[field], at.Str)
		}
	case "stream":
		info := do("XINFO STREAM $k")
		parts = append(parts, fmt.Sprint(do("XRANGE $k - +")), client.FieldOf(info, "last-generated-id"), client.FieldOf(info, "max-deleted-entry-id"), client.FieldOf(info, "entries-added"))
		for _, group := range do("XINFO GROUPS $k").Elems {
			name := client.FieldOf(group, "name")
			parts = append(parts, name, client.FieldOf(group, "last-delivered-id"), client.FieldOf(group, "entries-read"), client.FieldOf(group, "consumers"))
			for _, entry := range do("XPENDING $k", name, "-", "+", "100000").Elems {
				parts = append(parts, entry.Elems[0].Str, entry.Elems[1].Str, entry.Elems[3].Str)
			}
		}
	default:
		read, known := map[string]string{
			"none": "PING", "list": "LRANGE $k 0 -1", "ReJSON-RL": "JSON.GET $k", "vectorset": "VRANGE $k - + 1000", "array": "ARGETRANGE $k 0 100",
			"MBbloom--": "BF.CARD $k", "MBbloomCF": "CF.INFO $k", "TopK-TYPE": "TOPK.LIST $k WITHCOUNT", "CMSk-TYPE": "CMS.INFO $k", "TSDB-TYPE": "TS.RANGE $k - +",
		}[typ]
		require.True(t, known, typ)
		parts = append(parts, typ, fmt.Sprint(do(read)))
	}
	return fmt.Sprintf("%q expires at %d", parts, at), expiry
}

// requireSameKeys leaves out the keys that have expired by its end.
func requireSameKeys(t *testing.T, source []*testserver.Server, target *tenantSite, tenant string, databases int) {
	t.Helper()
	refs, err := target.look().TenantRefs()
	require.NoError(t, err)
	ref, _ := refs.Named(tenant) // zero for the default databases
	want, wantExpiry := readAll(t, source, client.Credentials{}, 0, databases)
	got, gotExpiry := readAll(t, target.nodes, target.access.Who, ref.Number, databases)
	now := time.Now().UnixMilli()
	for name, at := range wantExpiry {
		if at != 0 && at <= now {
			delete(want, name)
		}
	}
	maps.DeleteFunc(got, func(name, _ string) bool { return gotExpiry[name] != 0 && gotExpiry[name] <= now })
	require.Greater(t, len(want), 20)
	require.Equal(t, want, got)
}

// restrictedSource is a kind of source.
type restrictedSource struct {
	name       string
	server     string
	rules      []string
	cluster    bool
	databases  int
	directives []string
	options    []string
	terse      bool // it is behind an address that follows failovers, and has few INFO fields
	pauses     bool
	writes     []string
}

func restrictedSources() (all []restrictedSource) {
	for i, s := range managed.Services() {
		kind := restrictedSource{
			name: s.Name, server: []string{"redis72", "valkey91", "redis88"}[i%3], rules: s.Rules(), cluster: !s.Standalone, databases: 2,
			pauses: !s.Denies("client|pause") && !s.Denies("client|unpause"), writes: slices.Concat(plainWrites, moduleWrites),
		}
		if s.OneDatabase || kind.cluster {
			kind.databases = 1
		}
		all = append(all, kind)
	}
	custom := func(name, server, rules string, change func(*restrictedSource)) {
		kind := restrictedSource{name: name, server: server, rules: strings.Fields("~* &* +@all " + rules), databases: 2, pauses: true, writes: plainWrites}
		change(&kind)
		all = append(all, kind)
	}
	custom("notifications", "ours", "-psync -config -client|tracking", func(k *restrictedSource) {
		k.directives, k.writes = []string{"--notify-keyspace-events", "KA"}, slices.Concat(plainWrites, documentWrites, moduleWrites)
	})
	custom("enabled notifications", "redis72", "-psync -client|tracking", func(k *restrictedSource) { k.options = []string{"--enable-notifications"} })
	custom("no DUMP", "redis88", "-psync -dump", func(*restrictedSource) {})
	custom("next to nothing", "ours", "-psync -dump -client -config -memory -command -psubscribe -pexpiretime", func(k *restrictedSource) {
		k.terse, k.pauses, k.writes = true, false, slices.Concat(plainWrites, documentWrites)
		k.writes = slices.DeleteFunc(k.writes, func(w string) bool { return strings.Contains(w, " 9000") && !strings.HasPrefix(w, "H") }) // PTTL is not exact.
	})
	custom("PSYNC", "redis88", "", func(k *restrictedSource) {
		k.writes = slices.DeleteFunc(slices.Clone(plainWrites), func(w string) bool { return strings.Contains(w, "XREADGROUP") }) // See group_stats.
	})
	return all
}

// start returns a primary and its replica, and then any other primaries.
func (k *restrictedSource) start(t *testing.T) (servers []*testserver.Server) {
	bin, directives := serverBinary(t, k.server), append(k.directives, "--repl-diskless-sync-delay", "0")
	if k.cluster {
		directives = append(directives, "--cluster-node-timeout", moveNodeTimeout)
		primaries, replica := testserver.StartCluster(t, bin, 2, directives...), testserver.StartNodes(t, bin, 1, directives...)[0]
		got := run(t, "add-node", replica.Addr, primaries[0].Addr, "--replica", "--primary-id", primaries[0].Addr)
		require.Zero(t, got.status, got)
		servers = []*testserver.Server{primaries[0], replica, primaries[1]}
	} else {
		primary := testserver.Start(t, bin, testserver.Options{Args: directives})
		servers = []*testserver.Server{primary, testserver.Start(t, bin, testserver.Options{Args: append(directives, "--replicaof", "127.0.0.1", strconv.Itoa(primary.Port))})}
	}
	d := &syncSide{t: t}
	for _, s := range servers {
		d.do(s, append([]string{"ACL", "SETUSER", "mover", "on", ">secret"}, k.rules...)...)
	}
	d.awaitInfo(servers[1], "master_link_status", "up")
	return servers
}

// TestRestrictedSourcesMove syncs each source into a cluster and into a tenant at the same time.
func TestRestrictedSourcesMove(t *testing.T) {
	testrun.Tier3(t)
	t.Parallel()
	for i, kind := range restrictedSources() {
		t.Run(kind.name, func(t *testing.T) {
			t.Parallel()
			servers, target, d := kind.start(t), startTenantSite(t, "--cluster-databases", "2"), &syncSide{t: t}
			target.change([]string{"ADD app", "ADD app SHARDED"}[i%2])
			writes := kind.writes
			if kind.databases == 1 {
				writes = slices.DeleteFunc(slices.Clone(writes), func(w string) bool { return strings.Contains(w, "DB 1") || strings.HasPrefix(w, "MOVE") })
			}
			load := startRandomWrites(t, servers, writes, kind.databases)
			load.await(t, 500)
			addr := servers[0].Addr
			var front *endpoint
			if kind.terse {
				front = startEndpoint(t, addr)
				addr = front.addr
			}
			options := slices.Concat(kind.options, []string{"-a", "pw", "--from-user", "mover", "--from-pass", "secret"})
			syncs := map[string]*syncProcess{"default": startSyncProcess(t, target.nodes[0].Addr, addr, options...)}
			syncs["default"].await(t, "synced", movePatience)
			syncs["app"] = startSyncProcess(t, target.nodes[0].Addr, addr, append(options, "--tenant", "app", "--from-tenant", "default")...)
			syncs["app"].await(t, "synced", movePatience)

			faults := []func(){
				func() { d.do(servers[0], "CLIENT", "KILL", "USER", "mover") },
				func() { d.do(servers[0], "FLUSHALL") },
				func() { d.on(servers[0], fmt.Sprintf("SELECT %d; FLUSHDB", kind.databases-1)) },
				func() {
					if kind.cluster {
						d.do(servers[1], "CLUSTER", "FAILOVER")
					} else {
						d.do(servers[0], "FAILOVER")
					}
					d.awaitInfo(servers[0], "master_link_status", "up")
					servers[0], servers[1] = servers[1], servers[0]
					if front != nil {
						front.backend.Store(&servers[0].Addr)
					}
				},
			}
			rand.Shuffle(len(faults), func(i, j int) { faults[i], faults[j] = faults[j], faults[i] })
			for _, fault := range faults {
				load.await(t, 200)
				fault()
			}
			load.await(t, 500)
			if !kind.pauses {
				load.stop()
				poll.Until(t, func() bool { return serverInfo(servers[0], "blocked_clients") == "0" })
			}
			for _, p := range syncs {
				p.confirm()
			}
			for _, p := range syncs {
				require.Equal(t, kind.pauses, !p.await(t, "cutover", movePatience).PauseEnds.IsZero())
				require.NoError(t, p.cmd.Wait())
			}
			for tenant := range syncs {
				requireSameKeys(t, servers, target, tenant, kind.databases)
			}
			for _, s := range servers {
				want := cmp.Or(strings.Join(kind.directives, " "), "--notify-keyspace-events ")
				got := "--notify-keyspace-events " + client.FieldOf(d.do(s, "CONFIG", "GET", "notify-keyspace-events"), "notify-keyspace-events")
				require.ElementsMatch(t, []byte(want), []byte(got))
			}
		})
	}
}

// A key may be deleted or replaced between two of the commands with which sync and compare read it.
func TestReadsOfAChangedKeyAreRecognized(t *testing.T) {
	t.Parallel()
	core := "GETRANGE $k 0 1;LRANGE $k 0 1;ZRANGE $k 0 1;SSCAN $k 0;HSCAN $k 0;HPEXPIRETIME $k FIELDS 1 f;" +
		"XINFO STREAM $k;XINFO GROUPS $k;XINFO CONSUMERS $k g;XRANGE $k - +;XPENDING $k g - + 1"
	for server, reads := range map[string]string{"redis88": core, "valkey91": core, "ours": core + ";JSON.GET $k;TS.INFO $k"} {
		s := testserver.Start(t, serverBinary(t, server), testserver.Options{})
		(&syncSide{t: t}).on(s, "SET string 1; RPUSH list 1; XADD stream * f 1")
		c, err := client.Dial(t.Context(), s.Addr, client.Credentials{})
		require.NoError(t, err)
		defer c.Close()
		for read := range strings.SplitSeq(reads, ";") {
			refusals := 0
			for _, key := range []string{"missing", "string", "list", "stream"} {
				_, err := c.Do(commandFor(key, read)...)
				if err != nil {
					refusals++
					require.True(t, client.IsKeyChanged(client.ErrorReply(err)), "%s, %s: %v", server, key, err)
				}
			}
			require.NotZero(t, refusals, "%s: %s", server, read)
		}
	}
}

// In Valkey, COPY of a hash whose fields have all expired creates an empty hash, which RESTORE refuses.
func TestScanSkipsAnEmptyHash(t *testing.T) {
	t.Parallel()
	from := testserver.Start(t, serverBinary(t, "valkey91"), testserver.Options{Args: []string{"--enable-debug-command", "yes"}})
	source, target := &syncSide{t: t, servers: []*testserver.Server{from}}, startSyncSide(t, 0, 0)
	source.on(from, "DEBUG SET-ACTIVE-EXPIRE 0; SET kept 1; HSETEX h PX 1 FIELDS 1 f v; DEBUG SLEEP 0.01; COPY h empty")
	got := run(t, slices.Concat([]string{"sync", target.addr(), "--from", source.addr(), "--cutover", "--yes"}, source.restrict("-psync"))...)
	require.Zero(t, got.status, got)
	require.Equal(t, []string{"kept"}, client.ElementTexts(target.do(target.servers[0], "KEYS", "*")))
}

// Keys get TTLs just before the cutover, and expire during its comparison. The source's scan no longer returns them then.
func TestScanLeavesNoKeyThatExpiresDuringTheCutover(t *testing.T) {
	t.Parallel()
	const keys = 20_000
	source, target := startRedis72(t, ""), startSyncSide(t, 3, 0)
	from := source.servers[0]
	source.do(from, "EVAL", `for i = 1, ARGV[1] do redis.call('set', i, 1) end`, "0", strconv.Itoa(keys))
	p := startSyncProcess(t, target.addr(), source.addr(), source.restrict("-psync -client|tracking -psubscribe")...)
	p.await(t, "estimate", movePatience)
	source.do(from, "EVAL", `for i = 1, ARGV[1] do redis.call('pexpire', i, 50 + i % 1000) end`, "0", strconv.Itoa(keys))
	p.cutOver(t)
	for _, s := range target.servers {
		count := target.do(s, "EVAL", `local n = 0
			for _, key in ipairs(redis.call('keys', '*')) do if redis.call('pttl', key) == -1 then n = n + 1 end end
			return n`, "0")
		require.Zero(t, client.IntegerOf(count), "keys without a TTL")
	}
}

// Redis evicts keys to make room for the replies that wait in its buffers.
func TestScanDoesNotMakeTheSourceEvict(t *testing.T) {
	testrun.Tier3(t)
	t.Parallel()
	source := startRedis72(t, "")
	from := source.servers[0]
	source.do(from, "EVAL", `for i = 1, 60 do for j = 1, 64 do redis.call('rpush', i, string.rep('x', 16000)) end end`, "0")
	used, err := strconv.Atoi(serverInfo(from, "used_memory"))
	require.NoError(t, err)
	source.on(from, fmt.Sprint("CONFIG SET rdbcompression no maxmemory-policy allkeys-lru maxmemory ", used+16<<20))
	for _, rules := range []string{"-psync", "-psync -dump", "-psync -memory", "-psync -dump -memory"} {
		target := startSyncSide(t, 0, 0)
		got := run(t, slices.Concat([]string{"sync", target.addr(), "--from", source.addr(), "--cutover", "--yes", "--rate", "0"}, source.restrict(rules))...)
		require.Zero(t, got.status, got)
		require.Equal(t, "0", serverInfo(from, "evicted_keys"), rules)
		source.reopen()
	}
}

func TestScanFollowsATenant(t *testing.T) {
	t.Parallel()
	site, target := startTenantSite(t), startSyncSide(t, 0, 0)
	site.change("ADD app SHARDED")
	site.in("app", 0, "SET a 1; SET b 1")
	r := startSync(t, target, &syncSide{t: t, servers: site.nodes}, "--from-pass", "pw", "--from-tenant", "app", "--method", "scan", "--yes")
	r.await("notice", "has found no difference")
	site.in("app", 0, "SET a 2")
	r.await("notice", "has found no difference")
	require.Equal(t, "2", target.do(target.servers[0], "GET", "a").Str)
}
