package server

import (
	"os"
	"runtime"
	"time"

	"clusternode/internal/sys/osproc"
	"clusternode/metrics"
)

// executable is the path of this program, "" if it is unknown.
var executable, _ = os.Executable()

var processID = os.Getpid()

// serverSection is INFO server.
var serverSection = section{Title: "Server", Items: []item{
	label("redis_version", func(r *reading) string { return r.s.env.Settings.ReportedVersion() }),
	label("server_name", func(*reading) string { return "clusternode" }).Constant(),
	label("clusternode_version", func(*reading) string { return Version }).Constant(),
	label("redis_git_sha1", func(*reading) string { short, _ := osproc.BuildRevision(); return short }).Constant(),
	yes("redis_git_dirty", func(*reading) bool { _, dirty := osproc.BuildRevision(); return dirty }).Constant(),
	label("redis_build_id", func(*reading) string { return osproc.BuildID() }).Constant(),
	label("redis_mode", (*reading).mode),
	label("os", func(*reading) string { return osproc.OSName() }).Constant(),
	none("arch_bits", 32<<(^uint(0)>>63)),
	label("monotonic_clock", func(*reading) string { return "Go runtime" }).Constant(),
	label("multiplexing_api", func(r *reading) string {
		if r.s.net.goroutines {
			return "goroutines"
		}
		return "epoll"
	}),
	label("atomicvar_api", func(*reading) string { return "sync/atomic" }).Constant(),
	label("gcc_version", func(*reading) string { return "0.0.0" }).Constant(), // as Redis prints it for another compiler
	label("go_version", func(*reading) string { return runtime.Version() }).Constant(),
	level("process_id", func(*reading) int64 { return int64(processID) }).Constant().As("process_id"),
	label("process_supervised", func(r *reading) string { return r.s.cfg.String("supervised") }),
	label("run_id", func(r *reading) string { return r.s.start.runID }),
	level("tcp_port", func(r *reading) int64 { return int64(r.s.net.listeners.ServicePort()) }),
	level("server_time_usec", func(r *reading) int64 { return r.clock().UnixMicro() }),
	level("uptime_in_seconds", func(r *reading) int64 { return int64(r.clock().Sub(r.s.start.time) / time.Second) }).In(metrics.Seconds).As("uptime_in_seconds"),
	level("uptime_in_days", func(r *reading) int64 { return int64(r.clock().Sub(r.s.start.time) / (24 * time.Hour)) }),
	setting("hz", "hz"),
	setting("configured_hz", "hz"),
	level("lru_clock", func(r *reading) int64 { return r.now / 1000 & (1<<24 - 1) }),
	label("executable", func(*reading) string { return executable }).Constant(),
	label("config_file", func(r *reading) string { return r.s.cfg.ConfigFile() }),
	yes("io_threads_active", (*reading).threaded).As("io_threads_active"),
	label("availability_zone", func(r *reading) string { return r.s.cfg.String("availability-zone") }),
	level("shutdown_in_milliseconds", func(r *reading) int64 { return r.s.life.leaving.millisLeft() }).When(func(r *reading) bool { return r.s.life.leaving.underWay() }),
	metrics.If((*reading).stalled,
		yes("execution_stalled", (*reading).stalled),
		label("execution_stalled_reason", func(r *reading) string { return r.s.stall() }),
	),
	&family{Rows: (*reading).listeners},
}}

// mode is what kind of node this is.
func (r *reading) mode() string {
	if r.s.sentinel != nil {
		return "sentinel"
	}
	if r.clustered() {
		return "cluster"
	}
	return "standalone"
}

// standalone reports whether the client that asks sees the cluster as one standalone primary.
func (r *reading) standalone() bool { return r.self != nil && r.self.scope.standalone }
func (r *reading) clustered() bool  { return r.s.bus != nil && !r.standalone() }

// threaded tells whether connections are spread over several threads.
func (r *reading) threaded() bool { return r.hasLoops() && r.s.cfg.Int("io-threads") > 1 }

// listeners are the lines listener0, listener1...
func (r *reading) listeners(yield func(*metrics.Row)) {
	n := 0
	line := func(fields []metrics.Field) {
		yield(r.row([...]string{"listener0", "listener1", "listener2"}[n], "", fields...))
		n++
	}
	network := func(name string, port int64) {
		if port == 0 {
			return
		}
		binds := r.s.cfg.Strings("bind")
		fields := append(r.room.fields[:0], metrics.Field{Name: "name", Value: metrics.Text(name)})
		for _, a := range binds {
			fields = append(fields, metrics.Field{Name: "bind", Value: metrics.Text(a)})
		}
		line(append(fields, metrics.Field{Name: "port", Value: metrics.Int(port)}))
	}
	network("tcp", int64(r.s.net.listeners.Port()))
	if path := r.s.cfg.String("unixsocket"); path != "" {
		line([]metrics.Field{{Name: "name", Value: metrics.Text("unix")}, {Name: "bind", Value: metrics.Text(path)}})
	}
	n = 2 // Redis' number for it, whichever other listeners there are
	network("tls", r.s.cfg.Int("tls-port"))
}

// clientsSection is INFO clients. pubsub_clients and watching_clients are fields
// of Redis 7.4, the last three of Valkey 8.
var clientsSection = section{Title: "Clients", Items: []item{
	level("connected_clients", func(r *reading) int64 { return r.s.counters.clients.Load() - int64(r.s.repl.primary.ReplicaCount()) }).As("connected_clients"),
	level("cluster_connections", func(r *reading) int64 { return int64(r.s.busStats().Links) }).As("cluster_connections"),
	setting("maxclients", "maxclients").As("max_clients"),
	level("client_recent_max_input_buffer", func(r *reading) int64 { return int64(r.clients().maxIn) }).In(metrics.Bytes).As("client_recent_max_input_buffer_bytes"),
	level("client_recent_max_output_buffer", func(r *reading) int64 { return int64(r.clients().maxOut) }).In(metrics.Bytes).As("client_recent_max_output_buffer_bytes"),
	level("blocked_clients", func(r *reading) int64 {
		return r.s.pause.Blocked.Load() + r.s.clients.blocked.Load() + r.s.life.leaving.clients.Load()
	}).As("blocked_clients"),
	level("tracking_clients", func(r *reading) int64 { return r.s.tracking.on.Load() }).As("tracking_clients"),
	level("pubsub_clients", func(r *reading) int64 { return r.s.clients.subscribers.Load() }).As("pubsub_clients"),
	level("watching_clients", func(r *reading) int64 { return r.s.clients.watching.Load() }).As("watching_clients"),
	level("clients_in_timeout_table", func(r *reading) int64 { return r.s.counters.blockedFor.Load() }).As("clients_in_timeout_table"),
	level("total_blocking_keys", func(r *reading) int64 { return r.s.ks.WaitedKeys() }).As("total_blocking_keys"),
	level("total_blocking_keys_on_nokey", func(r *reading) int64 { return r.s.ks.RemovalKeys() }).As("total_blocking_keys_on_nokey"),
	label("paused_reason", func(r *reading) string {
		if action, _ := r.s.pause.State(r.now); action == "none" {
			return action
		}
		return "client_pause"
	}),
	label("paused_actions", func(r *reading) string { action, _ := r.s.pause.State(r.now); return action }),
	level("paused_timeout_milliseconds", func(r *reading) int64 { _, left := r.s.pause.State(r.now); return left }),
}}
