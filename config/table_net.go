package config

import "math"

// Words for values that several rows use.
const (
	maxInt32  = math.MaxInt32
	minInt32  = math.MinInt32
	maxUint32 = math.MaxUint32
	maxInt64  = math.MaxInt64
	kib       = int64(1) << 10
	mib       = int64(1) << 20
	gib       = int64(1) << 30
)

// netTable: listeners, connections and their limits.
var netTable = []row{
	special("bind", addressCodec{}, Value{list: []string{"*", "-::*"}}).flag(manyWords).local(),
	optional("bind-source-addr").checked(ipAddress).local(),
	integer("port", 6379, 0, 65535).local(),
	yesNo("protected-mode", true).local(),
	integer("tcp-backlog", 511, 0, maxInt32).fixed(),
	optional("unixsocket").fixed(),
	special("unixsocketperm", intCodec{max: 0o777, unit: unitOctal}, Value{}).fixed(),
	integer("timeout", 0, 0, maxInt32).shared(),
	integer("tcp-keepalive", 300, 0, maxInt32).shared(),
	integer("socket-mark-id", 0, 0, maxUint32).fixed().notBuilt("SO_MARK on sockets"),
	integer("maxclients", 10000, 1, maxUint32).shared(),
	memory("client-query-buffer-limit", gib, mib, maxInt64).shared(),
	special("client-output-buffer-limit", outputLimitCodec{}, Value{list: []string{
		"normal", "0", "0", "0",
		"slave", "268435456", "67108864", "60",
		"pubsub", "33554432", "8388608", "60",
	}}).flag(manyWords).shared(),
	special("maxmemory-clients", intCodec{min: -100, max: maxInt64, unit: unitPercent}, Value{}).shared(),
	memory("proto-max-bulk-len", 512*mib, mib, maxInt64).shared(),
	special("io-threads", intCodec{min: 1, max: 128}, Value{num: defaultIOThreads()}).fixed(),
	choice("io-uring", "no", "auto", "yes", "no").fixed().
		extension("Whether event loops read and write many sockets with one system call. `auto` does so if the kernel allows it and the process has no seccomp filter. With `yes`, the node does not start without io_uring."),
	yesNo("io-threads-do-reads", false).fixed().without("every I/O thread always reads and parses its own connections"),
	optional("requirepass").flag(sensitive).local(),
	integer("proxy-port", 0, 0, 65535).fixed().
		extension("The port on which the cluster looks like one standalone server; 0 disables it. It requires `cluster-enabled` and `port`. A TLS-only node uses `proxy-tls-port` instead."),
	integer("proxy-tls-port", 0, 0, 65535).fixed().
		extension("The same for TLS clients. It requires `tls-port`."),
	choice("proxy-split-writes", "auto", "auto", "yes", "no").shared().
		extension("With `yes`, the proxy splits MSET, DEL and UNLINK by slot, " +
			"and keeps the order of writes only within a slot. " +
			"`auto` means `yes` in a cluster that has run 0.6.0 or older, and otherwise `no`. It does not affect tenants. " +
			"See [Writes across slots](../develop/tenants.md#writes-across-slots)."),
	integer("dashboard-port", 0, 0, 65535).local().
		extension("The HTTP port of the [dashboard](../operate/dashboard.md); 0 disables it."),
	special("dashboard-bind", addressCodec{}, Value{}).flag(manyWords).local().
		extension("The addresses of the dashboard. If empty, those of `bind`."),
	special("dashboard-hosts", addressCodec{}, Value{}).flag(manyWords).local().
		extension("Further host names by which browsers may reach the dashboard."),
	integer("metrics-port", 0, 0, 65535).local().
		extension("The HTTP port for `/metrics`, `/healthz`, `/livez` and `/readyz`; 0 disables it. See [Monitoring](../operate/monitoring.md)."),
	special("metrics-bind", addressCodec{}, Value{}).flag(manyWords).local().
		extension("The addresses of the metrics listener. If empty, those of `bind`."),
	yesNo("metrics-tls", false).local().
		extension("Serves `metrics-port` with [TLS](../security/tls.md#the-http-port)."),
	optional("metrics-token-file").fixed().
		extension("A file with a bearer token. A scrape that sends it also gets the " +
			"[series of tenants](../operate/monitoring.md#tenants). The node reads the file at each scrape."),
	integer("tracking-table-max-keys", 1000000, 0, maxInt64).shared(),
}

// tlsTable: everything about TLS.
var tlsTable = []row{
	integer("tls-port", 0, 0, 65535).local(),
	yesNo("tls-cluster", false).local(),
	yesNo("tls-replication", false).local(),
	choice("tls-auth-clients", "yes", "no", "yes", "optional").local(),
	choice("tls-auth-clients-user", "off", "off", "CN", "URI").local().
		extension("The field of a client certificate that names its ACL user, as in Redis 8.8 and Valkey 9.1. See [TLS](../security/tls.md#client-certificates)."),
	yesNo("tls-prefer-server-ciphers", false).without("the TLS library chooses among the allowed ciphers by security and hardware support").local(),
	yesNo("tls-session-caching", true).local(),
	integer("tls-session-cache-size", 20*1024, 0, maxInt32).without("clients keep their sessions as tickets, so there is no cache").local(),
	integer("tls-session-cache-timeout", 300, 0, maxInt32).local(),
	optional("tls-cert-file").flag(reloads).local(),
	optional("tls-key-file").flag(reloads).local(),
	optional("tls-key-file-pass").flag(sensitive).local(),
	optional("tls-client-cert-file").flag(reloads).local(),
	optional("tls-client-key-file").flag(reloads).local(),
	optional("tls-client-key-file-pass").flag(sensitive).local(),
	optional("tls-dh-params-file").without("key exchange uses elliptic curves, never DHE").local(),
	optional("tls-ca-cert-file").flag(reloads).local(),
	optional("tls-ca-cert-dir").flag(reloads).local(),
	optional("tls-protocols").local(),
	optional("tls-ciphers").local(),
	optional("tls-ciphersuites").local(),
}

// The parts that rows wait for.
const (
	modules     = "modules are not supported"
	replication = "replication"
)
