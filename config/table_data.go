package config

// persistenceTable: RDB and AOF.
var persistenceTable = []row{
	special("save", saveCodec{}, Value{list: []string{"3600", "1", "300", "100", "60", "10000"}}).flag(manyWords | adds).shared(),
	text("dbfilename", "dump.rdb").flag(protected).checked(plainName("dbfilename")).local(),
	yesNo("rdbcompression", true).shared(),
	yesNo("rdbchecksum", true).fixed(),
	// The version of the format that is written: 11 is that of Redis 7.2, 10 that of 7.0, which reads no other.
	// 80 is that of Valkey 9.
	integer("rdb-version", 11, 10, 80).checked(writableRDBVersion).shared().
		extension("The RDB version of files and full resynchronizations. Redis 7.0 needs 10, which omits hash field TTLs. With 11, version 12 is written while any hash field has a TTL, and version 14 while there is an [extended stream](../develop/data-types.md#files-and-payloads); neither can be set. Valkey 9 needs 80 for hash field TTLs."),
	yesNo("rdb-del-sync-files", false).shared(),
	yesNo("retain-replaced-files", true).local().
		extension("Keeps [replaced data files](../data/persistence.md#retained-files) if they may be the last copy."),
	yesNo("rdb-save-incremental-fsync", true).shared(),
	yesNo("stop-writes-on-bgsave-error", true).shared(),
	choice("sanitize-dump-payload", "no", "no", "yes", "clients").without("every payload is fully validated").shared(),
	integer("rdb-key-save-delay", 0, minInt32, maxInt32).flag(hidden).local(),
	integer("key-load-delay", 0, minInt32, maxInt32).flag(hidden).local(),
	integer("loading-process-events-interval-bytes", 2*mib, 1024, maxInt32).flag(hidden).without("client connections are handled concurrently with loading").shared(),

	yesNo("appendonly", false).shared(),
	choice("appendfsync", "everysec", "everysec", "always", "no").shared(),
	text("appendfilename", "appendonly.aof").fixed().checked(plainName("appendfilename")),
	text("appenddirname", "appendonlydir").fixed().checked(plainName("appenddirname")),
	yesNo("no-appendfsync-on-rewrite", false).shared(),
	integer("auto-aof-rewrite-percentage", 100, 0, maxInt32).shared(),
	memory("auto-aof-rewrite-min-size", 64*mib, 0, maxInt64).shared(),
	yesNo("aof-load-truncated", true).shared(),
	yesNo("aof-use-rdb-preamble", true).shared(),
	yesNo("aof-timestamp-enabled", false).shared(),
	yesNo("aof-rewrite-incremental-fsync", true).shared(),
	yesNo("aof-disable-auto-gc", false).flag(hidden).local(),
}

// replicationTable: primaries and replicas.
var replicationTable = []row{
	special("replicaof", replicaOfCodec{}, Value{}).alias("slaveof").fixed().flag(manyWords),
	optional("masteruser").alias("primaryuser").flag(sensitive).local(),
	optional("masterauth").alias("primaryauth").flag(sensitive).local(),
	yesNo("replica-serve-stale-data", true).alias("slave-serve-stale-data").shared(),
	yesNo("replica-read-only", true).alias("slave-read-only").shared(),
	yesNo("replica-ignore-maxmemory", true).alias("slave-ignore-maxmemory").shared(),
	yesNo("replica-ignore-disk-write-errors", false).shared(),
	yesNo("replica-lazy-flush", false).alias("slave-lazy-flush").without("the data that a full resynchronization replaces is always freed in the background").shared(),
	yesNo("replica-announced", true).local(),
	optional("replica-announce-ip").alias("slave-announce-ip").local(),
	integer("replica-announce-port", 0, 0, 65535).alias("slave-announce-port").local(),
	integer("replica-priority", 100, 0, maxInt32).alias("slave-priority").local(),
	integer("min-replicas-to-write", 0, 0, maxInt32).alias("min-slaves-to-write").shared(),
	integer("min-replicas-max-lag", 10, 0, maxInt32).alias("min-slaves-max-lag").shared(),
	yesNo("repl-diskless-sync", true).shared(),
	integer("repl-diskless-sync-delay", 5, 0, maxInt32).shared(),
	integer("repl-diskless-sync-max-replicas", 0, 0, maxInt32).shared(),
	choice("repl-diskless-load", "disabled", "disabled", "on-empty-db", "swapdb").shared(),
	memory("repl-disk-buffer-limit", 32*gib, 0, maxInt64).shared().
		extension("The most disk space for [writes during full resynchronizations](../data/replication.md#writes-during-a-full-resynchronization). 0 keeps them in memory."),
	integer("repl-ping-replica-period", 10, 1, maxInt32).alias("repl-ping-slave-period").shared(),
	special("repl-foreign-types", foreignTypes, Value{num: 1}).flag(manyWords).shared().
		extension("The [data types](../operate/upgrading.md#new-data-types) that Redis and Valkey replicas have."),
	integer("repl-timeout", 60, 1, maxInt32).shared(),
	integer("repl-verify-interval", 0, 0, maxInt32).shared().
		extension("Seconds between [verifications](../data/replication.md#on-a-schedule) of a primary's replicas. 0 turns them off."),
	yesNo("repl-disable-tcp-nodelay", false).shared(),
	special("repl-backlog-size", intCodec{min: 1, max: maxInt64, unit: unitBytes, lowest: 16 * kib}, Value{num: mib}).shared(),
	integer("repl-backlog-ttl", 3600, 0, maxInt64).shared(),
	choice("propagation-error-behavior", "ignore", "ignore", "panic", "panic-on-replicas").shared(),
}

// foreignTypes are the data types that a Redis or Valkey replica may have, by their names in TYPE.
var foreignTypes = enumCodec{names: []string{"none", "auto", "ReJSON-RL", "MBbloom--", "vectorset", "array", "MBbloomCF", "CMSk-TYPE", "TopK-TYPE", "TDIS-TYPE", "TSDB-TYPE"}, many: true}
