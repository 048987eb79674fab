package config

// Reasons that several rows share.
const (
	noRDMA          = "RDMA is not supported"
	noMPTCP         = "connections use plain TCP"
	acceptsAtOnce   = "accepting connections is not rate-limited"
	ownIOScheduling = "every I/O thread serves its own connections"
	ownPrefetching  = "pipelined commands are prefetched in batches of a fixed size"
	ownMigration    = "atomic slot migration uses its own limits"
)

// newerTable holds directives of Redis 8.8 and Valkey 9.1, so that their files load. One whose
// absence would change what clients see, or who may connect, accepts only its default.
var newerTable = markNewer([]row{
	// Both.
	yesNo("hide-user-data-from-log", false).shared().
		extension("Removes key names, values, and the names of clients and users from the log. Valkey enables it by default."),
	integer("max-new-connections-per-cycle", 10, 1, 1000).without(acceptsAtOnce).shared(),
	integer("max-new-tls-connections-per-cycle", 1, 1, 1000).without(acceptsAtOnce).shared(),

	// Redis 8.8.
	integer("slowlog-entry-max-argc", 32, 2, maxInt32).shared().
		extension("The number of arguments that a SLOWLOG or COMMANDLOG entry keeps, as in Redis 8.8."),
	memory("slowlog-entry-max-string-len", 128, 1, maxInt64).shared().
		extension("The number of bytes that such an entry keeps of each argument."),
	memory("aof-load-corrupt-tail-max-size", 0, 0, maxInt64).shared().
		extension("A node truncates a [corrupt AOF](../data/persistence.md#damaged-and-edited-files) at startup " +
			"if that drops fewer bytes than this, as in Redis 8.8."),
	integer("array-slice-size", 4096, 256, 65536).checked(powerOfTwo("array-slice-size")).shared().
		extension("The number of indexes that [ARINFO](../develop/data-types.md#differences-from-redis-arrays) counts as one slice, a power of two. It does not change how arrays are stored."),
	integer("array-sparse-kmax", 10, 0, 256).shared().
		extension("The most elements in a slice that ARINFO counts as sparse."),
	integer("array-sparse-kmin", 5, 0, 256).without("arrays have no separate sparse encoding").shared(),
	integer("cluster-compatibility-sample-ratio", 0, 0, 100).waiting("sampling commands for cluster compatibility").shared(),
	memory("cluster-slot-migration-handoff-max-lag-bytes", mib, 0, maxInt64).without(ownMigration).shared(),
	integer("cluster-slot-migration-write-pause-timeout", 10000, 0, maxInt64).without(ownMigration).shared(),
	yesNo("key-memory-histograms", false).waiting("INFO keysizes").shared(),
	integer("lookahead", 16, 1, maxInt32).without(ownPrefetching).shared(),
	memory("replica-full-sync-buffer-limit", 0, 0, maxInt64).without("the primary buffers the stream during a full resynchronization").shared(),
	yesNo("vset-force-single-threaded-execution", false).without("a slow command always leaves the event loop").shared(),
	integer("cluster-slot-migration-max-archived-tasks", 32, 1, maxInt32).flag(hidden).without(ownMigration).shared(),
	integer("cluster-slot-migration-sync-buffer-drain-timeout", 60000, 0, maxInt64).flag(hidden).without(ownMigration).shared(),
	yesNo("lazyexpire-nested-arbitrary-keys", true).flag(hidden).without("an expired key is deleted whenever a command finds it").shared(),
	yesNo("repl-rdb-channel", true).flag(hidden).without("a full resynchronization uses one connection").shared(),

	// Valkey 9.1.
	integer("commandlog-request-larger-than", mib, -1, maxInt64).shared().
		extension("The size in bytes from which a request is logged; -1 disables the log."),
	integer("commandlog-reply-larger-than", mib, -1, maxInt64).shared().
		extension("The size in bytes from which a reply is logged; -1 disables the log."),
	integer("commandlog-large-request-max-len", 128, 0, maxInt64).shared().
		extension("The number of entries in COMMANDLOG's `large-request` log, as in Valkey."),
	integer("commandlog-large-reply-max-len", 128, 0, maxInt64).shared().
		extension("The number of entries in COMMANDLOG's `large-reply` log, as in Valkey."),
	integer("active-defrag-cycle-us", 500, 0, 100000).without(alwaysEvacuat).shared(),
	optional("cluster-announce-client-ipv4").checked(ipOfVersion(4)).local().
		extension("The [address](../operate/networks.md) that IPv4 clients are given for this node, as in Valkey."),
	optional("cluster-announce-client-ipv6").checked(ipOfVersion(6)).local().
		extension("The address that IPv6 clients are given for this node."),
	integer("cluster-announce-client-port", 0, 0, 65535).local().
		extension("The port that clients are given for this node."),
	integer("cluster-announce-client-tls-port", 0, 0, 65535).local().
		extension("The port that TLS clients are given for this node."),
	integer("cluster-blacklist-ttl", 0, 0, maxInt64).shared().
		extension("For how many seconds after CLUSTER FORGET a node's own CLUSTER MEET is ignored. " +
			"Valkey's default is 60, and there the node then returns by itself. Here it needs a CLUSTER MEET."),
	choice("cluster-config-save-behavior", "sync", "sync", "best-effort").without("votes and epochs are always synced to nodes.conf").shared(),
	integer("cluster-manual-failover-timeout", 5000, 1, maxInt32).shared().
		extension("For how many milliseconds a replica tries [CLUSTER FAILOVER](../operate/failover.md)."),
	integer("cluster-slot-migration-log-max-len", 1000, 0, maxInt64).without(ownMigration).shared(),
	special("slot-migration-max-failover-repl-bytes", intCodec{min: -1, max: maxInt64}, Value{}).without(ownMigration).shared(),
	yesNo("dual-channel-replication-enabled", false).without("a full resynchronization uses one connection").shared(),
	yesNo("extended-redis-compatibility", false).without("the server always identifies itself as Redis").shared(),
	optional("hash-seed").fixed().notBuilt("SCAN cursors that are valid on other nodes"),
	choice("log-timestamp-format", "legacy", "legacy", "iso8601", "milliseconds").shared().
		extension("The [format of times in the log](../operate/monitoring.md#logs), as in Valkey."),
	yesNo("lua-enable-insecure-api", false).alias("lua-enable-deprecated-api").flag(hidden).without("the Lua sandbox is not configurable").shared(),
	yesNo("mptcp", false).fixed().without(noMPTCP),
	yesNo("repl-mptcp", false).fixed().without(noMPTCP),
	integer("prefetch-batch-max-size", 16, 0, 128).without(ownPrefetching).shared(),
	choice("rdb-version-check", "strict", "strict", "relaxed").without("unknown RDB versions are always refused").shared(),
	integer("rdma-port", 0, 0, 65535).notBuilt("RDMA").local(),
	special("rdma-bind", addressCodec{}, Value{}).flag(manyWords).without(noRDMA).local(),
	integer("rdma-completion-vector", -1, -1, 1024).without(noRDMA).local(),
	memory("rdma-rx-size", mib, 0, maxInt32).without(noRDMA).local(),
	integer("tls-auto-reload-interval", 0, 0, maxInt32).without("certificate files are checked for changes every second").local(),
	optional("unixsocketgroup").fixed().notBuilt("changing the group of the Unix socket"),
	integer("cluster-message-gossip-perc", 10, 1, 100).flag(hidden).without("the cluster bus has its own gossip protocol").shared(),
	optional("debug-context").flag(hidden).without("there are no crash reports to add it to").local(),
	yesNo("enable-debug-assert", false).fixed().flag(hidden).without("there are no optional assertions"),
	integer("events-per-io-thread", 2, 0, maxInt32).flag(hidden).without(ownIOScheduling).shared(),
	yesNo("io-threads-always-active", false).flag(hidden).without(ownIOScheduling).shared(),
	integer("min-io-threads-avoid-copy-reply", 7, 0, maxInt32).flag(hidden).without(ownIOScheduling).shared(),
	memory("min-string-size-avoid-copy-reply", 16*kib, 0, maxInt32).flag(hidden).without(ownIOScheduling).shared(),
	memory("min-string-size-avoid-copy-reply-threaded", 64*kib, 0, maxInt32).flag(hidden).without(ownIOScheduling).shared(),
})

func markNewer(rows []row) []row {
	for _, r := range rows {
		r.flag(newer)
	}
	return rows
}
