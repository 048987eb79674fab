package config

// persistenceTable: RDB and AOF.
var persistenceTable = []row{
	special("save", saveCodec{}, Value{list: []string{"3600", "1", "300", "100", "60", "10000"}}).flag(manyWords | adds),
	text("dbfilename", "dump.rdb").flag(protected).checked(plainName("dbfilename")),
	yesNo("rdbcompression", true),
	yesNo("rdbchecksum", true).fixed(),
	// The version of the format that is written: 11 is that of Redis 7.2, 10 that of 7.0, which reads no other.
	// 80 is that of Valkey 9.
	integer("rdb-version", 11, 10, 80).checked(writableRDBVersion),
	yesNo("rdb-del-sync-files", false),
	yesNo("rdb-save-incremental-fsync", true),
	yesNo("stop-writes-on-bgsave-error", true),
	choice("sanitize-dump-payload", "no", "no", "yes", "clients").without("every payload is fully validated"),
	integer("rdb-key-save-delay", 0, minInt32, maxInt32).flag(hidden),
	integer("key-load-delay", 0, minInt32, maxInt32).flag(hidden),
	integer("loading-process-events-interval-bytes", 2*mib, 1024, maxInt32).flag(hidden).without("client connections are handled concurrently with loading"),

	yesNo("appendonly", false),
	choice("appendfsync", "everysec", "everysec", "always", "no"),
	text("appendfilename", "appendonly.aof").fixed().checked(plainName("appendfilename")),
	text("appenddirname", "appendonlydir").fixed().checked(plainName("appenddirname")),
	yesNo("no-appendfsync-on-rewrite", false),
	integer("auto-aof-rewrite-percentage", 100, 0, maxInt32),
	memory("auto-aof-rewrite-min-size", 64*mib, 0, maxInt64),
	yesNo("aof-load-truncated", true),
	yesNo("aof-use-rdb-preamble", true),
	yesNo("aof-timestamp-enabled", false),
	yesNo("aof-rewrite-incremental-fsync", true),
	yesNo("aof-disable-auto-gc", false).flag(hidden),
}

// replicationTable: primaries and replicas.
var replicationTable = []row{
	special("replicaof", replicaOfCodec{}, Value{}).alias("slaveof").fixed().flag(manyWords),
	optional("masteruser").alias("primaryuser").flag(sensitive),
	optional("masterauth").alias("primaryauth").flag(sensitive),
	yesNo("replica-serve-stale-data", true).alias("slave-serve-stale-data"),
	yesNo("replica-read-only", true).alias("slave-read-only"),
	yesNo("replica-ignore-maxmemory", true).alias("slave-ignore-maxmemory"),
	yesNo("replica-ignore-disk-write-errors", false),
	yesNo("replica-lazy-flush", false).alias("slave-lazy-flush").without("the data that a full resynchronization replaces is always freed in the background"),
	yesNo("replica-announced", true),
	optional("replica-announce-ip").alias("slave-announce-ip"),
	integer("replica-announce-port", 0, 0, 65535).alias("slave-announce-port"),
	integer("replica-priority", 100, 0, maxInt32).alias("slave-priority"),
	integer("min-replicas-to-write", 0, 0, maxInt32).alias("min-slaves-to-write"),
	integer("min-replicas-max-lag", 10, 0, maxInt32).alias("min-slaves-max-lag"),
	yesNo("repl-diskless-sync", true),
	integer("repl-diskless-sync-delay", 5, 0, maxInt32),
	integer("repl-diskless-sync-max-replicas", 0, 0, maxInt32),
	choice("repl-diskless-load", "disabled", "disabled", "on-empty-db", "swapdb"),
	integer("repl-ping-replica-period", 10, 1, maxInt32).alias("repl-ping-slave-period"),
	integer("repl-timeout", 60, 1, maxInt32),
	yesNo("repl-disable-tcp-nodelay", false),
	special("repl-backlog-size", intCodec{min: 1, max: maxInt64, unit: unitBytes, lowest: 16 * kib}, Value{num: mib}),
	integer("repl-backlog-ttl", 3600, 0, maxInt64),
	choice("propagation-error-behavior", "ignore", "ignore", "panic", "panic-on-replicas"),
}
