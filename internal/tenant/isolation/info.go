package isolation

import (
	"crypto/sha256"
	"encoding/hex"
	"strconv"
	"sync"
	"time"

	"clusternode/internal/command/core"
	"clusternode/internal/tenant"
	"clusternode/metrics"
	"clusternode/slots"
)

// reading is the source of one INFO.
type reading struct {
	g                  *guard
	x                  *core.Ctx
	t                  *tenant.Tenant
	baseline           *baseline
	memory, peak, rate int64
}

type (
	section = metrics.Section[*reading]
	item    = metrics.Item[*reading]
)

func constant(name, value string) item {
	return metrics.Label(name, func(*reading) string { return value })
}

// figures are the tenant's INFO. They are listed here, and not filtered from the node's, so that a new field reveals nothing.
// The proxy combines those of a sharded tenant; see internal/access/proxy/tenant_stats.go.
var figures = sync.OnceValue(func() *metrics.Registry[*reading] {
	number, text := metrics.Gauge[*reading], metrics.Label[*reading]
	return metrics.New("redis",
		section{Title: "Server", Items: []item{
			constant("redis_version", core.TenantVersion),
			constant("server_name", "clusternode"),
			text("clusternode_version", func(r *reading) string { return r.g.o.Version }),
			text("tenant", func(r *reading) string { return r.t.Definition().Name }),
			constant("redis_mode", "standalone"),
			constant("arch_bits", strconv.Itoa(strconv.IntSize)),
			text("run_id", (*reading).runID),
			number("server_time_usec", func(*reading) int64 { return time.Now().UnixMicro() }),
			number("uptime_in_seconds", func(r *reading) int64 { return int64(time.Since(r.g.started) / time.Second) }),
			number("uptime_in_days", func(r *reading) int64 { return int64(time.Since(r.g.started).Hours() / 24) }),
		}},
		section{Title: "Clients", Items: []item{
			number("connected_clients", func(r *reading) int64 { return r.t.Connections() }),
			number("blocked_clients", func(r *reading) int64 { return r.t.Stats.Blocked.Load() }),
			number("maxclients", func(r *reading) int64 { return r.t.Definition().MaxClients }),
		}},
		section{Title: "Memory", Items: []item{
			number("used_memory", func(r *reading) int64 { return r.memory }),
			text("used_memory_human", func(r *reading) string { return metrics.Human(r.memory) }),
			number("used_memory_peak", func(r *reading) int64 { return r.peak }),
			text("used_memory_peak_human", func(r *reading) string { return metrics.Human(r.peak) }),
			number("maxmemory", func(r *reading) int64 { return r.t.Definition().MaxMemory }),
			text("maxmemory_human", func(r *reading) string { return metrics.Human(r.t.Definition().MaxMemory) }),
			text("maxmemory_policy", func(r *reading) string { return r.t.Definition().Policy }),
		}},
		// The proxy waits for a node that loads, so its clients need not.
		section{Title: "Persistence", Items: []item{constant("loading", "0"), constant("async_loading", "0")}},
		section{Title: "Stats", Items: []item{
			number("total_connections_received", func(r *reading) int64 { return r.baseline.since(&r.t.Stats.Logins) }),
			number("total_commands_processed", func(r *reading) int64 { return r.baseline.since(&r.t.Stats.Commands) }),
			number("instantaneous_ops_per_sec", func(r *reading) int64 { return r.rate }),
			number("rejected_connections", func(r *reading) int64 { return r.baseline.since(&r.t.Stats.Rejected) }),
			number("throttled_commands", func(r *reading) int64 { return r.baseline.since(&r.t.Stats.Throttled) }),
			number("expired_keys", func(r *reading) int64 { return r.baseline.since(&r.t.Stats.Expired) }),
			number("evicted_keys", func(r *reading) int64 { return r.baseline.since(&r.t.Stats.Evicted) }),
			number("keyspace_hits", func(r *reading) int64 { return r.baseline.since(&r.t.Stats.Hits) }),
			number("keyspace_misses", func(r *reading) int64 { return r.baseline.since(&r.t.Stats.Misses) }),
			number("total_error_replies", (*reading).totalErrors),
		}},
		section{Title: "Replication", Items: []item{constant("role", "master"), constant("connected_slaves", "0")}},
		// CPU time is not measured per tenant, but django-redisboard fails without these fields.
		section{Title: "CPU", Items: []item{
			constant("used_cpu_sys", "0.000000"), constant("used_cpu_user", "0.000000"),
			constant("used_cpu_sys_children", "0.000000"), constant("used_cpu_user_children", "0.000000"),
		}},
		section{Title: "Modules", Items: []item{&metrics.Family[*reading]{Rows: core.ModuleRows[*reading]}}},
		section{Title: "Commandstats", Shown: metrics.ByAll, Items: []item{&metrics.Family[*reading]{Rows: (*reading).commands}}},
		section{Title: "Errorstats", Items: []item{&metrics.Family[*reading]{Rows: (*reading).errors}}},
		section{Title: "Latencystats", Shown: metrics.ByAll, Items: []item{&metrics.Family[*reading]{Rows: (*reading).latencies}}},
		section{Title: "Cluster", Items: []item{constant("cluster_enabled", "0")}},
		section{Title: "Keyspace", Items: []item{&metrics.Family[*reading]{Rows: (*reading).databases}}},
	)
})

// runID differs between tenants, because some libraries take servers with the same one for the same server.
func (r *reading) runID() string {
	sum := sha256.Sum256([]byte(r.t.Definition().ID + r.g.started.String()))
	return hex.EncodeToString(sum[:20])
}

func (r *reading) databases(yield func(*metrics.Row)) {
	for shown := range slots.TenantDatabases {
		db := r.t.Number().DB(shown)
		if keys, expires := r.x.KS.Visible(db); keys > 0 {
			yield(&metrics.Row{Name: "db" + strconv.Itoa(shown), Fields: []metrics.Field{
				{Name: "keys", Value: metrics.Int(int64(keys))},
				{Name: "expires", Value: metrics.Int(int64(expires))},
				{Name: "avg_ttl", Value: metrics.Int(r.x.KS.AvgTTL(db))},
			}})
		}
	}
}

// samples are taken when a tenant asks, so that idle tenants cost no time.
type samples struct {
	mu                   sync.Mutex
	at                   time.Time
	commands, rate, peak int64
}

// take returns the highest memory usage that it has seen, and the commands per second since the previous sample.
func (s *samples) take(memory, commands int64) (peak, rate int64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if elapsed := time.Since(s.at); elapsed >= 100*time.Millisecond {
		s.at, s.commands, s.rate = time.Now(), commands, int64(float64(commands-s.commands)/elapsed.Seconds())
	}
	s.peak = max(s.peak, memory)
	return s.peak, s.rate
}

func read(x *core.Ctx, l *login) *reading {
	r := &reading{x: x, baseline: &l.baseline, t: l.account.Tenant(), memory: x.KS.TenantMemory(x.C.Tenant())}
	r.peak, r.rate = l.samples.take(r.memory, r.t.Stats.Commands.Load())
	return r
}

func (g *guard) info(x *core.Ctx, l *login) {
	var sections []string
	for _, name := range x.Args[1:] {
		sections = append(sections, string(name))
	}
	r, at := read(x, l), len(x.W.Buf)
	r.g = g
	x.W.Buf = figures().Info(x.W.Buf, r, sections...)
	x.W.WrapText(at, true)
}

func memoryStats(x *core.Ctx, l *login) {
	r, keys := read(x, l), 0
	for shown := range slots.TenantDatabases {
		n, _ := x.KS.Visible(x.C.Tenant().DB(shown))
		keys += n
	}
	field := func(name string, value int64) { x.W.BulkString(name); x.W.Int(value) }
	x.W.Map(3)
	field("peak.allocated", r.peak)
	field("total.allocated", r.memory)
	field("keys.count", int64(keys))
}

// role describes a primary without replicas, because the offset and the replicas are those of the whole shard.
func role(x *core.Ctx, _ *login) {
	x.W.Array(3)
	x.W.BulkString("master")
	x.W.Int(0)
	x.W.Array(0)
}
